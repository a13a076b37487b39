/* See sql/zone/rules.h. */
#include "sql/zone/rules.h"

#include "sql/expr.h"

#include <string.h>

/* clang-format off */
static const uint8_t shipped[] = {
#embed <zones.packed>
};
/* clang-format on */

struct slice zones_shipped(void)
{
    return slice_make(shipped, sizeof(shipped));
}

int func_zone_argument(const struct func_def *f)
{
    static const struct {
        const char *name;
        int nargs;
        int argument;
    } takers[] = {{"timezone", 2, 0},      {"date_trunc", 3, 2},      {"date_add", 3, 2},
                  {"date_subtract", 3, 2}, {"generate_series", 4, 3}, {"make_timestamptz", 7, 6}};
    if (f->routine_id != 0) {
        return ZONE_ARGUMENT_NONE;
    }
    for (size_t i = 0; i < sizeof(takers) / sizeof(*takers); i++) {
        if (f->nargs == takers[i].nargs && f->args[takers[i].argument] == TYPE_TEXT &&
            strcmp(f->name, takers[i].name) == 0) {
            return takers[i].argument;
        }
    }
    bool reads_text = (strcmp(f->name, "to_timestamp") == 0 && f->nargs == 2) ||
                      strcmp(f->name, "pg_timezone_abbrevs") == 0;
    return reads_text ? ZONE_ARGUMENT_ANY : ZONE_ARGUMENT_NONE;
}
