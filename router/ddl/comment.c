/* COMMENT ON: which object it is, and its comment, which locks nothing and goes with the object. */
#include "ddl.h"

#include "catalog/extensions/extension_members.h"
#include "catalog/extensions/extension_ties.h"
#include "catalog/names.h"
#include "comment_kinds.h"
#include "ddl/access/access.h"
#include "ddl/large/statements.h"
#include "ddl/publication/publication.h"
#include "ddl/routine/define.h"
#include "ddl/search/search.h"
#include "ddl/table/not_null.h"
#include "ddl/table/statistics.h"
#include "ddl/trigger/event_trigger.h"
#include "ddl/trigger/trigger.h"
#include "ddl/type/collations.h"
#include "ddl/type/type.h"
#include "extension.h"
#include "metadata/key_kinds.h"
#include "router_internal.h"

static struct slice comment_key(struct ddl *d, const Sherd__V1__CommentDesc *c)
{
    SCOPED_BUF(key);
    comment_key_for(&key, d->catalog, c);
    return arena_copy(d->a, buf_slice(&key));
}

/* ---- what is meant ---- */

static const char *kind_name(PgQuery__ObjectType type)
{
    switch (type) {
    case PG_QUERY__OBJECT_TYPE__OBJECT_TABLE:
        return "table";
    case PG_QUERY__OBJECT_TYPE__OBJECT_VIEW:
        return "view";
    case PG_QUERY__OBJECT_TYPE__OBJECT_MATVIEW:
        return "materialized view";
    case PG_QUERY__OBJECT_TYPE__OBJECT_FOREIGN_TABLE:
        return "foreign table";
    case PG_QUERY__OBJECT_TYPE__OBJECT_INDEX:
        return "index";
    case PG_QUERY__OBJECT_TYPE__OBJECT_SEQUENCE:
        return "sequence";
    default:
        return NULL;
    }
}

static struct status *find_relation(struct ddl *d, PgQuery__Node *const *names, size_t n,
                                    struct relation *out)
{
    const char *name = node_str(names[n - 1]), *schema = n > 1 ? node_str(names[n - 2]) : NULL;
    if (schema != NULL && plan_env_find(&d->x->env, slice_str(schema)) == NULL &&
        system_table_find(slice_str(schema), slice_str(name)) == NULL) {
        return status_sql(NOT_FOUND, "3F000", "schema \"%s\" does not exist", schema);
    }
    TRY(open_relation(d, schema, name, ANY_RELATION, NEED_OWNER, out));
    return relation_oid(out) != 0
               ? NULL
               : status_sql(NOT_FOUND, "42P01", "relation \"%s\" does not exist", name);
}

static struct status *relation_of_kind(struct ddl *d, const PgQuery__CommentStmt *s,
                                       struct comment_target *out)
{
    struct relation r;
    const PgQuery__List *l = s->object->list;
    TRY(find_relation(d, l->items, l->n_items, &r));
    const char *is = r.index != NULL      ? "index"
                     : r.sequence != NULL ? "sequence"
                     : r.system != NULL   ? (system_table_kind(r.system) == 'v' ? "view" : "table")
                     : table_is_view(r.table) ? "view"
                                              : "table";
    const char *wanted = kind_name(s->objtype);
    bool is_materialized = r.index == NULL && r.table != NULL && r.table->materialized != 0;
    if (strcmp(is, wanted) != 0 &&
        !(is_materialized && s->objtype == PG_QUERY__OBJECT_TYPE__OBJECT_MATVIEW)) {
        return status_sql(INVALID, "42809", "\"%s\" is not %s %s", relation_name(&r),
                          wanted[0] == 'i' ? "an" : "a", wanted);
    }
    *out = (struct comment_target){CLASS_PG_CLASS, relation_oid(&r), 0};
    return NULL;
}

