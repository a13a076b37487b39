/* The patterns of ltree. An lquery describes a whole path level by level, and an ltxtquery asks
 * which labels occur anywhere in it. */
#include "../search/letters.h"
#include "logic_query.h"
#include "ltree.h"
#include "types/value.h"

/* ---- one label, with the modifiers % (words), @ (any case) and * (prefix) ---- */

static struct status *take_label_pattern(struct ts_input *in, struct buf *out)
{
    static const char modifiers[] = "%@*";
    bool has[3] = {false};
    TRY(ltree_take_label(in, out));
    for (const char *m; ts_peek(in) != 0 && (m = strchr(modifiers, ts_peek(in))) != NULL;
         in->at++) {
        has[m - modifiers] = true;
    }
    for (int i = 0; i < 3; i++) {
        buf_put(out, &modifiers[i], has[i]);
    }
    return NULL;
}

static bool cut_modifier(struct slice *pattern, char modifier)
{
    bool is_there = pattern->len > 0 && pattern->data[pattern->len - 1] == (uint8_t)modifier;
    pattern->len -= is_there;
    return is_there;
}

static bool word_matches(struct slice wanted, struct slice word, bool is_prefix)
{
    return is_prefix ? slice_has_prefix(word, wanted) : slice_eq(word, wanted);
}

/* Whether each word of `wanted` is among those of the label. Underscores separate words. */
static bool has_words(struct slice wanted, struct slice label, bool is_prefix)
{
    for (struct slice one; ltree_next_piece(&wanted, '_', &one);) {
        bool is_found = one.len == 0;
        for (struct slice rest = label, word; !is_found && ltree_next_piece(&rest, '_', &word);) {
            is_found = word_matches(one, word, is_prefix);
        }
        if (!is_found) {
            return false;
        }
    }
    return true;
}

static bool label_matches(struct slice pattern, struct slice label)
{
    SCOPED_BUF(lower_pattern);
    SCOPED_BUF(lower_label);
    bool is_prefix = cut_modifier(&pattern, '*');
    bool ignores_case = cut_modifier(&pattern, '@');
    bool is_by_words = cut_modifier(&pattern, '%');
    if (ignores_case) {
        letters_put_lower(&lower_pattern, pattern);
        letters_put_lower(&lower_label, label);
        pattern = buf_slice(&lower_pattern);
        label = buf_slice(&lower_label);
    }
    return is_by_words ? has_words(pattern, label, is_prefix)
                       : word_matches(pattern, label, is_prefix);
}

static struct status *test_label(struct slice pattern, struct slice label, size_t *io_work,
                                 bool *out)
{
    *out = label_matches(pattern, label);
    return ltree_count_work(io_work, pattern.len * label.len); /* Words are compared in pairs. */
}

/* ---- lquery ---- */

/* One item of an lquery. It matches from `least` to `most` labels. */
struct lquery_item {
    struct slice choices; /* separated by |; empty for a star */
    bool is_negated;
    int least, most;
};

static struct status *take_limit(struct ts_input *in, const char *which, int fallback, int *out)
{
    int n = ts_take_number(in);
    if (n > LTREE_LEVELS_MAX) {
        return status_detail(status_sql(LIMIT, "54000", "lquery syntax error"),
                             "%s limit (%d) exceeds the maximum allowed (%d).", which, n,
                             LTREE_LEVELS_MAX);
    }
    *out = n >= 0 ? n : fallback;
    return NULL;
}

/* Reads what follows an opening brace. */
static struct status *take_quantifier(struct ts_input *in, struct lquery_item *item)
{
    if (ts_peek(in) != ',' && !is_digit(ts_peek(in))) {
        return ltree_syntax_error(in);
    }
    TRY(take_limit(in, "Low", 0, &item->least));
    item->most = item->least;
    if (ts_take(in, ',')) {
        TRY(take_limit(in, "High", LTREE_LEVELS_MAX, &item->most));
    }
    if (item->least > item->most) {
        return status_detail(status_sql(INVALID, "42601", "lquery syntax error"),
                             "Low limit (%d) is greater than high limit (%d).", item->least,
                             item->most);
    }
    return ts_take(in, '}') ? NULL : ltree_syntax_error(in);
}

static void put_quantifier(const struct lquery_item *item, struct buf *out)
{
    buf_put_u8(out, '{');
    if (item->least > 0 || item->most == 0) {
        int_output(item->least, out);
    }
    if (item->least < item->most) {
        buf_put_u8(out, ',');
        if (item->most < LTREE_LEVELS_MAX) {
            int_output(item->most, out);
        }
    }
    buf_put_u8(out, '}');
}

static struct status *take_item(struct ts_input *in, struct buf *out)
{
    bool is_star = ts_take(in, '*');
    if (is_star) {
        buf_put_u8(out, '*');
    } else {
        buf_put(out, "!", ts_take(in, '!'));
        TRY(take_label_pattern(in, out));
        while (ts_take(in, '|')) {
            buf_put_u8(out, '|');
            TRY(take_label_pattern(in, out));
        }
    }
    if (ts_take(in, '{')) {
        struct lquery_item item = {0};
        TRY(take_quantifier(in, &item));
        if (!is_star || item.least > 0 || item.most < LTREE_LEVELS_MAX) {
            put_quantifier(&item, out);
        }
    }
    return NULL;
}

