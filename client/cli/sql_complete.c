/*
 * Tab completion. The word before the cursor's decides what is offered: relations, or the columns of
 * the relations that the statement names, and keywords where no name fits. Names are asked of the
 * session each time, so they follow its search path and what its transaction has made.
 */
#include "sql.h"

#include "base/scoped.h"

#include <ctype.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#define SHOWN_MAX 200
#define LINE_COLUMNS 80

#define STATEMENTS                                                                                 \
    "abort alter analyze backup begin close comment commit copy create deallocate declare delete " \
    "discard drop end execute explain fetch grant insert lock merge prepare refresh reindex "      \
    "release reset restore revoke rollback savepoint select set show start table truncate update " \
    "vacuum values verify with"
#define KEYWORDS                                                                                   \
    "add all alter analyze and archive as asc between bigint boolean by cascade case check "       \
    "column concurrently conflict constraint cross database default delete desc distinct domain "  \
    "drop else end except exists extension false foreign from full group having ilike index "      \
    "inner insert integer intersect into is isolation join jsonb key lateral left level like "     \
    "limit materialized not nothing null numeric offset on or order outer over partition "         \
    "password policy primary recursive references rename returning right role savepoint schema "   \
    "select sequence serializable set table temporary text then timestamptz to transaction true "  \
    "type union unique update user using values varchar view when where window with"
#define BEFORE_RELATIONS "from join into update table truncate references copy view \\d \\copy"

#define CLASSES "pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace "
/* $1 is a schema, or empty. */
#define RELATIONS                                                                                  \
    "SELECT quote_ident(relname) FROM " CLASSES                                                    \
    "WHERE relkind IN ('r', 'p', 'v', 'm') AND (quote_ident(nspname) = $1 OR $1 = '' AND nspname " \
    "= ANY (current_schemas(true))) UNION SELECT quote_ident(nspname) || '.' FROM "                \
    "pg_catalog.pg_namespace WHERE $1 = '' ORDER BY 1"
/* $1 has names of relations, one a line. */
#define COLUMNS                                                                                    \
    "SELECT DISTINCT quote_ident(attname) FROM pg_catalog.pg_class c JOIN "                        \
    "pg_catalog.pg_attribute ON attrelid = c.oid WHERE attnum > 0 AND NOT attisdropped AND "       \
    "quote_ident(relname) = ANY (string_to_array($1, chr(10))) ORDER BY 1"
#define DATABASES "SELECT quote_ident(datname) FROM pg_catalog.pg_database ORDER BY 1"

struct completion {
    struct shell *sh;
    struct arena *a;
    const char **words;    /* of the statement, in lower case unless quoted */
    size_t word_count, at; /* at: how many stand before the one that is typed */
    const char *typed;     /* likewise */
    bool is_upper;
    const char *shown[SHOWN_MAX];
    size_t count, common_len; /* of all that match */
};

static void offer(struct completion *c, const char *word)
{
    if (strncmp(word, c->typed, strlen(c->typed)) != 0) {
        return;
    }
    if (c->count < SHOWN_MAX) {
        c->shown[c->count] = arena_strdup(c->a, word);
    }
    size_t n = 0, max = c->count++ == 0 ? strlen(word) : c->common_len;
    while (n < max && word[n] == c->shown[0][n]) {
        n++;
    }
    while (n > 0 && ((unsigned char)word[n] & 0xc0) == 0x80) {
        n--;
    }
    c->common_len = n;
}

static void offer_list(struct completion *c, const char *list)
{
    for (char *rest = arena_strdup(c->a, list); rest != NULL;) {
        offer(c, strsep(&rest, " "));
    }
}

/* If the query fails nothing is offered; the next statement tells what is wrong. The loss of
 * advisory locks is reported only once, so that error is shown. */
static void offer_rows(struct completion *c, const char *sql, const char *parameter)
{
    sherd_result *r = NULL;
    int has_row = 0;
    sherd_error *e = sherd_execute(c->sh->connection, sql, parameter != NULL, &parameter, &r);
    while (e == NULL && (e = sherd_next_row(r, &has_row)) == NULL && has_row) {
        const char *name = sherd_value(r, 0, NULL);
        if (name != NULL && (strncmp(name, "pg_", 3) != 0 || strncmp(c->typed, "pg", 2) == 0)) {
            offer(c, name);
        }
    }
    sherd_result_free(r);
    if (e != NULL && strcmp(sherd_error_sqlstate(e), "57P01") == 0) {
        (void)fputc('\n', stdout);
        shell_error(c->sh, e, NULL, NULL);
    } else {
        sherd_error_free(e);
    }
}

static bool is_among(const struct completion *c, const char *word, const char *list)
{
    return strstr(arena_printf(c->a, " %s ", list), arena_printf(c->a, " %s ", word)) != NULL;
}

/* Of all relations of the statement, or of the one with this name or alias. */
static void offer_columns(struct completion *c, const char *alias)
{
    SCOPED_BUF(names);
    bool has_begun = false;
    for (size_t i = 0; i < c->word_count; i++) {
        size_t next = i + 1 + (i + 1 < c->word_count && strcmp(c->words[i + 1], "as") == 0);
        if (has_begun && (alias == NULL || strcmp(c->words[i], alias) == 0 ||
                          (next < c->word_count && strcmp(c->words[next], alias) == 0))) {
            buf_printf(&names, "%s\n", c->words[i]);
        }
        has_begun = has_begun || is_among(c, c->words[i], BEFORE_RELATIONS " on");
    }
    if (names.len > 0) {
        buf_put_u8(&names, 0);
        offer_rows(c, COLUMNS, (const char *)names.data);
    }
}

