/*
 * A call of a function of full-text search or of an extension: its id, then its arguments, with
 * "\n~" in between. An argument that is no text form of its type is taken as stored bytes, which
 * tsvector, tsquery and hstore do not check beforehand, and as which OpenPGP's packets come.
 */
#include "functions/funcs.h"
#include "fuzz.h"
#include "sql/extension.h"

#include <stdlib.h>

static struct slice next_part(struct slice *rest)
{
    const uint8_t *end = memmem(rest->data, rest->len, "\n~", 2);
    struct slice part =
        slice_make(rest->data, end != NULL ? (size_t)(end - rest->data) : rest->len);
    size_t taken = part.len + (end != NULL ? 2 : 0);
    *rest = slice_make(rest->data + taken, rest->len - taken);
    return part;
}

static bool is_tried(const struct func_def *f)
{
    static const uint32_t ids[] = {
#define X(id, ...) id,
        FUNC_ROWS_SEARCH(X)
#undef X
    };
    bool is_ours = extension_of(f->id) != EXTENSION_NONE;
    for (size_t i = 0; i < sizeof(ids) / sizeof(*ids); i++) {
        is_ours |= ids[i] == f->id;
    }
    return is_ours && f->class == FUNC_SCALAR && f->scalar != fn_crypt; /* slow on purpose */
}

static struct status *call(struct arena *a, const struct func_def *f, struct slice rest)
{
    struct expr *args[8];
    struct datum d;
    for (int i = 0; i < f->nargs; i++) {
        type_oid t = f->args[i];
        struct slice part = next_part(&rest);
        struct status *st = type_input(a, NULL, t, -1, part, &d);
        if (st != NULL && t != TYPE_TSVECTOR && t != TYPE_TSQUERY && t != TYPE_HSTORE &&
            t != TYPE_BYTEA) {
            return st;
        }
        args[i] = expr_const(a, t, fuzz_refused(st) ? datum_bytes(part) : d);
    }
    TRY(expr_eval_const(&(struct eval_ctx){.arena = a}, expr_call(a, f, f->result, f->nargs, args),
                        &d));
    if (!d.is_null) {
        struct buf text = {0};
        type_output(NULL, f->result, &d, &text);
        buf_deinit(&text);
    }
    return NULL;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0) {
        return 0;
    }
    struct arena *a = arena_create(FUZZ_ARENA);
    struct slice rest = slice_make(data, size), id = next_part(&rest);
    const struct func_def *f =
        func_by_id((uint32_t)strtoul(arena_strndup(a, id.data, id.len), NULL, 10));
    if (f != NULL && is_tried(f)) {
        status_free(call(a, f, rest));
    }
    arena_destroy(a);
    return 0;
}
