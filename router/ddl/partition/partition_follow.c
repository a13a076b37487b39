/* Partitions follow the indexes and constraints of their parent: see partition.h. */
#include "ddl/binding.h"
#include "ddl/table/temporary.h"
#include "partition.h"

#include "analyze/analyze.h"
#include "api/pb.h"
#include "base/turn.h"
#include "catalog/names.h"
#include "ddl/definition_text.h"
#include "ddl/table/constraints.h"
#include "inherit.h"
#include "partition_progress.h"
#include "sql/collator.h"

const Sherd__V1__IndexDesc *parent_index(const struct catalog *c, const Sherd__V1__TableDesc *t,
                                         uint32_t oid)
{
    const Sherd__V1__TableDesc *parent = partition_parent(c, t);
    return parent != NULL && oid != 0 ? partition_index(c, parent, oid) : NULL;
}

const Sherd__V1__ConstraintDesc *parent_constraint(const struct catalog *c,
                                                   const Sherd__V1__TableDesc *t, uint32_t oid)
{
    const Sherd__V1__TableDesc *parent = partition_parent(c, t);
    for (size_t i = 0; parent != NULL && i < parent->n_constraints; i++) {
        if (parent->constraints[i]->oid == oid) {
            return parent->constraints[i];
        }
    }
    return NULL;
}

struct status *same_expression(struct ddl *d, const Sherd__V1__TableDesc *t, const char *x,
                               const char *y, bool *out)
{
    struct expr *one, *other;
    TRY(inspect_table_expr(d->f, &d->x->env, t, x, d->a, &one));
    TRY(inspect_table_expr(d->f, &d->x->env, t, y, d->a, &other));
    *out = expr_equal(one, other);
    return NULL;
}

/* ---- what a partitioned table may have ---- */

/* Each leaf judges uniqueness alone, so equal keys must meet in one. */
static struct status *check_unique(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix)
{
    const char *what = index_is_primary(ix) ? "PRIMARY KEY" : "UNIQUE";
    for (size_t i = 0; i < t->partition_key->n_columns; i++) {
        const Sherd__V1__PartitionColumn *c = t->partition_key->columns[i];
        bool has = false;
        if (c->attnum == 0) {
            return status_detail(
                status_new(UNSUPPORTED, "unsupported %s constraint with partition key definition",
                           what),
                "%s constraints cannot be used when partition keys include expressions.", what);
        }
        for (size_t k = 0; k < ix->n_columns; k++) {
            const Sherd__V1__IndexColumn *key = ix->columns[k];
            const Sherd__V1__ColumnDesc *column = t->columns[key->ordinal];
            bool equates_more = locale_is_nondeterministic(key->locale) && key->collation != 0 &&
                                key->collation != column->collation;
            has |= column->attnum == c->attnum && !equates_more;
        }
        if (!has) {
            return status_detail(
                status_new(
                    UNSUPPORTED,
                    "unique constraint on partitioned table must include all partitioning columns"),
                "%s constraint on table \"%s\" lacks column \"%s\" which is part of the partition "
                "key.",
                what, t->name, c->sql);
        }
    }
    return NULL;
}

static struct status *check_partitioned(const Sherd__V1__TableDesc *t)
{
    for (size_t i = 0; i < t->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = t->indexes[i];
        if (ix->exclude_method[0] != '\0') {
            return status_new(UNSUPPORTED,
                              "exclusion constraints are not supported on partitioned tables");
        }
        TRY(index_is_visible(t, ix) && index_is_unique(ix) ? check_unique(t, ix) : NULL);
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        if (t->constraints[i]->no_inherit) {
            return status_sql(INVALID, "42P16",
                              "cannot add NO INHERIT constraint to partitioned table \"%s\"",
                              t->name);
        }
    }
    return NULL;
}

/* ---- indexes ---- */

