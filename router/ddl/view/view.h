/* Views as objects of the catalog: their sources and options. Private to ddl/; see analyze/view.h. */
#ifndef ROUTER_DDL_VIEW_H
#define ROUTER_DDL_VIEW_H

#include "ddl/ddl.h"

/* ---- view_sources.c ---- */
/* Gives the view, whose text is set, its sources; nobody changes them until the transaction ends.
 * *out_temporary: one of them is. */
struct status *view_bind(struct ddl *d, Sherd__V1__TableDesc *view,
                         bool *out_temporary) STATUS_MUST_CHECK;
/* A view that names this column or field of the table or type `id`; NULL: none with sources. */
const Sherd__V1__TableDesc *view_naming(struct ddl *d, uint32_t id, uint32_t ordinal);
enum { SOURCE_ITSELF = INT32_MAX, SOURCE_KEY = INT32_MAX - 1 }; /* instead of an ordinal */
/* That is dropped: 2BP01 for `what`, or those views go too. */
struct status *views_drop_naming(struct ddl *d, uint32_t id, uint32_t ordinal, const char *what,
                                 bool cascade) STATUS_MUST_CHECK;
/* Before a column of t is renamed: views from before cluster version 2 that read t get their
 * sources. 0A000 where the cluster is not that far and one may name the column. */
struct status *views_bind_readers(struct ddl *d, const Sherd__V1__TableDesc *t,
                                  const char *column) STATUS_MUST_CHECK;
/* The statement that drops it, materialized or not, with all that reads it. */
const char *view_drop_text(struct ddl *d, const Sherd__V1__TableDesc *view);

/* ---- text.c ---- */
/* In nextval('s') and 't'::regclass the name becomes an oid; other nodes stay as they are. */
struct status *sequence_settle(struct ddl *d, ProtobufCMessage *m) STATUS_MUST_CHECK;

/* ---- view_options.c ---- */
struct status *view_options(struct ddl *d, Sherd__V1__TableDesc *view,
                            const PgQuery__ViewStmt *s) STATUS_MUST_CHECK;
/* ALTER VIEW ... SET (...) and RESET (...). */
struct status *view_alter_options(struct ddl *d, const Sherd__V1__TableDesc *old,
                                  const PgQuery__AlterTableCmd *c) STATUS_MUST_CHECK;

#endif
