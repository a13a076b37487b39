/*
 * Function calls, sub-selects in expressions, and the names of result columns.
 *
 * A set-returning function of the select list is taken out of its expression: it gets a var of its
 * own, computed by the block's REL_SRF. A sub-select becomes a struct subplan and an EXPR_SUBPLAN node whose arguments are the left side of IN/ANY and the vars
 * of outer queries that it uses.
 */
#include "analyze/analyze.h"
#include "analyze/parse/new_words.h"
#include "analyze/parse/trace.h"
#include "collate.h"
#include "record.h"

#include "analyze/routine/routines.h"
#include "analyze/table_call.h"
#include "analyze/unread_columns.h"
#include "catalog/collation.h"
#include "catalog/extension.h"
#include "catalog/routine_uses.h"
#include "input_call.h"
#include "late_call.h"
#include "lost_domain.h"
#include "parameters.h"
#include "query_argument.h"
#include "regex_call.h"
#include "row_address.h"
#include "row_address_call.h"
#include "search_call.h"
#include "spatial_refusal.h"
#include "spatial_types.h"
#include "sql/calls.h"
#include "sql_json.h"
#include "transaction_ids.h"
#include "type_call.h"
#include "user_operators.h"
#include "xml.h"

#define FUNC_QUOTE_IDENT 1282
#define FUNC_PG_TYPEOF 1619
#define FUNC_ACLDEFAULT 3943

/* ---- calls ---- */

/* int4('5'), text(x): a type's name as a function is a cast. */
static bool is_type_cast(const char *name, int nargs, type_oid *out)
{
    const struct type_info *ti = nargs == 1 ? type_find_name(slice_str(name)) : NULL;
    if (ti == NULL) {
        return false;
    }
    *out = ti->oid;
    return true;
}

struct status *no_such_aggregate_use(struct analyzer *z, const PgQuery__FuncCall *fc,
                                     const char *name)
{
    const char *what = NULL;
    if (fc->agg_star) {
        what = "(*)";
        return at(z,
                  status_sql(INVALID, "42809",
                             "%s%s specified, but %s is not an aggregate function", name, what,
                             name),
                  fc->location);
    }
    if (fc->agg_distinct) {
        what = "DISTINCT";
    } else if (fc->agg_filter != NULL) {
        what = "FILTER";
    } else if (fc->n_agg_order > 0) {
        what = "ORDER BY";
    }
    if (what != NULL) {
        return at(z,
                  status_sql(INVALID, "42809", "%s specified, but %s is not an aggregate function",
                             what, name),
                  fc->location);
    }
    return NULL;
}

void call_append(struct analyzer *z, struct expr *call, struct expr *arg)
{
    struct expr **args = ARENA_ARRAY(z->a, struct expr *, call->nargs + 1);
    memcpy(args, call->args, sizeof(struct expr *) * (size_t)call->nargs);
    args[call->nargs++] = arg;
    call->args = args;
}

/* A row made after one of a domain must be of that domain too, which its value does not tell. */
static struct status *pass_domain(struct analyzer *z, const PgQuery__Node *first, struct expr *call)
{
    const struct expr *base = call->args[0];
    type_oid type, domain = base->kind == EXPR_COLUMN ? z->q->vars[base->index].domain : 0;
    int32_t typmod;
    if (first->node_case == PG_QUERY__NODE__NODE_TYPE_CAST) {
        TRY(typename_declared(z, first->type_cast->type_name, &type, &typmod, &domain));
    }
    if (domain != 0 && type_is_row(call->type)) {
        call_append(z, call, expr_const(z->a, TYPE_OID, datum_int(domain)));
    }
    return NULL;
}

/* Whether the schema of the call, if it has one, may hold a built-in function of that name. */
static bool may_be_built_in(const struct analyzer *z, const struct call_args *c)
{
    const char *schema = c->schema != NULL ? c->schema : "pg_catalog";
    bool is_information = strncmp(c->name, "_pg_", 4) == 0; /* what its views use */
    return strcmp(schema, is_information ? "information_schema" : "pg_catalog") == 0 ||
           extensions_offering(slice_str(c->name), false) > EXTENSION_BIT(EXTENSION_NONE) ||
           extension_type(z->env, schema, c->name) != 0;
}

