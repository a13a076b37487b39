/*
 * ltree: paths of labels, and the two kinds of patterns for them.
 *
 * A path is stored as its labels with the byte 01 between them. That byte is below every character
 * of a label, so the bytes sort as the paths do, and the descendants of a path follow it directly.
 * An lquery is stored as its canonical text, and an ltxtquery as in logic_query.h.
 */
#ifndef SQL_EXTENSION_LTREE_H
#define SQL_EXTENSION_LTREE_H

#include "../search/text_search.h"
#include "base/turn.h"

enum { LTREE_SEPARATOR = 1, LTREE_LEVELS_MAX = 65535, LTREE_BYTES_PER_TURN = 1 << 16 };

/* Counts compared bytes, and now and then lets other work run. That also notices a cancel. */
static inline struct status *ltree_count_work(size_t *io_work, size_t bytes)
{
    *io_work += bytes;
    if (*io_work < LTREE_BYTES_PER_TURN) {
        return NULL;
    }
    *io_work = 0;
    return turn_share_here();
}

/* Removes the first piece from *rest, up to the separator. False when nothing is left. */
static inline bool ltree_next_piece(struct slice *rest, uint8_t separator, struct slice *out)
{
    if (rest->len == 0) {
        return false;
    }
    const uint8_t *end = memchr(rest->data, separator, rest->len);
    *out = slice_make(rest->data, end != NULL ? (size_t)(end - rest->data) : rest->len);
    size_t used = out->len + (end != NULL);
    *rest = slice_make(rest->data + used, rest->len - used);
    return true;
}

int64_t ltree_levels(struct slice path);
struct status *ltree_check_levels(const char *what, int64_t count) STATUS_MUST_CHECK;
/* Appends the label at in->at, which must be there. */
struct status *ltree_take_label(struct ts_input *in, struct buf *out) STATUS_MUST_CHECK;
bool ltree_is_at_label(const struct ts_input *in);
struct status *ltree_syntax_error(const struct ts_input *in);

struct status *lquery_parse(struct arena *a, struct slice text,
                            struct datum *out) STATUS_MUST_CHECK;
struct status *lquery_matches(struct slice query, struct slice path, bool *out) STATUS_MUST_CHECK;
/* Appends the labels with which every matching path begins, each followed by the separator. */
void lquery_put_prefix(struct slice query, struct buf *out);
struct status *ltxtquery_parse(struct arena *a, struct slice text,
                               struct datum *out) STATUS_MUST_CHECK;
struct status *ltxtquery_matches(const struct datum *query, struct slice path,
                                 bool *out) STATUS_MUST_CHECK;

#endif
