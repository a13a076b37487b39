/* See switches.h. */
#include "switches.h"

#include "setting_rows.h"

#include "analyze/analyze.h"
#include "session/session_internal.h"

#include <ctype.h>

#define SEPARATORS ", \t\r\n"

enum { NAME_BYTES = 64 };

#define SWITCH_ROW(id, name) {name, "sherd." name},
static const struct {
    const char *name;
    const char *setting; /* It need not exist. */
} rows[] = {SWITCH_ROWS(SWITCH_ROW)};

/* Reads the next name in lower case, and cuts one that is too long between two characters. Returns
 * false at the end of the list. */
static bool next_name(const char **io_list, char out[NAME_BYTES])
{
    const char *name = *io_list + strspn(*io_list, SEPARATORS);
    size_t len = strcspn(name, SEPARATORS);
    size_t kept = 0;
    for (; kept < len && kept + 1 < NAME_BYTES; kept++) {
        out[kept] = (char)tolower((unsigned char)name[kept]);
    }
    while (kept > 0 && ((unsigned char)name[kept] & 0xC0U) == 0x80U) {
        kept--;
    }
    out[kept] = '\0';
    *io_list = name + len;
    return len > 0;
}

static struct switches listed_in(const char *list)
{
    struct switches listed = {0};
    char name[NAME_BYTES];
    while (next_name(&list, name)) {
        for (int i = 0; i < SWITCH_COUNT; i++) {
            listed.is_off[i] |= strcmp(name, rows[i].name) == 0;
        }
    }
    return listed;
}

struct switches switches_of(struct session *s)
{
    struct switches all = listed_in(session_setting(s, DISABLE_SETTING));
    for (int i = 0; i < SWITCH_COUNT; i++) {
        const char *own = rows[i].setting;
        all.is_off[i] |= settings_is_set(s, own) && setting_find(own) != NULL &&
                         strcmp(session_setting(s, own), "off") == 0;
    }
    return all;
}

struct status *switches_check_unprivileged(const char *list, const char *was)
{
    struct switches after = listed_in(list);
    struct switches before = listed_in(was);
    for (int i = 0; i < SWITCH_COUNT; i++) {
        if (after.is_off[i] != before.is_off[i] && setting_needs_superuser(rows[i].setting)) {
            return status_detail(
                status_new(DENIED, "permission denied to set parameter \"" DISABLE_SETTING "\""),
                "Only a superuser may add \"%s\" to the list or remove it.", rows[i].name);
        }
    }
    return NULL;
}

const char *switch_of_setting(const char *setting)
{
    for (int i = 0; i < SWITCH_COUNT; i++) {
        if (strcmp(setting, rows[i].setting) == 0) {
            return rows[i].name;
        }
    }
    return NULL;
}

static const char *nearest_name(const char *name)
{
    const char *nearest = rows[0].name;
    for (int i = 1; i < SWITCH_COUNT; i++) {
        if (name_distance(name, rows[i].name, NAME_BYTES) <
            name_distance(name, nearest, NAME_BYTES)) {
            nearest = rows[i].name;
        }
    }
    return nearest;
}

void switches_warn(struct session *s, const char *list)
{
    char name[NAME_BYTES];
    while (next_name(&list, name)) {
        const char *nearest = nearest_name(name);
        if (strcmp(name, nearest) != 0) {
            struct status *st =
                status_sql(INVALID, "01000", "unrecognized name \"%s\" in parameter \"%s\"", name,
                           DISABLE_SETTING);
            st = status_detail(st, "It has no effect. The other names of the list apply.");
            session_notice(s, status_hint(st, "Perhaps you meant \"%s\".", nearest), "WARNING");
        }
    }
}
