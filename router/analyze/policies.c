/*
 * Row-level security in a statement. Policies become the guard of the table's scan, which the
 * planner treats as conditions (so they choose indexes and run in the shards), and checks of the
 * rows that are written. Which policies count follows from the rights that the use needs: who needs
 * SELECT is held to the policies of SELECT, whatever the statement is.
 */
#include "rights.h"

#include "catalog/definition.h"
#include "catalog/routine.h"
#include "parse/parse_tree.h"
#include "session_formats.h"
#include "view.h"
enum { FOR_ALL = '*', FOR_SELECT = 'r', FOR_INSERT = 'a', FOR_UPDATE = 'w', FOR_DELETE = 'd' };

struct applying {
    struct analyzer *z;
    struct rights_use *u;
    struct policy_check **end; /* of the list of checks */
};

static struct nsitem *own_item(struct applying *p, const PgQuery__RangeVar *rv)
{
    const Sherd__V1__TableDesc *t = p->u->table;
    struct nsitem *it = ARENA_NEW(p->z->a, struct nsitem);
    *it = (struct nsitem){.schema = rv->schemaname,
                          .name = rv->relname,
                          .table = t,
                          .rel = p->u->rel,
                          .cols = ARENA_ARRAY(p->z->a, const char *, t->n_columns + 1),
                          .vars = ARENA_ARRAY(p->z->a, int, t->n_columns + 1)};
    for (size_t i = 0; i < t->n_columns; i++) {
        if (!t->columns[i]->dropped && !table_is_hidden(t, t->columns[i])) {
            it->cols[it->ncols] = t->columns[i]->name;
            it->vars[it->ncols++] = p->u->rel->col_vars[i];
        }
    }
    return it;
}

static struct status *condition(struct applying *p, const Sherd__V1__PolicyDesc *policy,
                                bool is_check, struct expr **out)
{
    struct analyzer *z = p->z;
    const char *sql = is_check ? policy->check_sql : policy->using_sql;
    const PgQuery__SelectStmt *s = NULL;
    TRY(select_parse(z, sql, &s));
    if (s->where_clause == NULL || s->n_from_clause != 1 ||
        s->from_clause[0]->node_case != PG_QUERY__NODE__NODE_RANGE_VAR) {
        return status_new(CORRUPT, "a policy of \"%s\" is damaged", p->u->table->name);
    }
    struct scope *sc = scope_new(z, NULL);
    const PgQuery__RangeVar *own = s->from_clause[0]->range_var;
    const struct rights_view inside = {p->u->as.by, p->u};
    const char *text = z->sql;
    z->sql = NULL;
    const struct plan_env *users = z->env;
    struct plan_env env = *users;
    struct type_io io = session_formats_io(users); /* No setting changes what its literals mean. */
    env.io = &io;
    env.view = is_check ? sources_as_view(z->a, policy->check_sources, policy->n_check_sources)
                        : sources_as_view(z->a, policy->using_sources, policy->n_using_sources);
    z->env = &env;
    z->rights_view = &inside;
    struct status *st = source_add(z, sc, own_item(p, own), own);
    st = st != NULL ? st : analyze_cond(z, sc, s->where_clause, "POLICY", out);
    z->env = users;
    z->rights_view = NULL;
    z->sql = text;
    return st;
}

static struct status *refuse_subselect(ProtobufCMessage *m, void *ctx)
{
    const Sherd__V1__TableDesc *t = ctx;
    return m->descriptor == &pg_query__sub_link__descriptor
               ? status_sql(INVALID, "42P17",
                            "infinite recursion detected in policy for relation \"%s\"", t->name)
               : NULL;
}

/* As in PostgreSQL, a policy may read its own table only if those that hold there have no sub-select,
 * not even in a condition that is not used. */
static struct status *refuse_subselects(struct analyzer *z, const Sherd__V1__TableDesc *t,
                                        const Sherd__V1__PolicyDesc *d)
{
    const char *texts[] = {d->using_sql, d->check_sql};
    for (size_t i = 0; i < 2; i++) {
        const PgQuery__SelectStmt *s = NULL;
        if (texts[i][0] != '\0') {
            TRY(select_parse(z, texts[i], &s));
            TRY(tree_each((ProtobufCMessage *)s, refuse_subselect, (void *)t));
        }
    }
    return NULL;
}

