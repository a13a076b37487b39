/* \if, \elif, \else and \endif. The SQL of a skipped branch is scanned like any other, so that a
 * backslash in its strings is no command. It is cut from the query buffer when the branch ends. */
#include "sql.h"

#include "base/mem.h"

struct condition {
    struct condition *outer;
    bool is_active;
    bool is_decided; /* No later branch can be active. */
    bool has_else;
    size_t buffer_len; /* at the start of the branch */
    struct splitter splitter;
};

bool shell_is_active(const struct shell *sh)
{
    return sh->source->condition == NULL || sh->source->condition->is_active;
}

void condition_pop(struct source *s)
{
    struct condition *c = s->condition;
    s->condition = c->outer;
    mem_free(c);
}

static void begin_branch(struct source *s, bool is_true)
{
    struct condition *c = s->condition;
    c->is_active = is_true && !c->is_decided;
    c->is_decided |= is_true;
    c->buffer_len = s->buffer.len;
    c->splitter = s->splitter;
}

static bool end_branch(struct shell *sh, const struct arguments *in, bool is_last)
{
    struct source *s = sh->source;
    const struct condition *c = s->condition;
    if (c == NULL || (c->has_else && !is_last)) {
        return shell_fail(sh, "\\%s: %s", in->name,
                          c == NULL ? "no matching \\if" : "cannot occur after \\else");
    }
    if (!c->is_active && c->buffer_len <= s->buffer.len) { /* Ctrl-C may have emptied the buffer. */
        s->buffer.len = c->buffer_len;
        s->splitter = c->splitter;
    }
    return true;
}

/* As in psql, a value that is no Boolean is reported, counts as false, and does not stop a script. */
static bool evaluate(struct shell *sh, struct arguments *in)
{
    in->is_skipping = sh->source->condition->is_decided;
    const char *value = arguments_joined(in, " ");
    bool is_true = false;
    return !in->is_skipping && shell_parse_bool(sh, "\\if expression", value, &is_true) && is_true;
}

bool run_if(struct shell *sh, struct arguments *in)
{
    struct condition *c = MEM_NEW(struct condition);
    *c = (struct condition){.outer = sh->source->condition, .is_decided = !shell_is_active(sh)};
    sh->source->condition = c;
    begin_branch(sh->source, evaluate(sh, in));
    return true;
}

bool run_elif(struct shell *sh, struct arguments *in)
{
    if (!end_branch(sh, in, false)) {
        return false;
    }
    begin_branch(sh->source, evaluate(sh, in));
    return true;
}

bool run_else(struct shell *sh, struct arguments *in)
{
    if (!end_branch(sh, in, false)) {
        return false;
    }
    sh->source->condition->has_else = true;
    begin_branch(sh->source, true);
    return true;
}

bool run_endif(struct shell *sh, struct arguments *in)
{
    if (!end_branch(sh, in, true)) {
        return false;
    }
    condition_pop(sh->source);
    return true;
}
