/* See generated_names.h, and ddl.h for choose_name(). */
#include "generated_names.h"

#include "catalog/mentions.h"
#include "exec/exec.h"

enum { NAME_BYTES_MAX = 63 };

/* Where a name must be free. */
struct name_space {
    uint32_t schema;
    bool has_relations, has_constraints;
    /* One of these is the statement's own version of the constraint's owner. */
    const Sherd__V1__TableDesc *table;
    const Sherd__V1__TypeDesc *domain;
};

bool table_has_constraint(const Sherd__V1__TableDesc *t, const char *name,
                          const Sherd__V1__ConstraintDesc *except)
{
    bool has = false;
    for (size_t i = 0; i < t->n_constraints; i++) {
        has |= t->constraints[i] != except && strcmp(t->constraints[i]->name, name) == 0;
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        has |= t->indexes[i]->constraint && strcmp(t->indexes[i]->name, name) == 0;
    }
    return has;
}

static bool is_taken_in_table(const Sherd__V1__TableDesc *t, const char *name)
{
    bool is = table_has_constraint(t, name, NULL);
    for (size_t i = 0; i < t->n_triggers; i++) {
        is |= t->triggers[i]->constraint_oid != 0 && strcmp(t->triggers[i]->name, name) == 0;
    }
    return is;
}

static bool is_taken_in_domain(const Sherd__V1__TypeDesc *t, const char *name)
{
    bool is = false;
    for (size_t i = 0; i < t->n_checks; i++) {
        is |= strcmp(t->checks[i]->name, name) == 0;
    }
    return is;
}

static bool is_constraint(struct ddl *d, const struct name_space *s, const char *name)
{
    uint32_t own = s->table != NULL ? s->table->id : s->domain->id;
    bool is =
        s->table != NULL ? is_taken_in_table(s->table, name) : is_taken_in_domain(s->domain, name);
    struct mentioners all = objects_named(d->catalog, d->a, name);
    for (int i = 0; i < all.n; i++) {
        const Sherd__V1__TableDesc *table = hit_table(&all.v[i]);
        const Sherd__V1__TypeDesc *type = hit_type(&all.v[i]);
        is |= table != NULL && table->id != own && table->schema_id == s->schema &&
              is_taken_in_table(table, name);
        is |= type != NULL && type->id != own && type->schema_id == s->schema &&
              is_taken_in_domain(type, name);
    }
    return is;
}

static bool is_relation(struct ddl *d, uint32_t schema, const char *name)
{
    struct slice key = key_rel_name(d, d->x->env.database_id, schema, name);
    return relation_exists(d, schema, name) ||
           (d->change.txn.n_puts > 0 && key_set_find(d->put_keys, key) != NULL);
}

/* If the name is too long, the longer of the first two parts is cut, between characters. */
static char *joined(struct arena *a, const char *owner, const char *columns, const char *label)
{
    size_t first = strlen(owner), second = strlen(columns);
    size_t fixed = strlen(label) + 1 + (second > 0);
    while (first + second + fixed > NAME_BYTES_MAX) {
        *(first > second ? &first : &second) -= 1;
    }
    return arena_printf(a, "%.*s%s%.*s_%s", (int)type_text_prefix(slice_make(owner, first)), owner,
                        second > 0 ? "_" : "", (int)type_text_prefix(slice_make(columns, second)),
                        columns, label);
}

static char *first_free(struct ddl *d, const struct name_space *s, const char *owner,
                        const char *columns, const char *label)
{
    for (int n = 0;; n++) {
        char *name = joined(d->a, owner, columns != NULL ? columns : "",
                            n > 0 ? arena_printf(d->a, "%s%d", label, n) : label);
        if (!(s->has_relations && is_relation(d, s->schema, name)) &&
            !(s->has_constraints && is_constraint(d, s, name))) {
            return name;
        }
    }
}

char *choose_name(struct ddl *d, uint32_t schema, const char *table, const char *column,
                  const char *label)
{
    struct name_space s = {.schema = schema, .has_relations = true};
    return first_free(d, &s, table, column, label);
}

char *choose_index_name(struct ddl *d, const Sherd__V1__TableDesc *t,
                        const Sherd__V1__IndexDesc *ix, const char *columns, const char *label)
{
    struct name_space s = {.schema = t->schema_id,
                           .has_relations = true,
                           .has_constraints = ix->constraint,
                           .table = t};
    return first_free(d, &s, t->name, columns, label);
}

char *choose_constraint_name(struct ddl *d, const Sherd__V1__TableDesc *t, const char *columns,
                             const char *label)
{
    struct name_space s = {.schema = t->schema_id, .has_constraints = true, .table = t};
    return first_free(d, &s, t->name, columns, label);
}

char *choose_domain_check_name(struct ddl *d, const Sherd__V1__TypeDesc *t)
{
    struct name_space s = {.schema = t->schema_id, .has_constraints = true, .domain = t};
    return first_free(d, &s, t->name, NULL, "check");
}
