/* See retype_dependents.h. */
#include "retype_dependents.h"

#include "alter.h"
#include "constraints.h"
#include "reshard.h"

#include "analyze/uses.h"
#include "analyze/view.h"
#include "ddl/literals.h"
#include "ddl/rows.h"
#include "ddl/type/collations.h"
#include "print/print.h"

/* ---- the users of a column ---- */

static struct status *refuse_user(struct ddl *d, const Sherd__V1__TableDesc *t,
                                  const struct dependency *dep)
{
    struct object_ref user = dep->dependent;
    const char *column = t->columns[dep->referenced.part]->name;
    if (user.class == OBJECT_DEFAULT && user.id == t->id) {
        return status_detail(
            status_new(UNSUPPORTED, "cannot alter type of a column used by a generated column"),
            "Column \"%s\" is used by generated column \"%s\".", column,
            t->columns[user.part]->name);
    }
    const char *use = "in an expression over its row type";
    if (user.class == OBJECT_RULE) {
        use = "by a view or rule";
    } else if (user.class == OBJECT_ROUTINE) {
        use = "by a function or procedure";
    } else if (user.class == OBJECT_POLICY) {
        use = "in a policy definition";
    } else if (user.class == OBJECT_TRIGGER) {
        use = "in a trigger definition";
    } else if (user.class == OBJECT_PUBLISHED) {
        use = "by a publication WHERE clause";
    }
    return status_detail(status_new(UNSUPPORTED, "cannot alter type of a column used %s", use),
                         "%s depends on column \"%s\"", object_description(&d->x->env, d->a, user),
                         column);
}

static const Sherd__V1__ConstraintDesc *constraint_of(const struct ddl *d, struct object_ref o)
{
    const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, o.id);
    return t != NULL && o.class == OBJECT_CONSTRAINT
               ? constraint_with_oid(t->constraints, t->n_constraints, o.part)
               : NULL;
}

struct status *retype_find_users(struct ddl *d, const Sherd__V1__TableDesc *old, uint32_t ordinal,
                                 struct dependency_list *io_users)
{
    struct dependency_list all;
    TRY(dependencies_on(dependencies_in(&d->x->env), d->a,
                        (struct object_ref){OBJECT_COLUMN, old->id, ordinal}, &all));
    io_users->v = arena_grow(d->a, io_users->v, sizeof(*all.v) * (size_t)io_users->cap,
                             sizeof(*all.v) * (size_t)(io_users->cap + all.n + 1));
    io_users->cap += all.n + 1;
    for (int i = 0; i < all.n; i++) {
        struct object_ref user = all.v[i].dependent;
        const Sherd__V1__ConstraintDesc *k = constraint_of(d, user);
        bool is_index =
            user.class == OBJECT_INDEX || user.class == OBJECT_KEY ||
            user.class == OBJECT_STATISTICS; /* Its expressions follow in the same way. */
        if (k != NULL ? k->ref_table_id != 0 || user.id == old->id
                      : is_index && user.id == old->id) {
            io_users->v[io_users->n++] = all.v[i];
        } else if (all.v[i].kind == DEPENDS_NORMAL) {
            return refuse_user(d, old, &all.v[i]);
        }
    }
    return NULL;
}

struct status *retype_find_checks(struct ddl *d, const Sherd__V1__TableDesc *t, uint32_t ordinal,
                                  struct dependency_list *io_users)
{
    int cap = io_users->n + (int)t->n_constraints + 1;
    io_users->v = arena_grow(d->a, io_users->v, sizeof(*io_users->v) * (size_t)io_users->n,
                             sizeof(*io_users->v) * (size_t)cap);
    io_users->cap = cap;
    for (size_t i = 0; i < t->n_constraints; i++) {
        const Sherd__V1__ConstraintDesc *k = t->constraints[i];
        bool *used = NULL;
        TRY(k->check_sql[0] != '\0' ? expr_columns(d, t, k->check_sql, &used) : NULL);
        if (used != NULL && used[ordinal]) {
            io_users->v[io_users->n++] =
                (struct dependency){.dependent = {OBJECT_CONSTRAINT, t->id, k->oid},
                                    .referenced = {OBJECT_COLUMN, t->id, ordinal}};
        }
    }
    return NULL;
}

static bool is_same_object(struct object_ref x, struct object_ref y)
{
    return x.class == y.class && x.id == y.id && x.part == y.part;
}

/* What the user sees of the change, in ascending order. */
enum column_change { COLUMN_UNUSED, COLUMN_SAME_TYPE, COLUMN_OTHER_TYPE };

