/* The functions of func_rows_tools.h that need no session, and the queries of the others. */
#include "func_rows_tools.h"

#include "sql/composite.h"
#include "sql/func_query.h"

const char *func_query(const struct func_def *f)
{
    switch (f->id) {
#define QUERY_BY_ID(id, query)                                                                     \
    case id:                                                                                       \
        return query;
#define QUERY(id, name, class, volatility, result, args, query) QUERY_BY_ID(id, query)
        /* NOLINTBEGIN(bugprone-branch-clone) */
        FUNC_QUERIES(QUERY)
        FUNC_QUERIES_17(QUERY)
        FUNC_QUERIES_18(QUERY)
        /* NOLINTEND(bugprone-branch-clone) */
        FUNC_QUERIES_BY_ID(QUERY_BY_ID)
    default:
        return NULL;
    }
}

/* No value is compressed by itself, no logging collector runs, and statistics are never cached. */
FUNC(fn_nothing)
{
    *out = DATUM_NULL;
    return NULL;
}

/* (action, path, missing_ok): false, or PostgreSQL's error. It does not look at the file system. */
FUNC(fn_missing_file)
{
    *out = datum_bool(false);
    if (args[2].i != 0) {
        return NULL;
    }
    return status_hint(status_sql(NOT_FOUND, "58P01",
                                  "could not %.*s \"%.*s\": No such file or directory",
                                  (int)args[0].len, (const char *)args[0].p, (int)args[1].len,
                                  (const char *)args[1].p),
                       "SQL cannot see the files of a node.");
}

FUNC(fn_foreign_privilege)
{
    const struct func_def *f = ctx->call->func;
    const struct datum *object = &args[nargs - 2];
    *out = DATUM_NULL;
    if (f->args[nargs - 2] == TYPE_OID) {
        return NULL;
    }
    return status_sql(NOT_FOUND, "42704", "%s \"%.*s\" does not exist",
                      strstr(f->name, "server") != NULL ? "server" : "foreign-data wrapper",
                      (int)object->len, (const char *)object->p);
}

/* Dumps of PostgreSQL 12 and earlier have it in place of SIMILAR TO. NULL is the usual escape. */
FUNC(fn_old_similar_escape)
{
    *out = DATUM_NULL;
    return args[0].is_null ? NULL : fn_similar_escape(ctx, args, args[1].is_null ? 1 : 2, out);
}

FUNC(fn_encoding_max_length)
{
    static const char by_encoding[] = "133343441111111111111111111111111112222432";
    bool is_known = args[0].i >= 0 && args[0].i < (int64_t)sizeof(by_encoding) - 1;
    *out = is_known ? datum_int(by_encoding[args[0].i] - '0') : DATUM_NULL;
    return NULL;
}

/* The ids below 3 have special meanings in PostgreSQL. */
FUNC(fn_catalog_row_version)
{
    *out = datum_int((int64_t)(3 + composite_hash(&args[0]) % (INT32_MAX - 3)));
    return NULL;
}
