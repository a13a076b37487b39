/*
 * Finds matches, and divides them among the groups.
 *
 * One backward scan of the text marks where matches start. A forward scan from the first mark finds
 * the end: the farthest one, or the nearest if the pattern is lazy. The match is then dissected from
 * the root of the syntax tree down. Each node is given a span that its NFA accepts, and scans decide
 * where its children meet.
 *
 * Without back references the first choice is always right. With them the NFA accepts too much, so a
 * dissection can fail, and the next choice is tried: another meeting point, end, or start.
 */
#include "regex_internal.h"

#include "../text/unicode.h"
#include "functions/funcs.h"

static struct status *dissect(struct regex_search *s, const struct regex_node *n,
                              struct regex_span span, bool *out_matches);

/* ---- sets of positions ---- */

/* Makes an empty set of the positions in the span, both ends included. *io_arena is created if it
 * is NULL. */
static struct status *marks_init(struct arena **io_arena, struct regex_span span,
                                 struct regex_marks *out)
{
    size_t words = (span.to - span.from) / 64 + 1;
    if (*io_arena == NULL) {
        *io_arena = arena_create(0);
    }
    TRY(arena_reserve(*io_arena, words * sizeof(*out->bits)));
    *out = (struct regex_marks){span.from, ARENA_ARRAY(*io_arena, uint64_t, words)};
    return NULL;
}

/* The first mark at `from` or after it. The set covers the whole text. */
static size_t next_mark(const struct regex_marks *m, size_t from, size_t text_len)
{
    for (size_t at = from; at <= text_len; at = (at / 64 + 1) * 64) {
        uint64_t bits = m->bits[at / 64] >> (at % 64);
        if (bits != 0) {
            return at + (size_t)__builtin_ctzll(bits);
        }
    }
    return REGEX_NOWHERE;
}

/* Marks every position of the text at which a match of the node starts, or else ends. */
static struct status *mark_matches(struct regex_search *s, const struct regex_node *n,
                                   bool marks_starts, struct regex_marks *out)
{
    size_t unused;
    TRY(marks_init(&s->arena, (struct regex_span){0, s->text.len}, out));
    struct regex_scan scan = {.entry = n->entry,
                              .exit = n->exit,
                              .is_backward = marks_starts,
                              .is_floating = true,
                              .from = marks_starts ? s->text.len : 0,
                              .limit = marks_starts ? 0 : s->text.len,
                              .out_hits = out};
    return regex_scan(s, &scan, &unused);
}

/* The positions in a span from which a part of the NFA reaches the end of the span. */
struct feasible {
    struct regex_marks marks;
    uint64_t few[4]; /* the bits of a short span */
    struct arena *arena;
};

static void feasible_deinit(struct feasible *f)
{
    arena_destroy(f->arena);
}

static struct status *feasible_init(struct regex_search *s, uint32_t entry, uint32_t exit,
                                    struct regex_span span, struct feasible *f)
{
    size_t unused;
    f->marks = (struct regex_marks){span.from, f->few};
    if (span.to - span.from >= sizeof(f->few) * 8) {
        TRY(marks_init(&f->arena, span, &f->marks));
        TRY(pace_add(&s->regex->pace, (span.to - span.from) / 64));
    }
    struct regex_scan scan = {.entry = entry,
                              .exit = exit,
                              .is_backward = true,
                              .from = span.to,
                              .limit = span.from,
                              .out_hits = &f->marks};
    return regex_scan(s, &scan, &unused);
}

/* ---- the ends of a node, in the order of its preference ---- */

/* Finds the end that the node prefers next after *io_end, when it starts at within.from. *io_end is
 * REGEX_NOWHERE before the first call and after the last. */
static struct status *next_end(struct regex_search *s, const struct regex_node *n,
                               struct regex_span within, const struct regex_marks *only_at,
                               size_t *io_end)
{
    struct regex_scan scan = {.entry = n->entry,
                              .exit = n->exit,
                              .from = within.from,
                              .limit = within.to,
                              .only_at = only_at,
                              .stops_at_first = (n->traits & TRAIT_LAZY) != 0};
    if (*io_end != REGEX_NOWHERE) {
        if (*io_end == (scan.stops_at_first ? within.to : within.from)) {
            *io_end = REGEX_NOWHERE;
            return NULL;
        }
        if (scan.stops_at_first) {
            scan.hits_from = *io_end + 1;
        } else {
            scan.limit = utf8_char_before(s->text, *io_end);
        }
    }
    return regex_scan(s, &scan, io_end);
}

