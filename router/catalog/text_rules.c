/* See text_rules.h. */
#include "text_rules.h"

#include "objects.h"

#include "base/scoped.h"
#include "sql/expr.h"

bool database_has_ascii_search(const Sherd__V1__DatabaseDesc *db)
{
    return db != NULL && db->locales != NULL && db->locales->has_ascii_search;
}

const struct func_def *func_with_search_rules(const struct plan_env *env, const struct func_def *f)
{
    bool is_ascii =
        env->catalog != NULL &&
        database_has_ascii_search(catalog_database_by_id(env->catalog, env->database_id));
    return is_ascii ? func_with_ascii_search(f) : f;
}

struct status *search_rules_dump_warning(const struct catalog *c, uint32_t database)
{
    SCOPED_ARENA(a);
    const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(c, database);
    const char *ctype = db != NULL && db->locales != NULL ? db->locales->lc_ctype : "";
    if (database_has_ascii_search(db) || (strcmp(ctype, "C") != 0 && strcmp(ctype, "POSIX") != 0)) {
        return NULL;
    }
    struct table_list tables = tables_of(c, database, a);
    for (int i = 0; i < tables.n; i++) {
        const Sherd__V1__TableDesc *t = tables.v[i];
        for (size_t k = 0; k < t->n_columns && !table_has_view(t); k++) {
            const Sherd__V1__ColumnDesc *column = t->columns[k];
            if (column->type != TYPE_TSVECTOR || !column_is_visible(t, column) ||
                column->generated_sql[0] != '\0') {
                continue;
            }
            struct status *st = status_sql(
                INVALID, "01000", "a dump does not record the text search rules of database \"%s\"",
                db->name);
            st = status_detail(st,
                               "It follows Unicode, and a new database with the locale %s does "
                               "not. Searches there can miss rows, as in column \"%s\" of table "
                               "\"%s\".",
                               ctype, column->name, t->name);
            return status_hint(st, "Restore it into a database with LC_CTYPE 'C.UTF-8', or compute "
                                   "the tsvector columns again after the restore.");
        }
    }
    return NULL;
}
