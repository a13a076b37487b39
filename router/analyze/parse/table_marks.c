/* See table_marks.h. */
#include "table_marks.h"

#include "parse_tree.h"

#include <pg_query/table_syntax.h>

#define KIND(x) PG_QUERY__CONSTR_TYPE__CONSTR_##x

static constexpr unsigned ENFORCEMENT = MARK_ENFORCED | MARK_NOT_ENFORCED;

static struct status *misplaced(void)
{
    return status_sql(INVALID, "42601", "misplaced clause in the definition of a constraint");
}

/* The marks that ddl/table reads for this kind of constraint. */
static unsigned possible_marks(const PgQuery__Constraint *c, unsigned marks)
{
    switch (c->contype) {
    case KIND(GENERATED):
        return MARK_VIRTUAL;
    case KIND(NOTNULL):
        return MARK_NO_INHERIT;
    case KIND(CHECK):
    case KIND(FOREIGN):
        return ENFORCEMENT;
    case KIND(UNIQUE):
        if ((marks & MARK_NOT_NULL) != 0) {
            return c->n_keys == 1 ? MARK_NOT_NULL | MARK_NOT_VALID | MARK_NO_INHERIT : 0;
        }
        return MARK_WITHOUT_OVERLAPS;
    case KIND(PRIMARY):
        return MARK_WITHOUT_OVERLAPS;
    default:
        return 0;
    }
}

static struct status *give(PgQuery__Constraint *c, unsigned marks, unsigned possible, int *io_left)
{
    if (marks == 0) {
        return nullptr;
    }
    if ((marks & ~possible) != 0) {
        return misplaced();
    }
    if ((marks & MARK_WITHOUT_OVERLAPS) != 0 && c->n_keys < 2) {
        return status_sql(INVALID, "42601",
                          "constraint using WITHOUT OVERLAPS needs at least two columns");
    }
    --*io_left;
    c->inhcount = (int32_t)marks;
    c->contype = (marks & MARK_NOT_NULL) != 0 ? KIND(NOTNULL) : c->contype;
    c->skip_validation |= (marks & (MARK_NOT_VALID | MARK_NOT_ENFORCED)) != 0;
    c->is_no_inherit |= (marks & MARK_NO_INHERIT) != 0;
    return nullptr;
}

/* No statement can add a key with neither columns nor an index. It stands for ALTER CONSTRAINT. */
static struct status *restore_alteration(PgQuery__AlterTableCmd *cmd, int *io_left)
{
    PgQuery__Constraint *c = cmd->subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_AddConstraint
                                 ? cmd->def->constraint
                                 : nullptr;
    if (c == nullptr || c->contype != KIND(UNIQUE) || c->n_keys > 0 || c->indexname[0] != '\0') {
        return nullptr;
    }
    cmd->subtype = PG_QUERY__ALTER_TABLE_TYPE__AT_AlterConstraint;
    c->contype = KIND(FOREIGN);
    return give(c, table_syntax_marks(c->location),
                ENFORCEMENT | MARK_INHERIT | MARK_NO_INHERIT | MARK_KEEPS_TIMING, io_left);
}

static bool is_attribute(const PgQuery__Constraint *c)
{
    return c->contype == KIND(ATTR_DEFERRABLE) || c->contype == KIND(ATTR_NOT_DEFERRABLE) ||
           c->contype == KIND(ATTR_DEFERRED) || c->contype == KIND(ATTR_IMMEDIATE);
}

/* Removes the attributes that stand for [NOT] ENFORCED, and marks the constraints before them. */
static struct status *fold_enforcement(PgQuery__ColumnDef *column, int *io_left)
{
    PgQuery__Constraint *last = nullptr;
    size_t kept = 0;
    for (size_t i = 0; i < column->n_constraints; i++) {
        PgQuery__Constraint *c = column->constraints[i]->constraint;
        unsigned marks = is_attribute(c) ? table_syntax_marks(c->location) : 0;
        if (marks == 0) {
            last = is_attribute(c) ? last : c;
            column->constraints[kept++] = column->constraints[i];
        } else if (last == nullptr) {
            return misplaced();
        } else if (last->inhcount != 0) {
            return status_sql(INVALID, "42601",
                              "multiple ENFORCED/NOT ENFORCED clauses not allowed");
        } else {
            TRY(give(last, marks, possible_marks(last, marks), io_left));
        }
    }
    column->n_constraints = kept;
    return nullptr;
}

/* A command or a column is visited before its constraints. */
static struct status *visit(ProtobufCMessage *m, void *left)
{
    if (m->descriptor == &pg_query__alter_table_cmd__descriptor) {
        return restore_alteration((PgQuery__AlterTableCmd *)m, left);
    }
    if (m->descriptor == &pg_query__column_def__descriptor) {
        return fold_enforcement((PgQuery__ColumnDef *)m, left);
    }
    if (m->descriptor != &pg_query__constraint__descriptor) {
        return nullptr;
    }
    PgQuery__Constraint *c = (PgQuery__Constraint *)m;
    unsigned marks = table_syntax_marks(c->location);
    return c->inhcount == 0 ? give(c, marks, possible_marks(c, marks), left) : nullptr;
}

struct status *table_marks_apply(PgQuery__ParseResult *tree)
{
    int left = table_syntax_count_marked();
    if (left == 0) {
        return nullptr;
    }
    TRY(tree_each(&tree->base, visit, &left));
    return left == 0 ? nullptr : misplaced();
}
