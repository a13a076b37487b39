/*
 * Every DROP ends here: lock the tables, find the closure of dependencies, report or refuse it, and
 * remove its members.
 *
 * The closure is complete, with the copies of a column, index or constraint in partitions and child
 * tables, so each member is removed from its own descriptor alone. Members are removed in stages,
 * such that no remaining definition is analyzed after something that it names has gone.
 */
#include "drop_objects.h"

#include "access/access.h"
#include "access/extension_rights.h"
#include "catalog/search_objects.h"
#include "comment_kinds.h"
#include "ddl/access/handles.h"
#include "ddl/table/not_null.h"
#include "ddl/type/dropped_field.h"
#include "extension.h"
#include "extension_guard.h"
#include "metadata/extensions.h"
#include "package/members.h"
#include "partition/inherit.h"
#include "partition/partition.h"
#include "publication/publication.h"
#include "routine/define.h"
#include "search/search.h"
#include "table/colocate.h"
#include "table/constraints.h"
#include "table/statistics.h"
#include "table/ttl.h"
#include "trigger/event_trigger.h"
#include "trigger/trigger.h"
#include "type/collations.h"
#include "type/row_type.h"
#include "type/type.h"

#include "base/scoped.h"
#include "base/turn.h"
#include "catalog/table_set.h"

enum { REPORTED_MAX = 100 };

/* ---- locks ---- */

/* Locks the tables that these objects are or belong to, and the schemas among them. Types and
 * extensions have no locks: the commit fails if somebody has begun to use one since this call. */
static struct status *lock_members(struct ddl *d, const struct closure *c)
{
    for (int i = 0; i < c->n; i++) {
        if (catalog_table_by_id(d->catalog, c->v[i].object.id) != NULL) {
            ddl_compare(d, key_id4(d, "table/", c->v[i].object.id));
        }
    }
    TRY(ddl_apply(d));
    for (int i = 0; i < c->n; i++) {
        struct object_ref o = c->v[i].object;
        TRY(turn_share(d->f));
        if (o.class == OBJECT_SCHEMA) {
            TRY(schema_lock_schema(d->f, d->schema, o.id, d->tag));
        } else if (object_is_whole(o) && catalog_sequence_by_id(d->catalog, o.id) == NULL) {
            type_forget_uses(d, o.id);
        }
    }
    return ddl_apply(d);
}

/* How many of the members can get new dependents unless lock_members() has seen them. */
static int count_lockable(const struct ddl *d, const struct closure *c)
{
    int n = 0;
    for (int i = 0; i < c->n; i++) {
        struct object_ref o = c->v[i].object;
        if (c->v[i].parent < 0) {
            continue;
        }
        n += object_is_whole(o) ? catalog_sequence_by_id(d->catalog, o.id) == NULL
                                : o.id != c->v[0].object.id;
    }
    return n;
}

/* ---- messages ---- */

static int count_reported(const struct closure *c)
{
    int n = 0;
    for (int i = 0; i < c->n; i++) {
        n += c->v[i].needs_cascade;
    }
    return n;
}

static const char *report_lines(struct ddl *d, const struct closure *c, bool is_refusal)
{
    SCOPED_BUF(lines);
    int n = 0;
    for (int i = 0; i < c->n; i++) {
        if (!c->v[i].needs_cascade || ++n > REPORTED_MAX) {
            continue;
        }
        const char *object = object_description(&d->x->env, d->a, c->v[i].object);
        buf_printf(&lines, "%s", n > 1 ? "\n" : "");
        if (is_refusal) {
            buf_printf(&lines, "%s depends on %s", object,
                       object_description(&d->x->env, d->a, c->v[i].reason));
        } else {
            buf_printf(&lines, "drop cascades to %s", object);
        }
    }
    if (n > REPORTED_MAX) {
        buf_printf(&lines, "\nand %d other object%s", n - REPORTED_MAX,
                   n > REPORTED_MAX + 1 ? "s" : "");
    }
    return arena_strndup(d->a, lines.data, lines.len);
}

