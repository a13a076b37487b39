/*
 * COPY: the target table and its columns for COPY FROM, a plan of a SELECT for COPY TO. Reading and
 * writing of the text and csv forms is the session's.
 */
#include "altered_table.h"
#include "backlog.h"
#include "foreign.h"
#include "pipeline.h"
#include "exec/trigger/triggers.h"
#include "write_scope.h"

#include "analyze/rights.h"
#include "catalog/catalog_names.h"
#include "catalog/derived/identity_column.h"
#include "catalog/routine_uses.h"
#include "catalog/system.h"
#include "exec/read/singly.h"
#include "plan/copy_options.h"
#include "plan/effects.h"

struct copy_target {
    struct arena *arena;
    const Sherd__V1__TableDesc *table;
    struct dml dml;
    struct plan_write write;
    int ngiven;
    int *given;         /* ordinals, by column of the input */
    struct expr **row;  /* by ordinal: default expressions; NULL where given */
    struct expr **defaults; /* by column of the input, if the option DEFAULT is given */
    struct expr **domains;  /* the same with ON_ERROR or a view: the check of its domain, or NULL */
    struct expr *where;     /* over the whole row; or NULL */
    struct query *q;
    struct plan plan;         /* what run_create() needs */
    struct pipeline pipeline; /* from copy_begin() until copy_finish() */
    struct write_scope scope;
};

const struct plan *copy_plan(const struct copy_target *t)
{
    return &t->plan;
}

static struct status *copy_columns(struct analyzer *z, const PgQuery__CopyStmt *s,
                                   const Sherd__V1__TableDesc *t, struct copy_spec *spec,
                                   int **out_given)
{
    int cap = (int)(t->n_columns + s->n_attlist);
    int *given = ARENA_ARRAY(z->a, int, cap + 1);
    spec->cols = ARENA_ARRAY(z->a, struct plan_column, cap + 1);
    spec->ncols = 0;
    size_t n = s->n_attlist > 0 ? s->n_attlist : t->n_columns;
    for (size_t i = 0; i < n; i++) {
        const Sherd__V1__ColumnDesc *c =
            s->n_attlist > 0 ? table_column(t, node_string(s->attlist[i])) : t->columns[i];
        if (c == NULL || (s->n_attlist > 0 && table_is_hidden(t, c))) {
            return status_sql(INVALID, "42703", "column \"%s\" of relation \"%s\" does not exist",
                              node_string(s->attlist[i]), t->name);
        }
        bool generated = c->generated_sql != NULL && c->generated_sql[0] != '\0';
        if (generated && s->n_attlist > 0) {
            return status_detail(
                status_sql(INVALID, "42P10", "column \"%s\" is a generated column", c->name),
                "Generated columns cannot be used in COPY.");
        }
        if (c->dropped || table_is_hidden(t, c) || generated) {
            continue;
        }
        for (int k = 0; k < spec->ncols; k++) {
            if (given[k] == (int)c->ordinal) {
                return status_sql(INVALID, "42701", "column \"%s\" specified more than once",
                                  c->name);
            }
        }
        given[spec->ncols] = (int)c->ordinal;
        spec->cols[spec->ncols++] = (struct plan_column){.name = c->name,
                                                         .type = c->type,
                                                         .typmod = c->typmod,
                                                         .table_oid = t->id,
                                                         .attnum = (uint16_t)c->attnum};
    }
    *out_given = given;
    return NULL;
}

