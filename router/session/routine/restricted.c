/* See restricted.h. */
#include "restricted.h"

#include "router/ddl.h"

#include <pg_query/pg_query.pb-c.h>

enum { CURSOR_WITH_HOLD = 0x0020 };

static struct status *refusal(const char *verb, const char *what)
{
    return status_sql(DENIED, "42501", "cannot %s %s within security-restricted operation", verb,
                      what);
}

struct status *restricted_check_statement(const struct parsed *p, int i)
{
    const PgQuery__Node *n = parsed_node(p, i);
    if (parsed_kind(p, i) == STMT_DDL) {
        bool is_set = n->node_case == PG_QUERY__NODE__NODE_CONSTRAINTS_SET_STMT;
        return refusal("execute", is_set ? "SET CONSTRAINTS" : ddl_tag(p, i));
    }
    switch (n != NULL ? (int)n->node_case : 0) {
    case PG_QUERY__NODE__NODE_PREPARE_STMT:
        return refusal("execute", "PREPARE");
    case PG_QUERY__NODE__NODE_DEALLOCATE_STMT:
        return refusal("execute", "DEALLOCATE");
    case PG_QUERY__NODE__NODE_DISCARD_STMT:
        return refusal("execute", "DISCARD");
    case PG_QUERY__NODE__NODE_LISTEN_STMT:
        return refusal("execute", "LISTEN");
    case PG_QUERY__NODE__NODE_UNLISTEN_STMT:
        return refusal("execute", "UNLISTEN");
    case PG_QUERY__NODE__NODE_CLOSE_PORTAL_STMT:
        return refusal("execute", "CLOSE");
    case PG_QUERY__NODE__NODE_DECLARE_CURSOR_STMT:
        return (n->declare_cursor_stmt->options & CURSOR_WITH_HOLD) != 0
                   ? refusal("create", "a cursor WITH HOLD")
                   : NULL;
    default:
        return NULL;
    }
}

struct status *restricted_deferred_trigger(void)
{
    return refusal("fire", "deferred trigger");
}