static struct status *refuse(struct ddl *d, const struct closure *c, int ntargets)
{
    struct status *st =
        ntargets == 1
            ? status_sql(CONSTRAINT, "2BP01", "cannot drop %s because other objects depend on it",
                         object_description(&d->x->env, d->a, c->v[0].object))
            : status_sql(CONSTRAINT, "2BP01",
                         "cannot drop desired object(s) because other objects depend on them");
    st = status_detail(st, "%s", report_lines(d, c, true));
    return status_hint(st, "Use DROP ... CASCADE to drop the dependent objects too.");
}

static void notify_cascade(struct ddl *d, const struct closure *c)
{
    int n = count_reported(c);
    if (n == 0 || d->x->env.fires_no_triggers) { /* The client has not written that statement. */
        return;
    }
    const char *lines = report_lines(d, c, false);
    if (n == 1) {
        ddl_notice(d, "%s", lines);
        return;
    }
    struct status *notice = status_sql(INVALID, "00000", "drop cascades to %d other objects", n);
    env_notice(&d->x->env, status_detail(notice, "%s", lines), "NOTICE");
}

/* ---- parts of tables; t is a private copy ---- */

static struct status *remove_policy(struct ddl *d, Sherd__V1__TableDesc *t, uint32_t oid)
{
    for (size_t i = 0; i < t->n_policies; i++) {
        if (t->policies[i]->oid == oid) {
            policy_remove(d, t, i);
            break;
        }
    }
    return commit_table(d, t);
}

static struct status *remove_default(struct ddl *d, Sherd__V1__TableDesc *t, uint32_t ordinal)
{
    Sherd__V1__ColumnDesc *c = t->columns[ordinal];
    c->sequence_id = 0;
    c->has_default = false;
    c->default_sql = arena_strdup(d->a, "");
    return commit_table(d, t);
}

static struct status *remove_constraint(struct ddl *d, Sherd__V1__TableDesc *t, uint32_t oid)
{
    size_t n = 0;
    for (size_t i = 0; i < t->n_constraints; i++) {
        if (t->constraints[i]->oid != oid) {
            t->constraints[n++] = t->constraints[i];
        }
    }
    t->n_constraints = n;
    comments_forget(d, CLASS_PG_CONSTRAINT, oid, 0);
    TRY(unreference_lost(d, table_now(d, t->id), t));
    return commit_table(d, t);
}

static struct status *remove_index(struct ddl *d, Sherd__V1__TableDesc *t, uint32_t oid)
{
    const Sherd__V1__IndexDesc *ix = index_with_oid(t, oid);
    comments_forget(d, CLASS_PG_CLASS, oid, 0);
    comments_forget(d, CLASS_PG_CONSTRAINT, oid, 0);
    if (ix->primary) {
        return unkey(d, table_now(d, t->id));
    }
    size_t n = 0;
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (t->indexes[i] != ix) {
            t->indexes[n++] = t->indexes[i];
        }
    }
    t->n_indexes = n;
    ddl_delete(d, key_rel_name(d, t->database_id, t->schema_id, ix->name));
    TRY(commit_table(d, t));
    schema_wipe(d->schema, t, ix->index_id, ix->index_id + 1);
    return NULL;
}

static struct status *remove_column(struct ddl *d, Sherd__V1__TableDesc *t, uint32_t ordinal)
{
    Sherd__V1__ColumnDesc *c = t->columns[ordinal];
    if (c->dropped) { /* The table has followed the composite type that it is of. */
        return NULL;
    }
    TRY(row_type_refuse_spelled(d, t->id));
    c->dropped = true;
    not_null_clear(d, c);
    c->has_default = false;
    c->sequence_id = 0;
    comments_forget(d, CLASS_PG_CLASS, t->id, c->attnum);
    comments_forget(d, CLASS_PG_CONSTRAINT, t->id, c->attnum);
    return commit_table(d, t);
}

