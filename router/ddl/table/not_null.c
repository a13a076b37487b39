/* See not_null.h. */
#include "not_null.h"

#include "alter.h"
#include "constraints.h"

#include "analyze/analyze.h"
#include "base/turn.h"
#include "catalog/triggers.h"
#include "ddl/partition/inherit.h"
#include "ddl/partition/partition.h"
#include "ddl/trigger/trigger.h"
#include "router_internal.h"

#define AT(x) PG_QUERY__ALTER_TABLE_TYPE__AT_##x
#define REFUSED(...) status_sql(INVALID, "42P16", __VA_ARGS__)

static bool is_18(const struct ddl *d)
{
    return env_postgres_version(&d->x->env) >= 18;
}

static const char *name_of(struct ddl *d, const Sherd__V1__TableDesc *t,
                           const Sherd__V1__ColumnDesc *column)
{
    return not_null_names(d->a, t)[column->ordinal];
}

static void set_name(struct ddl *d, Sherd__V1__ColumnDesc *column, const char *name)
{
    column->not_null_name = arena_strdup(d->a, name != NULL ? name : "");
}

static bool is_other_constraint(const Sherd__V1__TableDesc *t, const char *name)
{
    bool is = find_constraint(t, name) != NULL || constraint_trigger_named(t, name) != NULL;
    for (size_t i = 0; i < t->n_indexes; i++) {
        is |= t->indexes[i]->constraint && strcmp(t->indexes[i]->name, name) == 0;
    }
    return is;
}

static struct status *check_name_free(struct ddl *d, const Sherd__V1__TableDesc *t,
                                      const char *name)
{
    return is_other_constraint(t, name) || not_null_named(d->a, t, name) != NULL
               ? constraint_exists(t, name)
               : NULL;
}

static struct status *refuse_on_partitioned(void)
{
    return status_new(UNSUPPORTED,
                      "not-null constraints on partitioned tables cannot be NO INHERIT");
}

/* What to do about a constraint that is too weak. */
static struct status *with_remedy(struct status *st, const Sherd__V1__ColumnDesc *column)
{
    return status_hint(st, "You might need to %s.",
                       column->not_null_no_inherit
                           ? "make the existing constraint inheritable using ALTER TABLE ... ALTER "
                             "CONSTRAINT ... INHERIT"
                           : "validate it using ALTER TABLE ... VALIDATE CONSTRAINT");
}

static struct status *find_target(const Sherd__V1__TableDesc *t, const char *name,
                                  Sherd__V1__ColumnDesc **out)
{
    *out = find_column(t, name);
    if (*out != NULL ? table_is_hidden(t, *out) : is_system_column(name)) {
        return status_new(UNSUPPORTED, "cannot add not-null constraint on system column \"%s\"",
                          name);
    }
    return *out == NULL ? no_column(t, name) : NULL;
}

/* ---- new tables and columns ---- */

static struct status *conflicting_inheritance(const Sherd__V1__ColumnDesc *column)
{
    return status_sql(INVALID, "42601",
                      "conflicting NO INHERIT declaration for not-null constraint on column \"%s\"",
                      column->name);
}

struct status *not_null_declare(struct ddl *d, const Sherd__V1__TableDesc *t,
                                Sherd__V1__ColumnDesc *column, const PgQuery__Constraint *c)
{
    bool is_again = column->not_null && column->not_null_is_local;
    if (c->is_no_inherit && table_is_partitioned(t)) {
        return refuse_on_partitioned();
    }
    if (column->not_null && column->not_null_no_inherit != c->is_no_inherit) {
        return conflicting_inheritance(column);
    }
    if (c->conname[0] != '\0') {
        if (is_again && is_18(d) && column->not_null_name[0] != '\0' &&
            strcmp(column->not_null_name, c->conname) != 0) {
            return status_sql(INVALID, "42601",
                              "conflicting not-null constraint names \"%s\" and \"%s\"",
                              column->not_null_name, c->conname);
        }
        set_name(d, column, c->conname);
    } else if (!is_again) {
        set_name(d, column, NULL);
    }
    column->not_null = true;
    column->not_null_no_inherit = c->is_no_inherit;
    column->not_null_is_local = true;
    return NULL;
}