/* Whether both have the same definition, but for their names. */
static bool index_fits(struct ddl *d, const Sherd__V1__TableDesc *parent,
                       const Sherd__V1__IndexDesc *wanted, const Sherd__V1__TableDesc *t,
                       const Sherd__V1__IndexDesc *ix)
{
    if (!index_is_visible(t, ix) || ix->deferral != wanted->deferral ||
        ix->exclude_method[0] != '\0' || (wanted->constraint && !ix->constraint) ||
        (index_is_primary(wanted) && !index_is_primary(ix))) {
        return false;
    }
    Sherd__V1__TableDesc table = *t;
    Sherd__V1__IndexDesc index = *ix;
    table.name = parent->name;
    table.schema_id = parent->schema_id;
    table.partition_key = parent->partition_key;
    index.name = wanted->name;
    index.n_options = wanted->n_options;
    index.options = wanted->options;
    return strcmp(index_text(&d->x->env, d->a, parent, wanted, false),
                  index_text(&d->x->env, d->a, &table, &index, false)) == 0;
}

static struct status *set_index(struct ddl *d, uint32_t table_id, uint32_t oid, uint32_t parent_oid,
                                bool is_incomplete)
{
    Sherd__V1__TableDesc *t;
    TRY(copy_table(d, table_now(d, table_id), &t));
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (t->indexes[i]->oid == oid) {
            t->indexes[i]->parent_oid = parent_oid;
            t->indexes[i]->is_incomplete = is_incomplete;
        }
    }
    return commit_table(d, t);
}

static struct status *follow_index(struct ddl *d, const Sherd__V1__TableDesc *parent,
                                   const Sherd__V1__IndexDesc *wanted,
                                   const Sherd__V1__TableDesc *t)
{
    uint32_t oid = 0;
    if (partition_index(d->catalog, t, wanted->oid) != NULL) {
        return NULL;
    }
    for (size_t i = 0; i < t->n_indexes && oid == 0; i++) {
        const Sherd__V1__IndexDesc *ix = t->indexes[i];
        oid = ix->parent_oid == 0 && !ix->is_incomplete && index_fits(d, parent, wanted, t, ix)
                  ? ix->oid
                  : 0;
    }
    TRY(oid == 0 ? like_index(d, t, parent, wanted, &oid) : NULL);
    return set_index(d, t->id, oid, wanted->oid, false);
}

/* ---- checks and foreign keys ---- */

static bool same_ordinals(size_t n, const uint32_t *x, size_t m, const uint32_t *y)
{
    return n == m && (n == 0 || memcmp(x, y, n * sizeof(*x)) == 0);
}

static bool same_columns(const Sherd__V1__ConstraintDesc *x, const Sherd__V1__ConstraintDesc *y)
{
    return x->ref_table_id == y->ref_table_id &&
           same_ordinals(x->n_ordinals, x->ordinals, y->n_ordinals, y->ordinals) &&
           same_ordinals(x->n_ref_ordinals, x->ref_ordinals, y->n_ref_ordinals, y->ref_ordinals);
}

static bool same_reference(const Sherd__V1__ConstraintDesc *x, const Sherd__V1__ConstraintDesc *y)
{
    return same_columns(x, y) && x->on_delete == y->on_delete && x->on_update == y->on_update &&
           x->match_full == y->match_full && x->deferral == y->deferral &&
           x->not_enforced == y->not_enforced &&
           same_ordinals(x->n_set_ordinals, x->set_ordinals, y->n_set_ordinals, y->set_ordinals);
}

