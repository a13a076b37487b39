/* See command_parse.h. */
#include "command_parse.h"

#include "base/scoped.h"

#include <ctype.h>
#include <stdlib.h>
#include <strings.h>

enum { OPTIONS_MAX = 100 };

/* In the order of enum replication_verb, and then those of physical replication. */
static const char *const first_words[] = {"IDENTIFY_SYSTEM",        "CREATE_REPLICATION_SLOT",
                                          "ALTER_REPLICATION_SLOT", "DROP_REPLICATION_SLOT",
                                          "START_REPLICATION",      "READ_REPLICATION_SLOT",
                                          "TIMELINE_HISTORY",       "BASE_BACKUP",
                                          "UPLOAD_MANIFEST"};

struct parser {
    struct arena *arena;
    const char *at, *end;
};

static bool is_word_byte(char c)
{
    return isalnum((unsigned char)c) || c == '_' || c == '$' || (unsigned char)c >= 0x80;
}

/* Skips blanks, and returns the length of the word that follows. */
static size_t next_word(struct parser *p)
{
    while (p->at < p->end && isspace((unsigned char)*p->at)) {
        p->at++;
    }
    size_t len = 0;
    while (p->at + len < p->end && is_word_byte(p->at[len])) {
        len++;
    }
    return len;
}

static bool take_keyword(struct parser *p, const char *keyword)
{
    size_t len = next_word(p);
    if (len != strlen(keyword) || strncasecmp(p->at, keyword, len) != 0) {
        return false;
    }
    p->at += len;
    return true;
}

static bool take_char(struct parser *p, char c)
{
    if (next_word(p) > 0 || p->at == p->end || *p->at != c) {
        return false;
    }
    p->at++;
    return true;
}

/* NULL if no text in these quotes follows. A doubled quote stands for itself. */
static const char *take_quoted(struct parser *p, char quote)
{
    if (!take_char(p, quote)) {
        return NULL;
    }
    SCOPED_BUF(text);
    buf_reserve(&text, 1);
    for (const char *at = p->at; at < p->end; at++) {
        if (*at == quote && (++at == p->end || *at != quote)) {
            p->at = at;
            return arena_strndup(p->arena, text.data, text.len);
        }
        buf_put_u8(&text, (uint8_t)*at);
    }
    p->at--;
    return NULL;
}

static const char *take_name(struct parser *p)
{
    size_t len = next_word(p);
    if (len == 0) {
        return take_quoted(p, '"');
    }
    char *name = arena_strndup(p->arena, p->at, len);
    for (char *c = name; *c != '\0'; c++) {
        *c = (char)(*c >= 'A' && *c <= 'Z' ? *c - 'A' + 'a' : *c);
    }
    p->at += len;
    return name;
}

static bool take_hex(struct parser *p, uint64_t *io_number)
{
    size_t len = next_word(p);
    char *digits = arena_strndup(p->arena, p->at, len < 9 ? len : 9);
    if (len == 0 || len > 8 || strspn(digits, "0123456789abcdefABCDEF") != len) {
        return false;
    }
    p->at += len;
    *io_number = *io_number << 32 | strtoull(digits, NULL, 16);
    return true;
}

static struct status *syntax_error(struct parser *p)
{
    size_t len = next_word(p);
    if (p->at == p->end) {
        return status_sql(INVALID, "42601", "syntax error at end of input");
    }
    return status_sql(INVALID, "42601", "syntax error at or near \"%s\"",
                      arena_strndup(p->arena, p->at, len > 0 ? len : 1));
}

static struct status *add_option(struct parser *p, struct replication_command *c, const char *name,
                                 const char *value)
{
    if (c->options.n == OPTIONS_MAX) {
        return status_sql(LIMIT, "54000", "a replication command has more than %d options",
                          OPTIONS_MAX);
    }
    TRY(ARENA_ROOM(p->arena, &c->options));
    c->options.v[c->options.n++] = (struct decoder_option){name, value};
    return NULL;
}

