/* The parts of tables that a restore cannot keep. Each loss is reported. */
#include "plan.h"

#include "analyze/analyze.h"
#include "base/turn.h"
#include "catalog/acl.h"
#include "catalog/definition.h"
#include "catalog/inherit.h"

static void cut_inheritance(struct planning *p, Sherd__V1__TableDesc *t)
{
    const Sherd__V1__TableDesc **parents =
        ARENA_ARRAY(p->d->a, const Sherd__V1__TableDesc *, t->n_inherits + 1);
    size_t n = 0;
    for (size_t i = 0; i < t->n_inherits; i++) {
        const struct object *o = object_with(p, t->inherits[i]);
        if (o != NULL && o->is_taken && o->kind == KIND_TABLE) {
            parents[n] = o->table;
            t->inherits[n++] = t->inherits[i];
        } else {
            plan_notice(p, "table \"%s\" no longer inherits from a table that is not restored",
                        t->name);
        }
    }
    t->n_inherits = n;
    inherit_keep_orphans(t, parents, n);
    n = 0;
    for (size_t i = 0; i < t->n_heirs; i++) {
        t->heirs[n] = t->heirs[i];
        n += id_is_taken(p, t->heirs[i]);
    }
    if (n < t->n_heirs && p->wish->level == LEVEL_TABLE) { /* else they were temporary */
        plan_tell(p,
                  status_hint(status_sql(INVALID, "00000",
                                         "table \"%s\" is restored without %zu of its child tables",
                                         t->name, t->n_heirs - n),
                              "To restore their rows too, name them in the same statement."));
    }
    t->n_heirs = n;
}

static void cut_triggers(struct planning *p, Sherd__V1__TableDesc *t)
{
    size_t n = 0;
    for (size_t i = 0; i < t->n_triggers; i++) {
        Sherd__V1__TriggerDesc *g = t->triggers[i];
        g->parent_oid = id_is_taken(p, g->parent_oid) ? g->parent_oid : 0;
        g->from_table_id = id_is_taken(p, g->from_table_id) ? g->from_table_id : 0;
        if (g->function_id < OID_FIRST_OF_USERS || object_with(p, g->function_id) != NULL) {
            t->triggers[n++] = g;
        } else {
            plan_notice(p, "trigger \"%s\" of \"%s\" is left out: its function was temporary",
                        g->name, t->name);
            id_map_put(&p->owners, g->oid, 0);
            id_map_put(&p->owners, g->constraint_oid, 0);
        }
    }
    t->n_triggers = n;
}

static bool text_lacks_routine(const struct planning *p, const char *sql)
{
    struct id_scanner scanner = {.sql = sql};
    struct id_token token;
    while (id_scanner_next(&scanner, &token)) {
        if (token.class == OBJECT_ROUTINE && token.oid >= OID_FIRST_OF_USERS &&
            object_with(p, token.oid) == NULL) {
            return true;
        }
    }
    return false;
}

static bool index_lacks_routine(const struct planning *p, const Sherd__V1__TableDesc *t,
                                const Sherd__V1__IndexDesc *ix)
{
    bool lacks = text_lacks_routine(p, ix->where_sql);
    for (size_t i = 0; i < ix->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[ix->columns[i]->ordinal];
        lacks |= c->is_virtual && text_lacks_routine(p, c->generated_sql);
    }
    return lacks;
}

static void cut_indexes(struct planning *p, Sherd__V1__TableDesc *t)
{
    size_t n = 0;
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (i == 0 || !index_lacks_routine(p, t, t->indexes[i])) {
            t->indexes[n++] = t->indexes[i];
        } else {
            plan_notice(p, "index \"%s\" of \"%s\" is left out%s: its function was temporary",
                        t->indexes[i]->name, t->name, index_loss_text(t->indexes[i]));
            id_map_put(&p->owners, t->indexes[i]->oid, 0);
        }
    }
    t->n_indexes = n;
}

void cut_missing(struct planning *p, Sherd__V1__TableDesc *t)
{
    cut_inheritance(p, t);
    cut_triggers(p, t);
    cut_indexes(p, t);
}