/* extension_settle() leaves the name of a member as it is if a routine has that name too. The first
 * number of the extension then stands for the member. */
static void note_member(struct analyzer *z, const struct call_args *c, int location)
{
    bool is_open = z->env->literals != NULL && (c->schema == NULL || c->schema[0] != '#');
    enum extension e =
        is_open ? extension_meant(z->env, c->schema, c->name, false) : EXTENSION_NONE;
    if (e != EXTENSION_NONE) {
        note_binding(z, (struct literal){.location = location, .routine = extension_def(e)->first});
    }
}

/* quote_ident() is immutable and may be in an index, so only a statement's own call can depend on
 * quote_all_identifiers. */
static struct status *quote_always(struct analyzer *z, struct expr *name, struct expr **out)
{
    struct expr *quote = expr_const(z->a, TYPE_TEXT, datum_bytes(slice_str("\"")));
    struct expr *doubled = expr_const(z->a, TYPE_TEXT, datum_bytes(slice_str("\"\"")));
    TRY(make_call(z, "replace", 3, (struct expr *[]){name, quote, doubled}, -1, out));
    TRY(make_op(z, "||", quote, *out, -1, out));
    return make_op(z, "||", *out, quote, -1, out);
}

static struct status *resolve_call(struct analyzer *z, struct scope *sc,
                                   const PgQuery__FuncCall *fc, struct ctid_call *out_ctid,
                                   struct expr **out)
{
    if (type_called(z->env, fc) != NULL) {
        return type_call(z, sc, fc, out);
    }
    TRY(new_word_call(z, sc, fc, out));
    if (*out != NULL) {
        return NULL;
    }
    int nargs = (int)fc->n_args, norder = fc->agg_within_group ? (int)fc->n_agg_order : 0;
    nargs += norder; /* the sort keys of WITHIN GROUP are arguments, too */
    struct call_args c;
    TRY(at(z, call_begin(z, fc, nargs, &c), fc->location));
    const char *name = c.name;
    type_oid want[100], result = 0;
    const int *outer = sc->parent != NULL ? outer_counts(z, sc) : NULL;
    for (int i = 0; i < nargs; i++) {
        const PgQuery__Node *arg =
            i < nargs - norder ? fc->args[i] : fc->agg_order[i - (nargs - norder)]->sort_by->node;
        TRY(call_arg(z, sc, arg, &c));
        c.n -= !c.has_names && is_output_marker(c.args[c.n - 1]);
    }
    struct routine_match match;
    if (!ctid_finds_routine(z, &c, &match)) {
        TRY(at(z, routine_resolve(z, &c, false, &match), fc->location));
    }
    if (match.desc == NULL && user_casts_help(z, &c, fc->agg_star)) {
        TRY(at(z, routine_resolve(z, &c, false, &match), fc->location));
    }
    if (match.desc != NULL && match.desc->aggregate != NULL) {
        return analyze_user_aggregate(z, sc, fc, &c, &match, outer, out);
    }
    if (match.desc != NULL) {
        return analyze_routine(z, sc, fc, &c, &match, out);
    }
    if (!may_be_built_in(z, &c)) {
        looks_up(z);
        TRY(at(z, spatial_refuse_call(z, &c), fc->location));
        return at(z, routine_unknown(z, &c, "function"), fc->location);
    }
    note_member(z, &c, fc->location);
    /* hstore('a=>1') is a literal of that type, although functions of that name take other types. */
    bool has_literal = c.n == 1 && c.types[0] == TYPE_UNKNOWN && c.args[0]->kind == EXPR_CONST;
    type_oid named = has_literal ? extension_type(z->env, c.schema, name) : 0;
    if (named != 0) {
        return coerce(z, c.args[0], named, -1, CAST_EXPLICIT, out);
    }
    if (c.n == 1 && c.types[0] == TYPE_UNKNOWN && !has_literal && strcmp(name, "json") == 0) {
        TRY(coerce_unknown(z, &c.args[0])); /* SQL/JSON's JSON($1) takes a text. */
        return coerce(z, c.args[0], TYPE_JSON, -1, CAST_EXPLICIT, out);
    }
    const struct func_def *f;
    TRY(spatial_extreme_arg(z, &c));
    ctid_call_begin(z, fc, &c, out_ctid);
    struct status *st = call_resolve(z, &c, fc->agg_star, &f, want, &result);
    struct expr **args = c.args;
    nargs = c.n;
    if (st != NULL) {
        type_oid type;
        if (nargs == 1 && row_field_named(z, args[0], name, out)) {
            status_free(st);
            return NULL;
        }
        if ((is_type_cast(name, nargs, &type) ||
             (nargs == 1 && (type = extension_type(z->env, c.schema, name)) != 0)) &&
            !type_is_record(args[0]->type) && cast_exists(args[0]->type, type, CAST_EXPLICIT)) {
            status_free(st);
            return coerce(z, args[0], type, -1, CAST_EXPLICIT, out);
        }
        looks_up(z); /* a newer catalog may have such a routine */
        return at(z, explain_unknown_function(z, &c, st), fc->location);
    }
    TRY(at(z, xid_check_call(z, f, args), fc->location));
    routine_uses_right(z->env, f->id);
    struct expr **raw = ARENA_ARRAY(z->a, struct expr *, nargs + 1);
    for (int i = 0; i < nargs; i++) {
        bool is_like_key = func_is_hypothetical(f) && i < nargs - norder &&
                           c.types[i] == TYPE_UNKNOWN; /* a literal beside ORDER BY's column */
        raw[i] = ctid_behind(args[i]);
        want[i] = is_like_key && i + norder < nargs ? want[i + norder] : want[i];
        TRY(coerce(z, args[i], want[i], -1, CAST_IMPLICIT, &args[i]));
        args[i] = out_ctid->mark != 0 ? args[i] : ctid_guard_argument(z, args[i], f);
    }
    trace_call(z, fc, f, nargs, raw, args);
    if (f->class == FUNC_AGGREGATE && nargs == 0 && !fc->agg_star) {
        return at(z,
                  status_sql(INVALID, "42809",
                             "%s(*) must be used to call a parameterless aggregate function", name),
                  fc->location);
    }
    if (fc->over != NULL) {
        return window_call(z, sc, fc, f, result, nargs, args, out);
    }
    if (f->class == FUNC_WINDOW) {
        return at(z,
                  status_sql(INVALID, "42809", "window function %s requires an OVER clause", name),
                  fc->location);
    }
    if (f->class == FUNC_AGGREGATE && c.is_spread) {
        return unsupported(z, fc->location, "VARIADIC arguments of an aggregate");
    }
    if (f->class == FUNC_AGGREGATE) {
        return aggregate_call(z, sc, fc, f, result, nargs, args, raw, outer, out);
    }
    TRY(no_such_aggregate_use(z, fc, name));
    if (f->id == FUNC_QUOTE_IDENT && z->env->io != NULL && z->env->io->quotes_all &&
        z->env->trace == NULL) {
        return quote_always(z, args[0], out);
    }
    TRY(query_argument(z, sc, f, args));
    struct expr *e = expr_call(z->a, f, result, nargs, args);
    e->negate = c.is_spread;
    e->typmod = -1;
    e->location = fc->location;
    lost_domain_after_call(z, f, nargs, raw, e);
    z->q->notifies |= f->id == FUNC_PG_NOTIFY;
    st = f->needs_session ? large_note_call(&z->q->large_use, f, sc->place) : NULL;
    if (st != NULL) {
        return at(z, st, fc->location);
    }
    TRY(func_takes_definitions(f) ? pass_domain(z, fc->args[0], e) : NULL);
    if (f->id == FUNC_ACLDEFAULT && z->env->postgres_version >= 17) { /* with MAINTAIN */
        call_append(z, e, expr_const(z->a, TYPE_BOOL, datum_bool(true)));
    }
    search_call_bind(z, e);
    table_call_prepare(z, e);
    input_call_prepare(z, e);
    TRY(late_call_prepare(z, e));
    if (func_columns(f) != NULL) {
        TRY(record_call(z, sc, e, func_columns(f), out));
        if (z->from_call == fc) {
            return NULL;
        }
        /* This column is NULL only where a longer set in the select list pads this one. */
        struct expr *witness = (*out)->args[func_columns(f)->type == TYPE_ANYELEMENT];
        TRY(spatial_name_record(z, e, out));
        *out = f->class == FUNC_SET ? row_unless_null(z, witness, *out) : *out;
        return NULL;
    }
    if (f->class == FUNC_SET) {
        TRY(collate_check_search(z, e));
        regex_call_prepare(z, e);
        return srf_call(z, sc, e, arena_strdup(z->a, name), out);
    }
    if (f->id == FUNC_PG_TYPEOF && query_ctid(z->q, raw[0]) != 0) {
        e = expr_const(z->a, TYPE_REGTYPE, datum_int(query_ctid(z->q, raw[0])));
    } else if (f->id == FUNC_PG_TYPEOF && query_domain(z->q, args[0]) != 0) {
        e = expr_const(z->a, TYPE_REGTYPE, datum_int(query_domain(z->q, args[0])));
    }
    TRY(collate_node(z, &e));
    *out = fold(z, e);
    lost_domain_after_call(z, f, nargs, raw, *out);
    return NULL;
}

