/* See deferred.h. */
#include "deferred.h"

#include "analyze/partition_tree.h"
#include "catalog/extensions/reference_systems.h"
#include "foreign.h"

#include "analyze/analyze.h"
#include "altered_table.h"
#include "base/check.h"
#include "base/scoped.h"
#include "catalog/partition.h"
#include "deferred_detach.h"
#include "exclusion.h"
#include "row_trail.h"
#include "schema/change.h"
#include "sql/codec.h"
#include "txn/claim.h"

enum {
    JUDGED_AT_ONCE = 512,
    COLUMNS_MAX = 32,
    LOCKED_KEYS_MAX = 4096, /* a transaction with more checks locks no further keys */
};

/* CHECK_REMOVED checks nothing: it locks a deferrable key that a row has given up. */
enum check_kind { CHECK_REFERENCE = 1, CHECK_REFERRED, CHECK_UNIQUE, CHECK_REMOVED };

struct deferred_check {
    enum check_kind kind;
    Sherd__V1__Deferral deferral;
    uint32_t owner;      /* table that has the constraint */
    uint32_t written;    /* table whose row was written */
    uint32_t constraint; /* oid */
    bool is_done;
    uint64_t done_by;     /* the judgement, if it is done */
    struct datum *values; /* in the order of the constraint's columns on the written side */
    type_oid *types;      /* of those values; ALTER TYPE ... CASCADE may change the columns */
    struct slice id;
};

/* ---- what is kept ---- */

void deferred_clear(struct deferred *q)
{
    arena_destroy(q->arena);
    *q = (struct deferred){0};
}

static void begin(struct deferred *q)
{
    if (q->arena == NULL) {
        q->arena = arena_create(0);
        struct key_set *seen = ARENA_NEW(q->arena, struct key_set);
        key_set_init(seen, q->arena);
        q->seen = seen;
    }
}

struct arena *deferred_arena(struct deferred *q)
{
    begin(q);
    return q->arena;
}

struct deferred_mark deferred_mark(const struct deferred *q)
{
    return (struct deferred_mark){q->n, q->nmodes, q->events.n, q->judgements,
                                  row_trail_mark(q->trail)};
}

void deferred_return(struct deferred *q, struct deferred_mark m)
{
    q->n = m.checks < q->n ? m.checks : q->n;
    q->nmodes = m.modes < q->nmodes ? m.modes : q->nmodes;
    q->statement_from = q->n;
    for (int i = 0; i < q->n; i++) {
        q->checks[i].is_done &= q->checks[i].done_by <= m.judgements;
    }
    deferred_events_return(q, m);
    row_trail_return(q->trail, m.moves);
}

void deferred_set(struct deferred *q, struct deferred_mode m)
{
    begin(q);
    if (q->nmodes == q->modes_cap) {
        int cap = q->modes_cap * 2 + 4;
        q->modes = arena_grow(q->arena, q->modes, sizeof(m) * (size_t)q->modes_cap,
                              sizeof(m) * (size_t)cap);
        q->modes_cap = cap;
    }
    q->modes[q->nmodes++] = m;
}

static bool is_deferred_now(const struct deferred *q, uint32_t constraint, Sherd__V1__Deferral d,
                            bool is_trigger)
{
    if (d == SHERD__V1__DEFERRAL__DEFERRAL_NEVER) {
        return false;
    }
    for (int i = q->nmodes - 1; i >= 0; i--) {
        if ((q->modes[i].constraint == 0 || q->modes[i].constraint == constraint) &&
            !(is_trigger && q->modes[i].spares_triggers)) {
            return q->modes[i].is_deferred;
        }
    }
    return d == SHERD__V1__DEFERRAL__DEFERRAL_DEFERRED;
}

static bool is_later(const struct deferred *q, uint32_t constraint, Sherd__V1__Deferral d)
{
    return is_deferred_now(q, constraint, d, false);
}

bool deferred_is_postponed(const struct deferred *q, uint32_t constraint, Sherd__V1__Deferral d)
{
    return is_deferred_now(q, constraint, d, true);
}

