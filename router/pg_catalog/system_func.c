/*
 * Functions that look into the catalog: definitions as text, names and visibility, privileges,
 * sizes.
 *
 * One table from name to handler; a name that is not there is answered by *out_known = false.
 */
#include "analyze/view.h"
#include "catalog/derived/not_null.h"
#include "ddl/access/access.h"
#include "ddl/ddl.h"
#include "print/print.h"
#include "print/stored_code.h"
#include "system_events.h"
#include "system_packages.h"
#include "system_publications.h"
#include "system_routines.h"
#include "system_sizes.h"

#include "catalog/builtin_ids.h"
#include "catalog/catalog_names.h"
#include "catalog/comments.h"
#include "catalog/derived/part_oids.h"
#include "cron/cron.h"
#include "catalog/search_objects.h"
#include "large/functions.h"

#include "analyze/analyze.h"
#include "api/clock_log.h"

#include "ddl/table/statistics.h"

#include "api/disk_text.h"
#include "api/timestamps.h"
#include "base/check.h"
#include "base/loop.h"
#include "base/scoped.h"
#include "catalog/site.h"
#include "ddl/extension.h"
#include "ddl/partition/partition.h"
#include "metadata/site_status.h"
#include "session/past.h"
#include "session/services.h"
#include "sql/array.h"
#include "sql/datetime.h"
#include "sql/extension.h"

static struct status *find_text(struct call *q, int arg, struct relation *out, bool *out_found)
{
    const char *schema, *name;
    TRY(name_split(q->a, datum_slice(&q->args[arg]), &schema, &name));
    TRY(name_needs_usage(&q->x->env, datum_slice(&q->args[arg])));
    *out_found = relation_by_name(&q->x->env, schema, name, out);
    return NULL;
}

static struct status *no_relation(struct call *q, int arg)
{
    return status_sql(NOT_FOUND, "42P01", "relation \"%.*s\" does not exist", (int)q->args[arg].len,
                      (const char *)q->args[arg].p);
}

static struct status *fn_statistics(struct call *q)
{
    say(q,
        statistics_text(&q->x->env, q->a, oid_arg(q, 0), strstr(q->fn->name, "_columns") == NULL));
    return NULL;
}

static struct status *fn_statistics_expressions(struct call *q)
{
    *q->out = statistics_expressions(&q->x->env, q->a, oid_arg(q, 0));
    return NULL;
}

static struct status *fn_partition(struct call *q)
{
    return partition_function(q->x, q->fn, q->args, q->nargs, q->out);
}

/* ---- constants ---- */

static struct status *fn_null(struct call *q)
{
    *q->out = DATUM_NULL;
    return NULL;
}

static struct status *fn_true(struct call *q)
{
    *q->out = datum_bool(true);
    return NULL;
}

static struct status *fn_false(struct call *q)
{
    *q->out = datum_bool(false);
    return NULL;
}

static struct status *fn_is_in_recovery(struct call *q)
{
    *q->out = datum_bool(!site_is_writable(q->x->env.router));
    return NULL;
}

static struct status *fn_mark_time(struct call *q)
{
    uint64_t moment = q->x->env.session != NULL ? past_mark_moment(q->x->env.session) : 0;
    if (moment != 0) {
        SCOPED_ARENA(a);
        struct slice log = site_clock_log(q->x->env.router->meta, a);
        *q->out = datum_int((clock_log_time(log, moment) * 1000) - EPOCH_2000_US);
    }
    return NULL;
}

/* A position is a timestamp, as that of pg_current_wal_lsn() on the primary. */
static struct status *fn_mark_lsn(struct call *q)
{
    uint64_t moment = q->x->env.session != NULL ? past_mark_moment(q->x->env.session) : 0;
    if (moment != 0) {
        *q->out = datum_bytes(meta_key_in(q->a, "", moment, sizeof(moment)));
    }
    return NULL;
}

static struct status *fn_zero(struct call *q)
{
    *q->out = datum_int(0);
    return NULL;
}

static struct status *fn_client_encoding(struct call *q)
{
    struct session *s = q->x->env.session;
    say(q, s != NULL ? session_setting(s, "client_encoding") : "UTF8");
    return NULL;
}

static struct status *fn_utf8(struct call *q)
{
    say(q, "UTF8");
    return NULL;
}

static struct status *fn_empty(struct call *q)
{
    say(q, "");
    return NULL;
}

/* ---- regclass, regproc ---- */