static struct status *check_new_column(struct ddl *d, const Sherd__V1__TableDesc *t,
                                       const PgQuery__CreateStmt *s,
                                       const Sherd__V1__ColumnDesc *column, const char *name)
{
    if (is_18(d) && column->not_null_is_local && column->not_null_name[0] != '\0' &&
        strcmp(column->not_null_name, name) != 0) {
        return constraint_exists(t, column->not_null_name);
    }
    if (!column->not_null_no_inherit) {
        return NULL;
    }
    if (s->partspec != NULL) {
        return refuse_on_partitioned();
    }
    if (not_null_parents(d->catalog, t, column->name) > 0) {
        return status_detail(
            status_sql(INVALID, "42804",
                       "cannot define not-null constraint with NO INHERIT on column \"%s\"",
                       column->name),
            "The column has an inherited not-null constraint.");
    }
    bool is_implied = column->identity != 0;
    for (size_t i = 0; i < t->n_indexes; i++) {
        is_implied |=
            index_is_primary(t->indexes[i]) && index_has_column(t->indexes[i], column->ordinal);
    }
    return is_implied ? conflicting_inheritance(column) : NULL;
}

/* A child's own primary key declares its columns NOT NULL, also those that a parent has declared so. */
static void declare_key_column(struct ddl *d, Sherd__V1__TableDesc *t, const char *name)
{
    Sherd__V1__ColumnDesc *column = find_column(t, name);
    if (column != NULL && column->not_null && !column->not_null_is_local) {
        column->not_null_is_local = true;
        set_name(d, column, NULL);
    }
}

static void declare_key(struct ddl *d, Sherd__V1__TableDesc *t, const PgQuery__Node *element)
{
    if (element->node_case == PG_QUERY__NODE__NODE_CONSTRAINT) {
        const PgQuery__Constraint *c = element->constraint;
        for (size_t i = 0; c->contype == PG_QUERY__CONSTR_TYPE__CONSTR_PRIMARY && i < c->n_keys;
             i++) {
            declare_key_column(d, t, node_str(c->keys[i]));
        }
    } else if (element->node_case == PG_QUERY__NODE__NODE_COLUMN_DEF) {
        const PgQuery__ColumnDef *def = element->column_def;
        for (size_t i = 0; i < def->n_constraints; i++) {
            if (def->constraints[i]->constraint->contype == PG_QUERY__CONSTR_TYPE__CONSTR_PRIMARY) {
                declare_key_column(d, t, def->colname);
            }
        }
    }
}

/* An inherited constraint gets a generated name if the statement gives its name to another one. */
static void yield_name(struct ddl *d, const Sherd__V1__TableDesc *t, Sherd__V1__ColumnDesc *column)
{
    for (size_t i = 0; i < t->n_columns && column->not_null_name[0] != '\0'; i++) {
        if (t->columns[i]->not_null_is_local &&
            strcmp(t->columns[i]->not_null_name, column->not_null_name) == 0) {
            set_name(d, column, NULL);
        }
    }
}

struct status *not_null_finish_table(struct ddl *d, Sherd__V1__TableDesc *t,
                                     const PgQuery__CreateStmt *s)
{
    for (size_t i = 0; i < s->n_table_elts; i++) {
        const PgQuery__Node *e = s->table_elts[i];
        if (e->node_case == PG_QUERY__NODE__NODE_CONSTRAINT &&
            e->constraint->contype == PG_QUERY__CONSTR_TYPE__CONSTR_NOTNULL) {
            Sherd__V1__ColumnDesc *column = NULL;
            TRY(find_target(t, node_str(e->constraint->keys[0]), &column));
            TRY(not_null_declare(d, t, column, e->constraint));
        }
    }
    for (size_t i = 0; i < s->n_table_elts && s->n_inh_relations > 0; i++) {
        declare_key(d, t, s->table_elts[i]);
    }
    for (size_t i = 0; i < t->n_columns; i++) {
        if (!t->columns[i]->not_null_is_local) {
            yield_name(d, t, t->columns[i]);
        }
    }
    const char **names = not_null_names(d->a, t);
    for (size_t i = 0; i < t->n_columns; i++) {
        TRY(names[i] != NULL ? check_new_column(d, t, s, t->columns[i], names[i]) : NULL);
    }
    return NULL;
}

