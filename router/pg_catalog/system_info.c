/*
 * information_schema: the standard's views over the same descriptors. The catalog column of all is
 * the session's database. Everything that exists is shown to everybody: there are no privileges to
 * tell apart yet.
 */
#include "analyze/view.h"
#include "catalog/derived/identity_column.h"
#include "catalog/derived/not_null.h"
#include "ddl/access/access.h"
#include "ddl/ddl.h"
#include "ddl/table/constraints.h"
#include "print/print.h"
#include "router/trigger.h"
#include "system_internal.h"

#include "catalog/domain_not_null.h"

#include "base/check.h"
#include "ddl/extension.h"
#include "ddl/type/collations.h"
#include "sql/type_measures.h"

struct info {
    struct row_maker m;
    const char *catalog;
};

static void info_begin(struct info *i, struct exec *x, struct system_rows *rows, const char *name)
{
    rows_begin(&i->m, x, rows, "information_schema", name);
    i->catalog = "";
    struct database_list l = databases_of(i->m.c, i->m.a);
    for (int k = 0; k < l.n; k++) {
        if (l.v[k]->id == i->m.db) {
            i->catalog = l.v[k]->name;
        }
    }
}

/* Three columns that name an object: catalog, schema, name. */
static void put_object(struct info *i, uint32_t schema, const char *name)
{
    put_text(&i->m, i->catalog);
    put_text(&i->m, schema_name(i->m.c, schema));
    put_text(&i->m, name);
}

FILL(info_information_schema_catalog_name)
{
    FILL_UNUSED(f);
    struct info i;
    info_begin(&i, x, rows, "information_schema_catalog_name");
    put_text(&i.m, i.catalog);
    row_end(&i.m);
    return NULL;
}

FILL(info_character_sets)
{
    FILL_UNUSED(f);
    struct info i;
    info_begin(&i, x, rows, "character_sets");
    put_null(&i.m);
    put_null(&i.m);
    put_text(&i.m, "UTF8");
    put_text(&i.m, "UCS");
    put_text(&i.m, "UTF8");
    put_object(&i, SCHEMA_OID_PG_CATALOG, "C");
    row_end(&i.m);
    return NULL;
}

FILL(info_schemata)
{
    FILL_UNUSED(f);
    struct info i;
    info_begin(&i, x, rows, "schemata");
    struct schema_list l = schemas_of(i.m.c, i.m.db, i.m.a);
    for (int k = -2; k < l.n; k++) {
        put_text(&i.m, i.catalog);
        put_text(&i.m, k == -2 ? "pg_catalog" : k == -1 ? "information_schema" : l.v[k]->name);
        put_text(&i.m, role_name(i.m.c, k < 0 ? ROLE_FIRST : OWNER_OF(i.m.c, l.v[k])));
        put_nulls(&i.m, 4);
        row_end(&i.m);
    }
    return NULL;
}

/* ---- tables, views ---- */

/* The standard has no materialized views, and temporary tables are their session's alone. */
static bool is_listed(struct info *i, const Sherd__V1__TableDesc *t, uint32_t attnum)
{
    const Sherd__V1__SchemaDesc *in = catalog_schema_by_id(i->m.c, t->schema_id);
    bool is_anothers = in != NULL && in->temp_node != 0 && in->id != i->m.x->env.temp_schema;
    return t->materialized == 0 && !is_anothers && relation_is_listed(&i->m, t, attnum);
}

static void table_row(struct info *i, uint32_t schema, const char *name, bool is_view,
                      bool can_insert)
{
    put_object(i, schema, name);
    const Sherd__V1__SchemaDesc *in = catalog_schema_by_id(i->m.c, schema);
    put_text(&i->m, in != NULL && in->temp_node != 0 ? "LOCAL TEMPORARY"
                    : is_view                        ? "VIEW"
                                                     : "BASE TABLE");
    put_nulls(&i->m, 5);
    put_yes_no(&i->m, can_insert);
    put_yes_no(&i->m, false);
    put_null(&i->m);
    row_end(&i->m);
}

