/* See index_routines.h. */
#include "index_routines.h"

#include "reindex.h"

#include "analyze/expr/user_operators.h"
#include "analyze/parse/parse_tree.h"
#include "analyze/parse/trace.h"
#include "analyze/routine/index_code.h"
#include "catalog/mentions.h"
#include "catalog/partition.h"
#include "catalog/routine_uses.h"
#include "ddl/routine/routine.h"
#include "ddl/search/search.h"
#include "ddl/table/alter.h"
#include "metadata/catalog_reads.h"
#include "sql/sql_json.h"

/* ---- new keys ---- */

/* A table that has nothing but one key. */
static const Sherd__V1__TableDesc *table_with_key(struct ddl *d, const char *sql)
{
    Sherd__V1__TableDesc *t = ARENA_NEW(d->a, Sherd__V1__TableDesc);
    sherd__v1__table_desc__init(t);
    t->database_id = d->x->env.database_id;
    add_index(d, t)->where_sql = arena_strdup(d->a, sql);
    return t;
}

char **index_settings_of(const struct plan_env *env, const struct catalog *c, struct arena *a,
                         size_t *out_count)
{
    static const char *const names[] = {"TimeZone",           "DateStyle",
                                        "IntervalStyle",      "bytea_output",
                                        "extra_float_digits", "default_text_search_config"};
    size_t count = sizeof(names) / sizeof(names[0]);
    char **settings = ARENA_ARRAY(a, char *, count + (size_t)env->search_path_count);
    size_t n = 0;
    for (size_t i = 0; i < count; i++) {
        const char *value = env_setting(env, names[i]);
        if (value != NULL) {
            settings[n++] = arena_printf(a, "%s=%s", names[i], value);
        }
    }
    for (int i = 0; i < env->search_path_count; i++) {
        settings[n++] =
            arena_printf(a, INDEX_CODE_SCHEMA "%s", schema_name(c, env->search_path[i]));
    }
    *out_count = n;
    return settings;
}

static char **session_settings(struct ddl *d, size_t *out_count)
{
    const struct plan_env *env = d->x != NULL ? &d->x->env : &(struct plan_env){0};
    return index_settings_of(env, d->catalog, d->a, out_count);
}

/* Whether a name in a body can mean this routine only. Another overload may never be called. */
static bool has_no_namesake(struct ddl *d, const Sherd__V1__RoutineDesc *r)
{
    return routines_named(&d->x->env, d->a, r->schema_id, r->name).n == 1;
}

struct cast_binding {
    struct ddl *d;
    const struct trace *trace;
};

static PgQuery__Node *call_node(struct ddl *d, const Sherd__V1__RoutineDesc *f, PgQuery__Node *arg)
{
    PgQuery__Node *n = ARENA_NEW(d->a, PgQuery__Node);
    PgQuery__FuncCall *call = ARENA_NEW(d->a, PgQuery__FuncCall);
    pg_query__node__init(n);
    pg_query__func_call__init(call);
    n->node_case = PG_QUERY__NODE__NODE_FUNC_CALL;
    n->func_call = call;
    call->funcformat = PG_QUERY__COERCION_FORM__COERCE_EXPLICIT_CALL;
    call->location = -1;
    call->funcname = ARENA_ARRAY(d->a, PgQuery__Node *, 2);
    call->funcname[call->n_funcname++] = name_node(d, schema_name(d->catalog, f->schema_id));
    call->funcname[call->n_funcname++] = name_node(d, f->name);
    call->args = ARENA_NEW(d->a, PgQuery__Node *);
    call->args[call->n_args++] = arg;
    return n;
}

static struct status *bind_cast(ProtobufCMessage *m, void *ctx)
{
    const struct cast_binding *b = ctx;
    PgQuery__Node *n = (PgQuery__Node *)m;
    if (m->descriptor != &pg_query__node__descriptor ||
        n->node_case != PG_QUERY__NODE__NODE_TYPE_CAST) {
        return NULL;
    }
    const struct trace_note *from = trace_find(b->trace, n->type_cast->arg);
    const struct trace_note *to = trace_find(b->trace, n);
    /* The call of a domain's value might find another overload. */
    if (from == NULL || to == NULL || from->e->domain != 0) {
        return NULL;
    }
    const Sherd__V1__RoutineDesc *f = user_cast_function(&b->d->x->env, from->type, to->type);
    if (f != NULL) {
        n->type_cast->arg = call_node(b->d, f, n->type_cast->arg);
    }
    return NULL;
}

