/*
 * Indexes in the order of a language.
 *
 * Such keys are ICU's, and may change with its version; each column of the index says which it was
 * made with (index_keys_check()). Keys of PRIMARY KEY and UNIQUE constraints stay in the order of
 * their bytes, which finds equal values just as well: so no upgrade of ICU can hide a row, move it
 * to another bucket or break a constraint. Only under a nondeterministic collation, where bytes do
 * not find equal values, do these keys depend on ICU too.
 */
#include "ddl/type/collations.h"

#include "analyze/expr/collate.h"
#include "analyze/expr/row_collation.h"
#include "catalog/collation.h"
#include "catalog/covering.h"
#include "ddl/type/dropped_field.h"
#include "sql/collator.h"
#include "sql/search.h"
#include "sql/spatial/index.h"
#include "sql/text/casefold.h"

/* What the expressions and the predicate of an index call. */
struct index_calls {
    bool icu, stemmer, spatial;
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
    calls->spatial |= func_uses_spatial_library(f);
}

static struct status *index_calls(struct ddl *d, const struct plan_env *env,
                                  const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                                  struct index_calls *out)
{
    *out = (struct index_calls){0};
    for (size_t i = 0; i <= ix->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c =
            i < ix->n_columns ? t->columns[ix->columns[i]->ordinal] : NULL;
        const char *sql = c == NULL ? ix->where_sql : c->is_virtual ? c->generated_sql : "";
        if (sql[0] != '\0') {
            struct expr *e;
            TRY(inspect_table_expr(d->f, env, t, sql, d->a, &e));
            expr_walk(&e, note_call, out);
        }
    }
    return NULL;
}

static const char *equality_of(struct ddl *d, const Sherd__V1__ColumnDesc *c,
                               const Sherd__V1__IndexColumn *key)
{
    return collation_equates_by(d->catalog, c->type,
                                key != NULL && key->collation != 0 ? key->collation : c->collation);
}

void index_column_set_equality(struct ddl *d, const Sherd__V1__ColumnDesc *c,
                               Sherd__V1__IndexColumn *key)
{
    const char *locale = collator_orders(c->type) ? equality_of(d, c, key)
                                                  : row_type_equates_by(d->catalog, d->a, c->type);
    if (locale != NULL) {
        key->locale = arena_strdup(d->a, locale);
        key->locale_version = arena_strdup(d->a, collator_version(locale));
    }
}

bool columns_equate_alike(struct ddl *d, const Sherd__V1__ColumnDesc *x,
                          const Sherd__V1__ColumnDesc *y)
{
    const char *of_x = equality_of(d, x, NULL), *of_y = equality_of(d, y, NULL);
    return of_x == NULL || of_y == NULL ? of_x == of_y : strcmp(of_x, of_y) == 0;
}

static struct status *check_nondeterministic(const Sherd__V1__IndexColumn *key)
{
    if (strstr(key->opclass, "_pattern_ops") != NULL) {
        return status_new(UNSUPPORTED,
                          "nondeterministic collations are not supported for operator class \"%s\"",
                          key->opclass);
    }
    return NULL;
}

struct status *index_set_order(struct ddl *d, const Sherd__V1__TableDesc *t,
                               Sherd__V1__IndexDesc *ix)
{
    struct index_calls calls;
    struct plan_env env = d->x != NULL ? d->x->env
                                       : env_of_system(d->router, d->catalog, t->database_id,
                                                       EXEMPT_SERVER_WORK);
    TRY(d->x != NULL ? dropped_fields_refuse_keys(d, t) : NULL);
    TRY(index_calls(d, &env, t, ix, &calls));
    for (size_t i = 0; i < ix->n_columns; i++) {
        Sherd__V1__IndexColumn *key = ix->columns[i];
        const Sherd__V1__ColumnDesc *c = t->columns[key->ordinal];
        const char *locale = NULL;
        bool is_by_bytes = ix->primary || ix->constraint || ix->inverted ||
                           type_element(c->type) != 0 ||
                           strstr(key->opclass, "_pattern_ops") != NULL;
        bool is_nondeterministic = !ix->inverted && equality_of(d, c, key) != NULL;
        TRY(is_nondeterministic ? check_nondeterministic(key) : NULL);
        if (!is_by_bytes || is_nondeterministic) {
            bool is_folded = c->type == TYPE_CITEXT;
            TRY(collation_sorts_by(&env, d->a, is_folded ? TYPE_TEXT : c->type,
                                   key->collation != 0 ? key->collation : c->collation, &locale));
            locale = is_folded && locale != NULL ? locale_name(locale) : locale;
        }
        /* An old primary key may hold rows that are equal by now, and a rewrite must keep them all. */
        bool keeps_bytes = ix->inverted || (ix->primary && key->locale[0] == '\0');
        locale =
            locale != NULL || keeps_bytes ? locale : row_type_equates_by(d->catalog, d->a, c->type);
        key->locale = arena_strdup(d->a, locale != NULL ? locale : "");
        key->locale_version = arena_strdup(d->a, locale != NULL ? collator_version(locale) : "");
        calls.icu |= locale != NULL;
    }
    ix->icu_major = calls.icu ? collator_icu_major() : 0;
    ix->stemmer = arena_strdup(d->a, calls.stemmer ? stemmer_fingerprint() : "");
    ix->spatial_libraries = arena_strdup(d->a, calls.spatial ? SPATIAL_LIBRARIES : "");
    index_set_covering(ix);
    return NULL;
}

/* Another index may share the virtual column, and its entries stay as they are. */
static uint32_t with_new_text_rules(struct ddl *d, Sherd__V1__TableDesc *t,
                                    const Sherd__V1__ColumnDesc *old)
{
    for (uint32_t i = 0; i < t->n_columns; i++) {
        if (index_has_expr(t, i) && t->columns[i]->unicode_text &&
            t->columns[i]->compares_by_operator &&
            strcmp(t->columns[i]->generated_sql, old->generated_sql) == 0) {
            return i;
        }
    }
    Sherd__V1__ColumnDesc *c = add_column(d, t);
    uint32_t ordinal = c->ordinal;
    *c = *old;
    c->ordinal = ordinal;
    c->generated_sql = arena_strdup(d->a, old->generated_sql);
    c->unicode_text = true;
    c->compares_by_operator = true;
    return ordinal;
}

struct status *index_renew_rules(struct ddl *d, Sherd__V1__TableDesc *t, Sherd__V1__IndexDesc *ix)
{
    ix->unicode_text = ix->compares_by_operator = true;
    for (size_t i = 0; i < ix->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[ix->columns[i]->ordinal];
        if (c->is_virtual && (!c->unicode_text || !c->compares_by_operator)) {
            ix->columns[i]->ordinal = with_new_text_rules(d, t, c);
        }
    }
    return index_set_order(d, t, ix);
}
