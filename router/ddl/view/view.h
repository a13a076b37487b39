/* Views as objects of the catalog: their sources and options. Private to ddl/; see analyze/view.h. */
#ifndef ROUTER_DDL_VIEW_H
#define ROUTER_DDL_VIEW_H

#include "ddl/ddl.h"
#include "ddl/literals.h"

/* ---- view.c ---- */
/* query_bind() for a view whose text is set. */
struct status *view_bind(struct ddl *d, enum text_origin origin, Sherd__V1__TableDesc *view,
                         bool *out_temporary) STATUS_MUST_CHECK;

/* ---- view_options.c ---- */
struct status *view_options(struct ddl *d, Sherd__V1__TableDesc *view,
                            const PgQuery__ViewStmt *s) STATUS_MUST_CHECK;
/* ALTER VIEW ... SET (...) and RESET (...). */
struct status *view_alter_options(struct ddl *d, const Sherd__V1__TableDesc *old,
                                  const PgQuery__AlterTableCmd *c) STATUS_MUST_CHECK;

#endif
