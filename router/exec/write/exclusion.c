/* See exclusion.h. */
#include "exclusion.h"

#include "analyze/analyze.h"
#include "analyze/analyze_limits.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "catalog/extensions/reference_systems.h"
#include "catalog/derived/rule_marks.h"
#include "pending.h"
#include "sql/operator_impl.h"
#include "txn/exempt_reads.h"
#include "writer.h"

enum { NEIGHBOURS_MAX = 64 }; /* for more keys than these, whole groups are read */

struct member {
    struct slice entry; /* its key in the index; of a row to come, without the primary key */
    struct datum *key;
    bool is_stored;
};

struct group {
    struct member **members; /* by entry */
    int n;
};

struct exclusion {
    struct run *r;
    struct arena *a;     /* of groups and members */
    struct arena *spare; /* while all rows are validated: takes turns with it */
    const Sherd__V1__TableDesc *table;
    const Sherd__V1__IndexDesc *ix;
    int ncolumns, neq;
    bool is_range;
    bool is_stale;           /* a member has been deleted since it was read */
    struct expr *conflicts;  /* over the columns of two keys */
    struct batch *pair;      /* for it */
    struct arena *scratch;   /* of its evaluation */
    struct expr **computed;  /* by column of the index: its expression, or NULL */
    struct key_set prefixes; /* to their places in groups */
    struct group *groups;
    const struct pending *pending; /* or NULL */
    enum read_exemption exemption; /* of its reads of the newest rows */
};

const Sherd__V1__IndexDesc *index_as_declared(struct arena *a, const Sherd__V1__IndexDesc *ix)
{
    if (!index_is_exclusion(ix)) {
        return ix;
    }
    Sherd__V1__IndexDesc *out = ARENA_NEW(a, Sherd__V1__IndexDesc);
    *out = *ix;
    out->columns = ARENA_ARRAY(a, Sherd__V1__IndexColumn *, ix->n_columns);
    for (size_t i = 0; i < ix->n_columns; i++) {
        out->columns[ix->columns[i]->exclude_place] = ix->columns[i];
    }
    return out;
}

struct status *empty_period(const Sherd__V1__TableDesc *t, const Sherd__V1__ColumnDesc *period)
{
    return status_sql(CONSTRAINT, "23514",
                      "empty WITHOUT OVERLAPS value found in column \"%s\" in relation \"%s\"",
                      period->name, t->name);
}

struct status *exclusion_check_period(struct arena *a, const Sherd__V1__TableDesc *t,
                                      const Sherd__V1__IndexDesc *ix, const struct datum *row)
{
    const Sherd__V1__ColumnDesc *period = index_period(t, ix);
    struct datum value = row[period->ordinal];
    bool has_values = true;
    TRY(value.is_null ? NULL : range_overlap(a, value, value, &has_values));
    return has_values ? NULL : empty_period(t, period);
}

static const Sherd__V1__ColumnDesc *column_at(const struct exclusion *x, int i)
{
    return x->table->columns[x->ix->columns[i]->ordinal];
}

uint32_t *exclusion_pair_vars(struct query *q, const Sherd__V1__TableDesc *t,
                              const Sherd__V1__IndexDesc *ix)
{
    uint32_t *types = ARENA_ARRAY(q->arena, uint32_t, 2 * ix->n_columns);
    for (size_t i = 0; i < 2 * ix->n_columns; i++) {
        const Sherd__V1__IndexColumn *key = ix->columns[i % ix->n_columns];
        const Sherd__V1__ColumnDesc *c = t->columns[key->ordinal];
        int var = query_var(q, "key", c->type, -1);
        q->vars[var].collation = key->collation != 0 ? key->collation : c->collation;
        types[i] = c->type;
    }
    return types;
}

