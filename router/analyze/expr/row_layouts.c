/* See row_layouts.h. */
#include "row_layouts.h"

#include "analyze/routine/routines.h"
#include "catalog/derived/row_values.h"
#include "literal_values.h"

struct noted_type {
    struct noted_type *next;
    const Sherd__V1__TypeDesc *type;
    bool is_filled;
};

struct noted_item {
    struct noted_item *next;
    type_oid row_type;
    const int *vars;
    int nvars;
};

/* ---- analysis ---- */

/* Stored texts have their own record of fields (analyze/view.h). */
static struct row_layouts *own_layouts(const struct analyzer *z)
{
    return z->inlining == nullptr && !is_stored_text(z->env)
               ? literal_values_rows(z->q->literal_values)
               : nullptr;
}

static struct noted_type *note_type(struct analyzer *z, type_oid type)
{
    const Sherd__V1__TypeDesc *t = row_type_in(z->env->catalog, type);
    struct row_layouts *l = own_layouts(z);
    if (t == nullptr || l == nullptr) {
        return nullptr;
    }
    for (struct noted_type *x = l->types; x != nullptr; x = x->next) {
        if (x->type == t) {
            return x;
        }
    }
    struct noted_type *x = ARENA_NEW(z->q->arena, struct noted_type);
    *x = (struct noted_type){.next = l->types, .type = t};
    l->types = x;
    query_types(z->q, t);
    return x;
}

void row_layouts_note(struct analyzer *z, type_oid type)
{
    (void)note_type(z, type);
}

// NOLINTNEXTLINE(misc-no-recursion): a type cannot contain itself
void row_layouts_note_filled(struct analyzer *z, type_oid type)
{
    struct noted_type *x = note_type(z, type);
    if (x == nullptr || x->is_filled) {
        return;
    }
    x->is_filled = true;
    for (size_t i = 0; i < x->type->n_fields; i++) {
        if (!x->type->fields[i]->dropped) {
            row_layouts_note_filled(z, x->type->fields[i]->type);
        }
    }
}

void row_layouts_note_item(struct analyzer *z, const struct nsitem *it)
{
    struct row_layouts *l = own_layouts(z);
    if (l != nullptr && it->row_type != 0) {
        struct noted_item *item = ARENA_NEW(z->a, struct noted_item);
        *item = (struct noted_item){
            .next = l->items, .row_type = it->row_type, .vars = it->vars, .nvars = it->ncols};
        l->items = item;
    }
}

void row_layouts_note_column(struct analyzer *z, int var)
{
    const struct row_layouts *l = own_layouts(z);
    for (const struct noted_item *x = l != nullptr ? l->items : nullptr; x != nullptr;
         x = x->next) {
        for (int i = 0; i < x->nvars; i++) {
            if (x->vars[i] == var) {
                row_layouts_note(z, x->row_type);
            }
        }
    }
}

static bool names_table(const struct row_layouts *l, uint32_t id)
{
    const struct named_table *x = l->tables;
    while (x != nullptr && x->table->id != id) {
        x = x->next;
    }
    return x != nullptr;
}

void row_layouts_note_table(struct analyzer *z, const Sherd__V1__TableDesc *t)
{
    struct row_layouts *l = literal_values_rows(z->q->literal_values);
    if (t != nullptr && l != nullptr && z->inlining == nullptr && !names_table(l, t->id)) {
        struct named_table *x = ARENA_NEW(z->q->arena, struct named_table);
        *x = (struct named_table){.next = l->tables, .table = t};
        l->tables = x;
    }
}

/* ---- later catalogs ---- */

static const struct noted_type *first_type(const struct row_layouts *l)
{
    return l != nullptr ? l->types : nullptr;
}

/* The row type of a named table changes only with the table, which ends the notes. */
bool row_layouts_matter(const struct row_layouts *l)
{
    const struct noted_type *x = first_type(l);
    while (x != nullptr && names_table(l, x->type->id)) {
        x = x->next;
    }
    return x != nullptr;
}

const Sherd__V1__TypeDesc *row_layouts_find_shifted(const struct row_layouts *l,
                                                    const struct catalog *c)
{
    for (const struct noted_type *x = first_type(l); x != nullptr; x = x->next) {
        const Sherd__V1__TypeDesc *now = catalog_type_by_id(c, x->type->id);
        for (size_t i = 0; now != nullptr && i < now->n_fields && i < x->type->n_fields; i++) {
            if (now->fields[i]->dropped != x->type->fields[i]->dropped) {
                return now;
            }
        }
    }
    return nullptr;
}
