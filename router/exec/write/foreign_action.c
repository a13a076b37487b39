/*
 * The queue of what foreign keys have to do after the statement's own writes: CASCADE, SET NULL and
 * SET DEFAULT, and the checks that must not come before those or need a scan. The events of AFTER
 * triggers (triggers.h) are in the same queue.
 *
 * Events are worked off in the order of the changes, as in PostgreSQL: what an earlier event's action
 * has taken away is no child for a later check, but the other way round it is. Each action is a
 * statement on the child in the same transaction, planned as a client's would be, so its rows go
 * through the pipeline; the events of these come to the end of the same queue. There is no recursion,
 * however deep a tree is; a long queue goes to a temporary file.
 *
 * Events are taken from the queue in *windows*. A *release* is an action that takes children away from
 * a key: the CASCADE of a delete, or SET NULL. Where the result is the same, all checks of a window are
 * judged first, and then its releases run as one statement for each foreign key (foreign_group.h).
 * A window with events of triggers has no releases. Its checks are judged beforehand too, and only
 * those that fail are judged again in their turn, since a trigger may have repaired them by then.
 *
 * Invariants
 *  1 One statement may give a parent the key that another parent had. So the *moves* of one foreign
 *    key (ON UPDATE CASCADE) that one statement causes are a single inner statement, which finds the
 *    children of all old keys before it writes any. It takes the place of the first of them, behind
 *    that statement's deletes for the same foreign key.
 *  2 An action has reached all children. It sees a snapshot; a child that was committed after that
 *    makes a conflict, and the statement is run again. An action that gives children a new key counts
 *    them before it writes. The keys of the others wait in `acted` until they are checked together,
 *    which is before any action or trigger could give them a child again. An action with BEFORE
 *    triggers is always checked that way. A child that its trigger has kept is a violation.
 *  3 The events that an action causes are ordered by their *cause*, the event whose child they are
 *    about. So they come in the same order whether releases run together or one by one.
 *  4 A trigger may change the definition of a table that has had no event yet, for example drop a
 *    partition of a child. Each event uses the other table as it is in its turn (follow_schema()).
 */
#include "foreign.h"

#include "analyze/analyze.h"
#include "analyze/partition_tree.h"
#include "backlog.h"
#include "base/check.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "bulk/key_form.h"
#include "bulk/sorter.h"
#include "catalog/acl.h"
#include "catalog/partition.h"
#include "deferred_detach.h"
#include "exec/trigger/triggers.h"
#include "foreign_group.h"
#include "pipeline.h"
#include "sql/operator_impl.h"
#include "write_scope.h"

enum { WINDOW_EVENTS = 2048, WINDOW_BYTES = 256 << 10, MOVES_IN_MEMORY = 1024 };

/* The last byte of an item's key: 0, or one of these. */
enum { ITEM_MOVE = 1, ITEM_TRIGGER = 2, ITEM_KEY_BYTES = 17 };

/* One side of a foreign key, in the table whose rows were written. */
struct reference {
    const struct table_write *t;
    struct foreign_key *fk; /* a copy of the plan's: invariant 4 */
    bool is_child;
    struct key_form *form;
    /* The partitions of a parent have a reference each. The first one has the fields below. */
    struct reference *first;
    /* Of its actions, by is_delete and by 1 + the varying column of a key group. Later references
     * point into them. */
    struct plan *plans[2][FOREIGN_COLUMNS_MAX + 1];
    uint64_t moves_statement; /* the last statement with moves */
    uint64_t moves_cause, moves_place; /* where they are */
};

struct event {
    uint32_t reference;
    uint64_t cause, place;
    uint64_t number;        /* in the order of working off; the cause of what its action queues */
    uint32_t action;        /* 0: a child has got a key */
    struct key_check check; /* its row has the child's key, or the parent's old one */
    struct datum *new_row;  /* of the parent; NULL: deleted */
    struct slice trigger;   /* if it is not empty, this is an AFTER trigger's event instead */
};

struct event_window {
    struct arena *rows;
    struct event *events; /* checks and releases */
    int n;
    size_t bytes;
    bool has_triggers;
    int nkinds;
    int *kinds; /* the first release of each foreign key and action, as indexes into `events` */
};

