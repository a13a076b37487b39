/* Names of users' types, as people read them: alone, and in texts that the catalog keeps, where a
 * type stands by its oid ("#<oid>", type_token()). */
#include "print.h"

#include "analyze/analyze.h"
#include "catalog/collation.h"
#include "catalog/extension.h"
#include "catalog/routine.h"

#include <stdlib.h>

bool type_name_put(const struct plan_env *env, type_oid type, struct buf *out)
{
    if (extension_of(type) != EXTENSION_NONE && type_find(type) != NULL) {
        struct arena *a = arena_create(0);
        buf_printf(out, "%s%s", extension_prefix(env, a, type), type_find(type)->sql_name);
        arena_destroy(a);
        return true;
    }
    const Sherd__V1__TypeDesc *t =
        type_is_user(type) ? catalog_type_by_id(env->catalog, type_user_id(type)) : NULL;
    if (t == NULL) {
        return false;
    }
    bool is_array;
    struct arena *a = arena_create(0);
    if (t->kind == SHERD__V1__TYPE_KIND__TYPE_KIND_COLLATION) {
        buf_put_slice(out, slice_str(collation_shown(env, a, type)));
        arena_destroy(a);
        return true;
    }
    if (type_desc_named(env, NULL, t->name, &is_array) != t || is_array ||
        type_find_name(slice_str(t->name)) != NULL) {
        buf_printf(out, "%s.", quote_name_in(env, a, schema_name(env->catalog, t->schema_id)));
    }
    buf_printf(out, "%s", quote_name_in(env, a, t->name));
    arena_destroy(a);
    if (type_element(type) != 0) {
        buf_put_slice(out, slice_str("[]"));
    }
    return true;
}

/* The first `stop` that is not within quotes, or the end of the text. */
static const char *name_end(const char *at, char stop)
{
    for (bool is_quoted = false; *at != '\0' && (is_quoted || *at != stop); at++) {
        is_quoted ^= *at == '"';
    }
    return at;
}

const char *types_shown(const struct plan_env *env, struct arena *a, const char *sql)
{
    sql = extensions_shown(env, a, sql);
    struct buf b = {0};
    const char *from = sql;
    for (const char *p = strstr(sql, "\"#"); p != NULL; p = strstr(p + 1, "\"#")) {
        char *end;
        type_oid oid = (type_oid)strtoul(p + 2, &end, 10);
        if (*end != '"') {
            continue;
        }
        const Sherd__V1__RoutineDesc *d = end[1] == '.' ? catalog_routine_by_id(env->catalog, oid) : NULL;
        if (d != NULL) {
            buf_put(&b, from, (size_t)(p - from));
            buf_printf(&b, "%s.%s", quote_name_in(env, a, schema_name(env->catalog, d->schema_id)),
                       routine_is_in_pg_proc(d) ? quote_name_in(env, a, d->name) : d->name);
            from = name_end(end + 2, routine_is_in_pg_proc(d) ? '(' : ')');
            continue;
        }
        size_t keep = b.len;
        buf_put(&b, from, (size_t)(p - from));
        if (type_name_put(env, oid, &b)) {
            from = end + 1;
        } else {
            b.len = keep;
        }
    }
    if (from == sql) {
        buf_deinit(&b);
        return sql;
    }
    buf_printf(&b, "%s", from);
    char *text = arena_strndup(a, b.data, b.len);
    buf_deinit(&b);
    return text;
}

const char *expr_shown(const struct plan_env *env, struct arena *a, const char *sql)
{
    static const char cast[] = "'::regclass";
    sql = types_shown(env, a, sql);
    struct buf b = {0};
    const char *from = sql;
    for (const char *p = strchr(sql, '\''); p != NULL; p = strchr(p + 1, '\'')) {
        char *end;
        uint64_t id = strtoull(p + 1, &end, 10);
        if (end == p + 1 || strncmp(end, cast, sizeof(cast) - 1) != 0) {
            continue;
        }
        const Sherd__V1__SequenceDesc *q = catalog_sequence_by_id(env->catalog, id);
        if (q != NULL) {
            struct relation r = {.sequence = q};
            buf_put(&b, from, (size_t)(p - from));
            buf_printf(&b, "%s", quote_literal(a, relation_text(env, a, &r)));
            from = end + 1;
        }
        p = end;
    }
    if (from == sql) {
        buf_deinit(&b);
        return sql;
    }
    buf_printf(&b, "%s", from);
    char *text = arena_strndup(a, b.data, b.len);
    buf_deinit(&b);
    return text;
}