bool deferred_has(const struct deferred *q, uint32_t table_id)
{
    for (int i = 0; i < q->n; i++) {
        if (!q->checks[i].is_done && q->checks[i].written == table_id &&
            q->checks[i].deferral != SHERD__V1__DEFERRAL__DEFERRAL_NEVER) {
            return true;
        }
    }
    return deferred_has_events(q, table_id);
}

static struct status *add(struct deferred *q, struct deferred_check c,
                          const Sherd__V1__TableDesc *t, size_t n, const uint32_t *ordinals,
                          const struct datum *row)
{
    begin(q);
    struct buf id = {0};
    buf_put_u8(&id, (uint8_t)c.kind);
    buf_put_u32(&id, c.constraint);
    for (size_t i = 0; i < n; i++) {
        struct key_column kc = {.type = t->columns[ordinals[i]]->type};
        key_put_datum(&id, &kc, &row[ordinals[i]]);
    }
    int *slot;
    struct status *st = arena_reserve(q->arena, id.len * 4 + n * sizeof(struct datum));
    if (st != NULL) {
        buf_deinit(&id);
        return status_hint(st, "Commit more often, or use SET CONSTRAINTS ALL IMMEDIATE.");
    }
    key_set_add(q->seen, buf_slice(&id), &slot);
    const struct deferred_check *same = *slot > 0 && *slot <= q->n ? &q->checks[*slot - 1] : NULL;
    bool is_there = same != NULL && !same->is_done && slice_eq(same->id, buf_slice(&id));
    /* The end of this statement looks only at the statement's own checks. */
    is_there &= *slot > q->statement_from || is_later(q, c.constraint, c.deferral);
    if (!is_there) {
        c.id = arena_copy(q->arena, buf_slice(&id));
        c.values = ARENA_ARRAY(q->arena, struct datum, n + 1);
        c.types = ARENA_ARRAY(q->arena, type_oid, n + 1);
        for (size_t i = 0; i < n; i++) {
            c.types[i] = t->columns[ordinals[i]]->type;
            c.values[i] = datum_copy(q->arena, t->columns[ordinals[i]]->type, &row[ordinals[i]]);
        }
        if (q->n == q->cap) {
            int cap = q->cap * 2 + 16;
            q->checks = arena_grow(q->arena, q->checks, sizeof(c) * (size_t)q->cap,
                                   sizeof(c) * (size_t)cap);
            q->cap = cap;
        }
        q->checks[q->n++] = c;
        *slot = q->n;
    }
    buf_deinit(&id);
    return NULL;
}

/* ---- while a statement writes ---- */

bool deferred_is_later(const struct writer *w, const Sherd__V1__ConstraintDesc *c)
{
    const struct exec *x = w->r->x;
    return c->deferral != SHERD__V1__DEFERRAL__DEFERRAL_NEVER && !w->ends_transaction &&
           x->deferred != NULL && is_later(x->deferred, c->oid, c->deferral);
}

struct status *deferred_reference(struct writer *w, const struct foreign_key *fk,
                                  const struct datum *child)
{
    const Sherd__V1__ConstraintDesc *c = fk->desc;
    struct deferred_check check = {.kind = CHECK_REFERENCE,
                                   .deferral = c->deferral,
                                   .owner = fk->child->id,
                                   .written = fk->child->id,
                                   .constraint = c->oid};
    return add(w->r->x->deferred, check, fk->child, c->n_ordinals, c->ordinals, child);
}

static struct status *add_referred(struct deferred *q, const struct foreign_key *fk,
                                   const struct datum *parent)
{
    const Sherd__V1__ConstraintDesc *c = fk->desc;
    struct deferred_check check = {.kind = CHECK_REFERRED,
                                   .deferral = c->deferral,
                                   .owner = fk->child->id,
                                   .written = fk->parent->id,
                                   .constraint = c->oid};
    return add(q, check, fk->parent, c->n_ref_ordinals, c->ref_ordinals, parent);
}

