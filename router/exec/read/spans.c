/*
 * See spans.h. A key condition is evaluated to a *key set*: a sorted list of disjoint intervals of
 * one column, each with the key set that the next column must lie in. AND and OR intersect and
 * unite such sets. The spans then follow the set: an interval of one value is extended by the next
 * column, and any other interval ends a span.
 *
 * The bounds of an interval are encoded keys (sql/codec.h), so the direction of a column, its
 * collation and the place of its NULLs need no further attention.
 *
 * A scan whose condition consists of equalities has no key set: its one key is encoded directly.
 */
#include "spans.h"

#include "base/check.h"
#include "base/scoped.h"
#include "base/store/key_order.h"
#include "base/turn.h"
#include "catalog/table.h"
#include "plan/key_value.h"
#include "sql/array.h"
#include "sql/composite.h"
#include "sql/lookup.h"

#include <math.h>
#include <stdlib.h>

enum {
    VALUE_MARKER = 0x05,
    TERMINATOR_BYTES = 2,     /* of an encoded string */
    KEYS_LIMIT = 1 << 18,     /* of one list */
    SPANS_ENOUGH = 1 << 14,   /* no further column is used if that would give more spans */
    SKIPPED_VALUES_MAX = 512, /* of a skip scan, which reads the rest of its range in full */
};

/* ---- lists of spans ---- */

void span_add(struct span_list *l, struct key_span s)
{
    if (l->n == l->cap) {
        int cap = l->cap == 0 ? 4 : l->cap * 2;
        l->spans = arena_grow(l->a, l->spans, sizeof(s) * (size_t)l->n, sizeof(s) * (size_t)cap);
        l->cap = cap;
    }
    l->spans[l->n++] = s;
}

void spans_sort(struct span_list *l)
{
    if (l->n < 2) {
        return;
    }
    key_sort(l->spans, (size_t)l->n, sizeof(*l->spans), offsetof(struct key_span, start));
    int n = 1;
    for (int i = 1; i < l->n; i++) {
        struct key_span *last = &l->spans[n - 1];
        const struct key_span *s = &l->spans[i];
        if (last->end.len > 0 && slice_cmp(s->start, last->end) >= 0) {
            l->spans[n++] = *s;
        } else if (last->end.len > 0 && (s->end.len == 0 || slice_cmp(s->end, last->end) > 0)) {
            last->end = s->end;
            last->is_point = false;
        }
    }
    l->n = n;
}

struct slice key_after(struct arena *a, struct slice key)
{
    SCOPED_BUF(end);
    buf_put_slice(&end, key);
    return key_prefix_end(&end) ? arena_copy(a, buf_slice(&end)) : slice_make(NULL, 0);
}

/* The entries that begin with the key; is_point: it is the whole key of one. */
static struct key_span span_of_key(struct arena *a, struct slice key, bool is_point)
{
    uint8_t *bytes = arena_alloc(a, key.len + 1);
    memcpy(bytes, key.data, key.len);
    bytes[key.len] = 0;
    return (struct key_span){.start = slice_make(bytes, key.len),
                             .end = is_point ? slice_make(bytes, key.len + 1) : key_after(a, key),
                             .is_point = is_point};
}

/* ---- key sets ---- */

/* The place just before or just after all keys that begin with these bytes. */
struct bound {
    const uint8_t *bytes;
    uint32_t len;
    bool is_after;
    bool is_value; /* the bytes are a whole encoded value, or NULL */
};

struct key_interval {
    struct bound low, high;
    const struct interval_set *next; /* never empty; NULL: the next column may have any value */
};

/* A NULL pointer stands for all keys. */
struct interval_set {
    struct key_interval *v;
    int n, cap;
};

static const struct interval_set no_keys = {0};
static const struct key_interval whole_column = {.high.is_after = true};

struct evaluation {
    struct run *r;
    const struct scan *s;
    struct eval_ctx eval;      /* its arena has the key sets */
    const struct batch *outer; /* or NULL */
    int row;                   /* of it */
    unsigned steps;
    struct buf scratch;
};

static struct status *step(struct evaluation *x)
{
    if (++x->steps % (4 * TURN_LOOK_EACH) != 0) {
        return NULL;
    }
    TRY(arena_reserve(x->eval.arena, 0));
    return turn_share(x->r->f);
}