static struct status *column_of(struct ddl *d, const PgQuery__CommentStmt *s, struct comment_target *out)
{
    struct relation r;
    const PgQuery__List *l = s->object->list;
    if (l->n_items < 2) {
        return status_sql(INVALID, "42601", "column name must be qualified");
    }
    const char *column = node_str(l->items[l->n_items - 1]);
    TRY(find_relation(d, l->items, l->n_items - 1, &r));
    if (r.table == NULL || r.index != NULL) {
        return status_detail(status_sql(INVALID, "42809", "cannot set comment on relation \"%s\"",
                                        relation_name(&r)),
                             "This operation is not supported for %s.",
                             r.index != NULL      ? "indexes"
                             : r.sequence != NULL ? "sequences"
                                                  : "system relations");
    }
    const Sherd__V1__ColumnDesc *c = find_column(r.table, column);
    if (c == NULL || !column_is_visible(r.table, c)) {
        return status_sql(NOT_FOUND, "42703", "column \"%s\" of relation \"%s\" does not exist",
                          column, r.table->name);
    }
    *out = (struct comment_target){CLASS_PG_CLASS, r.table->id, c->attnum};
    return NULL;
}

static struct status *constraint_of(struct ddl *d, const PgQuery__CommentStmt *s,
                                    struct comment_target *out)
{
    const PgQuery__List *l = s->object->list;
    const char *name = node_str(l->items[l->n_items - 1]);
    const Sherd__V1__TableDesc *t;
    TRY(find_table(d, l->n_items > 2 ? node_str(l->items[l->n_items - 3]) : NULL,
                   node_str(l->items[l->n_items - 2]), NEED_OWNER, false, &t));
    *out = (struct comment_target){.class_id = CLASS_PG_CONSTRAINT};
    for (size_t i = 0; i < t->n_constraints; i++) {
        out->id = strcmp(t->constraints[i]->name, name) == 0 ? t->constraints[i]->oid : out->id;
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = t->indexes[i];
        bool is_key = index_is_visible(t, ix) && (ix->primary || ix->constraint);
        out->id = is_key && strcmp(ix->name, name) == 0 ? ix->oid : out->id;
    }
    const Sherd__V1__TriggerDesc *trigger = constraint_trigger_named(t, name);
    out->id = trigger != NULL ? trigger->constraint_oid : out->id;
    const Sherd__V1__ColumnDesc *column = not_null_meant(d, t, name);
    if (column != NULL) {
        *out = (struct comment_target){CLASS_PG_CONSTRAINT, t->id, column->attnum};
    }
    return out->id != 0
               ? NULL
               : status_sql(NOT_FOUND, "42704", "constraint \"%s\" for table \"%s\" does not exist",
                            name, t->name);
}