struct status *deferred_referred(struct writer *w, const struct foreign_key *fk,
                                 const struct datum *parent)
{
    TRY(add_referred(w->r->x->deferred, fk, parent));
    struct key_check check = {.fk = fk, .row = (struct datum *)parent};
    return deferred_check_detached(w->r, &check, true);
}

static size_t key_ordinals(const Sherd__V1__IndexDesc *ix, uint32_t *out)
{
    for (size_t i = 0; i < ix->n_columns; i++) {
        out[i] = ix->columns[i]->ordinal;
    }
    return ix->n_columns;
}

static struct status *add_key(struct writer *w, enum check_kind kind,
                              const Sherd__V1__IndexDesc *ix, const struct datum *row)
{
    uint32_t ordinals[COLUMNS_MAX];
    size_t n = ix->n_columns <= COLUMNS_MAX ? key_ordinals(ix, ordinals) : 0;
    for (size_t i = 0; i < n && !ix->nulls_not_distinct; i++) {
        if (row[ordinals[i]].is_null) {
            return NULL;
        }
    }
    if (w->r->x->deferred == NULL) {
        return status_new(INTERNAL, "the constraint \"%s\" would never be checked", ix->name);
    }
    struct deferred_check check = {.kind = kind,
                                   .deferral = kind == CHECK_UNIQUE
                                                   ? ix->deferral
                                                   : SHERD__V1__DEFERRAL__DEFERRAL_NEVER,
                                   .owner = w->t->table->id,
                                   .written = w->t->table->id,
                                   .constraint = ix->oid};
    return add(w->r->x->deferred, check, w->t->table, n, ordinals, row);
}

struct status *deferred_unique(struct writer *w, const Sherd__V1__IndexDesc *ix,
                               const struct datum *row)
{
    return add_key(w, CHECK_UNIQUE, ix, row);
}

struct status *deferred_removed(struct writer *w, const Sherd__V1__IndexDesc *ix,
                                const struct datum *row)
{
    const struct exec *x = w->r->x;
    if (ix->deferral == SHERD__V1__DEFERRAL__DEFERRAL_NEVER || index_is_exclusion(ix) ||
        x->is_last || x->deferred == NULL || x->deferred->n >= LOCKED_KEYS_MAX) {
        return NULL;
    }
    return add_key(w, CHECK_REMOVED, ix, row);
}

/* ---- judging ---- */

struct judge {
    struct run r;
    struct table_write child, parent; /* as much of them as the checks look at */
    struct foreign_key fk;
    const Sherd__V1__IndexDesc *index; /* CHECK_UNIQUE */
};

/* A row with nothing but the values. */
static struct datum *row_with(struct arena *a, const Sherd__V1__TableDesc *t, size_t n,
                              const uint32_t *ordinals, const struct datum *values)
{
    struct datum *row = ARENA_ARRAY(a, struct datum, t->n_columns + 1);
    for (size_t i = 0; i < t->n_columns; i++) {
        row[i] = DATUM_NULL;
    }
    for (size_t i = 0; i < n; i++) {
        row[ordinals[i]] = values[i];
    }
    return row;
}

/* Whether the constraint k of t is a partition's copy, at any depth, of the one with that OID. */
static bool is_copy_of(const struct catalog *c, const Sherd__V1__TableDesc *t,
                       const Sherd__V1__ConstraintDesc *k, uint32_t oid)
{
    const Sherd__V1__TableDesc *above = k->parent_oid != 0 ? partition_parent(c, t) : NULL;
    for (size_t i = 0; above != NULL && i < above->n_constraints; i++) {
        if (above->constraints[i]->oid == k->parent_oid) {
            return k->parent_oid == oid || is_copy_of(c, above, above->constraints[i], oid);
        }
    }
    return false;
}