static struct status *remove_table_part(struct ddl *d, struct object_ref o)
{
    Sherd__V1__TableDesc *t = NULL;
    TRY(copy_table(d, table_now(d, o.id), &t));
    switch (o.class) {
    case OBJECT_POLICY:
        return remove_policy(d, t, o.part);
    case OBJECT_TRIGGER:
        return trigger_remove(d, t, o.part);
    case OBJECT_STATISTICS:
        statistics_remove(d, t, o.part);
        return commit_table(d, t);
    case OBJECT_PUBLISHED:
        published_table_remove(t, o.part);
        return commit_table(d, t);
    case OBJECT_TTL:
        return ttl_remove(d, t);
    case OBJECT_DEFAULT:
        return remove_default(d, t, o.part);
    case OBJECT_CONSTRAINT:
        return remove_constraint(d, t, o.part);
    case OBJECT_COLUMN:
        return remove_column(d, t, o.part);
    default:
        return remove_index(d, t, o.part);
    }
}

static struct status *remove_type_part(struct ddl *d, struct object_ref o)
{
    const Sherd__V1__TypeDesc *t = catalog_type_by_id(d->catalog, o.id);
    if (o.class == OBJECT_COLUMN) {
        return composite_remove_field(d, t, o.part);
    }
    const char *type = qualified(d, t->schema_id, t->name);
    const char *check = constraint_with_oid(t->checks, t->n_checks, o.part)->name;
    return ddl_run_text(
        d, arena_printf(d->a, "ALTER DOMAIN %s DROP CONSTRAINT %s", type, quoted(d, check)));
}

/* ---- tables and views ---- */

/* Takes t out of the lists that the remaining tables keep of their relatives. */
static struct status *unlink_table(struct ddl *d, const Sherd__V1__TableDesc *t,
                                   const struct table_set *all)
{
    if (t->parent_id != 0 && !table_set_has(all, t->parent_id)) {
        TRY(partition_unlist(d, t));
    }
    for (size_t i = 0; i < t->n_inherits; i++) {
        if (!table_set_has(all, t->inherits[i])) {
            TRY(inherit_unlist(d, t->inherits[i], t->id));
        }
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        uint32_t target = t->constraints[i]->ref_table_id;
        if (target != 0 && !table_set_has(all, target)) {
            TRY(unreference(d, target, t));
        }
    }
    /* Even an empty change visits all locks of the transaction. */
    return d->change.txn.n_puts + d->change.txn.n_deletes > 0 ? ddl_apply(d) : NULL;
}

static void delete_table(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    struct slice key = key_id4(d, "table/", t->id);
    ddl_compare(d, key);
    ddl_delete(d, key);
    comments_forget_table(d, t);
    ddl_delete(d, key_rel_name(d, t->database_id, t->schema_id, t->name));
    if (!table_has_view(t)) {
        schema_wipe_table(d->schema, t);
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (index_is_visible(t, t->indexes[i])) {
            ddl_delete(d, key_rel_name(d, t->database_id, t->schema_id, t->indexes[i]->name));
        }
    }
}

static struct status *remove_tables(struct ddl *d, const struct table_set *all)
{
    for (int i = 0; i < all->count; i++) {
        TRY(turn_share(d->f));
        TRY(check_nothing_pending(d, all->tables[i], "DROP TABLE"));
        TRY(colocation_release(d, all->tables[i], all));
        TRY(unlink_table(d, all->tables[i], all));
    }
    for (int i = 0; i < all->count; i++) {
        TRY(turn_share(d->f));
        delete_table(d, all->tables[i]);
    }
    return ddl_apply(d);
}

/* ---- other descriptors ---- */

static void delete_key(struct ddl *d, struct slice key)
{
    ddl_compare(d, key);
    ddl_delete(d, key);
}

