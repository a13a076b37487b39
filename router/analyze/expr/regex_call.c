/* See regex_call.h. */
#include "regex_call.h"

#include "catalog/permitted.h"
#include "collate.h"

#include <ctype.h>

enum { FUNC_ID_TEXTREGEXEQ = 1254 };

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

/* Whether the original rules read the numbered escapes of a constant pattern correctly. In the
 * brackets of a Perl pattern, they end \x after two digits and refuse \u. */
static bool has_unchanged_escapes(struct analyzer *z, struct expr *pattern)
{
    struct slice text = datum_slice(&pattern->value);
    for (size_t i = 0; i + 4 < text.len; i++) {
        const uint8_t *p = text.data + i;
        if (p[0] == '\\' && p[1] == 'x' && isxdigit(p[2]) && isxdigit(p[3]) && isxdigit(p[4])) {
            return false;
        }
    }
    struct expr *args[] = {expr_const(z->a, TYPE_TEXT, datum_bytes(slice_str(""))), pattern};
    struct expr *trial = expr_call(z->a, func_by_id(FUNC_ID_TEXTREGEXEQ), TYPE_BOOL, 2, args);
    struct eval_ctx ctx = {.arena = z->a, .io = z->env->io};
    struct datum matches;
    trial->is_implied = true;
    return !status_consume(expr_compute(z->env, &ctx, trial, &matches));
}

static bool may_differ(struct analyzer *z, enum regex_rules rules, struct expr *pattern,
                       bool has_own_escape)
{
    if (pattern->kind == EXPR_ARRAY) {
        bool may = false;
        for (int i = 0; !may && i < pattern->nargs; i++) {
            may = pattern->args[i]->kind != EXPR_CONST ||
                  may_differ(z, rules, pattern->args[i], false);
        }
        return may;
    }
    if (pattern->kind != EXPR_CONST || pattern->value.is_null) {
        return true;
    }
    struct slice text = datum_slice(&pattern->value);
    if (has_own_escape) {
        return rules == REGEX_RULES_ASCII ||
               (text.len > 0 && memchr(text.data, '[', text.len) != NULL);
    }
    if (!regex_rules_matter(rules, text)) {
        return false;
    }
    if (pattern->type == TYPE_JSONPATH || pattern->type == TYPE_JSONPATH_ARRAY) {
        return memmem(text.data, text.len, "like_regex", strlen("like_regex")) != NULL;
    }
    return rules == REGEX_RULES_ASCII || pattern->type != TYPE_TEXT ||
           !has_unchanged_escapes(z, pattern);
}

void regex_call_prepare(struct analyzer *z, struct expr *e)
{
    if (e->func == NULL || z->env->is_legacy_comparison ||
        func_with_regex_rules(e->func, REGEX_RULES_UNICODE) == e->func) {
        return;
    }
    bool is_path = e->args[0]->type == TYPE_JSONB;
    bool has_own_escape = e->nargs == 3 && strcmp(e->func->name, "substring") == 0;
    /* As in PostgreSQL, like_regex and substring(... SIMILAR ...) use the default collation. */
    uint32_t collation = 0;
    for (int i = 0; i < e->nargs && !is_path && !has_own_escape; i++) {
        collation = collation_stronger(collation, collation_of(z->q, e->args[i]));
    }
    enum regex_rules rules = regex_rules_of(z->env, z->a, collation);
    if (may_differ(z, rules, e->args[1], has_own_escape)) {
        e->func = func_with_regex_rules(e->func, rules);
    }
}
