/* See sql/search_recipe.h. */
#include "sql/search_recipe.h"

#include "../extension/func_rows_contrib.h"

enum { STEP_SIZE = 10 };

void ts_step_put(struct buf *out, struct ts_step step)
{
    buf_put_u8(out, step.token);
    buf_put_u32(out, step.dictionary);
    buf_put_u8(out, step.template);
    buf_put_u16(out, step.stemmer);
    buf_put_u16(out, step.stop_words);
}

bool ts_step_take(struct slice *steps, struct ts_step *out)
{
    if (steps->len < STEP_SIZE) {
        return false;
    }
    const uint8_t *p = steps->data;
    *out = (struct ts_step){p[0], get_u32(p + 1), p[5], get_u16(p + 6), get_u16(p + 8)};
    *steps = slice_make(p + STEP_SIZE, steps->len - STEP_SIZE);
    return true;
}

bool ts_step_built_in(uint32_t dictionary, struct ts_step *out)
{
    *out = (struct ts_step){.dictionary = dictionary, .template = TS_TEMPLATE_UNACCENT};
    for (const struct ts_language *l = NULL; (l = ts_language_next(l)) != NULL;) {
        if (l->dictionary == dictionary) {
            out->template = l == ts_language_next(NULL) ? TS_TEMPLATE_SIMPLE : TS_TEMPLATE_SNOWBALL;
            out->stemmer = out->stop_words = (uint16_t)l->config;
            return true;
        }
    }
    return dictionary == TS_UNACCENT_DICTIONARY;
}

bool func_takes_search_object(const struct func_def *f)
{
    return f->nargs > 1 && (f->args[0] == TYPE_REGCONFIG || f->args[0] == TYPE_REGDICTIONARY);
}

bool func_takes_recipe(const struct func_def *f)
{
    const struct func_def *original = f->args[0] == TYPE_BYTEA ? func_by_id(f->id) : NULL;
    return original != NULL && func_takes_search_object(original);
}

/* (oid, book). An oid that the book lacks is passed on alone. */
FUNC(fn_search_recipe)
{
    uint8_t oid[4];
    set_u32(oid, (uint32_t)args[0].i);
    struct reader book;
    reader_init(&book, datum_slice(&args[1]));
    while (reader_ok(&book) && reader_left(&book) > 0) {
        struct slice recipe = read_bytes(&book);
        if (slice_has_prefix(recipe, slice_make(oid, sizeof(oid)))) {
            *out = datum_bytes(recipe);
            return NULL;
        }
    }
    return func_bytes(ctx, slice_make(oid, sizeof(oid)), out);
}
