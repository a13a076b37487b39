/* Queries: WITH, select lists, set operations and the clauses behind FROM, a line each. */
#include "printer.h"

#include "analyze/select.h"

struct printed_select {
    struct printer *p;
    const PgQuery__SelectStmt *s;
    const struct block *block;
    struct result_form form;
    struct term *targets; /* NULL: a set operation, or VALUES */
    struct buf b;
};

void put_wrapped(struct printer *p, struct buf *b, const char *item, bool must_break)
{
    size_t line = b->len;
    while (p->wrap >= 0 && line > 0 && b->data[line - 1] != (uint8_t)BREAK[0]) {
        line--;
    }
    bool breaks = p->wrap >= 0 && item[0] != BREAK[0] &&
                  (must_break || b->len - line + strlen(item) + 2 > (size_t)p->wrap);
    buf_printf(b, ", %s%s", breaks ? put_line(p, INDENT_SMALL - INDENT) : "", item);
}

/* Begins a line; the keyword has the blanks that align it. */
static void clause(struct printed_select *q, const char *keyword, const char *text)
{
    keyword += q->p->is_flat ? strspn(keyword, " ") - 1 : 0;
    buf_printf(&q->b, "%s%s%s", put_line(q->p, -INDENT), keyword, text);
}

static type_oid column_type(const struct printed_select *q, int i)
{
    const struct block *b = q->block;
    return i < b->nouts ? q->p->z->q->vars[b->outs[i]].type : TYPE_TEXT;
}

/* ---- WITH ---- */

/* The analyzer has seen only a copy of the constant. */
static const char *cycle_mark(struct printer *p, const PgQuery__Node *n)
{
    struct expr *e;
    p->is_lost |= status_consume(analyze_expr(p->z, scope_new(p->z, NULL), n, &e));
    return term_typed(p, print_term(p, n), TYPE_TEXT).text;
}

static void search_and_cycle(struct printer *p, struct buf *b, const PgQuery__CommonTableExpr *c)
{
    const PgQuery__CTESearchClause *s = c->search_clause;
    const PgQuery__CTECycleClause *y = c->cycle_clause;
    if (s != NULL) {
        buf_printf(b, " SEARCH %s FIRST BY %s SET %s",
                   s->search_breadth_first ? "BREADTH" : "DEPTH",
                   put_names(p, s->search_col_list, s->n_search_col_list, ", "),
                   put_name(p, s->search_seq_column));
    }
    if (y != NULL) {
        const char *mark = cycle_mark(p, y->cycle_mark_value);
        const char *other = cycle_mark(p, y->cycle_mark_default);
        bool is_usual = strcmp(mark, "true") == 0 && strcmp(other, "false") == 0;
        buf_printf(b, " CYCLE %s SET %s%s USING %s",
                   put_names(p, y->cycle_col_list, y->n_cycle_col_list, ", "),
                   put_name(p, y->cycle_mark_column),
                   is_usual ? "" : put(p, " TO %s DEFAULT %s", mark, other),
                   put_name(p, y->cycle_path_column));
    }
}

void print_with(struct printer *p, struct buf *b, const PgQuery__WithClause *w)
{
    p->indent += INDENT;
    for (size_t i = 0; i < w->n_ctes; i++) {
        const PgQuery__CommonTableExpr *c = w->ctes[i]->common_table_expr;
        buf_printf(b, "%s%s",
                   i > 0          ? ", "
                   : w->recursive ? " WITH RECURSIVE "
                                  : " WITH ",
                   put_name(p, c->ctename));
        if (c->n_aliascolnames > 0) {
            buf_printf(b, "(%s)", put_names(p, c->aliascolnames, c->n_aliascolnames, ", "));
        }
        const char *how = c->ctematerialized == PG_QUERY__CTEMATERIALIZE__CTEMaterializeAlways
                              ? "MATERIALIZED "
                          : c->ctematerialized == PG_QUERY__CTEMATERIALIZE__CTEMaterializeNever
                              ? "NOT MATERIALIZED "
                              : "";
        buf_printf(
            b, " AS %s(%s%s%s)", how, put_line(p, 0),
            print_statement(p, c->ctequery, (struct result_form){.are_names_seen = true}),
            put_line(p, 0));
        search_and_cycle(p, b, c);
    }
    p->indent -= INDENT;
    buf_printf(b, "%s", put_line(p, 0));
}

/* ---- keys of DISTINCT ON, GROUP BY and ORDER BY ---- */

