/*
 * Types by name: as pg_type has them, and as people write them in a statement or in a text that is
 * cast to regtype ("double precision", "varchar(20)[]", "\"pg_catalog\".\"int4\"").
 */
#include "sql/types.h"

#include "sql/extension.h"
#include "value.h"

static const struct {
    const char *name;
    type_oid oid;
} aliases[] = {
    {"int", TYPE_INT4},
    {"integer", TYPE_INT4},
    {"smallint", TYPE_INT2},
    {"bigint", TYPE_INT8},
    {"real", TYPE_FLOAT4},
    {"float", TYPE_FLOAT8},
    {"double precision", TYPE_FLOAT8},
    {"decimal", TYPE_NUMERIC},
    {"dec", TYPE_NUMERIC},
    {"boolean", TYPE_BOOL},
    {"character", TYPE_BPCHAR},
    {"nchar", TYPE_BPCHAR},
    {"national character", TYPE_BPCHAR},
    {"character varying", TYPE_VARCHAR},
    {"char varying", TYPE_VARCHAR},
    {"national character varying", TYPE_VARCHAR},
    {"bit varying", TYPE_VARBIT},
    {"time without time zone", TYPE_TIME},
    {"time with time zone", TYPE_TIMETZ},
    {"timestamp without time zone", TYPE_TIMESTAMP},
    {"timestamp with time zone", TYPE_TIMESTAMPTZ},
};

static const struct type_info *by_typname(struct slice name)
{
    const struct type_info *all[UINT8_MAX];
    size_t n = type_all(all, UINT8_MAX);
    for (size_t i = 0; i < n; i++) {
        if (slice_eq(name, slice_str(all[i]->name)) &&
            extension_of(all[i]->oid) == EXTENSION_NONE) {
            return all[i];
        }
    }
    return NULL;
}

static const struct type_info *by_alias(struct slice name)
{
    for (size_t i = 0; i < sizeof aliases / sizeof *aliases; i++) {
        if (slice_eq(name, slice_str(aliases[i].name))) {
            return type_find(aliases[i].oid);
        }
    }
    return NULL;
}

const struct type_info *type_find_name(struct slice name)
{
    const struct type_info *t = by_typname(name);
    return t != NULL ? t : by_alias(name);
}

/* ---- as it is written ---- */

struct name_text {
    const uint8_t *p, *end;
    char words[128]; /* those that are not quoted, or the last part of a quoted name */
    size_t len;
    bool is_quoted;
    bool has_schema; /* pg_catalog */
};

static bool add(struct name_text *n, uint8_t c)
{
    if (n->len + 1 >= sizeof n->words) {
        return false;
    }
    n->words[n->len++] = (char)c;
    return true;
}

static void skip_blanks(struct name_text *n)
{
    while (n->p < n->end && is_blank(*n->p)) {
        n->p++;
    }
}

/* One word, behind a blank when it is not the first. */
static bool take_word(struct name_text *n)
{
    bool is_quoted = *n->p == '"';
    const uint8_t *start = n->p;
    if (n->len > 0 && (n->is_quoted || is_quoted || !add(n, ' '))) {
        return false;
    }
    n->is_quoted |= is_quoted;
    if (!is_quoted) {
        while (n->p < n->end && (*n->p >= 0x80 || is_digit(*n->p) || *n->p == '_' ||
                                 (ascii_lower(*n->p) >= 'a' && ascii_lower(*n->p) <= 'z'))) {
            if (!add(n, ascii_lower(*n->p++))) {
                return false;
            }
        }
        return n->p > start;
    }
    for (n->p++; n->p < n->end; n->p++) {
        if (*n->p == '"' && (n->p + 1 == n->end || n->p[1] != '"')) {
            n->p++;
            return true;
        }
        n->p += *n->p == '"';
        if (!add(n, *n->p)) {
            return false;
        }
    }
    return false;
}

/* "(10, 2)": it says nothing about which type it is. */
static bool skip_modifiers(struct name_text *n)
{
    while (n->p < n->end && *n->p != ')') {
        if (!is_digit(*n->p) && !is_blank(*n->p) && strchr("(,-", *n->p) == NULL) {
            return false;
        }
        n->p++;
    }
    return n->p++ < n->end;
}

static const struct type_info *found(const struct name_text *n)
{
    struct slice name = slice_make(n->words, n->len);
    if (n->is_quoted || n->has_schema) {
        return by_typname(name);
    }
    if (slice_eq(name, slice_str("char"))) { /* the type of that name must be quoted */
        return type_find(TYPE_BPCHAR);
    }
    if (slice_has_prefix(name, slice_str("interval "))) {
        return type_find(TYPE_INTERVAL);
    }
    return type_find_name(name);
}

const struct type_info *type_parse_name(struct slice text)
{
    struct name_text n = {.p = text.data, .end = text.data + text.len};
    bool is_array = false;
    for (skip_blanks(&n); n.p < n.end; skip_blanks(&n)) {
        if (*n.p == '[') {
            is_array = true;
            for (n.p++; n.p < n.end && (is_digit(*n.p) || is_blank(*n.p)); n.p++) {
            }
            if (n.p == n.end || *n.p++ != ']') {
                return NULL;
            }
        } else if (is_array) {
            return NULL;
        } else if (*n.p == '(' && n.len > 0) {
            if (!skip_modifiers(&n)) {
                return NULL;
            }
        } else if (*n.p == '.') {
            if (n.has_schema || !slice_eq(slice_make(n.words, n.len), slice_str("pg_catalog"))) {
                return NULL;
            }
            n = (struct name_text){.p = n.p + 1, .end = n.end, .has_schema = true};
        } else if (!take_word(&n)) {
            return NULL;
        }
    }
    const struct type_info *t = found(&n);
    return t == NULL || !is_array ? t : t->array_oid != 0 ? type_find(t->array_oid) : NULL;
}
