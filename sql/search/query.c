/* tsquery: its tree, its bytes (text_search.h), its text and binary forms, and its operators. */
#include "types/type_ops.h"
#include "types/value.h"
#include "letters.h"
#include "text_search.h"

#include <stdlib.h>

/* ---- trees ---- */

struct status *ts_check_depth(int depth)
{
    /* With room for the walks of a finished tree that cannot fail, such as printing it. */
    size_t needed = (12 << 10) + (size_t)depth * 128;
    if (depth > TS_DEPTH_MAX || (fiber_current() != NULL && fiber_stack_left() < needed)) {
        return status_hint(
            status_sql(LIMIT, "54001", "tsquery is nested too deeply"),
            "Up to %d operators can lie above a word; parentheses make a long chain flatter.",
            TS_DEPTH_MAX);
    }
    return NULL;
}

struct status *ts_check_distance(int64_t distance)
{
    return distance >= 0 && distance <= TS_POSITION_MAX + 1
               ? NULL
               : status_new(INVALID,
                            "distance in phrase operator must be an integer value between zero and "
                            "%d inclusive",
                            TS_POSITION_MAX + 1);
}

struct status *ts_node_make(struct arena *a, struct ts_node like, const struct ts_node **out)
{
    if (like.kind != TS_WORD) {
        if (like.right == NULL || (like.left == NULL && like.kind != TS_NOT)) {
            *out = like.right != NULL ? like.right : like.left;
            return NULL;
        }
        like.depth =
            1 + (like.left != NULL && like.left->depth > like.right->depth ? like.left : like.right)
                    ->depth;
    }
    TRY(ts_check_depth(like.depth));
    TRY(ts_check_distance(like.distance));
    TRY(arena_reserve(a, sizeof(like)));
    *out = memcpy(arena_alloc(a, sizeof(like)), &like, sizeof(like));
    return NULL;
}

struct status *ts_query_words(struct arena *a, const struct ts_node *q, struct ts_words *out)
{
    for (; q != NULL; q = q->left) {
        if (q->kind == TS_WORD) {
            TRY(ARENA_ROOM(a, out));
            out->v[out->n++] = q;
        }
        TRY(ts_query_words(a, q->right, out));
    }
    return NULL;
}

static int by_text(const void *x, const void *y)
{
    return slice_cmp((*(const struct ts_node *const *)x)->text,
                     (*(const struct ts_node *const *)y)->text);
}

void ts_words_unique(struct ts_words *w)
{
    if (w->n < 2) {
        return;
    }
    qsort(w->v, (size_t)w->n, sizeof(*w->v), by_text);
    int kept = 1;
    for (int i = 1; i < w->n; i++) {
        if (!slice_eq(w->v[i]->text, w->v[kept - 1]->text)) {
            w->v[kept++] = w->v[i];
        }
    }
    w->n = kept;
}

/* ---- bytes ---- */

static struct status *read_node(struct arena *a, struct reader *r, int depth,
                                const struct ts_node **out)
{
    struct ts_node n = {.kind = read_u8(r)};
    r->failed |= n.kind > TS_WORD;
    TRY(reader_ok(r) ? ts_check_depth(depth) : reader_finish(r, "tsquery"));
    if (n.kind == TS_WORD) {
        (void)read_u32(r);
        n.text = slice_str(read_cstr(r));
        n.weights = read_u8(r) & 15;
        n.is_prefix = read_u8(r) != 0;
    } else {
        TRY(read_node(a, r, depth + 1, &n.right));
        TRY(n.kind != TS_NOT ? read_node(a, r, depth + 1, &n.left) : NULL);
        n.distance = n.kind == TS_PHRASE ? read_u16(r) ^ 0xffff : 0;
    }
    return ts_node_make(a, n, out);
}

struct status *ts_query_read(struct arena *a, const struct datum *d, const struct ts_node **out)
{
    struct reader r;
    *out = NULL;
    reader_init(&r, datum_slice(d));
    TRY(read_u64(&r) != 0 ? read_node(a, &r, 0, out) : NULL);
    return reader_finish(&r, "tsquery");
}

/* Counts in the head of `out`, and stops when they pass the limit. */
static bool write_node(struct buf *out, const struct ts_node *q)
{
    set_u32(out->data, get_u32(out->data) + 1);
    buf_put_u8(out, (uint8_t)q->kind);
    if (q->kind == TS_WORD) {
        set_u32(out->data + 4, get_u32(out->data + 4) + (uint32_t)q->text.len + 1);
        buf_put_u32(out, letters_checksum(q->text) ^ INT32_MAX);
        buf_put_slice(out, q->text);
        buf_put_u8(out, 0);
        buf_put_u8(out, q->weights);
        buf_put_u8(out, q->is_prefix);
        return get_u32(out->data) <= TS_SIZE_MAX && get_u32(out->data + 4) <= TS_SIZE_MAX;
    }
    bool fits = write_node(out, q->right) && (q->left == NULL || write_node(out, q->left));
    if (q->kind == TS_PHRASE) {
        buf_put_u16(out, (uint16_t)~q->distance);
    }
    return fits;
}