void not_null_clear(struct ddl *d, Sherd__V1__ColumnDesc *column)
{
    column->not_null = column->not_null_unproven = false;
    column->not_null_no_inherit = column->not_null_is_local = false;
    set_name(d, column, NULL);
}

void not_null_inherit(struct ddl *d, Sherd__V1__ColumnDesc *copy, const char *name)
{
    bool is_passed = column_passes_not_null(copy);
    not_null_clear(d, copy);
    copy->not_null = is_passed;
    set_name(d, copy, is_passed ? name : NULL);
}

void not_null_set(struct ddl *d, const Sherd__V1__TableDesc *t, Sherd__V1__ColumnDesc *column)
{
    bool is_new = !column_refuses_null(column);
    column->not_null = true;
    column->not_null_unproven = false;
    if (!is_new) {
        return;
    }
    for (size_t i = 0; i <= t->n_inherits; i++) {
        const Sherd__V1__TableDesc *parent =
            i < t->n_inherits ? table_now(d, t->inherits[i]) : partition_parent(d->catalog, t);
        const Sherd__V1__ColumnDesc *from =
            parent != NULL ? heritable_column(parent, column->name) : NULL;
        if (column_passes_not_null(from)) {
            set_name(d, column, name_of(d, parent, from));
            return;
        }
    }
    column->not_null_is_local = true;
}

/* ---- other changes of a table ---- */

void not_null_keep_names(struct ddl *d, const Sherd__V1__TableDesc *old, Sherd__V1__TableDesc *t)
{
    SCOPED_ARENA(a);
    const char **kept = not_null_names(a, old), **now = not_null_names(a, t);
    size_t n = old->n_columns < t->n_columns ? old->n_columns : t->n_columns;
    bool would_move = false;
    for (size_t i = 0; i < n; i++) {
        const char *stored = t->columns[i]->not_null_name;
        bool is_renamed = stored[0] != '\0' && strcmp(stored, old->columns[i]->not_null_name) != 0;
        kept[i] = now[i] == NULL || is_renamed ? NULL : kept[i];
        would_move |= kept[i] != NULL && strcmp(kept[i], now[i]) != 0;
    }
    for (size_t i = 0; i < n && would_move; i++) {
        for (size_t k = 0; kept[i] != NULL && k < t->n_columns; k++) {
            /* A new constraint gives way if it has brought this name from a parent. */
            if (k == i || strcmp(t->columns[k]->not_null_name, kept[i]) == 0) {
                set_name(d, t->columns[k], k == i ? kept[i] : NULL);
            }
        }
    }
}

void not_null_follow_parents(struct ddl *d, Sherd__V1__TableDesc *t, bool is_attached)
{
    for (size_t i = 0; i < t->n_columns; i++) {
        Sherd__V1__ColumnDesc *c = t->columns[i];
        if (column_refuses_null(c) && !table_is_hidden(t, c)) {
            c->not_null_is_local = not_null_parents(d->catalog, t, c->name) == 0 ||
                                   (c->not_null_is_local && !is_attached);
        }
    }
}

struct status *not_null_fits(struct ddl *d, const Sherd__V1__TableDesc *t,
                             const Sherd__V1__ColumnDesc *column,
                             const Sherd__V1__ColumnDesc *wanted)
{
    if (!column_passes_not_null(wanted)) {
        return NULL;
    }
    if (!column_refuses_null(column)) {
        return status_sql(INVALID, "42804",
                          "column \"%s\" in child table%s must be marked NOT NULL", column->name,
                          is_18(d) ? arena_printf(d->a, " \"%s\"", t->name) : "");
    }
    if (column->not_null_no_inherit || (wanted->not_null && !column->not_null)) {
        return status_sql(INVALID, "42P17",
                          "constraint \"%s\" conflicts with %s constraint on child table \"%s\"",
                          name_of(d, t, column),
                          column->not_null_no_inherit ? "non-inherited" : "NOT VALID", t->name);
    }
    return NULL;
}

