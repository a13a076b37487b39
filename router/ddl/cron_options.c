/* See cron_options.h. */
#include "cron_options.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* Appends the option, in place of those that have the same first `same` bytes. */
static void put_option(struct arena *a, Sherd__V1__TableDesc *t, char *option, size_t same)
{
    char **options = ARENA_ARRAY(a, char *, t->n_options + 1);
    size_t count = 0;
    for (size_t i = 0; i < t->n_options; i++) {
        if (strncmp(t->options[i], option, same) != 0) {
            options[count++] = t->options[i];
        }
    }
    options[count++] = option;
    t->options = options;
    t->n_options = count;
}

void cron_note_original(struct arena *a, Sherd__V1__TableDesc *t, const char *name)
{
    char *option = arena_printf(a, CRON_COPIED_FROM "=%s", name);
    put_option(a, t, option, strlen(option) + 1);
}

void cron_note_settled(struct arena *a, Sherd__V1__TableDesc *t, uint32_t database_id)
{
    put_option(a, t, arena_printf(a, CRON_SETTLED_IN "=%" PRIu32, database_id),
               strlen(CRON_SETTLED_IN "="));
}

bool cron_is_settled(const Sherd__V1__TableDesc *t, uint32_t database_id)
{
    size_t len = strlen(CRON_SETTLED_IN "=");
    for (size_t i = 0; i < t->n_options; i++) {
        if (strncmp(t->options[i], CRON_SETTLED_IN "=", len) == 0) {
            return strtoul(t->options[i] + len, nullptr, 10) == database_id;
        }
    }
    return false;
}
