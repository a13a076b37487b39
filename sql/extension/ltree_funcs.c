/* ltree's functions and operators. */
#include "func_rows_contrib.h"
#include "ltree.h"
#include "sql/array.h"

/* ---- parts of a path ---- */

/* The labels from `from` up to but not including `to`. */
static struct slice labels_between(struct slice path, int64_t from, int64_t to)
{
    struct slice label;
    for (int64_t i = 0; i < from && ltree_next_piece(&path, LTREE_SEPARATOR, &label); i++) {
    }
    struct slice part = slice_make(path.data, 0);
    for (int64_t i = from; i < to && ltree_next_piece(&path, LTREE_SEPARATOR, &label); i++) {
        part.len = (size_t)(label.data - part.data) + label.len;
    }
    return part;
}

static struct status *subpath(struct slice path, int64_t from, int64_t to, struct datum *out)
{
    if (from < 0 || from >= ltree_levels(path) || from > to) {
        return status_new(INVALID, "invalid positions");
    }
    *out = datum_bytes(labels_between(path, from, to));
    return NULL;
}

FUNC(fn_subltree)
{
    return subpath(datum_slice(&args[0]), args[1].i, args[2].i, out);
}

FUNC(fn_subpath)
{
    struct slice path = datum_slice(&args[0]);
    int64_t levels = ltree_levels(path);
    int64_t from = args[1].i;
    for (int wraps = 0; wraps < 2 && from < 0; wraps++) { /* PostgreSQL wraps around twice. */
        from += levels;
    }
    int64_t to = levels;
    if (nargs > 2) {
        to = args[2].i < 0 ? levels + args[2].i : from + args[2].i;
    }
    return subpath(path, from, to, out);
}

FUNC(fn_nlevel)
{
    *out = datum_int(ltree_levels(datum_slice(&args[0])));
    return NULL;
}

/* A path is its own ancestor. */
static bool is_ancestor(struct slice ancestor, struct slice path)
{
    return ancestor.len == 0 ||
           (slice_has_prefix(path, ancestor) &&
            (path.len == ancestor.len || path.data[ancestor.len] == LTREE_SEPARATOR));
}

FUNC(fn_ltree_index)
{
    struct slice rest = datum_slice(&args[0]);
    struct slice wanted = datum_slice(&args[1]);
    int64_t from = nargs > 2 ? args[2].i : 0;
    from += from < 0 ? ltree_levels(rest) : 0;
    *out = datum_int(-1);
    struct slice label;
    size_t work = 0;
    for (int64_t i = 0; wanted.len > 0 && rest.len > 0; i++) {
        if (i >= from && is_ancestor(wanted, rest)) {
            *out = datum_int(i);
            break;
        }
        ltree_next_piece(&rest, LTREE_SEPARATOR, &label);
        TRY(ltree_count_work(&work, wanted.len));
    }
    return NULL;
}

/* ---- making paths ---- */

FUNC(fn_ltree_to_text)
{
    struct buf text = {0};
    func_text(ctx, TYPE_LTREE, &args[0], &text);
    return func_buf(ctx, &text, out);
}

FUNC(fn_text_to_ltree)
{
    return type_input(ctx->arena, ctx->io, TYPE_LTREE, -1, datum_slice(&args[0]), out);
}

/* Either side may be a text. */
FUNC(fn_ltree_concat)
{
    SCOPED_BUF(both);
    for (int i = 0; i < 2; i++) {
        struct datum side = args[i];
        if (ctx->call->func->args[i] == TYPE_TEXT) {
            TRY(fn_text_to_ltree(ctx, &args[i], 1, &side));
        }
        if (both.len > 0 && side.len > 0) {
            buf_put_u8(&both, LTREE_SEPARATOR);
        }
        buf_put_slice(&both, datum_slice(&side));
    }
    TRY(ltree_check_levels("ltree levels", ltree_levels(buf_slice(&both))));
    return func_bytes(ctx, buf_slice(&both), out);
}

/* ---- arguments that are one value or an array of them ---- */

struct value_list {
    struct array_iter it;
    const struct datum *single; /* until it has been returned */
};