static struct status *to_regclass(struct call *q, bool must_exist)
{
    struct slice s = datum_slice(&q->args[0]);
    bool is_number = s.len > 0 && s.len < 11;
    uint64_t number = 0;
    for (size_t i = 0; i < s.len && is_number; i++) {
        is_number = s.data[i] >= '0' && s.data[i] <= '9';
        number = number * 10 + (uint64_t)(s.data[i] - '0');
    }
    if (is_number || slice_eq(s, slice_str("-"))) {
        *q->out = datum_int((int64_t)(uint32_t)number);
        return NULL;
    }
    struct relation r;
    const char *schema, *name;
    TRY(name_split(q->a, s, &schema, &name));
    TRY(name_needs_usage(&q->x->env, s));
    uint32_t oid = relation_by_name(&q->x->env, schema, name, &r)
                       ? relation_oid(&r)
                       : class_oid_named(&q->x->env, schema, name);
    if (oid == 0 && must_exist) {
        if (schema != NULL) {
            return status_sql(NOT_FOUND, "42P01", "relation \"%s.%s\" does not exist", schema,
                              name);
        }
        return status_sql(NOT_FOUND, "42P01", "relation \"%s\" does not exist", name);
    }
    *q->out = oid != 0 ? datum_int(oid) : DATUM_NULL;
    return NULL;
}

static struct status *fn_to_regclass(struct call *q)
{
    return to_regclass(q, false);
}

static struct status *fn_regclass(struct call *q)
{
    return to_regclass(q, true);
}

static struct status *fn_regclassout(struct call *q)
{
    struct relation r;
    uint32_t oid = oid_arg(q, 0);
    if (oid == 0) {
        say(q, "-");
    } else if (find_oid(q, oid, &r)) {
        say(q, relation_text(&q->x->env, q->a, &r));
    } else if (catalog_type_by_id(q->c, oid) != NULL) { /* a composite type is in pg_class */
        say(q, type_shown(q->a, q->x->env.io, type_user(USER_ROW, oid), -1));
    } else {
        say(q, arena_printf(q->a, "%u", oid));
    }
    return NULL;
}

/* ---- regnamespace, regrole ---- */

static struct status *to_regnamespace(struct call *q, bool must_exist)
{
    const char *schema, *name;
    TRY(name_split(q->a, datum_slice(&q->args[0]), &schema, &name));
    uint32_t oid = strcmp(name, "pg_catalog") == 0           ? SCHEMA_OID_PG_CATALOG
                   : strcmp(name, "information_schema") == 0 ? SCHEMA_OID_INFORMATION_SCHEMA
                   : strcmp(name, "pg_toast") == 0           ? SCHEMA_OID_PG_TOAST
                                                             : 0;
    const Sherd__V1__SchemaDesc *s = catalog_schema(q->c, q->x->env.database_id, slice_str(name));
    oid = s != NULL ? s->id : oid;
    if (oid == 0 && must_exist) {
        return status_sql(NOT_FOUND, "3F000", "schema \"%s\" does not exist", name);
    }
    *q->out = oid != 0 ? datum_int(oid) : DATUM_NULL;
    return NULL;
}

static struct status *fn_to_regnamespace(struct call *q)
{
    return to_regnamespace(q, false);
}

static struct status *fn_regnamespace(struct call *q)
{
    return to_regnamespace(q, true);
}

static struct status *fn_regnamespaceout(struct call *q)
{
    const char *name = schema_name(q->c, oid_arg(q, 0));
    say(q, oid_arg(q, 0) == 0 ? "-"
           : name[0] != '\0'  ? quote_name(q->a, name)
                              : arena_printf(q->a, "%u", oid_arg(q, 0)));
    return NULL;
}

static struct status *to_regrole(struct call *q, bool must_exist)
{
    const char *schema, *name;
    TRY(name_split(q->a, datum_slice(&q->args[0]), &schema, &name));
    const Sherd__V1__RoleDesc *r = catalog_role(q->c, slice_str(name));
    if (r == NULL && must_exist) {
        return status_sql(NOT_FOUND, "42704", "role \"%s\" does not exist", name);
    }
    *q->out = r != NULL ? datum_int(r->oid) : DATUM_NULL;
    return NULL;
}

static struct status *fn_to_regrole(struct call *q)
{
    return to_regrole(q, false);
}

static struct status *fn_regrole(struct call *q)
{
    return to_regrole(q, true);
}

static struct status *fn_regroleout(struct call *q)
{
    const Sherd__V1__RoleDesc *r = role_by_oid(q->c, oid_arg(q, 0), q->a);
    say(q, oid_arg(q, 0) == 0 ? "-"
           : r != NULL        ? quote_name(q->a, r->name)
                              : arena_printf(q->a, "%u", oid_arg(q, 0)));
    return NULL;
}

/* ---- definitions ---- */

static struct status *fn_constraintdef(struct call *q)
{
    uint32_t oid = part_holder(oid_arg(q, 0));
    bool is_pretty = q->nargs > 1 && q->args[1].i != 0;
    const Sherd__V1__TableDesc *t = catalog_table_with(q->c, oid);
    const Sherd__V1__ConstraintDesc *k = NULL;
    for (size_t i = 0; t != NULL && i < t->n_constraints; i++) {
        k = t->constraints[i]->oid == oid ? t->constraints[i] : k;
    }
    struct relation r;
    const Sherd__V1__TriggerDesc *trigger = trigger_find(&q->x->env, oid, &t);
    const Sherd__V1__ColumnDesc *column = not_null_with_oid(&q->x->env, oid, &t);
    if (column != NULL) {
        say(q, not_null_text(&q->x->env, q->a, column));
    } else if (trigger != NULL) {
        say(q, trigger->deferral == SHERD__V1__DEFERRAL__DEFERRAL_NEVER ? "TRIGGER"
               : trigger->deferral == SHERD__V1__DEFERRAL__DEFERRAL_IMMEDIATE
                   ? "TRIGGER DEFERRABLE"
                   : "TRIGGER DEFERRABLE INITIALLY DEFERRED");
    } else if (k != NULL && t->database_id == q->x->env.database_id) {
        say(q, constraint_text(&q->x->env, q->a, t, k, is_pretty));
    } else if (find_oid(q, oid, &r) && r.index != NULL &&
               (r.index->primary || r.index->constraint)) {
        say(q, key_constraint_text(&q->x->env, q->a, r.table, r.index, is_pretty));
    } else {
        say(q, domain_check_text(&q->x->env, q->a, oid, is_pretty));
    }
    return NULL;
}