struct status *deferred_follow_detach(struct deferred *q, const struct catalog *c,
                                      const Sherd__V1__TableDesc *t)
{
    SCOPED_ARENA(a);
    for (size_t i = 0; q != NULL && i < t->n_constraints; i++) {
        const Sherd__V1__ConstraintDesc *k = t->constraints[i];
        for (int at = 0, end = q->n; at < end; at++) {
            struct deferred_check check = q->checks[at];
            if (check.is_done || check.kind != CHECK_REFERRED ||
                !is_copy_of(c, t, k, check.constraint)) {
                continue;
            }
            const Sherd__V1__TableDesc *to = catalog_table_by_id(c, k->ref_table_id);
            TRY(altered_convert_key((struct eval_ctx){.arena = a}, to, k->n_ref_ordinals,
                                    k->ref_ordinals, check.types, &check.values));
            check.owner = t->id;
            check.constraint = k->oid;
            TRY(add(q, check, to, k->n_ref_ordinals, k->ref_ordinals,
                    row_with(a, to, k->n_ref_ordinals, k->ref_ordinals, check.values)));
            arena_reset(a);
        }
    }
    return NULL;
}

static struct status *check_if_detached(struct run *r, struct key_check check, bool is_deferred,
                                        struct catalog *now, const Sherd__V1__TableDesc *planned)
{
    const struct foreign_key *whole = check.fk;
    const Sherd__V1__TableDesc *t = catalog_table_by_id(now, planned->id);
    if (t == NULL || table_is_partitioned(t) || partition_is_within(now, t, whole->child->id)) {
        return NULL;
    }
    uint32_t oid = 0;
    for (size_t i = 0; i < planned->n_constraints; i++) {
        const Sherd__V1__ConstraintDesc *k = planned->constraints[i];
        oid = is_copy_of(r->x->env.catalog, planned, k, whole->desc->oid) ? k->oid : oid;
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        if (t->constraints[i]->oid == oid) {
            Sherd__V1__ConstraintDesc desc = *t->constraints[i];
            struct foreign_key fk = *whole;
            desc.ref_ordinals = whole->desc->ref_ordinals; /* The row may be a partition's. */
            fk.desc = &desc;
            fk.child = t;
            fk.child_index = foreign_child_index(now, t, &desc);
            fk.catalog = now;
            check.fk = &fk;
            check.rule = KEY_LEAVES_NO_ORPHAN;
            return is_deferred ? add_referred(r->x->deferred, &fk, check.row)
                               : foreign_judge(r, &check, 1);
        }
    }
    return NULL;
}

struct status *deferred_check_detached(struct run *r, const struct key_check *check,
                                       bool is_deferred)
{
    const struct plan_env *env = &r->x->env;
    if (!table_is_partitioned(check->fk->child) || env->hooks == NULL ||
        env->hooks->changed_catalog == NULL) {
        return NULL;
    }
    struct catalog *now = env->hooks->changed_catalog(env->session);
    const Sherd__V1__TableDesc *whole = catalog_table_by_id(env->catalog, check->fk->child->id);
    struct status *st = NULL;
    if (now != NULL && now != env->catalog && whole != NULL) {
        SCOPED_ARENA(a);
        int n = 0;
        const Sherd__V1__TableDesc **all = partition_family(env->catalog, a, whole, &n);
        for (int i = 0; i < n && st == NULL; i++) {
            st = check_if_detached(r, *check, is_deferred, now, all[i]);
        }
    }
    catalog_unref(now);
    return st;
}

static struct status *judge_foreign(struct judge *j, struct arena *a,
                                    struct deferred_check *const *c, int n)
{
    const Sherd__V1__ConstraintDesc *k = j->fk.desc;
    struct key_check *checks = ARENA_ARRAY(a, struct key_check, n);
    for (int i = 0; i < n; i++) {
        checks[i] = c[i]->kind == CHECK_REFERENCE
                        ? (struct key_check){KEY_HAS_PARENT, &j->child, &j->fk,
                                             row_with(a, j->fk.child, k->n_ordinals, k->ordinals,
                                                      c[i]->values),
                                             false}
                        : (struct key_check){KEY_LEAVES_NO_ORPHAN, &j->parent, &j->fk,
                                             row_with(a, j->fk.parent, k->n_ref_ordinals,
                                                      k->ref_ordinals, c[i]->values),
                                             false};
    }
    return foreign_judge(&j->r, checks, n);
}