static void delete_descriptor(struct ddl *d, const struct plan_env *env, struct object_ref o)
{
    if (o.class == OBJECT_RELATION) {
        ddl_compare(d, key_id8(d, "seq/", o.id));
        sequence_delete(d, catalog_sequence_by_id(env->catalog, o.id));
    } else if (o.class == OBJECT_TYPE) {
        const Sherd__V1__TypeDesc *t = catalog_type_by_id(env->catalog, o.id);
        delete_key(d, key_id4(d, "type/", t->id));
        ddl_delete(d, type_name_key(d, t));
        comments_forget(d, type_desc_class(type_desc_oid(t)), type_desc_oid(t), 0);
        comments_forget(d, CLASS_PG_CLASS, t->id, 0); /* on the fields of a composite type */
        for (size_t i = 0; i < t->n_checks; i++) {
            comments_forget(d, CLASS_PG_CONSTRAINT, t->checks[i]->oid, 0);
        }
    } else if (o.class == OBJECT_ROUTINE) {
        routine_delete(d, catalog_routine_by_id(env->catalog, o.id));
    } else if (o.class == OBJECT_EXTENSION) {
        delete_key(d, extension_key(d, extension_with_id(env, o.id)));
        comments_forget_extension(d, extension_with_id(env, o.id));
        acl_forget_extension(d, extension_with_id(env, o.id));
    } else {
        delete_key(d, key_id4(d, "schema/", o.id));
        ddl_delete(d, key_schema_name(d, env->database_id, schema_name(env->catalog, o.id)));
        comments_forget(d, CLASS_PG_NAMESPACE, o.id, 0);
    }
}

/* ---- stages ---- */

enum stage {
    STAGE_DEFINITIONS,  /* policies, defaults, constraints, TTLs and secondary indexes */
    STAGE_PRIMARY_KEYS, /* their rows move, with the indexes that remain */
    STAGE_TABLES,
    STAGE_FIELDS,
    STAGE_COLUMNS,
    STAGE_DESCRIPTORS, /* sequences, routines, types, extensions and schemas */
    STAGE_COUNT
};

static enum stage stage_of(const struct catalog *c, struct object_ref o)
{
    const Sherd__V1__TableDesc *t = catalog_table_by_id(c, o.id);
    if (o.class == OBJECT_EVENT_TRIGGER) { /* The last stage must be applied as one change. */
        return STAGE_DEFINITIONS;
    }
    if (object_is_whole(o)) {
        return t != NULL ? STAGE_TABLES : STAGE_DESCRIPTORS;
    }
    if (o.class == OBJECT_COLUMN) {
        return t != NULL ? STAGE_COLUMNS : STAGE_FIELDS;
    }
    bool is_index = o.class == OBJECT_INDEX || o.class == OBJECT_KEY;
    return is_index && t->indexes[0]->oid == o.part ? STAGE_PRIMARY_KEYS : STAGE_DEFINITIONS;
}

/* env has the catalog in which the closure was found. */
static struct status *remove_stage(struct ddl *d, const struct plan_env *env,
                                   const struct closure *c, enum stage stage)
{
    struct table_set tables = {0};
    for (int i = 0; i < c->n; i++) {
        struct object_ref o = c->v[i].object;
        if (stage_of(env->catalog, o) != stage) {
            continue;
        }
        TRY(turn_share(d->f));
        TRY(o.class == OBJECT_COLUMN ? field_check_unused(d, o.id, o.part) : NULL);
        if (stage == STAGE_TABLES) {
            table_set_add(&tables, d->a, table_now(d, o.id));
        } else if (o.class == OBJECT_EVENT_TRIGGER) {
            TRY(event_trigger_remove(d, env->database_id, o.id));
        } else if (stage == STAGE_DESCRIPTORS) {
            delete_descriptor(d, env, o);
        } else if (catalog_table_by_id(env->catalog, o.id) == NULL) {
            TRY(remove_type_part(d, o));
        } else if (catalog_table_by_id(d->catalog, o.id) != NULL) {
            TRY(remove_table_part(d, o)); /* A partition may have gone before its column. */
        }
    }
    return tables.count > 0 ? remove_tables(d, &tables) : NULL;
}

