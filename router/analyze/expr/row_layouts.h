/*
 * The fields that the row types of a statement's own text had when it was analyzed.
 *
 * PostgreSQL binds fields by number at PREPARE, and analyzes the statement again only after a change of a
 * table that it names. Here each plan has an analysis of its own, which takes the notes of the earlier one
 * (plan/formats.h). It then leaves fields that were added since out of `*`. If a value would reach another
 * field than it did, the type has *shifted*, and the statement is refused.
 */
#ifndef ROUTER_ANALYZE_EXPR_ROW_LAYOUTS_H
#define ROUTER_ANALYZE_EXPR_ROW_LAYOUTS_H

#include "analyze/analyze.h"

struct noted_type;
struct noted_item;

struct named_table {
    struct named_table *next;
    const Sherd__V1__TableDesc *table;
};

/* The descriptors are those of the plan's catalog. */
struct row_layouts {
    struct noted_type *types;
    struct named_table *tables; /* with those in its views, but not those in inlined functions */
    /* Only during the analysis. */
    struct noted_item *items;
    const struct noted_type *earlier;
};

enum field_use { FIELDS_BY_NAME, FIELDS_BY_POSITION };

/* Notes a use of the fields of a row type, and ignores other types. Returns how many of its `count` present
 * fields the statement knows. */
int row_layouts_note(struct analyzer *z, type_oid type, enum field_use use, int count);
/* The same for a literal or ROW(...), which fills the type and those inside it by position. */
void row_layouts_note_filled(struct analyzer *z, type_oid type);
/* Notes a function in FROM whose columns are the fields of its `row_type`, and hides the unknown ones. */
void row_layouts_note_item(struct analyzer *z, struct nsitem *it);
/* Notes that a column of any item is used without its name: by `*`, an alias or NATURAL JOIN. */
void row_layouts_note_column(struct analyzer *z, int var);
/* `t` may be nullptr. */
void row_layouts_note_table(struct analyzer *z, const Sherd__V1__TableDesc *t);

/* The following take nullptr for no notes. */

/* Whether an analysis without the notes could ever differ from one with them. */
bool row_layouts_matter(const struct row_layouts *l);
/* Whether it would be the same in `c`. */
bool row_layouts_hold(const struct row_layouts *l, const struct catalog *c);
/* A noted type that has shifted in `c`, or nullptr. */
const Sherd__V1__TypeDesc *row_layouts_find_shifted(const struct row_layouts *l,
                                                    const struct catalog *c);

#endif
