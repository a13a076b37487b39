/* See literals.h. */
#include "literals.h"

#include "system_internal.h"

#include "analyze/analyze.h"

#include <stdlib.h>

/* Behind the literal that begins there. */
static const char *literal_end(const char *p)
{
    bool has_escapes = *p == 'E' || *p == 'e';
    for (p += has_escapes ? 2 : 1; *p != '\0'; p++) {
        if (has_escapes && *p == '\\' && p[1] != '\0') {
            p++;
        } else if (*p == '\'' && *++p != '\'') {
            return p;
        }
    }
    return p;
}

static int by_place(const void *x, const void *y)
{
    const struct literal *a = x, *b = y;
    return (a->location > b->location) - (a->location < b->location);
}

struct status *literals_rewrite(struct ddl *d, struct literals *found, int shift, literal_fn fn,
                                void *ctx, char **io_sql)
{
    struct buf b = {0};
    const char *from = *io_sql, *end = from + strlen(from);
    struct status *st = NULL;
    if (found->n > 1) {
        qsort(found->v, (size_t)found->n, sizeof(*found->v), by_place);
    }
    for (int i = 0; i < found->n && st == NULL; i++) {
        const char *at = *io_sql + found->v[i].location - shift, *text = NULL;
        bool is_next =
            at >= from && at < end && (at[0] == '\'' || at[1] == '\''); /* one may be noted twice */
        st = is_next ? fn(ctx, &found->v[i], &text) : NULL;
        if (st == NULL && text != NULL) {
            buf_put(&b, from, (size_t)(at - from));
            buf_printf(&b, "%s", text);
            from = literal_end(at);
        }
    }
    if (st == NULL && from != *io_sql) {
        buf_printf(&b, "%s", from);
        *io_sql = arena_strndup(d->a, b.data, b.len);
    }
    buf_deinit(&b);
    return st;
}

struct status *literal_fixed(void *ctx, const struct literal *x, const char **out)
{
    struct ddl *d = ctx;
    struct buf b = {0};
    struct datum v;
    *out = NULL;
    if (type_is_user(x->type)) {
        return NULL;
    }
    TRY(type_input(d->a, d->x->env.io, x->type, -1, x->text, &v));
    type_output(NULL, x->type, &v, &b);
    if (!slice_eq(buf_slice(&b), x->text)) {
        *out = quote_literal(d->a, arena_strndup(d->a, b.data, b.len));
    }
    buf_deinit(&b);
    return NULL;
}

struct status *literals_fix(struct ddl *d, const Sherd__V1__TableDesc *t, type_oid type,
                            char **io_sql)
{
    /* Analysis stops at a date that only the session's DateStyle can read: then once more. */
    for (bool goes_on = strchr(*io_sql, '\'') != NULL; goes_on;) {
        struct literals found = {.a = d->a};
        struct plan_env env = d->x->env;
        const char *was = *io_sql;
        struct expr *e = NULL;
        env.literals = &found;
        TRY(arena_reserve(d->a, strlen(was)));
        bool has_failed = status_consume(analyze_table_expr(d->f, &env, t, was, d->a, &e));
        if (!has_failed) {
            literal_note(&found, e, type);
        }
        TRY(literals_rewrite(d, &found, (int)strlen("SELECT "), literal_fixed, d, io_sql));
        goes_on = has_failed && *io_sql != was;
    }
    return NULL;
}