static struct status *check_recursion(struct applying *p, const Sherd__V1__PolicyDesc *d)
{
    const struct rights_use *o = p->u->as.policy_of;
    while (o != NULL && o->table != p->u->table) {
        o = o->as.policy_of;
    }
    return o != NULL ? refuse_subselects(p->z, o->table, d) : NULL;
}

struct status *policy_verify_recursion(struct analyzer *z, const Sherd__V1__TableDesc *t)
{
    const struct rel *own = NULL;
    bool reads_again = false;
    for (int i = 0; i < z->q->nvars && t->row_security; i++) {
        const struct rel *r = z->q->vars[i].table;
        if (r != NULL && r->table != NULL && r->table->id == t->id) {
            own = own != NULL ? own : r;
            reads_again |= r != own;
        }
    }
    for (size_t i = 0; reads_again && i < t->n_policies; i++) {
        const Sherd__V1__PolicyDesc *d = t->policies[i];
        TRY(d->command == FOR_SELECT || d->command == FOR_ALL ? refuse_subselects(z, t, d) : NULL);
    }
    return NULL;
}

/* The conditions of the command: first the permissive policies as one, then each restrictive one. */
static struct status *gather(struct applying *p, uint32_t command, bool is_new_row,
                             struct policy_check **out)
{
    struct arena *a = p->z->a;
    const Sherd__V1__TableDesc *t = p->u->table;
    struct policy_check *first = ARENA_NEW(a, struct policy_check), *last = first;
    struct expr **any = ARENA_ARRAY(a, struct expr *, t->n_policies + 1);
    int n = 0;
    for (size_t i = 0; i < t->n_policies; i++) {
        const Sherd__V1__PolicyDesc *d = t->policies[i];
        bool is_check = is_new_row && d->check_sql[0] != '\0';
        if (!p->u->is_applied[i] || (d->command != command && d->command != FOR_ALL) ||
            (!is_check && d->using_sql[0] == '\0')) {
            continue;
        }
        if (d->restrictive) {
            last->next = ARENA_NEW(a, struct policy_check);
            last = last->next;
            last->name = d->name;
        }
        TRY(check_recursion(p, d));
        TRY(condition(p, d, is_check, d->restrictive ? &last->cond : &any[n++]));
    }
    first->cond = n == 0   ? expr_const(a, TYPE_BOOL, datum_bool(false))
                  : n == 1 ? any[0]
                           : expr_bool(a, EXPR_OR, n, any);
    *out = first;
    return NULL;
}

static struct status *filter(struct applying *p, uint32_t command)
{
    struct policy_check *c;
    struct rel *r = p->u->rel;
    TRY(gather(p, command, false, &c));
    for (; c != NULL; c = c->next) {
        if (r->guard == NULL || !expr_equal(r->guard, c->cond)) { /* FOR ALL comes twice */
            r->guard = expr_and(p->z->a, r->guard, c->cond);
        }
    }
    return NULL;
}

static struct status *check_by(struct applying *p, uint32_t command, enum policy_row row)
{
    TRY(gather(p, command, command != FOR_SELECT && row <= ROW_UPDATED, p->end));
    for (; *p->end != NULL; p->end = &(*p->end)->next) {
        (*p->end)->row = row;
    }
    return NULL;
}

/* A row that the statement reads must be one that it may see. */
static struct status *check(struct applying *p, uint32_t command, enum policy_row row)
{
    TRY(check_by(p, command, row));
    return (p->u->needs & RIGHT_SELECT) != 0 ? check_by(p, FOR_SELECT, row) : NULL;
}

static struct status *apply_to_merge(struct applying *p)
{
    TRY(filter(p, FOR_SELECT));
    if ((p->u->needs & RIGHT_UPDATE) != 0) {
        TRY(check_by(p, FOR_UPDATE, ROW_TO_UPDATE));
        TRY(check(p, FOR_UPDATE, ROW_UPDATED));
    }
    TRY((p->u->needs & RIGHT_DELETE) != 0 ? check_by(p, FOR_DELETE, ROW_TO_DELETE) : NULL);
    if ((p->u->needs & RIGHT_INSERT) == 0) {
        return NULL;
    }
    return p->u->dml->nreturning > 0 ? check(p, FOR_INSERT, ROW_INSERTED)
                                     : check_by(p, FOR_INSERT, ROW_INSERTED);
}

