/* A parser over the tokens of PostgreSQL's scanner. It stands still at the first token that does
 * not fit, which the error then names. docs/operating/backup.md has the grammar. */
#include "command.h"

#include "analyze/analyze.h"
#include "analyze/parse/token.h"

#include "base/scoped.h"

#include <ctype.h>

struct cursor_at {
    struct arena *a;
    const struct slice *token; /* the last one is empty */
    bool is_stuck;
};

static bool accept_word(struct cursor_at *c, const char *word)
{
    bool is = !c->is_stuck && token_is_word(c->token, word);
    c->token += is;
    return is;
}

static void expect(struct cursor_at *c, const char *word)
{
    c->is_stuck = !accept_word(c, word);
}

static int first_letter(const struct cursor_at *c)
{
    return c->is_stuck || c->token->len == 0 ? 0 : c->token->data[0];
}

/* The token without its quotes, or else in lower case. */
static char *take(struct cursor_at *c, bool fits)
{
    int first = first_letter(c);
    size_t quotes = first == '"' || first == '\'', n = 0;
    char *out = arena_zalloc(c->a, c->token->len + 1);
    for (size_t i = quotes; fits && i + quotes < c->token->len; i++) {
        int letter = c->token->data[i];
        fits = quotes ? letter != first || c->token->data[++i] == first : letter != '\'';
        out[n++] = (char)(quotes || letter >= 0x80 ? letter : tolower(letter));
    }
    c->is_stuck = !fits;
    c->token += fits;
    return out;
}

static char *take_name(struct cursor_at *c)
{
    int first = first_letter(c);
    return take(c, isalpha(first) || first == '_' || first == '"' || first >= 0x80);
}

static char *take_string(struct cursor_at *c)
{
    return take(c, first_letter(c) == '\'');
}

static char *take_value(struct cursor_at *c)
{
    return take(c, first_letter(c) == '\'' || isdigit(first_letter(c)));
}

static struct path take_path(struct cursor_at *c, int parts)
{
    struct path p = {.name = take_name(c)};
    while (--parts > 0 && accept_word(c, ".")) {
        p = (struct path){p.schema, p.name, take_name(c)};
    }
    return p;
}

static struct status *take_targets(struct cursor_at *c, struct command *x)
{
    if (accept_word(c, "cluster")) {
        return NULL;
    }
    bool is_table = token_is_word(c->token, "table"), is_restore = x->verb == VERB_RESTORE;
    if (is_restore && accept_word(c, "roles")) {
        x->level = LEVEL_ROLE;
        return NULL;
    }
    bool is_role = is_restore && token_is_word(c->token, "role");
    expect(c, is_role ? "role" : is_table ? "table" : "database");
    x->level = is_role ? LEVEL_ROLE : is_table ? LEVEL_TABLE : LEVEL_DATABASE;
    do {
        struct target t = {.is = take_path(c, is_table ? 2 + is_restore : 1)};
        if (is_restore && !is_role && accept_word(c, "as")) {
            t.as = take_path(c, is_table ? 2 : 1);
        }
        TRY(ARENA_ROOM(c->a, &x->targets));
        x->targets.v[x->targets.n++] = t;
    } while (accept_word(c, ","));
    return NULL;
}

static struct status *take_options(struct cursor_at *c, struct command *x)
{
    expect(c, "(");
    do {
        TRY(ARENA_ROOM(c->a, &x->options));
        x->options.v[x->options.n].name = take_name(c);
        expect(c, "=");
        x->options.v[x->options.n++].value =
            isalpha(first_letter(c)) ? take_name(c) : take_value(c);
    } while (accept_word(c, ","));
    expect(c, ")");
    return NULL;
}

static void take_source(struct cursor_at *c, struct command *x)
{
    if (first_letter(c) == '\'') {
        x->url = take_string(c);
    } else {
        x->archive = take_name(c);
    }
}

static struct status *take_backup(struct cursor_at *c, struct command *x)
{
    if (token_is_word(c->token, "not") && token_is_word(c->token + 1, "needed")) {
        c->token += 2;
        x->is_not_needed = true;
        return NULL;
    }
    if (!token_is_word(c->token, "cluster") && !token_is_word(c->token, "database") &&
        !token_is_word(c->token, "table")) {
        x->archive = take_name(c);
        x->is_full = accept_word(c, "full");
        return NULL;
    }
    TRY(take_targets(c, x));
    expect(c, "to");
    x->url = take_string(c);
    return accept_word(c, "with") ? take_options(c, x) : NULL;
}