static struct status *fn_indexdef(struct call *q)
{
    struct relation r;
    if (!find_oid(q, oid_arg(q, 0), &r) || r.index == NULL) {
        *q->out = DATUM_NULL;
        return NULL;
    }
    int column = q->nargs > 1 ? (int)q->args[1].i : 0;
    bool is_pretty = q->nargs > 2 && q->args[2].i != 0;
    say(q, column != 0 ? index_key_text(&q->x->env, q->a, r.table, r.index, column, is_pretty)
                       : index_text(&q->x->env, q->a, r.table, r.index, is_pretty));
    return NULL;
}

static struct status *fn_viewdef(struct call *q)
{
    struct relation r;
    if (takes(q, 0, TYPE_TEXT)) {
        bool found;
        TRY(find_text(q, 0, &r, &found));
        if (!found) {
            return no_relation(q, 0);
        }
    } else if (!find_oid(q, oid_arg(q, 0), &r)) {
        *q->out = DATUM_NULL;
        return NULL;
    }
    if (r.table == NULL || r.index != NULL ||
        (!table_is_view(r.table) && r.table->materialized == 0)) {
        say(q, NULL);
        return NULL;
    }
    bool wraps = q->nargs > 1 && takes(q, 1, TYPE_INT4);
    say(q, print_view(&q->x->env, q->a, r.table, wraps || (q->nargs > 1 && q->args[1].i != 0),
                      wraps ? (int)q->args[1].i : 0));
    return NULL;
}

/* The only rules are those of views. */
static struct status *fn_ruledef(struct call *q)
{
    const Sherd__V1__TableDesc *t = catalog_table_by_id(q->c, part_holder(oid_arg(q, 0)));
    bool is_pretty = q->nargs > 1 && q->args[1].i != 0;
    struct plan_env env = q->x->env;
    if (t == NULL || t->database_id != env.database_id || t->view_sql[0] == '\0') {
        say(q, NULL);
        return NULL;
    }
    const char *query = print_view(&env, q->a, t, is_pretty, 0);
    env.search_path_count = is_pretty ? env.search_path_count : 0;
    say(q, arena_printf(q->a, "CREATE RULE \"_RETURN\" AS\n    ON SELECT TO %s DO INSTEAD %s",
                        table_text(&env, q->a, t), query));
    return NULL;
}

static struct status *fn_expr(struct call *q)
{
    const char *tree = arena_strndup(q->a, q->args[0].p, q->args[0].len);
    bool is_pretty = q->nargs > 2 && q->args[2].i != 0;
    const Sherd__V1__TableDesc *t = is_pretty ? catalog_table_by_id(q->c, oid_arg(q, 1)) : NULL;
    /* pg_policy has the plain text of a condition, and not a reference to it. */
    for (size_t i = 0; t != NULL && tree[0] != '{' && i < 2 * t->n_policies; i++) {
        const Sherd__V1__PolicyDesc *p = t->policies[i / 2];
        bool is_check = i % 2 == 1;
        if ((is_check ? p->check_sql : p->using_sql)[0] != '\0' &&
            strcmp(tree, print_policy(&q->x->env, q->a, p, is_check, false)) == 0) {
            say(q, print_policy(&q->x->env, q->a, p, is_check, true));
            return NULL;
        }
    }
    say(q, node_tree_text(&q->x->env, q->a, tree, is_pretty));
    return NULL;
}

/* analyze/expr/row_address_test.c implements the one use that is supported. */
static struct status *fn_current_address(struct call *q)
{
    struct relation r;
    bool found;
    TRY(find_text(q, 0, &r, &found));
    return found ? status_hint(status_new(UNSUPPORTED, "currtid2() is not supported in this place"),
                               "Write WHERE ctid = currtid2(...).")
                 : no_relation(q, 0);
}

/* Whether it is a system column, or a column of a system relation. */
static bool is_column_without_sequence(struct call *q, const struct relation *r, struct slice name)
{
    const struct system_table *system = system_table_shaped(&q->x->env, r->system);
    static const char *const of_all[] = {"cmax", "cmin", "ctid", "tableoid", "xmax", "xmin"};
    bool is = false;
    for (size_t i = 0; i < sizeof(of_all) / sizeof(*of_all); i++) {
        is |= slice_eq(name, slice_str(of_all[i]));
    }
    for (int i = 0; system != NULL && i < system->ncols; i++) {
        is |= slice_eq(name, slice_str(system->cols[i].name));
    }
    return is;
}