/* An item that was not analyzed means a column of the result. */
static struct term key_term(struct printed_select *q, const PgQuery__Node *n)
{
    const char *name = plain_name(n);
    bool is_position = n->node_case == PG_QUERY__NODE__NODE_A_CONST;
    if (trace_find(q->p->trace, n) != NULL || (name == NULL && !is_position)) {
        return print_term(q->p, n);
    }
    for (int i = 0; i < q->block->nouts; i++) {
        if (is_position ? n->a_const->ival->ival == i + 1 : strcmp(q->block->names[i], name) == 0) {
            return q->targets != NULL
                       ? q->targets[i]
                       : (struct term){.kind = TERM_COLUMN, .text = put(q->p, "%d", i + 1)};
        }
    }
    return term_lost(q->p);
}

/* In ORDER BY and DISTINCT ON, a bare name would mean the result column that has it. */
static struct term sort_term(struct printed_select *q, const PgQuery__Node *n)
{
    struct printer *p = q->p;
    struct term t = key_term(q, n);
    for (int i = 0; p->is_bare && t.kind == TERM_COLUMN && q->targets != NULL &&
                    q->s->n_from_clause == 1 && i < q->block->nouts;
         i++) {
        const char *name = q->form.names != NULL ? q->form.names[i] : q->block->names[i];
        if (strcmp(name, t.value) == 0 && strcmp(q->targets[i].text, t.text) != 0) {
            const struct from_entry *e = trace_find(p->trace, q->s->from_clause[0])->entry;
            t.text = put(p, "%s.%s", put_name(p, e->shown), t.text);
            break;
        }
    }
    return t;
}

static const char *group_item(struct printed_select *q, const PgQuery__Node *n,
                              PgQuery__GroupingSetKind in);

static const char *group_items(struct printed_select *q, PgQuery__Node *const *items, size_t n,
                               PgQuery__GroupingSetKind in)
{
    struct buf b = {0};
    for (size_t i = 0; i < n; i++) {
        buf_printf(&b, "%s%s", i > 0 ? ", " : "", group_item(q, items[i], in));
    }
    return put_take(q->p, &b);
}

#define PLAIN_KEYS PG_QUERY__GROUPING_SET_KIND__GROUPING_SET_SIMPLE

static const char *group_item(struct printed_select *q, const PgQuery__Node *n,
                              PgQuery__GroupingSetKind in)
{
    if (n->node_case == PG_QUERY__NODE__NODE_GROUPING_SET) {
        const PgQuery__GroupingSet *g = n->grouping_set;
        const char *head = g->kind == PG_QUERY__GROUPING_SET_KIND__GROUPING_SET_ROLLUP ? "ROLLUP"
                           : g->kind == PG_QUERY__GROUPING_SET_KIND__GROUPING_SET_CUBE ? "CUBE"
                           : g->kind == PG_QUERY__GROUPING_SET_KIND__GROUPING_SET_SETS
                               ? "GROUPING SETS "
                               : "";
        return put(q->p, "%s(%s)", head, group_items(q, g->content, g->n_content, g->kind));
    }
    bool is_list =
        n->node_case == PG_QUERY__NODE__NODE_ROW_EXPR && trace_find(q->p->trace, n) == NULL;
    const char *text = is_list ? group_items(q, n->row_expr->args, n->row_expr->n_args, PLAIN_KEYS)
                               : print_key(q->p, key_term(q, n), NULL);
    return in == PG_QUERY__GROUPING_SET_KIND__GROUPING_SET_SETS || (is_list && in != PLAIN_KEYS)
               ? put(q->p, "(%s)", text)
               : text;
}

/* ---- one block ---- */

static void values(struct printed_select *q)
{
    for (size_t i = 0; i < q->s->n_values_lists; i++) {
        const PgQuery__List *l = q->s->values_lists[i]->list;
        struct term *terms;
        int n = print_list(q->p, l->items, l->n_items, &terms);
        for (int k = 0; k < n; k++) {
            terms[k] = term_unspread(q->p, term_typed(q->p, terms[k], column_type(q, k)));
            terms[k].text = terms[k].type != column_type(q, k)
                                ? term_inside(q->p, terms[k], TERM_CAST, true)
                                : terms[k].text;
        }
        buf_printf(&q->b, "%s(%s)", i > 0 ? ", " : "VALUES ", put_terms(q->p, terms, n, ","));
    }
}