struct status *key_bind_casts(struct ddl *d, const Sherd__V1__TableDesc *table,
                              PgQuery__Node **io_key)
{
    if (catalog_routines_stamp(d->catalog) == 0) {
        return NULL;
    }
    struct plan_env env = d->x->env;
    struct expr *e = NULL;
    PgQuery__Node *copy = NULL;
    env.trace = trace_new(d->a, 0);
    TRY(pb_copy(*io_key, d->a, (void **)&copy));
    TRY(analyze_table_node(d->f, &env, table, copy, "index expression", d->a, &e));
    if (env.trace->casts == NULL) {
        return NULL;
    }
    *io_key = copy;
    return tree_each(&copy->base, bind_cast, &(struct cast_binding){d, env.trace});
}

/* A cast that is not bound is found by its types, so one that is created or dropped later would change
 * the key. */
static struct status *refuse_user_casts(struct ddl *d, const Sherd__V1__TableDesc *t,
                                        const PgQuery__Node *key)
{
    struct plan_env env = d->x->env;
    struct expr *e;
    env.trace = trace_new(d->a, 0);
    TRY(analyze_table_node(d->f, &env, t, key, "index expression", d->a, &e));
    return env.trace->casts == NULL
               ? NULL
               : status_hint(
                     status_new(UNSUPPORTED,
                                "this user's cast cannot be used in an index or a partition key"),
                     "Write the cast explicitly, or call its function.");
}

struct status *key_is_immutable(struct ddl *d, const Sherd__V1__TableDesc *table,
                                const PgQuery__Node *key, const struct expr *e, bool *out)
{
    *out = !expr_is_volatile(e) && !expr_is_stable(e);
    if (*out || !expr_calls_routine(e)) {
        return NULL;
    }
    struct plan_env env = d->x->env;
    struct env_hooks only_sql = env.hooks != NULL ? *env.hooks : (struct env_hooks){0};
    struct expr *inlined = NULL;
    only_sql.inline_routine = NULL;
    env.hooks = env.hooks != NULL ? &only_sql : NULL;
    env.avoids_inlining = false;
    env.routines = routine_uses_create(&env, d->a);
    TRY(analyze_table_node(d->f, &env, table, key, "index expression", d->a, &inlined));
    json_make_immutable(&inlined);
    *out = !expr_is_volatile(inlined) && !expr_is_stable(inlined);
    return NULL;
}

struct status *index_routines_check(struct ddl *d, const Sherd__V1__TableDesc *table,
                                    const PgQuery__Node *key, const char *sql)
{
    TRY(catalog_routines_stamp(d->catalog) != 0 ? refuse_user_casts(d, table, key) : NULL);
    search_indexes_note(d, table, sql);
    if (!text_calls_routine(sql)) {
        return NULL;
    }
    size_t nsettings;
    char **settings = session_settings(d, &nsettings);
    const Sherd__V1__TableDesc *t = table_with_key(d, sql);
    struct routine_list own = key_routines(d->catalog, d->a, t);
    const Sherd__V1__IndexCode *code = index_code_survey(d->catalog, d->a, t, settings, nsettings);
    for (size_t i = 0; code != NULL && i < code->n_routine_id; i++) {
        const Sherd__V1__RoutineDesc *r = catalog_routine_by_id(d->catalog, code->routine_id[i]);
        bool is_called = routine_is_in_pg_proc(r) && has_no_namesake(d, r);
        for (int k = 0; k < own.n; k++) {
            is_called |= own.v[k] == r;
        }
        if (is_called) {
            TRY(index_code_check(&d->x->env, r));
        }
    }
    return NULL;
}

/* All keys of a table share the settings of its first one, and a partition has those of its parent. */
static Sherd__V1__IndexCode *survey(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    const Sherd__V1__TableDesc *parent = catalog_table_by_id(d->catalog, t->parent_id);
    const Sherd__V1__IndexCode *known =
        t->index_code != NULL || parent == NULL ? t->index_code : parent->index_code;
    size_t n = known != NULL ? known->n_settings : 0;
    char **settings = known != NULL ? known->settings : session_settings(d, &n);
    return index_code_survey(d->catalog, d->a, t, settings, n);
}

/* A new key may add a schema to the path, where the names in the older ones find more. */
static bool changes_old_keys(struct ddl *d, const Sherd__V1__TableDesc *old,
                             const Sherd__V1__IndexCode *code)
{
    if (old->index_code == NULL || code == NULL) {
        return false;
    }
    Sherd__V1__TableDesc widened = *old;
    Sherd__V1__IndexCode under_new_path = *old->index_code;
    under_new_path.settings = code->settings;
    under_new_path.n_settings = code->n_settings;
    widened.index_code = &under_new_path;
    return !index_code_is_current(d->catalog, &widened);
}