/* ---- dissecting ---- */

static void forget_groups(struct regex *re, uint32_t from, uint32_t to)
{
    for (uint32_t group = from; group < to; group++) {
        re->groups[group].from = REGEX_NOWHERE;
    }
}

/* Divides the span among `first` and the siblings that follow it. */
static struct status *dissect_sequence(struct regex_search *s, const struct regex_node *first,
                                       uint32_t exit, struct regex_span span, bool *out_matches)
{
    if (first->next == NULL) {
        return dissect(s, first, span, out_matches);
    }
    struct feasible rest SCOPED(feasible_deinit) = {0};
    size_t middle = REGEX_NOWHERE;
    TRY(stack_check());
    bool has_one_end = (first->traits & (TRAIT_PREFERENCE | TRAIT_MIXED | TRAIT_REFERENCES)) == 0;
    if (!has_one_end) {
        TRY(feasible_init(s, first->exit, exit, span, &rest));
    }
    for (*out_matches = false; !*out_matches;) {
        forget_groups(s->regex, first->groups_from, first->groups_to);
        TRY(next_end(s, first, span, has_one_end ? NULL : &rest.marks, &middle));
        if (middle == REGEX_NOWHERE) {
            break;
        }
        TRY(dissect(s, first, (struct regex_span){span.from, middle}, out_matches));
        if (*out_matches) {
            struct regex_span after = {middle, span.to};
            TRY(dissect_sequence(s, first->next, exit, after, out_matches));
        }
    }
    return NULL;
}

/* The first alternative that matches the whole span gets it. */
static struct status *dissect_choice(struct regex_search *s, const struct regex_node *n,
                                     struct regex_span span, bool *out_matches)
{
    *out_matches = false;
    for (const struct regex_node *c = n->child; c != NULL && !*out_matches; c = c->next) {
        size_t end;
        struct regex_scan scan = {
            .entry = c->entry, .exit = c->exit, .from = span.from, .limit = span.to};
        TRY(regex_scan(s, &scan, &end));
        if (end == span.to) {
            TRY(dissect(s, c, span, out_matches));
        }
    }
    return NULL;
}

/* The search for a way to divide a span among the iterations of a repetition. */
struct iterations {
    const struct regex_node *repeat;
    struct regex_span span;
    size_t min, max; /* at least 1 */
    struct arena *arena;
    struct {
        size_t *v;
        int n, cap;
    } ends; /* of the iterations so far; needed only for going back */
    /* For each position, 0 or the lowest number of an iteration that has led nowhere from there. A
     * later iteration would not do better, which keeps the search polynomial. */
    uint16_t *dead_ends;
};

/* Whether iteration `number`, counted from 1, may take this part of the span. */
static bool iteration_fits(const struct regex_search *s, const struct iterations *it, size_t number,
                           struct regex_span part)
{
    if (part.to == it->span.to) {
        return number >= it->min;
    }
    if (part.to == part.from) { /* only if the minimum cannot be reached in another way */
        struct slice rest = slice_make(s->text.data + part.to, it->span.to - part.to);
        return number < it->min && utf8_offset(rest, it->min - number) == rest.len;
    }
    uint16_t dead_from = it->dead_ends != NULL ? it->dead_ends[part.to - it->span.from] : 0;
    return number < it->max && (dead_from == 0 || number + 1 < dead_from);
}

static struct status *note_dead_end(struct iterations *it, size_t number, size_t at)
{
    if (number < it->min) {
        return NULL;
    }
    if (it->dead_ends == NULL) {
        size_t count = it->span.to - it->span.from + 1;
        TRY(arena_reserve(it->arena, count * sizeof(*it->dead_ends)));
        it->dead_ends = ARENA_ARRAY(it->arena, uint16_t, count);
    }
    it->dead_ends[at - it->span.from] = (uint16_t)(it->max == SIZE_MAX ? it->min : number);
    return NULL;
}

/* A depth-first search in which each iteration takes what the repeated node prefers. The groups
 * keep what the last iteration captured. */
