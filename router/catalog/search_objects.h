/*
 * Users' text search configurations and dictionaries.
 *
 * Each is a TypeDesc of its own kind, so it is owned, named by oid in stored texts, dropped with its
 * dependents and restored as a type is. Its stored name has a prefix that tells the kind. That keeps
 * it apart from types and tables of the same name, and lets a prefix search find all of them.
 *
 * `type` is always TYPE_REGCONFIG or TYPE_REGDICTIONARY.
 */
#ifndef ROUTER_CATALOG_SEARCH_OBJECTS_H
#define ROUTER_CATALOG_SEARCH_OBJECTS_H

#include "names.h"
#include "sql/search_recipe.h"

enum { CLASS_PG_TS_DICT = 3600, CLASS_PG_TS_CONFIG = 3602, CLASS_PG_TS_TEMPLATE = 3764 };
enum { TEMPLATE_SIMPLE = 3727, TEMPLATE_SNOWBALL = 13150, TEMPLATE_UNACCENT = 12498 };

/* The type of the object's oid, or 0 if the oid or descriptor is not of a user's search object. */
type_oid search_type_of(uint32_t oid);
static inline type_oid search_type_of_desc(const Sherd__V1__TypeDesc *t)
{
    return search_type_of(type_desc_oid(t));
}
/* The same for what a statement calls it. */
type_oid search_type_of_object(PgQuery__ObjectType object);
/* "text search configuration" or "text search dictionary". */
const char *search_noun(type_oid type);
/* The system catalog that lists a type, a collation or a search object. */
uint32_t type_desc_class(uint32_t oid);

const char *search_stored_name(struct arena *a, type_oid type, const char *name);
const char *search_object_name(const Sherd__V1__TypeDesc *t);
/* NULL unless it is a user's object. */
const Sherd__V1__TypeDesc *search_object(const struct catalog *c, uint32_t oid);

/* Finds built-in objects too. schema NULL: along the search path. 0: there is none. */
uint32_t search_object_find(const struct plan_env *env, type_oid type, const char *schema,
                            const char *name);
/* The same for a name as a value of the type has it. 42704. */
struct status *search_object_parse(const struct plan_env *env, type_oid type, struct slice text,
                                   uint32_t *out) STATUS_MUST_CHECK;
/* Of a user's object or of unaccent, with its schema unless the search path finds it; or NULL. */
const char *search_object_shown(const struct plan_env *env, struct arena *a, type_oid type,
                                uint32_t oid);

struct search_objects {
    const Sherd__V1__TypeDesc **v; /* in order of id */
    int n;
};
struct search_objects search_objects_of(const struct catalog *c, uint32_t database,
                                        struct arena *a);

/* What a dictionary does, by its template and options. Errors are those of CREATE and ALTER. */
struct status *search_dictionary_step(const Sherd__V1__TypeDesc *t,
                                      struct ts_step *out) STATUS_MUST_CHECK;
void search_recipe_put(const struct catalog *c, const Sherd__V1__TypeDesc *t, struct buf *out);
/* The recipes of all objects of the database, and a hash of them that is 0 if there are none. */
struct slice search_book(const struct catalog *c, uint32_t database, struct arena *a);
uint64_t search_book_stamp(const struct catalog *c, uint32_t database);

#endif
