/* sherd_refused_definitions(): the stored definitions of the user's tables, views, domains and routines
 * that this release refuses. It reads only the catalog. */
#include "check.h"

#include "analyze/refused.h"
#include "analyze/rules/stale.h"
#include "analyze/uncleared_keys.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "catalog/acl.h"
#include "catalog/dependency.h"
#include "catalog/derived/row_values.h"
#include "catalog/inherit.h"
#include "catalog/names.h"
#include "exec/exec.h"
#include "exec/write/exclusion.h"
#include "metadata/cleared_field.h"
#include "metadata/key_kinds.h"
#include "router_internal.h"

struct survey {
    struct fiber *f;
    struct exec *x;
    struct system_rows *out;
    struct object_ref last; /* An index or a routine has several texts, but gets one row. */
    struct status *st;
};

static const char *full_name(const struct exec *x, uint32_t schema_id, const char *name)
{
    return arena_printf(x->arena, "%s.%s",
                        quote_name(x->arena, schema_name(x->env.catalog, schema_id)),
                        quote_name(x->arena, name));
}

static const char *policy_remedy(struct arena *a, const struct definition *def, const char *table)
{
    Sherd__V1__PolicyDesc *const *p = def->table->policies;
    while ((*p)->oid != def->owner.part) {
        p++;
    }
    /* To drop a restrictive policy would show more rows. */
    return arena_printf(a, "ALTER POLICY %s ON %s %s (...);", quote_name(a, (*p)->name), table,
                        def->sql == &(*p)->using_sql ? "USING" : "WITH CHECK");
}

/* A new definition replaces the options too, and without them a view would show or accept more rows. */
static const char *view_options(struct arena *a, const Sherd__V1__TableDesc *t)
{
    static const char *const checks[] = {"", ", check_option = local", ", check_option = cascaded"};
    const char *all =
        arena_printf(a, "%s%s%s", t->security_barrier ? ", security_barrier" : "",
                     t->security_invoker ? ", security_invoker" : "", checks[t->check_option]);
    return all[0] == '\0' ? "" : arena_printf(a, " WITH (%s)", all + strlen(", "));
}

static const char *view_remedy(struct arena *a, const Sherd__V1__TableDesc *t, const char *view,
                               bool must_drop)
{
    const char *kind = t->materialized != 0 ? "MATERIALIZED VIEW" : "VIEW";
    return must_drop || t->materialized != 0
               ? arena_printf(a,
                              "DROP %s %s; CREATE %s %s%s AS ...; -- Its owner, grants, indexes, "
                              "triggers and dependent objects must be restored too.",
                              kind, view, kind, view, view_options(a, t))
               : arena_printf(a, "CREATE OR REPLACE VIEW %s%s AS ...;", view, view_options(a, t));
}

/* NULL for what a partition has from its parent, whose remedy mends both. */
static const char *table_remedy(const struct exec *x, const struct definition *def, bool must_drop)
{
    struct arena *a = x->arena;
    const Sherd__V1__TableDesc *t = def->table;
    const char *table = full_name(x, t->schema_id, t->name);
    switch (def->owner.class) {
    case OBJECT_RULE:
        return view_remedy(a, t, table, must_drop);
    case OBJECT_DEFAULT: {
        const Sherd__V1__ColumnDesc *c = t->columns[def->owner.part];
        return arena_printf(a, "ALTER TABLE %s ALTER COLUMN %s %s;", table, quote_name(a, c->name),
                            def->sql == &c->default_sql ? "SET DEFAULT ..." : "DROP EXPRESSION");
    }
    case OBJECT_CONSTRAINT: {
        const Sherd__V1__ConstraintDesc *c =
            constraint_with_oid(t->constraints, t->n_constraints, def->owner.part);
        return c->parent_oid != 0 || c->is_only_inherited
                   ? NULL
                   : arena_printf(a, "ALTER TABLE %s DROP CONSTRAINT %s;", table,
                                  quote_name(a, c->name));
    }
    case OBJECT_INDEX: {
        const Sherd__V1__IndexDesc *ix = index_with_oid(t, def->owner.part);
        return ix->parent_oid != 0 ? NULL
               : index_is_exclusion(ix) || ix->constraint || ix->primary
                   ? arena_printf(a, "ALTER TABLE %s DROP CONSTRAINT %s;", table,
                                  quote_name(a, ix->name))
                   : arena_printf(a, "DROP INDEX %s;", full_name(x, t->schema_id, ix->name));
    }
    case OBJECT_POLICY:
        return policy_remedy(a, def, table);
    case OBJECT_RELATION:
        return "Copy the rows into a table with another partition key.";
    default:
        return HINT_CREATE_AGAIN;
    }
}