/* An inner statement whose operations are gathered for several keys and sent together. */
struct gathering {
    struct exec x; /* its arena is NULL while none is open */
    struct pipeline pipeline;
    struct write_scope scope;
    struct arena *keys; /* the parameters, which gathered rows point into */
    uint64_t place;
    int nkeys;
};

struct foreign_queue {
    struct arena *arena;
    struct reference **references;
    uint32_t nreferences;
    /* An item's key is its cause, its place, and whether it is a move. Value: the key of the row and
     * the number of the reference; note: the parent's new key, if any. */
    struct sorter *coming, *going, *acted;
    struct buf value, note;
    uint64_t last_place, last_number;
    uint64_t cause;          /* of the row that is being written; 0 in the client's statement */
    struct key_group *group; /* of the running action, if it has several keys */
    uint64_t statement; /* the one that is running: 1 for the client's, then the actions */
    bool has_acted;
    struct gathering gathering;
    struct trigger_state *triggers; /* or NULL */
    struct node_stats *stats;       /* of the statement's run */
    const struct plan *action;      /* that is running; or NULL */
    struct foreign_queue *outer;    /* whose trigger or action runs this statement; or NULL */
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

bool foreign_has_actions(const struct table_write *t)
{
    for (int i = 0; i < t->nleaves; i++) {
        if (foreign_has_actions(&t->leaves[i])) {
            return true;
        }
    }
    for (int i = 0; i < t->nchildren; i++) {
        const struct foreign_key *fk = &t->children[i];
        if (is_action(foreign_action(fk, true)) || is_action(foreign_action(fk, false))) {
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

static struct foreign_queue *queue_of(struct exec *x)
{
    struct foreign_queue *q = x->foreign;
    if (q == NULL) {
        q = x->foreign = ARENA_NEW(x->arena, struct foreign_queue);
        q->arena = x->arena;
        q->acted = sorter_create(NULL);
        q->statement = 1;
        arena_on_free(x->arena, queue_free, q);
    }
    q->coming = q->coming != NULL ? q->coming : sorter_create(NULL);
    return q;
}

static uint32_t reference_of(struct foreign_queue *q, const struct table_write *t,
                             const struct foreign_key *fk, bool is_child)
{
    const Sherd__V1__ConstraintDesc *c = fk->desc;
    struct reference *first = NULL;
    uint32_t n = q->nreferences;
    for (uint32_t i = n; i-- > 0;) {
        struct reference *x = q->references[i];
        if (x->is_child == is_child && x->fk->child->id == fk->child->id &&
            strcmp(x->fk->desc->name, c->name) == 0) {
            if (x->t->table->id == t->table->id &&
                (x->fk->parent_tree == NULL) == (fk->parent_tree == NULL)) {
                return i;
            }
            first = x;
        }
    }
    if ((n & (n - 1)) == 0) {
        q->references = arena_grow(q->arena, q->references, sizeof(*q->references) * n,
                                   sizeof(*q->references) * (n * 2 + 1));
    }
    struct reference *made = q->references[n] = ARENA_NEW(q->arena, struct reference);
    *made = (struct reference){.t = t,
                               .fk = memcpy(arena_alloc(q->arena, sizeof(*fk)), fk, sizeof(*fk)),
                               .is_child = is_child,
                               .form = key_form_create(q->arena, t->table, c->n_ordinals,
                                                       is_child ? c->ordinals : c->ref_ordinals),
                               .first = first != NULL ? first : made};
    return q->nreferences++;
}

static bool is_move(const struct event *e)
{
    return e->action == 'c' && e->new_row != NULL;
}

static struct status *queue_put(struct fiber *f, struct foreign_queue *q, struct sorter *to,
                                const struct event *e)
{
    struct key_form *form = q->references[e->reference]->form;
    uint8_t key[ITEM_KEY_BYTES];
    set_u64(key, e->cause);
    set_u64(key + 8, e->place);
    key[16] = is_move(e) ? ITEM_MOVE : 0;
    key_form_pack(form, e->check.row, &q->value);
    buf_put_u32(&q->value, e->reference);
    struct sorted item = {.key = slice_make(key, sizeof(key)), .value = buf_slice(&q->value)};
    if (e->new_row != NULL) {
        item.note = key_form_pack(form, e->new_row, &q->note);
    }
    return sorter_add(f, to, &item);
}

static struct status *event_of(const struct foreign_queue *q, const struct sorted *item,
                               struct arena *a, struct event *out)
{
    struct slice row = slice_make(item->value.data, item->value.len - 4);
    uint32_t number = get_u32(row.data + row.len);
    const struct reference *ref = q->references[number];
    uint32_t action = ref->is_child ? 0 : foreign_action(ref->fk, item->note.len == 0);
    *out = (struct event){.reference = number,
                          .cause = get_u64(item->key.data),
                          .place = get_u64(item->key.data + 8),
                          .action = action,
                          .check = {.rule = ref->is_child                    ? KEY_HAS_PARENT
                                            : action == 'r'                  ? KEY_IS_UNUSED
                                            : action == 'c' || action == 'n' ? KEY_WAS_ACTED_ON
                                                                             : KEY_LEAVES_NO_ORPHAN,
                                    .t = ref->t,
                                    .fk = ref->fk,
                                    .is_moved = item->note.len > 0}};
    TRY(key_form_unpack(ref->form, a, row, &out->check.row));
    return item->note.len > 0 ? key_form_unpack(ref->form, a, item->note, &out->new_row) : NULL;
}

void foreign_note_cause(struct writer *w, struct stored_row from)
{
    struct foreign_queue *q = w->r->x->foreign;
    if (q != NULL && q->group != NULL && from.t != NULL) {
        q->cause = key_group_cause(q->group, from);
    }
}

struct status *foreign_queue_reference(struct writer *w, const struct foreign_key *fk,
                                       struct datum *child)
{
    struct foreign_queue *q = queue_of(w->r->x);
    struct event e = {.reference = reference_of(q, w->t, fk, true),
                      .cause = q->cause,
                      .place = ++q->last_place,
                      .check.row = child};
    return queue_put(w->r->f, q, q->coming, &e);
}

struct status *foreign_queue_change(struct writer *w, const struct foreign_key *fk,
                                    struct datum *old, struct datum *new_row)
{
    struct foreign_queue *q = queue_of(w->r->x);
    struct event e = {.reference = reference_of(q, w->t, fk, false),
                      .cause = q->cause,
                      .place = ++q->last_place,
                      .action = foreign_action(fk, new_row == NULL),
                      .check.row = old,
                      .new_row = new_row};
    struct reference *first = q->references[e.reference]->first;
    if (first->moves_statement == q->statement) { /* invariant 1 */
        e.cause = first->moves_cause;
        e.place = first->moves_place;
    } else if (is_move(&e)) {
        first->moves_statement = q->statement;
        first->moves_cause = e.cause;
        first->moves_place = e.place;
    }
    return queue_put(w->r->f, q, q->coming, &e);
}

struct status *foreign_queue_trigger(struct run *r, struct slice event)
{
    struct foreign_queue *q = queue_of(r->x);
    uint8_t key[ITEM_KEY_BYTES] = {[16] = ITEM_TRIGGER};
    set_u64(key, q->cause);
    set_u64(key + 8, ++q->last_place);
    return sorter_add(r->f, q->coming,
                      &(struct sorted){.key = slice_make(key, sizeof(key)), .value = event});
}

struct trigger_state **foreign_trigger_slot(struct exec *x, struct arena **out_arena)
{
    struct foreign_queue *q = x->foreign != NULL ? x->foreign : queue_of(x);
    *out_arena = q->arena;
    return &q->triggers;
}

const struct trigger_state *foreign_trigger_state(const struct exec *x)
{
    return x->foreign != NULL ? x->foreign->triggers : NULL;
}

struct node_stats *foreign_statement_stats(const struct run *r)
{
    return r->stats != NULL ? r->stats : r->x->foreign->stats;
}

/* ---- schema changes by triggers ---- */

bool foreign_is_using(const struct foreign_queue *q, uint32_t table_id)
{
    bool is = false;
    for (; q != NULL && !is; q = q->outer) {
        for (int i = 0; q->action != NULL && i < q->action->ndeps - q->action->nkey_deps; i++) {
            is |= q->action->deps[i].id == table_id;
        }
        for (uint32_t i = 0; i < q->nreferences; i++) {
            is |= q->references[i]->t->table->id == table_id;
        }
        for (const struct firing *x = q->triggers != NULL ? q->triggers->firings : NULL; x != NULL;
             x = x->next) {
            is |= x->data.table->id == table_id;
        }
    }
    return is;
}

static void release_catalog(void *catalog)
{
    catalog_unref(catalog);
}

static void release_plan(void *plan)
{
    plan_unref(plan);
}

static const Sherd__V1__ConstraintDesc *constraint_of(const Sherd__V1__TableDesc *t, uint32_t oid)
{
    for (size_t i = 0; t != NULL && i < t->n_constraints; i++) {
        if (t->constraints[i]->oid == oid) {
            return t->constraints[i];
        }
    }
    return NULL;
}

/* Looks up the other table of the event's foreign key again, if the transaction has changed the schema. */
static struct status *follow_schema(struct run *r, const struct event *e)
{
    struct foreign_queue *q = r->x->foreign;
    const struct reference *ref = q->references[e->reference];
    struct foreign_key *fk = ref->fk;
    if (q->triggers == NULL || r->x->env.hooks == NULL ||
        r->x->env.hooks->changed_catalog == NULL) {
        return NULL;
    }
    struct plan_env env = r->x->env;
    env.catalog = env.hooks->changed_catalog(env.session);
    if (env.catalog == NULL || env.catalog == fk->catalog) {
        catalog_unref(env.catalog);
        return NULL;
    }
    arena_on_free(q->arena, release_catalog, env.catalog);
    const Sherd__V1__TableDesc *child = catalog_table_by_id(env.catalog, fk->child->id);
    const Sherd__V1__ConstraintDesc *now = constraint_of(child, fk->desc->oid);
    if (now == NULL) {
        return status_sql(INVALID, "55006",
                          "cannot drop foreign key \"%s\" because it has pending trigger events",
                          fk->desc->name);
    }
    fk->catalog = env.catalog;
    if (!ref->is_child) {
        fk->child = child;
        fk->child_index = foreign_child_index(env.catalog, child, now);
        return NULL;
    }
    fk->parent = catalog_table_by_id(env.catalog, now->ref_table_id);
    fk->parent_index = table_index(fk->parent, now->ref_index_id);
    return table_is_partitioned(fk->parent)
               ? partition_tree_make(r->f, &env, q->arena, fk->parent, &fk->parent_tree)
               : NULL;
}

/* ---- the statement of an action ---- */

/* DELETE FROM child WHERE a = $1 ..., or UPDATE child SET a = NULL | DEFAULT | $n+1 ... WHERE ...
 * The column `varying` of the key, unless that is -1, is compared with ANY($n). */
static struct status *statement_of(const struct exec *x, const struct event *l, int varying,
                                   struct buf *b)
{
    const Sherd__V1__ConstraintDesc *c = l->check.fk->desc;
    const Sherd__V1__TableDesc *child = l->check.fk->child;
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
        if (foreign_ignores_fields(x->env.catalog, l->check.fk, c->ordinals[i])) {
            /* = would also find the children of another row, which that key keeps apart. */
            struct status *st = status_sql(
                INVALID, "55000", "the action of foreign key \"%s\" needs a rebuild of index \"%s\"",
                c->name, l->check.fk->parent_index->name);
            return status_hint(st, "If equal rows prevent that, drop the foreign key, delete them, "
                                   "and add it again.");
        }
        buf_printf(b, " %s (", i == 0 ? "WHERE" : "AND");
        analyze_put_name(b, child->columns[c->ordinals[i]]->name);
        buf_printf(b, (int)i == varying ? " = ANY($%zu))" : " = $%zu)", i + 1);
    }
    return NULL;
}

static struct status *plan_action(struct run *r, const struct exec *x, const struct event *l,
                                  int varying, const type_oid *types, int ntypes, struct plan **out)
{
    struct buf text = {0};
    struct parsed *p = NULL;
    struct status *st = statement_of(x, l, varying, &text);
    if (st == NULL) {
        st = parse_sql(r->f, buf_slice(&text), &p);
    }
    if (st == NULL) {
        struct plan_env env = x->env;
        env.avoids_inlining = true; /* triggers run as the owner, and may keep a child's key */
        uint32_t owner = OWNER_OF(env.catalog, l->check.fk->child);
        env.authority = authority_exempt(authority_of_owner(owner), EXEMPT_FOREIGN_KEY);
        st = plan_statement(r->f, &env, p, 0, types, ntypes, out);
    }
    parsed_free(p);
    buf_deinit(&text);
    return st;
}

/* The parameters of the action: the old key, and for a move the new one. Returns how many. */
static int params_of(const struct event *e, type_oid *out_types, struct datum *out)
{
    const Sherd__V1__ConstraintDesc *c = e->check.fk->desc;
    size_t n = c->n_ref_ordinals;
    ASSERT(n <= FOREIGN_COLUMNS_MAX);
    for (size_t i = 0; i < n; i++) {
        uint32_t o = c->ref_ordinals[i];
        out_types[i] = out_types[n + i] = e->check.t->table->columns[o]->type;
        out[i] = e->check.row[o];
        out[n + i] = is_move(e) ? e->new_row[o] : DATUM_NULL;
    }
    return (int)(is_move(e) ? 2 * n : n);
}

/* Makes the execution of an inner statement, which action_end() ends unless this fails. */
static struct status *action_begin(struct run *r, const struct event *e, struct exec *out,
                                   const struct plan **out_plan)
{
    struct foreign_queue *q = r->x->foreign;
    type_oid types[2 * FOREIGN_COLUMNS_MAX];
    struct datum values[2 * FOREIGN_COLUMNS_MAX];
    int n = params_of(e, types, values);
    int varying = q->group != NULL ? q->group->varying : -1;
    if (varying >= 0) {
        types[varying] = type_array(types[varying]);
        values[varying] = key_group_close(q->group);
    }
    struct plan **plan =
        &q->references[e->reference]->first->plans[e->new_row == NULL][varying + 1];
    struct exec x = *r->x;
    TRY(follow_schema(r, e));
    if (e->check.fk->catalog != NULL) {
        x.env.catalog = e->check.fk->catalog;
    }
    if (*plan == NULL || (*plan)->catalog != x.env.catalog) {
        TRY(plan_action(r, &x, e, varying, types, n, plan));
        arena_on_free(q->arena, release_plan, *plan);
    }
    *out_plan = q->action = *plan;
    /* As in PostgreSQL, the child's code runs as its owner, and never with the rights of the user. */
    uint32_t owner = OWNER_OF(x.env.catalog, e->check.fk->child);
    if ((*plan)->write->triggers != NULL) {
        triggers_of(r)->action_role = owner;
    }
    *out = x;
    out->arena = arena_create(0);
    out->params =
        memcpy(ARENA_ARRAY(out->arena, struct datum, n), values, sizeof(*values) * (size_t)n);
    out->nparams = n;
    out->is_last = false;
    out->env.is_in_action = true;
    out->env.user = slice_str(role_name(x.env.catalog, owner));
    q->statement++;
    txn_inner_begin(out->txn);
    return NULL;
}

static void action_end(struct exec *inner)
{
    if (inner->arena != NULL) {
        arena_destroy(inner->arena);
        txn_inner_end(inner->txn);
        inner->arena = NULL;
        inner->foreign->action = NULL;
        if (inner->foreign->triggers != NULL) {
            inner->foreign->triggers->action_role = 0;
        }
    }
}

/* ---- actions that take children away from a key ---- */

/* Runs the action of e, for its key or for all keys of the queue's group. */
static struct status *run_release(struct run *r, const struct event *e)
{
    const struct plan *plan;
    struct exec inner;
    struct op *none = NULL;
    TRY(action_begin(r, e, &inner, &plan));
    struct status *st = plan_open(r->f, plan, &inner, &none);
    ASSERT(none == NULL); /* no RETURNING: it is done */
    action_end(&inner);
    return st;
}

static bool is_same_action(const struct foreign_queue *q, const struct event *x,
                           const struct event *y)
{
    return q->references[x->reference]->first == q->references[y->reference]->first &&
           (x->new_row == NULL) == (y->new_row == NULL);
}

/* Runs the releases among the events, each key group as one statement. */
static struct status *release_children(struct run *r, const struct event *events, int n)
{
    SCOPED_ARENA(a);
    struct foreign_queue *q = r->x->foreign;
    bool *is_done = ARENA_ARRAY(a, bool, n);
    for (int i = 0; i < n; i++) {
        const struct event *e = &events[i];
        if (!is_action(e->action) || is_done[i]) {
            continue;
        }
        struct key_group group;
        key_group_init(&group, a, &e->check, e->number);
        for (int k = i + 1; k < n; k++) {
            if (is_same_action(q, e, &events[k])) {
                if (!key_group_add(&group, &events[k].check, events[k].number)) {
                    break;
                }
                is_done[k] = true;
            }
        }
        q->cause = e->number;
        q->group = group.varying >= 0 ? &group : NULL;
        struct status *st = run_release(r, e);
        q->group = NULL;
        TRY(st);
        TRY(turn_share(r->f));
    }
    q->has_acted = true;
    for (int i = 0; i < n; i++) {
        TRY(is_action(events[i].action) ? queue_put(r->f, q, q->acted, &events[i]) : NULL);
    }
    return NULL;
}

/* ---- actions that give children another key ---- */

static struct status *gathering_begin(struct run *r, struct gathering *g, const struct event *e)
{
    const struct plan *plan;
    struct run *inner;
    TRY(action_begin(r, e, &g->x, &plan));
    g->keys = op_arena(g->x.arena);
    g->place = e->place;
    g->nkeys = 0;
    TRY(run_create(r->f, plan, &g->x, &inner));
    pipeline_init(&g->pipeline, inner, plan->write);
    TRY(write_scope_begin(&g->scope, inner));
    write_scope_add(&g->scope, &g->pipeline);
    return plan->write->triggers != NULL ? triggers_begin(&g->pipeline) : NULL;
}

/* Gathers the changes of the children of one key. */
static struct status *gathering_add(struct gathering *g, const struct event *e)
{
    SCOPED_ARENA(a);
    struct pipeline *p = &g->pipeline;
    struct run *r = p->w.r;
    if (++g->nkeys % MOVES_IN_MEMORY == 0) {
        TRY(p->buffer == NULL ? writer_move(&p->w) : NULL);
        arena_reset(g->keys);
    }
    type_oid types[2 * FOREIGN_COLUMNS_MAX];
    struct datum values[2 * FOREIGN_COLUMNS_MAX];
    for (int i = params_of(e, types, values); i-- > 0;) {
        TRY(arena_reserve(g->keys, 0));
        r->params[i] = datum_copy(g->keys, types[i], &values[i]);
    }
    struct op *in;
    uint64_t count;
    g->x.rows_affected = 0;
    TRY(run_open(r, a, p->pw->input, &in));
    TRY(feed_rows(p, in));
    if (g->scope.r != NULL) { /* triggers may skip, add and remove children meanwhile */
        return queue_put(r->f, r->x->foreign, r->x->foreign->acted, e);
    }
    TRY(foreign_count_children(r, e->check.fk, e->check.row, &count));
    return count == g->x.rows_affected ? NULL : concurrent_update(); /* invariant 2 */
}

static struct status *gathering_send(struct gathering *g)
{
    if (g->x.arena == NULL) {
        return NULL;
    }
    struct pipeline *p = &g->pipeline;
    struct status *st = p->pw->triggers != NULL ? triggers_end(p) : NULL;
    st = st == NULL ? writer_flush(&p->w, false) : st;
    g->x.foreign->has_acted |= g->scope.r != NULL;
    st = write_scope_end(&g->scope, st);
    action_end(&g->x);
    return st;
}

/* ---- working it off ---- */

static struct status *work_off(struct run *r, struct sorter *from);

/* SET NULL may change a generated column that refers to something. */
static bool may_give_keys(const struct event *e)
{
    const Sherd__V1__TableDesc *child = e->check.fk->child;
    for (size_t i = 0; e->action == 'n' && i < child->n_columns; i++) {
        if (!child->columns[i]->is_virtual && child->columns[i]->generated_sql[0] != '\0') {
            return true;
        }
    }
    return is_move(e) || e->action == 'd';
}

static struct status *check_acted(struct run *r)
{
    struct foreign_queue *q = r->x->foreign;
    bool has_acted = q->has_acted;
    q->has_acted = false;
    return has_acted ? work_off(r, q->acted) : NULL;
}

static struct status *act(struct run *r, const struct event *e)
{
    struct gathering *g = &r->x->foreign->gathering;
    TRY(may_give_keys(e) ? check_acted(r) : NULL);
    if (!is_move(e) && e->action != 'd') {
        return release_children(r, e, 1);
    }
    r->x->foreign->cause = e->number;
    TRY(g->x.arena == NULL ? gathering_begin(r, g, e) : NULL);
    TRY(gathering_add(g, e));
    if (is_move(e)) {
        return NULL;
    }
    TRY(gathering_send(g));
    return foreign_judge(r, &e->check, 1); /* the default may be the very key that went away */
}

/* Judges the checks and runs the releases, with the result that one after the other would have. A
 * release gives no key a child, so a parent's check that holds before it also holds after it. */
static struct status *run_events(struct run *r, const struct event *events, int n)
{
    SCOPED_ARENA(a);
    struct key_check *checks = ARENA_ARRAY(a, struct key_check, n + 1);
    int nchecks = 0;
    for (; n > 0 && !is_action(events->action); events++, n--) {
        checks[nchecks++] = events->check;
    }
    TRY(foreign_judge(r, checks, nchecks));
    nchecks = 0;
    for (int i = 0; i < n; i++) {
        if (!is_action(events[i].action)) {
            checks[nchecks++] = events[i].check;
        }
    }
    bool holds = true;
    TRY(nchecks > 0 ? foreign_hold(r, checks, nchecks, &holds) : NULL);
    if (holds) {
        return n > 0 ? release_children(r, events, n) : NULL;
    }
    TRY(run_events(r, events, n / 2));
    return run_events(r, events + n / 2, n - n / 2);
}

static struct status *fire_triggers(struct run *r, const struct event *events, int n)
{
    SCOPED_ARENA(a);
    for (int i = 0; i < n; i++) {
        if (events[i].trigger.len > 0) {
            TRY(triggers_fire(r, a, events[i].trigger));
            arena_reset(a);
        }
    }
    return NULL;
}

/* Judges the checks and fires the triggers. A check that holds beforehand also holds in its turn:
 * whatever a trigger writes is checked itself. */
static struct status *run_triggers(struct run *r, const struct event *events, int n)
{
    SCOPED_ARENA(a);
    struct key_check *checks = ARENA_ARRAY(a, struct key_check, n + 1);
    int nchecks = 0;
    for (int i = 0; i < n; i++) {
        if (events[i].trigger.len == 0) {
            TRY(follow_schema(r, &events[i]));
            checks[nchecks++] = events[i].check;
        }
    }
    if (nchecks == n) {
        return foreign_judge(r, checks, n);
    }
    bool holds = true;
    TRY(nchecks > 0 ? foreign_hold(r, checks, nchecks, &holds) : NULL);
    if (!holds) {
        TRY(run_triggers(r, events, n / 2));
        return run_triggers(r, events + n / 2, n - n / 2);
    }
    TRY(check_acted(r));
    struct write_buffer buffer;
    write_buffer_open(&buffer, r, NULL);
    return write_buffer_close(&buffer, fire_triggers(r, events, n), false);
}

/* Whether the event may be worked off together with those that are in the window. */
static bool window_takes(const struct foreign_queue *q, const struct event_window *w,
                         const struct event *e)
{
    if (!is_action(e->action)) { /* a release may delete the parent that a new key needs */
        return e->check.rule != KEY_HAS_PARENT || w->nkinds == 0;
    }
    if (w->has_triggers) {
        return false;
    }
    for (int i = 0; i < w->nkinds; i++) {
        const struct event *other = &w->events[w->kinds[i]];
        if (!is_same_action(q, e, other) &&
            !foreign_actions_commute(e->check.fk, e->action, other->check.fk, other->action)) {
            return false;
        }
    }
    return true;
}

static void window_add(const struct foreign_queue *q, struct event_window *w, const struct event *e)
{
    size_t n = (size_t)w->n;
    if ((n & (n - 1)) == 0) {
        w->events = arena_grow(w->rows, w->events, sizeof(*e) * n, sizeof(*e) * (n * 2 + 1));
        w->kinds = arena_grow(w->rows, w->kinds, sizeof(int) * n, sizeof(int) * (n * 2 + 1));
    }
    bool is_new_kind = is_action(e->action);
    for (int i = 0; i < w->nkinds && is_new_kind; i++) {
        is_new_kind = !is_same_action(q, e, &w->events[w->kinds[i]]);
    }
    if (is_new_kind) {
        w->kinds[w->nkinds++] = w->n;
    }
    w->events[w->n++] = *e;
}

static struct status *window_run(struct run *r, struct event_window *w)
{
    if (w->n > 0) {
        TRY(w->has_triggers ? run_triggers(r, w->events, w->n) : run_events(r, w->events, w->n));
    }
    arena_reset(w->rows);
    *w = (struct event_window){.rows = w->rows};
    return turn_share(r->f);
}

static struct status *work_off_trigger(struct run *r, struct event_window *w, struct slice event)
{
    struct foreign_queue *q = r->x->foreign;
    TRY(gathering_send(&q->gathering));
    TRY(w->nkinds > 0 ? window_run(r, w) : NULL);
    TRY(arena_reserve(w->rows, event.len));
    window_add(q, w, &(struct event){.trigger = arena_copy(w->rows, event)});
    w->has_triggers = true;
    w->bytes += event.len;
    bool is_full = w->n == WINDOW_EVENTS || w->bytes >= WINDOW_BYTES;
    return is_full || !run_is_fast(r) ? window_run(r, w) : NULL;
}

static struct status *work_off_item(struct run *r, struct event_window *w,
                                    const struct sorted *item, bool has_acted)
{
    struct foreign_queue *q = r->x->foreign;
    struct event e;
    if (item->key.data[16] == ITEM_TRIGGER) {
        return work_off_trigger(r, w, item->value);
    }
    TRY(event_of(q, item, w->rows, &e));
    if (e.place != q->gathering.place) {
        TRY(gathering_send(&q->gathering));
    }
    bool is_alone = !has_acted && is_action(e.action) &&
                    (may_give_keys(&e) || !run_is_fast(r) ||
                     table_has_ordered_triggers(run_catalog(r), e.check.fk->child));
    if (w->n > 0 && (is_alone || (!has_acted && !window_takes(q, w, &e)))) {
        TRY(window_run(r, w));
        TRY(event_of(q, item, w->rows, &e)); /* its rows went with the window's */
    }
    TRY(follow_schema(r, &e));
    if (e.check.fk->catalog != NULL && !q->references[e.reference]->is_child) {
        TRY(deferred_check_detached(r, &e.check, false));
    }
    e.number = ++q->last_number;
    e.action = has_acted ? 'a' : e.action; /* only its check is left */
    if (is_alone) {
        TRY(act(r, &e));
        return window_run(r, w);
    }
    window_add(q, w, &e);
    w->bytes += item->value.len + item->note.len + e.check.t->table->n_columns;
    return w->n == WINDOW_EVENTS || w->bytes >= WINDOW_BYTES ? window_run(r, w) : NULL;
}

static struct status *work_off(struct run *r, struct sorter *from)
{
    SCOPED_ARENA(a);
    struct foreign_queue *q = r->x->foreign;
    struct event_window w = {.rows = op_arena(a)};
    for (;;) {
        const struct sorted *item;
        TRY(sorter_next(r->f, from, &item));
        if (item == NULL) {
            TRY(gathering_send(&q->gathering));
            return window_run(r, &w);
        }
        TRY(work_off_item(r, &w, item, from == q->acted));
    }
}

struct status *foreign_finish(struct run *r, struct status *st)
{
    struct foreign_queue *q = r->x->foreign;
    if (q == NULL) {
        return st;
    }
    q->stats = r->stats;
    struct foreign_queue **innermost = r->x->deferred != NULL ? &r->x->deferred->queue : &q->outer;
    q->outer = *innermost;
    *innermost = q;
    while (st == NULL && q->coming != NULL) {
        sorter_destroy(q->going);
        q->going = q->coming;
        q->coming = NULL;
        st = work_off(r, q->going);
    }
    st = st == NULL ? check_acted(r) : st;
    st = write_scope_end(&q->gathering.scope, st);
    action_end(&q->gathering.x);
    r->triggers = q->triggers;
    *innermost = q->outer;
    r->x->foreign = NULL;
    return st;
}