static int bound_compare(const struct bound *x, const struct bound *y)
{
    uint32_t common = x->len < y->len ? x->len : y->len;
    int order = common > 0 ? memcmp(x->bytes, y->bytes, common) : 0;
    if (order != 0) {
        return order;
    }
    if (x->len == y->len) {
        return x->is_after - y->is_after;
    }
    return (x->len < y->len ? x->is_after : !y->is_after) ? 1 : -1;
}

static struct bound after(struct bound b)
{
    b.is_after = true;
    return b;
}

static bool is_one_value(const struct key_interval *v)
{
    return v->low.is_value && v->high.is_value && v->low.len == v->high.len &&
           memcmp(v->low.bytes, v->high.bytes, v->low.len) == 0;
}

static struct interval_set *set_new(struct evaluation *x, int room)
{
    struct interval_set *set = ARENA_NEW(x->eval.arena, struct interval_set);
    set->v = arena_alloc(x->eval.arena, sizeof(*set->v) * (size_t)room);
    set->cap = room;
    return set;
}

/* Adds an interval behind the others, unless it has no keys. */
static struct status *set_append(struct evaluation *x, struct interval_set *set,
                                 struct key_interval v)
{
    if (bound_compare(&v.low, &v.high) < 0 && (v.next == NULL || v.next->n > 0)) {
        TRY(ARENA_ROOM(x->eval.arena, set));
        set->v[set->n++] = v;
    }
    return step(x);
}

static struct status *intersect(struct evaluation *x, const struct interval_set *a,
                                const struct interval_set *b, const struct interval_set **out)
{
    if (a == NULL || b == NULL || a == b) {
        *out = a != NULL ? a : b;
        return NULL;
    }
    struct interval_set *set = set_new(x, 1);
    for (int i = 0, k = 0; i < a->n && k < b->n;) {
        const struct key_interval *u = &a->v[i];
        const struct key_interval *w = &b->v[k];
        int ends = bound_compare(&u->high, &w->high);
        struct key_interval v = {.low = bound_compare(&u->low, &w->low) > 0 ? u->low : w->low,
                                 .high = ends < 0 ? u->high : w->high};
        if (bound_compare(&v.low, &v.high) < 0) {
            TRY(intersect(x, u->next, w->next, &v.next));
        }
        TRY(set_append(x, set, v));
        i += ends <= 0;
        k += ends >= 0;
    }
    *out = set;
    return NULL;
}

/* What is left of a set while it is merged with another. */
struct remainder {
    const struct interval_set *set;
    int at;
    struct key_interval first; /* the rest of interval `at` */
};

static void consume_to(struct remainder *r, struct bound end)
{
    r->first.low = end;
    if (bound_compare(&end, &r->first.high) >= 0 && ++r->at < r->set->n) {
        r->first = r->set->v[r->at];
    }
}

static struct status *unite(struct evaluation *x, const struct interval_set *a,
                            const struct interval_set *b, const struct interval_set **out)
{
    if (a == NULL || b == NULL || a == b || a->n == 0 || b->n == 0) {
        *out = a == NULL || b == NULL ? NULL : a->n > 0 ? a : b;
        return NULL;
    }
    struct interval_set *set = set_new(x, a->n + b->n);
    struct remainder u = {a, 0, a->v[0]};
    struct remainder w = {b, 0, b->v[0]};
    while (u.at < a->n || w.at < b->n) {
        int order = u.at == a->n   ? 1
                    : w.at == b->n ? -1
                                   : bound_compare(&u.first.low, &w.first.low);
        struct remainder *early = order <= 0 ? &u : &w;
        struct remainder *late = order <= 0 ? &w : &u;
        struct key_interval v = early->first;
        const struct bound *end = order == 0 ? &late->first.high : &late->first.low;
        if (late->at < late->set->n && bound_compare(end, &v.high) < 0) {
            v.high = *end;
        }
        if (order == 0) {
            TRY(unite(x, v.next, late->first.next, &v.next));
            consume_to(late, v.high);
        }
        consume_to(early, v.high);
        TRY(set_append(x, set, v));
    }
    *out = set;
    return NULL;
}

/* ---- the key set of a condition ---- */

