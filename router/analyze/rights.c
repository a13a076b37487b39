/* See rights.h. */
#include "rights.h"

#include "analyze/routine/routines.h"
#include "catalog/catalog_names.h"
#include "catalog/collation.h"
#include "catalog/objects.h"
#include "catalog/routine_uses.h"
#include "catalog/search_objects.h"
#include "catalog/system.h"
#include "execute_right.h"
#include "type_usage.h"
#include "unread_columns.h"
#include "view.h"

/* ---- noting ---- */

static struct rights_view view_of(const struct analyzer *z)
{
    return z->rights_view != NULL ? *z->rights_view : (struct rights_view){.by = z->env->authority};
}

static struct rights_use *use_add(struct analyzer *z, uint32_t kind, uint32_t id, uint32_t needs)
{
    struct rights_use *u = ARENA_NEW(z->a, struct rights_use);
    *u = (struct rights_use){.as = view_of(z), .kind = kind, .id = id, .needs = needs};
    struct rights *r = z->q->rights;
    if (r == NULL) {
        r = z->q->rights = ARENA_NEW(z->a, struct rights);
        *r = (struct rights){.first = u, .database = z->env->database_id, .by = z->env->authority};
    } else {
        r->last->next = u;
    }
    r->last = u;
    return u;
}

const struct rights_view *rights_of_statement(const struct plan_env *env)
{
    static const struct rights_view server = {.by = AUTHORITY_OF(ROLE_FIRST)};
    return env_checks_tables(env) && env_is_servers_statement(env) ? &server : NULL;
}

struct status *rights_of_schema(struct analyzer *z, uint32_t schema)
{
    if (!env_checks_tables(z->env) || z->rights_view != NULL || schema == z->env->temp_schema) {
        return NULL; /* a view's names were looked up by who made it */
    }
    use_add(z, ACL_SCHEMA, schema, RIGHT_USAGE);
    return acl_need_on(env_reader(z->env), ACL_SCHEMA, schema, RIGHT_USAGE);
}

struct status *rights_of_name(struct analyzer *z, uint32_t schema)
{
    return is_stored_text(z->env) ? NULL : rights_of_schema(z, schema);
}

/* 0: it has no descriptor. */
static uint32_t schema_of(const struct catalog *c, uint32_t kind, uint32_t id)
{
    const Sherd__V1__TypeDesc *t = kind == ACL_TYPE ? catalog_type_by_id(c, id) : NULL;
    const Sherd__V1__RoutineDesc *r = kind == ACL_FUNCTION ? catalog_routine_by_id(c, id) : NULL;
    return t != NULL ? t->schema_id : r != NULL ? r->schema_id : 0;
}

struct status *usage_check(const struct plan_env *env, struct actor who, uint32_t kind, uint32_t id)
{
    uint32_t schema = schema_of(who.catalog, kind, id);
    return schema != 0 && schema != env->temp_schema
               ? acl_need_on(who, ACL_SCHEMA, schema, RIGHT_USAGE)
               : NULL;
}

static struct status *rights_of_oid(struct analyzer *z, uint32_t oid)
{
    uint32_t schema =
        type_is_user(oid) ? schema_of(z->env->catalog, ACL_TYPE, type_user_id(oid)) : 0;
    return schema != 0 ? rights_of_name(z, schema) : NULL;
}

struct status *rights_find_collation(struct analyzer *z, PgQuery__Node *const *names, size_t n,
                                     uint32_t *out_oid)
{
    TRY(collation_find(z->env, names, n, out_oid));
    return n > 1 ? rights_of_oid(z, *out_oid) : NULL;
}

struct status *rights_of_literal(struct analyzer *z, type_oid type, struct slice text)
{
    uint32_t oid = 0;
    int64_t named_type = 0;
    if (!env_checks_tables(z->env) || text.len == 0 || memchr(text.data, '.', text.len) == NULL) {
        return NULL; /* The search path has only schemas that the role may use. */
    }
    if (type == TYPE_REGTYPE && !status_consume(catalog_find_type(z->env, text, &named_type))) {
        return rights_of_oid(z, (uint32_t)named_type);
    }
    bool is_named = (type == TYPE_REGCONFIG || type == TYPE_REGDICTIONARY) &&
                    !status_consume(search_object_parse(z->env, type, text, &oid));
    return is_named ? rights_of_oid(z, oid) : NULL;
}