/* The constraint of t that stands for `wanted`, or can from now on; NULL: none. */
static struct status *find_counterpart(struct ddl *d, const Sherd__V1__TableDesc *t,
                                       const Sherd__V1__ConstraintDesc *wanted,
                                       Sherd__V1__ConstraintDesc **out)
{
    bool is_check = wanted->ref_table_id == 0, is_same = false;
    Sherd__V1__ConstraintDesc *named = is_check ? find_constraint(t, wanted->name) : NULL;
    bool adopts_unvalidated = env_postgres_version(&d->x->env) >= 18;
    *out = NULL;
    for (size_t i = 0; i < t->n_constraints; i++) {
        Sherd__V1__ConstraintDesc *k = t->constraints[i];
        if (k->parent_oid == wanted->parent_oid ||
            (*out == NULL && !is_check && k->parent_oid == 0 && same_reference(k, wanted) &&
             (k->validated || !wanted->validated || adopts_unvalidated))) {
            *out = k;
        }
    }
    for (size_t i = 0; i < t->n_constraints && *out == NULL && !is_check; i++) {
        const Sherd__V1__ConstraintDesc *k = t->constraints[i];
        if (k->parent_oid == 0 && same_columns(k, wanted) &&
            k->not_enforced != wanted->not_enforced) {
            return status_sql(
                INVALID, "42P17",
                "constraint \"%s\" enforceability conflicts with constraint \"%s\" on "
                "relation \"%s\"",
                wanted->name, k->name, t->name);
        }
    }
    if (named == NULL || named == *out) {
        return NULL;
    }
    if (*out == NULL && named->ref_table_id == 0) {
        TRY(same_expression(d, t, named->check_sql, wanted->check_sql, &is_same));
    }
    if (!is_same) {
        return constraint_exists(t, named->name);
    }
    TRY(check_is_as_strong(t, named, wanted));
    *out = named;
    return NULL;
}

static bool has_same_column_order(const Sherd__V1__TableDesc *parent, const Sherd__V1__TableDesc *t)
{
    uint32_t last = 0;
    for (uint32_t attnum = 1; attnum <= parent->n_columns; attnum++) {
        for (size_t i = 0; i < parent->n_columns; i++) {
            const Sherd__V1__ColumnDesc *c = parent->columns[i];
            if (c->attnum != attnum || c->dropped || c->is_virtual || table_is_hidden(parent, c)) {
                continue;
            }
            c = find_column(t, c->name);
            if (c == NULL || c->attnum < last) {
                return false;
            }
            last = c->attnum;
        }
    }
    return true;
}

/* A whole-row reference has the name of its table, so the partition's copy needs its own text. */
static struct status *adapt_check(struct ddl *d, const Sherd__V1__TableDesc *parent,
                                  const Sherd__V1__TableDesc *t, Sherd__V1__ConstraintDesc *k)
{
    for (size_t i = 0; i < t->n_constraints; i++) {
        if (t->constraints[i]->parent_oid == k->parent_oid) {
            return NULL;
        }
    }
    struct expr *e;
    if (!status_consume(inspect_table_expr(d->f, &d->x->env, t, k->check_sql, d->a, &e))) {
        return NULL;
    }
    if (has_same_column_order(parent, t)) { /* Otherwise the row would have another value. */
        TRY(expr_for_partition(d, parent, t->name, &k->check_sql));
    }
    return inspect_table_expr(d->f, &d->x->env, t, k->check_sql, d->a, &e);
}