/* What follows the opening parenthesis. */
static struct status *parse_options(struct parser *p, struct replication_command *c)
{
    do {
        const char *name = take_name(p);
        if (name == NULL) {
            return syntax_error(p);
        }
        const char *value = take_quoted(p, '\'');
        TRY(add_option(p, c, name, value != NULL ? value : take_name(p)));
    } while (take_char(p, ','));
    return take_char(p, ')') ? NULL : syntax_error(p);
}

static struct status *parse_old_options(struct parser *p, struct replication_command *c)
{
    static const struct {
        const char *keyword;
        struct decoder_option means;
    } old[] = {{"EXPORT_SNAPSHOT", {"snapshot", "export"}},
               {"NOEXPORT_SNAPSHOT", {"snapshot", "nothing"}},
               {"USE_SNAPSHOT", {"snapshot", "use"}},
               {"RESERVE_WAL", {"reserve_wal", NULL}},
               {"TWO_PHASE", {"two_phase", NULL}}};
    for (size_t i = 0; i < sizeof old / sizeof *old;) {
        if (take_keyword(p, old[i].keyword)) {
            TRY(add_option(p, c, old[i].means.name, old[i].means.value));
            i = 0;
        } else {
            i++;
        }
    }
    return NULL;
}

static struct status *parse_create(struct parser *p, struct replication_command *c)
{
    c->is_temporary = take_keyword(p, "TEMPORARY");
    if (take_keyword(p, "PHYSICAL")) {
        return replication_refuse_physical();
    }
    c->plugin = take_keyword(p, "LOGICAL") ? take_name(p) : NULL;
    if (c->plugin == NULL) {
        return syntax_error(p);
    }
    return take_char(p, '(') ? parse_options(p, c) : parse_old_options(p, c);
}

static struct status *parse_start(struct parser *p, struct replication_command *c)
{
    if (!take_keyword(p, "LOGICAL")) {
        return replication_refuse_physical();
    }
    if (!take_hex(p, &c->start) || !take_char(p, '/') || !take_hex(p, &c->start)) {
        return syntax_error(p);
    }
    return take_char(p, '(') ? parse_options(p, c) : NULL;
}

static struct status *parse_arguments(struct parser *p, struct replication_command *c)
{
    if (c->kind == VERB_IDENTIFY) {
        return NULL;
    }
    if (c->kind == VERB_START && !take_keyword(p, "SLOT")) {
        return replication_refuse_physical();
    }
    c->slot = take_name(p);
    if (c->slot == NULL) {
        return syntax_error(p);
    }
    switch (c->kind) {
    case VERB_CREATE:
        return parse_create(p, c);
    case VERB_START:
        return parse_start(p, c);
    case VERB_ALTER:
        return take_char(p, '(') ? parse_options(p, c) : syntax_error(p);
    default:
        c->waits = take_keyword(p, "WAIT");
        return NULL;
    }
}

/* Its index in first_words, or -1. */
static int take_first_word(struct parser *p)
{
    for (int i = 0; i < (int)(sizeof first_words / sizeof *first_words); i++) {
        if (take_keyword(p, first_words[i])) {
            return i;
        }
    }
    return -1;
}

static struct parser parser_of(struct arena *a, struct slice text)
{
    return (struct parser){a, (const char *)text.data, (const char *)text.data + text.len};
}

bool replication_is_command(struct slice text)
{
    struct parser p = parser_of(NULL, text);
    return take_first_word(&p) >= 0;
}

struct status *replication_parse(struct arena *a, struct slice text,
                                 struct replication_command *out)
{
    struct parser p = parser_of(a, text);
    int word = take_first_word(&p);
    if (word < 0 || word > VERB_START) {
        return word < 0 ? syntax_error(&p) : replication_refuse_physical();
    }
    *out =
        (struct replication_command){.kind = (enum replication_verb)word, .tag = first_words[word]};
    TRY(parse_arguments(&p, out));
    take_char(&p, ';');
    return next_word(&p) == 0 && p.at == p.end ? NULL : syntax_error(&p);
}

struct status *replication_refuse_physical(void)
{
    return status_hint(status_new(UNSUPPORTED, "physical replication is not supported"),
                       "Use logical replication, on a connection with replication=database. For "
                       "backups, use BACKUP.");
}
