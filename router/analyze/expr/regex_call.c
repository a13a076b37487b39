/* See regex_call.h. */
#include "regex_call.h"

#include "collate.h"
#include "sql/text/regex_rules.h"

bool regex_is_ascii(const struct plan_env *env, struct arena *a, uint32_t collation)
{
    uint32_t oid =
        collation > COLLATION_CONFLICT ? collation & ~EXPR_COLLATE_EXPLICIT : COLLATION_DEFAULT;
    const char *locale = collation_case(a, collation_get(env, a, oid));
    return locale != NULL && strcmp(locale, "C") == 0;
}

bool regex_ascii_matters(struct slice text)
{
    for (size_t i = 0; i + 1 < text.len; i++) {
        uint8_t c = text.data[i], next = text.data[i + 1];
        if ((c == '\\' && strchr("xuUsSwWmMyY<>0123456789", next) != NULL) || c >= 0x80 ||
            (c == '[' && next == ':')) {
            return true;
        }
    }
    return false;
}

static bool may_differ(const struct expr *pattern)
{
    if (pattern->kind == EXPR_ARRAY) {
        bool may = false;
        for (int i = 0; !may && i < pattern->nargs; i++) {
            may = pattern->args[i]->kind != EXPR_CONST || may_differ(pattern->args[i]);
        }
        return may;
    }
    if (pattern->kind != EXPR_CONST || pattern->value.is_null) {
        return true;
    }
    struct slice text = datum_slice(&pattern->value);
    bool is_path = pattern->type == TYPE_JSONPATH || pattern->type == TYPE_JSONPATH_ARRAY;
    return regex_ascii_matters(text) &&
           (!is_path || memmem(text.data, text.len, "like_regex", strlen("like_regex")) != NULL);
}

void regex_call_prepare(struct analyzer *z, struct expr *e)
{
    if (!func_runs_pattern(e->func)) {
        return;
    }
    bool is_path = e->args[0]->type == TYPE_JSONB;
    bool has_own_escape = e->nargs == 3 && strcmp(e->func->name, "substring") == 0;
    /* As in PostgreSQL, like_regex and substring(... SIMILAR ...) use the default collation. */
    uint32_t collation = 0;
    for (int i = 0; i < e->nargs && !is_path && !has_own_escape; i++) {
        collation = collation_stronger(collation, collation_of(z->q, e->args[i]));
    }
    if (regex_is_ascii(z->env, z->a, collation) && (has_own_escape || may_differ(e->args[1]))) {
        e->func = func_with_ascii_regex(e->func);
    }
}
