/*
 * Tables that have ordinary descriptors, but that the server treats specially. They are recognized by
 * their names. Code that copies or limits tables asks for a trait, and never compares a name itself.
 */
#ifndef METADATA_SPECIAL_TABLES_H
#define METADATA_SPECIAL_TABLES_H

#include "metadata/catalog.h"

#define REFERENCE_TABLE "spatial_ref_sys"
#define REFERENCE_EXTENSION "postgis"

enum table_trait {
    TRAIT_ROWS_ARE_SCHEMA = 1U << 0U, /* A copy without data takes its rows too. */
    TRAIT_READ_BY_INDEXES = 1U << 1U, /* Index expressions read it, so it is restored first. */
    TRAIT_NAMES_ROLES = 1U << 2U,     /* Its rows have owners and privileges. */
    TRAIT_LARGE_OBJECTS = 1U << 3U,   /* Users know its rows only as large objects. */
    /* The rest say which writes go on while space is short (shard/participant/exempt.h). */
    TRAIT_PRECEDES_DELETES = 1U << 4U, /* A large object is changed here before it is deleted. */
    TRAIT_MIGRATION_STATE = 1U << 5U,  /* "sherd migrate" must be able to update it. */
    TRAIT_MIGRATION_MARK = 1U << 6U,   /* It must be able to insert, too. */
};

/* The traits of a table; 0 for an ordinary one. `extension` is the database's REFERENCE_EXTENSION.
 * It may be NULL, and so may the table's schema. */
unsigned table_traits(const Sherd__V1__TableDesc *t, const Sherd__V1__SchemaDesc *schema,
                      const Sherd__V1__ExtensionDesc *extension);
unsigned catalog_table_traits(const struct catalog *c, const Sherd__V1__TableDesc *t);

#endif
