/*
 * A sub-select that GROUP BY, ORDER BY, DISTINCT ON or HAVING repeats from the select list is the same
 * expression. Analysis would give each its own vars, so they are compared as they are written.
 */
#include "analyze.h"

#include "rel_facts.h"
#include "analyze/parse/same_tree.h"

enum { KNOWN_MAX = 256 }; /* compared with, at most */

struct known_select {
    struct known_select *next;
    const PgQuery__SubLink *written;
    struct expr e;
};

struct status *analyze_shared_sublink(struct analyzer *z, struct scope *sc,
                                      const PgQuery__SubLink *sl, struct expr **out)
{
    TRY(analyze_sublink(z, sc, sl,
                        out)); /* a repeated one too: for its errors, and to be printed */
    /* EXISTS and IN of a condition may become joins, which takes their trees apart. */
    if (!sc->shares_selects ||
        (sc->in_having && sl->sub_link_type != PG_QUERY__SUB_LINK_TYPE__EXPR_SUBLINK)) {
        return NULL;
    }
    const struct known_select *k = sc->selects;
    for (int i = 0; k != NULL && i < KNOWN_MAX; i++, k = k->next) {
        if (same_tree(&k->written->base, &sl->base) &&
            (sc->has_targets || !expr_has_effects(z->q, &k->e))) {
            *out = expr_copy(z->a, &k->e);
            (*out)->location = sl->location;
            return NULL;
        }
    }

    struct known_select *known = ARENA_NEW(z->a, struct known_select);
    *known = (struct known_select){sc->selects, sl, **out};
    sc->selects = known;
    return NULL;
}