void cut_from_parent(Sherd__V1__TableDesc *t)
{
    t->parent_id = 0;
    t->partition_bound = NULL;
    for (size_t i = 0; i < t->n_indexes; i++) {
        t->indexes[i]->parent_oid = 0;
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        t->constraints[i]->parent_oid = 0;
    }
    for (size_t i = 0; i < t->n_triggers; i++) {
        t->triggers[i]->parent_oid = 0;
    }
}

/* Under new ids, its rows could belong to other partitions. */
static bool is_partitioned_by_ids(const Sherd__V1__TableDesc *t)
{
    const Sherd__V1__PartitionKey *key = t->partition_key;
    for (size_t i = 0; key != NULL && t->n_partitions > 0 && i < key->n_columns; i++) {
        type_oid type = key->columns[i]->type;
        if (type_has_ids(type) && !type_is_user(type) &&
            key->strategy != SHERD__V1__PARTITION_STRATEGY__PARTITION_LIST) {
            return true;
        }
    }
    return false;
}

static Sherd__V1__TableDesc *taken_table(const struct planning *p, uint32_t id)
{
    const struct object *o = object_with(p, id);
    return o != NULL && o->is_taken && o->kind == KIND_TABLE ? o->table : NULL;
}

static struct status *invalidate_foreign_keys(struct planning *p, const Sherd__V1__TableDesc *to)
{
    for (size_t i = 0; i < to->n_referenced_by; i++) {
        const Sherd__V1__TableDesc *t = taken_table(p, to->referenced_by[i]);
        for (size_t k = 0; t != NULL && k < t->n_constraints; k++) {
            Sherd__V1__ConstraintDesc *key = t->constraints[k];
            if (key->ref_table_id == to->id && key->validated) {
                key->validated = false;
                plan_tell(p, status_hint(
                                 status_sql(INVALID, "01000",
                                            "foreign key \"%s\" of \"%s\" is restored as NOT VALID",
                                            key->name, t->name),
                                 "Validate it when \"%s\" has its rows again.", to->name));
            }
        }
    }
    TRY(analyze_stack_check());
    const Sherd__V1__TableDesc *parent = taken_table(p, to->parent_id);
    return parent != NULL ? invalidate_foreign_keys(p, parent) : NULL;
}

/* Only RESTORE goes on without them. A copy and a verification fail, while the original can be changed. */
static struct status *detach_partitions(struct planning *p, Sherd__V1__TableDesc *t)
{
    if (p->wish->copy != NULL || p->wish->level == LEVEL_WHOLE) {
        return status_hint(
            status_new(UNSUPPORTED, "table \"%s\" is partitioned by ids of objects", t->name),
            "RESTORE returns its partitions as separate tables. Partition it by list instead.");
    }
    for (; t->n_partitions > 0; t->n_partitions--) {
        Sherd__V1__TableDesc *part = taken_table(p, t->partitions[t->n_partitions - 1]);
        if (part != NULL) {
            cut_from_parent(part);
            plan_tell(
                p, status_hint(status_sql(INVALID, "01000",
                                          "partition \"%s\" becomes a table of its own: \"%s\" is "
                                          "partitioned by ids of objects, which change",
                                          part->name, t->name),
                               "Create new partitions, and insert its rows into the parent."));
        }
    }
    return invalidate_foreign_keys(p, t);
}

/* A backup of tables has the definitions of the other tables too, but these cannot be restored. */
static void find_backed_up(const struct planning *p, struct id_map *out)
{
    EACH_OBJECT(o, p)
    {
        const struct object *up = o->has_rows ? o : NULL;
        for (; up != NULL && up->kind == KIND_TABLE && id_map_get(out, up->id) == 0;
             up = object_with(p, up->table->parent_id)) {
            id_map_put(out, up->id, 1);
        }
    }
}

struct status *cut_tables(struct planning *p)
{
    bool has_others = p->wish->level == LEVEL_WHOLE && p->wish->manifest->scope->n_tables > 0;
    struct id_map backed_up = {.a = p->d->a};
    if (has_others) {
        find_backed_up(p, &backed_up);
    }
    EACH_OBJECT(o, p)
    {
        if (o->is_taken && o->kind == KIND_TABLE) {
            cut_missing(p, o->table);
            if (is_partitioned_by_ids(o->table) &&
                (!has_others || id_map_get(&backed_up, o->id) != 0)) {
                TRY(detach_partitions(p, o->table));
            }
            TRY(turn_share(p->d->f));
        }
    }
    return NULL;
}
