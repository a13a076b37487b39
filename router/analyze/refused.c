/* See refused.h. */
#include "refused.h"

#include "analyze/execute_right.h"
#include "analyze/expr/comparable.h"
#include "analyze/expr/domain.h"
#include "analyze/expr/role_constant.h"
#include "analyze/expr/row_address.h"
#include "analyze/expr/row_address_order.h"
#include "analyze/routine/sql_body.h"
#include "analyze/routine/triggers.h"
#include "base/stack.h"
#include "catalog/collation.h"
#include "catalog/permitted.h"
#include "catalog/table.h"
#include "jobs/retry.h"
#include "rights.h"
#include "sql/text/regex_rules.h"
#include "uses.h"
#include "view.h"

#define INVALID_PATTERN "2201B"

/* ---- patterns ---- */

static bool is_constant(const struct expr *e)
{
    bool is = e->kind == EXPR_CONST || e->kind == EXPR_ARRAY ||
              (e->kind == EXPR_CALL && e->func->routine_id == 0 && !e->func->needs_session &&
               expr_call_volatility(e) == FUNC_IMMUTABLE);
    for (int i = 0; is && i < e->nargs; i++) {
        is = is_constant(e->args[i]);
    }
    return is;
}

/* Whether e matches its first argument, a text, against its second. A JSON path is checked when it is read. */
static bool takes_pattern(const struct expr *e)
{
    const struct func_def *f = e->func;
    return f != NULL && f->routine_id == 0 && e->nargs >= 2 && e->args[0]->type != TYPE_JSONB &&
           (e->kind == EXPR_CALL || e->kind == EXPR_ANY_ARRAY) && func_runs_pattern(f);
}

/* Makes the call on an empty text, so that the function itself reads its flags. */
static struct status *try_pattern(struct arena *a, const struct expr *call)
{
    struct expr trial = *call;
    trial.args = ARENA_ARRAY(a, struct expr *, call->nargs);
    for (int i = 0; i < call->nargs; i++) {
        bool is_text = i == 0 || (i == 2 && strcmp(call->func->name, "regexp_replace") == 0);
        trial.args[i] = is_text ? expr_const(a, call->args[i]->type, datum_bytes(slice_str("")))
                                : call->args[i];
        if (!is_constant(trial.args[i])) {
            return NULL;
        }
    }
    struct plan_env system = {.authority = authority_of_system(EXEMPT_SERVER_WORK)};
    struct datum result;
    struct status *st = expr_compute(&system, &(struct eval_ctx){.arena = a}, &trial, &result);
    if (status_is(st, STATUS_INVALID) && strcmp(st->sqlstate, INVALID_PATTERN) != 0) {
        status_free(st); /* Another argument is wrong. */
        return NULL;
    }
    return st;
}

struct status *expr_verify_patterns(struct arena *a, const struct expr *e)
{
    TRY(stack_check());
    for (int i = 0; i < e->nargs; i++) {
        TRY(expr_verify_patterns(a, e->args[i]));
    }
    return takes_pattern(e) ? try_pattern(a, e) : NULL;
}

/* ---- definitions ---- */

struct pattern_search {
    struct arena *a;
    struct status *st;
};

static struct status *verify_addresses(const struct expr *e)
{
    TRY(stack_check());
    for (int i = 0; i < e->nargs; i++) {
        TRY(verify_addresses(e->args[i]));
    }
    bool is_split = e->kind == EXPR_CALL && address_function_of(e->func) == ADDRESS_SPLIT;
    return is_split ? ctid_refuse_split() : NULL;
}

static void see_expr(void *ctx, const struct expr *e)
{
    struct pattern_search *s = ctx;
    if (s->st == NULL && e != NULL) {
        s->st = expr_verify_patterns(s->a, e);
        s->st = s->st != NULL ? s->st : verify_addresses(e);
    }
}

/* What only the planner or the first row would refuse. */
static struct status *verify_rel(const struct analyzer *z, const struct rel *r)
{
    TRY(stack_check());
    for (; r != NULL; r = r->left) {
        struct pattern_search search = {.a = z->a};
        rel_exprs(r, see_expr, &search);
        TRY(search.st);
        TRY(comparable_check_rel(z->env, z->a, z->q, r));
        TRY(verify_rel(z, r->right));
    }
    return NULL;
}

static struct status *verify_query(struct analyzer *z, const char *sql)
{
    const PgQuery__SelectStmt *select = NULL;
    struct block block;
    TRY(select_parse(z, sql, &select));
    TRY(analyze_select(z, NULL, select, &block, NULL));
    TRY(ctid_check_definition(z));
    TRY(verify_rel(z, block.rel));
    for (int i = 0; i < z->q->nsubplans; i++) {
        TRY(verify_rel(z, z->q->subplans[i]->rel));
    }
    for (int i = 0; i < z->q->nctes; i++) {
        TRY(verify_rel(z, z->q->ctes[i]->rel));
    }
    return NULL;
}

static struct status *verify_roles(const struct plan_env *env, struct arena *a,
                                   const struct definition *def)
{
    struct analyzed_definition found;
    TRY(definition_analyze(env, a, def, &found));
    for (int i = 0; i < found.literals.n; i++) {
        TRY(role_literal_refuse(env->catalog, found.literals.v[i].type, found.literals.v[i].text));
    }
    return NULL;
}