static struct status *allows_key(struct ddl *d, const Sherd__V1__TableDesc *t,
                                 const Sherd__V1__ColumnDesc *column)
{
    if (column == NULL || !not_null_needs_18(column)) {
        return NULL;
    }
    return status_detail(
        with_remedy(status_sql(INVALID, "55000", "cannot create primary key on column \"%s\"",
                               column->name),
                    column),
        "The constraint \"%s\" on column \"%s\" of table \"%s\", marked %s, is incompatible with a "
        "primary key.",
        name_of(d, t, column), column->name, t->name,
        column->not_null_no_inherit ? "NO INHERIT" : "NOT VALID");
}

struct status *not_null_leaves_name(struct ddl *d, const Sherd__V1__TableDesc *t, const char *name)
{
    const Sherd__V1__ColumnDesc *column = name[0] != '\0' ? not_null_named(d->a, t, name) : NULL;
    return column != NULL && not_null_is_listed(&d->x->env, column) ? constraint_exists(t, name)
                                                                    : NULL;
}

/* ---- commands ---- */

/* table_column_not_null, perhaps with a number. Such a name is stored too, by renaming, inheritance and LIKE. */
static bool looks_derived(const char *name)
{
    static const char label[] = "_not_null";
    size_t end = strlen(name), len = sizeof(label) - 1;
    while (end > 0 && name[end - 1] >= '0' && name[end - 1] <= '9') {
        end--;
    }
    return end > len && memcmp(name + end - len, label, len) == 0 &&
           memchr(name, '_', end - len) != NULL;
}

struct status *not_null_check_added(struct ddl *d, const Sherd__V1__TableDesc *old,
                                    const Sherd__V1__ColumnDesc *column)
{
    const char *name = column->not_null_name;
    return is_18(d) && name[0] != '\0' && !looks_derived(name) ? check_name_free(d, old, name)
                                                               : NULL;
}

const Sherd__V1__ColumnDesc *not_null_meant(struct ddl *d, const Sherd__V1__TableDesc *t,
                                            const char *name)
{
    const Sherd__V1__ColumnDesc *column = not_null_named(d->a, t, name);
    return column != NULL && (not_null_is_listed(&d->x->env, column) || !looks_derived(name))
               ? column
               : NULL;
}

/* Children come by their parents' lists, so a table with several parents may be met more than once. */
static size_t count_children(const Sherd__V1__TableDesc *t)
{
    return t->n_partitions + t->n_heirs;
}

static struct status *open_child(struct ddl *d, const Sherd__V1__TableDesc *t, size_t i,
                                 const Sherd__V1__TableDesc **out)
{
    TRY(analyze_stack_check());
    TRY(arena_reserve(d->a, 0));
    TRY(turn_share(d->f));
    *out = table_now(d, i < t->n_partitions ? t->partitions[i] : t->heirs[i - t->n_partitions]);
    return NULL;
}

/* Other sessions may have changed the tables until they are locked. */
static struct status *lock_family(struct ddl *d, const Sherd__V1__TableDesc **io)
{
    TRY((*io)->n_heirs > 0 ? may_alter_heirs(d, *io) : NULL);
    TRY(partitions_touch(d, *io));
    TRY(ddl_apply(d));
    *io = table_now(d, (*io)->id);
    return NULL;
}

static struct status *validate(struct ddl *d, const Sherd__V1__TableDesc *t, const char *column)
{
    PgQuery__AlterTableCmd set = PG_QUERY__ALTER_TABLE_CMD__INIT;
    set.name = arena_strdup(d->a, column);
    return alter_not_null(d, t, &set, true);
}