static const char *word_before(const struct completion *c, size_t distance)
{
    return c->at >= distance ? c->words[c->at - distance] : "";
}

static void offer_names(struct completion *c)
{
    const char *before = word_before(c, 1);
    if (c->typed[0] == '\\') {
        for (size_t i = 0; shell_command_name(i) != NULL; i++) {
            offer(c, arena_printf(c->a, "\\%s", shell_command_name(i)));
        }
    } else if (is_among(c, before, "\\c \\connect database")) {
        offer_rows(c, DATABASES, NULL);
    } else if (is_among(c, before, BEFORE_RELATIONS)) {
        offer_rows(c, RELATIONS, "");
    } else if (before[0] == '.' && is_among(c, word_before(c, 3), BEFORE_RELATIONS)) {
        offer_rows(c, RELATIONS, word_before(c, 2));
    } else if (before[0] == '.') {
        offer_columns(c, word_before(c, 2));
    } else if (is_among(c, before, KEYWORDS " ( , = < > + - / |")) {
        offer_columns(c, NULL);
    }
}

/* A name, a command, something in quotes, or a single character. */
static size_t word_length(const char *s)
{
    if (*s == '"' || *s == '\'') {
        const char *end = strchr(s + 1, *s);
        return end != NULL ? (size_t)(end - s) + 1 : strlen(s);
    }
    return *s == '\\' || name_length(s) > 0 ? 1 + name_length(s + 1) : 1;
}

static void read_words(struct completion *c, const char *text, const char *cursor)
{
    c->words = ARENA_ARRAY(c->a, const char *, strlen(text) + 1);
    for (const char *s = text + strspn(text, BLANKS); *s != '\0'; s += strspn(s, BLANKS)) {
        size_t len = word_length(s);
        char *word = arena_strndup(c->a, s, len);
        for (size_t i = 0; *s != '"' && i < len; i++) {
            word[i] = (char)tolower((unsigned char)word[i]);
        }
        if (s < cursor && cursor <= s + len &&
            (name_length(s) > 0 || strchr("\\\"'", *s) != NULL)) {
            c->typed = arena_strndup(c->a, word, (size_t)(cursor - s));
            c->is_upper = isupper((unsigned char)*s);
        } else if (s < cursor && *s == ';') {
            c->word_count = c->at = 0;
        } else {
            c->words[c->word_count++] = word;
            c->at += s < cursor;
        }
        s += len;
    }
}

static void show(const struct completion *c)
{
    size_t count = c->count < SHOWN_MAX ? c->count : SHOWN_MAX, width = 0;
    for (size_t i = 0; i < count; i++) {
        width = strlen(c->shown[i]) > width ? strlen(c->shown[i]) : width;
    }
    size_t across = width + 2 < LINE_COLUMNS ? LINE_COLUMNS / (width + 2) : 1;
    for (size_t i = 0; i < count; i++) {
        printf("%s%-*s", i % across == 0 ? "\n" : "  ", (int)width, c->shown[i]);
    }
    if (count < c->count) {
        printf("\n... and %zu more", c->count - count);
    }
    printf("\n");
}

unsigned char shell_complete(EditLine *el, int key)
{
    SCOPED_ARENA(a);
    struct completion c = {.a = a, .typed = ""};
    const LineInfo *line = el_line(el);
    (void)el_get(el, EL_CLIENTDATA, &c.sh);
    const struct buf *begun = &c.sh->source->buffer;
    const char *head = arena_printf(a, "%.*s\n%.*s", (int)begun->len,
                                    begun->len > 0 ? (const char *)begun->data : "",
                                    (int)(line->cursor - line->buffer), line->buffer);
    const char *text =
        arena_printf(a, "%s%.*s", head, (int)(line->lastchar - line->cursor), line->cursor);
    read_words(&c, text, text + strlen(head));
    /* A tab with more input behind it was pasted. */
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    if (poll(&input, 1, 0) > 0) {
        return el_insertstr(el, "\t") == 0 ? CC_REFRESH : CC_ERROR;
    }
    if (c.at > 0 && is_among(&c, c.words[0], "\\i \\o \\e")) {
        return _el_fn_complete(el, key);
    }
    offer_names(&c);
    bool is_keyword = c.count == 0 && word_before(&c, 1)[0] != '.';
    if (is_keyword) {
        offer_list(&c, c.at == 0 ? STATEMENTS : KEYWORDS);
    }
    size_t len = strlen(c.typed);
    if (c.count == 0 || c.common_len < len) {
        return CC_ERROR;
    }
    if (c.count > 1 && c.common_len == len) {
        show(&c);
        return CC_REDISPLAY;
    }
    bool is_whole = c.count == 1 && c.shown[0][c.common_len - 1] != '.';
    char *rest =
        arena_printf(a, "%.*s%s", (int)(c.common_len - len), c.shown[0] + len, is_whole ? " " : "");
    for (char *s = rest; is_keyword && c.is_upper && *s != '\0'; s++) {
        *s = (char)toupper((unsigned char)*s);
    }
    return el_insertstr(el, rest) == 0 ? CC_REFRESH : CC_ERROR;
}