static struct status *value_of(struct evaluation *x, const struct expr *e, struct datum *out)
{
    if (e->kind == EXPR_CONST) {
        *out = e->value;
        return NULL;
    }
    if (e->kind == EXPR_PARAM && e->index < x->r->nparams) {
        *out = x->r->params[e->index];
        return NULL;
    }
    return x->outer != NULL ? expr_eval(&x->eval, e, x->outer, &x->row, 1, out)
                            : expr_eval_const(&x->eval, e, out);
}

/* The place before the value, which may be NULL. */
static struct bound before(struct evaluation *x, int column, struct datum value)
{
    buf_clear(&x->scratch);
    key_put_datum(&x->scratch, &x->s->key_columns[column], &value);
    struct slice key = arena_copy(x->eval.arena, buf_slice(&x->scratch));
    return (struct bound){.bytes = key.data, .len = (uint32_t)key.len, .is_value = true};
}

static struct key_interval interval_at(struct bound b)
{
    return (struct key_interval){.low = b, .high = after(b)};
}

static struct key_interval all_values(const struct key_column *column)
{
    static const uint8_t markers[] = {VALUE_MARKER, (uint8_t)~VALUE_MARKER};
    return interval_at((struct bound){.bytes = &markers[column->is_desc], .len = 1});
}

/* The keys that compare with the value as the leaf asks. An index condition has no <>. */
static struct key_interval compared_with(struct evaluation *x, const struct key_cond *c,
                                         struct datum value)
{
    const struct key_column *column = &x->s->key_columns[c->column];
    struct key_place at = key_place_of(x->eval.io, column->type, c->value_type, value);
    struct key_interval all = all_values(column);
    if (at.beyond != 0) {
        bool holds = (c->accepts & (at.beyond > 0 ? KEY_BELOW : KEY_ABOVE)) != 0;
        return holds ? all : (struct key_interval){0};
    }
    struct bound first = before(x, c->column, column->is_desc ? at.high : at.low);
    struct bound last = at.is_between || at.is_loose
                            ? after(before(x, c->column, column->is_desc ? at.low : at.high))
                            : after(first);
    bool has_equal = (c->accepts & KEY_EQUAL) != 0 || at.is_loose;
    struct key_interval v = {.low = has_equal ? first : last, .high = has_equal ? last : first};
    if ((c->accepts & (column->is_desc ? KEY_ABOVE : KEY_BELOW)) != 0) {
        v.low = all.low;
    }
    if ((c->accepts & (column->is_desc ? KEY_BELOW : KEY_ABOVE)) != 0) {
        v.high = all.high;
    }
    return v;
}

static struct key_interval matched_by(struct evaluation *x, const struct key_cond *c,
                                      struct datum pattern)
{
    SCOPED_BUF(prefix);
    buf_reserve(&prefix, 1);
    bool is_whole = key_pattern_prefix(c->op, datum_slice(&pattern), &prefix);
    struct bound b = before(x, c->column, datum_bytes(buf_slice(&prefix)));
    if (!is_whole) {
        b.len -= TERMINATOR_BYTES;
        b.is_value = false;
    }
    return interval_at(b);
}

static int interval_order(const void *x, const void *y)
{
    return bound_compare(&((const struct key_interval *)x)->low,
                         &((const struct key_interval *)y)->low);
}

/* Turns intervals in any order into a key set. */
static void normalize(struct interval_set *set)
{
    if (set->n < 2) {
        return;
    }
    qsort(set->v, (size_t)set->n, sizeof(*set->v), interval_order);
    int n = 1;
    for (int i = 1; i < set->n; i++) {
        struct key_interval *last = &set->v[n - 1];
        if (bound_compare(&set->v[i].low, &last->high) >= 0) {
            set->v[n++] = set->v[i];
        } else if (bound_compare(&set->v[i].high, &last->high) > 0) {
            last->high = set->v[i].high;
        }
    }
    set->n = n;
}

static struct status *too_many_keys(double count)
{
    return status_hint(status_sql(LIMIT, "54000",
                                  "condition selects %.0f index keys, more than the limit of %d",
                                  count, KEYS_LIMIT),
                       "Join with a table of the values instead.");
}