struct status *analyze_func(struct analyzer *z, struct scope *sc, const PgQuery__FuncCall *fc,
                            struct expr **out)
{
    struct ctid_call ctid = {0};
    TRY(resolve_call(z, sc, fc, &ctid, out));
    return ctid_call_end(z, sc, ctid, out);
}

/* ---- sub-selects ---- */

static struct subplan *subplan_new(struct analyzer *z, enum subplan_kind kind, struct block *b,
                                   struct scope *sub)
{
    struct query *q = z->q;
    if (q->nsubplans == q->subplans_cap) {
        int cap = q->subplans_cap == 0 ? 8 : q->subplans_cap * 2;
        struct subplan **grown = ARENA_ARRAY(z->a, struct subplan *, cap);
        if (q->nsubplans > 0) {
            memcpy(grown, q->subplans, sizeof(*grown) * (size_t)q->nsubplans);
        }
        q->subplans = grown;
        q->subplans_cap = cap;
    }
    struct subplan *sp = ARENA_NEW(z->a, struct subplan);
    sp->kind = kind;
    sp->rel = b->rel;
    sp->nouts = b->nouts;
    sp->outs = b->outs;
    sp->name = b->nouts > 0 && b->names != NULL ? b->names[0] : NULL;
    sp->nouter = sub->nouter;
    sp->outer = sub->outer;
    sp->id = q->nsubplans;
    q->subplans[q->nsubplans++] = sp;
    for (int i = 0; i < sp->nouter; i++) {
        query_slot(q, sp->outer[i]);
    }
    return sp;
}

