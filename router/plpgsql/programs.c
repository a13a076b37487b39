/*
 * From routines to programs: the types in declarations, and the router's cache of programs.
 *
 * A program is found by the routine's id and version, the types that its polymorphic parameters are
 * bound to, and the table of a trigger. Whenever the catalog or the search path is another than at
 * its last call, its declared types are looked up again and must be the same.
 */
#include "frame.h"
#include "plpgsql.h"

#include "analyze/type_usage.h"
#include "base/failpoint.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "catalog/cache_sweep.h"
#include "catalog/collation.h"
#include "catalog/derived/system_row_types.h"
#include "catalog/inherit.h"

enum {
    BUCKETS = 1024,
    CACHED_SITES_MAX = 16384, /* each has a parse tree and usually one plan */
};

/* ---- declared types ---- */

struct source {
    struct pl_source source;
    struct session *s;
    const struct plan_env *env;
};

static struct status *column_type(const struct pl_type_name *name,
                                  const Sherd__V1__TableDesc *table,
                                  const struct system_table *system, const Sherd__V1__TypeDesc *row,
                                  struct pl_type *out)
{
    const Sherd__V1__ColumnDesc *c = table != NULL ? table_column(table, name->column) : NULL;
    if (c != NULL) {
        *out = (struct pl_type){c->type, c->typmod, c->domain, c->collation};
        return NULL;
    }
    for (int i = 0; system != NULL && i < system->ncols; i++) {
        if (strcmp(system->cols[i].name, name->column) == 0) {
            *out = pl_type_of(system->cols[i].type);
            return NULL;
        }
    }
    for (size_t i = 0; row != NULL && i < row->n_fields; i++) {
        const Sherd__V1__TypeField *f = row->fields[i];
        if (!f->dropped && strcmp(f->name, name->column) == 0) {
            *out = (struct pl_type){.oid = f->type, .typmod = f->typmod, .domain = f->domain};
            return NULL;
        }
    }
    return status_sql(INVALID, "42601", "invalid type name \"%s.%s%%TYPE\"", name->relation,
                      name->column);
}

static struct status *relation_type(struct analyzer *z, const struct pl_type_name *name,
                                    struct pl_type *out)
{
    PgQuery__RangeVar rv = PG_QUERY__RANGE_VAR__INIT;
    const Sherd__V1__TableDesc *table = NULL;
    const struct system_table *system = NULL;
    const Sherd__V1__TypeDesc *row = NULL;
    rv.schemaname = arena_strdup(z->a, name->schema != NULL ? name->schema : "");
    rv.relname = arena_strdup(z->a, name->relation);
    rv.location = -1;
    struct status *st = relation_find(z, &rv, &table, &system);
    if (st != NULL) {
        bool is_array = false;
        row = type_desc_named(z->env, name->schema, name->relation, &is_array);
        if (row == NULL || is_array || !type_is_row(type_desc_oid(row))) {
            return st;
        }
        status_free(st);
    }
    if (name->column != NULL) {
        return column_type(name, table, system, row, out);
    }
    row = table != NULL ? catalog_type_by_id(z->env->catalog, table->id) : row;
    type_oid type = row != NULL ? type_desc_oid(row) : system != NULL ? system_row_type(system) : 0;
    if (type == 0) {
        return status_sql(INVALID, "42809", "relation \"%s\" does not have a composite type",
                          name->relation);
    }
    *out = pl_type_of(type);
    return NULL;
}

static struct status *look_up_type(struct fiber *f, const struct plan_env *env,
                                   const struct pl_type_name *name, struct pl_type *out)
{
    SCOPED_ARENA(a);
    struct query q = {.arena = a};
    struct analyzer z = {.q = &q, .a = a, .f = f, .env = env, .params_fixed = true};
    if (name->collate != NULL) {
        *out = name->type;
        TRY(collation_check_type(a, out->oid));
        return collation_find(env, name->collate->collname, name->collate->n_collname,
                              &out->collation);
    }
    *out = (struct pl_type){0};
    return name->name != NULL
               ? typename_declared(&z, name->name, &out->oid, &out->typmod, &out->domain)
               : relation_type(&z, name, out);
}