/* What the options DEFAULT and ON_ERROR need of the columns of the input. */
static struct status *plan_given(struct analyzer *z, struct copy_target *ct, struct copy_spec *spec)
{
    if (spec->default_text != NULL) {
        ct->defaults = ARENA_ARRAY(z->a, struct expr *, ct->ngiven + 1);
        spec->has_default = ARENA_ARRAY(z->a, bool, ct->ngiven + 1);
    }
    ct->domains = ARENA_ARRAY(z->a, struct expr *, ct->ngiven + 1);
    for (int k = 0; k < ct->ngiven; k++) {
        const Sherd__V1__ColumnDesc *c = ct->table->columns[ct->given[k]];
        if (spec->default_text != NULL) {
            spec->has_default[k] = column_default_text(z->env, c) != NULL ||
                                   identity_column(z->env, ct->table, c)->identity != 0;
            TRY(spec->has_default[k] ? column_default(z, ct->table, c, &ct->defaults[k]) : NULL);
        }
        if ((spec->skips_bad_rows || table_has_view(ct->table)) && c->domain != 0) {
            TRY(domain_value(z->f, z->env, z->a, c->domain,
                             expr_column(z->a, c->type, c->typmod, 0), &ct->domains[k]));
        }
    }
    return NULL;
}

static void release_catalog(void *c)
{
    catalog_unref(c);
}

/* Unlike a query, COPY reports a missing schema as such. */
static struct status *find_table(struct analyzer *z, const PgQuery__RangeVar *name,
                                 const Sherd__V1__TableDesc **out,
                                 const struct system_table **out_system)
{
    struct status *st = relation_find(z, name, out, out_system);
    bool is_missing = st != NULL && strcmp(st->sqlstate, "42P01") == 0;
    struct status *of_schema = is_missing ? schema_must_exist(z->env, name->schemaname) : NULL;
    if (of_schema == NULL) {
        return st;
    }
    status_free(st);
    return of_schema;
}

static struct status *copy_from(struct analyzer *z, const PgQuery__CopyStmt *s,
                                const struct copy_options *o, struct copy_spec *spec,
                                struct copy_target **out)
{
    const Sherd__V1__TableDesc *t;
    const struct system_table *sys;
    arena_on_free(z->a, release_catalog, catalog_ref(z->env->catalog)); /* the descriptors stay */
    z->rights_view = rights_of_statement(z->env);
    TRY(find_table(z, s->relation, &t, &sys));
    if (sys != NULL || (table_has_view(t) && !view_has_instead_trigger(t, PLAN_INSERT))) {
        return status_hint(
            status_sql(INVALID, "42809", "cannot copy to view \"%s\"", s->relation->relname),
            "To enable copying to a view, provide an INSTEAD OF INSERT trigger.");
    }
    struct copy_target *ct = ARENA_NEW(z->a, struct copy_target);
    ct->arena = z->a;
    ct->table = t;
    ct->q = z->q;
    TRY(copy_columns(z, s, t, spec, &ct->given));
    TRY(copy_options_columns(z, o, t, spec));
    spec->table = t->name;
    spec->table_id = t->id;
    spec->is_temporary = t->schema_id == z->env->temp_schema;
    ct->ngiven = spec->ncols;
    ct->dml = (struct dml){.tag = PLAN_INSERT, .table = t, .ncolumns = (int)t->n_columns};
    ct->write.dml = &ct->dml;
    TRY(table_write_make(z->f, z->env, z->a, t, NULL, &ct->write.t));
    TRY(write_check_cleared_keys(z->env, &ct->write.t));
    TRY(write_check_rules(z->f, z->env, &ct->dml, &ct->write.t));
    TRY(plan_triggers(z->f, z->env, z->a, &ct->write));
    ct->row = ARENA_ARRAY(z->a, struct expr *, t->n_columns + 1);
    for (size_t i = 0; i < t->n_columns; i++) {
        bool given = false;
        for (int k = 0; k < ct->ngiven; k++) {
            given |= ct->given[k] == (int)i;
        }
        if (!given) {
            TRY(column_default(z, t, t->columns[i], &ct->row[i]));
        }
    }
    TRY(plan_given(z, ct, spec));
    if (s->where_clause != NULL) {
        TRY(analyze_copy_where(z, t, s->where_clause, &ct->where));
    }
    TRY(rights_of_copy(z, t, ct->given, ct->ngiven));
    ct->plan = (struct plan){
        .refs = 1, .arena = z->a, .q = z->q, .catalog = z->env->catalog, .tag = PLAN_INSERT};
    ct->plan.write_mode = write_mode_with_calls(write_mode_of(&ct->write), z->env->routines);
    effects_of_list(&ct->plan, ct->defaults != NULL ? ct->ngiven : 0, ct->defaults);
    effects_of_list(&ct->plan, (int)t->n_columns, ct->row);
    effects_of_list(&ct->plan, 1, &ct->where);
    effects_of_write(&ct->plan, &ct->write);
    query_depends(z->q, t);
    plan_depends_on_keys(&ct->plan, &ct->write.t, PLAN_INSERT);
    plan_dependencies(&ct->plan);
    *out = ct;
    return NULL;
}

