/*
 * Policies of row-level security. They are part of their table's descriptor, so a change of them
 * locks and fences the table, and no older plan reaches its rows. analyze/policies.c applies them.
 */
#include "access.h"

#include "ddl/binding.h"
#include "ddl/drop_objects.h"
#include "ddl/table/alter.h"
#include "ddl/table/temporary.h"
#include "ddl/type/type.h"
#include "plan/pnode.h"

#include <stdlib.h>

#define AT(x) PG_QUERY__ALTER_TABLE_TYPE__AT_##x

static struct status *table_to_change(struct ddl *d, const char *schema, const char *name,
                                      Sherd__V1__TableDesc **out)
{
    const Sherd__V1__TableDesc *t;
    TRY(find_table(d, schema, name, NEED_OWNER, false, &t));
    return t->materialized != 0 ? status_sql(INVALID, "42809", "\"%s\" is not a table", name)
                                : copy_table(d, t, out);
}

static struct status *find_policy(const Sherd__V1__TableDesc *t, const char *name, size_t *out)
{
    for (*out = 0; *out < t->n_policies; ++*out) {
        if (strcmp(t->policies[*out]->name, name) == 0) {
            return NULL;
        }
    }
    return status_sql(NOT_FOUND, "42704", "policy \"%s\" for table \"%s\" does not exist", name,
                      t->name);
}

static struct status *name_is_free(const Sherd__V1__TableDesc *t, const char *name)
{
    size_t place;
    return status_consume(find_policy(t, name, &place))
               ? NULL
               : status_sql(ALREADY_EXISTS, "42710",
                            "policy \"%s\" for table \"%s\" already exists", name, t->name);
}

static int by_name(const void *x, const void *y)
{
    return strcmp((*(Sherd__V1__PolicyDesc *const *)x)->name,
                  (*(Sherd__V1__PolicyDesc *const *)y)->name);
}

static struct status *commit_policies(struct ddl *d, Sherd__V1__TableDesc *t)
{
    qsort(t->policies, t->n_policies, sizeof(Sherd__V1__PolicyDesc *), by_name);
    return commit_table(d, t);
}

static struct status *policy_try(struct ddl *d, const char *sql)
{
    struct parsed *p;
    struct plan *plan = NULL;
    TRY(parse_sql(d->f, slice_str(sql), &p));
    struct status *st = plan_statement(d->f, &d->x->env, p, 0, NULL, 0, &plan);
    for (int i = 0; st == NULL && i < plan->q->nvars; i++) {
        const struct rel *t = plan->q->vars[i].table;
        if (t != NULL && t->table != NULL && version_var(t->col_vars, t->table) == i) {
            st = status_new(UNSUPPORTED,
                            "system columns \"xmin\" and \"ctid\" cannot be used in a policy");
        }
    }
    plan_unref(plan);
    parsed_free(p);
    return st != NULL ? status_at(st, 0) : NULL; /* the text is not the client's */
}

/* view_text_of() leaves these without a schema: a user's own table could take their place. */
static struct status *pin_table(ProtobufCMessage *m, void *ctx)
{
    struct ddl *d = ctx;
    PgQuery__RangeVar *rv = (PgQuery__RangeVar *)m;
    struct relation r;
    if (m->descriptor == &pg_query__common_table_expr__descriptor &&
        relation_by_name(&d->x->env, NULL, ((PgQuery__CommonTableExpr *)m)->ctename, &r)) {
        return status_hint(
            status_new(UNSUPPORTED, "a WITH query of a policy cannot be named like relation \"%s\"",
                       relation_name(&r)),
            "Give it another name.");
    }
    if (m->descriptor == &pg_query__range_var__descriptor && rv->schemaname[0] == '\0' &&
        relation_by_name(&d->x->env, NULL, rv->relname, &r)) {
        rv->schemaname = arena_strdup(d->a, schema_name(d->catalog, relation_schema(&r)));
    }
    return NULL;
}

/* cond NULL: the text stays. */
static struct status *set_text(struct ddl *d, const struct definition *def, PgQuery__Node *cond)
{
    const Sherd__V1__TableDesc *t = def->table;
    struct parsed *p;
    char *text;
    bool is_temporary;
    if (cond == NULL) {
        return NULL;
    }
    TRY(tree_each(&cond->base, pin_table, d));
    TRY(deparse_expr(d, cond, &text));
    text = arena_printf(d->a, "SELECT FROM %s WHERE %s", qualified(d, t->schema_id, t->name), text);
    TRY(policy_try(d, text));
    TRY(parse_sql(d->f, slice_str(text), &p));
    struct status *st = view_text_of(d, (PgQuery__Node *)(uintptr_t)parsed_node(p, 0), def->sql);
    parsed_free(p);
    TRY(st);
    return query_bind(d, TEXT_OF_STATEMENT, def, &is_temporary);
}

static struct status *set_roles(struct ddl *d, Sherd__V1__PolicyDesc *p,
                                PgQuery__Node *const *roles, size_t n)
{
    p->roles = ARENA_ARRAY(d->a, uint32_t, n + 1);
    p->n_roles = n;
    for (size_t i = 0; i < p->n_roles; i++) {
        TRY(grantee_named(d, roles[i]->role_spec, &p->roles[i]));
        if (p->roles[i] == ROLE_PUBLIC) { /* all others are in it */
            p->roles[0] = ROLE_PUBLIC;
            p->n_roles = 1;
        }
    }
    return NULL;
}