static struct status *fn_serial_sequence(struct call *q)
{
    struct relation r;
    bool found;
    TRY(find_text(q, 0, &r, &found));
    if (!found) {
        TRY(to_regclass(q, true)); /* A composite type is a relation too. */
        return fn_null(q);
    }
    struct slice name = datum_slice(&q->args[1]);
    if (r.index != NULL || r.sequence != NULL || is_column_without_sequence(q, &r, name)) {
        return fn_null(q);
    }
    for (size_t i = 0; r.table != NULL && i < r.table->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = r.table->columns[i];
        if (!column_is_visible(r.table, c) || !slice_eq(name, slice_str(c->name))) {
            continue;
        }
        int n;
        const Sherd__V1__SequenceDesc **s =
            owned_sequences(q->c, q->a, r.table->id, (int)c->ordinal, &n);
        say(q, n == 0 ? NULL
                      : arena_printf(q->a, "%s.%s",
                                     quote_name(q->a, schema_name(q->c, s[0]->schema_id)),
                                     quote_name(q->a, s[0]->name)));
        return NULL;
    }
    return status_sql(NOT_FOUND, "42703", "column \"%.*s\" of relation \"%s\" does not exist",
                      (int)name.len, (const char *)name.data, relation_name(&r));
}

/* ---- comments ---- */

/* (object, class's name); without a class: whatever has the oid. */
static struct status *fn_description(struct call *q)
{
    static const uint32_t classes[] = {CLASS_PG_CLASS,    CLASS_PG_CONSTRAINT, CLASS_PG_NAMESPACE,
                                       CLASS_PG_DATABASE, CLASS_PG_AUTHID,     CLASS_PG_TYPE,
                                       CLASS_PG_EXTENSION, CLASS_PG_PROC, CLASS_PG_OPERATOR, CLASS_PG_CAST,
                                       CLASS_PG_TRIGGER, CLASS_PG_EVENT_TRIGGER, CLASS_PG_PUBLICATION,
                                       CLASS_PG_COLLATION, CLASS_PG_POLICY, CLASS_PG_STATISTIC_EXT,
                                       CLASS_PG_TS_CONFIG, CLASS_PG_TS_DICT, CLASS_PG_REWRITE};
    const struct system_table *class =
        q->nargs > 1 ? system_table_find(slice_str("pg_catalog"), datum_slice(&q->args[1])) : NULL;
    for (size_t i = 0; i < sizeof(classes) / sizeof(classes[0]) && q->out->is_null; i++) {
        struct comment_target on = {class != NULL ? class->oid : classes[i],
                                    part_holder(oid_arg(q, 0)), 0};
        if ((q->nargs < 2 || class != NULL) &&
            commented_oid(q->c, on.class_id, on.id) == oid_arg(q, 0)) {
            say(q, comment_in(q->c, q->x->env.database_id, on));
        }
    }
    const Sherd__V1__TableDesc *t = NULL;
    const Sherd__V1__ColumnDesc *column =
        q->nargs < 2 || (class != NULL && class->oid == CLASS_PG_CONSTRAINT)
            ? not_null_with_oid(&q->x->env, oid_arg(q, 0), &t)
            : NULL;
    if (column != NULL && q->out->is_null) {
        say(q, catalog_comment(q->c, CLASS_PG_CONSTRAINT, t->id, column->attnum));
    }
    if (class != NULL && q->out->is_null) { /* what built-in objects come with */
        say(q, class->oid == CLASS_PG_LANGUAGE && oid_arg(q, 0) == LANGUAGE_PLPGSQL
                   ? PLPGSQL_COMMENT
                   : search_description(q->a, class->oid, oid_arg(q, 0)));
    }
    bool may_be_large = q->nargs < 2 || (class != NULL && class->oid == CLASS_PG_LARGEOBJECT);
    return may_be_large && q->out->is_null && strcmp(q->fn->name, "obj_description") == 0
               ? large_description(q->x->env.session, oid_arg(q, 0), q->a, q->out)
               : NULL;
}

static struct status *fn_col_description(struct call *q)
{
    say(q, q->args[1].i > 0
               ? catalog_comment(q->c, CLASS_PG_CLASS, oid_arg(q, 0), (uint32_t)q->args[1].i)
               : NULL);
    return NULL;
}

/* ---- functions ---- */

static struct status *function_arguments(struct call *q, bool with_defaults)
{
    const struct func_def *fn = func_by_id(oid_arg(q, 0));
    const Sherd__V1__RoutineDesc *d = routine_asked(q);
    if (fn == NULL) {
        say(q, d != NULL ? print_routine_params(&q->x->env, q->a, d, with_defaults) : NULL);
        return NULL;
    }
    struct buf b = {0};
    for (int i = 0; i < fn->nargs; i++) {
        bool is_default = with_defaults && i >= fn->nargs - fn->ndefaults;
        buf_printf(&b, "%s%s%s%s", i > 0 ? ", " : "",
                   fn->is_variadic && i == fn->nargs - 1 ? "VARIADIC " : "",
                   type_format(q->a, fn->args[i], -1), is_default ? " DEFAULT NULL" : "");
    }
    *q->out = datum_bytes(arena_copy(q->a, buf_slice(&b)));
    buf_deinit(&b);
    return NULL;
}

