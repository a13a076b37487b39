/*
 * The shell's backslash commands. Those that describe objects are queries on the system catalog, so
 * they say what the server says.
 */
#include "sql.h"

#include "base/mem.h"
#include "base/scoped.h"

#include <string.h>
#include <strings.h>

struct command {
    const char *name;
    const char *argument; /* as shown by \? */
    const char *text;
    bool (*run)(struct shell *sh, const char *argument);
};

/* 'it''s': a string literal; the caller frees. */
static char *literal(const char *s)
{
    struct buf b = {0};
    buf_put_u8(&b, '\'');
    for (; *s != '\0'; s++) {
        if (*s == '\'') {
            buf_put_u8(&b, '\'');
        }
        buf_put_u8(&b, (uint8_t)*s);
    }
    buf_put_cstr(&b, "'");
    size_t len;
    return (char *)buf_take(&b, &len);
}

static bool run_quietly_titled(struct shell *sh, const char *title, const char *sql)
{
    if (!sh->format.is_tuples_only && !sh->format.is_csv && title != NULL) {
        (void)fprintf(sh->out, "%s\n", title);
    }
    return shell_run(sh, sql);
}

/* Relations of the given kinds: 'r','p' and so on. */
static bool list_relations(struct shell *sh, const char *title, const char *kinds)
{
    char *sql = mem_printf(
        "SELECT n.nspname AS \"Schema\", c.relname AS \"Name\", "
        "CASE c.relkind WHEN 'r' THEN 'table' WHEN 'p' THEN 'table' WHEN 'v' THEN 'view' "
        "WHEN 'i' THEN 'index' WHEN 'S' THEN 'sequence' ELSE 'other' END AS \"Type\" "
        "FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace "
        "WHERE c.relkind IN (%s) AND n.nspname <> 'pg_catalog' "
        "AND n.nspname <> 'information_schema' ORDER BY 1, 2",
        kinds);
    bool is_well = run_quietly_titled(sh, title, sql);
    mem_free(sql);
    return is_well;
}

static bool run_dt(struct shell *sh, const char *argument)
{
    (void)argument;
    return list_relations(sh, "List of tables", "'r','p'");
}

static bool run_di(struct shell *sh, const char *argument)
{
    (void)argument;
    return list_relations(sh, "List of indexes", "'i'");
}

static bool run_ds(struct shell *sh, const char *argument)
{
    (void)argument;
    return list_relations(sh, "List of sequences", "'S'");
}

static bool run_dv(struct shell *sh, const char *argument)
{
    (void)argument;
    return list_relations(sh, "List of views", "'v'");
}

/* "schema.name" or "name" as two conditions on the columns given. */
static char *name_condition(const char *argument, const char *schema_column,
                            const char *name_column)
{
    const char *dot = strchr(argument, '.');
    char *name = literal(dot == NULL ? argument : dot + 1);
    char *condition;
    if (dot == NULL) {
        condition = mem_printf("%s = %s", name_column, name);
    } else {
        char *schema = mem_strndup(argument, (size_t)(dot - argument));
        char *quoted = literal(schema);
        condition = mem_printf("%s = %s AND %s = %s", schema_column, quoted, name_column, name);
        mem_free(schema);
        mem_free(quoted);
    }
    mem_free(name);
    return condition;
}

static bool run_d(struct shell *sh, const char *argument)
{
    if (argument[0] == '\0') {
        return list_relations(sh, "List of relations", "'r','p','v','S'");
    }
    char *where = name_condition(argument, "table_schema", "table_name");
    char *title = mem_printf("Columns of \"%s\"", argument);
    char *sql = mem_printf("SELECT column_name AS \"Column\", data_type AS \"Type\", "
                           "is_nullable AS \"Nullable\", column_default AS \"Default\" "
                           "FROM information_schema.columns WHERE %s "
                           "ORDER BY table_schema, ordinal_position",
                           where);
    bool is_well = run_quietly_titled(sh, title, sql);
    mem_free(where);
    mem_free(sql);
    mem_free(title);
    if (is_well) {
        where = name_condition(argument, "schemaname", "tablename");
        sql = mem_printf("SELECT indexname AS \"Index\", indexdef AS \"Definition\" "
                         "FROM pg_catalog.pg_indexes WHERE %s ORDER BY 1",
                         where);
        is_well = run_quietly_titled(sh, "Indexes", sql);
        mem_free(where);
        mem_free(sql);
    }
    return is_well;
}

