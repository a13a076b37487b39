/*
 * Publications: which changes of which tables a consumer of the change stream asks for.
 *
 * A publication lies in its DatabaseDesc, with its options and schemas. A table that it names has a
 * PublishedTable in its own descriptor, with the column list and the row filter. Everything here is
 * a question about one catalog snapshot, which for a stream is the catalog as of the commit.
 *
 * Invariant: a statement that changes an answer for a table locks that table against writers and
 * raises its version. So each commit that writes the table lies clearly before or after the change.
 *
 * A descriptor that is passed in need not be the snapshot's own; its ancestors are the snapshot's.
 */
#ifndef ROUTER_CATALOG_PUBLICATION_H
#define ROUTER_CATALOG_PUBLICATION_H

#include "router/env.h"

#define CLASS_PG_PUBLICATION 6104
#define CLASS_PG_PUBLICATION_REL 6106
#define CLASS_PG_PUBLICATION_NAMESPACE 6237

/* The bits of PublicationDesc.actions. */
enum publish_action {
    PUBLISH_INSERT = 1,
    PUBLISH_UPDATE = 2,
    PUBLISH_DELETE = 4,
    PUBLISH_TRUNCATE = 8,
    PUBLISH_ALL = 15,
};

struct publication_list {
    Sherd__V1__PublicationDesc *const *v; /* in order of name */
    size_t n;
};
struct publication_list publications_of(const struct catalog *c, uint32_t database);
/* NULL if there is none. */
const Sherd__V1__PublicationDesc *publication_named(const struct catalog *c, uint32_t database,
                                                    const char *name);
const Sherd__V1__PublicationDesc *publication_with_oid(const struct catalog *c, uint32_t database,
                                                       uint32_t oid);
struct status *publication_missing(const char *name); /* 42704 */

/* The entry by which the publication names the table or the schema; NULL if it does not. */
Sherd__V1__PublishedTable *published_table(const Sherd__V1__TableDesc *t, uint32_t publication);
Sherd__V1__PublishedSchema *published_schema(const Sherd__V1__PublicationDesc *p, uint32_t schema);
Sherd__V1__PublishedTable *published_table_with_oid(const Sherd__V1__TableDesc *t, uint32_t oid);
/* The name of the publication that has the table's entry with this oid. */
const char *publication_name_of(const struct catalog *c, const Sherd__V1__TableDesc *t,
                                uint32_t entry);

/* Views, materialized views, temporary and unlogged tables and those of the system are not. */
bool table_is_publishable(const struct catalog *c, const Sherd__V1__TableDesc *t);

/* How one publication has one table. */
struct publishing {
    const Sherd__V1__TableDesc *as;         /* the table, or the ancestor whose name its rows get */
    const Sherd__V1__PublishedTable *entry; /* of `as`; NULL: all columns */
    const char *filter_sql;                 /* over the columns of `as`; NULL: all rows */
};

/* Whether the publication has the table: by its name, its schema, an ancestor, or FOR ALL TABLES. */
bool publication_has(const struct catalog *c, const Sherd__V1__PublicationDesc *p,
                     const Sherd__V1__TableDesc *t, struct publishing *out);
/* The column is one of how->as. */
bool publishing_has_column(const struct publishing *how, const Sherd__V1__ColumnDesc *column);
/* Whether any publication has the table. */
bool table_is_published(const struct catalog *c, const Sherd__V1__TableDesc *t);

/* Several publications together, as a subscriber names them. */
struct published {
    unsigned actions;               /* enum publish_action; 0: nothing of the table is sent */
    const Sherd__V1__TableDesc *as; /* the table that the messages name */
    int ncolumns;                   /* that are sent, in the order of `as` */
    uint32_t *as_ordinals;          /* of each in `as` */
    uint32_t *ordinals;             /* of each in the table itself */
    /* For INSERT, UPDATE and DELETE: the OR of the row filters, or NULL for all rows. A partition has
     * the column names of its ancestors, so analyze_table_expr() reads it over the table itself. */
    const char *filter_sql[3];
};

/* 42704 if a publication does not exist; 0A000 if their column lists differ. Generated columns are
 * left out, as in PostgreSQL. A TRUNCATE of a partition is not among the actions if `as` is an
 * ancestor, and a partitioned table has actions only where it is published via the root. */
struct status *published_as(const struct catalog *c, const Sherd__V1__TableDesc *t,
                            const char *const *names, int nnames, struct arena *a,
                            struct published *out) STATUS_MUST_CHECK;

/* ---- replica identity ---- */

/* As pg_class.relreplident: 'd' the primary key, 'n' nothing, 'f' the full row, 'i' an index. */
char replica_identity_kind(const Sherd__V1__TableDesc *t);
/* NULL for 'n' and 'f'. Also if the index is gone or deferrable, or one of its columns allows NULL. */
const Sherd__V1__IndexDesc *replica_identity_index(const Sherd__V1__TableDesc *t);
bool replica_identity_has(const Sherd__V1__TableDesc *t, uint32_t ordinal);
/* Whether a subscriber could find the row of an UPDATE or DELETE that is published. 55000 without a
 * replica identity; 42P10 if a row filter or a column list does not fit it. */
struct status *replica_identity_check(const struct catalog *c, const Sherd__V1__TableDesc *t,
                                      enum publish_action action) STATUS_MUST_CHECK;

/* A superuser, or a role with REPLICATION. NULL is a role that is gone. */
bool role_may_replicate(const Sherd__V1__RoleDesc *role);

#endif
