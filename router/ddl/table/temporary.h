/* Temporary tables, for ddl/ and session/: see temporary.c. */
#ifndef ROUTER_DDL_TEMPORARY_H
#define ROUTER_DDL_TEMPORARY_H

#include "base/fiber.h"
#include "base/status.h"
#include "metadata/catalog.h"
#include "schema/temporary_ids.h"

struct ddl;
struct exec;
struct router;

/* The session's schema for them, made with the first. */
struct status *temporary_schema(struct ddl *d, uint32_t *out) STATUS_MUST_CHECK;
/* The id for a new object in the schema. If that is the session's temporary one, the id may have been used before. */
struct status *allocate_in_schema(struct ddl *d, uint32_t schema_id, enum temporary_kind kind,
                                  uint32_t *out_id) STATUS_MUST_CHECK;
/* The same for a table or a view, whose schema is set. It also gives t its first version. */
struct status *allocate_table(struct ddl *d, Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;
/* Drops a temporary schema with all in it, in the background. Its session must not name it again. */
void temporary_drop(struct router *r, uint32_t schema_id);
/* The temp_node of a schema that a standby has copied, whose session is in the other site. */
#define TEMPORARY_OF_OTHER_SITE UINT64_MAX
/* When a router begins, and after a promotion: those of sessions that are no more. */
void temporary_sweep(struct router *r);

/* Whether the statement, a node of the parser, is about temporary relations of this node alone. It
 * then needs no news of those of other nodes. In doubt, false. */
bool temporary_is_all(const struct exec *x, const void *statement);

/* A foreign key must not outlive the rows that it refers to. */
struct status *temporary_may_refer(struct ddl *d, const Sherd__V1__TableDesc *t,
                                   const Sherd__V1__TableDesc *ref) STATUS_MUST_CHECK;

#endif