struct wish {
    const char *column, *name; /* name: empty = any */
    bool is_valid, no_inherit;
    bool validates; /* SET NOT NULL and VALIDATE CONSTRAINT take over one that is NOT VALID. */
    bool is_proof;  /* VALIDATE CONSTRAINT does not make an inherited one the table's own. */
    bool is_new;    /* The parent has not passed it on before. */
};

static struct status *check_mergeable(struct ddl *d, const Sherd__V1__TableDesc *t,
                                      const Sherd__V1__ColumnDesc *column, struct wish w,
                                      bool is_named)
{
    const char *name = name_of(d, t, column);
    if (column->not_null_no_inherit != w.no_inherit) {
        struct status *st = status_sql(
            INVALID, w.validates ? "0A000" : "55000",
            "cannot change NO INHERIT status of NOT NULL constraint \"%s\" on relation \"%s\"",
            name, t->name);
        return w.no_inherit || w.validates ? st : with_remedy(st, column);
    }
    if (w.is_valid && !w.validates && !column->not_null) {
        return with_remedy(status_sql(INVALID, "55000",
                                      "incompatible NOT VALID constraint \"%s\" on relation \"%s\"",
                                      name, t->name),
                           column);
    }
    if (is_named && w.name[0] != '\0' && strcmp(w.name, name) != 0) {
        return status_detail(
            status_sql(INVALID, "55000",
                       "cannot create not-null constraint \"%s\" on column \"%s\" of table \"%s\"",
                       w.name, column->name, t->name),
            "A not-null constraint named \"%s\" already exists for this column.", name);
    }
    return NULL;
}

/* is_named: the statement names this table. */
static struct status *add(struct ddl *d, const Sherd__V1__TableDesc *old, struct wish w,
                          bool is_named)
{
    Sherd__V1__TableDesc *t = NULL;
    TRY(copy_table(d, old, &t));
    Sherd__V1__ColumnDesc *column = find_column(t, w.column);
    bool is_new = !column_refuses_null(column), needs_proof = w.is_valid && !column->not_null;
    if (is_new) {
        TRY(w.name[0] != '\0' ? check_name_free(d, t, w.name) : NULL);
        column->not_null_unproven = true;
        column->not_null_no_inherit = w.no_inherit;
        set_name(d, column, w.name);
    } else {
        TRY(check_mergeable(d, t, column, w, is_named));
    }
    bool had_own = !is_new && w.is_new && not_null_parents(d->catalog, t, w.column) == 1;
    column->not_null_is_local |= is_named ? !w.is_proof : had_own;
    w.is_new = is_new;
    TRY(commit_table(d, t));
    w.name = name_of(d, t, column); /* Only now have the other constraints secured theirs. */
    TRY(needs_proof ? validate(d, table_now(d, t->id), w.column) : NULL);
    for (size_t i = 0;
         (is_new || needs_proof || w.validates) && !w.no_inherit && i < count_children(t); i++) {
        const Sherd__V1__TableDesc *child = NULL;
        TRY(open_child(d, t, i, &child));
        TRY(add(d, child, w, false));
    }
    return NULL;
}

struct status *not_null_allows_key(struct ddl *d, const Sherd__V1__TableDesc *t,
                                   const Sherd__V1__ColumnDesc *column)
{
    int n = 0;
    const Sherd__V1__TableDesc **all = table_and_below(d->catalog, d->a, t, &n);
    TRY(allows_key(d, t, column));
    for (int i = 1; i < n && column != NULL; i++) {
        const Sherd__V1__ColumnDesc *own = find_column(all[i], column->name);
        TRY(own != NULL && not_null_needs_18(own)
                ? check_mergeable(d, all[i], own, (struct wish){.is_valid = true}, false)
                : NULL);
    }
    return NULL;
}

struct status *not_null_heirs_have_key(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    for (size_t i = 0; i < t->n_indexes && is_18(d); i++) {
        const Sherd__V1__IndexDesc *ix = t->indexes[i];
        for (size_t k = 0; index_is_primary(ix) && k < ix->n_columns * t->n_heirs; k++) {
            const Sherd__V1__TableDesc *heir = table_now(d, t->heirs[k / ix->n_columns]);
            const Sherd__V1__ColumnDesc *key = t->columns[ix->columns[k % ix->n_columns]->ordinal];
            if (!table_is_hidden(t, key) && !find_column(heir, key->name)->not_null) {
                return REFUSED("column \"%s\" of table \"%s\" is not marked NOT NULL", key->name,
                               heir->name);
            }
        }
    }
    return NULL;
}