/* *out_n is -1 for an array that is NULL. */
static struct status *values_of(struct evaluation *x, const struct key_cond *c, struct datum **out,
                                int *out_n)
{
    struct datum *values = ARENA_ARRAY(x->eval.arena, struct datum, c->nvalues + 1);
    for (int i = 0; i < c->nvalues; i++) {
        TRY(value_of(x, c->values[i], &values[i]));
    }
    *out = values;
    *out_n = !c->is_array ? c->nvalues : values[0].is_null ? -1 : array_count(values);
    if (*out_n > KEYS_LIMIT) {
        return too_many_keys(*out_n);
    }
    if (c->is_array && *out_n > 0) {
        *out = array_elements(x->eval.arena, values, out_n);
    }
    return NULL;
}

/* The set of the leaf's own column. */
static struct status *set_of_leaf(struct evaluation *x, const struct key_cond *c,
                                  const struct interval_set **out)
{
    struct datum *values = NULL;
    int n = 0;
    TRY(values_of(x, c, &values, &n));
    struct interval_set *set = set_new(x, c->needs_all || n < 1 ? 1 : n);
    *out = set;
    if ((c->accepts & KEY_NULL) != 0) {
        TRY(set_append(x, set, interval_at(before(x, c->column, DATUM_NULL))));
    }
    if (c->accepts == KEY_NOT_NULL) {
        return set_append(x, set, all_values(&x->s->key_columns[c->column]));
    }
    struct key_interval common = whole_column;
    for (int i = 0; i < n; i++) {
        struct key_interval v = {0};
        if (!values[i].is_null) {
            v = c->kind == KEY_PATTERN ? matched_by(x, c, values[i])
                                       : compared_with(x, c, values[i]);
        }
        if (c->needs_all) {
            common.low = bound_compare(&v.low, &common.low) > 0 ? v.low : common.low;
            common.high = bound_compare(&v.high, &common.high) < 0 ? v.high : common.high;
        }
        TRY(c->needs_all ? step(x) : set_append(x, set, v));
    }
    normalize(set);
    return c->needs_all && n >= 0 ? set_append(x, set, common) : NULL;
}

/* The keys that compare with the record's fields from `column` on as the leaf asks. A field that is
 * NULL lies above all values. The key that equals the record is always among them. */
static struct status *set_of_fields(struct evaluation *x, const struct key_cond *c,
                                    const struct composite *record, int column,
                                    const struct interval_set **out)
{
    *out = NULL;
    if (column == c->nfields) {
        return NULL;
    }
    if (record->v[column].is_null) {
        *out = (c->accepts & KEY_BELOW) != 0 ? NULL : &no_keys;
        return NULL;
    }
    type_oid type = x->s->key_columns[column].type;
    if (record->types[column] != type) {
        return status_sql(INVALID, "42804",
                          "cannot compare dissimilar column types %s and %s at record column %d",
                          type_shown(x->eval.arena, x->eval.io, type, -1),
                          type_shown(x->eval.arena, x->eval.io, record->types[column], -1),
                          column + 1);
    }
    struct interval_set *set = set_new(x, 2);
    struct key_interval equal = interval_at(before(x, column, record->v[column]));
    TRY(set_of_fields(x, c, record, column + 1, &equal.next));
    TRY(set_append(x, set, equal));
    if (c->accepts != KEY_EQUAL) {
        struct key_cond beyond = {
            .column = column, .accepts = c->accepts & ~KEY_EQUAL, .value_type = type};
        TRY(set_append(x, set, compared_with(x, &beyond, record->v[column])));
        normalize(set);
    }
    *out = set;
    return NULL;
}

static struct status *set_of_records(struct evaluation *x, const struct key_cond *c,
                                     const struct datum *records, int n,
                                     const struct interval_set **out)
{
    if (n > 1) {
        const struct interval_set *rest = NULL;
        TRY(set_of_records(x, c, records, n / 2, out));
        TRY(set_of_records(x, c, records + n / 2, n - n / 2, &rest));
        return unite(x, *out, rest, out);
    }
    *out = &no_keys;
    if (n < 1 || records->is_null) {
        return NULL;
    }
    struct composite record;
    TRY(composite_read(x->eval.arena, records, &record));
    bool has_version = record.n > 0 && record.types[record.n - 1] == TYPE_XID; /* of a ctid */
    if (record.n - has_version != c->nfields) {
        return status_sql(INVALID, "42804",
                          "cannot compare record types with different numbers of columns");
    }
    return set_of_fields(x, c, &record, 0, out);
}

