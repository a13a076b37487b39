/*
 * Builds the NFA of a syntax tree by Thompson's construction.
 *
 * Invariants:
 *   1. The edges of a node lead from its entry to its exit. None of them enters its entry or leaves
 *      its exit, so a scan of one node can stop at the exit, or run backward and stop at the entry.
 *   2. A node that the matcher scans has an entry and an exit that only its neighbours in a sequence
 *      share.
 *   3. A back reference is a copy of its group without constraints. So the NFA accepts every text
 *      that the pattern matches, and more only if there are back references.
 */
#include "regex_internal.h"

struct builder {
    struct regex *re;
    struct arena *scratch;
    struct {
        struct regex_edge *v;
        int n, cap;
    } edges;
};

enum copy_kind {
    COPY_DISSECTED, /* the matcher visits this copy, so its states are noted in the nodes */
    COPY_PLAIN,
    COPY_REFERENCED, /* it stands for a back reference */
};

static struct status *build(struct builder *b, struct regex_node *n, enum copy_kind copy,
                            uint32_t from, uint32_t to);

static uint32_t new_state(struct builder *b)
{
    return b->re->state_count++;
}

static struct status *add_edge(struct builder *b, struct regex_edge edge)
{
    if (b->edges.n == REGEX_EDGES_MAX) {
        return status_hint(regex_invalid("regular expression is too complex"),
                           "Use smaller counts in nested repetitions.");
    }
    TRY(ARENA_ROOM(b->scratch, &b->edges));
    b->edges.v[b->edges.n++] = edge;
    return pace_add(&b->re->pace, 16);
}

static struct status *add_empty(struct builder *b, uint32_t from, uint32_t to)
{
    return add_edge(b, (struct regex_edge){from, to, EDGE_EMPTY, 0});
}

/* Builds the node between states of its own, which are joined to `from` and `to`. */
static struct status *build_apart(struct builder *b, struct regex_node *n, enum copy_kind copy,
                                  uint32_t from, uint32_t to, bool loops)
{
    uint32_t entry = new_state(b);
    uint32_t exit = new_state(b);
    TRY(add_empty(b, from, entry));
    TRY(build(b, n, copy, entry, exit));
    if (loops) {
        TRY(add_empty(b, exit, entry));
    }
    return add_empty(b, exit, to);
}

/* For a node whose `from` or `to` has other edges as well. */
static struct status *build_shared(struct builder *b, struct regex_node *n, enum copy_kind copy,
                                   uint32_t from, uint32_t to)
{
    return copy == COPY_DISSECTED ? build_apart(b, n, copy, from, to, false)
                                  : build(b, n, copy, from, to);
}

/* The copies are alike, so the matcher needs only the last one. */
static struct status *build_repeat(struct builder *b, const struct regex_node *repeat,
                                   struct regex_node *body, enum copy_kind copy, uint32_t from,
                                   uint32_t to)
{
    bool loops = repeat->max == REGEX_UNBOUNDED;
    uint32_t count = repeat->max;
    if (loops) {
        count = repeat->min > 0 ? repeat->min : 1;
    }
    if (count == 0) {
        return add_empty(b, from, to);
    }
    for (uint32_t i = 0; i + 1 < count; i++) {
        uint32_t next = new_state(b);
        if (i >= repeat->min) {
            TRY(add_empty(b, from, to));
        }
        TRY(build(b, body, copy == COPY_DISSECTED ? COPY_PLAIN : copy, from, next));
        from = next;
    }
    if (count > repeat->min) {
        TRY(add_empty(b, from, to));
    }
    return loops ? build_apart(b, body, copy, from, to, true)
                 : build_shared(b, body, copy, from, to);
}

static struct status *build_sequence(struct builder *b, const struct regex_node *n,
                                     enum copy_kind copy, uint32_t from, uint32_t to)
{
    if (n->child == NULL) {
        return add_empty(b, from, to);
    }
    for (struct regex_node *child = n->child; child != NULL; child = child->next) {
        uint32_t next = child->next != NULL ? new_state(b) : to;
        TRY(build(b, child, copy, from, next));
        from = next;
    }
    return NULL;
}