struct status *lquery_parse(struct arena *a, struct slice text, struct datum *out)
{
    SCOPED_BUF(canonical);
    struct ts_input in = {.text = text, .type = "lquery"};
    TRY(take_item(&in, &canonical));
    for (int64_t count = 2; ts_take(&in, '.'); count++) {
        TRY(ltree_check_levels("lquery items", count));
        buf_put_u8(&canonical, '.');
        TRY(take_item(&in, &canonical));
    }
    if (in.at < text.len) {
        return ltree_syntax_error(&in);
    }
    return func_bytes(&(struct eval_ctx){.arena = a}, buf_slice(&canonical), out);
}

static struct status *read_item(struct slice text, struct lquery_item *out)
{
    struct ts_input in = {.text = text, .type = "lquery"};
    *out = (struct lquery_item){.least = 1, .most = 1};
    if (ts_take(&in, '*')) {
        *out = (struct lquery_item){.most = LTREE_LEVELS_MAX};
    }
    out->is_negated = ts_take(&in, '!');
    size_t from = in.at;
    while (in.at < text.len && ts_peek(&in) != '{') {
        in.at++;
    }
    out->choices = slice_make(text.data + from, in.at - from);
    return ts_take(&in, '{') ? take_quantifier(&in, out) : NULL;
}

static struct status *item_takes(const struct lquery_item *item, struct slice label,
                                 size_t *io_work, bool *out)
{
    bool is_found = item->choices.len == 0;
    for (struct slice rest = item->choices, one; !is_found && ltree_next_piece(&rest, '|', &one);) {
        TRY(test_label(one, label, io_work, &is_found));
    }
    *out = is_found != item->is_negated;
    return NULL;
}

/*
 * before[i] tells whether the earlier items can match exactly the first i labels. This computes the
 * same with one more item, in one pass over the path, so no pattern needs backtracking. *out_any
 * tells whether any position is reached.
 */
static struct status *advance(const struct lquery_item *item, struct slice path, int64_t levels,
                              const uint8_t *before, uint8_t *after, bool *out_any)
{
    int64_t start = -1;   /* the latest position from which the item has enough labels */
    int64_t run = 0;      /* the item takes all labels from here on */
    int64_t reached = -1; /* the latest position of `before` so far */
    size_t work = 0;
    *out_any = false;
    for (int64_t end = 0; end <= levels; end++) {
        struct slice label;
        if (end > 0 && ltree_next_piece(&path, LTREE_SEPARATOR, &label)) {
            bool is_taken = false;
            if (reached >= run && end - reached <= item->most) {
                TRY(item_takes(item, label, &work, &is_taken));
            }
            run = is_taken ? run : end;
        }
        reached = before[end] ? end : reached;
        if (end >= item->least && before[end - item->least]) {
            start = end - item->least;
        }
        after[end] = start >= run && end - start <= item->most;
        *out_any |= after[end];
    }
    return turn_share_here();
}

struct status *lquery_matches(struct slice query, struct slice path, bool *out)
{
    SCOPED_BUF(space);
    int64_t levels = ltree_levels(path);
    size_t size = (size_t)levels + 1;
    uint8_t *before = memset(buf_extend(&space, 2 * size), 0, 2 * size);
    uint8_t *after = before + size;
    before[0] = 1;
    *out = false;
    for (struct slice text; ltree_next_piece(&query, '.', &text);) {
        struct lquery_item item;
        TRY(read_item(text, &item));
        bool is_any = false;
        TRY(advance(&item, path, levels, before, after, &is_any));
        if (!is_any) {
            return NULL;
        }
        memcpy(before, after, size);
    }
    *out = before[levels];
    return NULL;
}

void lquery_put_prefix(struct slice query, struct buf *out)
{
    for (struct slice item; ltree_next_piece(&query, '.', &item);) {
        for (size_t i = 0; i < item.len; i++) {
            if (strchr("!|{%@*", item.data[i]) != NULL) {
                return;
            }
        }
        buf_put_slice(out, item);
        buf_put_u8(out, LTREE_SEPARATOR);
    }
}

/* ---- ltxtquery ---- */

static struct status *take_operand(struct ts_input *in, struct buf *out)
{
    if (!ltree_is_at_label(in)) {
        return status_sql(INVALID, "42601", "operand syntax error");
    }
    TRY(take_label_pattern(in, out));
    return ltree_is_at_label(in) ? status_sql(INVALID, "42601", "modifiers syntax error") : NULL;
}

struct status *ltxtquery_parse(struct arena *a, struct slice text, struct datum *out)
{
    return logic_parse(a, text, take_operand, out);
}

static struct status *occurs(const void *path, struct slice pattern, bool *out)
{
    struct slice rest = *(const struct slice *)path;
    size_t work = 0;
    *out = false;
    for (struct slice label; !*out && ltree_next_piece(&rest, LTREE_SEPARATOR, &label);) {
        TRY(test_label(pattern, label, &work, out));
    }
    return NULL;
}

struct status *ltxtquery_matches(const struct datum *query, struct slice path, bool *out)
{
    return logic_evaluate(query, occurs, &path, out);
}