static const char *domain_remedy(const struct exec *x, const struct definition *def)
{
    const Sherd__V1__TypeDesc *t = def->domain;
    const char *domain = full_name(x, t->schema_id, t->name);
    if (def->owner.class != OBJECT_CONSTRAINT) {
        return arena_printf(x->arena, "ALTER DOMAIN %s SET DEFAULT ...;", domain);
    }
    const char *name = constraint_with_oid(t->checks, t->n_checks, def->owner.part)->name;
    return arena_printf(x->arena, "ALTER DOMAIN %s DROP CONSTRAINT %s;", domain,
                        quote_name(x->arena, name));
}

static const char *routine_remedy(const struct exec *x, const Sherd__V1__RoutineDesc *r)
{
    return arena_printf(x->arena, "CREATE OR REPLACE %s %s ...;",
                        r->kind == SHERD__V1__ROUTINE_KIND__ROUTINE_PROCEDURE ? "PROCEDURE"
                                                                              : "FUNCTION",
                        full_name(x, r->schema_id, r->name));
}

static bool is_reported(const struct survey *s, struct object_ref o)
{
    return (o.class == OBJECT_INDEX || o.class == OBJECT_ROUTINE) && o.class == s->last.class &&
           o.id == s->last.id && o.part == s->last.part;
}

/* The texts must live in the statement's arena. */
static void add_row(struct survey *s, struct object_ref object, const char *error,
                    const char *remedy)
{
    const char *name = object_description(&s->x->env, s->x->arena, object);
    system_row(s->out, (struct datum[]){datum_bytes(slice_str(name)), datum_bytes(slice_str(error)),
                                        datum_bytes(slice_str(remedy))});
}

/* Takes the result of verifying the definition. */
static struct status *report(struct survey *s, const struct definition *def, struct status *st)
{
    struct exec *x = s->x;
    if (!error_is_of_data(st)) {
        return st;
    }
    const char *error = arena_strdup(x->arena, st->message);
    bool must_drop = st->hint != NULL && strcmp(st->hint, HINT_CREATE_AGAIN) == 0;
    status_free(st);
    const char *remedy = def->routine != NULL ? routine_remedy(x, def->routine)
                         : def->table != NULL ? table_remedy(x, def, must_drop)
                                              : domain_remedy(x, def);
    if (remedy != NULL) {
        struct object_ref object = def->owner;
        object.class = object.class == OBJECT_RULE ? OBJECT_RELATION : object.class;
        add_row(s, object, error, remedy);
    }
    s->last = def->owner;
    return arena_reserve(x->arena, 0);
}

static struct status *see_definition(void *ctx, const struct definition *def)
{
    struct survey *s = ctx;
    if (is_reported(s, def->owner) ||
        (def->owner.class == OBJECT_DEFAULT && def->table->columns[def->owner.part]->is_virtual)) {
        return NULL;
    }
    SCOPED_ARENA(scratch);
    TRY(turn_share(s->f));
    return report(s, def, definition_verify(s->f, &s->x->env, scratch, def));
}

/* Until the upgrade is finished, nothing rebuilds a stale object, and this node does not write to it. */
static struct status *see_stale(struct survey *s, const Sherd__V1__TableDesc *t)
{
    struct exec *x = s->x;
    struct ruled o;
    if (version_has(meta_version(x->env.router->meta), FEATURE_RULE_SETS)) {
        return NULL;
    }
    for (size_t at = 0; ruled_next(t, &at, &o);) {
        struct status *st = rules_admit_insert(s->f, &x->env, t, o);
        if (st == NULL) {
            continue;
        }
        struct object_ref object = o.kind == RULED_INDEX
                                       ? (struct object_ref){OBJECT_INDEX, t->id, o.id}
                                       : (struct object_ref){OBJECT_RELATION, t->id, 0};
        add_row(s, object, arena_printf(x->arena, "%s, so this node refuses writes", st->message),
                arena_strdup(x->arena, st->hint));
        status_free(st);
    }
    return arena_reserve(x->arena, 0);
}