/* The id of the type, table or collation that a resolved declaration names with a schema; or 0. */
static uint32_t qualified_object(const struct plan_env *env, const struct pl_type_name *name)
{
    if (name->collate != NULL) {
        uint32_t oid = name->type.collation;
        return name->collate->n_collname > 1 && type_is_user(oid) ? type_user_id(oid) : 0;
    }
    const char *schema = name->schema, *last = name->relation;
    if (name->name != NULL) {
        size_t n = name->name->n_names;
        schema = n > 1 ? node_string(name->name->names[n - 2]) : NULL;
        last = name_last(name->name->names, n);
    }
    const Sherd__V1__TypeDesc *t =
        schema != NULL ? type_desc_named(env, schema, last, &(bool){false}) : NULL;
    return t != NULL ? t->id : 0;
}

static struct status *resolve(struct fiber *f, const struct pl_source *source,
                              struct pl_type_name *name)
{
    struct pl_type type = {0};
    const struct plan_env *env = ((const struct source *)source)->env;
    TRY(look_up_type(f, env, name, &type));
    name->type = type;
    return usage_check(env, env_reader(env), ACL_TYPE, qualified_object(env, name));
}

static bool has_same_types(struct fiber *f, const struct plan_env *env, const struct pl_program *p)
{
    for (const struct pl_type_name *name = p->type_names; name != NULL; name = name->next) {
        struct pl_type now = {0};
        if (status_consume(look_up_type(f, env, name, &now)) || !pl_type_is(&now, &name->type)) {
            return false;
        }
    }
    return true;
}

/* ---- compiling ---- */

static void warn(const struct pl_source *source, struct status *st)
{
    session_notice(((const struct source *)source)->s, st, "WARNING");
}

static struct source source_of(struct session *s, const struct plan_env *env)
{
    const char *conflict = session_setting(s, "plpgsql.variable_conflict");
    struct source x = {.source = {.resolve = resolve, .warn = warn}, .s = s, .env = env};
    x.source.prints_strict_params = pl_setting_is_on(s, "plpgsql.print_strict_params", false);
    if (strcasecmp(conflict, "use_variable") == 0) {
        x.source.conflict = VARIABLE_WINS;
    } else if (strcasecmp(conflict, "use_column") == 0) {
        x.source.conflict = VARIABLE_COLUMN_WINS;
    }
    return x;
}

static void check_shadows(struct source *x)
{
    const char *level = pl_extra_check(x->s, "shadowed_variables");
    x->source.refuses_shadows = level != NULL && strcmp(level, "ERROR") == 0;
    x->source.warns_of_shadows = level != NULL;
}

/* An error that has a position gets no line of CONTEXT if the client sees the text. */
static struct status *compile(struct fiber *f, const struct source *x, bool is_text_seen,
                              struct pl_program **out)
{
    int line = 0;
    struct status *st = pl_compile(f, &x->source, out, &line);
    if (st == NULL) {
        (*out)->shared = ARENA_NEW((*out)->arena, struct pl_shared);
        (*out)->checks_row_count = pl_extra_check(x->s, "too_many_rows") != NULL;
        return NULL;
    }
    if (st->position > 0 && is_text_seen) {
        return st;
    }
    if (st->position > 0) {
        st->query = mem_strdup(x->source.text);
    }
    return status_add_context(st, "compilation of PL/pgSQL function \"%s\" near line %d",
                              x->source.name, line);
}

static enum pl_kind kind_of(const Sherd__V1__RoutineDesc *d)
{
    if (d->result_type == TYPE_TRIGGER) {
        return PL_TRIGGER;
    }
    if (d->result_type == TYPE_EVENT_TRIGGER) {
        return PL_EVENT_TRIGGER;
    }
    return routine_is_procedure(d) ? PL_PROCEDURE : PL_FUNCTION;
}