static enum column_change change_for(const Sherd__V1__TableDesc *old,
                                     const Sherd__V1__TableDesc *fresh,
                                     const struct dependency_list *users, struct object_ref user)
{
    enum column_change change = COLUMN_UNUSED;
    for (int i = 0; i < users->n && change != COLUMN_OTHER_TYPE; i++) {
        if (is_same_object(users->v[i].dependent, user)) {
            const Sherd__V1__ColumnDesc *was = old->columns[users->v[i].referenced.part];
            const Sherd__V1__ColumnDesc *is = fresh->columns[was->ordinal];
            bool is_same = was->type == is->type && was->collation == is->collation;
            change = is_same ? COLUMN_SAME_TYPE : COLUMN_OTHER_TYPE;
        }
    }
    return change;
}

/* ---- expressions ---- */

/* Replaces *io_sql, an expression over `old`, by one that spells out its casts. */
static struct status *spell_out_casts(struct ddl *d, const Sherd__V1__TableDesc *old,
                                      const Sherd__V1__TableDesc *fresh, struct print_form form,
                                      char **io_sql)
{
    struct plan_env env = d->x->env;
    struct type_io io = catalog_io(&env);
    env.io = &io;
    TRY(expr_text_renamed(d, old->name, print_expr(&env, d->a, old, *io_sql, form), NULL, NULL,
                          io_sql));
    return literals_fix_from(d, TEXT_OF_CATALOG, fresh, form.type, io_sql);
}

struct status *retype_default(struct ddl *d, const Sherd__V1__TableDesc *old,
                              Sherd__V1__TableDesc *fresh, uint32_t ordinal)
{
    const Sherd__V1__ColumnDesc *was = old->columns[ordinal];
    Sherd__V1__ColumnDesc *column = fresh->columns[ordinal];
    bool is_generated = column_is_generated(column);
    char **sql = is_generated ? &column->generated_sql : &column->default_sql;
    struct type_io io = catalog_io(&d->x->env);
    struct expr *e = NULL;
    if (!is_generated && !column->has_default) {
        return NULL;
    }
    TRY(inspect_table_expr(d->f, &d->x->env, old, *sql, d->a, &e));
    if (e->type == TYPE_UNKNOWN && was->type != column->type) {
        struct print_form form = {.type = was->type, .typmod = was->typmod};
        TRY(spell_out_casts(d, old, fresh, form, sql));
        TRY(inspect_table_expr(d->f, &d->x->env, old, *sql, d->a, &e));
    }
    if (e->type != column->type && !cast_exists(e->type, column->type, CAST_ASSIGNMENT)) {
        return status_sql(INVALID, "42804",
                          "%s for column \"%s\" cannot be cast automatically to type %s",
                          is_generated ? "generation expression" : "default", column->name,
                          type_shown(d->a, d->x->env.io, column->type, -1));
    }
    return expr_cast(d->a, stored_literal_io(&d->x->env, d->a, &io, column->type), e, column->type,
                     column->typmod, CAST_ASSIGNMENT, &e);
}

struct rebinding {
    struct ddl *d;
    const Sherd__V1__TableDesc *old;
    Sherd__V1__TableDesc *fresh;
    const struct dependency_list *users;
};

static struct status *check_boolean(struct ddl *d, const struct expr *e, const char *clause)
{
    if (e->type == TYPE_BOOL) {
        return NULL;
    }
    return status_sql(INVALID, "42804", "argument of %s must be type boolean, not type %s", clause,
                      type_shown(d->a, d->x->env.io, e->type, -1));
}

static Sherd__V1__ColumnDesc *column_computed_by(const Sherd__V1__TableDesc *t, char *const *sql)
{
    for (size_t i = 0; i < t->n_columns; i++) {
        if (&t->columns[i]->generated_sql == sql) {
            return t->columns[i];
        }
    }
    return NULL;
}

/* An expression that an earlier index shares is passed over: if it reads a changed column, that
 * index is among the users as well. */
static struct status *rebind(void *ctx, const struct definition *def)
{
    const struct rebinding *r = ctx;
    struct ddl *d = r->d;
    struct expr *e = NULL;
    enum column_change change = change_for(r->old, r->fresh, r->users, def->owner);
    if (change == COLUMN_UNUSED || def->is_repeated) {
        return NULL;
    }
    if (change == COLUMN_OTHER_TYPE) {
        TRY(spell_out_casts(d, r->old, r->fresh, (struct print_form){.type = def->type}, def->sql));
    }
    TRY(inspect_table_expr(d->f, &d->x->env, r->fresh, *def->sql, d->a, &e));
    if (def->owner.class == OBJECT_STATISTICS) {
        return NULL;
    }
    if (def->owner.class == OBJECT_CONSTRAINT) {
        return check_boolean(d, e, "CHECK");
    }

