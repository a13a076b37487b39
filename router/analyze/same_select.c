/*
 * A sub-select that GROUP BY, ORDER BY, DISTINCT ON or HAVING repeats from the select list is the same
 * expression. Analysis would give each its own vars, so they are compared as they are written.
 */
#include "analyze.h"

#include "rel_facts.h"

enum { KNOWN_MAX = 256 }; /* compared with, at most */

struct known_select {
    struct known_select *next;
    const PgQuery__SubLink *written;
    struct expr e;
    int nouter; /* of the block, after it */
};

static bool same_message(const ProtobufCMessage *x, const ProtobufCMessage *y);

/* Value i of two arrays. */
static bool same_value(ProtobufCType type, const void *x, const void *y, size_t i)
{
    switch (type) {
    case PROTOBUF_C_TYPE_MESSAGE:
        return same_message(((ProtobufCMessage *const *)x)[i], ((ProtobufCMessage *const *)y)[i]);
    case PROTOBUF_C_TYPE_STRING:
        return strcmp(((char *const *)x)[i], ((char *const *)y)[i]) == 0;
    case PROTOBUF_C_TYPE_INT32:
    case PROTOBUF_C_TYPE_UINT32:
    case PROTOBUF_C_TYPE_BOOL:
    case PROTOBUF_C_TYPE_ENUM:
        return ((const int32_t *)x)[i] == ((const int32_t *)y)[i];
    default: /* a SELECT has no others */
        return false;
    }
}

static const void *member(const ProtobufCMessage *m, unsigned offset)
{
    return (const char *)m + offset;
}

static bool same_field(const ProtobufCFieldDescriptor *f, const ProtobufCMessage *x,
                       const ProtobufCMessage *y)
{
    const void *a = member(x, f->offset), *b = member(y, f->offset);
    if ((f->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
        const uint32_t *which = member(x, f->quantifier_offset),
                       *other = member(y, f->quantifier_offset);
        return *which == *other && (*which != f->id || same_value(f->type, a, b, 0));
    }
    if (f->label != PROTOBUF_C_LABEL_REPEATED) {
        return strcmp(f->name, "location") == 0 || same_value(f->type, a, b, 0);
    }
    const size_t *n = member(x, f->quantifier_offset), *m = member(y, f->quantifier_offset);
    bool same = *n == *m;
    for (size_t i = 0; same && i < *n; i++) {
        same = same_value(f->type, *(void *const *)a, *(void *const *)b, i);
    }
    return same;
}

static bool same_message(const ProtobufCMessage *x, const ProtobufCMessage *y)
{
    if (x == NULL || y == NULL || status_consume(analyze_stack_check())) {
        return x == y;
    }
    bool same = true;
    for (unsigned i = 0; same && i < x->descriptor->n_fields; i++) {
        same = same_field(&x->descriptor->fields[i], x, y);
    }
    return same;
}

struct status *analyze_shared_sublink(struct analyzer *z, struct scope *sc,
                                      const PgQuery__SubLink *sl, struct expr **out)
{
    /* EXISTS and IN of a condition may become joins, which takes their trees apart. */
    if (!sc->shares_selects ||
        (sc->in_having && sl->sub_link_type != PG_QUERY__SUB_LINK_TYPE__EXPR_SUBLINK)) {
        return analyze_sublink(z, sc, sl, out);
    }
    const struct known_select *k = sc->selects;
    for (int i = 0; k != NULL && i < KNOWN_MAX; i++, k = k->next) {
        if (k->nouter <= sc->nouter && same_message(&k->written->base, &sl->base) &&
            (sc->has_targets || !expr_has_effects(z->q, &k->e)) &&
            (sc->place == NULL || srf_aggregate(sc, &k->e) == NULL)) {
            *out = expr_copy(z->a, &k->e);
            (*out)->location = sl->location;
            return NULL;
        }
    }
    TRY(analyze_sublink(z, sc, sl, out));
    struct known_select *known = ARENA_NEW(z->a, struct known_select);
    *known = (struct known_select){sc->selects, sl, **out, sc->nouter};
    sc->selects = known;
    return NULL;
}
