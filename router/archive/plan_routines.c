/*
 * RESTORE TABLE and the functions that a table needs for its triggers, defaults, checks and indexes.
 * A function is looked for by its schema, name and inputs, and is restored too if it is missing.
 */
#include "plan.h"

#include "analyze/routine/index_code.h"
#include "base/turn.h"
#include "catalog/routine_names.h"
#include "metadata/large_catalog.h"

/* The oid here of a type of the backup; 0 if this database does not have it. */
static type_oid type_here(const struct planning *p, type_oid type)
{
    bool is_missing = type_is_user(type) && id_map_get(&p->ids, id_of_oid(type)) == 0;
    return is_missing ? 0 : id_map_oid(&p->ids, type);
}

static bool is_namesake(const struct planning *p, const Sherd__V1__RoutineDesc *old,
                        const Sherd__V1__RoutineDesc *now)
{
    type_oid was[ROUTINE_ARGS_MAX];
    type_oid is[ROUTINE_ARGS_MAX];
    int n = routine_input_types(old, was);
    bool is_same = routine_class(old) == routine_class(now) && routine_input_types(now, is) == n &&
                   now->schema_id == id_map_get(&p->ids, old->schema_id) &&
                   strcmp(old->name, now->name) == 0;
    for (int i = 0; is_same && i < n; i++) {
        is_same = type_here(p, was[i]) == is[i];
    }
    return is_same && (old->cast == NULL || type_here(p, old->result_type) == now->result_type);
}

struct namesake_search {
    const struct planning *p;
    const Sherd__V1__RoutineDesc *old;
    uint32_t found;
};

static bool see_routine(void *ctx, const Sherd__V1__RoutineDesc *now)
{
    struct namesake_search *x = ctx;
    x->found = is_namesake(x->p, x->old, now) ? now->id : 0;
    return x->found == 0;
}

uint32_t routine_here(const struct planning *p, const struct object *o)
{
    struct namesake_search x = {p, o->routine, 0};
    catalog_each_routine_named(p->d->catalog, p->wish->env->database_id, o->name, see_routine, &x);
    return x.found;
}

static struct status *map_id(void *ctx, uint32_t *io_id, bool is_own)
{
    (void)is_own;
    *io_id = id_map_oid(ctx, *io_id);
    return NULL;
}

static struct status *check_unchanged(struct planning *p, const struct object *o,
                                      const Sherd__V1__TableDesc *t)
{
    const Sherd__V1__RoutineDesc *now =
        catalog_routine_by_id(p->d->catalog, id_map_get(&p->ids, o->id));
    Sherd__V1__RoutineDesc *old;
    TRY(pb_copy(o->routine, p->d->a, (void **)&old));
    TRY(ids_each(p->d->a, &old->base, map_id, &p->ids));
    if (slice_eq(routine_behavior(p->d->a, old), routine_behavior(p->d->a, now))) {
        return NULL;
    }
    return status_hint(
        status_detail(status_sql(INVALID, "42804",
                                 "%s \"%s\" differs from its definition in the backup",
                                 routine_noun(now), o->name),
                      "An index or the partition key of table \"%s\" calls it.", t->name),
        WHOLE_HINT);
}

/* Under another definition, rows could violate a unique index or belong to another partition. */
struct status *check_index_routines(struct planning *p)
{
    EACH_OBJECT(table, p)
    {
        const Sherd__V1__IndexCode *code =
            table->is_taken && table->kind == KIND_TABLE ? object_table(table)->index_code : NULL;
        for (size_t i = 0; code != NULL && i < code->n_routine_id; i++) {
            const struct object *o = object_with(p, code->routine_id[i]);
            if (o != NULL && o->kind == KIND_ROUTINE && !o->is_taken) {
                TRY(check_unchanged(p, o, object_table(table)));
            }
        }
    }
    return NULL;
}

/* A fingerprint covers ids, and those have changed. */
struct status *renew_index_code(struct planning *p)
{
    if (!p->has_index_code) {
        return NULL;
    }
    SCOPED_ARENA(of_catalog);
    struct catalog *after = NULL;
    TRY(plan_catalog(p, of_catalog, &after));
    EACH_OBJECT(o, p)
    {
        Sherd__V1__TableDesc *t = o->is_taken && o->kind == KIND_TABLE ? object_table(o) : NULL;
        if (t != NULL && t->index_code != NULL) {
            SCOPED_ARENA(a);
            const Sherd__V1__IndexCode *code =
                index_code_survey(catalog_working_copy(after, a), a, t, t->index_code->settings,
                                  t->index_code->n_settings);
            t->index_code = NULL;
            if (code != NULL) {
                TRY(pb_copy(code, p->d->a, (void **)&t->index_code));
            }
        }
        TRY(plan_step(p));
    }
    return NULL;
}
