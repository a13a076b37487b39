/*
 * EXPLAIN: the physical tree as text, one line per row, with what each scan sends where: index, key
 * conditions, spans, pushed filter, partial aggregates, and the shards that hold the spans with the
 * node believed to lead each.
 *
 * ANALYZE runs the plan first (its writes too, as in PostgreSQL) and adds rows, loops and time per
 * node, then the transaction's counters.
 */
#include "exec.h"

#include "analyze/analyze.h"
#include "catalog/system.h"
#include "plan/append.h"
#include "plan/row_locks.h"
#include "plan/search.h"
#include "router/router.h"
#include "spans.h"
#include "triggers.h"
#include "catalog/definition.h"

#include <stdio.h>

struct explain {
    const struct plan *p; /* the plan explained */
    const struct plan *outer;
    struct run *r;
    struct arena *a;
    struct buf out;
    uint64_t total_ns;
    bool is_unbound; /* without parameters: nothing can be computed */
    bool is_brief;
    bool is_in_shards; /* the parts of a join there are not counted */
};

static void line(struct explain *x, int depth, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

static void line(struct explain *x, int depth, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    char text[4096];
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    buf_printf(&x->out, "%*s%s\n", depth, "", text);
}

/* ---- expressions with names ---- */

static const char **names_of(struct explain *x, int n, const int *vars)
{
    const char **names = ARENA_ARRAY(x->a, const char *, n + 1);
    for (int i = 0; i < n; i++) {
        names[i] =
            vars[i] >= 0 && x->p->q->vars[vars[i]].name != NULL ? x->p->q->vars[vars[i]].name : "?";
    }
    return names;
}

static const char *text_of(struct explain *x, const struct expr *e, int n, const int *vars)
{
    struct buf b = {0};
    expr_format(&b, x->r->eval.io, e, names_of(x, n, vars));
    const char *s = arena_strndup(x->a, b.len > 0 ? b.data : (const uint8_t *)"", b.len);
    buf_deinit(&b);
    return s;
}

static const char *over_input(struct explain *x, const struct expr *e, const struct pnode *in)
{
    return text_of(x, e, in == NULL ? 0 : in->ncols, in == NULL ? NULL : in->vars);
}

/* ---- scans ---- */

static void put_comparison(struct explain *x, const char *column, const struct key_cond *c,
                           const struct pnode *outer, struct buf *b)
{
    static const char *const ops[] = {"", "<", "=", "<=", ">", "<>", ">="};
    if (c->nvalues == 0) {
        buf_printf(b, "%s IS %sNULL", column, c->accepts == KEY_NULL ? "" : "NOT ");
        return;
    }
    const char *op = c->kind == KEY_PATTERN ? c->op : ops[c->accepts & KEY_NOT_NULL];
    const char *first = over_input(x, c->values[0], outer);
    if (c->is_array) {
        buf_printf(b, "%s %s %s (%s)", column, op, c->needs_all ? "ALL" : "ANY", first);
    } else if (c->nvalues > 1) {
        buf_printf(b, "%s IN (%s", column, first);
        for (int v = 1; v < c->nvalues && v < 10; v++) {
            buf_printf(b, ", %s", over_input(x, c->values[v], outer));
        }
        buf_printf(b, "%s)", c->nvalues > 10 ? ", ..." : "");
    } else if ((c->accepts & KEY_NULL) != 0) {
        buf_printf(b, "(%s = %s OR %s IS NULL)", column, first, column);
    } else {
        buf_printf(b, "%s %s %s", column, op, first);
    }
}

static const char *key_name(struct explain *x, const struct scan *s, int column)
{
    const Sherd__V1__ColumnDesc *c = s->table->columns[s->key_ordinals[column]];
    return c->is_virtual ? definition_shown(x->a, c->generated_sql) : c->name;
}

static void put_key_cond(struct explain *x, const struct scan *s, const struct key_cond *c,
                         const struct pnode *outer, struct buf *b)
{
    if (c->kind == KEY_GATE) {
        buf_printf(b, "%s", over_input(x, c->values[0], outer));
    } else if (c->nterms == 0) {
        put_comparison(x, key_name(x, s, c->column), c, outer, b);
    }
    for (int i = 0; i < c->nterms && i < 10; i++) {
        bool is_nested = c->terms[i]->nterms > 1;
        buf_printf(b, "%s%s", i == 0 ? "" : c->kind == KEY_OR ? " OR " : " AND ", is_nested ? "(" : "");
        put_key_cond(x, s, c->terms[i], outer, b);
        buf_printf(b, "%s%s", is_nested ? ")" : "", i == 9 && c->nterms > 10 ? " ..." : "");
    }
}

static const char *key_text(struct explain *x, const struct scan *s, const struct pnode *outer)
{
    struct buf b = {0};
    const struct key_cond *c = s->cond;
    while (c != NULL && c->nterms == 1) {
        c = c->terms[0];
    }
    if (c != NULL) {
        put_key_cond(x, s, c, outer, &b);
    }
    for (int i = 0; c == NULL && i < s->nequal; i++) {
        buf_printf(&b, "%s%s = %s", i > 0 ? " AND " : "", key_name(x, s, i),
                   over_input(x, s->equal[i], outer));
    }
    const char *text = arena_strndup(x->a, b.len > 0 ? b.data : (const uint8_t *)"", b.len);
    buf_deinit(&b);
    return text;
}

static void key_condition(struct explain *x, const struct scan *s, const struct pnode *outer,
                          int depth)
{
    if (s->nkeys > 0) {
        line(x, depth, "Index Cond: %s", key_text(x, s, outer));
    }
    if (s->nskipped > 0) {
        line(x, depth, "Skipped Column: %s", key_name(x, s, s->nskipped - 1));
    }
    if (s->merged_by != 0) {
        line(x, depth, "Spans Merged By: %s", key_name(x, s, __builtin_ctzll(s->merged_by)));
    }
    if (s->ngrouped > 0) {
        line(x, depth, "Skips Equal Keys: up to %s", key_name(x, s, s->ngrouped - 1));
    }
}

struct shard_walk {
    struct explain *x;
    struct buf *b;
    int n;
    uint64_t last;
};

static bool shard_seen(void *ctx, const struct shard_info *s)
{
    struct shard_walk *w = ctx;
    if (s->shard_id == w->last) {
        return true;
    }
    w->last = s->shard_id;
    w->n++;
    if (w->n <= 16) {
        buf_printf(w->b, "%s%llu", w->n > 1 ? ", " : "", (unsigned long long)s->shard_id);
        if (s->leader_hint != 0) {
            buf_printf(w->b, " (node %llu)", (unsigned long long)s->leader_hint);
        }
    }
    return true;
}

static void hex(struct buf *b, struct slice s)
{
    for (size_t i = 0; i < s.len; i++) {
        buf_printf(b, "%02x", s.data[i]);
    }
}

static void spans(struct explain *x, const struct scan *s, int depth)
{
    struct span_list l = {0};
    if (status_consume(scan_spans_unread(x->r, x->a, s, &l))) {
        return;
    }
    struct buf b = {0};
    if (x->outer->explain_verbose) {
        for (int i = 0; i < l.n && i < 8; i++) {
            buf_printf(&b, "%s", i > 0 ? ", " : " ");
            hex(&b, l.spans[i].start);
            if (!l.spans[i].is_point) {
                buf_printf(&b, "..");
                hex(&b, l.spans[i].end);
            }
        }
    }
    line(x, depth, "Spans: %d%.*s", l.n, (int)b.len, b.len > 0 ? (char *)b.data : "");
    buf_clear(&b);
    if (x->r->x->env.router != NULL) {
        struct shard_walk w = {.x = x, .b = &b};
        for (int i = 0; i < l.n; i++) {
            shard_map_scan(router_meta(x->r->x->env.router), l.spans[i].start, l.spans[i].end,
                           shard_seen, &w);
        }
        line(x, depth, "Shards: %.*s%s", (int)b.len, b.len > 0 ? (char *)b.data : "",
             w.n > 16 ? ", ..." : "");
    }
    buf_deinit(&b);
}

static void search_lines(struct explain *x, const struct scan *s, const struct search *part,
                         const struct pnode *outer, int depth)
{
    if (part->nparts > 0) {
        line(x, depth, "%s of:", part->is_any ? "Any" : "All");
        for (int i = 0; i < part->nparts; i++) {
            search_lines(x, s, part->parts[i], outer, depth + 1);
        }
        return;
    }
    if (part->entries != NULL) {
        line(x, depth, "Search %s: %s", part->index->name,
             part->entries->cond != NULL ? key_text(x, part->entries, outer) : "all entries");
        return;
    }
    const struct term_condition *c = &part->condition;
    const char *sides[] = {s->table->columns[part->index->columns[part->column]->ordinal]->name,
                           over_input(x, part->value, outer)};
    line(x, depth, "Search %s: %s %s %s%s", part->index->name, sides[c->is_column_right],
         c->op->op != NULL ? c->op->op : c->op->name, part->is_any ? "ANY " : "",
         sides[!c->is_column_right]);
}

/* Returns the names of the decoded columns. */
static const char **scan_conditions(struct explain *x, const struct scan *s,
                                    const struct pnode *outer, int depth)
{
    const struct fragment *fr = &s->fragment;
    const char **cols = ARENA_ARRAY(x->a, const char *, fr->ncolumns + 1);
    for (int i = 0; i < fr->ncolumns; i++) {
        cols[i] = s->table->columns[fr->columns[i]]->name;
    }
    key_condition(x, s, outer, depth);
    if (s->search != NULL) {
        search_lines(x, s, s->search, outer, depth);
    }
    struct buf b = {0};
    if (s->filter != NULL) {
        expr_format(&b, x->r->eval.io, s->filter, cols);
        line(x, depth, "Shard Filter: %.*s", (int)b.len, (char *)b.data);
        buf_deinit(&b);
    }
    return cols;
}

static const char *const locks[] = {"", "KEY SHARE", "SHARE", "NO KEY UPDATE", "UPDATE"};

static void scan_details(struct explain *x, const struct pnode *n, const struct pnode *outer,
                         int depth)
{
    const struct scan *s = n->scan;
    const struct fragment *fr = &s->fragment;
    const char **cols = s->joined != NULL ? names_of(x, s->joined->ncols, s->joined->vars)
                                          : scan_conditions(x, s, outer, depth);
    struct buf b = {0};
    if (fr->naggs > 0 || fr->ngroups > 0) {
        for (int i = 0; i < fr->ngroups; i++) {
            buf_printf(&b, "%s", i > 0 ? ", " : "");
            expr_format(&b, x->r->eval.io, fr->projections[i], cols);
        }
        if (b.len > 0) {
            line(x, depth, "Shard Group Key: %.*s", (int)b.len, (char *)b.data);
        }
        buf_clear(&b);
        for (int i = 0; i < fr->naggs; i++) {
            buf_printf(&b, "%s%s", i > 0 ? ", " : "", fr->aggs[i].func->name);
        }
        line(x, depth, "Shard Aggregate: %.*s", (int)b.len, b.len > 0 ? (char *)b.data : "");
        buf_clear(&b);
    }
    if (fr->nsort > 0) {
        line(x, depth, "Shard Top-N: yes");
    } else if (s->limit != NULL) {
        line(x, depth, "Shard Limit: yes");
    }
    if (fr->lock != LOCK_NONE) {
        line(x, depth, "Lock: FOR %s", locks[fr->lock]);
    }
    if (x->outer->explain_verbose) {
        for (int i = 0; i < fr->ncolumns; i++) {
            buf_printf(&b, "%s%s", i > 0 ? ", " : "", cols[i]);
        }
        line(x, depth, "Columns: %.*s", (int)b.len, b.len > 0 ? (char *)b.data : "");
        buf_clear(&b);
    }
    if (x->r->stats != NULL && x->r->stats[n->id].sieves > 0) {
        line(x, depth, "Reduced by Join Keys: %llu", (unsigned long long)x->r->stats[n->id].sieves);
    }
    if (outer == NULL && !x->is_unbound && s->joined == NULL) {
        spans(x, s, depth);
    }
    buf_deinit(&b);
}

static const char *scan_title(struct explain *x, const struct pnode *n)
{
    const struct scan *s = n->scan;
    const char *how = s->fragment.entry != NULL ? "Index Only Scan"
                      : s->is_point             ? "Point Lookup"
                      : s->nkeys > 0            ? "Index Range Scan"
                      : s->is_ordered           ? "Index Scan"
                                                : "Full Scan";
    const char *alias =
        strcmp(s->alias, s->table->name) == 0 ? "" : arena_printf(x->a, " %s", s->alias);
    if (s->search != NULL) {
        return arena_printf(x->a, "%s Index Scan on %s%s",
                            s->search->has_terms ? "Inverted" : "Combined", s->table->name, alias);
    }
    return arena_printf(x->a, "%s%s on %s%s using %s", how,
                        s->fragment.is_reverse ? " Backward" : "", s->table->name, alias,
                        s->index->name);
}

/* ---- other nodes ---- */

static const char *join_name(enum join_kind k)
{
    static const char *const names[] = {"Inner", "Left", "Right", "Full", "Semi", "Anti"};
    return names[(int)k];
}

static const char *title(struct explain *x, const struct pnode *n)
{
    static const char *const setops[] = {"Append",        "Union",  "Intersect",
                                         "Intersect All", "Except", "Except All"};
    switch (n->kind) {
    case P_ONE:
        return "Result";
    case P_SCAN:
        return n->scan->joined == NULL
                   ? scan_title(x, n)
                   : arena_printf(x->a, "Shard Join (%s)", join_name(n->scan->joined->join));
    case P_APPEND:
        return arena_printf(x->a, "%sAppend on %s", n->nsort > 0 ? "Merge " : "",
                            n->append->tree->root.table->name);
    case P_SYSTEM:
        return arena_printf(x->a, "System Scan on %s", n->system->name);
    case P_VALUES:
        return arena_printf(x->a, "Values (%d rows)", n->nrows);
    case P_SERIES:
        return "Function Scan on generate_series";
    case P_SRF:
        return "Project Set";
    case P_FILTER:
        return "Filter";
    case P_PROJECT:
        return "Project";
    case P_JOIN:
        return arena_printf(x->a, "%s Join (%s)", n->nkeys > 0 ? "Hash" : "Nested Loop",
                            join_name(n->join));
    case P_LOOKUP:
        return arena_printf(x->a, "Lookup Join (%s)", join_name(n->join));
    case P_LOCK:
        return "Lock Rows";
    case P_APPLY:
        return arena_printf(x->a, "Lateral Join (%s)", join_name(n->join));
    case P_AGG:
        return arena_printf(x->a, "%s%s", n->agg_mode == AGG_FINAL ? "Final " : "",
                            n->presorted > 0 ? "Incremental Aggregate"
                            : n->ngroups > 0 ? "Hash Aggregate"
                                             : "Aggregate");
    case P_WINDOW:
        return "Window";
    case P_SORT:
        return n->presorted > 0 ? "Incremental Sort" : n->limit != NULL ? "Top-N Sort" : "Sort";
    case P_LIMIT:
        return "Limit";
    case P_DISTINCT:
        return n->presorted > 0 ? "Incremental Distinct" : "Distinct";
    case P_DISTINCT_ON:
        return "Distinct On";
    case P_SETOP:
        return setops[(int)n->setop];
    case P_CTE:
        return arena_printf(x->a, "CTE Scan on %s", n->cte->name);
    case P_RECURSE:
        return "Recursive Union";
    case P_WORK:
        return n->work < 0 ? "Named Tuplestore Scan" : "WorkTable Scan";
    }
    return "?";
}

static uint64_t temp_bytes(const struct explain *x, const struct pnode *n)
{
    return n != NULL && x->r->stats != NULL ? x->r->stats[n->id].temp_bytes : 0;
}

/* What the node has written to temporary files, without its inputs. */
static void disk_usage(struct explain *x, const struct pnode *n, int depth)
{
    uint64_t all = temp_bytes(x, n), inputs = temp_bytes(x, n->left) + temp_bytes(x, n->right);
    if (all > inputs) {
        line(x, depth, "Disk Usage: %llukB", (unsigned long long)(all - inputs + 1023) / 1024);
    }
}

static void details(struct explain *x, const struct pnode *n, const struct pnode *outer, int depth)
{
    struct buf b = {0};
    if (n->kind == P_SCAN) {
        if (n->scan->joined != NULL) {
            details(x, n->scan->joined, NULL, depth);
        }
        scan_details(x, n, outer, depth);
    }
    for (const struct row_lock *l = n->row_locks; l != NULL; l = l->next) {
        line(x, depth, "Lock: FOR %s OF %s", locks[l->mode], l->rel->alias);
    }
    if (n->keeps_left) {
        line(x, depth, "Hashed Side: first");
    }
    if (n->kind == P_SORT) {
        for (int i = 0; i < n->nsort; i++) {
            const char **names = names_of(x, n->left->ncols, n->left->vars);
            buf_printf(&b, "%s%s%s", i > 0 ? ", " : "", names[n->sort[i].column],
                       n->sort[i].is_desc ? " DESC" : "");
        }
        line(x, depth, "Sort Key: %.*s", (int)b.len, (char *)b.data);
    }
    if (n->kind == P_FILTER) {
        line(x, depth, "Filter: %s", over_input(x, n->filter, n->left));
    }
    if (n->kind == P_JOIN || n->kind == P_LOOKUP || n->kind == P_APPLY) {
        const char **l = names_of(x, n->left->ncols, n->left->vars),
                   **r = names_of(x, n->right->ncols, n->right->vars);
        for (int i = 0; i < n->nkeys; i++) {
            buf_printf(&b, "%s%s = %s", i > 0 ? " AND " : "", l[n->left_keys[i]],
                       r[n->right_keys[i]]);
        }
        if (b.len > 0) {
            line(x, depth, "Join Cond: %.*s", (int)b.len, (char *)b.data);
        }
        if (n->filter != NULL) {
            int total = n->left->ncols + n->right->ncols;
            int *vars = ARENA_ARRAY(x->a, int, total + 1);
            for (int i = 0; i < total; i++) {
                vars[i] =
                    i < n->left->ncols ? n->left->vars[i] : n->right->vars[i - n->left->ncols];
            }
            line(x, depth, "Join Filter: %s", text_of(x, n->filter, total, vars));
        }
    }
    if (n->kind == P_PROJECT && x->outer->explain_verbose) {
        for (int i = 0; i < n->nexprs; i++) {
            buf_printf(&b, "%s%s", i > 0 ? ", " : "", over_input(x, n->exprs[i], n->left));
        }
        line(x, depth, "Output: %.*s", (int)b.len, b.len > 0 ? (char *)b.data : "");
    }
    buf_deinit(&b);
}

static void node(struct explain *x, const struct pnode *n, const struct pnode *outer, int depth,
                 bool is_root);

/* The partitions that were read, or may be. */
static void leaves(struct explain *x, const struct append *all, const struct pnode *outer,
                   int depth)
{
    bool *wanted = ARENA_ARRAY(x->a, bool, all->tree->nleaves + 1);
    bool is_unknown = x->is_unbound || status_consume(append_foresee(x->r, x->a, all, &wanted));
    int n = all->tree->nleaves, removed = 0;
    for (int i = 0; i < n; i++) {
        wanted[i] = x->r->stats != NULL ? x->r->stats[all->inputs[i].node->id].loops > 0
                                        : wanted[i] || is_unknown;
        removed += !wanted[i];
    }
    if (removed > 0) {
        line(x, depth, "Subplans Removed: %d", removed);
    }
    for (int i = 0; i < n; i++) {
        int leaf = all->is_reverse ? n - 1 - i : i;
        if (wanted[leaf]) {
            node(x, all->inputs[leaf].node, outer, depth, false);
        }
    }
}

static void node(struct explain *x, const struct pnode *n, const struct pnode *outer, int depth,
                 bool is_root)
{
    if (n->kind == P_PROJECT && n->is_permutation && !x->outer->explain_verbose) {
        node(x, n->left, outer, depth, is_root); /* moves columns only */
        return;
    }
    struct buf b = {0};
    buf_printf(&b, "%s%s", is_root ? "" : "->  ", title(x, n));
    if (x->outer->explain_costs) {
        buf_printf(&b, "  (rows=%.0f)", n->rows);
    }
    if (x->r->stats != NULL && !x->is_in_shards) {
        const struct node_stats *s = &x->r->stats[n->id];
        buf_printf(&b, "  (actual time=%.3f ms rows=%llu loops=%llu)", (double)s->ns / 1e6,
                   (unsigned long long)s->rows, (unsigned long long)s->loops);
    }
    line(x, depth, "%.*s", (int)b.len, (char *)b.data);
    buf_deinit(&b);
    int inner = depth + (is_root ? 2 : 6);
    if (!x->is_brief) {
        details(x, n, outer, inner);
        disk_usage(x, n, inner);
    }
    if (n->kind == P_APPEND) {
        leaves(x, n->append, outer, inner);
    }
    bool was_in_shards = x->is_in_shards;
    if (n->kind == P_SCAN && n->scan->joined != NULL) {
        x->is_in_shards = true;
        n = n->scan->joined;
    }
    if (n->left != NULL) {
        node(x, n->left, n->right == NULL ? outer : NULL, inner, false);
    }
    if (n->right != NULL) {
        node(x, n->right, n->kind == P_LOOKUP ? n->left : NULL, inner, false);
    }
    x->is_in_shards = was_in_shards;
}

static void write_node(struct explain *x, const struct plan_write *w, int depth)
{
    static const char *const verbs[] = {"", "Insert", "Update", "Delete", "", "", "Merge"};
    line(x, depth, "%s on %s", verbs[(int)w->dml->tag], w->t.table->name);
    if (w->dml->conflict != CONFLICT_ERROR) {
        line(x, depth + 2, "Conflict Resolution: %s",
             w->dml->conflict == CONFLICT_NOTHING ? "NOTHING" : "UPDATE");
    }
    if (w->in_shards != NULL) {
        line(x, depth + 2, "In Shards: yes");
    }
    node(x, w->input, NULL, depth + 2, false);
}

static void subplans(struct explain *x)
{
    const struct query *q = x->p->q;
    for (int i = 0; i < x->p->nparts; i++) {
        line(x, 2, "CTE %s", x->p->parts[i]->cte->name);
        write_node(x, x->p->parts[i], 4);
    }
    for (int i = 0; i < q->nctes; i++) {
        if (q->ctes[i]->plan != NULL) {
            line(x, 2, "CTE %s", q->ctes[i]->name);
            node(x, q->ctes[i]->plan, NULL, 4, false);
        }
    }
    for (int i = 0; i < q->nsubplans; i++) {
        if (q->subplans[i]->plan != NULL) {
            line(x, 2, "SubPlan %d%s", i + 1,
                 q->subplans[i]->nouter > 0 ? " (for each row)" : " (once)");
            uint64_t hits =
                x->r->stats != NULL ? x->r->stats[q->subplans[i]->plan->id].remembered : 0;
            if (hits > 0) {
                line(x, 4, "Remembered Answers: %llu", (unsigned long long)hits);
            }
            node(x, q->subplans[i]->plan, NULL, 4, false);
        }
    }
}

static void trigger_times(struct explain *x)
{
    const struct trigger_state *state = x->r->triggers;
    for (const struct firing *t = state != NULL ? state->firings : NULL; t != NULL; t = t->next) {
        if (t->calls > 0) {
            line(x, 0, "Trigger %s: time=%.3f calls=%llu", t->label, (double)t->ns / 1e6,
                 (unsigned long long)t->calls);
        }
    }
}

static void whole(struct explain *x)
{
    const struct plan *p = x->p;
    if (p->write != NULL) {
        write_node(x, p->write, 0);
    } else {
        node(x, p->root, NULL, 0, true);
    }
    subplans(x);
    if (x->r->stats != NULL) {
        trigger_times(x);
        const struct txn_stats *s = txn_stats(x->r->x->txn);
        if (s != NULL) {
            line(x, 0, "Keys Read in Shards: %llu", (unsigned long long)s->scanned);
            line(x, 0, "Transaction: %llu reads, %llu writes, %llu RPCs, %llu rows, %llu bytes",
                 (unsigned long long)s->reads, (unsigned long long)s->writes,
                 (unsigned long long)s->rpcs, (unsigned long long)s->rows,
                 (unsigned long long)s->bytes);
        }
        line(x, 0, "Execution Time: %.3f ms", (double)x->total_ns / 1e6);
    }
}

static struct status *run_it(struct explain *x)
{
    struct run *r = x->r;
    struct op *op = NULL;
    uint64_t start = loop_clock_ns(fiber_loop(r->f));
    r->stats = ARENA_ARRAY(x->a, struct node_stats, x->p->nnodes + 1);
    if (plan_writes(x->p)) {
        TRY(run_write(r, &op));
    } else {
        TRY(run_open(r, x->a, x->p->root, &op));
    }
    struct status *st = NULL;
    struct batch *b = NULL;
    do {
        st = op == NULL ? NULL : op_next(r->f, op, &b);
    } while (st == NULL && b != NULL);
    op_close(op);
    x->total_ns = loop_clock_ns(fiber_loop(r->f)) - start;
    return st;
}

static void json_text(struct buf *out, struct slice s)
{
    buf_printf(out, "[\n  {\n    \"Plan\": [\n");
    const uint8_t *p = s.data, *end = s.data + s.len;
    while (p < end) {
        const uint8_t *nl = memchr(p, '\n', (size_t)(end - p));
        const uint8_t *stop = nl == NULL ? end : nl;
        buf_printf(out, "      \"");
        for (; p < stop; p++) {
            if (*p == '"' || *p == '\\') {
                buf_put_u8(out, '\\');
            }
            buf_put_u8(out, *p < 0x20 ? ' ' : *p);
        }
        p = stop + 1;
        buf_printf(out, "\"%s\n", p < end ? "," : "");
    }
    buf_printf(out, "    ]\n  }\n]");
}

static struct op *rows_of(struct arena *a, struct slice text, bool single)
{
    uint32_t *types = ARENA_ARRAY(a, uint32_t, 1);
    types[0] = TYPE_TEXT;
    int n = 1;
    for (size_t i = 0; !single && i < text.len; i++) {
        n += text.data[i] == '\n';
    }
    struct batch *b = batch_create(a, 1, types, n);
    const uint8_t *p = text.data, *end = text.data + text.len;
    while (p < end) {
        const uint8_t *nl = single ? NULL : memchr(p, '\n', (size_t)(end - p));
        const uint8_t *stop = nl == NULL ? end : nl;
        b->cols[0][b->nrows++] = datum_bytes(arena_copy(a, slice_make(p, (size_t)(stop - p))));
        p = stop + 1;
    }
    struct batch **list = ARENA_ARRAY(a, struct batch *, 1);
    list[0] = b;
    return op_batches(a, 1, types, list, 1);
}

struct status *explain_open(struct fiber *f, const struct plan *p, struct exec *x, struct op **out)
{
    struct explain e = {.p = p->inner, .outer = p, .a = x->arena};
    TRY(run_create(f, p->inner, x, &e.r));
    if (p->explain_analyze) {
        TRY(run_it(&e));
    }
    whole(&e);
    if (p->explain_json) {
        struct buf json = {0};
        json_text(&json, buf_slice(&e.out));
        *out = rows_of(x->arena, buf_slice(&json), true);
        buf_deinit(&json);
    } else {
        *out = rows_of(x->arena, buf_slice(&e.out), false);
    }
    buf_deinit(&e.out);
    return NULL;
}

void plan_describe(const struct plan *p, const struct type_io *io, bool with_details,
                   struct buf *out)
{
    const struct plan options = {.explain_costs = true};
    struct run r = {.eval.io = io};
    struct explain e = {.p = p->inner != NULL ? p->inner : p,
                        .outer = &options,
                        .r = &r,
                        .a = arena_create(0),
                        .out = *out,
                        .is_unbound = true,
                        .is_brief = !with_details};
    whole(&e);
    *out = e.out;
    out->len--; /* the last newline */
    arena_destroy(e.a);
}