static struct status *count_keys(struct judge *j, struct arena *a, const struct batch *b,
                                 const struct fragment *fr, const struct datum *only,
                                 struct key_set *seen)
{
    const Sherd__V1__TableDesc *t = j->child.table;
    for (int i = 0; i < b->nrows; i++) {
        struct datum *row = row_with(a, t, 0, NULL, NULL), values[COLUMNS_MAX];
        for (int c = 0; c < b->ncols; c++) {
            row[fr->columns[c]] = b->cols[c][i];
        }
        for (size_t k = 0; k < j->index->n_columns; k++) {
            struct datum *value = &row[j->index->columns[k]->ordinal];
            *value = only != NULL ? only[k] : *value;
            values[k] = *value;
        }
        struct buf key = {0};
        struct status *st = index_prefix_key(t, j->index, (int)j->index->n_columns, values, &key);
        bool is_first = st != NULL || key_set_add(seen, buf_slice(&key), NULL);
        buf_deinit(&key);
        TRY(st);
        if (!is_first) {
            return unique_violation(j->r.x->env.io, t, j->index, row);
        }
    }
    return NULL;
}

/* The entries of a deferrable key differ by their rows' primary keys, so their locks do not make two
 * writers of one value meet. The value itself is therefore locked too: without waiting when it is
 * written, and with waiting when it is checked. The check of the second writer then sees how the
 * first has ended. Correctness does not depend on this lock, because the check is validated. */
static struct status *lock_values(struct judge *j, struct arena *a, struct deferred_check *const *c,
                                  int n, bool waits)
{
    const Sherd__V1__TableDesc *t = j->child.table;
    if (j->r.x->deferred->n > LOCKED_KEYS_MAX) {
        return NULL;
    }
    struct span_list values = {.a = a};
    for (int i = 0; i < n; i++) {
        SCOPED_BUF(key);
        TRY(index_prefix_key(t, j->index, (int)j->index->n_columns, c[i]->values, &key));
        buf_put_u8(&key, 0);
        struct slice end = arena_copy(a, buf_slice(&key));
        span_add(&values, (struct key_span){slice_make(end.data, end.len - 1), end, true});
    }
    spans_sort(&values);
    struct txn_write *ops = ARENA_ARRAY(a, struct txn_write, values.n);
    for (int i = 0; i < values.n; i++) {
        ops[i] = (struct txn_write){.kind = SHERD__V1__OP_KIND__OP_LOCK,
                                    .key = values.spans[i].start,
                                    .lock = LOCK_UPDATE,
                                    .skips_locked = !waits};
    }
    struct txn_write_result result;
    return txn_write(j->r.f, j->r.x->txn, a, ops, values.n, t->id, t->version, false, &result);
}

