/* COMMENT ON the kinds of object that release 0.5 took no comments on. */
#ifndef ROUTER_DDL_COMMENT_KINDS_H
#define ROUTER_DDL_COMMENT_KINDS_H

#include "ddl.h"

#define CLASS_PG_TABLESPACE 1213

/* What a comment is stored under (catalog_comment_key()). */
struct comment_target {
    uint32_t class_id, id, sub;
};

/* Leaves out->id 0 if the statement is about none of these:
 *   a field of a composite type, a table's row type, or the rule of a view;
 *   a built-in language, access method, tablespace, type, collation, operator class or family, or
 *   text search parser or template.
 * Kinds of which sherd has no objects, such as servers, get the error that the object does not exist. */
struct status *comment_find_other(struct ddl *d, const PgQuery__CommentStmt *s,
                                  struct comment_target *out) STATUS_MUST_CHECK;

#endif
