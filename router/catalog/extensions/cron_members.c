/* See cron_members.h. */
#include "cron_members.h"

#include "catalog/acl.h"
#include "catalog/table.h"

#include <strings.h>

static const Sherd__V1__SchemaDesc *schema_of(const struct catalog *c, uint32_t database_id)
{
    return catalog_extension(c, database_id, "pg_cron") != NULL
               ? catalog_schema(c, database_id, slice_str("cron"))
               : NULL;
}

const char *cron_stored_setting(const struct catalog *c, uint32_t database_id, const char *name)
{
    const Sherd__V1__AccessDesc *all =
        catalog_access(c, (struct access_id){ACL_SETTINGS, 0, 0, database_id});
    size_t len = strlen(name);
    for (size_t i = 0; all != NULL && i < all->n_settings; i++) {
        if (strncasecmp(all->settings[i], name, len) == 0 && all->settings[i][len] == '=') {
            return all->settings[i] + len + 1;
        }
    }
    return NULL;
}

struct oldest_extension {
    const struct catalog *catalog;
    const Sherd__V1__DatabaseDesc *database;
    uint64_t rank;
    uint32_t ignored_database_id;
};

static bool see_database(void *ctx, const Sherd__V1__DatabaseDesc *db)
{
    struct oldest_extension *oldest = ctx;
    const Sherd__V1__ExtensionDesc *x = catalog_extension(oldest->catalog, db->id, "pg_cron");
    uint64_t rank = x != NULL ? (uint64_t)x->yields << 32 | x->id : UINT64_MAX;
    if (rank < oldest->rank && db->id != oldest->ignored_database_id) {
        oldest->database = db;
        oldest->rank = rank;
    }
    return true;
}

const Sherd__V1__DatabaseDesc *cron_database_without(const struct catalog *c, uint32_t database_id)
{
    const char *name = cron_stored_setting(c, 0, "cron.database_name");
    if (name != NULL && name[0] != '\0') {
        return catalog_database(c, slice_str(name));
    }
    struct oldest_extension oldest = {
        .catalog = c, .rank = UINT64_MAX, .ignored_database_id = database_id};
    catalog_each_database(c, see_database, &oldest);
    return oldest.database;
}

const Sherd__V1__DatabaseDesc *cron_database(const struct catalog *c)
{
    return cron_database_without(c, 0);
}

static bool is_superuser(const struct catalog *c, uint32_t role)
{
    return role_is_super(catalog_role_by_id(c, role));
}

const Sherd__V1__TableDesc *cron_job_table(const struct catalog *c)
{
    return cron_job_table_in(c, cron_database(c));
}

const Sherd__V1__TableDesc *cron_job_table_in(const struct catalog *c,
                                              const Sherd__V1__DatabaseDesc *db)
{
    const Sherd__V1__SchemaDesc *schema = db != NULL ? schema_of(c, db->id) : NULL;
    const Sherd__V1__TableDesc *t =
        schema != NULL ? catalog_table(c, schema->id, slice_str("job")) : NULL;
    return t != NULL && is_superuser(c, OWNER_OF(c, schema)) && is_superuser(c, OWNER_OF(c, t))
               ? t
               : NULL;
}

const Sherd__V1__ColumnDesc *cron_schedule_column(const struct catalog *c,
                                                  const Sherd__V1__TableDesc *t)
{
    const Sherd__V1__SchemaDesc *schema =
        strcmp(t->name, "job") == 0 ? schema_of(c, t->database_id) : NULL;
    const Sherd__V1__ColumnDesc *column =
        schema != NULL && schema->id == t->schema_id ? table_column(t, "schedule") : NULL;
    return column != NULL && column->type == TYPE_TEXT ? column : NULL;
}