/* Reads the rows that have the keys: no two may have the same. */
static struct status *judge_unique(struct judge *j, struct arena *a,
                                   struct deferred_check *const *c, int n)
{
    const Sherd__V1__TableDesc *t = j->child.table;
    const Sherd__V1__IndexDesc *ix = j->index;
    bool is_guard = ix->replaces_oid != 0; /* It may have expressions, which rows do not store. */
    for (; is_guard && n > 1; n--) {
        TRY(judge_unique(j, a, c + n - 1, 1));
    }
    TRY(lock_values(j, a, c, n, true));
    struct fragment fr = {.table_id = t->id,
                          .index_id = ix->index_id,
                          .schema_version = t->version,
                          .usable_from = ix->usable_from,
                          .is_lookup = true,
                          .row_place = index_row_place(t, ix),
                          .limit = -1,
                          .nspans = n};
    fr.row_columns = table_row_columns(a, t, &fr.nrow_columns);
    fr.columns = ARENA_ARRAY(a, int, ix->n_columns + 1);
    for (size_t o = 0; o < t->n_columns; o++) {
        for (size_t k = 0; k < ix->n_columns; k++) {
            if (ix->columns[k]->ordinal == o) {
                fr.columns[fr.ncolumns++] = (int)o;
                break;
            }
        }
    }
    fr.spans = ARENA_ARRAY(a, struct key_span, n + 1);
    for (int i = 0; i < n; i++) {
        struct buf key = {0};
        struct status *st = index_prefix_key(t, ix, (int)ix->n_columns, c[i]->values, &key);
        fr.spans[i].start = arena_copy(a, buf_slice(&key));
        bool has_end = key_prefix_end(&key);
        ASSERT(has_end || st != NULL); /* ids are not all 0xFF */
        fr.spans[i].end = arena_copy(a, buf_slice(&key));
        buf_deinit(&key);
        TRY(st);
    }
    struct span_list distinct = {.n = n, .spans = fr.spans}; /* a key may be queued twice */
    spans_sort(&distinct);
    fr.nspans = distinct.n;
    struct key_set seen;
    key_set_init(&seen, a);
    struct op *op = txn_scan_current(a, j->r.x->txn, &fr);
    struct batch *b = NULL;
    struct status *st;
    do {
        st = op_next(j->r.f, op, &b);
        if (st == NULL && b != NULL) {
            st = count_keys(j, a, b, &fr, is_guard ? c[0]->values : NULL, &seen);
        }
    } while (st == NULL && b != NULL);
    op_close(op);
    return st;
}

/* The constraint as it is now; false: it is gone, with all that it asked for. */
static bool find_constraint(struct judge *j, const struct deferred_check *c)
{
    const struct catalog *cat = j->r.x->env.catalog;
    const Sherd__V1__TableDesc *t = catalog_table_by_id(cat, c->owner);
    j->child = j->parent = (struct table_write){.table = t};
    bool is_key = c->kind == CHECK_UNIQUE || c->kind == CHECK_REMOVED;
    for (size_t i = 0; t != NULL && is_key && i < t->n_indexes; i++) {
        if (t->indexes[i]->oid == c->constraint) {
            j->index = t->indexes[i];
            return true;
        }
    }
    for (size_t i = 0; t != NULL && !is_key && i < t->n_constraints; i++) {
        const Sherd__V1__ConstraintDesc *k = t->constraints[i];
        if (k->oid == c->constraint) {
            const Sherd__V1__TableDesc *p = catalog_table_by_id(cat, k->ref_table_id);
            j->parent.table = p;
            j->fk = (struct foreign_key){.desc = k, .child = t, .parent = p};
            j->fk.parent_index = p != NULL ? table_index(p, k->ref_index_id) : NULL;
            j->fk.child_index = foreign_child_index(cat, t, k);
            return j->fk.parent_index != NULL;
        }
    }
    return false;
}

/* The check's values in the present types of their columns. */
static struct status *present_values(struct judge *j, struct arena *a,
                                     const struct deferred_check *c, struct datum **out)
{
    const Sherd__V1__ConstraintDesc *k = j->fk.desc;
    struct eval_ctx eval = j->r.eval;
    eval.arena = a;
    *out = c->values;
    if (c->kind == CHECK_REFERENCE) {
        return altered_convert_key(eval, j->fk.child, k->n_ordinals, k->ordinals, c->types, out);
    }
    if (c->kind == CHECK_REFERRED) {
        return altered_convert_key(eval, j->fk.parent, k->n_ref_ordinals, k->ref_ordinals, c->types,
                                   out);
    }
    uint32_t ordinals[COLUMNS_MAX];
    size_t n = j->index->n_columns <= COLUMNS_MAX ? key_ordinals(j->index, ordinals) : 0;
    return altered_convert_key(eval, j->child.table, n, ordinals, c->types, out);
}