static struct status *set_of(struct evaluation *x, const struct key_cond *c,
                             const struct interval_set **out);

/* The terms are evaluated from left to right until the result is certain, as SQL's are. Taking them
 * by halves keeps a long OR from copying its result for each term. */
static struct status *set_of_terms(struct evaluation *x, const struct key_cond *c, int first, int n,
                                   const struct interval_set **out)
{
    if (n == 1) {
        return set_of(x, c->terms[first], out);
    }
    TRY(set_of_terms(x, c, first, n / 2, out));
    if (c->kind == KEY_OR ? *out == NULL : *out != NULL && (*out)->n == 0) {
        return NULL;
    }
    const struct interval_set *rest = NULL;
    TRY(set_of_terms(x, c, first + n / 2, n - n / 2, &rest));
    return c->kind == KEY_OR ? unite(x, *out, rest, out) : intersect(x, *out, rest, out);
}

/* The set of the first column. */
static struct status *set_of(struct evaluation *x, const struct key_cond *c,
                             const struct interval_set **out)
{
    if (c->nterms > 0) {
        return set_of_terms(x, c, 0, c->nterms, out);
    }
    if (c->kind == KEY_GATE) {
        struct datum holds;
        TRY(value_of(x, c->values[0], &holds));
        *out = !holds.is_null && holds.i != 0 ? NULL : &no_keys;
        return NULL;
    }
    if (c->kind == KEY_RECORD) {
        struct datum *records = NULL;
        int n = 0;
        TRY(values_of(x, c, &records, &n));
        return set_of_records(x, c, records, n, out);
    }
    TRY(set_of_leaf(x, c, out));
    for (int i = 0; i < c->column; i++) {
        struct interval_set *above = set_new(x, 1);
        TRY(set_append(x, above, (struct key_interval){.high = whole_column.high, .next = *out}));
        *out = above;
    }
    return NULL;
}

/* ---- the spans of a key set ---- */

struct emission {
    struct evaluation *x;
    struct span_list *out;
    int nhashed;    /* leading columns that choose the bucket */
    int depth;      /* columns that are followed */
    bool may_skip;  /* the values of the scan's skipped column may be read */
    struct buf key; /* the values of the columns so far */
    struct buf whole;
};

/* Stops counting soon after `most`. */
static double count_spans(const struct interval_set *set, int depth, double most)
{
    double n = 0;
    for (int i = 0; i < set->n && n <= most; i++) {
        const struct key_interval *v = &set->v[i];
        n += v->next != NULL && depth > 1 && is_one_value(v) ? count_spans(v->next, depth - 1, most)
                                                             : 1;
    }
    return n;
}

static struct slice key_at(struct emission *m, struct slice head, const struct bound *b)
{
    buf_clear(&m->whole);
    buf_put_slice(&m->whole, head);
    buf_put_slice(&m->whole, buf_slice(&m->key));
    buf_put_slice(&m->whole, slice_make(b->bytes, b->len));
    bool has_end = !b->is_after || key_prefix_end(&m->whole);
    ASSERT(has_end); /* no head is all 0xFF */
    return arena_copy(m->out->a, buf_slice(&m->whole));
}

static struct key_span span_in(struct emission *m, struct slice head, const struct key_interval *v)
{
    return (struct key_span){.start = key_at(m, head, &v->low), .end = key_at(m, head, &v->high)};
}

static void add_unless_empty(struct span_list *l, struct key_span s)
{
    if (slice_cmp(s.start, s.end) < 0) {
        span_add(l, s);
    }
}

/* Without all of the columns that choose the bucket, the interval is read in every bucket. */
static void emit_in_buckets(struct emission *m, const struct key_interval *v)
{
    int n = 0;
    const struct key_span *buckets =
        index_spans(m->x->eval.arena, m->x->s->table, m->x->s->index, &n);
    for (int i = 0; i < n; i++) {
        struct key_span s = span_in(m, buckets[i].start, v);
        if (slice_cmp(buckets[i].end, s.end) < 0) {
            s.end = arena_copy(m->out->a, buckets[i].end);
        }
        add_unless_empty(m->out, s);
    }
}

static struct status *emit(struct emission *m, const struct interval_set *set, int column,
                           struct slice head, bool has_null);