static struct status *search_iterations(struct regex_search *s, struct iterations *it,
                                        const struct regex_marks *feasible, bool *out_matches)
{
    const struct regex_node *body = it->repeat->child;
    bool has_references = (body->traits & TRAIT_REFERENCES) != 0;
    bool may_go_back = has_references || it->max != SIZE_MAX;
    struct regex_span part = {it->span.from, REGEX_NOWHERE};
    for (size_t number = 1;;) {
        TRY(next_end(s, body, (struct regex_span){part.from, it->span.to}, feasible, &part.to));
        if (part.to == REGEX_NOWHERE) {
            if (it->ends.n == 0) {
                *out_matches = false;
                return NULL;
            }
            TRY(note_dead_end(it, number--, part.from));
            part.to = it->ends.v[--it->ends.n];
            part.from = it->ends.n > 0 ? it->ends.v[it->ends.n - 1] : it->span.from;
            continue;
        }
        bool is_last = part.to == it->span.to;
        *out_matches = iteration_fits(s, it, number, part);
        if (*out_matches && (is_last || has_references)) {
            forget_groups(s->regex, body->groups_from, body->groups_to);
            TRY(dissect(s, body, part, out_matches));
        }
        if (!*out_matches) {
            continue;
        }
        if (is_last) {
            return NULL;
        }
        if (may_go_back) {
            TRY(ARENA_ROOM(it->arena, &it->ends));
            it->ends.v[it->ends.n++] = part.to;
        }
        part = (struct regex_span){part.to, REGEX_NOWHERE};
        number++;
    }
}

static struct status *dissect_repeat(struct regex_search *s, const struct regex_node *n,
                                     struct regex_span span, bool *out_matches)
{
    /* An empty span can be no iteration, or one that is empty. Only a lazy body prefers none. */
    bool may_skip = n->min == 0 && span.from == span.to;
    if (may_skip && (n->child->traits & TRAIT_LAZY) != 0) {
        *out_matches = true;
        return NULL;
    }
    SCOPED_ARENA(a);
    struct feasible rest SCOPED(feasible_deinit) = {0};
    struct iterations it = {.repeat = n,
                            .span = span,
                            .min = n->min > 0 ? n->min : 1,
                            .max = n->max == REGEX_UNBOUNDED ? SIZE_MAX : n->max,
                            .arena = a};
    if (n->min == 0) { /* what remains after an iteration is then a match of the whole node */
        TRY(feasible_init(s, n->entry, n->exit, span, &rest));
    }
    TRY(search_iterations(s, &it, n->min == 0 ? &rest.marks : NULL, out_matches));
    if (!*out_matches) {
        forget_groups(s->regex, n->groups_from, n->groups_to);
        *out_matches = may_skip;
    }
    return NULL;
}

/* If the text at *io_at repeats `wanted` and stays before `limit`, moves *io_at past it. */
static struct status *skip_copy(struct regex_search *s, struct regex_span wanted, size_t limit,
                                size_t *io_at, bool *out_matches)
{
    struct regex *re = s->regex;
    *out_matches = true;
    while (*out_matches && wanted.from < wanted.to && *io_at < limit) {
        size_t wanted_len;
        size_t len;
        uint32_t x = utf8_decode(s->text.data + wanted.from, wanted.to - wanted.from, &wanted_len);
        uint32_t y = utf8_decode(s->text.data + *io_at, limit - *io_at, &len);
        bool folds = re->ignores_case && regex_classifies(re->options.is_ascii, x) &&
                     regex_classifies(re->options.is_ascii, y);
        *out_matches = x == y || (folds && unicode_lower(x) == unicode_lower(y));
        wanted.from += wanted_len;
        *io_at += len;
        TRY(pace_add(&re->pace, 4));
    }
    *out_matches &= wanted.from == wanted.to;
    return NULL;
}

static struct status *dissect_reference(struct regex_search *s, const struct regex_node *n,
                                        struct regex_span span, bool *out_matches)
{
    struct regex_span wanted = s->regex->groups[n->number];
    if (wanted.from == REGEX_NOWHERE || wanted.from == wanted.to) {
        *out_matches = wanted.from != REGEX_NOWHERE && span.from == span.to;
        return NULL;
    }
    size_t count = 0;
    for (*out_matches = true; *out_matches && span.from < span.to; count++) {
        TRY(skip_copy(s, wanted, span.to, &span.from, out_matches));
    }
    *out_matches &= count >= n->min && (count <= n->max || n->max == REGEX_UNBOUNDED);
    return NULL;
}