struct status *not_null_merge(struct ddl *d, const Sherd__V1__TableDesc *heir,
                              const Sherd__V1__ColumnDesc *own, const Sherd__V1__ColumnDesc *added)
{
    if (!column_passes_not_null(added) || !(is_18(d) || not_null_needs_18(own))) {
        return NULL;
    }
    struct wish w = {own->name, added->not_null_name, .is_valid = true, .is_new = true};
    return add(d, heir, w, false);
}

static struct status *add_command(struct ddl *d, const Sherd__V1__TableDesc *t, struct wish w,
                                  bool is_only)
{
    Sherd__V1__ColumnDesc *column = NULL;
    if (t->materialized != 0 && !w.validates) {
        return status_sql(INVALID, "42809",
                          "ALTER action ADD CONSTRAINT cannot be performed on relation \"%s\"",
                          t->name);
    }
    TRY(lock_family(d, &t));
    TRY(find_target(t, w.column, &column));
    if (w.no_inherit && table_is_partitioned(t)) {
        return refuse_on_partitioned();
    }
    if (is_only && !w.no_inherit && count_children(t) > 0 && !column_refuses_null(column)) {
        struct status *st = REFUSED("constraint must be added to child tables too");
        return w.validates ? status_hint(st, "Do not specify the ONLY keyword.") : st;
    }
    return add(d, t, w, true);
}

static struct status *check_droppable(const Sherd__V1__TableDesc *t,
                                      const Sherd__V1__ColumnDesc *column)
{
    for (size_t i = 0; i < t->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = t->indexes[i];
        if ((index_is_primary(ix) || ix->is_replica_identity) &&
            index_has_column(ix, column->ordinal)) {
            return REFUSED("column \"%s\" is in %s", column->name,
                           index_is_primary(ix) ? "a primary key"
                                                : "index used as replica identity");
        }
    }
    return column->identity != 0
               ? status_sql(INVALID, "55000",
                            "column \"%s\" of relation \"%s\" is an identity column", column->name,
                            t->name)
               : NULL;
}

static struct status *drop(struct ddl *d, const Sherd__V1__TableDesc *old, const char *name,
                           bool is_only);

/* t no longer passes the constraint on. What the children `keep`, or need for a key, becomes their own. */
static struct status *release_children(struct ddl *d, const Sherd__V1__TableDesc *t,
                                       const char *name, bool keep)
{
    for (size_t i = 0; i < count_children(t); i++) {
        const Sherd__V1__TableDesc *child = NULL;
        TRY(open_child(d, t, i, &child));
        const Sherd__V1__ColumnDesc *column = find_column(child, name);
        if (!column_refuses_null(column) || column->not_null_is_local ||
            not_null_parents(d->catalog, child, name) > 0) {
            continue;
        }
        if (keep || status_consume(check_droppable(child, column))) {
            Sherd__V1__TableDesc *own = NULL;
            TRY(copy_table(d, child, &own));
            not_null_follow_parents(d, own, false);
            TRY(commit_table(d, own));
        } else {
            TRY(drop(d, child, name, false));
        }
    }
    return NULL;
}

static struct status *drop(struct ddl *d, const Sherd__V1__TableDesc *old, const char *name,
                           bool is_only)
{
    Sherd__V1__TableDesc *t = NULL;
    TRY(copy_table(d, old, &t));
    Sherd__V1__ColumnDesc *column = find_column(t, name);
    bool was_passed = column_passes_not_null(column);
    TRY(check_droppable(t, column));
    not_null_clear(d, column);
    comments_forget(d, CLASS_PG_CONSTRAINT, t->id, column->attnum);
    TRY(commit_table(d, t));
    return was_passed ? release_children(d, t, name, is_only) : NULL;
}