/* What COPY TO calls a relation that it cannot read without a query; otherwise NULL. */
static const char *needs_query(const struct plan_env *env, const Sherd__V1__TableDesc *t,
                               const struct system_table *sys)
{
    if (t == NULL) {
        return sys->oid >= OID_FIRST_OF_USERS  ? "sequence"
               : system_table_kind(sys) == 'v' ? "view"
                                               : NULL;
    }
    if (t->materialized != 0) {
        return env->postgres_version < 18 ? "materialized view" : NULL;
    }
    return table_has_view(t) ? "view" : t->partition_key != NULL ? "partitioned table" : NULL;
}

/* COPY t (a, b) TO: a SELECT of those columns; without a list those that are not generated. */
static struct status *copy_to(struct analyzer *z, const struct parsed *p,
                              const PgQuery__CopyStmt *s, const struct copy_options *o,
                              struct copy_spec *spec, struct plan **out_query)
{
    struct parsed *made = NULL;
    const PgQuery__Node *n = s->query;
    struct plan *plan;
    struct status *st = NULL;
    (void)p;
    const Sherd__V1__TableDesc *t = NULL;
    const struct system_table *sys = NULL;
    if (n == NULL) {
        TRY(find_table(z, s->relation, &t, &sys));
        const char *kind = needs_query(z->env, t, sys);
        bool is_table = t != NULL;
        if (kind != NULL) {
            st = status_sql(INVALID, "42809", "cannot copy from %s \"%s\"", kind,
                            s->relation->relname);
            return strcmp(kind, "sequence") == 0
                       ? st
                       : status_hint(st, "Try the COPY (SELECT ...) TO variant.");
        }
        int *given;
        spec->table_id = is_table ? t->id : 0;
        TRY(is_table ? copy_columns(z, s, t, spec, &given) : NULL);
        struct buf sql = {0};
        buf_printf(&sql, "SELECT ");
        size_t listed = is_table ? (size_t)spec->ncols : s->n_attlist;
        for (size_t i = 0; i < listed; i++) {
            buf_printf(&sql, "%s", i > 0 ? ", " : "");
            analyze_put_name(&sql, is_table ? spec->cols[i].name : node_string(s->attlist[i]));
        }
        buf_printf(&sql, "%s FROM ONLY ", is_table || listed > 0 ? "" : "*");
        if (s->relation->schemaname[0] != '\0') {
            analyze_put_name(&sql, s->relation->schemaname);
            buf_put_u8(&sql, '.');
        }
        analyze_put_name(&sql, s->relation->relname);
        st = parse_sql(z->f, buf_slice(&sql), &made);
        buf_deinit(&sql);
        TRY(st);
        st = plan_statement(z->f, z->env, made, 0, NULL, 0, &plan);
        parsed_free(made);
    } else {
        st = plan_subquery(z->f, z->env, n, &plan);
    }
    TRY(st);
    const struct plan_column *cols;
    spec->ncols = plan_columns(plan, &cols);
    if (spec->ncols == 0 && n != NULL && n->node_case != PG_QUERY__NODE__NODE_SELECT_STMT) {
        plan_unref(plan);
        return status_sql(UNSUPPORTED, "0A000", "COPY query must have a RETURNING clause");
    }
    spec->cols = ARENA_ARRAY(z->a, struct plan_column, spec->ncols + 1);
    memcpy(spec->cols, cols, sizeof(*cols) * (size_t)spec->ncols);
    for (int i = 0; i < spec->ncols; i++) {
        spec->cols[i].name = arena_strdup(z->a, spec->cols[i].name);
    }
    st = copy_options_columns(z, o, t, spec);
    if (st != NULL) {
        plan_unref(plan);
        return st;
    }
    *out_query = plan;
    return NULL;
}

