/* See rule_marks.h. */
#include "rule_marks.h"

#include "sql/collator.h"
#include "sql/search.h"
#include "sql/spatial/versions.h"

#include <stdio.h>

#define RULED(kind_, id_, name_, desc)                                                             \
    .kind = (kind_), .id = (id_), .name = (name_), .count = &(desc)->n_rules,                      \
    .rules = &(desc)->rules

struct ruled ruled_index(const Sherd__V1__IndexDesc *ix)
{
    Sherd__V1__IndexDesc *own = (Sherd__V1__IndexDesc *)(uintptr_t)ix;
    return (struct ruled){RULED(RULED_INDEX, own->oid, own->name, own), .index = own};
}

struct ruled ruled_check(const Sherd__V1__ConstraintDesc *k)
{
    Sherd__V1__ConstraintDesc *own = (Sherd__V1__ConstraintDesc *)(uintptr_t)k;
    return (struct ruled){RULED(RULED_CHECK, own->oid, own->name, own), .check = own};
}

struct ruled ruled_partition_key(const Sherd__V1__TableDesc *t)
{
    return (struct ruled){RULED(RULED_PARTITION_KEY, 0, t->name, t->partition_key)};
}

bool column_may_have_domain(const Sherd__V1__ColumnDesc *c)
{
    return c->domain != 0 || type_is_row(c->type) || type_is_row(type_element(c->type));
}

/* A partitioned table has no rows, so its columns and constraints do not count. */
static bool object_at(const Sherd__V1__TableDesc *t, size_t at, struct ruled *out)
{
    if (at < t->n_columns) {
        Sherd__V1__ColumnDesc *c = t->columns[at];
        *out = (struct ruled){RULED(RULED_COLUMN, c->ordinal, c->name, c), .column = c};
        return (c->generated_sql[0] != '\0' || column_may_have_domain(c)) && !c->dropped &&
               !c->is_virtual && t->partition_key == NULL;
    }
    at -= t->n_columns;
    if (at < t->n_indexes) {
        *out = ruled_index(t->indexes[at]);
        return true;
    }
    at -= t->n_indexes;
    if (at < t->n_constraints) {
        *out = ruled_check(t->constraints[at]);
        return out->check->check_sql[0] != '\0' && out->check->validated &&
               t->partition_key == NULL;
    }
    if (t->partition_key != NULL) {
        *out = ruled_partition_key(t);
    }
    return t->partition_key != NULL;
}

bool ruled_next(const Sherd__V1__TableDesc *t, size_t *io_position, struct ruled *out)
{
    while (t->n_indexes > 0 && *io_position <= t->n_columns + t->n_indexes + t->n_constraints) {
        if (object_at(t, (*io_position)++, out)) {
            return true;
        }
    }
    return false;
}

bool ruled_find(const Sherd__V1__TableDesc *t, enum ruled_kind kind, uint32_t id, struct ruled *out)
{
    for (size_t at = 0; t != NULL && ruled_next(t, &at, out);) {
        if (out->kind == kind && out->id == id) {
            return true;
        }
    }
    return false;
}

const char *ruled_text(struct arena *a, const Sherd__V1__TableDesc *t, struct ruled o)
{
    static const char *const nouns[] = {
        [RULED_COLUMN] = "column", [RULED_INDEX] = "index", [RULED_CHECK] = "constraint"};
    return o.kind == RULED_PARTITION_KEY
               ? arena_printf(a, "the partition key of table \"%s\"", t->name)
               : arena_printf(a, "%s \"%s\" of table \"%s\"", nouns[o.kind], o.name, t->name);
}

const char *ruled_problem(struct ruled o)
{
    return ruled_is_marked(o) && *o.count > 1 ? (*o.rules)[1] : NULL;
}

void ruled_mark(struct arena *a, struct ruled o, const char *problem)
{
    *o.rules = ARENA_ARRAY(a, char *, 2);
    *o.count = 0;
    (*o.rules)[(*o.count)++] = arena_strdup(a, RULES_MARK);
    if (problem != NULL) {
        (*o.rules)[(*o.count)++] = arena_strdup(a, problem);
    }
}

bool index_is_constraining(const Sherd__V1__IndexDesc *ix)
{
    return ix->unique || ix->primary || ix->exclude_method[0] != '\0' ||
           ix->deferral != SHERD__V1__DEFERRAL__DEFERRAL_NEVER;
}

