/* The shell's variables, among them psql's special ones. */
#include "sql.h"

#include "base/mem.h"
#include "base/scoped.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

size_t name_length(const char *text)
{
    size_t n = 0;
    while (isalnum((unsigned char)text[n]) || text[n] == '_' || (unsigned char)text[n] >= 0x80) {
        n++;
    }
    return n;
}

enum value_kind { BOOLEAN, NUMBER, WORD, TEXT };

static const struct special {
    const char *name, *initial;
    enum value_kind kind;
    const char *words; /* further values, each between blanks */
    bool is_only_off;
} specials[] = {
    {"AUTOCOMMIT", "on", BOOLEAN, "", false},
    {"COMP_KEYWORD_CASE", "preserve-upper", WORD, " lower upper preserve-lower preserve-upper ",
     false},
    {"ECHO", "none", WORD, " none errors queries all ", false},
    {"ECHO_HIDDEN", "off", BOOLEAN, " noexec ", true},
    {"FETCH_COUNT", "0", NUMBER, "", false},
    {"HIDE_TABLEAM", "off", BOOLEAN, "", false},
    {"HIDE_TOAST_COMPRESSION", "off", BOOLEAN, "", false},
    {"HISTCONTROL", "none", WORD, " none ignorespace ignoredups ignoreboth ", false},
    {"HISTFILE", NULL, TEXT, "", false},
    {"HISTSIZE", "500", NUMBER, "", false},
    {"IGNOREEOF", "0", TEXT, "", false},
    {"ON_ERROR_ROLLBACK", "off", BOOLEAN, " interactive ", false},
    {"ON_ERROR_STOP", "off", BOOLEAN, "", false},
    {"PROMPT1", "%/%R%x%# ", TEXT, "", false},
    {"PROMPT2", "%/%R%x%# ", TEXT, "", false},
    {"PROMPT3", ">> ", TEXT, "", false},
    {"QUIET", "off", BOOLEAN, "", false},
    {"SHOW_ALL_RESULTS", "on", BOOLEAN, "", false},
    {"SHOW_CONTEXT", "errors", WORD, " never errors always ", false},
    {"SINGLELINE", "off", BOOLEAN, "", false},
    {"SINGLESTEP", "off", BOOLEAN, "", true},
    {"VERBOSITY", "default", WORD, " default verbose terse sqlstate ", false},
    {"WATCH_INTERVAL", "2", NUMBER, "", false},
};

static const struct special *find_special(const char *name)
{
    for (size_t i = 0; i < sizeof(specials) / sizeof(specials[0]); i++) {
        if (strcmp(specials[i].name, name) == 0) {
            return &specials[i];
        }
    }
    return NULL;
}

bool variable_is_special(const char *name)
{
    return find_special(name) != NULL;
}

void variables_init(struct shell *sh)
{
    SCOPED_ARENA(a);
    for (size_t i = 0; i < sizeof(specials) / sizeof(specials[0]); i++) {
        variable_store(sh, specials[i].name, specials[i].initial);
    }
    variable_store(sh, "LAST_ERROR_MESSAGE", "");
    variable_store(sh, "LAST_ERROR_SQLSTATE", "00000");
    variable_store(sh, "PIPELINE_COMMAND_COUNT", "0");
    variable_store(sh, "PIPELINE_RESULT_COUNT", "0");
    variable_store(sh, "PIPELINE_SYNC_COUNT", "0");
    variable_store(sh, "VERSION", arena_printf(a, "sherd %s", sherd_version()));
    /* Scripts test these for the features of psql, so they name the release that the shell follows. */
    variable_store(sh, "VERSION_NAME", "18.0");
    variable_store(sh, "VERSION_NUM", "180000");
}

void variables_of_connection(struct shell *sh)
{
    SCOPED_ARENA(a);
    const char *version = sherd_setting(sh->connection, "server_version"), *port;
    variable_store(sh, "HOST", shell_current_host(sh, a, &port));
    variable_store(sh, "PORT", port);
    variable_store(sh, "DBNAME", sh->database);
    variable_store(sh, "USER", sh->user);
    variable_store(sh, "ENCODING", shell_encoding(sh));
    if (version != NULL) {
        char *end;
        long number = strtol(version, &end, 10) * 10000;
        number += *end == '.' ? strtol(end + 1, NULL, 10) : 0;
        variable_store(sh, "SERVER_VERSION_NAME", version);
        variable_store(sh, "SERVER_VERSION_NUM", arena_printf(a, "%ld", number));
    }
}

void variables_of_exit_code(struct shell *sh, int code)
{
    SCOPED_ARENA(a);
    variable_store(sh, "SHELL_ERROR", code != 0 ? "true" : "false");
    variable_store(sh, "SHELL_EXIT_CODE", arena_printf(a, "%d", code));
}

