/*
 * Indexes in the order of a language, and REINDEX.
 *
 * Such keys are ICU's, and may change with its version; each column of the index says which it was
 * made with (index_order_check()). Keys of PRIMARY KEY and UNIQUE constraints stay in the order of
 * their bytes, which finds equal values just as well: so no upgrade of ICU can hide a row, move it
 * to another bucket or break a constraint.
 */
#include "ddl/type/collations.h"

#include "analyze/collate.h"
#include "catalog/collation.h"
#include "sql/collator.h"

struct status *index_set_order(struct ddl *d, const Sherd__V1__TableDesc *t,
                               Sherd__V1__IndexDesc *ix)
{
    for (size_t i = 0; i < ix->n_columns; i++) {
        Sherd__V1__IndexColumn *key = ix->columns[i];
        const Sherd__V1__ColumnDesc *c = t->columns[key->ordinal];
        const char *locale = NULL;
        bool is_by_bytes = ix->primary || ix->constraint || ix->inverted ||
                           type_element(c->type) != 0 ||
                           strstr(key->opclass, "_pattern_ops") != NULL;
        if (!is_by_bytes) {
            TRY(collation_sorts_by(&d->x->env, d->a, c->type,
                                   key->collation != 0 ? key->collation : c->collation, &locale));
        }
        key->locale = arena_strdup(d->a, locale != NULL ? locale : "");
        key->locale_version = arena_strdup(d->a, locale != NULL ? collator_version(locale) : "");
    }
    return NULL;
}

struct status *reindex_table(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    bool is_current = true;
    for (size_t i = 0; t != NULL && i < t->n_indexes; i++) {
        is_current &= !status_consume(index_order_check(t->indexes[i]));
    }
    if (is_current) {
        return NULL;
    }
    if (!rewrite_can_move(d, t)) {
        return status_hint(
            status_new(UNSUPPORTED, "REINDEX of co-located table \"%s\" is not supported", t->name),
            "Drop its indexes on text and create them again.");
    }
    Sherd__V1__TableDesc *fresh;
    TRY(copy_table(d, t, &fresh));
    return rewrite_table(d, t, fresh, NULL, 0);
}

struct status *reindex_tables(struct ddl *d, uint32_t schema)
{
    struct table_list l = tables_of(d->catalog, d->x->env.database_id, d->a);
    uint32_t *ids = ARENA_ARRAY(d->a, uint32_t, l.n + 1);
    for (int i = 0; i < l.n; i++) { /* each rewrite brings another catalog */
        ids[i] = schema == 0 || l.v[i]->schema_id == schema ? l.v[i]->id : 0;
    }
    for (int i = 0; i < l.n; i++) {
        TRY(reindex_table(d, catalog_table_by_id(d->catalog, ids[i])));
    }
    return NULL;
}