struct status *ts_query_write(struct arena *a, const struct ts_node *q, struct datum *out)
{
    SCOPED_BUF(bytes);
    buf_put_u64(&bytes, 0);
    if (q != NULL && !write_node(&bytes, q)) {
        return status_sql(LIMIT, "54000", "tsquery is too large");
    }
    TRY(arena_reserve(a, bytes.len));
    *out = datum_bytes(arena_copy(a, buf_slice(&bytes)));
    return NULL;
}

static uint32_t node_count(const struct datum *d)
{
    return d->len >= 4 ? get_u32(d->p) : 0;
}

/* ---- text ---- */

static void put_word(struct buf *out, const struct ts_node *q)
{
    ts_put_quoted(out, q->text);
    buf_printf(out, "%s", q->is_prefix ? ":*" : q->weights != 0 ? ":" : "");
    for (int weight = 3; weight >= 0; weight--) {
        if ((q->weights >> weight & 1) != 0) {
            buf_put_u8(out, (uint8_t)('D' - weight));
        }
    }
}

/* needed: how tightly it must bind to stand without parentheses. */
static void put_node(struct buf *out, const struct ts_node *q, int needed)
{
    static const int binds[] = {[TS_OR] = 1, [TS_AND] = 2, [TS_PHRASE] = 3, [TS_NOT] = 4};
    static const char *const signs[] = {
        [TS_OR] = " | ", [TS_AND] = " & ", [TS_PHRASE] = " <-> ", [TS_NOT] = "!"};
    if (q->kind == TS_WORD) {
        put_word(out, q);
        return;
    }
    int own = binds[q->kind];
    buf_printf(out, "%s", own < needed ? "( " : "");
    if (q->left != NULL) {
        put_node(out, q->left, own);
    }
    if (q->kind == TS_PHRASE && q->distance != 1) {
        buf_printf(out, " <%d> ", q->distance);
    } else {
        buf_printf(out, "%s", signs[q->kind]);
    }
    put_node(out, q->right, own + (q->kind == TS_PHRASE));
    buf_printf(out, "%s", own < needed ? " )" : "");
}

static struct status *query_input(struct arena *into, const struct type_io *io,
                                  UNUSED const struct type_info *t, UNUSED int32_t typmod,
                                  struct slice s, struct datum *out)
{
    SCOPED_ARENA(a);
    const struct ts_node *q;
    TRY(utf8_check(s));
    TRY(ts_query_parse(a, io, s, &q));
    return ts_query_write(into, q, out);
}

static void query_output(UNUSED const struct type_io *io, UNUSED const struct type_info *t,
                         const struct datum *d, struct buf *out)
{
    SCOPED_ARENA(a);
    const struct ts_node *q;
    struct status *st = ts_query_read(a, d, &q);
    if (st != NULL) { /* output cannot fail: a text that no input takes stands for the error */
        buf_printf(out, "<%s>", st->message);
        status_free(st);
    } else if (q != NULL) {
        put_node(out, q, 0);
    }
}

/* ---- binary: count u32, then the nodes, each before its right and its left operand ---- */

enum { WIRE_WORD = 1, WIRE_OPERATOR = 2 }; /* operators are numbered TS_WORD - kind */

static struct status *bad_binary(void)
{
    return status_sql(INVALID, "22P03", "incorrect binary data format for type tsquery");
}

static struct status *recv_node(struct arena *a, struct reader *r, int depth,
                                const struct ts_node **out)
{
    struct ts_node n = {.kind = TS_WORD};
    uint8_t form = read_u8(r), second = read_u8(r);
    TRY(ts_check_depth(depth));
    if (form == WIRE_WORD && second <= 15) {
        n.weights = second;
        n.is_prefix = read_u8(r) != 0;
        n.text = slice_str(read_cstr(r));
        TRY(n.text.len > 0 && n.text.len <= TS_LEXEME_MAX ? utf8_check(n.text) : bad_binary());
    } else if (form == WIRE_OPERATOR && second >= 1 && second <= TS_WORD) {
        n.kind = (enum ts_kind)(TS_WORD - second);
        n.distance = n.kind == TS_PHRASE ? read_u16(r) : 0;
        TRY(recv_node(a, r, depth + 1, &n.right));
        TRY(n.kind != TS_NOT ? recv_node(a, r, depth + 1, &n.left) : NULL);
    } else {
        return bad_binary();
    }
    return ts_node_make(a, n, out);
}

