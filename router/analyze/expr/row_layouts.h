/*
 * The row types whose fields a statement's own text uses by position.
 *
 * PostgreSQL binds fields by number at PREPARE, but may analyze the statement again at any time. Here each
 * plan has an analysis of its own (plan/formats.h). After the drop of a field, that would move values to other
 * fields or columns. The type has then *shifted*, and the statement is refused.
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
    struct noted_item *items;   /* only during the analysis */
};

/* Notes that the fields of a row type are used by position. It ignores other types. */
void row_layouts_note(struct analyzer *z, type_oid type);
/* The same for a literal or ROW(...), which fills the type and those inside it by position. */
void row_layouts_note_filled(struct analyzer *z, type_oid type);
/* Notes a function in FROM whose columns are the fields of its `row_type`. */
void row_layouts_note_item(struct analyzer *z, const struct nsitem *it);
/* Notes that a column of any item is used without its name: by `*`, an alias or NATURAL JOIN. */
void row_layouts_note_column(struct analyzer *z, int var);
/* `t` may be nullptr. */
void row_layouts_note_table(struct analyzer *z, const Sherd__V1__TableDesc *t);

/* The following take nullptr for no notes. */

/* Whether a noted type could ever shift. */
bool row_layouts_matter(const struct row_layouts *l);
/* A noted type that has shifted in `c`, or nullptr. */
const Sherd__V1__TypeDesc *row_layouts_find_shifted(const struct row_layouts *l,
                                                    const struct catalog *c);

#endif