void rights_of_functions(struct analyzer *z)
{
    select_items_need_rights(z);
    for (const struct routine_right *r = z->env->routines->rights; r != NULL; r = r->next) {
        if (function_needs_execute(z->env, r->oid)) {
            use_add(z, ACL_FUNCTION, r->oid, RIGHT_EXECUTE)->as.by = z->env->authority;
        }
    }
}

struct rights_use *rights_of_item(struct analyzer *z, const struct nsitem *it)
{
    if (authority_frees(view_of(z).by, FREE_TABLES)) {
        return NULL;
    }
    const Sherd__V1__TableDesc *t = it->table;
    uint32_t id = t != NULL ? t->id : it->rel->system->oid;
    struct rights_use *u = use_add(
        z, t == NULL && id >= OID_FIRST_OF_USERS ? ACL_SEQUENCE : ACL_TABLE, id, RIGHT_SELECT);
    bool has_rows = t != NULL && !table_has_view(t);
    u->table = t;
    u->rel = has_rows ? it->rel : NULL;
    u->ncolumns = it->ncols;
    u->columns = ARENA_ARRAY(z->a, struct rights_column, it->ncols + 1);
    for (int i = 0; i < it->ncols; i++) {
        const struct var *v = &z->q->vars[it->vars[i]];
        bool is_hidden = i >= it->ncols - it->nhidden;
        u->columns[i] = (struct rights_column){.attnum = is_hidden  ? 0
                                                         : has_rows ? v->attnum
                                                                    : (uint32_t)i + 1,
                                               .ordinal = v->ordinal,
                                               .var = it->vars[i],
                                               .reads = v->reads};
    }
    return u;
}

void rights_of_locked(struct analyzer *z, const struct rel *rows)
{
    const struct rights *r = z->q->rights;
    for (struct rights_use *u = r != NULL ? r->first : NULL; u != NULL; u = u->next) {
        u->needs |= u->view_rows == rows ? RIGHT_UPDATE : 0;
    }
}

void rights_of_target(struct analyzer *z, const struct nsitem *it, struct dml *d)
{
    struct rights_use *u = rights_of_item(z, it);
    if (u != NULL) {
        u->dml = d;
        u->needs = 0;
    }
}

const struct rights_view *rights_inside(struct analyzer *z, const Sherd__V1__TableDesc *view)
{
    struct rights_view *v = ARENA_NEW(z->a, struct rights_view);
    uint32_t owner = OWNER_OF(z->env->catalog, view);
    v->policy_of = view_of(z).policy_of;
    v->by = view->security_invoker ? z->env->authority : authority_of_owner(owner);
    return v;
}

struct rel *rights_barrier(struct analyzer *z, const Sherd__V1__TableDesc *view, struct rel *rows)
{
    if (!view->security_barrier) {
        return rows;
    }
    struct rel *r = rel_new(z->q, REL_LIMIT, rows);
    r->nvars = rows->nvars;
    r->vars = rows->vars;
    r->is_barrier = true;
    return r;
}

void rights_note_inserted(struct analyzer *z, struct dml *d, const int *ordinals, int n)
{
    if (d->tag == PLAN_INSERT && d->inserted != NULL) {
        return; /* each row of VALUES names the same */
    }
    d->inserted = arena_grow(z->a, d->inserted, sizeof(int) * (size_t)d->ninserted,
                             sizeof(int) * (size_t)(d->ninserted + n + 1));
    for (int i = 0; i < n; i++) {
        d->inserted[d->ninserted++] = ordinals[i];
    }
}

/* ---- what the uses need ---- */