static struct status *drop_command(struct ddl *d, const Sherd__V1__TableDesc *t,
                                   const Sherd__V1__ColumnDesc *column, bool is_only)
{
    if (not_null_parents(d->catalog, t, column->name) > 0) {
        return REFUSED("cannot drop inherited constraint \"%s\" of relation \"%s\"",
                       name_of(d, t, column), t->name);
    }
    TRY(lock_family(d, &t));
    return drop(d, t, column->name, is_only);
}

static struct status *validate_command(struct ddl *d, const Sherd__V1__TableDesc *t,
                                       const Sherd__V1__ColumnDesc *column, bool is_only,
                                       bool is_proof)
{
    if (column->not_null) {
        return NULL;
    }
    if (is_only && !column->not_null_no_inherit && count_children(t) > 0) {
        return REFUSED("constraint must be validated on child tables too");
    }
    struct wish w = {column->name, "", true, column->not_null_no_inherit, .validates = true};
    w.is_proof = is_proof;
    return add_command(d, t, w, false);
}

static struct status *alter_inheritance(struct ddl *d, const Sherd__V1__TableDesc *old,
                                        const Sherd__V1__ColumnDesc *was, bool no_inherit)
{
    Sherd__V1__TableDesc *t = NULL;
    const char *name = name_of(d, old, was);
    if (no_inherit && table_is_partitioned(old)) {
        return status_new(
            UNSUPPORTED,
            "not-null constraint \"%s\" on partitioned table \"%s\" cannot be NO INHERIT", name,
            old->name);
    }
    if (no_inherit && not_null_parents(d->catalog, old, was->name) > 0) {
        return status_sql(INVALID, "55000",
                          "cannot alter inherited constraint \"%s\" on relation \"%s\"", name,
                          old->name);
    }
    TRY(lock_family(d, &old));
    TRY(copy_table(d, old, &t));
    t->columns[was->ordinal]->not_null_no_inherit = no_inherit;
    TRY(commit_table(d, t));
    if (no_inherit) {
        return release_children(d, t, was->name, true);
    }
    for (size_t i = 0; i < count_children(t); i++) {
        const Sherd__V1__TableDesc *child = NULL;
        TRY(open_child(d, t, i, &child));
        TRY(add(d, child,
                (struct wish){.column = was->name,
                              .name = name,
                              .is_valid = was->not_null,
                              .validates = was->not_null},
                false));
    }
    return NULL;
}

/* Whether t or a table below it has a constraint on the column that the older rules do not know. */
static bool tree_needs_18(struct ddl *d, const Sherd__V1__TableDesc *t, const char *name)
{
    int n = 0;
    const Sherd__V1__TableDesc **all = table_and_below(d->catalog, d->a, t, &n);
    bool needs = false;
    for (int i = 0; i < n; i++) {
        const Sherd__V1__ColumnDesc *column = find_column(all[i], name);
        needs |= column != NULL && not_null_needs_18(column);
    }
    return needs;
}

static struct status *column_command(struct ddl *d, const Sherd__V1__TableDesc *t,
                                     const PgQuery__AlterTableCmd *c, bool is_only,
                                     bool *out_is_done)
{
    const Sherd__V1__ColumnDesc *column = find_column(t, c->name);
    bool has_new_rules = is_18(d) && !d->runs_own_statement;
    *out_is_done = column != NULL && (has_new_rules || tree_needs_18(d, t, c->name));
    if (!*out_is_done) {
        return NULL;
    }
    if (c->subtype == AT(DropNotNull) && !column_refuses_null(column)) {
        return NULL; /* The children's constraints are their own. */
    }
    if (c->subtype == AT(DropNotNull)) { /* The usual way refuses the last two cases. */
        bool is_of_partition = t->parent_id != 0 && not_null_parents(d->catalog, t, c->name) > 0;
        *out_is_done = column->identity == 0 && !is_of_partition;
        return *out_is_done ? drop_command(d, t, column, is_only) : NULL;
    }
    if (is_only && column->not_null) { /* An inherited constraint becomes t's own, too. */
        return add(d, t,
                   (struct wish){column->name, "", true, .no_inherit = column->not_null_no_inherit},
                   true);
    }
    if (is_only && column_refuses_null(column)) {
        return validate_command(d, t, column, true, false);
    }
    struct wish w = {column->name, "", true, is_only && t->n_heirs > 0, .validates = true};
    return add_command(d, t, w, is_only);
}