FILL(info_tables)
{
    struct info i;
    info_begin(&i, x, rows, "tables");
    for (int k = 0; system_table_listed(&x->env, k) != NULL; k++) {
        const struct system_table *t = system_table_listed(&x->env, k);
        table_row(&i, system_schema_oid(t), t->name, system_table_kind(t) == 'v',
                  system_table_kind(t) != 'v');
    }
    struct table_list l = tables_wanted(&i.m);
    for (int k = 0; k < l.n; k++) {
        if (is_listed(&i, l.v[k], 0)) {
            struct view_abilities can;
            TRY(view_abilities(f, &x->env, i.m.a, l.v[k], &can));
            table_row(&i, l.v[k]->schema_id, l.v[k]->name, table_is_view(l.v[k]), can.can_update);
        }
    }
    return NULL;
}

static bool has_instead_trigger(const Sherd__V1__TableDesc *view, uint32_t event)
{
    bool has = false;
    for (size_t i = 0; i < view->n_triggers; i++) {
        has |= (view->triggers[i]->flags & (TRIGGER_INSTEAD | event)) == (TRIGGER_INSTEAD | event);
    }
    return has;
}

FILL(info_views)
{
    struct info i;
    info_begin(&i, x, rows, "views");
    struct table_list l = tables_wanted(&i.m);
    for (int k = 0; k < l.n; k++) {
        if (!table_is_view(l.v[k])) {
            continue;
        }
        put_object(&i, l.v[k]->schema_id, l.v[k]->name);
        put_text(&i.m, print_view(&x->env, i.m.a, l.v[k], false, 0));
        struct view_abilities can;
        TRY(view_abilities(f, &x->env, i.m.a, l.v[k], &can));
        put_text(&i.m, l.v[k]->check_option == CHECK_OPTION_NONE    ? "NONE"
                       : l.v[k]->check_option == CHECK_OPTION_LOCAL ? "LOCAL"
                                                                    : "CASCADED");
        put_yes_no(&i.m, can.can_update);
        put_yes_no(&i.m, can.can_update);
        put_yes_no(&i.m, has_instead_trigger(l.v[k], TRIGGER_UPDATE));
        put_yes_no(&i.m, has_instead_trigger(l.v[k], TRIGGER_DELETE));
        put_yes_no(&i.m, has_instead_trigger(l.v[k], TRIGGER_INSERT));
        row_end(&i.m);
    }
    return NULL;
}

/* ---- columns ---- */

struct column {
    uint32_t schema;
    const char *table, *name, *default_text, *generated;
    int attnum;
    type_oid type, domain;
    int32_t typmod;
    bool is_nullable, is_updatable;
    uint32_t identity;
    const Sherd__V1__SequenceDesc *sequence;
    uint32_t collation;
};

static void put_opt(struct row_maker *m, bool has, int64_t v)
{
    if (has) {
        put_int(m, v);
    } else {
        put_null(m);
    }
}

/* numeric_precision ... interval_precision */
static void put_number_facts(struct row_maker *m, const struct type_measures *t)
{
    put_datum(m, t->precision);
    put_datum(m, t->radix);
    put_datum(m, t->scale);
    put_datum(m, t->datetime_precision);
    put_datum(m, t->interval_fields);
    put_null(m);
}

static void put_identity(struct row_maker *m, const struct column *c)
{
    const Sherd__V1__SequenceDesc *q = c->identity != 0 ? c->sequence : NULL;
    put_yes_no(m, c->identity != 0);
    put_text(m, c->identity == 1 ? "ALWAYS" : c->identity == 2 ? "BY DEFAULT" : NULL);
    if (q == NULL) {
        put_nulls(m, 4);
    } else {
        put_text(m, arena_printf(m->a, "%lld", (long long)q->start));
        put_text(m, arena_printf(m->a, "%lld", (long long)q->increment));
        put_text(m, arena_printf(m->a, "%lld", (long long)q->max));
        put_text(m, arena_printf(m->a, "%lld", (long long)q->min));
    }
    put_yes_no(m, q != NULL && q->cycle);
}

static uint32_t schema_of_type(const struct info *i, type_oid type, const char **out_name)
{
    const Sherd__V1__TypeDesc *made =
        type_is_user(type) ? catalog_type_by_id(i->m.c, type_user_id(type)) : NULL;
    *out_name = made == NULL
                    ? type_find(type)->name
                    : arena_printf(i->m.a, "%s%s", type_element(type) ? "_" : "", made->name);
    return made != NULL ? made->schema_id : member_schema(&i->m.x->env, type);
}