/* ordinal: in the table that is written, which may lie behind the view that is used. */
static void need_column(struct rights_use *u, int ordinal, uint32_t right)
{
    u->needs |= right;
    for (int i = 0; i < u->ncolumns; i++) {
        u->columns[i].needs |= u->columns[i].ordinal == ordinal ? right : 0;
    }
}

static void need_action(struct rights_use *u, enum plan_tag tag, const struct set_item *sets,
                        int nsets)
{
    u->needs |= tag == PLAN_INSERT   ? RIGHT_INSERT
                : tag == PLAN_DELETE ? RIGHT_DELETE
                : tag == PLAN_UPDATE ? RIGHT_UPDATE
                : tag == PLAN_SELECT ? RIGHT_SELECT
                                     : 0;
    for (int i = 0; i < nsets; i++) {
        need_column(u, sets[i].ordinal, RIGHT_UPDATE);
    }
}

static void need_writes(struct rights_use *u)
{
    const struct dml *d = u->dml;
    need_action(u, d->tag, d->sets, d->nsets);
    for (int i = 0; i < d->nactions; i++) {
        need_action(u, d->actions[i].tag, d->actions[i].sets, d->actions[i].nsets);
    }
    for (int i = 0; i < d->ninserted; i++) {
        need_column(u, d->inserted[i], RIGHT_INSERT);
    }
    for (size_t i = 0; d->narbiters > 0 && i < d->arbiters[0]->n_columns; i++) {
        need_column(u, (int)d->arbiters[0]->columns[i]->ordinal, RIGHT_SELECT);
    }
}

static void settle(const struct query *q, struct rights_use *u)
{
    for (int i = 0; i < u->ncolumns; i++) {
        if (q->vars[u->columns[i].var].reads > u->columns[i].reads) {
            u->columns[i].needs |= RIGHT_SELECT;
            u->needs |= RIGHT_SELECT;
        }
    }
    if (u->dml != NULL) {
        need_writes(u);
    } else if (u->rel != NULL && u->rel->lock != LOCK_NONE) {
        u->needs |= RIGHT_UPDATE;
    }
}

static bool views_decide(const struct dml *d)
{
    for (const struct view_target *v = d->view; v != NULL && d->tag != PLAN_INSERT; v = v->below) {
        if (v->query->where_clause != NULL) {
            return true;
        }
    }
    return d->view_checks != NULL;
}

/* A write through a view reads the table only if it reads the view. Where the view's condition
 * decides something, that tells of the rows, and needs SELECT. */
static void follow_view(struct rights_use *u)
{
    for (const struct rights_use *above = u->next; u->dml != NULL && above != NULL;
         above = above->next) {
        if (above->dml == u->dml && !views_decide(u->dml) && (above->needs & RIGHT_SELECT) == 0) {
            u->needs &= ~(uint32_t)RIGHT_SELECT;
        }
    }
}

/* In rounds: what policies read of their own table needs no right, what they read of others does. */
struct status *rights_finish(struct analyzer *z)
{
    struct rights *r = z->q->rights;
    for (struct rights_use *first = r != NULL ? r->first : NULL; first != NULL;) {
        const struct rights_use *last = r->last;
        for (struct rights_use *u = first; u != NULL; u = u->next) {
            settle(z->q, u);
        }
        for (struct rights_use *u = first; u != last->next; u = u->next) {
            follow_view(u);
            if (u->rel != NULL && u->table->row_security) {
                r->has_row_security = true;
                TRY(policies_apply(z, u));
            }
        }
        first = last->next;
    }
    return NULL;
}