/* Any unambiguous prefix will do. */
static bool parse_bool(const char *value, bool *out)
{
    static const char *const words[] = {"false", "true", "no", "yes", "off", "on", "0", "1"};
    size_t len = strlen(value);
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        if (len > (words[i][0] == 'o' ? 1U : 0U) && strncasecmp(value, words[i], len) == 0) {
            *out = i % 2 == 1;
            return true;
        }
    }
    return false;
}

bool shell_parse_bool(struct shell *sh, const char *name, const char *value, bool *out)
{
    return parse_bool(value, out) ||
           shell_fail(sh, "unrecognized value \"%s\" for \"%s\": Boolean expected", value, name);
}

const char *variable_get(const struct shell *sh, const char *name)
{
    const struct variable *v = sh->variables;
    while (v != NULL && strcmp(v->name, name) != 0) {
        v = v->next;
    }
    return v != NULL ? v->value : NULL;
}

bool variable_is(const struct shell *sh, const char *name, const char *value)
{
    const char *found = variable_get(sh, name);
    return found != NULL && strcasecmp(found, value) == 0;
}

bool variable_is_on(const struct shell *sh, const char *name)
{
    const char *value = variable_get(sh, name);
    bool is_on = false;
    return value != NULL && parse_bool(value, &is_on) && is_on;
}

static bool check_special(struct shell *sh, const struct special *s, const char *value)
{
    SCOPED_ARENA(a);
    bool is_on = true;
    bool is_word =
        strchr(value, ' ') == NULL && strcasestr(s->words, arena_printf(a, " %s ", value)) != NULL;
    char *end;
    (void)strtod(value, &end);
    if (s->kind == NUMBER && (end == value || *end != '\0')) {
        return shell_fail(sh, "invalid value \"%s\" for \"%s\": number expected", value, s->name);
    }
    if (s->kind == WORD && !is_word) {
        return shell_fail(sh, "unrecognized value \"%s\" for \"%s\": use one of%s", value, s->name,
                          s->words);
    }
    if (s->kind == BOOLEAN && !is_word && !shell_parse_bool(sh, s->name, value, &is_on)) {
        return false;
    }
    return !(s->is_only_off && is_on) ||
           shell_refuse(sh, "%s is not supported: use psql on the SQL port", s->name);
}

bool variable_set(struct shell *sh, const char *name, const char *value)
{
    if (name[0] == '\0' || name[name_length(name)] != '\0') {
        return value == NULL || shell_fail(sh, "invalid variable name: \"%s\"", name);
    }
    const struct special *s = find_special(name);
    if (s != NULL && s->kind == BOOLEAN) {
        value = value == NULL ? "off" : *value == '\0' ? "on" : value;
    }
    if (s != NULL && value != NULL && !check_special(sh, s, value)) {
        return false;
    }
    sh->has_error_policy |= strcmp(name, "ON_ERROR_STOP") == 0;
    variable_store(sh, name, s != NULL && value == NULL ? s->initial : value);
    return true;
}

void variable_store(struct shell *sh, const char *name, const char *value)
{
    struct variable **at = &sh->variables;
    while (*at != NULL && strcmp((*at)->name, name) < 0) {
        at = &(*at)->next;
    }
    struct variable *old = *at != NULL && strcmp((*at)->name, name) == 0 ? *at : NULL;
    if (value != NULL) {
        struct variable *v = MEM_NEW(struct variable);
        *v = (struct variable){*at, mem_strdup(name), mem_strdup(value)};
        *at = v;
        at = &v->next;
    }
    if (old != NULL) {
        *at = old->next;
        mem_free(old->name);
        mem_free(old->value);
        mem_free(old);
    }
}

static void put_quoted(struct buf *out, const char *value, char quote, enum trail_bytes trail)
{
    bool is_escaped = false;
    for (const char *s = value; *s != '\0'; s += split_step(trail, s)) {
        is_escaped |= quote == '\'' && *s == '\\';
    }
    buf_printf(out, "%s%c", is_escaped ? " E" : "", quote);
    for (; *value != '\0'; value += split_step(trail, value)) {
        if (*value == quote || (is_escaped && *value == '\\')) {
            buf_put(out, value, 1);
        }
        buf_put(out, value, split_step(trail, value));
    }
    buf_put(out, &quote, 1);
}

size_t variable_expand(const struct shell *sh, const char *text, struct buf *out)
{
    SCOPED_ARENA(a);
    bool is_quoted = text[0] == '\'' || text[0] == '"', is_test = strncmp(text, "{?", 2) == 0;
    const char *name = text + (is_test ? 2 : is_quoted);
    size_t len = name_length(name);
    const char *value = variable_get(sh, arena_strndup(a, name, len));
    if (is_test && len > 0 && name[len] == '}') {
        buf_printf(out, "%s", value != NULL ? "TRUE" : "FALSE");
        return len + 3;
    }
    if (value == NULL || is_test || (is_quoted && name[len] != text[0])) {
        return 0;
    }
    if (is_quoted) {
        put_quoted(out, value, text[0], shell_trail_bytes(sh));
        return len + 2;
    }
    buf_printf(out, "%s", value);
    return len;
}
