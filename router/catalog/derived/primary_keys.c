/* See primary_keys.h. */
#include "primary_keys.h"

#include <string.h>

/* The key of a catalog that begins with the column oid is that column. These are the others. */
static const struct {
    const char *relation;
    const char *columns[SYSTEM_KEY_COLUMNS_MAX];
} keys[] = {
    {"pg_aggregate", {"aggfnoid"}},
    {"pg_attribute", {"attrelid", "attnum"}},
    {"pg_auth_members", {"roleid", "member"}},
    {"pg_db_role_setting", {"setdatabase", "setrole"}},
    {"pg_description", {"objoid", "classoid", "objsubid"}},
    {"pg_foreign_table", {"ftrelid"}},
    {"pg_index", {"indexrelid"}},
    {"pg_inherits", {"inhrelid", "inhseqno"}},
    {"pg_init_privs", {"objoid", "classoid", "objsubid"}},
    {"pg_largeobject", {"loid", "pageno"}},
    {"pg_partitioned_table", {"partrelid"}},
    {"pg_range", {"rngtypid"}},
    {"pg_replication_origin", {"roident"}},
    {"pg_seclabel", {"objoid", "classoid", "objsubid", "provider"}},
    {"pg_sequence", {"seqrelid"}},
    {"pg_shdescription", {"objoid", "classoid"}},
    {"pg_shseclabel", {"objoid", "classoid", "provider"}},
    {"pg_statistic", {"starelid", "staattnum", "stainherit"}},
    {"pg_statistic_ext_data", {"stxoid", "stxdinherit"}},
    {"pg_subscription_rel", {"srrelid", "srsubid"}},
    {"pg_ts_config_map", {"mapcfg", "maptokentype", "mapseqno"}},
};

static bool is_among(const char *const columns[SYSTEM_KEY_COLUMNS_MAX], const char *name)
{
    for (int i = 0; i < SYSTEM_KEY_COLUMNS_MAX && columns[i] != nullptr; i++) {
        if (strcmp(columns[i], name) == 0) {
            return true;
        }
    }
    return false;
}

int system_primary_key(const struct system_table *t, int out[SYSTEM_KEY_COLUMNS_MAX])
{
    if (t->source != SYSTEM_SOURCE_REGISTRY || system_table_kind(t) != 'r') {
        return 0;
    }
    if (strcmp(t->cols[0].name, "oid") == 0) {
        out[0] = 0;
        return 1;
    }
    int n = 0;
    for (size_t k = 0; k < sizeof(keys) / sizeof(*keys); k++) {
        for (int i = 0; i < t->ncols && strcmp(keys[k].relation, t->name) == 0; i++) {
            if (is_among(keys[k].columns, t->cols[i].name)) {
                out[n++] = i;
            }
        }
    }
    return n;
}