struct status *rights_of_copy(struct analyzer *z, const Sherd__V1__TableDesc *t,
                              const int *ordinals, int n)
{
    if (!env_checks_tables(z->env)) {
        return NULL;
    }
    struct actor writer = actor_of(z->env->catalog, z->env->database_id, view_of(z).by);
    if (!z->env->refuses_policies && acl_has_policies(writer, t)) {
        return status_hint(
            status_new(UNSUPPORTED, "COPY FROM not supported with row-level security"),
            "Use INSERT statements instead.");
    }
    struct nsitem *it;
    struct dml *d = ARENA_NEW(z->a, struct dml);
    *d = (struct dml){
        .tag = PLAN_INSERT, .table = t, .old_vars = table_rel(z, t, t->name, &it)->col_vars};
    rights_of_target(z, it, d);
    rights_note_inserted(z, d, ordinals, n);
    rights_of_functions(z);
    return rights_finish(z);
}

/* ---- judging ---- */

static struct status *check_use(struct actor a, const struct rights_use *u)
{
    struct acl_object o = acl_of(a.catalog, a.database, u->kind, u->id);
    if (o.id.kind == 0 && u->table != NULL) { /* dropped since; its past may still be read */
        o = acl_of_table(a.catalog, u->table);
    }
    uint32_t missing = o.id.kind != 0 ? u->needs & ~acl_held(a, &o).rights : 0;
    if (missing == 0) {
        return NULL;
    }
    bool may = u->kind == ACL_TABLE && (missing & ~acl_held_on_column(a, &o, 0).rights) == 0;
    for (int i = 0; may && i < u->ncolumns; i++) {
        uint32_t needs = u->columns[i].needs & missing;
        may = needs == 0 || (needs & ~acl_held_on_column(a, &o, u->columns[i].attnum).rights) == 0;
    }
    return may ? NULL : acl_denied(&o);
}

struct status *rights_check(struct rights *r, const struct catalog *c)
{
    if (r == NULL ||
        (r->passed != 0 && r->passed == catalog_revision(c) && !catalog_is_overlay(r->passed))) {
        return NULL;
    }
    bool hides = false;
    for (const struct rights_use *u = r->first; u != NULL; u = u->next) {
        TRY(check_use(actor_of(c, r->database, u->as.by), u));
        if (u->dml != NULL && !authority_frees(r->by, FREE_TABLES)) {
            struct actor user = actor_of(c, r->database, r->by);
            struct acl_object o = acl_of_table(c, u->dml->table);
            hides |=
                (acl_held(user, &o).rights & RIGHT_SELECT) == 0 || acl_has_policies(user, o.table);
        }
    }
    r->passed = catalog_revision(c);
    r->hides_values = hides;
    return NULL;
}

struct status *rights_check_past(const struct rights *r, const struct catalog *now,
                                 const struct catalog *then)
{
    for (const struct rights_use *u = r != NULL ? r->first : NULL; u != NULL; u = u->next) {
        struct actor is = actor_of(now, r->database, u->as.by);
        struct actor was = actor_of(then, r->database, u->as.by);
        /* Other system relations and sequences are read as they are now. */
        if (u->table != NULL || (u->kind == ACL_TABLE && u->id == CLASS_PG_LARGEOBJECT)) {
            TRY(check_use(was, u));
        }
        /* Within a view, a table can be read without the use of its schema. */
        if (u->table != NULL &&
            !status_consume(acl_need_on(is, ACL_SCHEMA, u->table->schema_id, RIGHT_USAGE))) {
            TRY(acl_need_on(was, ACL_SCHEMA, u->table->schema_id, RIGHT_USAGE));
        }
    }
    return rights_has_same_policies(r, then)
               ? NULL
               : status_sql(DENIED, "42501",
                            "permission denied: other row-level security policies applied then");
}

bool rights_has_same_policies(const struct rights *r, const struct catalog *c)
{
    if (r == NULL || !r->has_row_security) {
        return true;
    }
    for (const struct rights_use *u = r->first; u != NULL; u = u->next) {
        struct actor a = actor_of(c, r->database, u->as.by);
        if (u->rel != NULL && acl_has_policies(a, u->table) != u->has_policies) {
            return false;
        }
        for (size_t i = 0; u->has_policies && i < u->table->n_policies; i++) {
            if (acl_policy_is_for(a, u->table->policies[i]) != u->is_applied[i]) {
                return false;
            }
        }
    }
    return true;
}
