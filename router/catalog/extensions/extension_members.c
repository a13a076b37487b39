/* See extension_members.h. */
#include "extension_members.h"

#include "catalog/acl.h"
#include "catalog/builtin_ids.h"
#include "catalog/names.h"
#include "catalog/objects.h"
#include "reference_systems.h"

/* Each list ends with NULL. */
struct member_names {
    enum extension extension;
    const char *schema; /* that is a member; NULL: they are in the extension's schema */
    const char *objects[6], *routines[8];
    const char *mark;
};

static const struct member_names scripts[] = {
    {EXTENSION_PG_CRON,
     "cron",
     {"job", "jobid_seq", "job_run_details", "runid_seq"},
     {"schedule", "schedule_in_database", "alter_job", "unschedule", "put_job", "check_job",
      "job_cache_invalidate"},
     ""},
    {EXTENSION_POSTGIS,
     NULL,
     {REFERENCE_TABLE, "geometry_columns", "geography_columns", "geometry_dump", "valid_detail"},
     {"addgeometrycolumn", "dropgeometrycolumn", "dropgeometrytable", "updategeometrysrid",
      "find_srid", "st_estimatedextent", "_postgis_ignore_write"},
     SPATIAL_ROUTINE_MARK},
};

bool extension_has_script(const char *name)
{
    for (size_t i = 0; i < sizeof(scripts) / sizeof(scripts[0]); i++) {
        if (strcmp(extension_def(scripts[i].extension)->name, name) == 0) {
            return true;
        }
    }
    return false;
}

struct member_search {
    struct extension_members *all;
    uint32_t schema_id;
    const char *mark;
};

static void add(struct extension_members *all, enum object_class class, uint32_t id, uint32_t part)
{
    if (all->n < EXTENSION_MEMBERS_MAX) {
        all->v[all->n++] = (struct object_ref){class, id, part};
    }
}

static bool see_routine(void *ctx, const Sherd__V1__RoutineDesc *r)
{
    struct member_search *s = ctx;
    if (r->schema_id == s->schema_id && slice_has_prefix(slice_str(r->body), slice_str(s->mark))) {
        add(s->all, OBJECT_ROUTINE, r->id, 0);
    }
    return true;
}

static void add_named(const struct catalog *c, const Sherd__V1__ExtensionDesc *x,
                      const struct member_names *names, struct extension_members *all)
{
    struct member_search s = {all, x->schema_id, names->mark};
    if (names->schema != NULL) {
        const Sherd__V1__SchemaDesc *own =
            catalog_schema(c, x->database_id, slice_str(names->schema));
        if (own == NULL) {
            return;
        }
        s.schema_id = own->id;
        add(all, OBJECT_SCHEMA, own->id, 0);
    }
    for (const char *const *name = names->objects; *name != NULL; name++) {
        const Sherd__V1__TableDesc *t = catalog_table(c, s.schema_id, slice_str(*name));
        const Sherd__V1__SequenceDesc *q = catalog_sequence(c, s.schema_id, slice_str(*name));
        const Sherd__V1__TypeDesc *type = catalog_type(c, s.schema_id, slice_str(*name));
        if (t != NULL || q != NULL) {
            add(all, OBJECT_RELATION, t != NULL ? t->id : (uint32_t)q->id, 0);
        } else if (type != NULL) {
            add(all, OBJECT_TYPE, type->id, type_desc_oid(type));
        }
    }
    for (const char *const *name = names->routines; *name != NULL; name++) {
        catalog_each_routine_named(c, x->database_id, *name, see_routine, &s);
    }
}

struct extension_members extension_members_of(const struct catalog *c, uint32_t database_id,
                                              enum extension e)
{
    struct extension_members all = {0};
    for (size_t i = 0; i < sizeof(scripts) / sizeof(scripts[0]); i++) {
        const Sherd__V1__ExtensionDesc *x =
            scripts[i].extension == e ? catalog_extension(c, database_id, extension_def(e)->name)
                                      : NULL;
        if (x != NULL) {
            all.extension_id = x->id;
            add_named(c, x, &scripts[i], &all);
        }
    }
    return all;
}

bool extension_members_have(const struct extension_members *all, uint32_t id)
{
    for (int i = 0; i < all->n; i++) {
        if (all->v[i].id == id) {
            return true;
        }
    }
    return false;
}

/* The oids of collations and system relations may lie in an extension's range too. */
enum extension extension_described_by(const ProtobufCMessage *m)
{
    if (m->descriptor == &sherd__v1__comment_desc__descriptor) {
        const Sherd__V1__CommentDesc *c = (const Sherd__V1__CommentDesc *)m;
        bool may_be_member = c->class_id != CLASS_PG_COLLATION && c->class_id != CLASS_PG_CLASS;
        return may_be_member ? extension_of(c->object_id) : EXTENSION_NONE;
    }
    if (m->descriptor == &sherd__v1__access_desc__descriptor) {
        const Sherd__V1__AccessDesc *list = (const Sherd__V1__AccessDesc *)m;
        bool may_be_member = list->kind == ACL_FUNCTION || list->kind == ACL_TYPE;
        return may_be_member ? extension_of(list->object_id) : EXTENSION_NONE;
    }
    return EXTENSION_NONE;
}