/* Replaces the checks by copies with their present values. */
static struct status *copy_present(struct judge *j, struct arena *a, struct deferred_check **c, int n)
{
    struct deferred_check *copies = ARENA_ARRAY(a, struct deferred_check, n);
    for (int i = 0; i < n; i++) {
        copies[i] = *c[i];
        TRY(present_values(j, a, c[i], &copies[i].values));
        c[i] = &copies[i];
    }
    return NULL;
}

static struct status *judge_some(struct judge *j, struct deferred_check *const *queued, int n)
{
    SCOPED_ARENA(a);
    struct deferred_check **c = ARENA_ARRAY(a, struct deferred_check *, n);
    memcpy(c, queued, sizeof(*c) * (size_t)n);
    TRY(copy_present(j, a, c, n));
    return c[0]->kind == CHECK_UNIQUE    ? judge_unique(j, a, c, n)
           : c[0]->kind == CHECK_REMOVED ? lock_values(j, a, c, n, false)
                                         : judge_foreign(j, a, c, n);
}

static struct status *judge_exclusion(struct judge *j, struct deferred *q, int first)
{
    TRY(arena_reserve(j->r.arena, (size_t)(q->n - first) * sizeof(void *)));
    struct datum **keys = ARENA_ARRAY(j->r.arena, struct datum *, q->n - first);
    int n = 0;
    for (int i = first; i < q->n; i++) {
        if (!q->checks[i].is_done && q->checks[i].constraint == j->index->oid) {
            TRY(present_values(j, j->r.arena, &q->checks[i], &keys[n++]));
        }
    }
    TRY(exclusion_judge(&j->r, j->child.table, j->index, n, keys));
    for (int i = first; i < q->n; i++) {
        if (!q->checks[i].is_done && q->checks[i].constraint == j->index->oid) {
            q->checks[i].is_done = true;
            q->checks[i].done_by = q->judgements;
        }
    }
    return NULL;
}

/* All checks of the constraint that `first` is of, from there on. */
static struct status *judge_constraint(struct judge *j, struct deferred *q, int first)
{
    struct deferred_check *some[JUDGED_AT_ONCE];
    const struct deferred_check *f = &q->checks[first];
    bool is_there = find_constraint(j, f);
    if (is_there && f->kind == CHECK_UNIQUE && index_is_exclusion(j->index)) {
        return judge_exclusion(j, q, first);
    }
    if (is_there && f->kind < CHECK_UNIQUE && table_is_partitioned(j->fk.parent)) {
        TRY(partition_tree_make(j->r.f, &j->r.x->env, j->r.arena, j->fk.parent,
                                &j->fk.parent_tree));
    }
    for (int i = first, n = 0; i < q->n; i++) {
        struct deferred_check *c = &q->checks[i];
        if (!c->is_done && c->constraint == f->constraint && c->kind == f->kind) {
            some[n++] = c;
        }
        if (n > 0 && (n == JUDGED_AT_ONCE || i + 1 == q->n)) {
            TRY(is_there ? judge_some(j, some, n) : NULL);
            for (int k = 0; k < n; k++) {
                some[k]->is_done = true;
                some[k]->done_by = q->judgements;
            }
            n = 0;
            TRY(fiber_yield(j->r.f));
        }
    }
    return NULL;
}

static struct judge *judge_new(struct fiber *f, struct exec *x)
{
    struct judge *j = ARENA_NEW(x->arena, struct judge);
    j->r = (struct run){.x = x, .f = f, .arena = x->arena};
    j->r.eval = reference_eval_ctx(x->arena, &x->env, x->txn);
    j->r.eval.arena = x->arena;
    j->r.eval.io = x->env.io;
    return j;
}

