/*
 * Names and labels of users' types for struct type_names: from the catalog as the session sees it.
 *
 * A row may have a label that another router has added since this node's copy of the catalog was
 * made, and a client may write one: who does not find it looks once more in a copy as new as that.
 */
#include "session_internal.h"

#include "analyze/analyze.h"
#include "catalog/extension.h"
#include "pg_catalog/system_internal.h"
#include "catalog_names.h"

/* A newer catalog than c has come; *c is it then. */
static bool is_renewed(struct session *s, struct catalog **c)
{
    struct fiber *f = fiber_current();
    uint64_t was = catalog_revision(*c);
    if (f == NULL || status_consume(meta_refresh(f, s->router->meta))) {
        return false;
    }
    catalog_unref(*c);
    *c = session_catalog(s);
    return catalog_revision(*c) != was;
}

static bool put_label(const struct catalog *c, type_oid type, int64_t number, struct buf *out)
{
    const Sherd__V1__TypeDesc *t = catalog_type_by_id(c, type_user_id(type));
    size_t low = 0, high = t != NULL ? t->n_labels : 0;
    while (low < high) {
        size_t mid = (low + high) / 2;
        if (t->labels[mid]->number < number) {
            low = mid + 1;
        } else {
            high = mid;
        }
    }
    if (t == NULL || low == t->n_labels || t->labels[low]->number != number) {
        return false;
    }
    buf_put_slice(out, slice_str(t->labels[low]->name));
    return true;
}

bool user_type_put(struct session *s, type_oid type, int64_t id, struct buf *out)
{
    struct catalog *c = session_catalog(s);
    bool is_put;
    if (type == TYPE_REGTYPE) {
        struct plan_env env;
        session_env(s, c, &env);
        is_put = type_name_put(&env, (type_oid)id, out);
    } else {
        is_put = put_label(c, type, id, out) || (is_renewed(s, &c) && put_label(c, type, id, out));
    }
    catalog_unref(c);
    return is_put;
}

static bool find_label(const struct catalog *c, type_oid type, struct slice name, int64_t *out)
{
    const Sherd__V1__TypeDesc *t = catalog_type_by_id(c, type_user_id(type));
    for (size_t i = 0; t != NULL && i < t->n_labels; i++) {
        if (slice_eq(slice_str(t->labels[i]->name), name)) {
            *out = t->labels[i]->number;
            return true;
        }
    }
    return false;
}

static struct status *find_named(struct session *s, struct catalog *c, struct slice text,
                                 int64_t *out)
{
    struct plan_env env;
    struct arena *a = arena_create(0);
    const char *schema, *name;
    bool is_array = false;
    session_env(s, c, &env);
    bool has_brackets =
        text.len > 2 && text.data[text.len - 1] == ']' && text.data[text.len - 2] == '[';
    struct slice plain = slice_make(text.data, text.len - (has_brackets ? 2 : 0));
    struct status *st = name_split(a, plain, &schema, &name);
    const Sherd__V1__TypeDesc *t =
        st == NULL ? type_desc_named(&env, schema, name, &is_array) : NULL;
    type_oid member = st == NULL ? extension_type(&env, schema, name) : 0;
    if (member != 0) {
        *out = has_brackets && type_element(member) == 0 ? type_array(member) : member;
    } else if (t != NULL) {
        type_oid oid = type_desc_oid(t);
        *out = is_array || has_brackets ? type_array(oid) : oid;
    } else if (st == NULL) {
        st = status_sql(NOT_FOUND, "42704", "type \"%.*s\" does not exist", (int)text.len,
                        (const char *)text.data);
    }
    arena_destroy(a);
    return st;
}

struct status *user_type_find(struct session *s, type_oid type, struct slice name, int64_t *out)
{
    struct catalog *c = session_catalog(s);
    struct status *st = NULL;
    if (type == TYPE_REGTYPE) {
        st = find_named(s, c, name, out);
    } else if (!find_label(c, type, name, out) &&
               !(is_renewed(s, &c) && find_label(c, type, name, out))) {
        struct arena *a = arena_create(0);
        st = status_sql(INVALID, "22P02", "invalid input value for enum %s: \"%.*s\"",
                        type_shown(a, &s->io, type, -1), (int)(name.len > 1000 ? 1000 : name.len),
                        (const char *)name.data);
        arena_destroy(a);
    }
    catalog_unref(c);
    return st;
}

static int fields_in(void *c, type_oid type, struct arena *a, const struct type_field **out)
{
    const Sherd__V1__TypeDesc *t = catalog_type_by_id(c, type_user_id(type));
    int n = t != NULL ? (int)t->n_fields : 0;
    struct type_field *fields = ARENA_ARRAY(a, struct type_field, n + 1);
    for (int i = 0; i < n; i++) {
        const Sherd__V1__TypeField *f = t->fields[i];
        fields[i] = (struct type_field){f->type, f->typmod, f->dropped, arena_strdup(a, f->name),
                                        f->domain};
    }
    *out = fields;
    return t != NULL ? n : -1;
}

int user_type_fields(void *ctx, type_oid type, struct arena *a, const struct type_field **out)
{
    struct catalog *c = session_catalog(ctx);
    int n = fields_in(c, type, a, out);
    catalog_unref(c);
    return n;
}

struct status *user_type_judge(void *ctx, const struct type_field *field, const struct datum *value)
{
    struct catalog *c = session_catalog(ctx);
    struct arena *a = arena_create(0);
    struct plan_env env;
    struct expr *e = expr_const(a, field->type, *value);
    session_env(ctx, c, &env);
    struct status *st = domain_value(fiber_current(), &env, a, field->domain, e, &e);
    if (st == NULL) {
        struct eval_ctx eval = {
            .arena = a, .io = env.io, .txn_now_us = env.io->now_us, .stmt_now_us = env.io->now_us};
        struct datum same;
        st = expr_eval_const(&eval, e, &same);
    }
    arena_destroy(a);
    catalog_unref(c);
    return st;
}

static int labels_in(void *c, type_oid type, struct arena *a, const int64_t **out)
{
    const Sherd__V1__TypeDesc *t = catalog_type_by_id(c, type_user_id(type));
    int n = t != NULL ? (int)t->n_labels : 0;
    int64_t *numbers = ARENA_ARRAY(a, int64_t, n + 1);
    for (int i = 0; i < n; i++) {
        numbers[i] = t->labels[i]->number;
    }
    *out = numbers;
    return n;
}

int user_type_labels(void *ctx, type_oid type, struct arena *a, const int64_t **out)
{
    struct catalog *c = session_catalog(ctx);
    int n = labels_in(c, type, a, out);
    catalog_unref(c);
    return n;
}

/* ---- without a session ---- */

static bool put_in(void *c, type_oid type, int64_t id, struct buf *out)
{
    return type_is_user(type) && put_label(c, type, id, out);
}

static struct status *find_in(void *c, type_oid type, struct slice name, int64_t *out)
{
    return type_is_user(type) && find_label(c, type, name, out)
               ? NULL
               : status_new(UNSUPPORTED, "\"%.*s\" cannot be looked up without a session",
                            (int)name.len, (const char *)name.data);
}

/* The constants of kept texts were judged when they were written. */
static struct status *judge_in(void *c, const struct type_field *field, const struct datum *value)
{
    (void)c;
    (void)field;
    (void)value;
    return NULL;
}

const struct type_names catalog_names = {
    .put = put_in, .find = find_in, .labels = labels_in, .fields = fields_in, .judge = judge_in};