static struct expr *subplan_expr(struct analyzer *z, struct subplan *sp, type_oid type, int nlhs,
                                 struct expr **lhs, int location)
{
    struct expr *e = ARENA_NEW(z->a, struct expr);
    e->kind = EXPR_SUBPLAN;
    e->type = type;
    e->typmod = -1;
    e->index = sp->id;
    e->subkind = (uint8_t)sp->kind;
    e->nargs = nlhs + sp->nouter;
    e->args = ARENA_ARRAY(z->a, struct expr *, e->nargs + 1);
    for (int i = 0; i < nlhs; i++) {
        e->args[i] = lhs[i];
    }
    for (int i = 0; i < sp->nouter; i++) {
        e->args[nlhs + i] = query_column(z->q, sp->outer[i]);
    }
    e->location = location;
    return e;
}

static struct status *sublink_test(struct analyzer *z, struct scope *sc, const PgQuery__SubLink *sl,
                                   struct block *b, struct subplan *sp, struct expr ***out_lhs)
{
    const PgQuery__Node *t = sl->testexpr;
    const PgQuery__RowExpr *row =
        t != NULL && t->node_case == PG_QUERY__NODE__NODE_ROW_EXPR ? t->row_expr : NULL;
    struct target_list given = {.n = 1, .exprs = ARENA_NEW(z->a, struct expr *)};
    if (row == NULL) {
        TRY(analyze_expr(z, sc, t, given.exprs));
    } else if ((int)row->n_args != b->nouts) {
        TRY(row_items(z, sc, row, &given)); /* t.* stands for its columns. */
    } else {
        given = (struct target_list){.n = b->nouts, .exprs = ARENA_ARRAY(z->a, struct expr *, b->nouts)};
        for (int i = 0; i < given.n; i++) {
            TRY(analyze_expr(z, sc, row->args[i], &given.exprs[i]));
        }
    }
    int n = given.n;
    if (n != b->nouts) {
        return at(z,
                  status_sql(INVALID, "42601",
                             n < b->nouts ? "subquery has too many columns"
                                          : "subquery has too few columns"),
                  sl->location);
    }
    struct expr **lhs = given.exprs;
    struct expr **left = ARENA_ARRAY(z->a, struct expr *, n),
                **right = ARENA_ARRAY(z->a, struct expr *, n);
    sp->nlhs = n;
    sp->lhs_vars = ARENA_ARRAY(z->a, int, n);
    for (int i = 0; i < n; i++) {
        if (lhs[i]->type == TYPE_UNKNOWN) {
            type_oid type = type_compared_as(z->q->vars[b->outs[i]].type);
            TRY(coerce(z, lhs[i], type, -1, CAST_IMPLICIT, &lhs[i]));
        }
        sp->lhs_vars[i] = query_var_of(z->q, "?", lhs[i]);
        left[i] = query_column(z->q, sp->lhs_vars[i]);
        left[i]->collation = collation_of(z->q, lhs[i]);
        z->q->vars[sp->lhs_vars[i]].ctid = query_ctid(z->q, lhs[i]);
        right[i] = query_column(z->q, b->outs[i]);
    }
    const char *op = sl->n_oper_name == 0 ? "=" : operator_name(z, sl->oper_name, sl->n_oper_name);
    TRY(make_row_op(z, op, n, left, right, sl->location, &sp->test));
    if (sp->test->type != TYPE_BOOL) {
        return at(
            z,
            status_sql(INVALID, "42809", "op ANY/ALL (array) requires operator to yield boolean"),
            sl->location);
    }
    *out_lhs = lhs;
    return NULL;
}