static struct status *remove_members(struct ddl *d, const struct plan_env *env,
                                     const struct closure *c)
{
    uint32_t *operators = ARENA_ARRAY(d->a, uint32_t, c->n + 1);
    int noperators = 0;
    for (int i = 0; i < c->n; i++) {
        const Sherd__V1__RoutineDesc *r = catalog_routine_by_id(d->catalog, c->v[i].object.id);
        if (r != NULL && r->operator_desc != NULL) {
            operators[noperators++] = r->id;
        }
    }
    for (enum stage stage = 0; stage < STAGE_COUNT; stage++) {
        TRY(remove_stage(d, env, c, stage));
    }
    TRY(ddl_apply(d));
    return noperators > 0 ? operators_unlink(d, operators, noperators) : NULL;
}

/* Until a table is locked, other transactions can add objects that depend on it. So the closure is
 * computed again after each round of locks, until it stays the same. */
static struct status *find_locked_closure(struct ddl *d, struct plan_env *env,
                                          const struct object_ref *targets, int ntargets,
                                          bool cascade, struct closure *out)
{
    *out = (struct closure){ARENA_ARRAY(d->a, struct closure_member, ntargets + 1), ntargets};
    for (int i = 0; i < ntargets; i++) {
        out->v[i] = (struct closure_member){.object = targets[i], .parent = -1};
    }
    for (int locked = -1; locked != count_lockable(d, out);) {
        locked = count_lockable(d, out);
        TRY(lock_members(d, out));
        env->catalog = d->catalog;
        struct dependency_source source = dependencies_in(env);
        source.changed_extension = extension_being_changed(d);
        TRY(dependency_closure(source, d->a, targets, ntargets, out));
        TRY(members_check_drop(d, out));
        if (!cascade && count_reported(out) > 0) {
            return refuse(d, out, ntargets);
        }
    }
    return NULL;
}

/* Temporary ones do not count, because nothing may keep a session's end from removing them. */
static bool has_search_object(const struct catalog *catalog, const struct closure *c)
{
    for (int i = 0; i < c->n; i++) {
        const Sherd__V1__TypeDesc *t = catalog_type_by_id(catalog, c->v[i].object.id);
        if (t != NULL && search_type_of_desc(t) != 0 &&
            catalog_schema_by_id(catalog, t->schema_id)->temp_node == 0) {
            return true;
        }
    }
    return false;
}

/* An index that takes its text search configuration from a column cannot be rebuilt if a row still
 * names a dropped one. That refuses the statement, which would leave a row that nobody can delete. */
static struct status *remove_and_reindex(struct ddl *d, const struct plan_env *env,
                                         const struct closure *c)
{
    struct catalog *before = catalog_ref(d->catalog);
    struct status *st = remove_members(d, env, c);
    for (int i = 0; st == NULL && i < c->n; i++) {
        if (c->v[i].object.class == OBJECT_SCHEMA) {
            statistics_tell_of_drop(d, before, c->v[i].object.id);
        }
    }
    if (st == NULL && has_search_object(before, c)) {
        st = search_indexes_follow(d, before);
    }
    catalog_unref(before);
    return st;
}

/* The caller goes on with the table or the type of which it drops a part, so that has to stay. */
static struct status *refuse_circle(struct ddl *d, const struct closure *c, struct object_ref part)
{
    for (int i = 0; !object_is_whole(part) && i < c->n; i++) {
        if (c->v[i].object.id != part.id || !object_is_whole(c->v[i].object)) {
            continue;
        }
        const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, part.id);
        struct status *st = status_sql(
            INVALID, "55006",
            "cannot DROP TABLE \"%s\" because it is being used by active queries in this session",
            t != NULL ? t->name : catalog_type_by_id(d->catalog, part.id)->name);
        return status_detail(st, "CASCADE comes back to it by way of %s.",
                             object_description(&d->x->env, d->a, c->v[i].reason));
    }
    return NULL;
}