static struct status *build(struct builder *b, struct regex_node *n, enum copy_kind copy,
                            uint32_t from, uint32_t to)
{
    TRY(stack_check());
    if (copy == COPY_DISSECTED) {
        n->entry = from;
        n->exit = to;
        copy = (n->traits & TRAIT_DISSECTED) != 0 ? COPY_DISSECTED : COPY_PLAIN;
    }
    switch (n->kind) {
    case REGEX_SET:
        return add_edge(b, (struct regex_edge){from, to, EDGE_SET, n->number});
    case REGEX_ANCHOR:
    case REGEX_LOOK:
        if (copy == COPY_REFERENCED) {
            return add_empty(b, from, to);
        }
        if (n->kind == REGEX_LOOK) {
            return add_edge(b, (struct regex_edge){from, to, EDGE_LOOK, n->number});
        }
        b->re->anchors |= 1U << n->number;
        return add_edge(b, (struct regex_edge){from, to, EDGE_ANCHOR, n->number});
    case REGEX_SEQUENCE:
        return build_sequence(b, n, copy, from, to);
    case REGEX_CHOICE:
        for (struct regex_node *child = n->child; child != NULL; child = child->next) {
            TRY(build_shared(b, child, copy, from, to));
        }
        return NULL;
    case REGEX_REPEAT:
        return build_repeat(b, n, n->child, copy, from, to);
    case REGEX_GROUP:
        return build(b, n->child, copy, from, to);
    case REGEX_REFERENCE:
        return build_repeat(b, n, b->re->group_nodes.v[n->number - 1], COPY_REFERENCED, from, to);
    }
    return status_new(INTERNAL, "unknown node in a regular expression");
}

static struct status *build_pattern(struct builder *b, struct regex_node *root)
{
    uint32_t entry = new_state(b);
    return build(b, root, COPY_DISSECTED, entry, new_state(b));
}

/* Sorts the edges by the state that they leave. A backward graph has every edge reversed. */
static struct status *make_graph(const struct builder *b, bool is_backward, struct regex_graph *out)
{
    struct regex *re = b->re;
    TRY(arena_reserve(re->arena, (re->state_count + 1) * sizeof(*out->first) +
                                     (size_t)b->edges.n * sizeof(*out->edges)));
    out->first = ARENA_ARRAY(re->arena, uint32_t, re->state_count + 1);
    out->edges = ARENA_ARRAY(re->arena, struct regex_edge, b->edges.n);
    for (int i = 0; i < b->edges.n; i++) {
        out->first[is_backward ? b->edges.v[i].to : b->edges.v[i].from]++;
    }
    for (uint32_t state = 0; state < re->state_count; state++) {
        out->first[state + 1] += out->first[state];
    }
    for (int i = 0; i < b->edges.n; i++) {
        struct regex_edge e = b->edges.v[i];
        if (is_backward) {
            e = (struct regex_edge){e.to, e.from, e.kind, e.number};
        }
        out->edges[--out->first[e.from]] = e;
    }
    return pace_add(&re->pace, (size_t)b->edges.n);
}

static bool starts_with_anchor(const struct regex_node *n)
{
    while (n != NULL && (n->kind == REGEX_SEQUENCE || n->kind == REGEX_GROUP)) {
        n = n->child;
    }
    return n != NULL && n->kind == REGEX_ANCHOR && n->number == ANCHOR_TEXT_START;
}

struct status *regex_build_nfa(struct regex *re)
{
    SCOPED_ARENA(scratch);
    struct builder b = {.re = re, .scratch = scratch};
    TRY(build_pattern(&b, re->root));
    for (int i = 0; i < re->looks.n; i++) {
        TRY(build_pattern(&b, re->looks.v[i].pattern));
    }
    re->is_anchored = starts_with_anchor(re->root);
    TRY(make_graph(&b, false, &re->forward));
    return make_graph(&b, true, &re->backward);
}