static struct status *prepare(struct run *r, const Sherd__V1__TableDesc *t,
                              const Sherd__V1__IndexDesc *ix, struct exclusion *x)
{
    struct arena *a = r->arena;
    struct query q = {.arena = a};
    struct analyzer z = {.q = &q, .a = a, .f = r->f, .env = &r->x->env};
    int n = (int)ix->n_columns;
    uint32_t *types = exclusion_pair_vars(&q, t, ix);
    *x = (struct exclusion){
        .r = r, .a = a, .table = t, .ix = ix, .ncolumns = n, .scratch = op_arena(a)};
    x->computed = ARENA_ARRAY(a, struct expr *, n);
    for (int i = 0; i < n; i++) {
        const Sherd__V1__ColumnDesc *c = column_at(x, i);
        const char *op = ix->columns[i]->exclude_op;
        struct expr *test;

        TRY(c->is_virtual ? table_expr(&z, t, c->generated_sql, &x->computed[i]) : NULL);
        if (strcmp(op, "=") == 0) {
            x->neq++;
            continue;
        }
        TRY(make_op(&z, op, query_column(&q, i), query_column(&q, n + i), -1, &test));
        x->conflicts = expr_and(a, x->conflicts, test);
        x->is_range =
            x->neq == n - 1 && strcmp(op, "&&") == 0 && range_of(range_subtype(c->type)) == c->type;
    }
    x->pair = batch_create(a, 2 * n, types, 1);
    x->pair->nrows = 1;
    return NULL;
}

/* ---- groups ---- */

static struct status *prefix_of(const struct exclusion *x, const struct datum *key, int n,
                                struct slice *out)
{
    struct buf b = {0};
    struct status *st = index_prefix_key(x->table, x->ix, n, key, &b);
    st = st != NULL ? st : arena_reserve(x->a, b.len);
    *out = st == NULL ? arena_copy(x->a, buf_slice(&b)) : slice_make(NULL, 0);
    buf_deinit(&b);
    return st;
}

/* Of a key that was named when x was opened, or read for one. */
static struct status *group_of(struct exclusion *x, const struct datum *key, struct group **out)
{
    struct slice prefix;
    int *place;
    TRY(prefix_of(x, key, x->neq, &prefix));
    if (key_set_add(&x->prefixes, prefix, &place)) {
        *place = (int)x->prefixes.count - 1;
    }
    *out = &x->groups[*place];
    return NULL;
}

