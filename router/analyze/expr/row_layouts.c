/* See row_layouts.h. */
#include "row_layouts.h"

#include "analyze/routine/routines.h"
#include "catalog/derived/row_values.h"
#include "literal_values.h"

struct noted_type {
    struct noted_type *next;
    const Sherd__V1__TypeDesc *type;
    size_t known; /* the number of fields at the first analysis, with the dropped ones */
    bool is_by_position;
    bool is_filled;
};

struct noted_item {
    struct noted_item *next;
    struct noted_type *noted;
    const int *vars;
    int nvars;
};

/* ---- analysis ---- */

/* Stored texts have their own record of fields (analyze/view.h). */
static struct noted_type *note_type(struct analyzer *z, type_oid type)
{
    const Sherd__V1__TypeDesc *t = row_type_in(z->env->catalog, type);
    struct row_layouts *l = literal_values_rows(z->q->literal_values);
    if (t == nullptr || l == nullptr || z->inlining != nullptr || is_stored_text(z->env)) {
        return nullptr;
    }
    for (struct noted_type *x = l->types; x != nullptr; x = x->next) {
        if (x->type == t) {
            return x;
        }
    }
    const struct noted_type *earlier = l->earlier;
    while (earlier != nullptr && earlier->type->id != t->id) {
        earlier = earlier->next;
    }
    struct noted_type *x = ARENA_NEW(z->q->arena, struct noted_type);
    *x = (struct noted_type){
        .next = l->types, .type = t, .known = earlier != nullptr ? earlier->known : t->n_fields};
    l->types = x;
    query_types(z->q, t);
    return x;
}

static int count_unknown(const struct noted_type *x)
{
    int count = 0;
    for (size_t i = x->known; i < x->type->n_fields; i++) {
        count += !x->type->fields[i]->dropped;
    }
    return count;
}

int row_layouts_note(struct analyzer *z, type_oid type, enum field_use use, int count)
{
    struct noted_type *x = note_type(z, type);
    if (x == nullptr) {
        return count;
    }
    x->is_by_position |= use == FIELDS_BY_POSITION;
    return count - count_unknown(x);
}

// NOLINTNEXTLINE(misc-no-recursion): a type cannot contain itself
void row_layouts_note_filled(struct analyzer *z, type_oid type)
{
    struct noted_type *x = note_type(z, type);
    if (x == nullptr || x->is_filled) {
        return;
    }
    x->is_filled = x->is_by_position = true;
    for (size_t i = 0; i < x->type->n_fields; i++) {
        if (!x->type->fields[i]->dropped) {
            row_layouts_note_filled(z, x->type->fields[i]->type);
        }
    }
}

void row_layouts_note_item(struct analyzer *z, struct nsitem *it)
{
    struct noted_type *x = note_type(z, it->row_type);
    if (x == nullptr) {
        return;
    }
    struct row_layouts *l = literal_values_rows(z->q->literal_values);
    struct noted_item *item = ARENA_NEW(z->a, struct noted_item);
    *item = (struct noted_item){.next = l->items, .noted = x, .vars = it->vars, .nvars = it->ncols};
    l->items = item;
    if (count_unknown(x) > 0) { /* The whole row still has them. */
        struct nsitem *whole = ARENA_NEW(z->a, struct nsitem);
        *whole = *it;
        it->present = whole;
        it->nhidden = count_unknown(x);
    }
}

void row_layouts_note_column(struct analyzer *z, int var)
{
    const struct row_layouts *l = literal_values_rows(z->q->literal_values);
    for (struct noted_item *x = l != nullptr ? l->items : nullptr; x != nullptr; x = x->next) {
        for (int i = 0; i < x->nvars && !x->noted->is_by_position; i++) {
            x->noted->is_by_position = x->vars[i] == var;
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

static bool is_live(const Sherd__V1__TypeDesc *t, size_t ordinal)
{
    return ordinal < t->n_fields && !t->fields[ordinal]->dropped;
}

static bool has_name(const Sherd__V1__TypeDesc *t, size_t ordinal, const char *name)
{
    return is_live(t, ordinal) && strcmp(t->fields[ordinal]->name, name) == 0;
}

/* Whether another field has taken the name of this one. */
static bool has_name_moved(const Sherd__V1__TypeDesc *then, const Sherd__V1__TypeDesc *now,
                           size_t ordinal)
{
    const char *name = then->fields[ordinal]->name;
    if (!is_live(then, ordinal) || has_name(now, ordinal, name)) {
        return false;
    }
    for (size_t i = 0; i < now->n_fields; i++) {
        if (has_name(now, i, name)) {
            return true;
        }
    }
    return false;
}

const Sherd__V1__TypeDesc *row_layouts_find_shifted(const struct row_layouts *l,
                                                    const struct catalog *c)
{
    for (const struct noted_type *x = first_type(l); x != nullptr; x = x->next) {
        const Sherd__V1__TypeDesc *now = catalog_type_by_id(c, x->type->id);
        for (size_t i = 0; now != nullptr && now != x->type && i < x->type->n_fields; i++) {
            if ((x->is_by_position && is_live(now, i) != is_live(x->type, i)) ||
                has_name_moved(x->type, now, i)) {
                return now;
            }
        }
    }
    return nullptr;
}

bool row_layouts_hold(const struct row_layouts *l, const struct catalog *c)
{
    for (const struct noted_type *x = first_type(l); x != nullptr; x = x->next) {
        const Sherd__V1__TypeDesc *now = catalog_type_by_id(c, x->type->id);
        if (now != nullptr && now->n_fields != x->known) {
            return false;
        }
    }
    return row_layouts_find_shifted(l, c) == nullptr;
}