static void describe_routine(struct source *x, struct arena *a, const Sherd__V1__RoutineDesc *d,
                             const struct type_field *params, struct type_field result)
{
    uint8_t *modes = ARENA_ARRAY(a, uint8_t, d->n_params + 1);
    struct pl_source *source = &x->source;
    for (size_t i = 0; i < d->n_params; i++) {
        modes[i] = (uint8_t)d->params[i]->mode;
    }
    source->text = d->body;
    source->kind = kind_of(d);
    source->name = d->name;
    source->signature = routine_signature(x->env, a, d);
    source->nparams = (int)d->n_params;
    source->params = params;
    source->modes = modes;
    source->result = result;
    source->returns_set = d->returns_set;
    source->has_polymorphic_result = type_is_polymorphic(d->result_type);
    if (source->kind != PL_TRIGGER && source->kind != PL_EVENT_TRIGGER) {
        return;
    }
    source->result = (struct type_field){
        .type = source->kind == PL_TRIGGER ? TYPE_RECORD : TYPE_VOID, .typmod = -1};
}

/* Any type that fits serves to check the syntax. */
static struct type_field example_of(type_oid type, type_oid domain, const char *name)
{
    if (type == TYPE_ANYARRAY || type == TYPE_ANYCOMPATIBLEARRAY) {
        type = TYPE_INT4_ARRAY;
    } else if (type_is_polymorphic(type)) {
        type = TYPE_RECORD; /* which may have fields */
    }
    return (struct type_field){.type = type, .typmod = -1, .name = name, .domain = domain};
}

struct status *pl_validate(struct fiber *f, struct session *s, const struct plan_env *env,
                           const Sherd__V1__RoutineDesc *d)
{
    SCOPED_ARENA(a);
    struct source x = source_of(s, env);
    struct pl_program *p = NULL;
    struct type_field *params = ARENA_ARRAY(a, struct type_field, d->n_params + 1);
    for (size_t i = 0; i < d->n_params; i++) {
        params[i] = example_of(d->params[i]->type, d->params[i]->domain, d->params[i]->name);
    }
    check_shadows(&x);
    describe_routine(&x, a, d, params, example_of(d->result_type, d->result_domain, NULL));
    TRY(compile(f, &x, true, &p));
    pl_program_unref(p);
    return NULL;
}

struct status *pl_program_of_block(struct fiber *f, struct session *s, const char *text,
                                   struct pl_program **out)
{
    struct plan_env env;
    if (!inner_has_context(s)) { /* no shard checks the types and functions that it names */
        TRY(meta_refresh(f, session_router(s)->meta));
    }
    session_env(s, session_catalog(s), &env);
    struct source x = source_of(s, &env);
    x.source.text = text;
    x.source.kind = PL_DO;
    x.source.name = x.source.signature = "inline_code_block";
    x.source.result = (struct type_field){.type = TYPE_VOID, .typmod = -1};
    struct status *st = compile(f, &x, true, out);
    catalog_unref(env.catalog);
    return st;
}

void pl_program_unref(struct pl_program *p)
{
    if (p == NULL || --p->refs > 0) {
        return;
    }
    for (struct pl_site *site = p->sites; site != NULL; site = site->older) {
        pl_site_deinit(site);
    }
    pl_forget_shapes(p->shared);
    arena_destroy(p->arena);
}

/* ---- the cache ---- */

struct entry {
    struct list lru;
    struct entry *next; /* in its bucket */
    uint32_t id, table, collation;
    uint64_t version;
    struct pl_program *program;
};

struct pl_programs {
    struct entry *buckets[BUCKETS];
    struct list lru; /* the oldest first */
    int weight;
    struct cache_sweep sweep;
};

static struct entry **bucket_of(struct pl_programs *cache, uint32_t id, uint32_t table)
{
    return &cache->buckets[(id * 31 + table) % BUCKETS];
}

static void entry_remove(struct pl_programs *cache, struct entry *e)
{
    struct entry **link = bucket_of(cache, e->id, e->table);
    while (*link != e) {
        link = &(*link)->next;
    }
    *link = e->next;
    list_unlink(&e->lru);
    cache->weight -= e->program->nsites + 1;
    pl_program_unref(e->program);
    mem_free(e);
}

static int remove_outdated(struct cache_sweep *sweep, struct catalog *c)
{
    struct pl_programs *cache = CONTAINER_OF(sweep, struct pl_programs, sweep);
    int removed = 0;
    for (struct list *it = cache->lru.next; it != &cache->lru && removed < CACHE_SWEEP_BATCH;) {
        struct entry *e = LIST_ITEM(it, struct entry, lru);
        const Sherd__V1__RoutineDesc *d = catalog_routine_by_id(c, e->id);
        it = it->next;
        if (d == NULL || d->version != e->version ||
            (e->table != 0 && catalog_table_by_id(c, e->table) == NULL)) {
            entry_remove(cache, e);
            removed++;
        }
    }
    return removed;
}