static void targets(struct printed_select *q)
{
    struct printer *p = q->p;
    const PgQuery__SelectStmt *s = q->s;
    int n = print_list(p, s->target_list, s->n_target_list, &q->targets);
    if (n > q->block->nouts) { /* fewer: SEARCH and CYCLE have added some */
        p->is_lost = true;
        q->targets = NULL;
        return;
    }
    buf_printf(&q->b, "%sSELECT%s", p->is_flat ? "" : " ", s->n_distinct_clause > 0 ? " DISTINCT" : "");
    if (s->n_distinct_clause > 0 && s->distinct_clause[0] != NULL &&
        s->distinct_clause[0]->node_case != PG_QUERY__NODE__NODE__NOT_SET) {
        for (size_t i = 0; i < s->n_distinct_clause; i++) {
            buf_printf(&q->b, "%s%s", i > 0 ? ", " : " ON (",
                       print_key(p, sort_term(q, s->distinct_clause[i]), NULL));
        }
        buf_printf(&q->b, ")");
    }
    bool was_tall = false;
    for (int i = 0; i < n; i++) {
        struct term t = term_unspread(p, term_typed(p, q->targets[i], column_type(q, i)));
        const char *name = q->form.names != NULL ? q->form.names[i] : q->block->names[i];
        const char *own = t.kind == TERM_COLUMN    ? t.value
                          : q->form.are_names_seen ? ""
                                                   : "?column?";
        const char *text =
            strcmp(own, name) == 0 ? t.text : put(p, "%s AS %s", t.text, put_name(p, name));
        if (i == 0) {
            buf_printf(&q->b, " %s", text);
        } else {
            put_wrapped(p, &q->b, text, was_tall);
        }
        was_tall = text[0] != '\0' && strstr(text + 1, BREAK) != NULL;
    }
}

static void simple(struct printed_select *q)
{
    struct printer *p = q->p;
    const PgQuery__SelectStmt *s = q->s;
    targets(q);
    print_from(p, s, "FROM", &q->b);
    if (s->where_clause != NULL) {
        clause(q, "  WHERE ", print_condition(p, s->where_clause));
    }
    if (s->n_group_clause > 0) {
        clause(q, s->group_distinct ? "  GROUP BY DISTINCT " : "  GROUP BY ",
               group_items(q, s->group_clause, s->n_group_clause, PLAIN_KEYS));
    }
    if (s->having_clause != NULL) {
        clause(q, " HAVING ", print_condition(p, s->having_clause));
    }
    for (size_t i = 0; i < s->n_window_clause; i++) {
        const PgQuery__WindowDef *w = s->window_clause[i]->window_def;
        if (i == 0) {
            clause(q, "  WINDOW ", "");
        }
        buf_printf(&q->b, "%s%s AS %s", i > 0 ? ", " : "", put_name(p, w->name),
                   print_window(p, w));
    }
}

/* VALUES whose columns have other names than its own. */
static void named_values(struct printed_select *q)
{
    struct printer *p = q->p;
    bool are_own = true;
    for (int i = 0; q->form.names != NULL && i < q->block->nouts; i++) {
        are_own &= strcmp(q->form.names[i], q->block->names[i]) == 0;
    }
    for (int i = 0; !are_own && i < q->block->nouts; i++) {
        const char *own = q->block->names[i], *name = q->form.names[i];
        const char *text = put(p, "%s%s%s", p->is_bare ? "" : "\"*VALUES*\".", own,
                               strcmp(own, name) == 0 ? "" : put(p, " AS %s", put_name(p, name)));
        if (i == 0) {
            buf_printf(&q->b, " SELECT %s", text);
        } else {
            put_wrapped(p, &q->b, text, false);
        }
    }
    buf_printf(&q->b, "%s", are_own ? " " : put(p, "%s   FROM (", put_line(p, -INDENT)));
    values(q);
    buf_printf(&q->b, "%s", are_own ? "" : ") \"*VALUES*\"");
}

/* ---- set operations ---- */

static bool has_own_clauses(const PgQuery__SelectStmt *s)
{
    return s->with_clause != NULL || s->n_sort_clause > 0 || s->limit_count != NULL ||
           s->limit_offset != NULL || s->n_locking_clause > 0;
}

static const char *side(struct printer *p, const PgQuery__SelectStmt *s, struct result_form form,
                        bool is_nested)
{
    if (has_own_clauses(s)) {
        return put(p, "(%s)", print_select(p, s, form));
    }
    if (!is_nested) {
        return print_select(p, s, form);
    }
    p->indent += INDENT;
    const char *inner = put(p, "%s%s", put_line(p, 0), print_select(p, s, form));
    p->indent -= INDENT;
    return put(p, "(%s%s)", inner, put_line(p, 0));
}