static void put_data_type(struct info *i, type_oid type)
{
    const char *name;
    put_text(&i->m, type_element(type) != 0 ? "ARRAY"
                    : schema_of_type(i, type, &name) != SCHEMA_OID_PG_CATALOG
                        ? "USER-DEFINED"
                        : type_find(type)->sql_name);
}

static void put_type(struct info *i, type_oid type)
{
    const char *name;
    uint32_t schema = schema_of_type(i, type, &name);
    put_object(i, schema, name);
}

static void column_row(struct info *i, const struct column *c)
{
    struct row_maker *m = &i->m;
    bool is_array = type_element(c->domain) != 0; /* of a domain: no domain itself */
    const Sherd__V1__TypeDesc *domain =
        c->domain != 0 && !is_array ? catalog_type_by_id(m->c, type_user_id(c->domain)) : NULL;
    put_object(i, c->schema, c->table);
    put_text(m, c->name);
    put_int(m, c->attnum);
    put_text(m, c->default_text);
    put_yes_no(m, c->is_nullable && (domain == NULL || !domain->not_null));
    put_data_type(i, c->type);
    struct type_measures measures = type_measures(m->a, c->type, c->typmod);
    put_datum(m, measures.characters);
    put_datum(m, measures.octets);
    put_number_facts(m, &measures);
    put_nulls(m, 3); /* character set */
    put_collation_name(m, c->collation != 0 ? c->collation : type_collation(c->type));
    if (domain != NULL) {
        put_object(i, domain->schema_id, domain->name);
    } else {
        put_nulls(m, 3);
    }
    put_type(i, is_array ? c->domain : c->type);
    put_nulls(m, 3); /* scope */
    put_null(m);
    put_text(m, arena_printf(m->a, "%d", c->attnum));
    put_yes_no(m, false);
    put_identity(m, c);
    put_text(m, c->generated != NULL ? "ALWAYS" : "NEVER");
    put_text(m, c->generated);
    put_yes_no(m, c->is_updatable);
    row_end(m);
}

FILL(info_columns)
{
    struct info i;
    info_begin(&i, x, rows, "columns");
    for (int k = 0; system_table_listed(&x->env, k) != NULL; k++) {
        const struct system_table *t = system_table_listed(&x->env, k);
        int ncols = is_wanted(&i.m, t->oid, t->name) ? t->ncols : 0;
        for (int n = 0; n < ncols; n++) {
            struct column c = {.schema = system_schema_oid(t),
                               .table = t->name,
                               .name = t->cols[n].name,
                               .attnum = n + 1,
                               .type = t->cols[n].type,
                               .typmod = -1,
                               .is_nullable = true};
            column_row(&i, &c);
        }
    }
    struct table_list l = tables_wanted(&i.m);
    for (int k = 0; k < l.n; k++) {
        const Sherd__V1__TableDesc *t = l.v[k];
        struct view_abilities can;
        TRY(view_abilities(f, &x->env, i.m.a, l.v[k], &can));
        for (size_t n = 0; n < t->n_columns; n++) {
            const Sherd__V1__ColumnDesc *d = t->columns[n];
            if (!column_is_visible(t, d) || !is_listed(&i, t, d->attnum)) {
                continue;
            }
            bool is_generated = d->generated_sql != NULL && d->generated_sql[0] != '\0';
            struct column c = {
                .schema = t->schema_id,
                .table = t->name,
                .name = d->name,
                .default_text = is_generated ? NULL : default_text(&x->env, i.m.a, t, d, false),
                .generated = is_generated ? default_text(&x->env, i.m.a, t, d, false) : NULL,
                .attnum = (int)d->attnum,
                .type = d->type,
                .domain = d->domain,
                .collation = d->collation,
                .typmod = d->typmod,
                .is_nullable = !not_null_is_flagged(&x->env, d),
                .is_updatable = !table_is_view(t) || can.columns[n],
                .identity = identity_column(&x->env, t, d)->identity,
                .sequence = catalog_sequence_by_id(i.m.c, d->sequence_id)};
            column_row(&i, &c);
        }
    }
    return NULL;
}

/* ---- domains ---- */