static struct status *find_object(struct ddl *d, const PgQuery__CommentStmt *s, struct comment_target *out)
{
    const char *name = node_str(s->object);
    bool is_cast = s->objtype == PG_QUERY__OBJECT_TYPE__OBJECT_CAST;
    if (is_cast || object_type_is_routine(s->objtype)) {
        const Sherd__V1__RoutineDesc *r;
        TRY(is_cast ? cast_find_own(d, s->object->list, &r)
                    : routine_find_own(d, s->objtype, s->object->object_with_args, &r));
        *out = (struct comment_target){routine_class(r), r->id, 0};
        return NULL;
    }
    switch (s->objtype) {
    case PG_QUERY__OBJECT_TYPE__OBJECT_TABLE:
    case PG_QUERY__OBJECT_TYPE__OBJECT_VIEW:
    case PG_QUERY__OBJECT_TYPE__OBJECT_INDEX:
    case PG_QUERY__OBJECT_TYPE__OBJECT_SEQUENCE:
    case PG_QUERY__OBJECT_TYPE__OBJECT_MATVIEW:
    case PG_QUERY__OBJECT_TYPE__OBJECT_FOREIGN_TABLE:
        return relation_of_kind(d, s, out);
    case PG_QUERY__OBJECT_TYPE__OBJECT_COLUMN:
        return column_of(d, s, out);
    case PG_QUERY__OBJECT_TYPE__OBJECT_TABCONSTRAINT:
        return constraint_of(d, s, out);
    case PG_QUERY__OBJECT_TYPE__OBJECT_SCHEMA: {
        const Sherd__V1__SchemaDesc *x;
        TRY(open_schema(d, name, NEED_OWNER, &x));
        *out = (struct comment_target){CLASS_PG_NAMESPACE, x->id, 0};
        return NULL;
    }
    case PG_QUERY__OBJECT_TYPE__OBJECT_DATABASE: {
        const Sherd__V1__DatabaseDesc *x;
        struct status *st = open_database(d, name, NEED_OWNER, &x);
        *out = (struct comment_target){CLASS_PG_DATABASE, x != NULL ? x->id : 0, 0};
        if (x == NULL) { /* a dump may have been made under another name */
            env_notice(&d->x->env, st, "WARNING");
            return NULL;
        }
        return st;
    }
    case PG_QUERY__OBJECT_TYPE__OBJECT_ROLE: {
        const Sherd__V1__RoleDesc *x = catalog_role(d->catalog, slice_str(name));
        *out = (struct comment_target){CLASS_PG_AUTHID, x != NULL ? x->oid : 0, 0};
        return x != NULL ? NULL
                         : status_sql(NOT_FOUND, "42704", "role \"%s\" does not exist", name);
    }
    case PG_QUERY__OBJECT_TYPE__OBJECT_TYPE:
    case PG_QUERY__OBJECT_TYPE__OBJECT_DOMAIN: {
        const Sherd__V1__TypeDesc *x;
        TRY(type_ref_find(d, type_ref_node(s->object), NEED_OWNER, &x));
        if (s->object->type_name->n_array_bounds > 0) {
            return status_hint(status_new(UNSUPPORTED, "a comment on an array type is not supported"),
                               "Comment on the element type instead.");
        }
        *out = (struct comment_target){CLASS_PG_TYPE, type_desc_oid(x), 0};
        return NULL;
    }
    case PG_QUERY__OBJECT_TYPE__OBJECT_EVENT_TRIGGER:
        *out = (struct comment_target){.class_id = CLASS_PG_EVENT_TRIGGER};
        return event_trigger_oid(d, node_str(s->object), &out->id);
    case PG_QUERY__OBJECT_TYPE__OBJECT_PUBLICATION: {
        const Sherd__V1__PublicationDesc *x = NULL;
        TRY(publication_owned(d, name, &x));
        *out = (struct comment_target){CLASS_PG_PUBLICATION, x->oid, 0};
        return NULL;
    }
    case PG_QUERY__OBJECT_TYPE__OBJECT_TRIGGER:
        *out = (struct comment_target){.class_id = CLASS_PG_TRIGGER};
        return trigger_oid(d, s->object->list, &out->id);
    case PG_QUERY__OBJECT_TYPE__OBJECT_POLICY:
        *out = (struct comment_target){.class_id = CLASS_PG_POLICY};
        return policy_oid(d, s->object->list, &out->id);
    case PG_QUERY__OBJECT_TYPE__OBJECT_TSCONFIGURATION:
    case PG_QUERY__OBJECT_TYPE__OBJECT_TSDICTIONARY: {
        const Sherd__V1__TypeDesc *x;
        TRY(search_made(d, search_type_of_object(s->objtype), type_ref_node(s->object), NEED_OWNER,
                        &x));
        *out = (struct comment_target){type_desc_class(type_desc_oid(x)), type_desc_oid(x), 0};
        return NULL;
    }
    case PG_QUERY__OBJECT_TYPE__OBJECT_COLLATION: {
        const Sherd__V1__TypeDesc *x;
        TRY(collation_made(d, s->object, NEED_OWNER, &x));
        *out = (struct comment_target){CLASS_PG_COLLATION, type_desc_oid(x), 0};
        return NULL;
    }
    case PG_QUERY__OBJECT_TYPE__OBJECT_DOMCONSTRAINT:
        *out = (struct comment_target){.class_id = CLASS_PG_CONSTRAINT};
        return domain_check_oid(d, s->object->list, &out->id);
    case PG_QUERY__OBJECT_TYPE__OBJECT_EXTENSION:
        *out = (struct comment_target){.class_id = CLASS_PG_EXTENSION};
        return extension_commented(d, s, &out->id);
    default:
        return status_new(UNSUPPORTED, "comments on objects of this kind are not supported");
    }
}

struct status *comment_find_object(struct ddl *d, PgQuery__ObjectType type, PgQuery__Node *name,
                                   struct comment_target *out)
{
    PgQuery__CommentStmt s = PG_QUERY__COMMENT_STMT__INIT;
    s.objtype = type;
    s.object = name;
    return find_object(d, &s, out);
}

void comment_put(struct ddl *d, uint32_t database, uint32_t class_id, uint32_t object_id,
                 const char *text)
{
    SCOPED_BUF(key);
    catalog_comment_key(&key, class_id, object_id, 0);
    Sherd__V1__CommentDesc c = SHERD__V1__COMMENT_DESC__INIT;
    c.database_id = database;
    c.class_id = class_id;
    c.object_id = object_id;
    c.text = (char *)(uintptr_t)text;
    ddl_put(d, arena_copy(d->a, buf_slice(&key)), &c);
}

