/* Finds the function that produces the rows of a system relation. */
#include "system_fill.h"

#include "base/check.h"
#include "check/check.h"
#include "cron/cron.h"
#include "diff/diff.h"
#include "large/catalogs.h"
#include "session/observe/statement_facts.h"
#include "subscription/subscription.h"
#include "system_events.h"
#include "system_internal.h"

FILL(nothing)
{
    (void)f;
    (void)x;
    (void)rows;
    return NULL;
}

FILL(all_descriptions)
{
    TRY(system_fill_pg_description(f, x, rows));
    return system_fill_large_descriptions(f, x, rows);
}

struct status *system_fill(struct fiber *f, struct exec *x, struct system_rows *rows)
{
    /* In the order of the registry in catalog/system.c. */
    static struct status *(*const fills[])(struct fiber *, struct exec *, struct system_rows *) = {
#define ROW(schema, name, oid, kind, fill, ...) system_fill_##fill,
        SYSTEM_TABLES(ROW)
#undef ROW
    };
    const struct system_table *t = system_rows_table(rows);
    switch (t->source) {
    case SYSTEM_SOURCE_SEQUENCE:
        return system_fill_sequence(f, x, rows);
    case SYSTEM_SOURCE_KEYWORDS:
        return system_fill_keywords(f, x, rows);
    case SYSTEM_SOURCE_EMPTY:
        return NULL;
    case SYSTEM_SOURCE_RECENT:
        return system_fill_recent_statements(f, x, rows);
    case SYSTEM_SOURCE_FACTS:
        return system_fill_statement_facts(f, x, rows);
    case SYSTEM_SOURCE_CHECK:
        return strcmp(t->name, "sherd_check") == 0 ? system_fill_check(f, x, rows)
                                                   : system_fill_refused_definitions(f, x, rows);
    case SYSTEM_SOURCE_CHANGES:
        return system_fill_changes(f, x, rows);
    case SYSTEM_SOURCE_OBJECTS:
        return system_fill_schema_changes(f, x, rows);
    case SYSTEM_SOURCE_COMMANDS:
        return system_fill_ddl_commands(f, x, rows);
    case SYSTEM_SOURCE_DROPPED:
        return system_fill_dropped_objects(f, x, rows);
    case SYSTEM_SOURCE_REGISTRY:
        break;
    }
    size_t index = (size_t)(t - system_table_at(0));
    ASSERT(index < sizeof(fills) / sizeof(fills[0]));
    return fills[index](f, x, rows);
}