static struct status *follow_constraint(struct ddl *d, const Sherd__V1__TableDesc *parent,
                                        const Sherd__V1__ConstraintDesc *above, uint32_t table_id,
                                        enum follow how)
{
    Sherd__V1__ConstraintDesc wanted = *above, *k;
    Sherd__V1__TableDesc *t;
    if (above->ref_table_id != 0) {
        TRY(reference(d, above->ref_table_id, table_id));
        TRY(ddl_apply(d));
    }
    TRY(copy_table(d, table_now(d, table_id), &t));
    wanted.parent_oid = above->oid;
    wanted.ordinals = partition_ordinals(d->a, parent, t, above->n_ordinals, above->ordinals);
    wanted.set_ordinals =
        partition_ordinals(d->a, parent, t, above->n_set_ordinals, above->set_ordinals);
    TRY(above->ref_table_id == 0 ? adapt_check(d, parent, t, &wanted) : NULL);
    TRY(find_counterpart(d, t, &wanted, &k));
    bool was_valid = k != NULL && k->validated;
    /* As in PostgreSQL, attached rows must meet a foreign key that is new to them, even one that is NOT VALID.
     * A replica's need not, because `sherd migrate` attaches old rows that it has copied again. */
    bool checks_attached =
        k == NULL && above->ref_table_id != 0 && !above->not_enforced &&
        (how == FOLLOW_JOINING || how == FOLLOW_BELOW_JOINING) &&
        !text_is_same(env_setting(&d->x->env, "session_replication_role"), "replica");
    if (k == NULL) {
        for (int n = 1; find_constraint(t, wanted.name) != NULL; n++) {
            wanted.name = arena_printf(d->a, "%.55s%d", above->name, n);
        }
        TRY(allocate_in_schema(d, t->schema_id, TEMPORARY_PART, &wanted.oid));
        if (above->ref_table_id != 0) {
            TRY(lock_referenced(d, above->ref_table_id));
        }
        k = add_constraint(d, t);
        *k = wanted;
        /* Only a new, empty table can join without the parent's check. */
        k->validated |= how == FOLLOW_JOINING && above->ref_table_id == 0;
    }
    k->parent_oid = above->oid;
    k->deferral = above->deferral;
    k->name = above->ref_table_id == 0 ? above->name : k->name;
    if (above->ref_table_id != 0) {
        k->not_enforced = above->not_enforced;
    }
    k->validated = (k->validated || above->validated) && !k->not_enforced;
    TRY(commit_table(d, t));
    return (k->validated && !was_valid) || checks_attached ? validate_constraint(d, t, k) : NULL;
}

/* ---- following ---- */

static struct status *drop_orphans(struct ddl *d, const Sherd__V1__TableDesc *t, enum follow how)
{
    const char *drop =
        arena_printf(d->a, "ALTER TABLE %s DROP CONSTRAINT IF EXISTS", table_ref(d, t));
    for (size_t i = 0; i < t->n_constraints; i++) {
        const Sherd__V1__ConstraintDesc *k = t->constraints[i];
        if (k->parent_oid != 0 && parent_constraint(d->catalog, t, k->parent_oid) == NULL) {
            TRY(ddl_run_text(d, arena_printf(d->a, "%s %s", drop, quoted(d, k->name))));
        }
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = t->indexes[i];
        if (ix->parent_oid != 0 && parent_index(d->catalog, t, ix->parent_oid) == NULL) {
            TRY(ddl_run_text(d, arena_printf(d->a, "%s %s %s", ix->constraint ? drop : "DROP INDEX",
                                             ix->constraint ? quoted(d, ix->name)
                                                            : qualified(d, t->schema_id, ix->name),
                                             how == FOLLOW_CASCADE ? "CASCADE" : "")));
        }
    }
    return NULL;
}

static struct status *children_follow(struct ddl *d, const Sherd__V1__TableDesc *t, enum follow how)
{
    TRY(table_is_partitioned(t) ? check_partitioned(t) : NULL);
    for (size_t i = 0; i < t->n_partitions; i++) {
        TRY(partition_follow(d, t->partitions[i], how));
    }
    return NULL;
}

struct status *partition_follow(struct ddl *d, uint32_t table_id, enum follow how)
{
    TRY(turn_share(d->f));
    TRY(arena_reserve(d->a, 0));
    TRY(drop_orphans(d, table_now(d, table_id), how));
    const Sherd__V1__TableDesc *parent = table_now(d, table_now(d, table_id)->parent_id);
    for (size_t i = 0; i < parent->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = parent->indexes[i];
        if (index_is_visible(parent, ix) && (!ix->is_incomplete || how == FOLLOW_JOINING)) {
            TRY(follow_index(d, parent, ix, table_now(d, table_id)));
        }
    }
    parent = table_now(d, parent->id); /* a new primary key moves the foreign keys to it */
    for (size_t i = 0; i < parent->n_constraints; i++) {
        TRY(follow_constraint(d, parent, parent->constraints[i], table_id, how));
    }
    return children_follow(d, table_now(d, table_id),
                           how == FOLLOW_JOINING ? FOLLOW_BELOW_JOINING : how);
}