static struct status *see_keys(struct survey *s, const Sherd__V1__TableDesc *t)
{
    for (size_t i = 0; i < t->n_indexes; i++) {
        struct definition key = {.table = t, .owner = {OBJECT_INDEX, t->id, t->indexes[i]->oid}};
        TRY(report(s, &key, index_verify_equality(s->x->env.catalog, t, t->indexes[i])));
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        const Sherd__V1__ConstraintDesc *k = t->constraints[i];
        struct definition key = {.table = t, .owner = {OBJECT_CONSTRAINT, t->id, k->oid}};
        TRY(report(s, &key, constraint_verify_actions(t, k)));
    }
    return NULL;
}

/* Without a key on such a field, the table is only slower. */
static struct status *see_fields(struct survey *s, const Sherd__V1__TableDesc *t)
{
    struct exec *x = s->x;
    const Sherd__V1__TypeDesc *type = table_find_uncleared(x->env.catalog, t);
    if (type == NULL) {
        return NULL;
    }
    struct status *st = table_check_cleared_keys(&x->env, t);
    if (st != NULL && strcmp(st->sqlstate, "55000") != 0) {
        return st;
    }
    const char *name = full_name(x, t->schema_id, t->name);
    const char *error =
        st != NULL ? arena_strdup(x->arena, st->message)
                   : arena_printf(x->arena,
                                  "its values of \"%s\" may have a field that an earlier release "
                                  "has dropped, so shards cannot filter its rows",
                                  type->name);
    const char *remedy =
        st != NULL && partition_key_find_uncleared(x->env.catalog, t) != NULL
            ? arena_strdup(x->arena, st->hint)
            : arena_printf(x->arena, "REINDEX TABLE %s;%s", name,
                           version_has(meta_version(x->env.router->meta), FEATURE_CLEARED_FIELDS)
                               ? ""
                               : " -- after sherd upgrade finish");
    status_free(st);
    add_row(s, (struct object_ref){OBJECT_RELATION, t->id, 0}, error, remedy);
    return arena_reserve(x->arena, 0);
}

/* Only an owner can mend a definition. */
static bool is_owner(const struct plan_env *env, uint32_t owner)
{
    struct actor user = env_reader(env);
    return actor_is_super(user) || actor_is(user, owner, MEMBER_INHERITS);
}

static bool see_member(void *ctx, struct slice key, const void *descriptor)
{
    struct survey *s = ctx;
    const struct plan_env *env = &s->x->env;
    const ProtobufCMessage *m = descriptor;
    (void)key;
    if ((m->descriptor == &sherd__v1__type_desc__descriptor &&
         is_owner(env, OWNER_OF(env->catalog, (const Sherd__V1__TypeDesc *)descriptor))) ||
        (m->descriptor == &sherd__v1__routine_desc__descriptor &&
         is_owner(env, OWNER_OF(env->catalog, (const Sherd__V1__RoutineDesc *)descriptor)))) {
        s->st = definitions_each(m, see_definition, s);
    }
    return s->st == NULL;
}

struct status *system_fill_refused_definitions(struct fiber *f, struct exec *x,
                                               struct system_rows *rows)
{
    struct survey s = {.f = f, .x = x, .out = rows};
    struct table_list all = tables_of(x->env.catalog, x->env.database_id, x->arena);
    for (int i = 0; i < all.n; i++) {
        if (!table_is_of_others(&x->env, all.v[i]) &&
            is_owner(&x->env, OWNER_OF(x->env.catalog, all.v[i]))) {
            TRY(definitions_each(&all.v[i]->base, see_definition, &s));
            TRY(see_keys(&s, all.v[i]));
            TRY(see_fields(&s, all.v[i]));
            TRY(see_stale(&s, all.v[i]));
        }
    }
    catalog_each_in_database(x->env.catalog, x->env.database_id, see_member, &s);
    return s.st;
}