static struct status *emit_value(struct emission *m, const struct key_interval *v, int column,
                                 struct slice head, bool has_null)
{
    const struct scan *s = m->x->s;
    size_t mark = m->key.len;
    SCOPED_BUF(own_head);
    buf_put(&m->key, v->low.bytes, v->low.len);
    has_null |= v->low.len == 1;
    if (column + 1 == m->nhashed) {
        index_head(s->table, s->index, buf_slice(&m->key), &own_head);
        head = buf_slice(&own_head);
    }
    if (s->index->unique && column + 1 == (int)s->index->n_columns && !has_null) {
        span_add(m->out, span_of_key(m->out->a, key_at(m, head, &whole_column.low), true));
    } else {
        TRY(emit(m, column + 1 < m->depth ? v->next : NULL, column + 1, head, has_null));
    }
    m->key.len = mark;
    return NULL;
}

/* The value of the column in the first entry of the span; *out_found is false if there is none. */
static struct status *first_value(struct evaluation *x, struct key_span span, int column,
                                  struct bound *out, bool *out_found)
{
    SCOPED_ARENA(a);
    const struct fragment *model = &x->s->fragment;
    int ordinal = x->s->key_ordinals[column];
    struct fragment fr = {.table_id = model->table_id,
                          .index_id = model->index_id,
                          .schema_version = model->schema_version,
                          .usable_from = model->usable_from,
                          .nspans = 1,
                          .spans = &span,
                          .is_lookup = model->is_lookup,
                          .row_place = model->row_place,
                          .entry = model->entry,
                          .nrow_columns = model->nrow_columns,
                          .row_columns = model->row_columns,
                          .ncolumns = 1,
                          .columns = &ordinal,
                          .limit = 1};
    struct op *op = txn_scan(a, x->r->x->txn, &fr, true);
    struct batch *b = NULL;
    struct status *st = op_next(x->r->f, op, &b);
    *out_found = st == NULL && b != NULL;
    if (*out_found) {
        *out = before(x, column, b->cols[0][0]);
    }
    op_close(op);
    return st;
}

/* A skip scan: takes the values that the column has off the interval, one by one. The reads that
 * find them cover the gaps between them, so a serializable transaction notices a new value. */
static struct status *skip_through(struct emission *m, struct key_interval *io, int column,
                                   struct slice head, bool has_null)
{
    for (int i = 0; i < SKIPPED_VALUES_MAX; i++) {
        struct key_span rest = span_in(m, head, io);
        struct bound value = {0};
        bool is_found = false;
        if (slice_cmp(rest.start, rest.end) < 0) {
            TRY(first_value(m->x, rest, column, &value, &is_found));
        }
        if (!is_found) {
            io->low = io->high;
            break;
        }
        struct key_interval one = {.low = value, .high = after(value), .next = io->next};
        TRY(emit_value(m, &one, column, head, has_null));
        io->low = one.high;
    }
    return NULL;
}

/* `head` is empty as long as the bucket is not known. */
static struct status *emit(struct emission *m, const struct interval_set *set, int column,
                           struct slice head, bool has_null)
{
    for (int i = 0; i < (set != NULL ? set->n : 1); i++) {
        struct key_interval v = set != NULL ? set->v[i] : whole_column;
        TRY(step(m->x));
        if (is_one_value(&v)) {
            TRY(emit_value(m, &v, column, head, has_null));
        } else if (head.len == 0) {
            emit_in_buckets(m, &v);
        } else {
            if (m->may_skip && column + 1 == m->x->s->nskipped && v.next != NULL) {
                TRY(skip_through(m, &v, column, head, has_null));
            }
            add_unless_empty(m->out, span_in(m, head, &v));
        }
    }
    return NULL;
}

static struct status *add_spans(struct evaluation *x, bool may_skip, struct span_list *out)
{
    const struct scan *s = x->s;
    const struct interval_set *set = NULL;
    TRY(s->cond != NULL ? set_of(x, s->cond, &set) : NULL);
    struct emission m = {.x = x,
                         .out = out,
                         .nhashed = index_hash_columns(s->table, s->index),
                         .depth = s->nkey_columns,
                         .may_skip = may_skip};
    double enough = x->outer != NULL ? 16.0 * SPANS_ENOUGH / x->outer->nrows : SPANS_ENOUGH;
    if (set != NULL) {
        int least = s->nexact > 1 ? s->nexact : 1;
        enough = fmax(enough, count_spans(set, least, KEYS_LIMIT));
        if (enough > KEYS_LIMIT) {
            return too_many_keys(enough);
        }
        while (m.depth > least && count_spans(set, m.depth, enough) > enough) {
            m.depth--;
        }
    }
    SCOPED_BUF(head);
    if (m.nhashed == 0) {
        index_head(s->table, s->index, slice_str(""), &head);
    }
    struct status *st = emit(&m, set, 0, buf_slice(&head), false);
    buf_deinit(&m.key);
    buf_deinit(&m.whole);
    return st;
}