/* Locks the values of deferrable keys that the statement has written and that are checked later. */
static struct status *lock_unchecked(struct fiber *f, struct exec *x, int from)
{
    struct deferred *q = x->deferred;
    if (x->is_last || q->n > LOCKED_KEYS_MAX) {
        return NULL;
    }
    SCOPED_ARENA(a);
    struct deferred_check **some = ARENA_ARRAY(a, struct deferred_check *, q->n - from + 1);
    bool *is_taken = ARENA_ARRAY(a, bool, q->n - from + 1);
    for (int i = from; i < q->n; i++) {
        const struct deferred_check *first = &q->checks[i];
        if (first->is_done || first->kind != CHECK_UNIQUE || is_taken[i - from]) {
            continue;
        }
        int n = 0;
        for (int k = i; k < q->n; k++) {
            if (q->checks[k].constraint == first->constraint && q->checks[k].kind == CHECK_UNIQUE) {
                some[n++] = &q->checks[k];
                is_taken[k - from] = true;
            }
        }
        struct judge *j = judge_new(f, x);
        if (find_constraint(j, first) && !index_is_exclusion(j->index)) {
            TRY(copy_present(j, a, some, n));
            TRY(lock_values(j, a, some, n, false));
        }
    }
    return NULL;
}

struct status *deferred_settle_keys(struct fiber *f, struct exec *x, uint32_t table_id)
{
    struct deferred *q = x->deferred;
    q->judgements++;
    for (int i = 0; i < q->n; i++) {
        const struct deferred_check *c = &q->checks[i];
        if (c->is_done || c->kind != CHECK_UNIQUE || c->written != table_id) {
            continue;
        }
        struct status *st = judge_constraint(judge_new(f, x), q, i);
        if (status_is(st, STATUS_CONSTRAINT)) { /* The transaction may still repair it. */
            status_free(st);
            return NULL;
        }
        TRY(st);
    }
    return NULL;
}

struct status *violation_unless_stale(struct run *r, struct status *st)
{
    struct status *stale =
        status_is(st, STATUS_CONSTRAINT) ? txn_check_reads(r->f, r->x->txn) : NULL;
    if (stale == NULL) {
        return st;
    }
    status_free(st);
    return stale;
}

struct status *deferred_judge(struct fiber *f, struct exec *x, enum deferred_when when)
{
    struct deferred *q = x->deferred;
    if (q == NULL || q->n == 0) {
        return NULL;
    }
    int from = when == JUDGE_STATEMENT ? q->statement_from : 0;
    struct judge *j = NULL;
    q->judgements++;
    for (int i = from; i < q->n; i++) {
        const struct deferred_check *c = &q->checks[i];
        if (c->is_done || (when != JUDGE_COMMIT && is_later(q, c->constraint, c->deferral))) {
            continue;
        }
        if (j == NULL) {
            j = judge_new(f, x);
        }
        struct status *st = judge_constraint(j, q, i);
        TRY(c->kind == CHECK_UNIQUE ? violation_unless_stale(&j->r, st) : st);
    }
    if (when == JUDGE_STATEMENT) {
        TRY(lock_unchecked(f, x, from));
    }
    q->statement_from = q->n;
    return NULL;
}

struct deferred_statement deferred_statement_begin(struct deferred *q)
{
    struct deferred_statement s = {0};
    if (q != NULL) {
        s = (struct deferred_statement){.first = q->n, .outer_first = q->statement_from};
        q->statement_from = q->n;
    }
    return s;
}

/* The statement's triggers may have added constraints, or rebuilt their indexes. */
static struct status *judge_statement(struct fiber *f, struct exec *x)
{
    struct catalog *c SCOPED(scoped_catalog_end) = altered_catalog(x);
    if (c == NULL || c == x->env.catalog) {
        return deferred_judge(f, x, JUDGE_STATEMENT);
    }
    SCOPED_ARENA(a);
    struct exec now = *x;
    now.env.catalog = c;
    now.arena = a;
    return deferred_judge(f, &now, JUDGE_STATEMENT);
}

struct status *deferred_statement_end(struct fiber *f, struct exec *x, struct deferred_statement s,
                                      struct status *st)
{
    struct deferred *q = x->deferred;
    if (q == NULL) {
        return st;
    }
    q->statement_from = s.first; /* an exception handler inside it may have moved that */
    st = st == NULL && q->n > 0 ? judge_statement(f, x) : st;
    if (s.outer_first < s.first) {
        q->statement_from = s.outer_first;
    }
    return st;
}