/* One statement of a BEGIN ATOMIC body. */
static struct status *verify_body(struct fiber *f, struct plan_env *env, struct arena *a,
                                  const struct definition *def)
{
    struct query q = {.arena = a};
    struct analyzer z = {.q = &q, .a = a, .f = f, .env = env};
    struct parsed *parsed = NULL;
    env->view = sources_as_view(a, *def->sources, *def->n_sources);
    TRY(definition_enter(env, a, def));
    TRY(parse_sql(f, slice_str(*def->sql), &parsed));
    struct status *st = parsed_count(parsed) == 1
                            ? analyze_stored(&z, parsed_node(parsed, 0))
                            : status_new(CORRUPT, "a stored text is not one statement");
    parsed_free(parsed);
    return st;
}

struct status *definition_verify(struct fiber *f, const struct plan_env *env, struct arena *a,
                                 const struct definition *def)
{
    TRY(def->routine != NULL ? verify_roles(env, a, def) : NULL);
    struct type_io io = catalog_io(env);
    struct plan_env own = *env;
    own.io = &io;
    execute_only_inspect(&own);
    own.is_definition = own.is_stored_text = own.avoids_inlining = true;
    own.trace = NULL;
    own.literals = NULL;
    own.variables = NULL;
    if (def->routine != NULL) {
        return def->sources != NULL ? verify_body(f, &own, a, def) : NULL;
    }
    if (def->sources != NULL) {
        struct query q = {.arena = a};
        struct analyzer z = {.q = &q, .a = a, .f = f, .env = &own, .params_fixed = true};
        own.view = sources_as_view(a, *def->sources, *def->n_sources);
        TRY(verify_query(&z, *def->sql));
        return def->owner.class == OBJECT_POLICY ? policy_verify_recursion(&z, def->table) : NULL;
    }
    const Sherd__V1__TableDesc *t =
        def->table != NULL ? def->table
                           : domain_as_table(a, def->domain->base_type, def->domain->typmod);
    struct expr *e = NULL;
    TRY(def->owner.class == OBJECT_TRIGGER ? analyze_stored_when(f, &own, t, *def->sql, a, &e)
                                           : inspect_table_expr(f, &own, t, *def->sql, a, &e));
    TRY(role_constant_refuse(&own, e, def->type));
    return expr_verify_patterns(a, e);
}

struct status *index_verify_equality(const struct catalog *c, const Sherd__V1__TableDesc *t,
                                     const Sherd__V1__IndexDesc *ix)
{
    bool is_unique = ix->unique || ix->primary || ix->constraint;
    for (size_t i = 0; is_unique && i < ix->n_columns; i++) {
        const Sherd__V1__IndexColumn *key = ix->columns[i];
        const Sherd__V1__ColumnDesc *column = t->columns[key->ordinal];
        uint32_t collation = key->collation != 0 ? key->collation : column->collation;
        if ((column->type == TYPE_CITEXT || type_element(column->type) == TYPE_CITEXT) &&
            collation_equates_by(c, TYPE_TEXT, collation) != NULL) {
            struct status *st = status_new(
                UNSUPPORTED, "nondeterministic collations are not supported for keys of citext");
            return status_hint(st, "The operator = of citext ignores them. Use the type text.");
        }
    }
    return NULL;
}

static bool is_setting(uint32_t action)
{
    return action == 'n' || action == 'd';
}

struct status *constraint_verify_actions(const Sherd__V1__TableDesc *t,
                                         const Sherd__V1__ConstraintDesc *k)
{
    const char *event = is_setting(k->on_update) || k->on_update == 'c' ? "UPDATE"
                        : is_setting(k->on_delete)                      ? "DELETE"
                                                                        : NULL;
    for (size_t i = 0; event != NULL && i < k->n_ordinals; i++) {
        if (column_is_generated(t->columns[k->ordinals[i]])) {
            return status_sql(
                INVALID, "42601",
                "invalid ON %s action for foreign key constraint containing generated column",
                event);
        }
    }
    return NULL;
}

/* ---- the errors of writes ---- */

bool error_is_of_data(const struct status *st)
{
    return st != NULL && !error_is_transient(st) && !status_is(st, STATUS_IO) &&
           !status_is(st, STATUS_CORRUPT) && strncmp(st->sqlstate, "53", 2) != 0 &&
           strncmp(st->sqlstate, "57", 2) != 0;
}

/* Other errors of class 22 are those of a value, and keep PostgreSQL's context. */
static bool is_of_definition(const struct status *st)
{
    return st != NULL && !status_is(st, STATUS_DENIED) &&
           (strcmp(st->sqlstate, INVALID_PATTERN) == 0 ||
            (st->context == NULL &&
             (strncmp(st->sqlstate, "42", 2) == 0 || status_is(st, STATUS_UNSUPPORTED))));
}

struct status *blame_definition(struct status *st, const Sherd__V1__TableDesc *t, const char *kind,
                                const char *name)
{
    return is_of_definition(st)
               ? status_add_context(st, "%s \"%s\" of table \"%s\"", kind, name, t->name)
               : st;
}

struct status *blame_domain(struct status *st, const char *domain, const char *constraint)
{
    return is_of_definition(st)
               ? status_add_context(st, "constraint \"%s\" of domain \"%s\"", constraint, domain)
               : st;
}

struct status *blame_column(struct status *st, const Sherd__V1__TableDesc *t, uint32_t ordinal)
{
    if (!t->columns[ordinal]->is_virtual) {
        return blame_definition(st, t, "generated column", t->columns[ordinal]->name);
    }
    for (size_t i = 0; st != NULL && i < t->n_indexes; i++) {
        if (index_has_column(t->indexes[i], ordinal)) {
            st = blame_definition(st, t, "index", t->indexes[i]->name);
        }
    }
    return st;
}
