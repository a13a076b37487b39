/*
 * Foreign keys, after the statement's own writes: CASCADE, SET NULL and SET DEFAULT, and children
 * without an index that must be looked for by a scan.
 *
 * A queue of keys that went away or changed, in the order of the changes. Each action is a
 * statement on the child in the same transaction, planned as a client's would be, so that its
 * checks, indexes and own children are kept; what that leaves to do comes to the end of the same
 * queue. There is no recursion, however deep a tree is; a long queue goes to a temporary file.
 *
 * When the queue is done, no child may be left that an action should have taken. Actions see the statement's snapshot; a
 * child that was committed after it makes a conflict, and the transaction is run again.
 */
#include "exec.h"

#include "analyze/analyze.h"
#include "base/check.h"
#include "base/turn.h"
#include "bulk/key_form.h"
#include "bulk/sorter.h"

enum { COLUMNS_MAX = 32, SOME = 256 };

/* A foreign key that the queue has met. */
struct reference {
    const struct table_write *t;
    const struct foreign_key *fk;
    struct key_form *form;
    struct plan *plans[2]; /* of its actions, by is_delete; later references point into them */
};

struct later {
    uint32_t reference;
    const struct table_write *t;
    const struct foreign_key *fk;
    uint32_t action;
    struct datum *old;
    struct datum *new_row; /* NULL: deleted */
};

struct foreign_queue {
    struct arena *arena;
    struct reference *references;
    uint32_t nreferences;
    /* Items have no key, so they keep their order. Value: the old key and the number of the
     * reference; note: the new key, if any. */
    struct sorter *coming, *going, *acted;
    struct buf value, note;
};

uint32_t foreign_action(const struct foreign_key *fk, bool is_delete)
{
    uint32_t action = is_delete ? fk->desc->on_delete : fk->desc->on_update;
    return action == 0 ? 'a' : action;
}

static bool is_action(uint32_t action)
{
    return action == 'c' || action == 'n' || action == 'd';
}

bool foreign_is_deferred(const struct table_write *t, bool is_update)
{
    for (int i = 0; i < t->nleaves; i++) {
        if (foreign_is_deferred(&t->leaves[i], is_update)) {
            return true;
        }
    }
    if (deferred_has_keys(t) || (is_update && t->nchildren > 0)) {
        return true;
    }
    for (int i = 0; i < t->nchildren; i++) {
        const struct foreign_key *fk = &t->children[i];
        if (fk->child_index == NULL || is_action(foreign_action(fk, true)) ||
            is_action(foreign_action(fk, false))) {
            return true;
        }
    }
    return false;
}

/* ---- the queue ---- */

static void queue_free(void *ctx)
{
    struct foreign_queue *q = ctx;
    sorter_destroy(q->coming);
    sorter_destroy(q->going);
    sorter_destroy(q->acted);
    buf_deinit(&q->value);
    buf_deinit(&q->note);
}

static uint32_t reference_of(struct foreign_queue *q, const struct table_write *t,
                             const struct foreign_key *fk)
{
    uint32_t n = q->nreferences;
    for (uint32_t i = n; i-- > 0;) {
        const struct reference *x = &q->references[i];
        if (x->t->table->id == t->table->id && x->fk->child->id == fk->child->id &&
            (x->fk->parent_tree == NULL) == (fk->parent_tree == NULL) &&
            strcmp(x->fk->desc->name, fk->desc->name) == 0) {
            return i;
        }
    }
    if ((n & (n - 1)) == 0) {
        q->references = arena_grow(q->arena, q->references, sizeof(*q->references) * n,
                                   sizeof(*q->references) * (n * 2 + 1));
    }
    q->references[n] =
        (struct reference){.t = t,
                           .fk = fk,
                           .form = key_form_create(q->arena, t->table, fk->desc->n_ref_ordinals,
                                                   fk->desc->ref_ordinals)};
    return q->nreferences++;
}

static struct status *queue_put(struct fiber *f, struct foreign_queue *q, struct sorter *to,
                                uint32_t reference, const struct datum *old,
                                const struct datum *new_row)
{
    struct key_form *form = q->references[reference].form;
    key_form_pack(form, old, &q->value);
    buf_put_u32(&q->value, reference);
    struct sorted item = {.value = buf_slice(&q->value)};
    if (new_row != NULL) {
        item.note = key_form_pack(form, new_row, &q->note);
    }
    return sorter_add(f, to, &item);
}

