/*
 * EXPLAIN: describes the physical plan as a tree of items (explain_tree.h), with what each scan sends
 * where: index, key conditions, spans, pushed filter, partial aggregates, and the shards that hold
 * the spans with the node believed to lead each.
 *
 * The text format names the steps in sherd's words. The other formats give each step the nearest of
 * PostgreSQL's node types with its keys, and fold projections into the step below, as PostgreSQL does.
 *
 * ANALYZE adds rows, loops and time per node, then the transaction's counters.
 */
#include "explain.h"

#include "exec.h"

#include "analyze/analyze.h"
#include "base/scoped.h"
#include "catalog/system.h"
#include "exec/read/nearest.h"
#include "plan/append.h"
#include "plan/nearest.h"
#include "plan/node_cost.h"
#include "plan/pins.h"
#include "plan/row_locks.h"
#include "plan/search.h"
#include "router/plan_outline.h"
#include "router/router.h"
#include "exec/read/spans.h"
#include "exec/trigger/triggers.h"
#include "catalog/definition.h"
#include "txn/reads/read_places.h"

#include <math.h>
#include <stdio.h>

enum { BLOCK_BYTES = 8192, SHOWN_SHARDS_MAX = 16 };

/* Where a step stands in the plan. */
struct place_in_plan {
    struct explain_item *parent;
    const char *relationship;  /* NULL: it is the root */
    const char *subplan;       /* the name of the subplan that it is the top of; or NULL */
    const struct pnode *outer; /* the outer side of the lookup join that it is the inner side of */
    uint64_t join_loops;       /* how often that join has run */
    const struct pnode *top;   /* the outermost projection that was folded into it; or NULL */
};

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

static const char *with_names(struct explain *x, const struct expr *e, const char **names)
{
    SCOPED_BUF(b);
    expr_format(&b, x->r->eval.io, e, names);
    return b.len > 0 ? arena_strndup(x->a, b.data, b.len) : "";
}

static const char *over_input(struct explain *x, const struct expr *e, const struct pnode *in)
{
    return with_names(x, e, in == NULL ? names_of(x, 0, NULL) : names_of(x, in->ncols, in->vars));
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
    } else if (c->kind == KEY_RECORD) {
        const char *names = key_name(x, s, 0);
        for (int i = 1; i < c->nfields; i++) {
            names = arena_printf(x->a, "%s, %s", names, key_name(x, s, i));
        }
        put_comparison(x, arena_printf(x->a, "(%s)", names), c, outer, b);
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
                          struct explain_item *step)
{
    if (s->nkeys > 0) {
        explain_text(step, "Index Cond", "%s", key_text(x, s, outer));
    }
    if (s->nskipped > 0) {
        explain_text(step, "Skipped Column", "%s", key_name(x, s, s->nskipped - 1));
    }
    if (s->merged_by != 0) {
        explain_text(step, "Spans Merged By", "%s", key_name(x, s, __builtin_ctzll(s->merged_by)));
    }
    if (s->ngrouped > 0) {
        explain_text(step, "Skips Equal Keys", "up to %s", key_name(x, s, s->ngrouped - 1));
    }
}

