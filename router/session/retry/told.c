/*
 * What a statement has told the client, over all of its tries: the only place that digests rows,
 * and that leaves out what an earlier try has sent.
 *
 * A try that comes after rows were sent gives them again from the first. They are compared by their
 * digest and passed over; then it goes on where the client stands. routine/notices.c does the
 * same for notices.
 */
#include "session/session_internal.h"

#include "base/mem.h"
#include "base/scoped.h"
#include "session/report_fields.h"

#include <xxhash.h>

#include <string.h>

/* ---- digests ---- */

static void digest_add(struct digest *d, const void *data, size_t len)
{
    XXH128_hash_t h = XXH3_128bits_withSeed(data, len, d->low ^ (d->high << 1 | d->high >> 63));
    d->low = h.low64;
    d->high = h.high64;
}

void digest_row(struct digest *d, const struct batch *b, int row)
{
    uint8_t small[1024];
    size_t n = 0;
    for (int c = 0; c < b->ncols; c++) {
        const struct datum *v = &b->cols[c][row];
        const struct type_info *t = type_find(b->types[c]);
        bool is_inline = t == NULL || t->is_inline;
        size_t len = v->is_null ? 0 : is_inline ? 8 : v->len;
        uint8_t head[5] = {v->is_null ? 1 : 0};
        set_u32(head + 1, (uint32_t)len);
        const void *data = is_inline ? (const void *)&v->i : v->p;
        if (n + sizeof(head) + len > sizeof(small)) {
            digest_add(d, small, n);
            n = 0;
            digest_add(d, head, sizeof(head));
            digest_add(d, data, len);
            continue;
        }
        memcpy(small + n, head, sizeof(head));
        if (len > 0) {
            memcpy(small + n + sizeof(head), data, len);
        }
        n += sizeof(head) + len;
    }
    digest_add(d, small, n);
}

void digest_text(struct digest *d, const char *text)
{
    digest_add(d, text, strlen(text) + 1);
}

void digest_bytes(struct digest *d, struct slice bytes)
{
    digest_add(d, bytes.data, bytes.len);
}

/* Digests the message that the client gets. Only two places are left out, which depend on no row: that
 * in the server's source, and that in the client's text, of which a replay has one statement only. */
void digest_notice(struct digest *d, const struct status *st, const char *severity)
{
    SCOPED_BUF(bytes);
    struct status sent = *st;
    sent.file = nullptr;
    sent.position = st->query != nullptr ? st->position : 0;
    report_put_fields(&bytes, severity, &sent);
    digest_bytes(d, buf_slice(&bytes));
}

void digest_status(struct digest *d, const struct status *st)
{
    digest_notice(d, st, "ERROR");
}

bool digest_eq(const struct digest *a, const struct digest *b)
{
    return a->low == b->low && a->high == b->high;
}

/* ---- tries ---- */

void told_try(struct told *t)
{
    if (t->rows > t->sent) { /* all that it gave were sent */
        t->sent = t->rows;
        t->expected = t->digest;
    }
    t->digest = (struct digest){0};
    t->rows = 0;
}

/* Digests the rows that an earlier try has sent. */
static struct status *pass_over(struct told *t, const struct batch *b, int *out_first)
{
    int r = 0;
    for (; r < b->nrows && t->rows < t->sent; r++) {
        digest_row(&t->digest, b, r);
        if (++t->rows == t->sent && !digest_eq(&t->digest, &t->expected)) {
            t->is_different = true;
            return replay_differs();
        }
    }
    *out_first = r;
    return NULL;
}

struct status *told_rows(struct fiber *f, struct told *t, struct sink *sink, const struct batch *b)
{
    const struct attempt *a = CONTAINER_OF(t, struct attempt, told);
    int first = 0;
    /* Once the client has rows, only a replay is left. */
    if (a->s->forced.points_left > 0 || a->s->replay.is_doubtful) {
        TRY(again_before_result(f, a->s, !a->is_inner && !replay_is_certain(a->s)));
    }
    if (t->is_kept) {
        TRY(pass_over(t, b, &first));
        for (int r = first; r < b->nrows; r++) {
            digest_row(&t->digest, b, r);
        }
    }
    t->rows += (uint64_t)(b->nrows - first);
    if (sink == NULL || (first > 0 && first == b->nrows)) {
        return NULL;
    }
    if (!a->is_inner && a->s->inner.notices.n > 0) {
        notices_release(a->s);
    }
    t->has_sent = true;
    if (first == 0) {
        return sink->rows(f, sink, b);
    }
    struct datum **cols = mem_alloc(sizeof(*cols) * (size_t)(b->ncols + 1));
    struct batch part = batch_part(b, first, b->nrows - first, cols);
    struct status *st = sink->rows(f, sink, &part);
    mem_free(cols);
    return st;
}

struct status *told_end(struct told *t)
{
    if (t->rows >= t->sent) {
        return NULL;
    }
    t->is_different = true;
    return replay_differs();
}
