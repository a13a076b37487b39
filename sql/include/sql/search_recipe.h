/*
 * Recipes: users' text search configurations and dictionaries as values.
 *
 * Shards and index builds have no catalog. So analysis replaces the regconfig or regdictionary
 * argument of a call with a recipe, which says all that the object does, and the function with its
 * twin that takes a recipe (router/analyze/expr/search_call.c). Recipes are never stored.
 *
 *   recipe   oid u32 | name, with a varint length | steps
 *   step     token kind u8 | dictionary's oid u32 | template u8 | stemmer u16 | stop words u16
 *   book     recipes, each with a varint length
 *
 * The steps of one token kind are in the order in which they are tried. A dictionary has one step
 * with the kind 0. The recipe of a built-in object is only its oid.
 */
#ifndef SQL_SEARCH_RECIPE_H
#define SQL_SEARCH_RECIPE_H

#include "sql/expr.h"
#include "sql/search.h"

enum ts_template {
    TS_TEMPLATE_SIMPLE,
    TS_TEMPLATE_STOP_ONLY, /* simple with ACCEPT = false */
    TS_TEMPLATE_SNOWBALL,
    TS_TEMPLATE_UNACCENT,
};

enum {
    TS_STEMMER_PORTER = 1,
    FUNC_SEARCH_RECIPE = 14900, /* (oid, book) gives the recipe */
};

/* A language is named by the oid of its built-in configuration; 0 is none. */
struct ts_step {
    uint8_t token;
    uint32_t dictionary;
    uint8_t template;
    uint16_t stemmer;
    uint16_t stop_words;
};

void ts_step_put(struct buf *out, struct ts_step step);
/* Removes the first of the steps. False at their end. */
bool ts_step_take(struct slice *steps, struct ts_step *out);
/* False unless the dictionary is built in, or is that of the extension unaccent. */
bool ts_step_built_in(uint32_t dictionary, struct ts_step *out);

/* Whether the function's first argument is a configuration or a dictionary that it applies. */
bool func_takes_search_object(const struct func_def *f);
/* Its twin, which has the same id and takes a recipe there. */
const struct func_def *func_with_recipe(const struct func_def *f);
bool func_takes_recipe(const struct func_def *f);

#endif