/* Fewer than SOME: those were the last. */
static struct status *queue_take(struct fiber *f, const struct foreign_queue *q,
                                 struct sorter *from, struct arena *a, struct later *out,
                                 int *out_n)
{
    for (*out_n = 0; *out_n < SOME; ++*out_n) {
        const struct sorted *x;
        TRY(sorter_next(f, from, &x));
        if (x == NULL) {
            break;
        }
        struct slice old = slice_make(x->value.data, x->value.len - 4);
        uint32_t number = get_u32(old.data + old.len);
        const struct reference *ref = &q->references[number];
        struct later *l = &out[*out_n];
        *l = (struct later){.reference = number,
                            .t = ref->t,
                            .fk = ref->fk,
                            .action = foreign_action(ref->fk, x->note.len == 0)};
        TRY(key_form_unpack(ref->form, a, old, &l->old));
        TRY(x->note.len > 0 ? key_form_unpack(ref->form, a, x->note, &l->new_row) : NULL);
    }
    return NULL;
}

struct status *foreign_later(struct writer *w, const struct foreign_key *fk,
                             const struct datum *old, const struct datum *new_row)
{
    struct exec *x = w->r->x;
    struct foreign_queue *q = x->foreign;
    if (q == NULL) {
        q = x->foreign = ARENA_NEW(x->arena, struct foreign_queue);
        q->arena = x->arena;
        q->acted = sorter_create();
        arena_on_free(x->arena, queue_free, q);
    }
    q->coming = q->coming != NULL ? q->coming : sorter_create();
    return queue_put(w->r->f, q, q->coming, reference_of(q, w->t, fk), old, new_row);
}

/* ---- the statement of an action ---- */

/* DELETE FROM child WHERE a = $1 ..., or UPDATE child SET a = NULL | DEFAULT | $n+1 ... WHERE ...
 */
static struct status *statement_of(const struct exec *x, const struct later *l, struct buf *b)
{
    const Sherd__V1__ConstraintDesc *c = l->fk->desc;
    const Sherd__V1__TableDesc *child = l->fk->child;
    const Sherd__V1__SchemaDesc *s = catalog_schema_by_id(x->env.catalog, child->schema_id);
    if (s == NULL) {
        return status_new(INTERNAL, "table \"%s\" is in no schema", child->name);
    }
    bool is_delete = l->action == 'c' && l->new_row == NULL;
    buf_printf(b, "%s %s", is_delete ? "DELETE FROM" : "UPDATE",
               child->partition_key == NULL ? "ONLY " : ""); /* heirs do not have the key */
    analyze_put_name(b, s->name);
    buf_put_u8(b, '.');
    analyze_put_name(b, child->name);
    bool is_some = l->new_row == NULL && c->n_set_ordinals > 0; /* SET NULL (...) */
    size_t nsets = is_some ? c->n_set_ordinals : c->n_ordinals;
    for (size_t i = 0; !is_delete && i < nsets; i++) {
        buf_printf(b, i == 0 ? " SET " : ", ");
        analyze_put_name(b, child->columns[(is_some ? c->set_ordinals : c->ordinals)[i]]->name);
        if (l->action == 'c') {
            buf_printf(b, " = $%zu", c->n_ordinals + i + 1);
        } else {
            buf_printf(b, l->action == 'n' ? " = NULL" : " = DEFAULT");
        }
    }
    for (size_t i = 0; i < c->n_ordinals; i++) {
        buf_printf(b, i == 0 ? " WHERE " : " AND ");
        analyze_put_name(b, child->columns[c->ordinals[i]]->name);
        buf_printf(b, " = $%zu", i + 1);
    }
    return NULL;
}

static struct status *plan_action(struct run *r, const struct later *l, const type_oid *types,
                                  int ntypes, struct plan **out)
{
    struct buf text = {0};
    struct parsed *p = NULL;
    struct status *st = statement_of(r->x, l, &text);
    if (st == NULL) {
        st = parse_sql(r->f, buf_slice(&text), &p);
    }
    if (st == NULL) {
        struct plan_env env = r->x->env;
        env.role = 0; /* a key holds for all rows, whoever may see them */
        st = plan_statement(r->f, &env, p, 0, types, ntypes, out);
    }
    parsed_free(p);
    buf_deinit(&text);
    return st;
}

static struct status *act(struct run *r, const struct later *l)
{
    struct exec *x = r->x;
    const Sherd__V1__ConstraintDesc *c = l->fk->desc;
    size_t n = c->n_ordinals;
    if (n > COLUMNS_MAX || c->n_ref_ordinals != n) {
        return status_new(INTERNAL, "foreign key \"%s\" has %zu columns", c->name, n);
    }
    type_oid types[2 * COLUMNS_MAX];
    struct datum params[2 * COLUMNS_MAX];
    bool with_new = l->action == 'c' && l->new_row != NULL;
    for (size_t i = 0; i < n; i++) {
        uint32_t o = c->ref_ordinals[i];
        types[i] = types[n + i] = l->t->table->columns[o]->type;
        params[i] = l->old[o];
        params[n + i] = with_new ? l->new_row[o] : DATUM_NULL;
    }
    int nparams = (int)(with_new ? 2 * n : n);
    struct foreign_queue *q = x->foreign;
    struct plan **plan = &q->references[l->reference].plans[l->new_row == NULL];
    TRY(*plan == NULL ? plan_action(r, l, types, nparams, plan) : NULL);
    struct exec inner = *x;
    inner.arena = arena_create(0);
    inner.params = params;
    inner.nparams = nparams;
    inner.is_last = false;
    struct op *none = NULL;
    struct status *st = plan_open(r->f, *plan, &inner, &none);
    ASSERT(none == NULL); /* no RETURNING: it is done */
    arena_destroy(inner.arena);
    return st != NULL ? st : queue_put(r->f, q, q->acted, l->reference, l->old, l->new_row);
}