struct status *not_null_command(struct ddl *d, const Sherd__V1__TableDesc *t,
                                const PgQuery__AlterTableCmd *c, bool is_only, bool *out_is_done)
{
    const PgQuery__Constraint *k =
        c->subtype == AT(AddConstraint) || c->subtype == AT(AlterConstraint) ? c->def->constraint
                                                                             : NULL;
    const Sherd__V1__ColumnDesc *column = NULL;
    *out_is_done = false;
    switch (c->subtype) {
    case AT(SetNotNull):
    case AT(DropNotNull):
        return column_command(d, t, c, is_only, out_is_done);
    case AT(AddConstraint):
        *out_is_done = k->contype == PG_QUERY__CONSTR_TYPE__CONSTR_NOTNULL;
        return *out_is_done ? add_command(d, t,
                                          (struct wish){.column = node_str(k->keys[0]),
                                                        .name = k->conname,
                                                        .is_valid = !k->skip_validation,
                                                        .no_inherit = k->is_no_inherit},
                                          is_only)
                            : NULL;
    case AT(DropConstraint): /* As 15, IF EXISTS must not find what the session cannot see. */
        column = not_null_meant(d, t, c->name);
        *out_is_done = column != NULL && (!c->missing_ok || not_null_is_listed(&d->x->env, column));
        return *out_is_done ? drop_command(d, t, column, is_only) : NULL;
    case AT(ValidateConstraint):
        column = not_null_meant(d, t, c->name);
        *out_is_done = column != NULL;
        return *out_is_done ? validate_command(d, t, column, is_only, true) : NULL;
    case AT(AlterConstraint):
        if (is_only && is_18(d) && table_is_partitioned(t)) {
            return status_hint(REFUSED("constraint must be altered in child tables too"),
                               "Do not specify the ONLY keyword.");
        }
        column = not_null_named(d->a, t, k->conname);
        *out_is_done = column != NULL && constraint_has(k, MARK_KEEPS_TIMING) &&
                       constraint_has(k, MARK_INHERIT | MARK_NO_INHERIT) &&
                       !constraint_has(k, MARK_ENFORCED | MARK_NOT_ENFORCED);
        return *out_is_done ? alter_inheritance(d, t, column, k->is_no_inherit) : NULL;
    default:
        return NULL;
    }
}

struct status *not_null_rename(struct ddl *d, const Sherd__V1__TableDesc *t,
                               const Sherd__V1__ColumnDesc *column, const PgQuery__RenameStmt *s)
{
    int n = 1;
    bool is_passed = column_passes_not_null(column);
    if (is_passed && !s->relation->inh && count_children(t) > 0) {
        return REFUSED("inherited constraint \"%s\" must be renamed in child tables too",
                       s->subname);
    }
    if (not_null_parents(d->catalog, t, column->name) > 0) {
        return REFUSED("cannot rename inherited constraint \"%s\"", s->subname);
    }
    TRY(lock_family(d, &t));
    const Sherd__V1__TableDesc **all = is_passed ? table_and_below(d->catalog, d->a, t, &n) : &t;
    for (int i = 0; i < n; i++) {
        Sherd__V1__TableDesc *each = NULL;
        TRY(turn_share(d->f));
        TRY(copy_table(d, table_now(d, all[i]->id), &each));
        Sherd__V1__ColumnDesc *same = not_null_named(d->a, each, s->subname);
        if (same != NULL && strcmp(same->name, column->name) == 0) {
            TRY(check_name_free(d, each, s->newname));
            set_name(d, same, s->newname);
            TRY(commit_table(d, each));
        }
    }
    return NULL;
}