static bool is_in_word(char c)
{
    return c == '_' || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

/* A text spells a name that contains a quote otherwise, so such a name always counts. */
static bool may_name(const char *sql, const char *name)
{
    bool may = sql[0] != '\0' && strchr(name, '"') != NULL;
    for (const char *at = sql; !may && *at != '\0' && (at = strstr(at, name)) != NULL; at++) {
        may = (at == sql || !is_in_word(at[-1])) && !is_in_word(at[strlen(name)]);
    }
    return may;
}

/* The table's name stands for the whole row. */
static bool may_read(const Sherd__V1__TableDesc *t, const char *sql, uint32_t ordinal)
{
    return may_name(sql, t->columns[ordinal]->name) || may_name(sql, t->name);
}

bool index_reads_column(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                        uint32_t ordinal)
{
    bool reads = may_read(t, ix->where_sql, ordinal);
    for (size_t i = 0; i < ix->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[ix->columns[i]->ordinal];
        reads |= c->ordinal == ordinal || (c->is_virtual && may_read(t, c->generated_sql, ordinal));
    }
    return reads;
}

bool index_keeps_expr(const Sherd__V1__TableDesc *t, uint32_t ordinal)
{
    for (size_t i = 0; t->columns[ordinal]->is_virtual && i < t->n_indexes; i++) {
        for (size_t k = 0; k < t->indexes[i]->n_columns; k++) {
            if (t->indexes[i]->columns[k]->ordinal == ordinal &&
                !index_is_abandoned(t->indexes[i])) {
                return true;
            }
        }
    }
    return false;
}

const Sherd__V1__IndexDesc *index_stand_in(const Sherd__V1__TableDesc *t,
                                           const Sherd__V1__IndexDesc *ix)
{
    const Sherd__V1__IndexDesc *found = NULL;
    for (size_t i = 1; i < t->n_indexes; i++) {
        const Sherd__V1__IndexDesc *copy = t->indexes[i];
        if (copy->replaces_oid == ix->oid && copy->state == SHERD__V1__INDEX_STATE__INDEX_PUBLIC &&
            !index_is_abandoned(copy) && (found == NULL || copy->unique)) {
            found = copy;
        }
    }
    return found;
}

const Sherd__V1__IndexDesc *index_original(const Sherd__V1__TableDesc *t,
                                           const Sherd__V1__IndexDesc *ix)
{
    for (size_t i = 1; ix->replaces_oid != 0 && i < t->n_indexes; i++) {
        if (t->indexes[i]->oid == ix->replaces_oid) {
            return t->indexes[i];
        }
    }
    return ix;
}

static struct status *other_library(const Sherd__V1__IndexDesc *ix, const char *library,
                                    const char *built_with, const char *present)
{
    return status_hint(status_sql(INVALID, "55000",
                                  "index \"%s\" was built with %s%s, but this node has %s%s",
                                  ix->name, library, built_with, library, present),
                       "It is rebuilt once all nodes have the same libraries.");
}

struct status *index_keys_check(const Sherd__V1__IndexDesc *ix)
{
    if (index_is_abandoned(ix)) {
        return status_hint(
            status_sql(INVALID, "55000", "index \"%s\" was built under other rules", ix->name),
            "It is being rebuilt. See sherd status.");
    }
    if (ix->icu_major != 0 && ix->icu_major != collator_icu_major()) {
        char built_with[16], present[16];
        (void)snprintf(built_with, sizeof(built_with), "%u", ix->icu_major);
        (void)snprintf(present, sizeof(present), "%u", collator_icu_major());
        return other_library(ix, "ICU ", built_with, present);
    }
    if (ix->stemmer[0] != '\0' && strcmp(ix->stemmer, stemmer_fingerprint()) != 0) {
        return other_library(ix, "the stemmer ", ix->stemmer, stemmer_fingerprint());
    }
    /* The field also names GEOS, which the index may not call. That is for ruled_is_stale(). */
    const char *proj = strstr(ix->spatial_libraries, "PROJ ");
    if (proj != NULL && strcmp(proj + strlen("PROJ "), spatial_proj_version()) != 0) {
        return other_library(ix, "PROJ ", proj + strlen("PROJ "), spatial_proj_version());
    }
    for (size_t i = 0; i < ix->n_columns; i++) {
        const Sherd__V1__IndexColumn *c = ix->columns[i];
        if (c->locale[0] == '\0') {
            continue;
        }
        /* The locales of a row's fields are checked at each use. */
        TRY(locale_name(c->locale)[0] != '(' ? collator_check(c->locale) : NULL);
        if (strcmp(collator_version(c->locale), c->locale_version) != 0) {
            return other_library(ix, "collation version ", c->locale_version,
                                 collator_version(c->locale));
        }
    }
    return NULL;
}