static bool see_domain(void *ctx, const Sherd__V1__TypeDesc *t)
{
    struct info *i = ctx;
    struct row_maker *m = &i->m;
    if (t->database_id != m->db || t->kind != SHERD__V1__TYPE_KIND__TYPE_KIND_DOMAIN) {
        return true;
    }
    put_object(i, t->schema_id, t->name);
    put_data_type(i, t->base_type);
    struct type_measures measures = type_measures(m->a, t->base_type, t->typmod);
    put_datum(m, measures.characters);
    put_datum(m, measures.octets);
    put_nulls(m, 3);
    put_collation_name(m, t->collation);
    put_number_facts(m, &measures);
    put_text(m, t->has_default
                    ? print_expr(&m->x->env, m->a, NULL, t->default_sql,
                                 (struct print_form){.type = t->base_type, .typmod = t->typmod})
                    : NULL);
    put_type(i, t->base_type);
    put_nulls(m, 4);
    put_text(m, "1");
    row_end(m);
    return true;
}

FILL(info_domains)
{
    FILL_UNUSED(f);
    struct info i;
    info_begin(&i, x, rows, "domains");
    catalog_each_type(i.m.c, see_domain, &i);
    return NULL;
}

static bool see_domain_checks(void *ctx, const Sherd__V1__TypeDesc *t)
{
    struct info *i = ctx;
    const char *not_null = domain_not_null_name(&i->m.x->env, i->m.a, t);
    for (size_t k = 0; t->database_id == i->m.db && k < t->n_checks + (not_null != NULL); k++) {
        put_object(i, t->schema_id, k < t->n_checks ? t->checks[k]->name : not_null);
        put_object(i, t->schema_id, t->name);
        put_yes_no(&i->m, false);
        put_yes_no(&i->m, false);
        row_end(&i->m);
    }
    return true;
}

FILL(info_domain_constraints)
{
    FILL_UNUSED(f);
    struct info i;
    info_begin(&i, x, rows, "domain_constraints");
    catalog_each_type(i.m.c, see_domain_checks, &i);
    return NULL;
}

/* ---- constraints ---- */

static bool is_key_constraint(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix)
{
    return index_is_visible(t, ix) && index_is_unique(ix) && (ix->primary || ix->constraint);
}

static void constraint_row(struct info *i, const Sherd__V1__TableDesc *t, const char *name,
                           const char *type, Sherd__V1__Deferral deferral, bool is_enforced,
                           const char *nulls_distinct)
{
    put_object(i, t->schema_id, name);
    put_object(i, t->schema_id, t->name);
    put_text(&i->m, type);
    put_yes_no(&i->m, deferral != SHERD__V1__DEFERRAL__DEFERRAL_NEVER);
    put_yes_no(&i->m, deferral == SHERD__V1__DEFERRAL__DEFERRAL_DEFERRED);
    put_yes_no(&i->m, is_enforced);
    put_text(&i->m, nulls_distinct);
    row_end(&i->m);
}

/* NOT NULL counts as a check. Before 18, its name is made of numbers. */
static void not_null_rows(struct info *i, const Sherd__V1__TableDesc *t)
{
    const char **names = not_null_names(i->m.a, t);
    for (size_t n = 0; n < t->n_columns; n++) {
        const Sherd__V1__ColumnDesc *c = t->columns[n];
        if (names[n] != NULL) {
            constraint_row(
                i, t,
                not_null_is_listed(&i->m.x->env, c)
                    ? names[n]
                    : arena_printf(i->m.a, "%u_%u_%u_not_null", t->schema_id, t->id, c->attnum),
                "CHECK", SHERD__V1__DEFERRAL__DEFERRAL_NEVER, true, NULL);
        }
    }
}

/* The catalog does not know those names. */
static bool may_want_not_null(const struct system_wanted *w)
{
    for (int n = 0; w != NULL && w->key == SYSTEM_KEY_NAME && n < w->n; n++) {
        if (w->is_prefix || not_null_may_derive(datum_slice(&w->values[n]))) {
            return true;
        }
    }
    return false;
}