static struct status *fn_function_arguments(struct call *q)
{
    return function_arguments(q, true);
}

static struct status *fn_function_identity(struct call *q)
{
    return function_arguments(q, false);
}

static struct status *fn_function_result(struct call *q)
{
    const struct func_def *fn = func_by_id(oid_arg(q, 0));
    const Sherd__V1__RoutineDesc *d = routine_asked(q);
    if (d != NULL) {
        say(q, print_routine_result(&q->x->env, q->a, d));
        return NULL;
    }
    say(q, fn == NULL ? NULL
                      : arena_printf(q->a, "%s%s", fn->class == FUNC_SET ? "SETOF " : "",
                                     type_format(q->a, fn->result, -1)));
    return NULL;
}

static struct status *fn_functiondef(struct call *q)
{
    const struct func_def *fn = func_by_id(oid_arg(q, 0));
    const Sherd__V1__RoutineDesc *d = routine_asked(q);
    if (d != NULL ? d->aggregate != NULL : fn != NULL && fn->class == FUNC_AGGREGATE) {
        return status_sql(INVALID, "42809", "\"%s\" is an aggregate function",
                          d != NULL ? d->name : fn->name);
    }
    if (fn == NULL) {
        say(q, d != NULL ? print_routine(&q->x->env, q->a, d) : NULL);
        return NULL;
    }
    TRY(fn_function_arguments(q));
    struct datum arguments = *q->out;
    TRY(fn_function_result(q));
    say(q, arena_printf(
               q->a,
               "CREATE OR REPLACE FUNCTION %s.%s(%.*s)\n RETURNS %.*s\n LANGUAGE internal\n"
               " %s%s\nAS $function$%s$function$\n",
               quote_name(q->a, schema_name(q->c, member_schema(&q->x->env, fn->id))),
               quote_name(q->a, fn->name), (int)arguments.len,
               arguments.len > 0 ? (const char *)arguments.p : "", (int)q->out->len, q->out->p,
               fn->volatility == FUNC_IMMUTABLE ? "IMMUTABLE"
               : fn->volatility == FUNC_STABLE  ? "STABLE"
                                                : "VOLATILE",
               fn->is_strict ? " STRICT" : "", fn->name));
    return NULL;
}

/* ---- visibility, owners ---- */

static struct status *fn_table_is_visible(struct call *q)
{
    struct relation r;
    const Sherd__V1__TypeDesc *t = catalog_type_by_id(q->c, oid_arg(q, 0)); /* composite */
    bool is_array;
    *q->out = find_oid(q, oid_arg(q, 0), &r) ? datum_bool(relation_is_visible(&q->x->env, &r))
              : t != NULL ? datum_bool(type_desc_named(&q->x->env, NULL, t->name, &is_array) == t)
                          : DATUM_NULL;
    return NULL;
}

/* Of what is built in or of an extension. */
static struct status *fn_member_is_visible(struct call *q)
{
    enum extension e = extension_of(oid_arg(q, 0));
    *q->out = datum_bool(e == EXTENSION_NONE || extension_is_in(&q->x->env, e, NULL));
    return NULL;
}

static struct status *fn_search_is_visible(struct call *q)
{
    const Sherd__V1__TypeDesc *t = search_object(q->c, oid_arg(q, 0));
    if (t == NULL) {
        return fn_member_is_visible(q);
    }
    *q->out = datum_bool(search_object_find(&q->x->env, search_type_of_desc(t), NULL,
                                            search_object_name(t)) == type_desc_oid(t));
    return NULL;
}

static struct status *fn_routine_is_visible(struct call *q)
{
    const Sherd__V1__RoutineDesc *d = catalog_routine_by_id(q->c, oid_arg(q, 0));
    if (oid_arg(q, 0) < OID_FIRST_OF_USERS) {
        return fn_member_is_visible(q);
    }
    *q->out = d != NULL ? datum_bool(routine_is_visible(&q->x->env, d)) : DATUM_NULL;
    return NULL;
}

static struct status *fn_type_is_visible(struct call *q)
{
    type_oid type = oid_arg(q, 0);
    if (extension_of(type) != EXTENSION_NONE) {
        return fn_member_is_visible(q);
    }
    const Sherd__V1__TypeDesc *t =
        type_is_user(type) ? catalog_type_by_id(q->c, type_user_id(type)) : NULL;
    bool is_array;
    *q->out = t != NULL ? datum_bool(type_desc_named(&q->x->env, NULL, t->name, &is_array) == t)
              : type_find(type) != NULL && !type_is_user(type) ? datum_bool(true)
                                                               : DATUM_NULL;
    return NULL;
}