    Sherd__V1__ColumnDesc *key = column_computed_by(r->fresh, def->sql);
    if (expr_is_volatile(e) || expr_is_stable(e)) {
        return status_sql(INVALID, "42P17", "functions in index %s must be marked IMMUTABLE",
                          key != NULL ? "expression" : "predicate");
    }
    if (key == NULL) {
        return check_boolean(d, e, "WHERE");
    }
    key->type = e->type;
    key->typmod = e->typmod;
    key->collation = collation_over(d, r->fresh, e);
    return NULL;
}

struct status *retype_expressions(struct ddl *d, const Sherd__V1__TableDesc *old,
                                  Sherd__V1__TableDesc *fresh, const struct dependency_list *users)
{
    return definitions_each(&fresh->base, rebind, &(struct rebinding){d, old, fresh, users});
}

/* ---- indexes ---- */

/* Keys of a plain column stay as they are stored, unless their order changes. */
static bool needs_rebuild(const Sherd__V1__TableDesc *old, const Sherd__V1__TableDesc *fresh,
                          const struct dependency_list *users, const Sherd__V1__IndexDesc *ix)
{
    struct object_ref index = {OBJECT_INDEX, fresh->id, ix->oid};
    if (ix->constraint && ix->exclude_method[0] == '\0') {
        return false;
    }
    bool is_computed = ix->where_sql[0] != '\0' || ix->inverted;
    bool has_other_order = false;
    for (size_t i = 0; i < ix->n_columns; i++) {
        uint32_t ordinal = ix->columns[i]->ordinal;
        is_computed |= fresh->columns[ordinal]->is_virtual;
        has_other_order |= fresh->columns[ordinal]->collation != old->columns[ordinal]->collation;
    }
    return has_other_order ||
           (is_computed && change_for(old, fresh, users, index) == COLUMN_OTHER_TYPE);
}

struct status *retype_in_place(struct ddl *d, const Sherd__V1__TableDesc *old,
                               Sherd__V1__TableDesc *fresh, const struct dependency_list *users)
{
    bool is_empty = is_empty_new(d, old);
    for (size_t i = 1; i < fresh->n_indexes; i++) {
        Sherd__V1__IndexDesc *ix = fresh->indexes[i];
        if (needs_rebuild(old, fresh, users, ix)) {
            ix->usable_from = is_empty ? 0 : INDEX_USABLE_BY_MAKER;
            TRY(index_set_order(d, fresh, ix));
            index_renumber(d, fresh, ix);
        }
    }
    if (fresh->next_index_id != old->next_index_id) {
        TRY(move_references(d, old, fresh));
    }
    TRY(commit_table(d, fresh));
    for (size_t i = 1; i < fresh->n_indexes && !is_empty; i++) {
        uint32_t old_id = old->indexes[i]->index_id;
        if (fresh->indexes[i]->index_id != old_id) {
            TRY(fill_locked(d, fresh, fresh->indexes[i]->index_id));
            schema_wipe(d->schema, fresh, old_id, old_id + 1);
        }
    }
    return NULL;
}

/* ---- validation ---- */

static struct status *validate_user(struct ddl *d, struct object_ref user)
{
    const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, user.id);
    const Sherd__V1__ConstraintDesc *k = constraint_of(d, user);
    if (user.class == OBJECT_CONSTRAINT) {
        return k != NULL && k->validated ? validate_constraint(d, t, k) : NULL;
    }
    return user.class == OBJECT_STATISTICS
               ? NULL
               : check_no_duplicates(d, t, index_with_oid(t, user.part));
}

struct status *retype_validate(struct ddl *d, const Sherd__V1__TableDesc *old,
                               const struct dependency_list *users, bool is_rewritten)
{
    const Sherd__V1__TableDesc *fresh = table_now(d, old->id);
    for (int i = 0; i < users->n; i++) {
        struct object_ref user = users->v[i].dependent;
        const Sherd__V1__ConstraintDesc *k = constraint_of(d, user);
        if (k != NULL && k->ref_table_id != 0) {
            TRY(foreign_types_fit(d, table_now(d, user.id), table_now(d, k->ref_table_id), k));
        }
    }
    for (int i = 0; i < users->n; i++) {
        struct object_ref user = users->v[i].dependent;
        bool is_first = true;
        for (int k = 0; k < i; k++) {
            is_first &= !is_same_object(users->v[k].dependent, user);
        }
        if (is_first &&
            (is_rewritten || change_for(old, fresh, users, user) == COLUMN_OTHER_TYPE)) {
            TRY(validate_user(d, user));
        }
    }
    return NULL;
}