FILL(info_table_constraints)
{
    FILL_UNUSED(f);
    struct info i;
    info_begin(&i, x, rows, "table_constraints");
    x->wanted = may_want_not_null(x->wanted) ? NULL : x->wanted;
    struct table_list l = tables_wanted(&i.m);
    for (int k = 0; k < l.n; k++) {
        const Sherd__V1__TableDesc *t = l.v[k];
        for (size_t n = 0; n < t->n_indexes; n++) {
            const Sherd__V1__IndexDesc *ix = t->indexes[n];
            if (is_key_constraint(t, ix)) {
                constraint_row(&i, t, ix->name, index_is_primary(ix) ? "PRIMARY KEY" : "UNIQUE",
                               ix->deferral, true,
                               index_is_primary(ix)     ? NULL
                               : ix->nulls_not_distinct ? "NO"
                                                        : "YES");
            }
        }
        for (size_t n = 0; n < t->n_constraints; n++) {
            bool is_check = t->constraints[n]->kind == SHERD__V1__CONSTRAINT_KIND__CONSTRAINT_CHECK;
            constraint_row(&i, t, t->constraints[n]->name, is_check ? "CHECK" : "FOREIGN KEY",
                           t->constraints[n]->deferral, !t->constraints[n]->not_enforced, NULL);
        }
        not_null_rows(&i, t);
    }
    return NULL;
}

static void key_column_row(struct info *i, const Sherd__V1__TableDesc *t, const char *constraint,
                           uint32_t ordinal, int position, int unique_position)
{
    put_object(i, t->schema_id, constraint);
    put_object(i, t->schema_id, t->name);
    put_text(&i->m, t->columns[ordinal]->name);
    put_int(&i->m, position);
    put_opt(&i->m, unique_position > 0, unique_position);
    row_end(&i->m);
}

static const Sherd__V1__IndexDesc *referenced_index(const Sherd__V1__TableDesc *ref,
                                                    const Sherd__V1__ConstraintDesc *k)
{
    return ref != NULL ? table_index(ref, k->ref_index_id) : NULL;
}

FILL(info_key_column_usage)
{
    FILL_UNUSED(f);
    struct info i;
    info_begin(&i, x, rows, "key_column_usage");
    struct table_list l = tables_wanted(&i.m);
    for (int k = 0; k < l.n; k++) {
        const Sherd__V1__TableDesc *t = l.v[k];
        for (size_t n = 0; n < t->n_indexes; n++) {
            const Sherd__V1__IndexDesc *ix = t->indexes[n];
            for (size_t c = 0; is_key_constraint(t, ix) && c < ix->n_columns; c++) {
                key_column_row(&i, t, ix->name, ix->columns[c]->ordinal, (int)c + 1, 0);
            }
        }
        for (size_t n = 0; n < t->n_constraints; n++) {
            const Sherd__V1__ConstraintDesc *d = t->constraints[n];
            if (d->kind != SHERD__V1__CONSTRAINT_KIND__CONSTRAINT_FOREIGN_KEY) {
                continue;
            }
            const Sherd__V1__IndexDesc *ix =
                referenced_index(catalog_table_by_id(i.m.c, d->ref_table_id), d);
            for (size_t c = 0; c < d->n_ordinals; c++) {
                int at = 0;
                for (size_t r = 0; ix != NULL && r < ix->n_columns; r++) {
                    at = ix->columns[r]->ordinal == d->ref_ordinals[c] ? (int)r + 1 : at;
                }
                key_column_row(&i, t, d->name, d->ordinals[c], (int)c + 1, at);
            }
        }
    }
    return NULL;
}

FILL(info_sequences)
{
    FILL_UNUSED(f);
    struct info i;
    info_begin(&i, x, rows, "sequences");
    struct sequence_list l = sequences_of(i.m.c, i.m.db, i.m.a);
    for (int k = 0; k < l.n; k++) {
        const Sherd__V1__SequenceDesc *q = l.v[k];
        const Sherd__V1__TableDesc *owner =
            q->owner_table != 0 ? catalog_table_by_id(i.m.c, q->owner_table) : NULL;
        if (sequence_is_identity_of(q, owner)) {
            continue; /* part of the column */
        }
        put_object(&i, q->schema_id, q->name);
        put_text(&i.m, type_find(q->type) != NULL ? type_find(q->type)->sql_name : "bigint");
        put_int(&i.m, q->type == TYPE_INT2 ? 16 : q->type == TYPE_INT4 ? 32 : 64);
        put_int(&i.m, 2);
        put_int(&i.m, 0);
        put_text(&i.m, arena_printf(i.m.a, "%lld", (long long)q->start));
        put_text(&i.m, arena_printf(i.m.a, "%lld", (long long)q->min));
        put_text(&i.m, arena_printf(i.m.a, "%lld", (long long)q->max));
        put_text(&i.m, arena_printf(i.m.a, "%lld", (long long)q->increment));
        put_yes_no(&i.m, q->cycle);
        row_end(&i.m);
    }
    return NULL;
}