/* ---- the end ---- */

/* A child that an action has not seen was committed after the snapshot. */
static struct status *as_conflict(const struct later *l, struct status *st)
{
    bool is_missed = (l->action == 'c' || l->action == 'n') && status_is(st, STATUS_CONSTRAINT);
    if (!is_missed) {
        return st;
    }
    status_free(st);
    return status_hint(status_new(CONFLICT, "could not serialize access due to concurrent update"),
                       "The transaction might succeed if retried.");
}

/* Another row of the parent may have got the key that this one had: then nothing is missing. */
static struct status *is_replaced(struct run *r, const struct later *l, struct arena *a, bool *out)
{
    struct writer w;
    *out = l->new_row != NULL; /* or this one has it still, written otherwise */
    for (size_t k = 0; *out && k < l->fk->desc->n_ref_ordinals; k++) {
        uint32_t o = l->fk->desc->ref_ordinals[k];
        *out = !l->new_row[o].is_null &&
               type_compare(l->t->table->columns[o]->type, &l->old[o], &l->new_row[o]) == 0;
    }
    if (l->action != 'a' || l->new_row == NULL) {
        return NULL;
    }
    writer_init(&w, r, l->t, a);
    TRY(foreign_exists(&w, l->fk, l->old, NULL));
    return writer_ask(&w, out);
}

static struct status *check(struct run *r, const struct later *l)
{
    struct arena *a = arena_create(0);
    bool is_fine;
    struct status *st = is_replaced(r, l, a, &is_fine);
    if (st != NULL || is_fine) {
        arena_destroy(a);
        return st;
    }
    if (l->fk->child_index == NULL) {
        st = foreign_scan(r, l->t, a, l->fk, l->old);
    } else {
        struct writer w;
        writer_init(&w, r, l->t, a);
        st = foreign_absent(&w, l->fk, l->old);
        if (st == NULL) {
            st = writer_flush(&w, false);
        }
    }
    arena_destroy(a);
    return as_conflict(l, st);
}

/* The first of these keys, and those behind it that can be asked for with it. *out_n: how many. */
static struct status *check_some(struct run *r, struct arena *a, const struct later *l, int most,
                                 int *out_n)
{
    struct writer w;
    int n = 0;
    bool holds = false;
    writer_init(&w, r, l->t, a);
    for (; n < most && l[n].t == l->t && is_action(l[n].action) == is_action(l->action) &&
           l[n].fk->child_index != NULL;
         n++) {
        TRY(foreign_absent(&w, l[n].fk, l[n].old));
    }
    TRY(n > 1 ? writer_ask(&w, &holds) : NULL);
    *out_n = n > 1 ? n : 1;
    for (int i = 0; i < *out_n && !holds; i++) {
        TRY(check(r, &l[i]));
    }
    return NULL;
}

static struct status *work_off(struct run *r, struct foreign_queue *q, struct sorter *from)
{
    struct arena *a = arena_create(0);
    struct later some[SOME];
    struct status *st = NULL;
    for (int n = SOME; n == SOME && st == NULL;) {
        arena_reset(a);
        st = queue_take(r->f, q, from, a, some, &n);
        for (int i = 0; i < n && st == NULL;) {
            int done = 1;
            st = from != q->acted && is_action(some[i].action)
                     ? act(r, &some[i])
                     : check_some(r, a, &some[i], n - i, &done);
            st = st == NULL ? turn_share(r->f) : st;
            i += done;
        }
    }
    arena_destroy(a);
    return st;
}

/* In the order of the keys' making, as PostgreSQL: what an earlier key's action has taken away is no
 * child for a later one, but the other way round it is. */
struct status *foreign_finish(struct run *r)
{
    struct foreign_queue *q = r->x->foreign;
    struct status *st = NULL;
    while (st == NULL && q->coming != NULL) {
        sorter_destroy(q->going);
        q->going = q->coming;
        q->coming = NULL;
        st = work_off(r, q, q->going);
    }
    st = st == NULL ? work_off(r, q, q->acted) : st;
    for (uint32_t i = 0; i < q->nreferences; i++) {
        plan_unref(q->references[i].plans[0]);
        plan_unref(q->references[i].plans[1]);
    }
    r->x->foreign = NULL;
    return st;
}