static bool run_l(struct shell *sh, const char *argument)
{
    (void)argument;
    return run_quietly_titled(sh, "List of databases",
                              "SELECT datname AS \"Name\" FROM pg_catalog.pg_database ORDER BY 1");
}

static bool run_dn(struct shell *sh, const char *argument)
{
    (void)argument;
    return run_quietly_titled(
        sh, "List of schemas",
        "SELECT nspname AS \"Name\" FROM pg_catalog.pg_namespace "
        "WHERE nspname NOT IN ('pg_catalog', 'information_schema') ORDER BY 1");
}

static bool run_du(struct shell *sh, const char *argument)
{
    char *pattern = literal(argument);
    char *sql = mem_printf(
        "SELECT rolname AS \"Role name\", concat_ws(', ', "
        "CASE WHEN rolsuper THEN 'Superuser' END, "
        "CASE WHEN NOT rolinherit THEN 'No inheritance' END, "
        "CASE WHEN rolcreaterole THEN 'Create role' END, "
        "CASE WHEN rolcreatedb THEN 'Create DB' END, "
        "CASE WHEN NOT rolcanlogin THEN 'Cannot login' END, "
        "CASE WHEN rolreplication THEN 'Replication' END, "
        "CASE WHEN rolbypassrls THEN 'Bypass RLS' END, "
        "nullif(rolconnlimit, -1) || ' connections', "
        "'Password valid until ' || rolvaliduntil) AS \"Attributes\", "
        "ARRAY(SELECT pg_catalog.pg_get_userbyid(roleid) FROM pg_catalog.pg_auth_members "
        "WHERE member = r.oid ORDER BY 1) AS \"Member of\" FROM pg_catalog.pg_roles r "
        "WHERE rolname %s translate(replace(%s, '_', '\\_'), '*?', '%%_') ORDER BY 1",
        argument[0] != '\0' ? "ILIKE" : "NOT LIKE", argument[0] != '\0' ? pattern : "'pg_*'");
    bool is_well = run_quietly_titled(sh, "List of roles", sql);
    mem_free(sql);
    mem_free(pattern);
    return is_well;
}

static bool run_q(struct shell *sh, const char *argument)
{
    (void)argument;
    sh->is_quitting = true;
    return true;
}

static bool run_i(struct shell *sh, const char *argument)
{
    if (argument[0] == '\0') {
        (void)fprintf(stderr, "\\i: a file is missing\n");
        return false;
    }
    return shell_include(sh, argument);
}

/* "on", "off" or nothing: the other way. */
static void toggle(bool *value, const char *argument)
{
    if (strcasecmp(argument, "on") == 0) {
        *value = true;
    } else if (strcasecmp(argument, "off") == 0) {
        *value = false;
    } else {
        *value = !*value;
    }
}

static bool say(const struct shell *sh, const char *what, bool value)
{
    if (!sh->is_quiet) {
        printf("%s is %s.\n", what, value ? "on" : "off");
    }
    return true;
}

static bool run_x(struct shell *sh, const char *argument)
{
    toggle(&sh->format.is_expanded, argument);
    return say(sh, "Expanded display", sh->format.is_expanded);
}

static bool run_a(struct shell *sh, const char *argument)
{
    sh->format.is_csv = false;
    toggle(&sh->format.is_unaligned, argument);
    return say(sh, "Unaligned output", sh->format.is_unaligned);
}

static bool run_t(struct shell *sh, const char *argument)
{
    toggle(&sh->format.is_tuples_only, argument);
    return say(sh, "Tuples only", sh->format.is_tuples_only);
}

static bool run_timing(struct shell *sh, const char *argument)
{
    toggle(&sh->is_timing, argument);
    return say(sh, "Timing", sh->is_timing);
}

static bool run_c(struct shell *sh, const char *argument)
{
    const char *database = argument[0] == '\0' ? sh->database : argument;
    if (!shell_connect(sh, database)) {
        sh->failed++;
        return false;
    }
    if (!sh->is_quiet) {
        (void)fprintf(sh->out, "You are now connected to database \"%s\" as user \"%s\".\n",
                      sh->database, sh->user);
    }
    return true;
}