static struct status *fn_userbyid(struct call *q)
{
    const Sherd__V1__RoleDesc *r = role_by_oid(q->c, oid_arg(q, 0), q->a);
    if (r != NULL) {
        say(q, r->name);
    } else if (oid_arg(q, 0) == ROLE_OID_BOOTSTRAP) {
        say(q, "sherd");
    } else {
        say(q, arena_printf(q->a, "unknown (OID=%u)", oid_arg(q, 0)));
    }
    return NULL;
}

/* The object must exist when it is told by name: the argument before the last one. */
static struct status *fn_privilege(struct call *q)
{
    return privilege_function(q->x, q->fn, q->args, q->out);
}

/* What INSERT, UPDATE and DELETE may do: bits 3, 2 and 4. */
static struct status *fn_relation_is_updatable(struct call *q)
{
    const Sherd__V1__TableDesc *t = catalog_table_by_id(q->c, oid_arg(q, 0));
    struct view_abilities can = {0};
    TRY(t != NULL ? view_abilities(q->f, &q->x->env, q->a, t, &can) : NULL);
    *q->out = datum_int(can.can_update ? 28 : can.can_delete ? 16 : 0);
    return NULL;
}

static struct status *fn_column_is_updatable(struct call *q)
{
    const Sherd__V1__TableDesc *t = catalog_table_by_id(q->c, oid_arg(q, 0));
    struct view_abilities can = {0};
    int64_t n = q->args[1].i;
    TRY(t != NULL ? view_abilities(q->f, &q->x->env, q->a, t, &can) : NULL);
    *q->out =
        datum_bool(t != NULL && can.can_update && n > 0 &&
                   (can.columns == NULL || ((size_t)n <= t->n_columns && can.columns[n - 1])));
    return NULL;
}

static struct status *fn_relation_filenode(struct call *q)
{
    struct relation r;
    uint32_t oid = oid_arg(q, q->nargs - 1); /* a relation is its own file */
    *q->out = find_oid(q, oid, &r) ? datum_int(oid) : DATUM_NULL;
    return NULL;
}

/* ---- sizes ---- */

static struct status *size_of(struct call *q, uint32_t db)
{
    return database_bytes(q->f, &q->x->env, db, q->out);
}

static struct status *fn_relation_size(struct call *q)
{
    struct relation r;
    if (!find_oid(q, oid_arg(q, 0), &r)) {
        *q->out = DATUM_NULL;
        return NULL;
    }
    struct slice fork = q->nargs > 1 ? datum_slice(&q->args[1]) : slice_str("main");
    bool is_logical = slice_eq(fork, slice_str("logical"));
    bool wants_indexes = strcmp(q->fn->name, "pg_indexes_size") == 0;
    if (r.table == NULL || table_is_view(r.table) || table_is_partitioned(r.table) ||
        (r.index != NULL && wants_indexes) || !(is_logical || slice_eq(fork, slice_str("main")))) {
        return fn_zero(q);
    }
    bool wants_all = is_logical || strcmp(q->fn->name, "pg_total_relation_size") == 0;
    struct stored_choice choice = {.has_rows = r.index == NULL && !wants_indexes,
                                   .has_indexes = wants_indexes || wants_all,
                                   .index_oid = r.index != NULL ? r.index->oid : 0,
                                   .is_logical = is_logical};
    return relation_bytes(q->f, &q->x->env, r.table, choice, q->out);
}

static struct status *fn_database_size(struct call *q)
{
    struct database_list l = databases_of(q->c, q->a);
    for (int i = 0; i < l.n; i++) {
        bool is_it = takes(q, 0, TYPE_OID)
                         ? l.v[i]->id == oid_arg(q, 0)
                         : slice_eq(slice_str(l.v[i]->name), datum_slice(&q->args[0]));
        if (is_it) {
            struct actor user = env_user(&q->x->env);
            TRY(actor_is(user, ROLE_READ_ALL_STATS, MEMBER_INHERITS)
                    ? NULL
                    : acl_need_on(user, ACL_DATABASE, l.v[i]->id, RIGHT_CONNECT));
            return size_of(q, l.v[i]->id);
        }
    }
    if (takes(q, 0, TYPE_OID) ? oid_arg(q, 0) == DATABASE_TEMPLATE0
                              : slice_eq(datum_slice(&q->args[0]), slice_str("template0"))) {
        return fn_zero(q);
    }
    if (takes(q, 0, TYPE_OID)) {
        *q->out = DATUM_NULL;
        return NULL;
    }
    return status_sql(NOT_FOUND, "3D000", "database \"%.*s\" does not exist", (int)q->args[0].len,
                      (const char *)q->args[0].p);
}

static struct status *fn_tablespace_size(struct call *q)
{
    const char *name = takes(q, 0, TYPE_NAME) ? arena_strndup(q->a, q->args[0].p, q->args[0].len)
                       : oid_arg(q, 0) == TABLESPACE_DEFAULT ? "pg_default"
                       : oid_arg(q, 0) == TABLESPACE_GLOBAL  ? "pg_global"
                                                             : NULL;
    if (name == NULL || strcmp(name, "pg_global") == 0) {
        return name == NULL ? NULL : fn_zero(q);
    }
    TRY(check_tablespace(name));
    return size_of(q, 0);
}