static struct status *list_open(type_oid type, const struct datum *d, struct value_list *out)
{
    *out = (struct value_list){.single = d};
    if (type_element(type) == 0) {
        return NULL;
    }
    struct array_shape shape;
    array_shape(d, &shape);
    if (shape.ndim > 1) {
        return status_sql(INVALID, "2202E", "array must be one-dimensional");
    }
    out->single = NULL;
    array_iter_init(&out->it, d);
    struct array_iter it = out->it;
    for (struct datum element; array_next(&it, &element);) {
        if (element.is_null) {
            return status_sql(INVALID, "22004", "array must not contain nulls");
        }
    }
    return NULL;
}

static bool list_next(struct value_list *l, struct datum *out)
{
    if (l->single == NULL) {
        return l->it.index < l->it.count && array_next(&l->it, out);
    }
    *out = *l->single;
    l->single = NULL;
    return true;
}

/* Shortens *common to a proper ancestor of the path. The empty path has none: that gives NULL. */
static void narrow_ancestor(struct datum *common, struct slice path)
{
    size_t len = slice_shared(datum_slice(common), path);
    while (len > 0 && (len == path.len || path.data[len] != LTREE_SEPARATOR ||
                       (len < common->len && common->p[len] != LTREE_SEPARATOR))) {
        len--;
    }
    common->len = (uint32_t)len;
    common->is_null |= path.len == 0;
}

FUNC(fn_lca)
{
    bool is_first = true;
    struct datum common = DATUM_NULL;
    for (int i = 0; i < nargs; i++) {
        struct value_list paths;
        TRY(list_open(ctx->call->func->args[i], &args[i], &paths));
        for (struct datum path; list_next(&paths, &path); is_first = false) {
            common = is_first ? path : common;
            narrow_ancestor(&common, datum_slice(&path));
        }
    }
    *out = common.is_null ? DATUM_NULL : common;
    return NULL;
}

/* ---- searching ---- */

enum ltree_test { IS_ANCESTOR, IS_DESCENDANT, MATCHES };

static struct status *test_path(enum ltree_test test, struct slice path, type_oid type,
                                const struct datum *other, bool *out)
{
    if (test != MATCHES) {
        *out = test == IS_ANCESTOR ? is_ancestor(path, datum_slice(other))
                                   : is_ancestor(datum_slice(other), path);
        return NULL;
    }
    if (type == TYPE_LTXTQUERY) {
        return ltxtquery_matches(other, path, out);
    }
    struct value_list patterns;
    TRY(list_open(type, other, &patterns));
    *out = false;
    for (struct datum pattern; !*out && list_next(&patterns, &pattern);) {
        TRY(lquery_matches(datum_slice(&pattern), path, out));
    }
    return NULL;
}

/* Tests the paths of args[side] against the other argument. A function that returns ltree gives the
 * first path that passes, and the others tell whether there is one. */
static struct status *search_paths(const struct eval_ctx *ctx, const struct datum *args, int side,
                                   enum ltree_test test, struct datum *out)
{
    const struct func_def *f = ctx->call->func;
    struct value_list paths;
    struct datum path = DATUM_NULL;
    bool passes = false;
    size_t work = 0;
    TRY(list_open(f->args[side], &args[side], &paths));
    while (!passes && list_next(&paths, &path)) {
        TRY(test_path(test, datum_slice(&path), f->args[1 - side], &args[1 - side], &passes));
        TRY(ltree_count_work(&work, (size_t)path.len + args[1 - side].len));
    }
    if (f->result == TYPE_BOOL) {
        *out = datum_bool(passes);
    } else {
        *out = passes ? path : DATUM_NULL;
    }
    return NULL;
}

FUNC(fn_ltree_is_ancestor)
{
    int side = ctx->call->func->args[1] == TYPE_LTREE_ARRAY;
    return search_paths(ctx, args, side, side == 0 ? IS_ANCESTOR : IS_DESCENDANT, out);
}

FUNC(fn_ltree_is_descendant)
{
    int side = ctx->call->func->args[1] == TYPE_LTREE_ARRAY;
    return search_paths(ctx, args, side, side == 0 ? IS_DESCENDANT : IS_ANCESTOR, out);
}

FUNC(fn_ltree_matches)
{
    type_oid right = ctx->call->func->args[1];
    return search_paths(ctx, args, right == TYPE_LTREE || right == TYPE_LTREE_ARRAY, MATCHES, out);
}
