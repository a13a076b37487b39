/* See reference_changes.h. */
#include "reference_changes.h"

#include "analyze/routine/index_code.h"
#include "base/scoped.h"
#include "catalog/objects.h"
#include "metadata/special_tables.h"
#include "plan/pnode.h"

bool reference_may_be_stored(const Sherd__V1__TableDesc *t)
{
    bool may = t->index_code != NULL;
    for (size_t i = 0; i < t->n_indexes; i++) {
        may |= t->indexes[i]->spatial_libraries[0] != '\0';
    }
    for (size_t i = 0; i < t->n_columns; i++) {
        const char *sql = t->columns[i]->is_virtual ? "" : t->columns[i]->generated_sql;
        may |= text_calls_routine(sql) || strcasestr(sql, "st_transform") != NULL;
    }
    return may;
}

struct status *reference_change_warning(const struct catalog *c,
                                        const Sherd__V1__TableDesc *changed)
{
    if (strcmp(changed->name, REFERENCE_TABLE) != 0 || /* Every UPDATE comes here. */
        (catalog_table_traits(c, changed) & TRAIT_READ_BY_INDEXES) == 0) {
        return NULL;
    }
    SCOPED_ARENA(a);
    struct table_list tables = tables_of(c, changed->database_id, a);
    for (int i = 0; i < tables.n; i++) {
        if (reference_may_be_stored(tables.v[i])) {
            return status_hint(
                status_sql(
                    INVALID, "01000",
                    "indexes and generated columns do not follow a change of " REFERENCE_TABLE),
                "Rebuild those that have used a changed row, perhaps in table \"%s\".",
                tables.v[i]->name);
        }
    }
    return NULL;
}

struct status *reference_plan_warning(const struct catalog *c, const struct plan *p)
{
    struct status *warning = NULL;
    for (int i = 0; i <= p->nparts && warning == NULL; i++) {
        const struct plan_write *w = i < p->nparts ? p->parts[i] : p->write;
        if (w != NULL && (w->dml->tag != PLAN_INSERT || w->dml->conflict == CONFLICT_UPDATE)) {
            warning = reference_change_warning(c, w->dml->table);
        }
    }
    return warning == NULL && p->inner != NULL ? reference_plan_warning(c, p->inner) : warning;
}