/* ---- sessions ---- */

/* When the node started, or when pg_reload_conf() last reached it. */
static struct status *fn_load_time(struct call *q)
{
    const struct router *r = q->x->env.router;
    *q->out = datum_int((r->reloaded_us != 0 ? r->reloaded_us : r->started_us) - EPOCH_2000_US);
    return NULL;
}

/* The number that IDENTIFY_SYSTEM gives. */
static struct status *fn_system_identifier(struct call *q)
{
    uint64_t id = site_cluster_id(q->x->env.router);
    *q->out = id != 0 ? datum_int((int64_t)(id & INT64_MAX)) : DATUM_NULL;
    return NULL;
}

/* So many seconds, for an interval, or until a time. */
static struct status *fn_sleep(struct call *q)
{
    double seconds = q->args[0].f;
    if (takes(q, 0, TYPE_INTERVAL)) {
        struct interval span = interval_get(&q->args[0]);
        seconds = (double)span.us / 1e6 + (span.days + 30.0 * span.months) * 86400;
    } else if (takes(q, 0, TYPE_TIMESTAMPTZ)) {
        seconds = ((double)q->args[0].i - (double)session_wall_us(q->x->env.session)) / 1e6;
    }
    *q->out = datum_int(0);
    if (!(seconds > 0)) {
        return NULL;
    }
    return session_sleep(q->f, q->x->env.session,
                         seconds > 1e9 ? (uint64_t)1e18 : (uint64_t)(seconds * 1e9));
}

/* ---- dispatch ---- */