static struct status *sublink_select(struct analyzer *z, struct scope *sc,
                                     const PgQuery__SubLink *sl, struct block *out,
                                     struct scope **out_scope)
{
    struct place here = {"a subquery", z->place};
    const PgQuery__SelectStmt *s = sl->subselect->select_stmt, *exists = z->exists;
    z->place = &here;
    z->exists = sl->sub_link_type == PG_QUERY__SUB_LINK_TYPE__EXISTS_SUBLINK ? s : NULL;
    struct status *st = analyze_select(z, sc, s, out, out_scope);
    z->exists = exists;
    z->place = here.around;
    return st;
}

struct status *analyze_sublink(struct analyzer *z, struct scope *sc, const PgQuery__SubLink *sl,
                               struct expr **out)
{
    if (sl->subselect == NULL || sl->subselect->node_case != PG_QUERY__NODE__NODE_SELECT_STMT) {
        return unsupported(z, sl->location, "this kind of sub-select");
    }
    if (sc->refuses_sublinks) {
        return at(z, status_new(UNSUPPORTED, "cannot use subquery in %s", sc->place), sl->location);
    }
    struct block b;
    struct scope *sub;
    TRY(sublink_select(z, sc, sl, &b, &sub));
    struct expr **lhs = NULL;
    struct subplan *sp;
    switch ((int)sl->sub_link_type) {
    case PG_QUERY__SUB_LINK_TYPE__EXISTS_SUBLINK:
        select_items_in_from(z, &b); /* Nothing reads them. */
        sp = subplan_new(z, SUBPLAN_EXISTS, &b, sub);
        *out = subplan_expr(z, sp, TYPE_BOOL, 0, NULL, sl->location);
        return NULL;
    case PG_QUERY__SUB_LINK_TYPE__EXPR_SUBLINK:
    case PG_QUERY__SUB_LINK_TYPE__ARRAY_SUBLINK: {
        if (b.nouts != 1) {
            return at(z, status_sql(INVALID, "42601", "subquery must return only one column"),
                      sl->location);
        }
        bool is_array = sl->sub_link_type == PG_QUERY__SUB_LINK_TYPE__ARRAY_SUBLINK;
        type_oid mark = is_array && z->q->vars[b.outs[0]].ctid != 0 ? TYPE_TID_ARRAY : 0;
        type_oid type = z->q->vars[b.outs[0]].type;
        if (is_array && (type == TYPE_INT2VECTOR || type == TYPE_OIDVECTOR)) {
            return unsupported(z, sl->location, "arrays of type %s", type_text(z, type, -1));
        }
        if (is_array) {
            if (type_element(type) == 0 && type_array(type) == 0) {
                return at(z,
                          status_sql(INVALID, "42704", "could not find array type for data type %s",
                                     type_text(z, type, -1)),
                          sl->location);
            }
            type = type_element(type) != 0 ? type
                                           : type_array(type); /* of arrays: one more dimension */
        }
        sp = subplan_new(z, is_array ? SUBPLAN_ARRAY : SUBPLAN_SCALAR, &b, sub);
        *out = ctid_marked(subplan_expr(z, sp, type, 0, NULL, sl->location), mark);
        (*out)->typmod = is_array ? -1 : z->q->vars[b.outs[0]].typmod;
        return NULL;
    }
    case PG_QUERY__SUB_LINK_TYPE__ANY_SUBLINK:
    case PG_QUERY__SUB_LINK_TYPE__ROWCOMPARE_SUBLINK:
    case PG_QUERY__SUB_LINK_TYPE__ALL_SUBLINK: {
        bool any = sl->sub_link_type == PG_QUERY__SUB_LINK_TYPE__ANY_SUBLINK;
        sp = subplan_new(z, any ? SUBPLAN_ANY : SUBPLAN_ALL, &b, sub);
        sp->is_one_row = sl->sub_link_type == PG_QUERY__SUB_LINK_TYPE__ROWCOMPARE_SUBLINK;
        TRY(sublink_test(z, sc, sl, &b, sp, &lhs));
        *out = subplan_expr(z, sp, TYPE_BOOL, sp->nlhs, lhs, sl->location);
        return NULL;
    }
    default:
        return unsupported(z, sl->location, "this kind of sub-select");
    }
}

