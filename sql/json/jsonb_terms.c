/*
 * The terms of jsonb values. They are stored: none of this may change.
 *
 *   'v' | hash u32 of the keys that lead to a scalar | the scalar as in a key    both classes
 *   'k' | a key of the document, or a string that is or is in the document      jsonb_ops, for ?
 *
 * Arrays on the way to a scalar leave no trace, which is what containment and lax paths need.
 */
#include "path.h"

#include "sql/array.h"
#include "sql/codec.h"
#include "sql/terms.h"

#include <xxhash.h>

/* Terms go to a list or into a query. */
struct sink {
    struct terms *terms;
    struct term_query *query;
};

static struct status *emit(struct sink to, struct buf *term)
{
    struct status *st = to.terms != NULL ? terms_add(to.terms, buf_slice(term))
                                         : term_query_one(to.query, buf_slice(term));
    buf_deinit(term);
    return st;
}

static struct status *emit_key(struct sink to, struct slice key)
{
    struct buf term = {0};
    buf_put_u8(&term, 'k');
    buf_put_slice(&term, key);
    return emit(to, &term);
}

static struct status *emit_scalar(struct sink to, uint32_t place, struct slice v)
{
    struct buf term = {0};
    struct datum d = datum_bytes(v);
    buf_put_u8(&term, 'v');
    buf_put_u32(&term, place);
    key_put_datum(&term, &(struct key_column){.type = TYPE_JSONB}, &d);
    return emit(to, &term);
}

static uint32_t place_below(uint32_t place, struct slice key)
{
    return XXH32(key.data, key.len, place);
}

static struct status *emit_scalars(struct sink to, struct slice v)
{
    struct jsonb_walk w;
    uint32_t places[JSON_DEPTH_MAX + 1]; /* of the containers around each depth */
    places[0] = 0;
    for (jsonb_walk_init(&w, v); jsonb_walk_next(&w);) {
        uint32_t place = w.key.data != NULL ? place_below(places[w.depth], w.key) : places[w.depth];
        if (w.kind >= JSON_ARRAY) {
            places[w.depth + 1] = place;
        } else {
            TRY(emit_scalar(to, place, w.value));
        }
    }
    return NULL;
}

static struct status *scalars_of(UNUSED type_oid type, const struct datum *d, struct terms *out)
{
    return emit_scalars((struct sink){.terms = out}, datum_slice(d));
}

static struct status *keys_and_scalars_of(type_oid type, const struct datum *d, struct terms *out)
{
    struct sink to = {.terms = out};
    struct slice v = datum_slice(d);
    for (uint32_t i = 0, n = jsonb_is_scalar(v) ? 1 : jsonb_count(v); i < n; i++) {
        struct slice member = jsonb_is_scalar(v) ? v : jsonb_member(v, i);
        if (jsonb_kind(v) == JSON_OBJECT) {
            TRY(emit_key(to, jsonb_key(v, i)));
        } else if (jsonb_kind(member) == JSON_STRING) {
            TRY(emit_key(to, jsonb_string(member)));
        }
    }
    return scalars_of(type, d, out);
}

/* ---- paths: `accessors == literal`, within filters, exists(), && and || ---- */

enum { NOWHERE = -1 }; /* a place that keys alone do not lead to */

static struct status *require_true(const struct path *p, int64_t current, struct term_query *q);

/* Adds what must hold for the expression to have an item. *out: the place of its items. */
static struct status *require_item(const struct path *p, int64_t current, struct term_query *q,
                                   int64_t *out)
{
    *out = p->kind == PATH_ROOT ? 0 : p->kind == PATH_CURRENT ? current : NOWHERE;
    for (p = p->next; p != NULL && *out != NOWHERE; p = p->next) {
        if (p->kind == PATH_KEY) {
            *out = place_below((uint32_t)*out, p->bytes);
        } else if (p->kind == PATH_FILTER) {
            TRY(require_true(p->left, *out, q));
        } else if (p->kind != PATH_ELEMENTS && p->kind != PATH_SUBSCRIPTS) {
            *out = NOWHERE;
        }
    }
    return NULL;
}

static struct status *require_true(const struct path *p, int64_t current, struct term_query *q)
{
    int64_t place;
    TRY(json_stack_check());
    if (p->next != NULL) {
        return NULL;
    }
    if (p->kind == PATH_AND || p->kind == PATH_OR) {
        q = p->kind == PATH_OR ? term_query_some(q, 1) : q;
        TRY(require_true(p->left, current, term_query_all(q)));
        return require_true(p->right, current, term_query_all(q));
    }
    if (p->kind != PATH_EQUAL) {
        return p->kind == PATH_EXISTS ? require_item(p->left, current, q, &place) : NULL;
    }
    const struct path *literal = p->left->kind == PATH_LITERAL ? p->left : p->right;
    TRY(require_item(literal == p->left ? p->right : p->left, current, q, &place));
    bool is_known = place != NOWHERE && literal->kind == PATH_LITERAL && literal->next == NULL;
    return is_known ? emit_scalar((struct sink){.query = q}, (uint32_t)place, literal->bytes)
                    : NULL;
}

/* ---- conditions ---- */

static bool scalars_serve(const struct term_condition *c)
{
    return term_condition_is(c, "@>", "<@") || term_condition_is(c, "@?", NULL) ||
           term_condition_is(c, "@@", NULL);
}

static bool keys_and_scalars_serve(const struct term_condition *c)
{
    return scalars_serve(c) || term_condition_is(c, "?", NULL) ||
           term_condition_is(c, "?|", NULL) || term_condition_is(c, "?&", NULL);
}

static struct status *query_of(UNUSED const struct type_io *io, const struct term_condition *c,
                               const struct datum *value, struct term_query *q)
{
    struct sink to = {.query = term_condition_is(c, "?|", NULL) ? term_query_some(q, 1) : q};
    if (c->value_type == TYPE_JSONB) {
        return emit_scalars(to, datum_slice(value));
    }
    if (c->value_type == TYPE_JSONPATH) {
        struct jsonpath path;
        int64_t place;
        TRY(jsonpath_parse(q->arena, datum_slice(value), &path));
        return term_condition_is(c, "@@", NULL) ? require_true(path.root, NOWHERE, q)
                                                : require_item(path.root, NOWHERE, q, &place);
    }
    if (c->value_type != TYPE_TEXT_ARRAY) {
        return emit_key(to, datum_slice(value));
    }
    struct array_iter it;
    struct datum key;
    for (array_iter_init(&it, value); array_next(&it, &key);) {
        TRY(key.is_null ? NULL : emit_key(to, datum_slice(&key)));
    }
    return NULL;
}

const struct term_class terms_of_jsonb = {keys_and_scalars_of, keys_and_scalars_serve, query_of};
const struct term_class terms_of_jsonb_paths = {scalars_of, scalars_serve, query_of};