struct status *partitions_follow(struct ddl *d, const Sherd__V1__TableDesc *before, enum follow how)
{
    if (!table_is_partitioned(before)) {
        return NULL;
    }
    const Sherd__V1__TableDesc *t = table_now(d, before->id);
    if (how != FOLLOW_ONLY) {
        TRY(partitions_touch(d, t));
        TRY(ddl_apply(d));
        SCOPED_FAMILY(family);
        partition_progress_begin(d, &family, t, PARTITIONS_DEPTH_FIRST);
        return children_follow(d, t, how);
    }
    for (size_t i = 0; i < t->n_indexes && t->n_partitions > 0; i++) {
        if (partition_index(d->catalog, before, t->indexes[i]->oid) == NULL) {
            TRY(set_index(d, t->id, t->indexes[i]->oid, 0, true));
        }
    }
    return check_partitioned(t);
}

/* ---- ALTER INDEX ... ATTACH PARTITION ---- */

/* An index is complete when all of its parts are; then the one above it may be. */
static struct status *complete_upwards(struct ddl *d, uint32_t table_id, uint32_t oid)
{
    while (oid != 0) {
        const Sherd__V1__TableDesc *t = table_now(d, table_id);
        for (size_t i = 0; i < t->n_partitions; i++) {
            const Sherd__V1__IndexDesc *part =
                partition_index(d->catalog, table_now(d, t->partitions[i]), oid);
            if (part == NULL || part->is_incomplete) {
                return NULL;
            }
        }
        uint32_t above = partition_index(d->catalog, t, oid)->parent_oid;
        TRY(set_index(d, table_id, oid, above, false));
        table_id = t->parent_id;
        oid = above;
    }
    return NULL;
}

struct status *partition_attach_index(struct ddl *d, const struct relation *r,
                                      const PgQuery__PartitionCmd *c)
{
    struct relation part;
    TRY(open_relation(d, c->name->schemaname, c->name->relname, AN_INDEX, NEED_OWNER, &part));
    const Sherd__V1__IndexDesc *ix = part.index;
    const Sherd__V1__TableDesc *t = part.table;
    if (!table_is_partitioned(r->table) || c->bound != NULL) {
        return status_sql(INVALID, "42P17", "\"%s\" is not a partitioned %s", r->index->name,
                          c->bound != NULL ? "table" : "index");
    }
    if (t == NULL) {
        return peek_table(d, c->name->schemaname, c->name->relname) != NULL
                   ? status_sql(INVALID, "42P17", "\"%s\" is not an index", c->name->relname)
                   : missing_relation(d, c->name->relname, false);
    }
    if (ix->parent_oid == r->index->oid) {
        return NULL;
    }
    const char *why = t->parent_id != r->table->id
                          ? "It is not an index on any partition of the table."
                      : ix->parent_oid != 0 ? "It is already attached to another index."
                      : partition_index(d->catalog, t, r->index->oid) != NULL
                          ? "Another index is already attached for that partition."
                          : NULL;
    if (why != NULL || !index_fits(d, r->table, r->index, t, ix)) {
        return status_detail(status_sql(INVALID, why != NULL ? "55000" : "42P17",
                                        "cannot attach index \"%s\" as a partition of index \"%s\"",
                                        ix->name, r->index->name),
                             "%s", why != NULL ? why : "The index definitions do not match.");
    }
    for (const Sherd__V1__TableDesc *above = r->table; above != NULL;
         above = partition_parent(d->catalog, above)) {
        TRY(ddl_touch(d, above));
    }
    TRY(set_index(d, t->id, ix->oid, r->index->oid, ix->is_incomplete));
    return complete_upwards(d, r->table->id, r->index->oid);
}