/* Two words or none. */
static bool accept_words(struct cursor_at *c, const char *first, const char *second)
{
    bool is = accept_word(c, first);
    if (is) {
        expect(c, second);
    }
    return is;
}

static struct status *take_rest(struct cursor_at *c, struct command *x)
{
    switch (x->verb) {
    case VERB_CREATE:
        x->archive = take_name(c);
        expect(c, "to");
        x->url = take_string(c);
        TRY(accept_word(c, "for") ? take_targets(c, x) : NULL);
        return accept_word(c, "with") ? take_options(c, x) : NULL;
    case VERB_ALTER:
        x->archive = take_name(c);
        if (accept_word(c, "set")) {
            return take_options(c, x);
        }
        x->pauses = token_is_word(c->token, "pause");
        x->resumes = !x->pauses;
        expect(c, x->pauses ? "pause" : "resume");
        return NULL;
    case VERB_DROP:
        x->if_exists = accept_words(c, "if", "exists");
        x->archive = take_name(c);
        x->with_files = accept_words(c, "with", "files");
        return NULL;
    case VERB_VERIFY:
        take_source(c, x);
        x->is_quick = accept_word(c, "quick");
        x->is_trial = !x->is_quick && accept_word(c, "restore");
        return NULL;
    case VERB_BACKUP:
        return take_backup(c, x);
    case VERB_RESTORE:
        break;
    }
    TRY(take_targets(c, x));
    expect(c, "from");
    take_source(c, x);
    x->moment = accept_word(c, "at") ? take_value(c) : NULL;
    return accept_word(c, "with") ? take_options(c, x) : NULL;
}

/* docs/operating/standby.md has this grammar. */
static struct status *take_standby(struct cursor_at *c, struct command *x, const char *verb)
{
    static const char *const tags[] = {"CREATE STANDBY", "ALTER STANDBY", "DROP STANDBY"};
    x->tag = tags[x->verb];
    x->action = x->verb == VERB_ALTER ? take_name(c) : verb;
    x->url = x->verb == VERB_CREATE || first_letter(c) == '\'' ? take_string(c) : NULL;
    return accept_word(c, "with") ? take_options(c, x) : NULL;
}

struct status *command_parse(struct arena *a, const char *text, struct command *out)
{
    static const char *const verbs[][2] = {
        {"create", "CREATE ARCHIVE"}, {"alter", "ALTER ARCHIVE"}, {"drop", "DROP ARCHIVE"},
        {"verify", "VERIFY ARCHIVE"}, {"backup", "BACKUP"},       {"restore", "RESTORE"}};
    struct cursor_at c = {.a = a};
    *out = (struct command){0};
    TRY(parse_tokens(a, text, &c.token));
    while (out->verb < VERB_RESTORE && !token_is_word(c.token, verbs[out->verb][0])) {
        out->verb++;
    }
    out->tag = verbs[out->verb][1];
    expect(&c, verbs[out->verb][0]);
    if (out->verb < VERB_VERIFY && accept_word(&c, "standby")) {
        TRY(take_standby(&c, out, verbs[out->verb][0]));
    } else {
        if (out->verb < VERB_BACKUP) {
            expect(&c, "archive");
        }
        TRY(take_rest(&c, out));
    }
    if (accept_word(&c, ";") && c.token->len > 0) {
        return status_sql(INVALID, "25001", "%s must be the only statement of its query", out->tag);
    }
    if (c.token->len == 0) {
        return c.is_stuck ? status_sql(INVALID, "42601", "syntax error at end of input") : NULL;
    }
    int position = 1;
    for (const uint8_t *at = (const uint8_t *)text; at < c.token->data; at++) {
        position += (*at & 0xC0) != 0x80;
    }
    return status_at(status_sql(INVALID, "42601", "syntax error at or near \"%.*s\"",
                                (int)c.token->len, (const char *)c.token->data),
                     position);
}