struct status *analyze_sublink_column(struct analyzer *z, struct scope *sc,
                                      const PgQuery__SubLink *sl, int k, int n,
                                      struct subplan **io_plan, struct expr **out)
{
    if (k == 0) {
        struct block b;
        struct scope *sub;
        TRY(sublink_select(z, sc, sl, &b, &sub));
        if (b.nouts != n) {
            return at(
                z,
                status_sql(INVALID, "42601", "number of columns does not match number of values"),
                sl->location);
        }
        *io_plan = subplan_new(z, SUBPLAN_ROW, &b, sub);
        (*io_plan)->nlhs = 1;
    }
    int var = (*io_plan)->outs[k];
    struct expr *column = expr_const(z->a, TYPE_INT4, datum_int(k));
    *out = subplan_expr(z, *io_plan, z->q->vars[var].type, 1, &column, sl->location);
    (*out)->typmod = z->q->vars[var].typmod;
    *out = ctid_marked(*out, z->q->vars[var].ctid);
    return NULL;
}

/* ---- names of result columns ---- */

static const char *name_of(const PgQuery__Node *n, int *strength)
{
    *strength = 2;
    switch ((int)n->node_case) {
    case PG_QUERY__NODE__NODE_COLUMN_REF: {
        const PgQuery__ColumnRef *c = n->column_ref;
        const char *s = c->n_fields > 0 ? node_string(c->fields[c->n_fields - 1]) : NULL;
        return s == NULL && c->n_fields > 1 ? node_string(c->fields[c->n_fields - 2]) : s;
    }
    case PG_QUERY__NODE__NODE_FUNC_CALL:
        return name_last(n->func_call->funcname, n->func_call->n_funcname);
    case PG_QUERY__NODE__NODE_A_EXPR:
        return n->a_expr->kind == PG_QUERY__A__EXPR__KIND__AEXPR_NULLIF ? "nullif" : NULL;
    case PG_QUERY__NODE__NODE_TYPE_CAST: {
        const char *s = name_of(n->type_cast->arg, strength);
        if (s == NULL || *strength < 2) {
            *strength = 1;
            return name_last(n->type_cast->type_name->names, n->type_cast->type_name->n_names);
        }
        return s;
    }
    case PG_QUERY__NODE__NODE_A_INDIRECTION: { /* (row).field, and not subscripts */
        const PgQuery__AIndirection *ind = n->a_indirection;
        for (size_t i = ind->n_indirection; i > 0; i--) {
            if (node_string(ind->indirection[i - 1]) != NULL) {
                return node_string(ind->indirection[i - 1]);
            }
        }
        return name_of(ind->arg, strength);
    }
    case PG_QUERY__NODE__NODE_COLLATE_CLAUSE:
        return name_of(n->collate_clause->arg, strength);
    case PG_QUERY__NODE__NODE_CASE_EXPR: {
        const char *s =
            n->case_expr->defresult == NULL ? NULL : name_of(n->case_expr->defresult, strength);
        if (s == NULL || *strength < 2) {
            *strength = 1;
            return "case";
        }
        return s;
    }
    case PG_QUERY__NODE__NODE_COALESCE_EXPR:
        return "coalesce";
    case PG_QUERY__NODE__NODE_MIN_MAX_EXPR:
        return n->min_max_expr->op == PG_QUERY__MIN_MAX_OP__IS_LEAST ? "least" : "greatest";
    case PG_QUERY__NODE__NODE_A_ARRAY_EXPR:
        return "array";
    case PG_QUERY__NODE__NODE_ROW_EXPR:
        return "row";
    case PG_QUERY__NODE__NODE_GROUPING_FUNC:
        return "grouping";
    case PG_QUERY__NODE__NODE_XML_EXPR:
        return xml_expr_name(n->xml_expr);
    case PG_QUERY__NODE__NODE_XML_SERIALIZE:
        return "xmlserialize";
    case PG_QUERY__NODE__NODE_SQLVALUE_FUNCTION: {
        static const char *const names[] = {NULL,
                                            "current_date",
                                            "current_time",
                                            "current_time",
                                            "current_timestamp",
                                            "current_timestamp",
                                            "localtime",
                                            "localtime",
                                            "localtimestamp",
                                            "localtimestamp",
                                            "current_role",
                                            "current_user",
                                            "user",
                                            "session_user",
                                            "current_catalog",
                                            "current_schema"};
        int op = (int)n->sqlvalue_function->op;
        return op >= 1 && op <= 15 ? names[op] : NULL;
    }
    case PG_QUERY__NODE__NODE_SUB_LINK: {
        const PgQuery__SubLink *sl = n->sub_link;
        if (sl->sub_link_type == PG_QUERY__SUB_LINK_TYPE__EXISTS_SUBLINK) {
            return "exists";
        }
        if (sl->sub_link_type == PG_QUERY__SUB_LINK_TYPE__ARRAY_SUBLINK) {
            return "array";
        }
        if (sl->sub_link_type == PG_QUERY__SUB_LINK_TYPE__EXPR_SUBLINK &&
            sl->subselect->node_case == PG_QUERY__NODE__NODE_SELECT_STMT) {
            const PgQuery__SelectStmt *s = sl->subselect->select_stmt;
            while (s->larg != NULL) {
                s = s->larg;
            }
            if (s->n_values_lists > 0) {
                return "column1";
            }
            if (s->n_target_list > 0) {
                const PgQuery__ResTarget *t = s->target_list[0]->res_target;
                return t->name[0] != '\0' ? t->name : name_of(t->val, strength);
            }
        }
        return NULL;
    }
    default:
        return sql_json_name(n);
    }
}

const char *column_name(const PgQuery__Node *n)
{
    int strength;
    const char *s = name_of(n, &strength);
    return s == NULL ? "?column?" : s;
}
