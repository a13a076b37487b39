/* See metadata/special_tables.h. */
#include "metadata/special_tables.h"

#include <string.h>

/* The first row that matches applies. */
static const struct special_table {
    const char *schema; /* NULL: that of the extension */
    const char *name;   /* NULL: any */
    unsigned traits;
} tables[] = {
    {NULL, REFERENCE_TABLE, TRAIT_ROWS_ARE_SCHEMA | TRAIT_READ_BY_INDEXES},
    {CATALOG_LARGE_SCHEMA, "objects",
     TRAIT_LARGE_OBJECTS | TRAIT_NAMES_ROLES | TRAIT_PRECEDES_DELETES},
    {CATALOG_LARGE_SCHEMA, NULL, TRAIT_LARGE_OBJECTS},
    {"sherd_migrate", "state", TRAIT_MIGRATION_STATE},
    {"sherd_migrate", "description", TRAIT_MIGRATION_STATE},
    {"sherd_migrate", "mark_out", TRAIT_MIGRATION_MARK},
};

unsigned table_traits(const Sherd__V1__TableDesc *t, const Sherd__V1__SchemaDesc *schema,
                      const Sherd__V1__ExtensionDesc *extension)
{
    for (size_t i = 0; i < sizeof(tables) / sizeof(*tables); i++) {
        const struct special_table *s = &tables[i];
        bool is_in_schema = s->schema != NULL
                                ? schema != NULL && strcmp(schema->name, s->schema) == 0
                                : extension != NULL && extension->schema_id == t->schema_id;
        if (is_in_schema && (s->name == NULL || strcmp(t->name, s->name) == 0)) {
            return s->traits;
        }
    }
    return 0;
}

unsigned catalog_table_traits(const struct catalog *c, const Sherd__V1__TableDesc *t)
{
    return table_traits(t, catalog_schema_by_id(c, t->schema_id),
                        catalog_extension(c, t->database_id, REFERENCE_EXTENSION));
}
