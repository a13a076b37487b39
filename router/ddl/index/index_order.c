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
#include "sql/search.h"

/* What the expressions and the predicate of an index call. */
struct index_calls {
    bool icu, stemmer, legacy_text;
};

static void note_call(struct expr **node, void *ctx)
{
    struct index_calls *calls = ctx;
    const struct func_def *f = (*node)->func;
    if (f == NULL) {
        return;
    }
    if (func_is_collated(f)) {
        const struct expr *locale = (*node)->args[(*node)->nargs - 1];
        calls->icu |= locale->kind != EXPR_CONST || locale->value.is_null ||
                      !slice_eq(datum_slice(&locale->value), slice_str("C"));
    }
    calls->stemmer |= func_uses_stemmer(f);
    calls->legacy_text |= f->is_legacy_text;
}

static struct status *index_calls(struct ddl *d, const Sherd__V1__TableDesc *t,
                                  const Sherd__V1__IndexDesc *ix, struct index_calls *out)
{
    *out = (struct index_calls){0};
    for (size_t i = 0; i <= ix->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c =
            i < ix->n_columns ? t->columns[ix->columns[i]->ordinal] : NULL;
        const char *sql = c == NULL ? ix->where_sql : c->is_virtual ? c->generated_sql : "";
        if (sql[0] != '\0') {
            struct expr *e;
            TRY(analyze_table_expr(d->f, &d->x->env, t, sql, d->a, &e));
            expr_walk(&e, note_call, out);
        }
    }
    return NULL;
}

struct status *index_set_order(struct ddl *d, const Sherd__V1__TableDesc *t,
                               Sherd__V1__IndexDesc *ix)
{
    struct index_calls calls;
    TRY(index_calls(d, t, ix, &calls));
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
        calls.icu |= locale != NULL;
    }
    ix->icu_major = calls.icu ? collator_icu_major() : 0;
    ix->stemmer = arena_strdup(d->a, calls.stemmer ? stemmer_fingerprint() : "");
    return NULL;
}

struct status *index_has_old_text_rules(struct ddl *d, const Sherd__V1__TableDesc *t,
                                        const Sherd__V1__IndexDesc *ix, bool *out)
{
    struct index_calls calls;
    TRY(index_calls(d, t, ix, &calls));
    *out = calls.legacy_text && !d->x->env.is_legacy_text;
    return NULL;
}

void indexes_renew_text_rules(const struct ddl *d, Sherd__V1__TableDesc *t)
{
    for (size_t i = 0; i < t->n_columns; i++) {
        t->columns[i]->unicode_text |= t->columns[i]->is_virtual && !d->x->env.is_legacy_text;
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        t->indexes[i]->unicode_text |= !d->x->env.is_legacy_text;
    }
}

struct status *reindex_table(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    bool is_current = true;
    for (size_t i = 0; t != NULL && i < t->n_indexes; i++) {
        bool is_old;
        TRY(index_has_old_text_rules(d, t, t->indexes[i], &is_old));
        is_current &= !is_old && !status_consume(index_order_check(t->indexes[i]));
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
    indexes_renew_text_rules(d, fresh);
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
