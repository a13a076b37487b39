/* See formats.h. */
#include "formats.h"

#include "analyze/expr/literal_values.h"
#include "base/scoped.h"
#include "base/zone.h"
#include "catalog/definition.h"
#include "catalog/derived/row_values.h"
#include "catalog/routine_uses.h"
#include "catalog/row_ttl.h"
#include "metadata/rule_set.h"
#include "pnode.h"

#include <xxhash.h>

/* Of the copy's pointers, only the zone stays valid. */
static struct type_io with_own_zone(struct arena *a, struct type_io io)
{
    if (io.zone != nullptr) {
        struct zone *zone = ARENA_NEW(a, struct zone);
        *zone = *io.zone;
        io.zone = zone;
    }
    return io;
}

void formats_begin(struct plan *p, struct kept_formats kept, struct type_io *io)
{
    p->q->literal_values = literal_values_create(p->arena, kept.literals);
    p->fold_io = with_own_zone(p->arena, kept.folds != nullptr ? *kept.folds : *io);
    io->float_cut = p->fold_io.float_cut;
    io->is_bytea_escaped = p->fold_io.is_bytea_escaped;
    io->quotes_all = p->fold_io.quotes_all;
    if (p->routines->body_io != nullptr) {
        p->routines->body_io = &p->fold_io;
    }
}

struct status *formats_check_rows(const struct plan_env *env)
{
    const Sherd__V1__TypeDesc *type =
        row_layouts_find_shifted(literal_values_rows(env->kept.literals), env->catalog);
    if (type == nullptr) {
        return nullptr;
    }
    /* Drivers and pools prepare anew when they see this routine. */
    return status_routine(
        status_hint(status_new(UNSUPPORTED, "cached plan must not change the fields of type %s",
                               type->name),
                    "Prepare the statement again."),
        "RevalidateCachedQuery");
}

/* The constants of an EXPLAIN are in the plan that it explains. */
static const struct plan *with_constants(const struct plan *p)
{
    return p->inner != nullptr ? p->inner : p;
}

static const char *zone_name(const struct type_io *io)
{
    return io->zone != nullptr ? io->zone->name : "";
}

static bool reads_times_alike(const struct plan *p, const struct type_io *then,
                              const struct type_io *io)
{
    return then->date_order == io->date_order && then->interval_style == io->interval_style &&
           strcmp(zone_name(then), zone_name(io)) == 0 &&
           (then->now_us == io->now_us || !p->reads_clock);
}

const struct literal_values *formats_literals(const struct plan *p)
{
    const struct literal_values *v = with_constants(p)->q->literal_values;
    return literal_values_are_empty(v) ? nullptr : v;
}

bool formats_fold_alike(const struct plan *p, const struct type_io *io)
{
    p = with_constants(p);
    const struct type_io *then = &p->fold_io;
    return then->float_cut == io->float_cut && then->is_bytea_escaped == io->is_bytea_escaped &&
           then->quotes_all == io->quotes_all &&
           (!p->routines->has_inlined_literals || reads_times_alike(p, then, io));
}

struct kept_formats formats_to_keep(const struct plan *p, const struct type_io *io,
                                    bool keeps_folds)
{
    p = with_constants(p);
    return (struct kept_formats){.literals = formats_literals(p),
                                 .folds = !keeps_folds || formats_fold_alike(p, io) ? nullptr
                                                                                    : &p->fold_io};
}

static bool has_row_security(const struct plan *p)
{
    bool has = false;
    for (int i = 0; i < p->q->ndeps; i++) {
        has |= p->q->deps[i]->row_security;
    }
    return has;
}

static struct status *blank_literals(void *ctx, const struct definition *def)
{
    (void)ctx;
    char *to = strchr(*def->sql, '\'');
    bool is_inside = false;
    for (const char *from = to; from != nullptr && *from != '\0'; from++) {
        is_inside ^= *from == '\'';
        if (!is_inside && *from != '\'') {
            *to++ = *from;
        }
    }
    if (to != nullptr) {
        *to = '\0';
    }
    return nullptr;
}

/* A table also gets a new version when only a type of its columns changes. RENAME VALUE then rewrites the
 * literals in its definitions. PostgreSQL counts neither as a change of the table. */
static uint64_t hash_definition(const Sherd__V1__TableDesc *table)
{
    SCOPED_ARENA(a);
    Sherd__V1__TableDesc *t = nullptr;
    arena_set_account(a, nullptr);
    if (table == nullptr || status_consume(pb_copy(table, a, (void **)&t)) ||
        status_consume(definitions_each(&t->base, blank_literals, nullptr)) ||
        status_consume(row_ttl_visit(&t->base, a, blank_literals, nullptr))) {
        return 0;
    }
    t->version = t->changed_at = t->readable_since = t->form_stamp = 0;
    t->changing_job = t->readable_job = 0;
    t->index_code = nullptr;
    for (size_t i = 0; i < t->n_indexes; i++) {
        t->indexes[i]->usable_from = 0;
    }
    struct slice bytes = pb_pack_in(t, a);
    return XXH3_64bits(bytes.data, bytes.len);
}

static bool stores_rows(const struct catalog *c, const Sherd__V1__TableDesc *t)
{
    bool stores = false;
    for (size_t i = 0; i < t->n_columns; i++) {
        stores |= row_type_in(c, t->columns[i]->type) != nullptr;
    }
    return stores;
}

static bool has_same_columns(const Sherd__V1__TableDesc *then, const Sherd__V1__TableDesc *now)
{
    bool is_same = now != nullptr && now->n_columns == then->n_columns;
    for (size_t i = 0; is_same && i < then->n_columns; i++) {
        const Sherd__V1__ColumnDesc *was = then->columns[i];
        const Sherd__V1__ColumnDesc *is = now->columns[i];
        is_same = was->dropped == is->dropped && was->type == is->type &&
                  strcmp(was->name, is->name) == 0;
    }
    return is_same;
}

/* The drop of a field rewrites the tables that store it, which is no change in PostgreSQL. So once a type
 * has shifted, only their columns count. */
static bool has_changed_table(const struct plan *p, const struct catalog *c)
{
    const struct row_layouts *rows = literal_values_rows(p->q->literal_values);
    bool has_shifted = row_layouts_find_shifted(rows, c) != nullptr;
    bool has = false;
    for (const struct named_table *x = rows->tables; x != nullptr && !has; x = x->next) {
        const Sherd__V1__TableDesc *now = catalog_table_by_id(c, x->table->id);
        has = has_shifted && stores_rows(p->catalog, x->table)
                  ? !has_same_columns(x->table, now)
                  : hash_definition(catalog_table_by_id(p->catalog, x->table->id)) !=
                        hash_definition(now);
    }
    return has;
}

bool formats_have_expired(const struct plan *p, const struct plan_env *env)
{
    p = with_constants(p);
    bool is_same_role = authority_key(p->q->by) == authority_key(env->authority) &&
                        p->q->refuses_policies == env->refuses_policies;
    return !plan_has_path(p, env->search_path, env->search_path_count) ||
           (!is_same_role && has_row_security(p)) ||
           catalog_zones(env->catalog) != catalog_zones(p->catalog) ||
           (!plan_is_same(p, env->catalog) && has_changed_table(p, env->catalog));
}
