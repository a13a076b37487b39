/* IS JSON, and reading JSON from bytes or with unique keys. */
#include "json.h"
#include "json_keys.h"
#include "sql/sql_json.h"
#include "types/value.h"

static bool is_of_kind(enum json_kind kind, int64_t options)
{
    int own = kind == JSON_OBJECT  ? JSON_IS_OBJECT
              : kind == JSON_ARRAY ? JSON_IS_ARRAY
                                   : JSON_IS_SCALAR;
    return (options & (JSON_IS_OBJECT | JSON_IS_ARRAY | JSON_IS_SCALAR) & ~own) == 0;
}

FUNC(fn_sql_json_is)
{
    bool is_text = ctx->call->func->args[0] == TYPE_TEXT;
    struct json v = json_of(is_text ? TYPE_JSON : TYPE_JSONB, &args[0]);
    struct status *st = is_text ? json_check(datum_slice(&args[0])) : NULL;
    bool holds = st == NULL && is_of_kind(json_kind(v), args[1].i);
    if (holds && is_text && (args[1].i & JSON_UNIQUE_KEYS) != 0) {
        st = json_has_unique_keys(v, &holds);
    }
    if (st != NULL && !status_is(st, STATUS_INVALID)) {
        return st;
    }
    *out = datum_bool(!status_consume(st) && holds);
    return NULL;
}

FUNC(fn_sql_json_unique)
{
    bool is_unique = false;
    TRY(json_check(datum_slice(&args[0])));
    TRY(json_has_unique_keys(json_of(TYPE_JSON, &args[0]), &is_unique));
    *out = args[0];
    return is_unique ? NULL : json_duplicate_key();
}

FUNC(fn_sql_json_decode)
{
    *out = args[0];
    return type_check_text(datum_slice(&args[0]));
}