static bool drops_whole(const struct closure *c, uint32_t table_id)
{
    for (int i = 0; i < c->n; i++) {
        if (c->v[i].object.id == table_id && object_is_whole(c->v[i].object)) {
            return true;
        }
    }
    return false;
}

/* Taking a table out of the buckets of a dropped one rewrites it, so that needs CASCADE. */
static struct status *refuse_colocated(struct ddl *d, const struct closure *c)
{
    for (int i = 0; i < c->n; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, c->v[i].object.id);
        struct table_set guests = t != NULL && object_is_whole(c->v[i].object)
                                      ? colocation_guests(d, t, false)
                                      : (struct table_set){0};
        for (int k = 0; k < guests.count; k++) {
            const char *guest = guests.tables[k]->name;
            if (!drops_whole(c, guests.tables[k]->id)) {
                struct status *st =
                    status_sql(CONSTRAINT, "2BP01",
                               "cannot drop table %s because other objects depend on it", t->name);
                st = status_detail(st, "table %s is co-located with table %s", guest, t->name);
                return status_hint(
                    st,
                    "Drop %s too, or use DROP ... CASCADE to move its rows to shards of its own.",
                    guest);
            }
        }
    }
    return NULL;
}

static struct status *drop(struct ddl *d, const struct object_ref *targets, int ntargets,
                           PgQuery__DropBehavior behavior, bool keeps_target)
{
    struct plan_env env = d->x->env;
    struct closure c;
    TRY(find_locked_closure(d, &env, targets, ntargets,
                            behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE, &c));
    TRY(refuse_circle(d, &c, targets[0]));
    TRY(behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE ? NULL : refuse_colocated(d, &c));
    TRY(keeps_target ? NULL : extension_may_drop(d, &env, &c));
    for (int i = 0; i < c.n; i++) {
        if (c.v[i].parent >= 0) {
            open_dependent(d, c.v[i].object.id);
        }
    }
    notify_cascade(d, &c);
    if (keeps_target) {
        c.v++;
        c.n--;
    }
    TRY(ddl_events_note_dropped(d, &env, &c));
    return remove_and_reindex(d, &env, &c);
}

struct status *drop_objects(struct ddl *d, const struct object_ref *targets, int ntargets,
                            PgQuery__DropBehavior behavior)
{
    return ntargets > 0 ? drop(d, targets, ntargets, behavior, false) : NULL;
}

struct status *drop_dependents(struct ddl *d, struct object_ref target,
                               PgQuery__DropBehavior behavior)
{
    return drop(d, &target, 1, behavior, true);
}

static struct status *drop_known_contents(struct ddl *d, uint32_t database, bool *out_has_any)
{
    struct plan_env env = d->x->env;
    struct schema_list schemas = schemas_of(d->catalog, 0, d->a);
    int room = schemas.n + 1;
    EACH_EXTENSION(x, d->catalog, database)
    {
        room++;
    }
    struct object_ref *targets = ARENA_ARRAY(d->a, struct object_ref, room);
    struct closure c;
    int n = 0;
    env.database_id = database;
    for (int i = 0; i < schemas.n; i++) {
        if (schemas.v[i]->database_id == database) {
            targets[n++] = (struct object_ref){OBJECT_SCHEMA, schemas.v[i]->id, 0};
        }
    }
    EACH_EXTENSION(x, d->catalog, database)
    {
        targets[n++] = (struct object_ref){OBJECT_EXTENSION, x->id, 0};
    }
    *out_has_any = n > 0;
    if (n == 0) {
        return NULL;
    }
    TRY(find_locked_closure(d, &env, targets, n, true, &c));
    return remove_members(d, &env, &c);
}

/* Other sessions may create schemas while it waits for locks. */
struct status *drop_database_contents(struct ddl *d, uint32_t database)
{
    bool has_any = false;
    TRY(drop_known_contents(d, database, &has_any));
    do {
        TRY(meta_refresh(d->f, router_meta(d->router)));
        ddl_refresh_catalog(d);
        TRY(drop_known_contents(d, database, &has_any));
    } while (has_any);
    return NULL;
}