struct status *plan_copy(struct fiber *f, const struct plan_env *env, const struct parsed *p, int i,
                         struct arena *a, struct copy_spec *out_spec,
                         struct copy_target **out_target, struct plan **out_query)
{
    const PgQuery__Node *n = parsed_node(p, i);
    const PgQuery__CopyStmt *s = n->copy_stmt;
    struct query *q = ARENA_NEW(a, struct query);
    q->arena = a;
    struct plan_env *own = memcpy(arena_alloc(a, sizeof(*env)), env, sizeof(*env));
    own->routines = routine_uses_create(env, a);
    struct analyzer z = {
        .q = q, .a = a, .f = f, .env = own, .sql = (const char *)parsed_sql(p).data};
    struct copy_spec spec = {.is_from = s->is_from};
    *out_target = NULL;
    *out_query = NULL;
    if (s->is_program || s->filename[0] != '\0') {
        return status_hint(
            status_sql(DENIED, "42501", "COPY to or from %s is not possible",
                       s->is_program ? "an external program" : "a file of the server"),
            "Use COPY ... FROM STDIN or TO STDOUT; psql's \\copy does that with files of the "
            "client.");
    }
    struct copy_options options;
    TRY(copy_options_read(&z, s, &options, &spec));
    TRY(s->is_from ? copy_from(&z, s, &options, &spec, out_target)
                   : copy_to(&z, p, s, &options, &spec, out_query));
    *out_spec = spec;
    return NULL;
}

struct status *copy_check_domain(struct copy_target *t, int column, struct arena *a,
                                 struct datum value)
{
    if (t->domains[column] == NULL) {
        return NULL;
    }
    uint32_t type = t->table->columns[t->given[column]]->type;
    struct datum *values = &value, checked;
    struct batch row = {
        .ncols = 1, .nrows = 1, .cap = 1, .types = &type, .cols = &values, .arena = a};
    struct eval_ctx eval = t->pipeline.w.r->eval;
    eval.arena = a;
    return expr_eval(&eval, t->domains[column], &row, NULL, 1, &checked);
}

/* Column k of the input, with the default in the place of each marker. */
static struct status *with_defaults(struct run *r, const struct copy_target *t,
                                    const struct batch *rows, int k, struct datum **out)
{
    int *sel = ARENA_ARRAY(r->arena, int, rows->nrows), n = 0;
    for (int i = 0; i < rows->nrows; i++) {
        if (rows->cols[t->ngiven + k][i].i != 0) {
            sel[n++] = i;
        }
    }
    if (n == 0) {
        return NULL;
    }
    struct datum *defaults = ARENA_ARRAY(r->arena, struct datum, n);
    TRY(expr_eval(&r->eval, t->defaults[k], rows, sel, n, defaults));
    *out = ARENA_ARRAY(r->arena, struct datum, rows->nrows + 1);
    memcpy(*out, rows->cols[k], sizeof(**out) * (size_t)rows->nrows);
    for (int i = 0; i < n; i++) {
        (*out)[sel[i]] = defaults[i];
    }
    return NULL;
}