void index_routines_record(struct ddl *d, Sherd__V1__TableDesc *t)
{
    if (t->index_code == NULL && (d->catalog == NULL || catalog_routines_stamp(d->catalog) == 0)) {
        return;
    }
    struct routine_list called = key_routines(d->catalog, d->a, t);
    if (called.n == 0 && t->index_code == NULL) {
        return;
    }
    const Sherd__V1__TableDesc *old = catalog_table_by_id(d->catalog, t->id);
    bool awaits_rebuild = old != NULL && called.n > 0 && !index_code_is_current(d->catalog, old);
    if (t->index_code != NULL && (awaits_rebuild || index_code_is_current(d->catalog, t))) {
        return;
    }
    t->index_code = survey(d, t);
    if (old != NULL && changes_old_keys(d, old, t->index_code)) {
        t->index_code->fingerprint.len = 0; /* index_routines_follow() will rebuild them. */
    }
    for (size_t i = 0; t->index_code != NULL && i < t->index_code->n_routine_id; i++) {
        uint32_t id = t->index_code->routine_id[i];
        routine_note_use(d, id);
    }
}

/* ---- changed functions ---- */

static bool index_calls_routine(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix)
{
    bool calls = text_calls_routine(ix->where_sql);
    for (size_t i = 0; i < ix->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[ix->columns[i]->ordinal];
        calls |= c->is_virtual && text_calls_routine(c->generated_sql);
    }
    return calls;
}

static struct status *check_partition_key(const Sherd__V1__TableDesc *t)
{
    for (size_t i = 0; t->partition_key != NULL && i < t->partition_key->n_columns; i++) {
        if (t->n_partitions > 0 && text_calls_routine(t->partition_key->columns[i]->sql)) {
            return status_hint(
                status_sql(INVALID, "2BP01",
                           "cannot change a function or type that the keys of partitioned table "
                           "\"%s\" use",
                           t->name),
                "Its rows could belong to other partitions afterwards. Copy them to a new table "
                "that is partitioned by a new function.");
        }
    }
    return NULL;
}

static struct status *rebuild_index(struct ddl *d, uint32_t table_id, size_t position)
{
    const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, table_id);
    const char *name = arena_strdup(d->a, t->indexes[position]->name);
    ddl_notice(d, "rebuilding index \"%s\", because a function that it calls has changed", name);
    struct status *st = reindex_table(d, t, t->indexes[position], (struct reindex_options){0});
    if (st != NULL && !st->is_static) {
        return status_hint(st, "Index \"%s\" has to be rebuilt by this change. Drop it first.",
                           name);
    }
    return st;
}

static struct status *follow_table(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    Sherd__V1__TableDesc *fresh;
    TRY(check_partition_key(t));
    TRY(copy_table(d, t, &fresh));
    fresh->index_code = survey(d, fresh);
    for (size_t i = 0; fresh->index_code != NULL && i < fresh->index_code->n_routine_id; i++) {
        const Sherd__V1__RoutineDesc *r =
            catalog_routine_by_id(d->catalog, fresh->index_code->routine_id[i]);
        if (routine_is_in_pg_proc(r) && has_no_namesake(d, r)) {
            TRY(index_code_check(&d->x->env, r));
        }
    }
    ddl_put_descriptor(d, &fresh->base);
    TRY(ddl_apply(d));
    for (size_t i = 0; !table_is_partitioned(fresh) && i < fresh->n_indexes; i++) {
        if (index_calls_routine(fresh, fresh->indexes[i])) {
            TRY(rebuild_index(d, fresh->id, i));
        }
    }
    return NULL;
}

struct outdated {
    const struct ddl *d;
    struct buf ids;
};

static bool see_table(void *ctx, const Sherd__V1__TableDesc *t)
{
    struct outdated *o = ctx;
    /* Most tables are unrelated to the statement. schema/name_users.h repeats this test at the commit. */
    bool was_recording = catalog_reads_record(o->d->catalog, false);
    if (t->index_code != NULL && t->database_id == o->d->x->env.database_id &&
        !index_code_is_current(o->d->catalog, t)) {
        buf_put_u32(&o->ids, t->id);
    }
    (void)catalog_reads_record(o->d->catalog, was_recording);
    return true;
}

struct status *index_routines_follow(struct ddl *d)
{
    struct outdated o = {.d = d};
    struct status *st = NULL;
    if (catalog_routines_stamp(d->catalog) != 0) {
        each_table_mentioning(d->catalog, CATALOG_MENTIONS_BY_NAME, false, see_table, &o);
    }
    for (size_t at = 0; st == NULL && at < o.ids.len; at += sizeof(uint32_t)) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, get_u32(o.ids.data + at));
        st = t != NULL ? follow_table(d, t) : NULL;
    }
    buf_deinit(&o.ids);
    return st;
}
