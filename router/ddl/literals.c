/* See literals.h. */
#include "literals.h"

#include "catalog/names.h"

#include "analyze/analyze.h"
#include "analyze/view.h"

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

/* Other intervals stay as they are: their unit may stand behind them, as in interval '1' day. */
static bool depends_on_style(struct ddl *d, struct slice text)
{
    struct datum own, usual;
    return !status_consume(type_input(d->a, d->x->env.io, TYPE_INTERVAL, -1, text, &own)) &&
           !status_consume(type_input(d->a, NULL, TYPE_INTERVAL, -1, text, &usual)) &&
           type_compare(TYPE_INTERVAL, &own, &usual) != 0;
}

struct status *literal_fixed(void *ctx, const struct literal *x, const char **out)
{
    struct ddl *d = ctx;
    struct buf b = {0};
    struct datum v;
    *out = NULL;
    if (x->type == TYPE_INTERVAL && !depends_on_style(d, x->text)) {
        return NULL;
    }
    TRY(type_input(d->a, d->x->env.io, x->type, -1, x->text, &v));
    struct type_io plain = catalog_io(&d->x->env);
    type_output(&plain, x->type, &v, &b);
    if (!slice_eq(buf_slice(&b), x->text)) {
        *out = quote_literal(d->a, arena_strndup(d->a, b.data, b.len));
    }
    buf_deinit(&b);
    return NULL;
}

/* Passes on what is no fault of the text. */
static struct status *unless_of_text(struct status *st)
{
    if (status_is(st, STATUS_CANCELLED) || status_is(st, STATUS_TIMEOUT) ||
        status_is(st, STATUS_LIMIT)) {
        return st;
    }
    status_free(st);
    return NULL;
}

struct status *literals_in_expr(struct ddl *d, const Sherd__V1__TableDesc *t, type_oid type,
                                literal_fn fn, void *ctx, char **io_sql)
{
    /* Analysis stops at a date that only the session's DateStyle can read: then once more. */
    for (bool goes_on = *io_sql != NULL && strchr(*io_sql, '\'') != NULL; goes_on;) {
        struct literals found = {.a = d->a};
        struct plan_env env = d->x->env;
        const char *was = *io_sql;
        struct expr *e = NULL;
        env.literals = &found;
        TRY(arena_reserve(d->a, strlen(was)));
        TRY(unless_of_text(analyze_table_expr(d->f, &env, t, was, d->a, &e)));
        if (e != NULL) {
            literal_note(&found, e, type);
        }
        TRY(literals_rewrite(d, &found, (int)strlen("SELECT "), fn, ctx, io_sql));
        goes_on = e == NULL && *io_sql != was;
    }
    return NULL;
}

struct status *literals_in_query(struct ddl *d, const Sherd__V1__TableDesc *view, literal_fn fn,
                                 void *ctx, char **io_sql)
{
    if (strchr(*io_sql, '\'') == NULL) {
        return NULL;
    }
    struct literals found = {.a = d->a};
    struct plan_env env = d->x->env;
    struct query q = {.arena = arena_create(0)};
    struct analyzer z = {.q = &q, .a = q.arena, .f = d->f, .env = &env, .params_fixed = true};
    const PgQuery__SelectStmt *query = NULL;
    struct block b;
    env.literals = &found;
    env.view = view;
    env.is_definition = true;
    env.role = 0; /* the text may be another's */
    struct status *st = select_parse(&z, *io_sql, &query);
    st = st != NULL ? st : analyze_select(&z, NULL, query, &b, NULL);
    st = st != NULL ? st : analyze_unread_ctes(&z);
    arena_destroy(q.arena);
    TRY(unless_of_text(st));
    return literals_rewrite(d, &found, 0, fn, ctx, io_sql);
}

struct status *literals_fix(struct ddl *d, const Sherd__V1__TableDesc *t, type_oid type,
                            char **io_sql)
{
    return literals_in_expr(d, t, type, literal_fixed, d, io_sql);
}