static bool run_conninfo(struct shell *sh, const char *argument)
{
    (void)argument;
    (void)fprintf(sh->out,
                  "You are connected to database \"%s\" as user \"%s\" at %s (server %s).\n",
                  sh->database, sh->user, sherd_endpoint(sh->connection),
                  sherd_server_version(sh->connection));
    return true;
}

static bool run_echo(struct shell *sh, const char *argument)
{
    (void)sh;
    printf("%s\n", argument);
    return true;
}

/* Of "NAME VALUE". */
static const char *name_of(struct arena *a, const char *argument, const char **out_value)
{
    size_t len = strcspn(argument, " ");
    *out_value = argument + len + (argument[len] == ' ');
    return arena_strndup(a, argument, len);
}

static bool run_set(struct shell *sh, const char *argument)
{
    SCOPED_ARENA(a);
    const char *value, *name = name_of(a, argument, &value);
    if (argument[0] != '\0') {
        return variable_set(sh, name, value);
    }
    for (const struct variable *v = sh->variables; v != NULL; v = v->next) {
        printf("%s = '%s'\n", v->name, v->value);
    }
    return true;
}

static bool run_unset(struct shell *sh, const char *argument)
{
    return variable_set(sh, argument, NULL);
}

static bool run_pset(struct shell *sh, const char *argument)
{
    SCOPED_ARENA(a);
    const char *value, *name = name_of(a, argument, &value);
    bool is_csv = strcmp(value, "csv") == 0, is_aligned = strcmp(value, "aligned") == 0;
    if (strcmp(name, "pager") == 0) {
        toggle(&sh->has_pager, value);
        return say(sh, "Pager usage", sh->has_pager);
    }
    if (strcmp(name, "null") == 0) {
        mem_free(sh->null_text);
        sh->null_text = mem_strdup(value);
    } else if (strcmp(name, "format") == 0 &&
               (is_csv || is_aligned || strcmp(value, "unaligned") == 0)) {
        sh->format.is_csv = is_csv;
        sh->format.is_unaligned = !is_aligned;
    } else {
        return shell_complain(
            "\\pset: expected format aligned|unaligned|csv, null TEXT or pager on|off");
    }
    return true;
}

/* pg_dump begins and ends its files with these two, so that no data in them can run a command. */
static bool run_restrict(struct shell *sh, const char *argument)
{
    if (argument[0] == '\0') {
        (void)fprintf(stderr, "\\restrict: a key is missing\n");
        return false;
    }
    sh->restricted = mem_strdup(argument);
    return true;
}

static bool run_unrestrict(struct shell *sh, const char *argument)
{
    if (sh->restricted == NULL || strcmp(sh->restricted, argument) != 0) {
        (void)fprintf(stderr, "\\unrestrict: %s\n",
                      sh->restricted == NULL ? "commands are not restricted" : "wrong key");
        return false;
    }
    mem_free(sh->restricted);
    sh->restricted = NULL;
    return true;
}

static bool run_help(struct shell *sh, const char *argument);

static const struct command commands[] = {
    {"q", "", "end", run_q},
    {"quit", "", "the same", run_q},
    {"?", "", "this list", run_help},
    {"d", "[NAME]", "tables, views and sequences; or columns and indexes of one", run_d},
    {"dt", "", "tables", run_dt},
    {"di", "", "indexes", run_di},
    {"ds", "", "sequences", run_ds},
    {"dv", "", "views", run_dv},
    {"dn", "", "schemas", run_dn},
    {"du", "[PATTERN]", "roles", run_du},
    {"l", "", "databases", run_l},
    {"c", "[DATABASE]", "connect to another database, or reconnect", run_c},
    {"connect", "[DATABASE]", "the same", run_c},
    {"conninfo", "", "show the current connection", run_conninfo},
    {"i", "FILE", "run a file", run_i},
    {"g", "[FILE | |COMMAND]", "send the statement, or the last one again", run_g},
    {"gx", "[FILE | |COMMAND]", "the same, with one line for each column", run_gx},
    {"gset", "[PREFIX]", "the same, and put its one row into variables", run_gset},
    {"watch", "[SECONDS]", "repeat it until Ctrl-C or an error", run_watch},
    {"e", "[FILE]", "edit it, or a file, and run what is saved", run_e},
    {"p", "", "print it", run_p},
    {"r", "", "clear the query buffer", run_r},
    {"copy", "... FROM|TO FILE", "COPY with a file of this machine", run_copy},
    {"o", "[FILE | |COMMAND]", "send results to a file", run_o},
    {"pset", "NAME VALUE", "format aligned|unaligned|csv, null TEXT, pager on|off", run_pset},
    {"x", "[on|off]", "one line for each column", run_x},
    {"a", "[on|off]", "unaligned output", run_a},
    {"t", "[on|off]", "rows only", run_t},
    {"timing", "[on|off]", "show how long statements take", run_timing},
    {"echo", "TEXT", "print a text", run_echo},
    {"set", "[NAME [VALUE]]", "set a variable, such as ON_ERROR_STOP, or list all", run_set},
    {"unset", "NAME", "remove one", run_unset},
    {"restrict", "KEY", "refuse backslash commands up to \\unrestrict KEY", run_restrict},
    {"unrestrict", "KEY", "allow them again", run_unrestrict},
};