static void set_operation(struct printed_select *q)
{
    struct printer *p = q->p;
    const PgQuery__SelectStmt *s = q->s, *l = s->larg, *r = s->rarg;
    bool nests_left =
        l->larg != NULL && !has_own_clauses(l) && (l->op != s->op || l->all != s->all);
    bool nests_right = r->larg != NULL && !has_own_clauses(r);
    buf_printf(&q->b, "%s%s", side(p, l, q->form, nests_left), nests_left || p->is_flat ? " " : put_line(p, 0));
    buf_printf(&q->b, "%s %s",
               s->op == PG_QUERY__SET_OPERATION__SETOP_UNION    ? "UNION"
               : s->op == PG_QUERY__SET_OPERATION__SETOP_EXCEPT ? "EXCEPT"
                                                                : "INTERSECT",
               s->all ? "ALL " : "");
    buf_printf(&q->b, "%s%s", nests_right ? "" : put_line(p, 0),
               side(p, r, (struct result_form){.names = q->form.names}, nests_right));
}

/* ---- the end of a query ---- */

static void lock_entry(struct printed_select *q, const struct from_entry *e,
                       const PgQuery__LockingClause *lc)
{
    static const char *const modes[] = {" FOR KEY SHARE", " FOR SHARE", " FOR NO KEY UPDATE",
                                        " FOR UPDATE"};
    if (e->left != NULL) {
        lock_entry(q, e->left, lc);
        lock_entry(q, e->right, lc);
        return;
    }
    bool is_meant =
        lc->n_locked_rels == 0 &&
        (e->source != NULL || e->node->node_case == PG_QUERY__NODE__NODE_RANGE_SUBSELECT);
    for (size_t i = 0; i < lc->n_locked_rels; i++) {
        is_meant |= strcmp(lc->locked_rels[i]->range_var->relname, e->item->name) == 0;
    }
    if (is_meant) {
        clause(q, modes[lc->strength - PG_QUERY__LOCK_CLAUSE_STRENGTH__LCS_FORKEYSHARE],
               put(q->p, " OF %s%s", put_name(q->p, e->shown),
                   lc->wait_policy == PG_QUERY__LOCK_WAIT_POLICY__LockWaitError  ? " NOWAIT"
                   : lc->wait_policy == PG_QUERY__LOCK_WAIT_POLICY__LockWaitSkip ? " SKIP LOCKED"
                                                                                 : ""));
    }
}

static void last_clauses(struct printed_select *q)
{
    struct printer *p = q->p;
    const PgQuery__SelectStmt *s = q->s;
    for (size_t i = 0; i < s->n_sort_clause; i++) {
        const PgQuery__SortBy *sort = s->sort_clause[i]->sort_by;
        if (i == 0) {
            clause(q, "  ORDER BY ", "");
        }
        buf_printf(&q->b, "%s%s", i > 0 ? ", " : "", print_key(p, sort_term(q, sort->node), sort));
    }
    if (s->limit_offset != NULL) {
        clause(q, " OFFSET ", term_typed(p, print_term(p, s->limit_offset), TYPE_INT8).text);
    }
    if (s->limit_count != NULL) {
        struct term t = term_typed(p, print_term(p, s->limit_count), TYPE_INT8);
        if (s->limit_option == PG_QUERY__LIMIT_OPTION__LIMIT_OPTION_WITH_TIES) {
            clause(q, " FETCH FIRST ", put(p, "(%s) ROWS WITH TIES", t.text));
        } else {
            clause(q, " LIMIT ", t.kind == TERM_CONST && t.value == NULL ? "ALL" : t.text);
        }
    }
    for (size_t i = 0; i < s->n_locking_clause; i++) {
        for (size_t k = 0; k < s->n_from_clause; k++) {
            lock_entry(q, trace_find(p->trace, s->from_clause[k])->entry,
                       s->locking_clause[i]->locking_clause);
        }
    }
}

const char *print_select(struct printer *p, const PgQuery__SelectStmt *s, struct result_form form)
{
    const struct trace_note *note = trace_find(p->trace, s);
    if (p->is_lost || note == NULL || status_consume(analyze_stack_check())) {
        return term_lost(p).text;
    }
    struct printed_select q = {.p = p, .s = s, .block = &note->block, .form = form};
    const struct name_list *tables = p->tables, *ctes = p->ctes;
    int indent = p->indent;
    bool is_bare = p->is_bare;
    p->is_bare = p->drops_prefix &&
                 (s->n_values_lists > 0 ||
                  (s->n_from_clause == 1 &&
                   s->from_clause[0]->node_case != PG_QUERY__NODE__NODE_JOIN_EXPR));
    p->drops_prefix = false;
    choose_names(p, s);
    if (s->with_clause != NULL) {
        print_with(p, &q.b, s->with_clause);
    }
    if (s->larg != NULL) {
        set_operation(&q);
    } else {
        p->indent += INDENT;
        (s->n_values_lists > 0 ? named_values : simple)(&q);
    }
    last_clauses(&q);
    p->indent = indent;
    p->is_bare = is_bare;
    p->tables = tables;
    p->ctes = ctes;
    return put_take(p, &q.b);
}