static struct status *insert_batch(struct pipeline *p, const struct batch *rows)
{
    struct copy_target *t = CONTAINER_OF(p, struct copy_target, pipeline);
    struct run *r = &p->batch;
    struct arena *a = r->arena;
    struct batch *full = table_batch(a, &t->write.t, rows->nrows);
    int n = full->ncols;
    struct datum *lines = rows->cols[rows->ncols - 1];
    p->w.line = rows->nrows == 1 ? (uint64_t)lines->i : 0;
    struct batch none = {.nrows = rows->nrows, .cap = rows->nrows, .arena = a};
    for (int k = 0; k < t->ngiven; k++) {
        full->cols[t->given[k]] = rows->cols[k];
        TRY(t->defaults != NULL ? with_defaults(r, t, rows, k, &full->cols[t->given[k]]) : NULL);
    }
    for (int c = 0; c < n; c++) {
        if (t->row[c] != NULL) {
            full->cols[c] = ARENA_ARRAY(a, struct datum, rows->nrows + 1);
            TRY(expr_eval(&r->eval, t->row[c], &none, NULL, rows->nrows, full->cols[c]));
        }
    }
    if (t->where != NULL) {
        int *sel = ARENA_ARRAY(a, int, full->nrows + 1), n_wanted;
        TRY(expr_filter(&r->eval, t->where, full, sel, &n_wanted));
        if (n_wanted == 0) {
            return NULL;
        }
        for (int c = 0; c < n && n_wanted < full->nrows; c++) {
            struct datum *kept = ARENA_ARRAY(a, struct datum, n_wanted + 1);
            for (int i = 0; i < n_wanted; i++) {
                kept[i] = full->cols[c] != NULL ? full->cols[c][sel[i]] : DATUM_NULL;
            }
            full->cols[c] = full->cols[c] != NULL ? kept : NULL;
        }
        for (int i = 0; i < n_wanted; i++) {
            lines[i] = lines[sel[i]];
        }
        full->nrows = n_wanted;
        p->w.line = n_wanted == 1 ? (uint64_t)lines->i : 0;
    }
    return pipeline_push(
        p, &(struct row_change){.event = PLAN_INSERT, .new_rows = full, .lines = lines});
}

struct status *copy_begin(struct fiber *f, struct copy_target *t, struct exec *x)
{
    struct pipeline *p = &t->pipeline;
    struct run *whole;
    /* As in PostgreSQL, this comes after the request for data, so psql does not run the data as SQL. */
    if (t->table->materialized != 0) {
        return status_sql(INVALID, "42809", "cannot copy to materialized view \"%s\"",
                          t->table->name);
    }
    TRY(run_create(f, &t->plan, x, &whole));
    pipeline_init(p, whole, &t->write);
    p->is_by_row |= run_interleaves(whole); /* The defaults are computed here too. */
    p->w.early = run_is_fast(whole) ? EARLY_ALONE : EARLY_NONE;
    p->w.keys.allows_strays = true;
    TRY(write_scope_begin(&t->scope, whole));
    write_scope_add(&t->scope, p);
    return t->write.triggers != NULL ? triggers_begin(p) : NULL;
}

static struct status *copy_step(struct pipeline *p, const struct batch *rows)
{
    struct batch *kept;
    TRY(pipeline_begin_batch(p, rows, &kept));
    p->batch.eval.ctx = &p->batch; /* what defaults ask of the session goes with the batch, too */
    TRY(pipeline_in_order(p, kept, insert_batch));
    p->w.line = 0;
    return pipeline_end_batch(p);
}

struct status *copy_insert(struct copy_target *t, const struct batch *rows, uint64_t *out_line)
{
    struct status *st = pipeline_each_step(&t->pipeline, rows, copy_step);
    *out_line = t->pipeline.w.line;
    return st;
}

struct status *copy_finish(struct fiber *f, struct copy_target *t, struct status *st)
{
    struct writer *w = &t->pipeline.w;
    if (st == NULL && t->write.triggers != NULL) {
        t->pipeline.batch = *w->r;
        st = triggers_end(&t->pipeline);
    }
    st = st == NULL ? writer_flush(w, false) : st;
    writer_abandon(f, w);
    st = write_scope_end(&t->scope, st);
    if (w->r != NULL) {
        st = altered_explain(w->r, foreign_finish(w->r, st));
    }
    t->pipeline = (struct pipeline){0};
    return st;
}