static const struct {
    const char *name;
    struct status *(*run)(struct call *q);
} handlers[] = {
    {"_pg_index_position", call_index_position},
    {"_pg_schema_name", call_schema_name},
    {"col_description", fn_col_description},
    {"currtid2", fn_current_address},
    {"getdatabaseencoding", fn_utf8},
    {"has_any_column_privilege", fn_privilege},
    {"has_column_privilege", fn_privilege},
    {"has_database_privilege", fn_privilege},
    {"has_function_privilege", fn_privilege},
    {"has_language_privilege", fn_privilege},
    {"has_largeobject_privilege", call_large_privilege},
    {"has_parameter_privilege", fn_privilege},
    {"has_schema_privilege", fn_privilege},
    {"has_sequence_privilege", fn_privilege},
    {"has_table_privilege", fn_privilege},
    {"has_tablespace_privilege", fn_privilege},
    {"has_type_privilege", fn_privilege},
    {"inet_client_addr", call_address},
    {"inet_client_port", call_address},
    {"inet_server_addr", call_address},
    {"inet_server_port", call_address},
    {"insert_username", call_trigger_function},
    {"moddatetime", call_trigger_function},
    {"obj_description", fn_description},
    {"pg_blocking_pids", call_blocking_pids},
    {"pg_clear_attribute_stats", call_clear_attribute_stats},
    {"pg_clear_relation_stats", call_clear_relation_stats},
    {"pg_client_encoding", fn_client_encoding},
    {"pg_collation_is_visible", fn_true},
    {"pg_column_is_updatable", fn_column_is_updatable},
    {"pg_conf_load_time", fn_load_time},
    {"pg_conversion_is_visible", fn_true},
    {"pg_database_size", fn_database_size},
    {"pg_describe_object", call_describe_object},
    {"pg_event_trigger_table_rewrite_oid", call_table_rewrite},
    {"pg_event_trigger_table_rewrite_reason", call_table_rewrite},
    {"pg_extension_config_dump", call_config_dump},
    {"pg_filenode_relation", fn_relation_filenode},
    {"pg_function_is_visible", fn_routine_is_visible},
    {"pg_get_constraintdef", fn_constraintdef},
    {"pg_get_expr", fn_expr},
    {"pg_get_function_arg_default", call_param_default},
    {"pg_get_function_arguments", fn_function_arguments},
    {"pg_get_function_identity_arguments", fn_function_identity},
    {"pg_get_function_result", fn_function_result},
    {"pg_get_function_sqlbody", call_function_body},
    {"pg_get_functiondef", fn_functiondef},
    {"pg_get_indexdef", fn_indexdef},
    {"pg_get_partition_constraintdef", fn_partition},
    {"pg_get_partkeydef", fn_partition},
    {"pg_get_publication_tables", call_publication_tables},
    {"pg_get_ruledef", fn_ruledef},
    {"pg_get_sequence_data", call_sequence_data},
    {"pg_get_serial_sequence", fn_serial_sequence},
    {"pg_get_statisticsobjdef", fn_statistics},
    {"pg_get_statisticsobjdef_columns", fn_statistics},
    {"pg_get_statisticsobjdef_expressions", fn_statistics_expressions},
    {"pg_get_triggerdef", call_trigger_definition},
    {"pg_get_userbyid", fn_userbyid},
    {"pg_get_viewdef", fn_viewdef},
    {"pg_has_role", fn_privilege},
    {"pg_identify_object", call_identify_object},
    {"pg_identify_object_as_address", call_identify_object},
    {"pg_index_column_has_property", call_index_property},
    {"pg_index_has_property", call_index_property},
    {"pg_indexam_has_property", call_method_property},
    {"pg_indexes_size", fn_relation_size},
    {"pg_is_in_recovery", fn_is_in_recovery},
    {"pg_is_wal_replay_paused", fn_false},
    {"pg_isolation_test_session_is_blocked", call_session_is_blocked},
    {"pg_jit_available", fn_false},
    {"pg_last_wal_receive_lsn", fn_null},
    {"pg_last_wal_replay_lsn", fn_mark_lsn},
    {"pg_last_xact_replay_timestamp", fn_mark_time},
    {"pg_opclass_is_visible", fn_member_is_visible},
    {"pg_operator_is_visible", fn_routine_is_visible},
    {"pg_opfamily_is_visible", fn_member_is_visible},
    {"pg_partition_ancestors", fn_partition},
    {"pg_partition_root", fn_partition},
    {"pg_partition_tree", fn_partition},
    {"pg_postmaster_start_time", call_start_time},
    {"pg_relation_filenode", fn_relation_filenode},
    {"pg_relation_filepath", fn_null},
    {"pg_relation_is_publishable", call_is_publishable},
    {"pg_relation_is_updatable", fn_relation_is_updatable},
    {"pg_relation_size", fn_relation_size},
    {"pg_restore_attribute_stats", call_restore_attribute_stats},
    {"pg_restore_relation_stats", call_restore_relation_stats},
    {"pg_sequence_last_value", call_last_value},
    {"pg_sleep", fn_sleep},
    {"pg_sleep_for", fn_sleep},
    {"pg_sleep_until", fn_sleep},
    {"pg_stat_clear_snapshot", fn_zero},
    {"pg_stat_force_next_flush", fn_zero},
    {"pg_stat_get_dead_tuples", fn_null},
    {"pg_stat_reset", call_reset_usage},
    {"pg_stat_reset_single_table_counters", call_reset_usage},
    {"pg_stat_statements_reset", call_reset_usage},
    {"pg_statistics_obj_is_visible", fn_true},
    {"pg_table_is_visible", fn_table_is_visible},
    {"pg_table_size", fn_relation_size},
    {"pg_tablespace_location", fn_empty},
    {"pg_tablespace_size", fn_tablespace_size},
    {"pg_total_relation_size", fn_relation_size},
    {"pg_trigger_depth", call_trigger_depth},
    {"pg_ts_config_is_visible", fn_search_is_visible},
    {"pg_ts_dict_is_visible", fn_search_is_visible},
    {"pg_ts_parser_is_visible", fn_true},
    {"pg_ts_template_is_visible", fn_member_is_visible},
    {"pg_type_is_visible", fn_type_is_visible},
    {"regclass", fn_regclass},
    {"regclassout", fn_regclassout},
    {"regnamespace", fn_regnamespace},
    {"regnamespaceout", fn_regnamespaceout},
    {"regrole", fn_regrole},
    {"regroleout", fn_regroleout},
    {"row_security_active", fn_privilege},
    {"sherd_add_extension", call_add_extension},
    {"sherd_extension_path", call_extension_path},
    {"sherd_pin_plan", call_pin_plan},
    {"sherd_remove_extension", call_remove_extension},
    {"sherd_system_identifier", fn_system_identifier},
    {"sherd_unpin_plan", call_unpin_plan},
    {"shobj_description", fn_description},
    {"suppress_redundant_updates_trigger", call_trigger_function},
    {"to_regclass", fn_to_regclass},
    {"to_regcollation", call_to_routine},
    {"to_regnamespace", fn_to_regnamespace},
    {"to_regoper", call_to_routine},
    {"to_regoperator", call_to_routine},
    {"to_regproc", call_to_routine},
    {"to_regprocedure", call_to_routine},
    {"to_regrole", fn_to_regrole},
    {"tsvector_update_trigger", call_trigger_function},
    {"tsvector_update_trigger_column", call_trigger_function},
};

struct status *system_function(struct fiber *f, struct exec *x, const struct func_def *fn,
                               const struct datum *args, int nargs, struct datum *out,
                               bool *out_known)
{
    int low = 0, high = (int)(sizeof(handlers) / sizeof(handlers[0]));
    *out_known = extension_of(fn->id) == EXTENSION_PG_CRON;
    if (*out_known) {
        return cron_function(f, x, fn, args, out);
    }
    while (low < high) {
        int mid = (low + high) / 2, order = strcmp(fn->name, handlers[mid].name);
        if (order == 0) {
            struct call q = {.f = f,
                             .x = x,
                             .a = x->arena,
                             .c = x->env.catalog,
                             .fn = fn,
                             .args = args,
                             .nargs = nargs,
                             .out = out};
            *out = DATUM_NULL;
            *out_known = true;
            return handlers[mid].run(&q);
        }
        if (order < 0) {
            high = mid;
        } else {
            low = mid + 1;
        }
    }
    return NULL;
}