struct shard_walk {
    struct explain_item *list;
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
    if (w->n <= SHOWN_SHARDS_MAX) {
        struct explain_item *shard = explain_group(w->list, EXPLAIN_OBJECT, "Shard");
        explain_number(shard, "Shard ID", 0, (double)s->shard_id);
        buf_printf(w->b, "%s%llu", w->n > 1 ? ", " : "", (unsigned long long)s->shard_id);
        if (s->leader_hint != 0) {
            explain_number(shard, "Leader Node", 0, (double)s->leader_hint);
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

static void spans(struct explain *x, const struct scan *s, struct explain_item *step)
{
    struct span_list l = {0};
    if (status_consume(scan_spans_unread(x->r, x->a, s, &l))) {
        return;
    }
    SCOPED_BUF(b);
    for (int i = 0; x->o->verbose && i < l.n && i < 8; i++) {
        buf_printf(&b, "%s", i > 0 ? ", " : " ");
        hex(&b, l.spans[i].start);
        if (!l.spans[i].is_point) {
            buf_printf(&b, "..");
            hex(&b, l.spans[i].end);
        }
    }
    explain_show(explain_number(step, "Spans", 0, l.n), "Spans: %d%.*s", l.n, (int)b.len,
                 b.len > 0 ? (char *)b.data : "");
    buf_clear(&b);
    if (x->r->x->env.router != NULL) {
        struct shard_walk w = {.list = explain_group(step, EXPLAIN_ARRAY, "Shards"), .b = &b};
        for (int i = 0; i < l.n; i++) {
            shard_map_scan(router_meta(x->r->x->env.router), l.spans[i].start, l.spans[i].end,
                           shard_seen, &w);
        }
        explain_show(w.list, "Shards: %.*s%s", (int)b.len, b.len > 0 ? (char *)b.data : "",
                     w.n > SHOWN_SHARDS_MAX ? ", ..." : "");
        explain_number(step, "Shard Count", 0, w.n);
    }
}

/* Fills an object that describes one part of a search. */
static void search_part(struct explain *x, const struct scan *s, const struct search *part,
                        const struct pnode *outer, struct explain_item *item)
{
    if (part->nparts > 0) {
        explain_show(item, "%s of:", part->is_any ? "Any" : "All");
        item->indent = 1;
        struct explain_item *parts =
            explain_group(item, EXPLAIN_ARRAY, part->is_any ? "Any Of" : "All Of");
        for (int i = 0; i < part->nparts; i++) {
            search_part(x, s, part->parts[i], outer,
                        explain_group(parts, EXPLAIN_OBJECT, "Search"));
        }
        return;
    }
    const char *cond = NULL;
    if (part->entries != NULL) {
        cond = part->entries->cond != NULL ? key_text(x, part->entries, outer) : "all entries";
    } else {
        const struct term_condition *c = &part->condition;
        const char *sides[] = {s->table->columns[part->index->columns[part->column]->ordinal]->name,
                               over_input(x, part->value, outer)};
        cond = arena_printf(x->a, "%s %s %s%s", sides[c->is_column_right],
                            c->op->op != NULL ? c->op->op : c->op->name, part->is_any ? "ANY " : "",
                            sides[!c->is_column_right]);
        if (part->distance != NULL) {
            cond =
                arena_printf(x->a, "%s, distance %s", cond, over_input(x, part->distance, outer));
        }
    }
    explain_string(item, "Index Name", part->index->name);
    explain_string(item, "Index Cond", cond);
    explain_show(item, "Search %s: %s", part->index->name, cond);
}

/* Returns the names of the decoded columns. */
static const char **scan_conditions(struct explain *x, const struct scan *s,
                                    const struct pnode *outer, struct explain_item *step)
{
    const struct fragment *fr = &s->fragment;
    const char **cols = ARENA_ARRAY(x->a, const char *, fr->ncolumns + 1);
    for (int i = 0; i < fr->ncolumns; i++) {
        const Sherd__V1__ColumnDesc *c = table_ordinal(s->table, (uint32_t)fr->columns[i]);
        cols[i] = c != NULL ? c->name : "xmin";
    }
    key_condition(x, s, outer, step);
    if (s->search != NULL) {
        search_part(x, s, s->search, outer, explain_group(step, EXPLAIN_OBJECT, "Search"));
    }
    if (s->filter != NULL) {
        const char *filter = with_names(x, s->filter, cols);
        explain_show(explain_string(step, "Filter", filter), "Shard Filter: %s", filter);
    }
    if (s->search != NULL && s->search->ties != NULL && outer != NULL) {
        const char **both = ARENA_ARRAY(x->a, const char *, fr->ncolumns + outer->ncols + 1);
        memcpy(both, cols, sizeof(*both) * (size_t)fr->ncolumns);
        memcpy(both + fr->ncolumns, names_of(x, outer->ncols, outer->vars),
               sizeof(*both) * (size_t)outer->ncols);
        explain_text(step, "Shard Join Filter", "%s", with_names(x, s->search->ties, both));
    }
    return cols;
}

static const char *const locks[] = {"", "KEY SHARE", "SHARE", "NO KEY UPDATE", "UPDATE"};

static struct explain_item *list_of(struct explain_item *step, const char *key, int n,
                                    const char *const *texts)
{
    struct explain_item *list = explain_group(step, EXPLAIN_LIST, key);
    for (int i = 0; i < n; i++) {
        explain_string(list, "Item", texts[i]);
    }
    return list;
}

static const char **texts_of(struct explain *x, int n, struct expr *const *exprs,
                             const char **names)
{
    const char **texts = ARENA_ARRAY(x->a, const char *, n + 1);
    for (int i = 0; i < n; i++) {
        texts[i] = with_names(x, exprs[i], names);
    }
    return texts;
}

static void flag(struct explain_item *step, const char *key)
{
    explain_show(explain_bool(step, key, true), "%s: yes", key);
}

/* The index in which the node searches for the nearest rows, or NULL. */
static const Sherd__V1__IndexDesc *nearest_index_of(const struct explain *x, const struct pnode *n)
{
    if (n->kind != P_SCAN || n->scan->nearest == NULL) {
        return NULL;
    }
    /* plan_describe() has no execution, and so no settings. */
    return x->r->x != NULL ? nearest_index(&x->r->x->env, n->scan) : n->scan->nearest->index;
}

static void scan_details(struct explain *x, const struct pnode *n, const struct pnode *outer,
                         struct explain_item *step)
{
    const struct scan *s = n->scan;
    const struct fragment *fr = &s->fragment;
    const char **cols = s->joined != NULL ? names_of(x, s->joined->ncols, s->joined->vars)
                                          : scan_conditions(x, s, outer, step);
    if (fr->ngroups > 0) {
        explain_show_list(list_of(step, "Shard Group Key", fr->ngroups,
                                  texts_of(x, fr->ngroups, fr->projections, cols)));
    }
    if (fr->naggs > 0 || fr->ngroups > 0) {
        struct explain_item *aggs = explain_group(step, EXPLAIN_LIST, "Shard Aggregate");
        for (int i = 0; i < fr->naggs; i++) {
            explain_string(aggs, "Item", fr->aggs[i].func->name);
        }
        explain_show_list(aggs);
    }
    if (s->nearest != NULL) {
        const struct expr *key = s->nearest->exact->scan->fragment.projections[n->ncols];
        explain_text(step, "Order By", "%s", with_names(x, key, cols));
    }
    if (nearest_index_of(x, n) != NULL) {
        return; /* Its spans depend on what it finds. */
    }
    if (s->nearest != NULL && s->nearest->order->is_direct) {
        flag(step, "Shard Top-N");
    }
    if (fr->nsort > 0 || s->limit != NULL) {
        flag(step, fr->nsort > 0 ? "Shard Top-N" : "Shard Limit");
    }
    if (fr->lock != LOCK_NONE) {
        explain_text(step, "Lock", "FOR %s", locks[fr->lock]);
    }
    if (x->o->verbose) {
        explain_show_list(list_of(step, "Columns", fr->ncolumns, cols));
    }
    if (x->r->stats != NULL && x->r->stats[n->id].sieves > 0) {
        explain_count(step, "Reduced by Join Keys", x->r->stats[n->id].sieves);
    }
    if (x->r->stats != NULL && x->r->stats[n->id].cached > 0) {
        explain_count(step, "Keys from Column Cache", x->r->stats[n->id].cached);
    }
    if (outer == NULL && !x->is_unbound && s->joined == NULL) {
        spans(x, s, step);
    }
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
    if (nearest_index_of(x, n) != NULL) {
        return arena_printf(x->a, "%s Index Scan on %s%s using %s",
                            s->nearest->order->is_spatial ? "Spatial" : "Vector", s->table->name,
                            alias, nearest_index_of(x, n)->name);
    }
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
        return n->nsort > 0 ? "Merge Append" : setops[(int)n->setop];
    case P_CTE:
        return arena_printf(x->a, "CTE Scan on %s", n->cte->name);
    case P_RECURSE:
        return "Recursive Union";
    case P_WORK:
        return n->work < 0 ? "Named Tuplestore Scan" : "WorkTable Scan";
    }
    return "?";
}

/* The node of PostgreSQL that comes nearest. */
static const char *node_type(const struct explain *x, const struct pnode *n)
{
    switch (n->kind) {
    case P_ONE:
    case P_FILTER:
    case P_PROJECT:
        return "Result";
    case P_SCAN:
        return n->scan->joined != NULL           ? "Nested Loop"
               : nearest_index_of(x, n) != NULL  ? "Index Scan"
               : n->scan->search != NULL         ? "Bitmap Heap Scan"
               : n->scan->fragment.entry != NULL ? "Index Only Scan"
               : n->scan->nkeys > 0 || n->scan->is_ordered || !n->scan->index->primary
                   ? "Index Scan"
                   : "Seq Scan";
    case P_APPEND:
        return n->nsort > 0 ? "Merge Append" : "Append";
    case P_SYSTEM:
        return n->nargs > 0 ? "Function Scan" : "Seq Scan";
    case P_VALUES:
        return "Values Scan";
    case P_SERIES:
        return "Function Scan";
    case P_SRF:
        return "ProjectSet";
    case P_JOIN:
        return n->nkeys > 0 ? "Hash Join" : "Nested Loop";
    case P_LOOKUP:
    case P_APPLY:
        return "Nested Loop";
    case P_LOCK:
        return "LockRows";
    case P_AGG:
        return "Aggregate";
    case P_WINDOW:
        return "WindowAgg";
    case P_SORT:
        return n->presorted > 0 ? "Incremental Sort" : "Sort";
    case P_LIMIT:
        return "Limit";
    case P_DISTINCT:
    case P_DISTINCT_ON:
        return "Unique";
    case P_SETOP:
        return n->nsort > 0                                             ? "Merge Append"
               : n->setop == SETOP_UNION_ALL || n->setop == SETOP_UNION ? "Append"
                                                                        : "SetOp";
    case P_CTE:
        return "CTE Scan";
    case P_RECURSE:
        return "Recursive Union";
    case P_WORK:
        return n->work < 0 ? "Named Tuplestore Scan" : "WorkTable Scan";
    }
    return "?";
}

static struct explain_item *step_begin(struct place_in_plan at, const char *type)
{
    struct explain_item *step = explain_group(at.parent, EXPLAIN_OBJECT, "Plan");
    explain_string(step, "Node Type", type);
    if (at.relationship != NULL) {
        explain_string(step, "Parent Relationship", at.relationship);
    }
    if (at.subplan != NULL) {
        explain_string(step, "Subplan Name", at.subplan);
    }
    explain_bool(step, "Parallel Aware", false);
    explain_bool(step, "Async Capable", false);
    step->heading = at.subplan;
    return step;
}

static void relation(struct explain *x, struct explain_item *step, const Sherd__V1__TableDesc *t,
                     const char *alias)
{
    explain_string(step, "Relation Name", t->name);
    if (x->o->verbose) {
        explain_string(step, "Schema", schema_name(x->p->catalog, t->schema_id));
    }
    explain_string(step, "Alias", alias);
}

/* The keys that PostgreSQL gives to every node of the type. The text format has them in the title. */
static void identity(struct explain *x, const struct pnode *n, struct explain_item *step)
{
    const char *type = node_type(x, n);
    const struct pnode *join = n->kind == P_SCAN ? n->scan->joined : n;
    if (join == NULL) {
        if (strncmp(type, "Index", strlen("Index")) == 0) {
            explain_string(step, "Scan Direction",
                           n->scan->fragment.is_reverse ? "Backward" : "Forward");
            const Sherd__V1__IndexDesc *vectors = nearest_index_of(x, n);
            explain_string(step, "Index Name", (vectors != NULL ? vectors : n->scan->index)->name);
        }
        relation(x, step, n->scan->table, n->scan->alias);
    } else if (join->kind == P_JOIN || join->kind == P_LOOKUP || join->kind == P_APPLY) {
        explain_string(step, "Join Type", join_name(join->join));
    } else if (n->kind == P_SYSTEM || n->kind == P_SERIES) {
        const char *name = n->kind == P_SYSTEM ? n->system->name : "generate_series";
        explain_string(step, strcmp(type, "Seq Scan") == 0 ? "Relation Name" : "Function Name",
                       name);
        if (x->o->verbose) {
            explain_string(step, "Schema", n->kind == P_SYSTEM ? n->system->schema : "pg_catalog");
        }
        explain_string(step, "Alias", name);
    } else if (n->kind == P_CTE) {
        explain_string(step, "CTE Name", n->cte->name);
        explain_string(step, "Alias", n->cte->name);
    } else if (n->kind == P_AGG) {
        explain_string(step, "Strategy",
                       n->presorted > 0 ? "Sorted" : n->ngroups > 0 ? "Hashed" : "Plain");
        explain_string(step, "Partial Mode", n->agg_mode == AGG_FINAL ? "Finalize" : "Simple");
    } else if (strcmp(type, "SetOp") == 0) {
        explain_string(step, "Strategy", "Hashed");
        explain_string(step, "Command", title(x, n));
    }
    if (strcmp(title(x, n), type) != 0) {
        explain_string(step, "Step", title(x, n));
    }
}

/* ---- estimates and measurements ---- */

static void estimates(struct explain_item *step, struct node_cost cost, double rows, int width,
                      struct buf *line)
{
    explain_number(step, "Startup Cost", 2, cost.startup);
    explain_number(step, "Total Cost", 2, cost.total);
    explain_number(step, "Plan Rows", 0, rows);
    explain_number(step, "Plan Width", 0, width);
    buf_printf(line, "  (cost=%.2f..%.2f rows=%.0f width=%d)", cost.startup, cost.total, rows,
               width);
}

/* Times and rows are averages over the loops, as in PostgreSQL. */
static void actuals(struct explain *x, struct explain_item *step, struct node_stats s,
                    struct buf *line)
{
    double loops = fmax((double)s.loops, 1), rows = (double)s.rows / loops;
    double first_ms = (double)s.first_ns / 1e6 / loops, total_ms = (double)s.ns / 1e6 / loops;
    const char *time = "";
    if (x->o->timing) {
        explain_number(step, "Actual Startup Time", 3, first_ms);
        explain_number(step, "Actual Total Time", 3, total_ms);
        time = arena_printf(x->a, "time=%.3f..%.3f ", first_ms, total_ms);
    }
    explain_number(step, "Actual Rows", 0, rows);
    explain_number(step, "Actual Loops", 0, (double)s.loops);
    if (s.loops == 0) {
        buf_printf(line, " (never executed)");
    } else {
        buf_printf(line, " (actual %srows=%.0f loops=%.0f)", time, rows, loops);
    }
}

static uint64_t temp_bytes(const struct explain *x, const struct pnode *n)
{
    return n != NULL && x->r->stats != NULL ? x->r->stats[n->id].temp_bytes : 0;
}

/* What the node has written to temporary files, without its inputs. */
static void disk_usage(struct explain *x, const struct pnode *n, struct explain_item *step)
{
    uint64_t all = temp_bytes(x, n), inputs = temp_bytes(x, n->left) + temp_bytes(x, n->right);
    if (all > inputs) {
        double kb = ceil((double)(all - inputs) / 1024);
        explain_show(explain_number(step, "Disk Usage", 0, kb), "Disk Usage: %.0fkB", kb);
    }
}

/* A router has no buffer pool and writes no WAL, so only temporary files count. Programs that ask for
 * BUFFERS or WAL expect the other keys all the same. */
static void block_usage(struct explain *x, struct explain_item *step, uint64_t temp)
{
    static const char *const unused_blocks[] = {
        "Shared Hit Blocks", "Shared Read Blocks", "Shared Dirtied Blocks", "Shared Written Blocks",
        "Local Hit Blocks",  "Local Read Blocks",  "Local Dirtied Blocks",  "Local Written Blocks",
        "Temp Read Blocks"};
    if (x->o->buffers) {
        for (size_t i = 0; i < sizeof(unused_blocks) / sizeof(*unused_blocks); i++) {
            explain_number(step, unused_blocks[i], 0, 0);
        }
        double blocks = ceil((double)temp / BLOCK_BYTES);
        explain_number(step, "Temp Written Blocks", 0, blocks);
        if (temp > 0) {
            explain_line(step, "Buffers: temp written=%.0f", blocks);
        }
    }
    if (x->o->wal) {
        explain_number(step, "WAL Records", 0, 0);
        explain_number(step, "WAL FPI", 0, 0);
        explain_number(step, "WAL Bytes", 0, 0);
    }
}

/* ---- the tree of steps ---- */

static void join_details(struct explain *x, const struct pnode *n, struct explain_item *step)
{
    int total = n->left->ncols + n->right->ncols;
    int *vars = ARENA_ARRAY(x->a, int, total + 1);
    for (int i = 0; i < total; i++) {
        vars[i] = i < n->left->ncols ? n->left->vars[i] : n->right->vars[i - n->left->ncols];
    }
    const char **names = names_of(x, total, vars);
    SCOPED_BUF(b);
    for (int i = 0; i < n->nkeys; i++) {
        buf_printf(&b, "%s%s = %s", i > 0 ? " AND " : "", names[n->left_keys[i]],
                   names[n->left->ncols + n->right_keys[i]]);
    }
    if (b.len > 0) {
        struct explain_item *cond =
            explain_text(step, "Join Cond", "%.*s", (int)b.len, (char *)b.data);
        cond->key = n->kind == P_JOIN ? "Hash Cond" : cond->key;
    }
    if (n->filter != NULL) {
        explain_text(step, "Join Filter", "%s", with_names(x, n->filter, names));
    }
}

static void sort_details(struct explain *x, const struct pnode *n, struct explain_item *step)
{
    const char **names = names_of(x, n->left->ncols, n->left->vars);
    const char **keys = ARENA_ARRAY(x->a, const char *, n->nsort + 1);
    for (int i = 0; i < n->nsort; i++) {
        keys[i] =
            arena_printf(x->a, "%s%s", names[n->sort[i].column], n->sort[i].is_desc ? " DESC" : "");
    }
    explain_show_list(list_of(step, "Sort Key", n->nsort, keys));
    if (n->presorted > 0) {
        list_of(step, "Presorted Key", n->presorted, keys);
    }
}

static void details(struct explain *x, const struct pnode *n, const struct pnode *outer,
                    struct explain_item *step)
{
    if (n->kind == P_SCAN) {
        if (n->scan->joined != NULL) {
            details(x, n->scan->joined, NULL, step);
        }
        scan_details(x, n, n->scan->is_looked_up ? outer : NULL, step);
    }
    struct explain_item *all_locks =
        n->row_locks != NULL ? explain_group(step, EXPLAIN_LIST, "Locks") : NULL;
    for (const struct row_lock *l = n->row_locks; l != NULL && l->mode != LOCK_NONE; l = l->next) {
        const char *text = arena_printf(x->a, "FOR %s OF %s", locks[l->mode], l->rel->alias);
        explain_show(explain_string(all_locks, "Item", text), "Lock: %s", text);
    }
    if (n->keeps_left) {
        explain_text(step, "Hashed Side", "first");
    }
    if (n->kind == P_SORT) {
        sort_details(x, n, step);
    }
    if (n->kind == P_AGG && n->ngroups > 0) {
        list_of(step, "Group Key", n->ngroups, names_of(x, n->ngroups, n->vars));
    }
    if (n->kind == P_WINDOW && n->filter != NULL) {
        explain_text(step, "Run Condition", "%s", over_input(x, n->filter, n));
    }
    if (n->kind == P_FILTER) {
        explain_text(step, "Filter", "%s", over_input(x, n->filter, n->left));
    }
    if (n->kind == P_JOIN || n->kind == P_LOOKUP || n->kind == P_APPLY) {
        join_details(x, n, step);
    }
}

/* The text format has this line for projections only. */
static void output(struct explain *x, const struct pnode *n, struct explain_item *step)
{
    while (x->o->format != EXPLAIN_TEXT && n->kind == P_PROJECT && n->is_permutation &&
           n->left->kind == P_PROJECT && n->left->ncols == n->ncols &&
           memcmp(n->left->vars, n->vars, sizeof(int) * (size_t)n->ncols) == 0) {
        n = n->left;
    }
    if (n->kind != P_PROJECT) {
        list_of(step, "Output", n->ncols, names_of(x, n->ncols, n->vars));
        return;
    }
    const char **names = n->left != NULL ? names_of(x, n->left->ncols, n->left->vars)
                                         : names_of(x, 0, NULL);
    explain_show_list(list_of(step, "Output", n->nexprs, texts_of(x, n->nexprs, n->exprs, names)));
}

/* The array for the inputs and subplans of a step, which is its last item. */
static struct explain_item *plans_of(struct explain_item *step)
{
    bool is_there = step->last->key != NULL && strcmp(step->last->key, "Plans") == 0;
    return is_there ? step->last : explain_group(step, EXPLAIN_ARRAY, "Plans");
}

static struct explain_item *node(struct explain *x, const struct pnode *n, struct place_in_plan at);

/* The partitions that were read, or may be. */
static void leaves(struct explain *x, const struct append *all, struct place_in_plan at,
                   struct explain_item *step)
{
    bool *wanted = ARENA_ARRAY(x->a, bool, all->tree->nleaves + 1);
    bool is_unknown = x->is_unbound || status_consume(append_foresee(x->r, x->a, all, &wanted));
    int n = all->tree->nleaves, removed = 0;
    for (int i = 0; i < n; i++) {
        wanted[i] = x->r->stats != NULL ? x->r->stats[all->inputs[i].node->id].loops > 0
                                        : wanted[i] || is_unknown;
        removed += !wanted[i];
    }
    struct explain_item *count = explain_count(step, "Subplans Removed", (uint64_t)removed);
    count->line = removed > 0 ? count->line : NULL;
    for (int i = 0; i < n; i++) {
        int leaf = all->is_reverse ? n - 1 - i : i;
        if (wanted[leaf]) {
            node(x, all->inputs[leaf].node,
                 (struct place_in_plan){plans_of(step), "Member", .outer = at.outer,
                                        .join_loops = at.join_loops});
        }
    }
}

static void inputs(struct explain *x, const struct pnode *n, struct place_in_plan at,
                   struct explain_item *step)
{
    if (n->kind == P_APPEND) {
        leaves(x, n->append, at, step);
    }
    bool was_in_shards = x->is_in_shards;
    if (n->kind == P_SCAN && n->scan->joined != NULL) {
        x->is_in_shards = true;
        n = n->scan->joined;
    }
    bool are_members = strstr(node_type(x, n), "Append") != NULL;
    if (n->left != NULL) {
        node(x, n->left,
             (struct place_in_plan){plans_of(step), are_members ? "Member" : "Outer",
                                    .outer = at.outer,
                                    .join_loops = at.join_loops});
    }
    if (n->kind == P_LOOKUP) {
        at.outer = n->left;
        at.join_loops = x->r->stats != NULL ? x->r->stats[n->id].loops : 0;
    }
    if (n->right != NULL) {
        node(x, n->right,
             (struct place_in_plan){plans_of(step), are_members ? "Member" : "Inner",
                                    .outer = n->kind != P_APPLY ? at.outer : NULL,
                                    .join_loops = at.join_loops});
    }
    x->is_in_shards = was_in_shards;
}

static void node_actuals(struct explain *x, const struct pnode *n, struct place_in_plan at,
                         struct explain_item *step, struct buf *line)
{
    struct node_stats s = x->r->stats[n->id];
    /* The inner side of a lookup join is opened for each batch of outer rows, but its estimate is for
     * all of them together. */
    if (at.outer != NULL && at.join_loops > 0 && s.loops > 0) {
        explain_number(step, "Lookup Batches", 0, (double)s.loops);
        s.loops = s.loops < at.join_loops ? s.loops : at.join_loops;
    }
    actuals(x, step, s, line);
}

static struct explain_item *node(struct explain *x, const struct pnode *n, struct place_in_plan at)
{
    at.top = at.top != NULL ? at.top : n;
    if (n->kind == P_PROJECT && n->left != NULL &&
        (x->o->format != EXPLAIN_TEXT || (n->is_permutation && !x->o->verbose))) {
        return node(x, n->left, at);
    }
    struct explain_item *step = step_begin(at, node_type(x, n));
    identity(x, n, step);
    SCOPED_BUF(line);
    buf_printf(&line, "%s%s", at.relationship == NULL ? "" : "->  ", title(x, n));
    if (x->o->costs) {
        estimates(step, node_cost(x->costs, at.top), n->rows, node_width(x->costs, at.top), &line);
    }
    bool is_measured = x->r->stats != NULL && !x->is_in_shards;
    if (is_measured) {
        node_actuals(x, n, at, step, &line);
    }
    step->line = arena_strndup(x->a, line.data, line.len);
    step->indent = at.relationship == NULL ? 2 : 6;
    if (x->o->verbose) {
        output(x, at.top, step);
    }
    if (!x->is_brief) {
        details(x, n, at.outer, step);
        disk_usage(x, n, step);
    }
    if (is_measured) {
        block_usage(x, step, temp_bytes(x, n));
    }
    inputs(x, n, at, step);
    return step;
}

static struct explain_item *write_node(struct explain *x, const struct plan_write *w,
                                       struct place_in_plan at)
{
    static const char *const verbs[] = {"", "Insert", "Update", "Delete", "", "", "Merge"};
    struct explain_item *step = step_begin(at, "ModifyTable");
    explain_string(step, "Operation", verbs[(int)w->dml->tag]);
    relation(x, step, w->t.table, w->t.table->name);
    SCOPED_BUF(line);
    buf_printf(&line, "%s on %s", verbs[(int)w->dml->tag], w->t.table->name);
    if (x->o->costs) {
        estimates(step, write_cost(x->costs, w), w->nreturning > 0 ? w->input->rows : 0,
                  returning_width(w), &line);
    }
    if (x->r->stats != NULL) {
        /* The writes of a statement are sent together, so each of them lasts as long as it does. */
        uint64_t rows = w->cte == NULL ? x->r->x->rows_affected : x->r->stats[w->input->id].rows;
        actuals(x, step,
                (struct node_stats){.rows = w->nreturning > 0 ? rows : 0,
                                    .loops = 1,
                                    .ns = x->total_ns,
                                    .first_ns = x->total_ns},
                &line);
        block_usage(x, step, temp_bytes(x, w->input));
    }
    step->line = arena_strndup(x->a, line.data, line.len);
    step->indent = 2;
    if (w->dml->conflict != CONFLICT_ERROR) {
        explain_text(step, "Conflict Resolution", "%s",
                     w->dml->conflict == CONFLICT_NOTHING ? "NOTHING" : "UPDATE");
    }
    if (w->dml->narbiters > 0) {
        struct explain_item *arbiters =
            explain_group(step, EXPLAIN_LIST, "Conflict Arbiter Indexes");
        for (int i = 0; i < w->dml->narbiters; i++) {
            explain_string(arbiters, "Item", w->dml->arbiters[i]->name);
        }
    }
    if (w->in_shards != NULL) {
        flag(step, "In Shards");
    }
    node(x, w->input, (struct place_in_plan){plans_of(step), .relationship = "Outer"});
    return step;
}

static void subplan(struct explain *x, int i, struct explain_item *root)
{
    const struct subplan *s = x->p->q->subplans[i];
    const char *name = arena_printf(x->a, "SubPlan %d", i + 1);
    struct explain_item *step =
        node(x, s->plan,
             (struct place_in_plan){plans_of(root), s->nouter > 0 ? "SubPlan" : "InitPlan",
                                    .subplan = name});
    step->heading = arena_printf(x->a, "%s%s", name, s->nouter > 0 ? " (for each row)" : " (once)");
    uint64_t hits = x->r->stats != NULL ? x->r->stats[s->plan->id].remembered : 0;
    if (hits > 0) {
        explain_number(step, "Remembered Answers", 0, (double)hits);
        step->heading = arena_printf(x->a, "%s\n    Remembered Answers: %llu", step->heading,
                                     (unsigned long long)hits);
    }
}

static void subplans(struct explain *x, struct explain_item *root)
{
    const struct query *q = x->p->q;
    for (int i = 0; i < x->p->nparts; i++) {
        const char *name = arena_printf(x->a, "CTE %s", x->p->parts[i]->cte->name);
        write_node(x, x->p->parts[i],
                   (struct place_in_plan){plans_of(root), "InitPlan", .subplan = name});
    }
    for (int i = 0; i < q->nctes; i++) {
        if (q->ctes[i]->plan != NULL) {
            const char *name = arena_printf(x->a, "CTE %s", q->ctes[i]->name);
            node(x, q->ctes[i]->plan,
                 (struct place_in_plan){plans_of(root), "InitPlan", .subplan = name});
        }
    }
    for (int i = 0; i < q->nsubplans; i++) {
        if (q->subplans[i]->plan != NULL) {
            subplan(x, i, root);
        }
    }
}

/* ---- what follows the plan ---- */

/* The settings that can change a plan or how it runs, unless they have their defaults. */
static void settings(struct explain *x, struct explain_item *query)
{
    static const char *const defaults[][2] = {
#define X(id, name) {name, "on"},
                                              PLAN_METHODS(X)
#undef X
                                              {"from_collapse_limit", "8"},
                                              {"join_collapse_limit", "8"},
                                              {"random_page_cost", "4"},
                                              {"search_path", "\"$user\", public"},
                                              {"sherd.column_cache", "auto"},
                                              {"seq_page_cost", "1"},
                                              {"sherd.disable", ""},
                                              {"sherd.outline", ""},
                                              {"work_mem", "4MB"}};
    struct explain_item *all = explain_group(query, EXPLAIN_OBJECT, "Settings");
    for (size_t i = 0; i < sizeof(defaults) / sizeof(*defaults); i++) {
        const char *value = env_setting(&x->r->x->env, defaults[i][0]);
        if (value != NULL && strcmp(value, defaults[i][1]) != 0) {
            explain_string(all, defaults[i][0], arena_strdup(x->a, value));
            explain_show(all, "%s %s = '%s'",
                         all->line == NULL ? "Settings:" : arena_printf(x->a, "%s,", all->line),
                         defaults[i][0], value);
        }
    }
}

static void planning_memory(struct explain *x, struct explain_item *query)
{
    double kb = ceil((double)arena_used(x->p->arena) / 1024);
    struct explain_item *planning = explain_group(query, EXPLAIN_OBJECT, "Planning");
    explain_show(planning, "Planning:");
    planning->indent = 2;
    explain_number(planning, "Memory Used", 0, kb);
    explain_number(planning, "Memory Allocated", 0, kb);
    explain_line(planning, "Memory: used=%.0fkB  allocated=%.0fkB", kb, kb);
}

static void duration(struct explain_item *query, const char *key, uint64_t ns)
{
    struct explain_item *item = explain_number(query, key, 3, (double)ns / 1e6);
    explain_show(item, "%s: %s ms", key, item->value);
}

static void time_parts(const struct time_use *time, struct explain_item *query)
{
    SCOPED_BUF(text);
    struct explain_item *all = explain_group(query, EXPLAIN_OBJECT, "Time Spent");
    time_use_format(time, &text);
    explain_show(all, "Time Spent: %.*s", (int)text.len, (const char *)text.data);
    for (int i = 0; i < TIME_PART_COUNT; i++) {
        explain_number(all, time_part_names[i], 3, (double)time->ns[i] / 1e6);
    }
    if (time->blocker != 0) {
        explain_number(all, "Blocker", 0, time->blocker);
    }
    struct explain_item *nodes = explain_group(all, EXPLAIN_ARRAY, "Round Trips");
    for (int i = 0; i < TIME_NODES && time->nodes[i].node_id != 0; i++) {
        struct explain_item *one = explain_group(nodes, EXPLAIN_OBJECT, "Item");
        explain_number(one, "Node", 0, (double)time->nodes[i].node_id);
        explain_number(one, "Count", 0, (double)time->nodes[i].count);
        explain_number(one, "Time", 3, (double)time->nodes[i].ns / 1e6);
    }
}

static void trigger_times(struct explain *x, struct explain_item *query)
{
    struct explain_item *all = explain_group(query, EXPLAIN_ARRAY, "Triggers");
    const struct trigger_state *state = x->r->triggers;
    for (const struct firing *t = state != NULL ? state->firings : NULL; t != NULL; t = t->next) {
        if (t->calls == 0) {
            continue;
        }
        struct explain_item *one = explain_group(all, EXPLAIN_OBJECT, "Trigger");
        explain_string(one, "Trigger Name", t->label);
        explain_string(one, "Relation", t->table_label);
        const char *time = "";
        if (x->o->timing) {
            time = arena_printf(x->a, " time=%s",
                                explain_number(one, "Time", 3, (double)t->ns / 1e6)->value);
        }
        explain_number(one, "Calls", 0, (double)t->calls);
        explain_show(one, "Trigger %s on %s:%s calls=%llu", t->label, t->table_label, time,
                     (unsigned long long)t->calls);
    }
}

static void serialization(struct explain *x, struct explain_item *query)
{
    struct explain_item *item = explain_group(query, EXPLAIN_OBJECT, "Serialization");
    const char *time = "", *format = x->o->serialize == SERIALIZE_TEXT ? "text" : "binary";
    double kb = ceil((double)x->serialized_bytes / 1024);
    if (x->o->timing) {
        time = arena_printf(x->a, "time=%s ms  ",
                            explain_number(item, "Time", 3, (double)x->serialize_ns / 1e6)->value);
    }
    explain_number(item, "Output Volume", 0, kb);
    explain_string(item, "Format", format);
    explain_show(item, "Serialization: %soutput=%.0fkB  format=%s", time, kb, format);
}

/* A cluster of one node has nothing to say here. */
static void places(struct explain *x, const struct txn_stats *s, struct explain_item *query)
{
    uint64_t nodes[2];
    if (s->reads == 0 ||
        (s->reads == s->local_reads && shard_map_nodes(router_meta(x->r->x->env.router), nodes, 2) < 2)) {
        return;
    }
    struct read_places all = read_places_of(s);
    struct explain_item *item = explain_group(query, EXPLAIN_OBJECT, "Local Reads");
    const char *reasons = "";
    for (int i = 0; i < READ_PLACES; i++) {
        explain_number(item, read_place_names[i], 0, (double)all.counts[i]);
        if (i != READ_LOCAL && all.counts[i] != 0) {
            reasons = arena_printf(x->a, "%s %s=%llu", reasons[0] != '\0' ? reasons : ", remote:",
                                   read_place_names[i], (unsigned long long)all.counts[i]);
        }
    }
    explain_show(item, "Local Reads: %llu of %llu%s", (unsigned long long)s->local_reads,
                 (unsigned long long)s->reads, reasons);
}

static void calls(struct explain *x, const struct txn_stats *s, struct explain_item *query)
{
    explain_count(query, "Keys Read in Shards", s->scanned);
    places(x, s, query);
    struct explain_item *item = explain_group(query, EXPLAIN_OBJECT, "Transaction");
    explain_number(item, "Reads", 0, (double)s->reads);
    explain_number(item, "Writes", 0, (double)s->writes);
    explain_number(item, "RPCs", 0, (double)s->rpcs);
    explain_number(item, "Rows", 0, (double)s->rows);
    explain_number(item, "Bytes", 0, (double)s->bytes);
    explain_show(item, "Transaction: %llu reads, %llu writes, %llu RPCs, %llu rows, %llu bytes",
                 (unsigned long long)s->reads, (unsigned long long)s->writes,
                 (unsigned long long)s->rpcs, (unsigned long long)s->rows,
                 (unsigned long long)s->bytes);
}

static void pin(const struct plan *p, struct explain_item *query)
{
    if (plan_pin_problem(p) != NULL) {
        explain_text(query, "Pin Not Followed", "%s", plan_pin_problem(p));
    } else if (plan_pin(p) != 0) { /* A string, since a JSON number may lose digits. */
        explain_text(query, "Pinned Plan", "%llu", (unsigned long long)plan_pin(p));
    }
}

void explain_query(struct explain *x, struct explain_item *query)
{
    const struct plan *p = x->p;
    struct place_in_plan top = {.parent = query};
    x->costs = node_costs_create(x->a, x->r->x != NULL ? x->r->x->env.router : NULL, p);
    subplans(x, p->write != NULL ? write_node(x, p->write, top) : node(x, p->root, top));
    if (x->o->outline) {
        explain_text(query, "Outline", "%s", plan_outline(p));
    }
    if (x->r->x != NULL && x->r->x->env.controls.has_outline && plan_outline_refusal(p) != NULL) {
        explain_text(query, "Outline Not Followed", "%s", plan_outline_refusal(p));
    }
    if (!x->is_brief || x->is_logged) {
        pin(p, query);
    }
    if (x->o->settings) {
        settings(x, query);
    }
    if (x->o->memory) {
        planning_memory(x, query);
    }
    if (x->o->summary) {
        duration(query, "Planning Time", x->o->planning_ns);
    }
    if (x->o->analyze && !x->hides_triggers) {
        trigger_times(x, query);
    }
    if (x->o->analyze && !x->is_logged) {
        if (x->o->serialize != SERIALIZE_NONE) {
            serialization(x, query);
        }
        if (txn_stats(x->r->x->txn) != NULL) {
            calls(x, txn_stats(x->r->x->txn), query);
        }
        if (x->o->summary) {
            time_parts(&x->time, query);
            duration(query, "Execution Time", time_use_total(&x->time));
        }
    }
}