/* The node's NFA accepts the span. If the node does not match it, none of its groups is left set. */
static struct status *dissect(struct regex_search *s, const struct regex_node *n,
                              struct regex_span span, bool *out_matches)
{
    *out_matches = true;
    if ((n->traits & TRAIT_DISSECTED) == 0) {
        return NULL;
    }
    TRY(stack_check());
    switch (n->kind) {
    case REGEX_SEQUENCE:
        return dissect_sequence(s, n->child, n->exit, span, out_matches);
    case REGEX_CHOICE:
        return dissect_choice(s, n, span, out_matches);
    case REGEX_REPEAT:
        return dissect_repeat(s, n, span, out_matches);
    case REGEX_REFERENCE:
        return dissect_reference(s, n, span, out_matches);
    case REGEX_GROUP:
        TRY(dissect(s, n->child, span, out_matches));
        if (*out_matches) {
            s->regex->groups[n->number] = span;
        }
        return NULL;
    default:
        return status_new(INTERNAL, "a leaf of a regular expression has groups");
    }
}

/* ---- searching ---- */

struct status *regex_match_prepare(struct regex_search *s)
{
    const struct regex *re = s->regex;
    if (re->looks.n == 0) {
        return NULL;
    }
    s->arena = arena_create(0);
    s->looks = ARENA_ARRAY(s->arena, struct regex_marks, re->looks.n);
    for (int i = 0; i < re->looks.n; i++) {
        TRY(mark_matches(s, re->looks.v[i].pattern, !re->looks.v[i].is_behind, &s->looks[i]));
    }
    return NULL;
}

/* The first position from `from` on at which a match may start. */
static struct status *next_start(struct regex_search *s, size_t from, size_t *out)
{
    if (s->regex->is_anchored) {
        *out = from == 0 ? 0 : REGEX_NOWHERE;
        return NULL;
    }
    if (s->starts == NULL) {
        struct regex_marks starts;
        TRY(mark_matches(s, s->regex->root, true, &starts));
        s->starts = ARENA_NEW(s->arena, struct regex_marks);
        *s->starts = starts;
    }
    *out = next_mark(s->starts, from, s->text.len);
    return NULL;
}

static struct status *match_at(struct regex_search *s, size_t start, bool dissects, bool *out_found)
{
    struct regex *re = s->regex;
    struct regex_span match = {start, REGEX_NOWHERE};
    for (*out_found = false; !*out_found;) {
        TRY(next_end(s, re->root, (struct regex_span){start, s->text.len}, NULL, &match.to));
        if (match.to == REGEX_NOWHERE) {
            return NULL;
        }
        forget_groups(re, 1, re->group_count + 1);
        re->pace.work += re->group_count;
        *out_found = true;
        if (dissects) {
            TRY(dissect(s, re->root, match, out_found));
        }
    }
    re->groups[0] = match;
    return NULL;
}

struct status *regex_match_find(struct regex_search *s, size_t from, bool wants_groups,
                                bool *out_found)
{
    bool dissects = wants_groups || (s->regex->root->traits & TRAIT_REFERENCES) != 0;
    for (*out_found = false; !*out_found; from++) {
        TRY(next_start(s, from, &from));
        if (from == REGEX_NOWHERE) {
            break;
        }
        TRY(match_at(s, from, dissects, out_found));
    }
    return NULL;
}

struct status *regex_match_test(struct regex_search *s, bool *out_found)
{
    const struct regex *re = s->regex;
    if ((re->root->traits & TRAIT_REFERENCES) != 0) {
        return regex_match_find(s, 0, false, out_found);
    }
    size_t end;
    struct regex_scan scan = {.entry = re->root->entry,
                              .exit = re->root->exit,
                              .is_floating = !re->is_anchored,
                              .limit = s->text.len,
                              .stops_at_first = true};
    TRY(regex_scan(s, &scan, &end));
    *out_found = end != REGEX_NOWHERE;
    return NULL;
}