/* ---- scans ---- */

static struct status *span_of_equalities(struct evaluation *x, struct span_list *out)
{
    const struct scan *s = x->s;
    int nhashed = index_hash_columns(s->table, s->index);
    size_t hashed_bytes = 0;
    for (int i = 0; i < s->nequal; i++) {
        struct datum value;
        TRY(value_of(x, s->equal[i], &value));
        if (value.is_null) {
            return NULL;
        }
        key_put_datum(&x->scratch, &s->key_columns[i], &value);
        hashed_bytes = i < nhashed ? x->scratch.len : hashed_bytes;
    }
    SCOPED_BUF(key);
    index_head(s->table, s->index, slice_make(x->scratch.data, hashed_bytes), &key);
    buf_put_slice(&key, buf_slice(&x->scratch));
    span_add(out, span_of_key(out->a, buf_slice(&key), s->is_point));
    return NULL;
}

static struct status *spans_for(struct run *r, const struct scan *s, const struct batch *outer,
                                bool may_skip, struct span_list *out)
{
    struct evaluation x = {.r = r, .s = s, .eval = r->eval, .outer = outer};
    struct status *st = NULL;
    if (s->cond == NULL && s->nequal == 0) {
        out->spans = index_spans(out->a, s->table, s->index, &out->n);
        out->cap = out->n;
    } else if (s->cond == NULL) {
        x.eval.arena = out->a;
        st = span_of_equalities(&x, out);
    } else {
        SCOPED_ARENA(sets);
        x.eval.arena = sets;
        for (; st == NULL && x.row < (outer != NULL ? outer->nrows : 1); x.row++) {
            arena_reset(sets);
            st = add_spans(&x, may_skip, out);
            st = st != NULL ? st : arena_reserve(out->a, 0);
        }
        if (outer != NULL || index_has_bucket(s->table, s->index)) {
            spans_sort(out);
        }
    }
    buf_deinit(&x.scratch);
    return st;
}

struct status *scan_spans(struct run *r, struct arena *a, const struct scan *s,
                          struct span_list *out)
{
    *out = (struct span_list){.a = a};
    return spans_for(r, s, NULL, true, out);
}

struct status *scan_spans_unread(struct run *r, struct arena *a, const struct scan *s,
                                 struct span_list *out)
{
    *out = (struct span_list){.a = a};
    return spans_for(r, s, NULL, false, out);
}

struct key_form scan_key_form(struct arena *a, const struct scan *s)
{
    SCOPED_BUF(head);
    index_head(s->table, s->index, slice_str(""), &head);
    struct key_form form = {
        .head = arena_copy(a, buf_slice(&head)),
        .nhashed = index_hash_columns(s->table, s->index),
        .nbuckets = (uint16_t)index_buckets(s->table, s->index),
        .ncolumns = s->nequal,
        .columns = s->key_columns,
        .values = ARENA_ARRAY(a, struct expr *, s->nequal),
        .is_point = s->index->unique && s->nequal == (int)s->index->n_columns,
    };
    ASSERT(s->nequal > 0 && s->nequal >= form.nhashed);
    for (int i = 0; i < s->nequal; i++) {
        form.values[i] = s->equal[i];
    }
    return form;
}

struct status *scan_lookup_spans(struct run *r, struct arena *a, const struct scan *s,
                                 const struct batch *outer, struct span_list *out)
{
    *out = (struct span_list){.a = a};
    if (s->cond != NULL || s->nequal == 0) {
        return spans_for(r, s, outer, false, out);
    }
    struct eval_ctx eval = r->eval;
    eval.arena = a;
    struct key_form form = scan_key_form(a, s);
    out->cap = outer->nrows;
    return key_form_spans(&eval, &form, outer, &out->spans, &out->n);
}