/* ---- the statement ---- */

struct status *ddl_comment(struct ddl *d, const PgQuery__CommentStmt *s)
{
    d->tag = "COMMENT";
    struct comment_target o = {0};
    if (s->objtype == PG_QUERY__OBJECT_TYPE__OBJECT_LARGEOBJECT) {
        return large_ddl_comment(d, s);
    }
    TRY(comment_find_other(d, s, &o));
    if (o.id == 0) {
        TRY(find_object(d, s, &o));
    }
    if (o.id == 0) {
        return NULL;
    }
    Sherd__V1__CommentDesc c = SHERD__V1__COMMENT_DESC__INIT;
    c.class_id = o.class_id;
    c.object_id = o.id;
    c.sub_id = o.sub;
    c.text = s->comment;
    bool is_shared = o.class_id == CLASS_PG_DATABASE || o.class_id == CLASS_PG_AUTHID ||
                     o.class_id == CLASS_PG_TABLESPACE;
    c.database_id = is_shared ? 0 : d->x->env.database_id;
    if (s->comment != NULL && s->comment[0] != '\0') {
        ddl_put(d, comment_key(d, &c), &c);
    } else if (comment_in(d->catalog, c.database_id, o) != NULL) {
        ddl_delete(d, comment_key(d, &c));
    } else {
        return NULL;
    }
    return ddl_apply(d);
}

/* ---- with their objects ---- */

struct forget {
    struct ddl *d;
    uint32_t sub;
};

static bool forget_one(void *ctx, const Sherd__V1__CommentDesc *c)
{
    struct forget *x = ctx;
    if (x->sub == 0 || x->sub == c->sub_id) {
        ddl_delete(x->d, comment_key(x->d, c));
    }
    return true;
}

void comments_forget(struct ddl *d, uint32_t class_id, uint32_t object_id, uint32_t sub)
{
    struct forget x = {d, sub};
    catalog_each_comment_of(d->catalog, class_id, object_id, forget_one, &x);
    if (sub == 0 && (class_id == CLASS_PG_CLASS || class_id == CLASS_PG_PROC || class_id == CLASS_PG_TRIGGER)) {
        catalog_each_comment_of(d->catalog, CLASS_EXTENSION_TIES, object_id, forget_one, &x);
    }
}

struct forget_members {
    struct ddl *d;
    enum extension extension;
};

static bool forget_member(void *ctx, struct slice key, const void *descriptor)
{
    const struct forget_members *x = ctx;
    if (extension_described_by(descriptor) == x->extension) {
        ddl_delete(x->d, arena_copy(x->d->a, key));
    }
    return true;
}

void comments_forget_extension(struct ddl *d, const Sherd__V1__ExtensionDesc *x)
{
    struct forget_members members = {d, extension_named(x->name)};
    comments_forget(d, CLASS_PG_EXTENSION, x->id, 0);
    if (members.extension != EXTENSION_NONE) {
        catalog_each_in_database(d->catalog, x->database_id, forget_member, &members);
    }
}

void comments_forget_table(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    comments_forget(d, CLASS_PG_CLASS, t->id, 0);
    comments_forget(d, CLASS_PG_CONSTRAINT, t->id, 0);
    comments_forget(d, CLASS_PG_REWRITE, t->id, 0);
    comments_forget(d, CLASS_PLAN_PIN, t->id, 0);
    comments_forget(d, CLASS_PG_TYPE, type_user(USER_ROW, t->id), 0);
    for (size_t i = 0; i < t->n_triggers; i++) {
        trigger_forget_comments(d, t->triggers[i]);
    }
    for (size_t i = 0; i < t->n_statistics; i++) {
        comments_forget(d, CLASS_PG_STATISTIC_EXT, t->statistics[i]->oid, 0);
    }
    for (size_t i = 0; i < t->n_policies; i++) {
        comments_forget(d, CLASS_PG_POLICY, t->policies[i]->oid, 0);
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        comments_forget(d, CLASS_PG_CLASS, t->indexes[i]->oid, 0);
        comments_forget(d, CLASS_PG_CONSTRAINT, t->indexes[i]->oid, 0);
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        comments_forget(d, CLASS_PG_CONSTRAINT, t->constraints[i]->oid, 0);
    }
}