static struct status *query_recv(struct arena *into, UNUSED const struct type_io *io,
                                 UNUSED const struct type_info *t, UNUSED int32_t typmod,
                                 struct slice s, struct datum *out)
{
    SCOPED_ARENA(a);
    const struct ts_node *q = NULL;
    struct reader r;
    reader_init(&r, s);
    uint32_t count = read_u32(&r);
    TRY(count > 0 ? recv_node(a, &r, 0, &q) : NULL);
    TRY(ts_query_write(into, q, out));
    return reader_ok(&r) && reader_left(&r) == 0 && node_count(out) == count ? NULL : bad_binary();
}

static void send_node(struct buf *out, const struct ts_node *q)
{
    for (; q != NULL; q = q->left) {
        buf_put_u8(out, q->kind == TS_WORD ? WIRE_WORD : WIRE_OPERATOR);
        buf_put_u8(out, q->kind == TS_WORD ? q->weights : (uint8_t)(TS_WORD - q->kind));
        if (q->kind == TS_WORD) {
            buf_put_u8(out, q->is_prefix);
            buf_put_slice(out, q->text);
            buf_put_u8(out, 0);
        } else if (q->kind == TS_PHRASE) {
            buf_put_u16(out, (uint16_t)q->distance);
        }
        send_node(out, q->right);
    }
}

static void query_send(UNUSED const struct type_io *io, UNUSED const struct type_info *t,
                       const struct datum *d, struct buf *out)
{
    SCOPED_ARENA(a);
    const struct ts_node *q;
    if (!status_consume(ts_query_read(a, d, &q))) { /* else no bytes, which no receiver takes */
        buf_put_u32(out, node_count(d));
        send_node(out, q);
    }
}

const struct type_ops type_ops_tsquery = {
    .input = query_input, .output = query_output, .recv = query_recv, .send = query_send};

/* ---- operators ---- */

static struct status *joined(struct eval_ctx *ctx, const struct datum *args, enum ts_kind kind,
                             int64_t distance, struct datum *out)
{
    SCOPED_ARENA(a);
    struct ts_node n = {.kind = kind, .distance = (int)distance};
    const struct ts_node *q;
    TRY(ts_check_distance(distance));
    TRY(kind != TS_NOT ? ts_query_read(a, &args[0], &n.left) : NULL);
    TRY(ts_query_read(a, &args[kind != TS_NOT], &n.right));
    TRY(ts_node_make(a, n, &q));
    return ts_query_write(ctx->arena, q, out);
}

FUNC(fn_tsquery_and)
{
    return joined(ctx, args, TS_AND, 0, out);
}

FUNC(fn_tsquery_or)
{
    return joined(ctx, args, TS_OR, 0, out);
}

FUNC(fn_tsquery_not)
{
    return joined(ctx, args, TS_NOT, 0, out);
}

FUNC(fn_tsquery_phrase)
{
    return joined(ctx, args, TS_PHRASE, nargs > 2 ? args[2].i : 1, out);
}

FUNC(fn_numnode)
{
    *out = datum_int(node_count(&args[0]));
    return NULL;
}

/* Whether the second has no word that the first has not. */
FUNC(fn_tsquery_contains)
{
    SCOPED_ARENA(a);
    struct ts_words words = {0};
    int counts[2];
    for (int i = 0; i < 2; i++) {
        const struct ts_node *q;
        TRY(ts_query_read(a, &args[i], &q));
        TRY(ts_query_words(a, q, &words));
        ts_words_unique(&words);
        counts[i] = words.n;
    }
    *out = datum_bool(counts[0] == counts[1]);
    return NULL;
}

FUNC(fn_tsquery_contained)
{
    return fn_tsquery_contains(ctx, (struct datum[]){args[1], args[0]}, 2, out);
}

/* What a document must have for it; NULL: nothing. */
static struct status *without_not(struct arena *a, const struct ts_node *q,
                                  const struct ts_node **out)
{
    struct ts_node n = *q;
    *out = q->kind == TS_WORD ? q : NULL;
    if (q->left == NULL) {
        return NULL;
    }
    TRY(ts_check_depth(0));
    TRY(without_not(a, q->left, &n.left));
    TRY(without_not(a, q->right, &n.right));
    return n.kind == TS_OR && (n.left == NULL || n.right == NULL) ? NULL : ts_node_make(a, n, out);
}

FUNC(fn_querytree)
{
    SCOPED_ARENA(a);
    const struct ts_node *q, *needed = NULL;
    TRY(ts_query_read(a, &args[0], &q));
    TRY(q != NULL ? without_not(a, q, &needed) : NULL);
    if (needed == NULL) {
        return func_bytes(ctx, slice_str(q != NULL ? "T" : ""), out);
    }
    struct buf text = {0};
    put_node(&text, needed, 0);
    return func_buf(ctx, &text, out);
}