static struct status *set_conditions(struct ddl *d, const Sherd__V1__TableDesc *t,
                                     Sherd__V1__PolicyDesc *p, PgQuery__Node *using,
                                     PgQuery__Node *check)
{
    if (check != NULL && (p->command == 'r' || p->command == 'd')) {
        return status_sql(INVALID, "42601", "WITH CHECK cannot be applied to SELECT or DELETE");
    }
    if (using != NULL && p->command == 'a') {
        return status_sql(INVALID, "42601", "only WITH CHECK expression allowed for INSERT");
    }
    struct definition def = {.table = t,
                             .sql = &p->using_sql,
                             .sources = &p->using_sources,
                             .n_sources = &p->n_using_sources};
    TRY(set_text(d, &def, using));
    def.sql = &p->check_sql;
    def.sources = &p->check_sources;
    def.n_sources = &p->n_check_sources;
    return set_text(d, &def, check);
}

struct status *ddl_create_policy(struct ddl *d, const PgQuery__CreatePolicyStmt *s)
{
    Sherd__V1__PolicyDesc *p = ARENA_NEW(d->a, Sherd__V1__PolicyDesc);
    Sherd__V1__TableDesc *t = NULL;
    const char *cmd = s->cmd_name;
    d->tag = "CREATE POLICY";
    TRY(table_to_change(d, s->table->schemaname, s->table->relname, &t));
    sherd__v1__policy_desc__init(p);
    p->name = s->policy_name;
    p->restrictive = !s->permissive;
    p->command = strcmp(cmd, "select") == 0   ? 'r'
                 : strcmp(cmd, "insert") == 0 ? 'a'
                 : strcmp(cmd, "update") == 0 ? 'w'
                 : strcmp(cmd, "delete") == 0 ? 'd'
                                              : '*';
    TRY(set_roles(d, p, s->roles, s->n_roles));
    TRY(set_conditions(d, t, p, s->qual, s->with_check));
    TRY(name_is_free(t, p->name));
    TRY(allocate_in_schema(d, t->schema_id, TEMPORARY_PART, &p->oid));
    size_t size = sizeof(Sherd__V1__PolicyDesc *) * t->n_policies;
    t->policies = arena_grow(d->a, t->policies, size, size + sizeof(Sherd__V1__PolicyDesc *));
    t->policies[t->n_policies++] = p;
    return commit_policies(d, t);
}

struct status *ddl_alter_policy(struct ddl *d, const PgQuery__AlterPolicyStmt *s)
{
    Sherd__V1__TableDesc *t = NULL;
    size_t i;
    d->tag = "ALTER POLICY";
    TRY(table_to_change(d, s->table->schemaname, s->table->relname, &t));
    TRY(find_policy(t, s->policy_name, &i));
    TRY(s->n_roles > 0 ? set_roles(d, t->policies[i], s->roles, s->n_roles) : NULL);
    TRY(set_conditions(d, t, t->policies[i], s->qual, s->with_check));
    return commit_table(d, t);
}

struct status *policy_rename(struct ddl *d, const PgQuery__RenameStmt *s)
{
    Sherd__V1__TableDesc *t = NULL;
    size_t i;
    d->tag = "ALTER POLICY";
    TRY(table_to_change(d, s->relation->schemaname, s->relation->relname, &t));
    TRY(name_is_free(t, s->newname));
    TRY(find_policy(t, s->subname, &i));
    t->policies[i]->name = s->newname;
    return commit_policies(d, t);
}

static struct status *find_listed(struct ddl *d, const PgQuery__List *names,
                                  Sherd__V1__TableDesc **out, size_t *out_at)
{
    struct type_ref table = type_ref_of(names->items, names->n_items - 1);
    TRY(table_to_change(d, table.schema, table.name, out));
    return find_policy(*out, node_str(names->items[names->n_items - 1]), out_at);
}

struct status *policy_oid(struct ddl *d, const PgQuery__List *names, uint32_t *out)
{
    Sherd__V1__TableDesc *t = NULL;
    size_t i = 0;
    TRY(find_listed(d, names, &t, &i));
    *out = t->policies[i]->oid;
    return NULL;
}

void policy_remove(struct ddl *d, Sherd__V1__TableDesc *t, size_t at)
{
    comments_forget(d, CLASS_PG_POLICY, t->policies[at]->oid, 0);
    t->n_policies--;
    memmove(t->policies + at, t->policies + at + 1,
            sizeof(Sherd__V1__PolicyDesc *) * (t->n_policies - at));
}

struct status *policy_drop(struct ddl *d, const PgQuery__DropStmt *s)
{
    Sherd__V1__TableDesc *t = NULL;
    size_t i = 0;
    d->tag = "DROP POLICY";
    struct status *st = find_listed(d, s->objects[0]->list, &t, &i);
    if (s->missing_ok && status_is(st, STATUS_NOT_FOUND)) {
        ddl_notice(d, "%s, skipping", st->message);
        status_free(st);
        return NULL;
    }
    TRY(st);
    struct object_ref policy = {OBJECT_POLICY, t->id, t->policies[i]->oid};
    return drop_objects(d, &policy, 1, s->behavior);
}

struct status *policy_switch(struct ddl *d, const Sherd__V1__TableDesc *old,
                             PgQuery__AlterTableType how)
{
    Sherd__V1__TableDesc *t;
    TRY(copy_table(d, old, &t));
    if (how == AT(EnableRowSecurity) || how == AT(DisableRowSecurity)) {
        t->row_security = how == AT(EnableRowSecurity);
    } else {
        t->force_row_security = how == AT(ForceRowSecurity);
    }
    return commit_table(d, t);
}