void pl_programs_destroy(struct pl_programs *cache)
{
    if (cache == NULL) {
        return;
    }
    timer_stop(&cache->sweep.timer);
    while (!list_is_empty(&cache->lru)) {
        entry_remove(cache, LIST_ITEM(cache->lru.next, struct entry, lru));
    }
    mem_free(cache);
}

static bool has_types_of(const struct pl_program *p, const struct routine *r)
{
    for (int i = 0; i < p->nparams; i++) {
        struct pl_type type = pl_type_of_field(&r->params[i]);
        type.collation = p->variables[i]->type.collation;
        if (!pl_type_is(&p->variables[i]->type, &type)) {
            return false;
        }
    }
    return true;
}

static struct pl_program *cache_find(struct fiber *f, struct pl_programs *cache,
                                     const struct plan_env *env, const struct routine *r,
                                     uint32_t table)
{
    for (struct entry *e = *bucket_of(cache, r->desc->id, table); e != NULL; e = e->next) {
        struct pl_program *p = e->program;
        if (e->id != r->desc->id || e->table != table || e->version != r->desc->version ||
            e->collation != r->collation || !has_types_of(p, r)) {
            continue;
        }
        if (p->type_names != NULL) {
            struct pl_context context;
            pl_context_of(env, &context);
            uint64_t stamp = pl_stamp(p, &context, catalog_revision(env->catalog));
            if (stamp != p->shared->types_stamp && !has_same_types(f, env, p)) {
                continue;
            }
            p->shared->types_stamp = stamp;
        }
        list_unlink(&e->lru);
        list_push_back(&cache->lru, &e->lru);
        return p;
    }
    return NULL;
}

static void cache_add(struct pl_programs *cache, const struct routine *r, uint32_t table,
                      struct pl_program *p)
{
    const Sherd__V1__RoutineDesc *d = r->desc;
    struct entry **bucket = bucket_of(cache, d->id, table);
    for (struct entry *e = *bucket, *next = NULL; e != NULL; e = next) {
        next = e->next;
        if (e->id == d->id && e->version != d->version) {
            entry_remove(cache, e);
        }
    }
    while (cache->weight > 0 && cache->weight + p->nsites > CACHED_SITES_MAX) {
        entry_remove(cache, LIST_ITEM(cache->lru.next, struct entry, lru));
    }
    arena_set_account(p->arena, NULL); /* sessions share it */
    for (const struct pl_site *site = p->sites; site != NULL; site = site->older) {
        parsed_share(site->parsed);
    }
    struct entry *e = MEM_NEW(struct entry);
    *e = (struct entry){.next = *bucket,
                        .id = d->id,
                        .table = table,
                        .collation = r->collation,
                        .version = d->version,
                        .program = p};
    *bucket = e;
    FAILPOINT_ASSERT(FP_PLPGSQL_CACHE);
    list_push_back(&cache->lru, &e->lru);
    cache->weight += p->nsites + 1;
}

struct status *pl_program_of(struct fiber *f, struct session *s, const struct plan_env *env,
                             const struct routine *r, uint32_t table, struct pl_program **out)
{
    struct router *router = session_router(s);
    if (router->programs == NULL) {
        router->programs = MEM_NEW(struct pl_programs);
        list_head_init(&router->programs->lru);
        router->programs->sweep.run = remove_outdated;
    }
    *out = cache_find(f, router->programs, env, r, table);
    if (*out == NULL) {
        SCOPED_ARENA(a);
        struct source x = source_of(s, env);
        describe_routine(&x, a, r->desc, r->params, r->result);
        x.source.collation = r->collation;
        TRY(compile(f, &x, false, out));
        fiber_shared_begin(); /* A defect here would leave the cache broken for all sessions. */
        cache_add(router->programs, r, table, *out);
        router->programs->sweep.revision = 0; /* The routine may never be committed. */
        cache_sweep_start(&router->programs->sweep, router);
        fiber_shared_end();
    }
    (*out)->refs++;
    return NULL;
}