static bool run_help(struct shell *sh, const char *argument)
{
    (void)argument;
    for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
        (void)fprintf(sh->out, "  \\%-10s %-18s %s\n", commands[i].name, commands[i].argument,
                      commands[i].text);
    }
    (void)fprintf(sh->out, "Statements end with a semicolon. Ctrl-C cancels, Ctrl-D ends.\n");
    return true;
}

const char *shell_command_name(size_t index)
{
    return index < sizeof(commands) / sizeof(commands[0]) ? commands[index].name : NULL;
}

/* The words up to the end of the line or the next backslash, with a blank between them; those of
 * the value of \set without one. Returns where the input goes on. */
static const char *read_words(const struct shell *sh, const char *s, bool is_set, struct buf *out)
{
    for (int count = 0; *s != '\0' && *s != '\n' && *s != '\\'; count++) {
        if (count == 1 || (count > 1 && !is_set)) {
            buf_put_u8(out, ' ');
        }
        s = argument_word(sh, s, out);
        s += strspn(s, " \t\r");
    }
    return strncmp(s, "\\\\", 2) == 0 ? s + 2 : s;
}

static const char *read_argument(const struct shell *sh, const struct command *c, const char **text,
                                 struct buf *out)
{
    SCOPED_ARENA(a);
    const char *s = *text + strspn(*text, " \t\r");
    size_t line_len = strcspn(s, "\n"), len = line_len;
    while (len > 0 && strchr(BLANKS ";", s[len - 1]) != NULL) {
        len--;
    }
    const char *line = arena_strndup(a, s, len), *end = line + len;
    bool may_pipe = c->run == run_o || c->run == run_g || c->run == run_gx;
    if (c->run == run_copy || (may_pipe && *s == '|')) {
        buf_put(out, s, line_len);
    } else {
        end = read_words(sh, line, c->run == run_set, out);
    }
    *text = *end == '\0' ? s + line_len : s + (end - line);
    bool is_name = *s == '"' && out->len >= 2 && out->data[out->len - 1] == '"';
    out->len -= is_name;
    buf_put_u8(out, 0);
    return (const char *)out->data + is_name;
}

bool shell_command(struct shell *sh, const char **text)
{
    SCOPED_BUF(argument);
    const char *name = *text;
    size_t len = strcspn(name, BLANKS ";\\");
    const struct command *c = NULL;
    for (size_t i = 0; shell_command_name(i) != NULL; i++) {
        bool is_same = commands[i].run == run_copy ? strncasecmp("copy", name, len) == 0
                                                   : strncmp(commands[i].name, name, len) == 0;
        c = is_same && strlen(commands[i].name) == len ? &commands[i] : c;
    }
    int before = sh->failed;
    bool is_well;
    *text += len;
    if (sh->restricted != NULL && (c == NULL || c->run != run_unrestrict)) {
        is_well = shell_complain("backslash commands are restricted: only \\unrestrict is allowed");
    } else if (c == NULL) {
        is_well = shell_complain("invalid command \\%.*s\nTry \\? for help.", (int)len, name);
    } else {
        is_well = c->run(sh, read_argument(sh, c, text, &argument));
    }
    if (!is_well) {
        *text += strcspn(*text, "\n");
        sh->failed += sh->failed == before;
    }
    (void)fflush(sh->out);
    return is_well;
}
