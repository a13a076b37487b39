/* See regex_call.h. */
#include "regex_call.h"

#include "collate.h"

enum regex_rules regex_rules_of(const struct plan_env *env, struct arena *a, uint32_t collation)
{
    uint32_t oid =
        collation > COLLATION_CONFLICT ? collation & ~EXPR_COLLATE_EXPLICIT : COLLATION_DEFAULT;
    const char *locale = collation_case(a, collation_get(env, a, oid));
    return locale != NULL && strcmp(locale, "C") == 0 ? REGEX_RULES_ASCII : REGEX_RULES_UNICODE;
}

bool regex_rules_matter(enum regex_rules rules, struct slice text)
{
    bool is_ascii = rules == REGEX_RULES_ASCII, has_bracket = false;
    for (size_t i = 0; i + 1 < text.len; i++) {
        uint8_t c = text.data[i], next = text.data[i + 1];
        const char *escapes = is_ascii ? "xuUsSwWmMyY<>0123456789" : has_bracket ? "xuU" : "";
        if ((c == '\\' && strchr(escapes, next) != NULL) ||
            (is_ascii && (c >= 0x80 || (c == '[' && next == ':')))) {
            return true;
        }
        has_bracket |= c == '[';
    }
    return false;
}

void regex_call_prepare(struct analyzer *z, struct expr *e)
{
    if (e->func == NULL || z->env->is_legacy_comparison ||
        func_with_regex_rules(e->func, REGEX_RULES_UNICODE) == e->func) {
        return;
    }
    const struct expr *pattern = e->args[1];
    bool is_path = e->args[0]->type == TYPE_JSONB;
    bool has_own_escape = e->nargs == 3 && strcmp(e->func->name, "substring") == 0;
    /* As in PostgreSQL, like_regex and substring(... SIMILAR ...) use the default collation. */
    uint32_t collation = 0;
    for (int i = 0; i < e->nargs && !is_path && !has_own_escape; i++) {
        collation = collation_stronger(collation, collation_of(z->q, e->args[i]));
    }
    enum regex_rules rules = regex_rules_of(z->env, z->a, collation);
    if (pattern->kind == EXPR_CONST && !pattern->value.is_null) {
        struct slice text = datum_slice(&pattern->value);
        bool may_hide_escapes =
            has_own_escape && (rules == REGEX_RULES_ASCII ||
                               (text.len > 0 && memchr(text.data, '[', text.len) != NULL));
        if ((!may_hide_escapes && !regex_rules_matter(rules, text)) ||
            (is_path && memmem(text.data, text.len, "like_regex", strlen("like_regex")) == NULL)) {
            return;
        }
    }
    e->func = func_with_regex_rules(e->func, rules);
}