static int place_in(const struct group *g, struct slice entry)
{
    int low = 0, high = g->n;
    while (low < high) {
        int middle = (low + high) / 2;
        if (slice_cmp(g->members[middle]->entry, entry) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static struct status *group_add(struct arena *a, struct group *g, struct member m)
{
    size_t n = (size_t)g->n, at = (size_t)place_in(g, m.entry), size = sizeof(struct member *);
    if (at < n && slice_eq(g->members[at]->entry, m.entry)) {
        return NULL;
    }
    if ((n & (n - 1)) == 0) {
        TRY(arena_reserve(a, 2 * n * size));
        g->members = arena_grow(a, g->members, n * size, (n == 0 ? 1 : 2 * n) * size);
    }
    memmove(g->members + at + 1, g->members + at, (n - at) * size);
    g->members[at] = ARENA_NEW(a, struct member);
    *g->members[at] = m;
    g->n++;
    return NULL;
}

/* A member that conflicts with a key whose place is `at`; is_member: the one there is its own. */
static struct status *find_rival(struct exclusion *x, const struct group *g, int at, bool is_member,
                                 struct datum *key, struct member **out)
{
    struct eval_ctx ctx = {.arena = x->scratch};
    int first = x->is_range && at > 0 ? at - 1 : 0;
    int end = x->is_range && at + is_member < g->n ? at + is_member + 1 : g->n;
    *out = NULL;
    for (int i = first; i < end && *out == NULL; i++) {
        struct datum result = datum_bool(true);
        for (int c = 0; c < x->ncolumns; c++) {
            x->pair->cols[c] = &key[c];
            x->pair->cols[x->ncolumns + c] = &g->members[i]->key[c];
        }
        TRY(run_turn(x->r, i - first));
        TRY(x->conflicts != NULL ? expr_eval(&ctx, x->conflicts, x->pair, NULL, 1, &result) : NULL);
        arena_reset(x->scratch);
        *out = !result.is_null && result.i != 0 && !(is_member && i == at) ? g->members[i] : NULL;
    }
    return NULL;
}

/* ---- reading ---- */

typedef struct status *(*member_fn)(struct exclusion *x, struct member m);

static struct status *take_row(struct exclusion *x, const struct batch *b, int i, member_fn fn)
{
    struct eval_ctx ctx = {
        .arena = x->scratch, .session_call = x->r->eval.session_call, .ctx = x->r->eval.ctx};
    struct member m = {.key = ARENA_ARRAY(x->a, struct datum, x->ncolumns), .is_stored = true};
    arena_reset(x->scratch);
    struct datum *row = row_of(x->scratch, b, i);
    for (int c = 0; c < x->ncolumns; c++) {
        struct datum *v = &row[column_at(x, c)->ordinal];
        TRY(x->computed[c] != NULL ? expr_eval(&ctx, x->computed[c], b, &i, 1, v) : NULL);
        if (v->is_null) {
            return NULL;
        }
        m.key[c] = datum_copy(x->a, column_at(x, c)->type, v);
    }
    struct buf entry = {0};
    struct status *st = table_index_key(x->table, x->ix, row, &entry);
    m.entry = arena_copy(x->a, buf_slice(&entry));
    buf_deinit(&entry);
    return st != NULL ? st : fn(x, m);
}

/* In key order; fr has the spans, the limit and the direction. */
static struct status *read_members(struct exclusion *x, struct fragment fr, member_fn fn)
{
    struct arena *a = arena_create(0);
    fr.table_id = x->table->id;
    fr.index_id = x->ix->index_id;
    fr.schema_version = x->table->version;
    fr.is_lookup = true;
    fr.row_place = index_row_place(x->table, x->ix);
    fr.row_columns = table_row_columns(a, x->table, &fr.nrow_columns);
    fr.columns = ARENA_ARRAY(a, int, fr.nrow_columns);
    for (; fr.ncolumns < fr.nrow_columns; fr.ncolumns++) {
        fr.columns[fr.ncolumns] = fr.ncolumns;
    }
    struct op *op = txn_scan_exempt(a, x->r->x->txn, &fr, x->exemption);
    struct batch *b = NULL;
    struct status *st;
    while ((st = op_next(x->r->f, op, &b)) == NULL && b != NULL) {
        TRY_GOTO(arena_reserve(x->a, 3 * batch_bytes(b)), out);
        for (int i = 0; i < b->nrows; i++) {
            TRY_GOTO(take_row(x, b, i, fn), out);
        }
    }
out:
    op_close(op);
    arena_destroy(a);
    return st;
}

static struct status *keep_member(struct exclusion *x, struct member m)
{
    struct group *g;
    if (x->pending != NULL && (pending_state(x->pending, m.entry) & PENDING_DELETED) != 0) {
        return NULL;
    }
    TRY(group_of(x, m.key, &g));
    return group_add(x->a, g, m);
}

static struct status *span_of_group(const struct exclusion *x, const struct datum *key,
                                    struct key_span *out)
{
    struct buf end = {0};
    *out = (struct key_span){0};
    TRY(prefix_of(x, key, x->neq, &out->start));
    buf_put_slice(&end, out->start);
    out->end = key_prefix_end(&end) ? arena_copy(x->a, buf_slice(&end)) : out->end;
    buf_deinit(&end);
    return NULL;
}

/* The entry before the key, the key's own, and the next. */
static struct status *read_neighbours(struct exclusion *x, const struct datum *key,
                                      struct key_span group)
{
    struct key_span before = group, behind = group;
    TRY(prefix_of(x, key, x->ncolumns, &before.end));
    behind.start = before.end;
    TRY(read_members(
        x, (struct fragment){.nspans = 1, .spans = &before, .limit = 1, .is_reverse = true},
        keep_member));
    return read_members(x, (struct fragment){.nspans = 1, .spans = &behind, .limit = 2},
                        keep_member);
}

struct status *exclusion_open(struct run *r, const Sherd__V1__TableDesc *t,
                              const Sherd__V1__IndexDesc *ix, int n, struct datum *const *keys,
                              const struct pending *pending, struct exclusion **out)
{
    struct exclusion *x = *out = ARENA_NEW(r->arena, struct exclusion);
    struct span_list spans = {.a = r->arena};
    TRY(prepare(r, t, ix, x));
    x->exemption = READ_EXCLUSION_LOCKED;
    x->pending = pending != NULL && pending->has_deletes ? pending : NULL;
    TRY(exclusion_lock(r, t, ix, x->neq, x->is_range, n, keys));
    TRY(arena_reserve(x->a, (size_t)n * (sizeof(struct group) + 4 * sizeof(struct key_span))));
    key_set_init(&x->prefixes, x->a);
    x->groups = ARENA_ARRAY(x->a, struct group, n + 1);
    for (int i = 0; i < n; i++) {
        struct key_span group;
        TRY(run_turn(r, i));
        TRY(span_of_group(x, keys[i], &group));
        if (x->is_range && n <= NEIGHBOURS_MAX && x->pending == NULL) { /* none is left out */
            TRY(read_neighbours(x, keys[i], group));
        } else {
            span_add(&spans, group);
        }
    }
    spans_sort(&spans);
    for (int i = 0; i < spans.n; i += SPANS_MAX) {
        int some = spans.n - i < SPANS_MAX ? spans.n - i : SPANS_MAX;
        TRY(read_members(x,
                         (struct fragment){.nspans = some, .spans = spans.spans + i, .limit = -1},
                         keep_member));
    }
    return NULL;
}

/* ---- verdicts ---- */

/* Waits for whoever is deleting the rival, and keeps others from doing so. */
static struct status *hold(struct exclusion *x, const struct member *m)
{
    struct txn_write op = {
        .kind = SHERD__V1__OP_KIND__OP_EXISTS, .key = m->entry, .lock = LOCK_KEY_SHARE};
    struct txn_write_result result = {0};
    TRY(txn_write(x->r->f, x->r->x->txn, x->scratch, &op, 1, x->table->id, x->table->version, false,
                  &result));
    x->is_stale |= result.failed;
    return NULL;
}

/* A row gives way only to a rival that the snapshot has. This ordinary read also records that. */
static struct status *need_in_snapshot(struct exclusion *x, const struct member *m)
{
    struct txn *txn = x->r->x->txn;
    if (txn_isolation(txn) == TXN_READ_COMMITTED) {
        return nullptr;
    }
    SCOPED_ARENA(a);
    SCOPED_BUF(end);
    buf_put_slice(&end, m->entry);
    buf_put_u8(&end, 0);
    struct key_span point = {.start = m->entry, .end = buf_slice(&end), .is_point = true};
    struct fragment fr = {.table_id = x->table->id,
                          .index_id = x->ix->index_id,
                          .schema_version = x->table->version,
                          .is_keys_only = true,
                          .with_key = true,
                          .limit = -1,
                          .nspans = 1,
                          .spans = &point};
    struct txn_view *view = txn_use_view(txn, nullptr); /* The statement may have written it. */
    struct op *scan = txn_scan(a, txn, &fr, true);
    txn_use_view(txn, view);
    struct batch_list entries = {};
    TRY(materialize(x->r, a, scan, &entries));
    return entries.rows > 0 ? nullptr : concurrent_update();
}

/* "(room, during)=(1, [2,3))" */
static const char *key_text(const struct exclusion *x, const struct datum *key)
{
    struct datum *row = ARENA_ARRAY(x->a, struct datum, x->table->n_columns);
    struct buf b = {0};
    for (int c = 0; c < x->ncolumns; c++) {
        row[column_at(x, c)->ordinal] = key[c];
    }
    index_put_key(&b, x->r->x->env.io, x->table, index_as_declared(x->a, x->ix), row);
    const char *text = arena_strndup(x->a, b.data, b.len);
    buf_deinit(&b);
    return text;
}

static struct status *locate(struct exclusion *x, const struct datum *key, struct group **g,
                             struct slice *entry)
{
    TRY(turn_share(x->r->f));
    TRY(group_of(x, key, g));
    return prefix_of(x, key, x->ncolumns, entry);
}

/* No verdict when it leaves x stale. */
static struct status *judge_keys(struct exclusion *x, int n, struct datum *const *keys)
{
    for (int i = n - 1; i >= 0 && !x->is_stale;
         i--) { /* of two new rows, the later one is to blame */
        struct group *g;
        struct slice entry;
        struct member *rival = NULL;
        TRY(locate(x, keys[i], &g, &entry));
        int at = place_in(g, entry);
        if (at < g->n &&
            slice_has_prefix(g->members[at]->entry, entry)) { /* else its row is gone */
            TRY(find_rival(x, g, at, true, keys[i], &rival));
        }
        if (rival != NULL) {
            TRY(hold(x, rival));
            TRY(hold(x, g->members[at])); /* of two equal keys, either may be the older one */
        }
        if (rival != NULL && !x->is_stale) {
            const char *name = index_original(x->table, x->ix)->name;
            struct status *st = status_sql(
                CONSTRAINT, "23P01", "conflicting key value violates exclusion constraint \"%s\"",
                name);
            st = status_detail(st, "Key %s conflicts with existing key %s.", key_text(x, keys[i]),
                               key_text(x, rival->key));
            return status_about_table(st, x->table, NULL, name);
        }
    }
    return NULL;
}

struct status *exclusion_judge(struct run *r, const Sherd__V1__TableDesc *t,
                               const Sherd__V1__IndexDesc *ix, int n, struct datum *const *keys)
{
    struct exclusion *x;
    do { /* ends, because the locks let no new rival in */
        TRY(exclusion_open(r, t, ix, n, keys, NULL, &x));
        TRY(judge_keys(x, n, keys));
    } while (x->is_stale);
    return NULL;
}

struct status *exclusion_is_taken(struct exclusion *x, struct datum *key, bool *out)
{
    struct group *g;
    struct slice entry;
    struct member *rival;
    TRY(locate(x, key, &g, &entry));
    TRY(find_rival(x, g, place_in(g, entry), false, key, &rival));
    *out = rival != NULL;
    if (rival == NULL || !rival->is_stored) {
        return NULL;
    }
    TRY(hold(x, rival));
    return x->is_stale ? concurrent_update() : need_in_snapshot(x, rival);
}

struct status *exclusion_take(struct exclusion *x, struct datum *key)
{
    struct group *g;
    struct member m = {.key = key};
    TRY(locate(x, key, &g, &m.entry));
    return group_add(x->a, g, m);
}

/* ---- all rows ---- */

/* Members come in key order. Kept are only those that a later one can conflict with. */
static struct status *validate_member(struct exclusion *x, struct member m)
{
    struct group *g = x->groups;
    struct member *rival = NULL;
    struct slice prefix;
    TRY(prefix_of(x, m.key, x->neq, &prefix));
    bool is_same_group = g->n > 0 && slice_has_prefix(g->members[0]->entry, prefix);
    TRY(is_same_group ? find_rival(x, g, g->n, false, m.key, &rival) : NULL);
    if (rival != NULL) {
        struct status *st = status_sql(CONSTRAINT, "23P01",
                                       "could not create exclusion constraint \"%s\"", x->ix->name);
        st = status_detail(st, "Key %s conflicts with key %s.", key_text(x, rival->key),
                           key_text(x, m.key));
        return status_about_table(st, x->table, NULL, x->ix->name);
    }
    if (!is_same_group || x->is_range) {
        struct arena *with_m = x->a;
        x->a = x->spare;
        x->spare = with_m;
        arena_reset(x->a);
        *g = (struct group){0};
    }
    return group_add(x->a, g, m);
}

struct status *exclusion_validate(struct fiber *f, struct exec *x, const Sherd__V1__TableDesc *t,
                                  const Sherd__V1__IndexDesc *ix)
{
    struct run r = {.x = x, .f = f, .arena = x->arena};
    r.eval = reference_eval_ctx(x->arena, &x->env, x->txn);
    struct exclusion e;
    struct group last = {0};
    struct fragment all = {.limit = -1};
    TRY(prepare(&r, t, ix, &e));
    e.a = op_arena(r.arena);
    e.spare = op_arena(r.arena);
    e.groups = &last;
    e.exemption = READ_TABLE_LOCKED;
    all.spans = index_spans(r.arena, t, ix, &all.nspans);
    return read_members(&e, all, validate_member);
}