static struct status *apply(struct applying *p)
{
    uint32_t needs = p->u->needs;
    enum plan_tag tag = p->u->dml != NULL ? p->u->dml->tag : PLAN_SELECT;
    bool updates = (needs & RIGHT_UPDATE) != 0;
    if (tag == PLAN_MERGE) {
        return apply_to_merge(p);
    }
    if (tag == PLAN_INSERT) {
        TRY(check(p, FOR_INSERT, ROW_INSERTED));
        TRY(updates ? check(p, FOR_UPDATE, ROW_IN_CONFLICT) : NULL);
    } else {
        TRY(updates ? filter(p, FOR_UPDATE) : NULL);
        TRY((needs & RIGHT_DELETE) != 0 ? filter(p, FOR_DELETE) : NULL);
        TRY((needs & RIGHT_SELECT) != 0 ? filter(p, FOR_SELECT) : NULL);
    }
    return updates && tag != PLAN_SELECT ? check(p, FOR_UPDATE, ROW_UPDATED) : NULL;
}

struct status *policies_apply(struct analyzer *z, struct rights_use *u)
{
    const Sherd__V1__TableDesc *t = u->table;
    struct actor a = actor_of(z->env->catalog, z->env->database_id, u->as.by);
    u->has_policies = acl_has_policies(a, t);
    if (!u->has_policies) {
        return NULL;
    }
    if (z->env->refuses_policies) {
        struct status *st = status_sql(
            DENIED, "42501",
            "query would be affected by row-level security policy for table \"%s\"", t->name);
        return actor_is(a, OWNER_OF(a.catalog, t), MEMBER_INHERITS)
                   ? status_hint(st, "To disable the policy for the table's owner, use ALTER TABLE "
                                     "NO FORCE ROW LEVEL SECURITY.")
                   : st;
    }
    u->is_applied = ARENA_ARRAY(z->a, bool, t->n_policies + 1);
    for (size_t i = 0; i < t->n_policies; i++) {
        u->is_applied[i] = acl_policy_is_for(a, t->policies[i]);
    }
    struct applying p = {z, u, u->dml != NULL ? &u->dml->policy_checks : NULL};
    return apply(&p);
}

/* ---- conditions that must not see hidden rows: their errors would tell of them ---- */

bool call_cannot_fail(const struct expr *e)
{
    static const char *const comparisons[] = {"=", "<>", "<", "<=", ">", ">="};
    if (e->func->is_cast && e->nargs == 1) {
        type_oid from = e->args[0]->type;
        return (from == TYPE_VARCHAR && e->type == TYPE_TEXT) ||
               ((from == TYPE_INT2 || from == TYPE_INT4) &&
                (e->type == TYPE_INT4 || e->type == TYPE_INT8));
    }
    for (size_t i = 0; e->func->op != NULL && i < sizeof(comparisons) / sizeof(*comparisons); i++) {
        if (strcmp(e->func->op, comparisons[i]) == 0) {
            return e->args[0]->type != TYPE_RECORD;
        }
    }
    return false;
}

bool expr_is_leakproof(const struct expr *e)
{
    switch (e->kind) {
    case EXPR_COLUMN:
    case EXPR_AND:
    case EXPR_OR:
    case EXPR_NOT:
    case EXPR_IS_NULL:
    case EXPR_BOOL_TEST:
    case EXPR_IN:
        break;
    default:
        if (routine_of(e->func) != NULL && routine_of(e->func)->desc->is_leakproof) {
            break;
        }
        if ((e->kind != EXPR_CALL && e->kind != EXPR_ANY_ARRAY) || !call_cannot_fail(e)) {
            return !expr_has_kind(e, EXPR_COLUMN) && !expr_is_volatile(e);
        }
    }
    /* Behind an OR even 1/0 would tell which way a hidden row took. */
    for (int i = 0; i < e->nargs; i++) {
        bool is_branch = e->kind == EXPR_OR || e->kind == EXPR_AND;
        if (!expr_is_leakproof(e->args[i]) ||
            (is_branch && !expr_has_kind(e->args[i], EXPR_COLUMN))) {
            return false;
        }
    }
    return true;
}

struct expr *expr_guarded(struct arena *a, struct expr *guard, struct expr *cond)
{
    struct expr *when_then[2] = {guard, cond};
    return expr_is_leakproof(cond) && expr_has_kind(cond, EXPR_COLUMN)
               ? cond
               : expr_bool(a, EXPR_CASE, 2, when_then);
}
