/* See input_check.h. */
#include "input_check.h"

#include "analyze/analyze.h"
#include "base/scoped.h"
#include "sql/signature.h"

static const PgQuery__TypeName *only_type_name(const struct parsed *p)
{
    const PgQuery__Node *n = parsed_count(p) == 1 ? parsed_node(p, 0) : NULL;
    if (n == NULL || n->node_case != PG_QUERY__NODE__NODE_COMMENT_STMT ||
        n->comment_stmt->object->type_name->setof) {
        return NULL;
    }
    return n->comment_stmt->object->type_name;
}

static struct status *type_named(const struct plan_env *env, struct arena *a, struct slice name,
                                 struct type_field *out)
{
    /* A plain name of a built-in type spares the parser for each row. "char" and "bit" imply a length. */
    const struct type_info *plain = type_find_name(name);
    if (plain != NULL && plain->oid != TYPE_BPCHAR && plain->oid != TYPE_CHAR &&
        plain->oid != TYPE_BIT) {
        *out = (struct type_field){.type = plain->oid, .typmod = -1};
        return NULL;
    }
    struct parsed *p = NULL;
    struct query q = {.arena = a};
    struct analyzer z = {.q = &q, .a = a, .f = fiber_current(), .env = env};
    const char *sql =
        arena_printf(a, "COMMENT ON TYPE %.*s\nIS NULL", (int)name.len, (const char *)name.data);
    struct status *st = parse_sql(z.f, slice_str(sql), &p);
    if (st != NULL && !status_is(st, STATUS_INVALID)) {
        return st;
    }
    const PgQuery__TypeName *type = status_consume(st) ? NULL : only_type_name(p);
    if (type != NULL) {
        st = typename_declared(&z, type, &out->type, &out->typmod, &out->domain);
    } else {
        st = status_sql(INVALID, "42601", "invalid type name \"%.*s\"", (int)name.len,
                        (const char *)name.data);
    }
    parsed_free(p);
    return st;
}

/* *out_flaw is why the text is no value of the type, or NULL. Other errors are returned. */
static struct status *check_input(const struct plan_env *env, const struct datum *args,
                                  struct status **out_flaw)
{
    SCOPED_ARENA(a);
    struct type_field type = {0};
    struct datum value = {0};
    TRY(type_named(env, a, datum_slice(&args[1]), &type));
    struct status *st =
        type_input(a, env->io, type.type, type.typmod, datum_slice(&args[0]), &value);
    if (st == NULL && type.domain != 0) {
        st = env->io->names->judge(env->io->names_ctx, &type, &value);
    }
    if (st != NULL && !status_is(st, STATUS_INVALID) && !status_is(st, STATUS_CONSTRAINT) &&
        !status_is(st, STATUS_NOT_FOUND)) {
        return st;
    }
    *out_flaw = st;
    return NULL;
}

/* One column of pg_input_error_info(): see func_columns(). */
static struct datum error_info(struct arena *a, const struct status *flaw, int64_t column)
{
    if (flaw == NULL) {
        return DATUM_NULL;
    }
    const char *texts[] = {flaw->message, flaw->detail, flaw->hint, flaw->sqlstate};
    return texts[column] != NULL ? datum_bytes(arena_copy(a, slice_str(texts[column])))
                                 : DATUM_NULL;
}

static struct status *typmod_of(const struct plan_env *env, struct slice name, struct datum *out)
{
    SCOPED_ARENA(a);
    struct type_field type = {0};
    struct status *st = type_named(env, a, name, &type);
    *out = st != NULL ? DATUM_NULL : datum_int(type.domain != 0 ? -1 : type.typmod);
    if (!status_is(st, STATUS_NOT_FOUND)) {
        return st;
    }
    status_free(st);
    return NULL;
}

static struct datum base_type_of(const struct plan_env *env, type_oid type)
{
    if (!type_is_user(type)) {
        bool exists = type_find(type) != NULL || type_is_polymorphic(type);
        return exists ? datum_int(type) : DATUM_NULL;
    }
    const Sherd__V1__TypeDesc *t = catalog_type_by_id(env->catalog, type_user_id(type));
    if (type_user_kind(type) == USER_DOMAIN && t != NULL) {
        return datum_int(t->base_type);
    }
    return t != NULL ? datum_int(type) : DATUM_NULL;
}

struct status *type_name_function(const struct plan_env *env, const struct func_def *func,
                                  const struct datum *args, struct arena *a, struct datum *out)
{
    if (func->result == TYPE_REGTYPE) {
        *out = base_type_of(env, (type_oid)args[0].i);
        return NULL;
    }
    if (func->result == TYPE_INT4) {
        return typmod_of(env, datum_slice(&args[0]), out);
    }
    struct status *flaw = NULL;
    TRY(check_input(env, args, &flaw));
    *out = func->result == TYPE_BOOL ? datum_bool(flaw == NULL) : error_info(a, flaw, args[2].i);
    status_free(flaw);
    return NULL;
}
