/*
 * Lets the grammar of PostgreSQL 17 accept what 18 has added to CREATE TABLE and ALTER TABLE.
 *
 *   the text has                          the grammar gets
 *   GENERATED ALWAYS AS (...) [VIRTUAL]   GENERATED ALWAYS AS (...) STORED
 *   NOT NULL column                       UNIQUE (column)
 *   NOT VALID, [NO] INHERIT of NOT NULL   nothing
 *   [NOT] ENFORCED                        INITIALLY IMMEDIATE, or an INITIALLY DEFERRED that the constraint has
 *   WITHOUT OVERLAPS                      nothing
 *   ALTER CONSTRAINT name, with a mark    ADD CONSTRAINT name UNIQUE USING INDEX "", which has a location
 *
 * What is lost on the way becomes a mark at the location of the constraint. The caller puts the marks into the
 * tree, and fails unless each has found a constraint that can have it (router/analyze/parse/table_marks.c). A token
 * is changed only where 17 would report an error, so `virtual`, `enforced` and `period` stay ordinary names.
 *
 * A clause is dropped only if its neighbors fix its place. [NOT] ENFORCED may stand wherever INITIALLY may, so the
 * grammar checks its place. In a column it becomes a node of its own, and the tree shows what it belongs to.
 *
 * When the first TABLE comes, a second scanner reads the whole text once and plans the edits. It need not
 * notice mistakes, because the grammar sees everything else.
 *
 * This file is compiled as a part of libpg_query, and its memory is that of the current parse.
 */
#include "table_rewrite.h"

#include "pg_query/table_syntax.h"

enum { DROPPED = -1, MISPLACED = '$' }; /* The grammar accepts the second one nowhere. */

enum word { WORD_OTHER, WORD_VIRTUAL, WORD_ENFORCED, WORD_PERIOD };

struct token {
    int kind, location;
    enum word word;
    int instead;       /* the token that replaces it; 0 = none */
    const int *behind; /* those that follow it, up to a 0; or NULL */
    unsigned marks;    /* of the constraint that begins here */
};

struct edit {
    int location, instead;
    const int *behind;
};

struct mark {
    int place;
    unsigned bits;
};

/* The parse that runs on this thread. It never yields to another fiber. */
static __thread struct {
    const char *text;
    bool is_planned;
    struct edit *edits; /* by location */
    struct mark *marks; /* by place */
    int nedits, nmarks, edits_done;
    struct edit due; /* Its `behind` has the next tokens. */
    core_yyscan_t scanner;
} current;

/* Makes room for one more element. */
static void *grown(void *array, int count, size_t size)
{
    if (count == 0) {
        return palloc(size);
    }
    return (count & (count - 1)) == 0 ? repalloc(array, 2 * size * (size_t)count) : array;
}

/* ---- tokens. A statement ends with a token of the kind 0, and none of these passes it. ---- */

static bool are(const struct token *t, int first, int second)
{
    return t->kind == first && t[1].kind == second;
}

static struct token *next(struct token *t)
{
    return t + (t->kind != 0);
}

/* Behind the token, or behind the group that it opens. */
static struct token *skip(struct token *t)
{
    int depth = 0;
    do {
        depth += (t->kind == '(' || t->kind == '[') - (t->kind == ')' || t->kind == ']');
        t = next(t);
    } while (depth > 0 && t->kind != 0);
    return t;
}

static struct token *skip_name(struct token *t)
{
    return are(t, UIDENT, UESCAPE) ? next(t + 2) : next(t);
}

static struct token *skip_qualified(struct token *t)
{
    for (t = skip_name(t); t->kind == '.';) {
        t = skip_name(t + 1);
    }
    return t;
}

static bool ends_element(const struct token *t)
{
    return t->kind == 0 || t->kind == ',' || t->kind == ')';
}

/* Turns `count` tokens into a mark of the constraint. */
static struct token *take(struct token *t, int count, struct token *constraint, unsigned mark)
{
    constraint->marks |= mark;
    for (int i = 0; i < count; i++) {
        t[i].instead = DROPPED;
    }
    return t + count;
}

static void refuse(const struct token *t, const char *message)
{
    ereport(ERROR, errmsg("%s", message), scanner_errposition(t->location, current.scanner));
}

/* ---- constraints ---- */

/* The number of tokens of [NOT] ENFORCED; 0 if that is not here. */
static int enforcement_at(const struct token *t)
{
    return t->word == WORD_ENFORCED ? 1 : t->kind == NOT && t[1].word == WORD_ENFORCED ? 2 : 0;
}

/* Turns an attribute into a mark, and gives the grammar one that changes nothing. */
static struct token *take_attribute(struct token *t, int count, struct token *marked, unsigned mark,
                                    bool is_deferred)
{
    static const int immediate[] = {IMMEDIATE, 0}, deferred[] = {DEFERRED, 0};
    struct token *end = take(t, count, marked, mark);
    t->instead = INITIALLY;
    t->behind = is_deferred ? deferred : immediate;
    return end;
}

static struct token *take_enforcement(struct token *t, struct token *marked, bool is_deferred)
{
    int count = enforcement_at(t);
    if ((marked->marks & (count == 1 ? MARK_NOT_ENFORCED : MARK_ENFORCED)) != 0) {
        refuse(t, "conflicting constraint properties");
    }
    return take_attribute(t, count, marked, count == 1 ? MARK_ENFORCED : MARK_NOT_ENFORCED,
                          is_deferred);
}

static bool is_initially_deferred(struct token *t)
{
    while (!ends_element(t) && !are(t, INITIALLY, DEFERRED)) {
        t = skip(t);
    }
    return !ends_element(t);
}

static void refuse_enforcement(const struct token *t, const char *kind)
{
    const char *clause = enforcement_at(t) == 1 ? "ENFORCED" : "NOT ENFORCED";
    refuse(t, kind != NULL ? psprintf("%s constraints cannot be marked %s", kind, clause)
                           : psprintf("misplaced %s clause", clause));
}

/* The columns of a foreign key, or those that it refers to. */
static void refuse_period(struct token *open)
{
    for (struct token *t = open, *end = skip(open); open->kind == '(' && t < end; t++) {
        if (t->kind == ',' && t[1].word == WORD_PERIOD && !ends_element(t + 2)) {
            refuse(t + 1, "foreign keys with PERIOD are not supported");
        }
    }
}

static struct token *read_references(struct token *t)
{
    t = skip_qualified(t + 1);
    refuse_period(t);
    return t;
}

static void read_not_null(struct token *t, struct token *constraint)
{
    if (ends_element(t + 2)) {
        return;
    }
    constraint->marks |= MARK_NOT_NULL;
    t[0].instead = UNIQUE;
    t[1].instead = '(';
    t = skip_name(t + 2);
    static const int closing[] = {')', 0};
    t[-1].behind = closing;
    while (!ends_element(t)) {
        if (are(t, NOT, VALID)) {
            t = take(t, 2, constraint, MARK_NOT_VALID);
        } else if (are(t, NO, INHERIT)) {
            t = take(t, 2, constraint, MARK_NO_INHERIT);
        } else if (are(t, NOT, DEFERRABLE) || are(t, INITIALLY, IMMEDIATE)) {
            t += 2;
        } else if (t->kind == DEFERRABLE || are(t, INITIALLY, DEFERRED)) {
            refuse(t, "NOT NULL constraints cannot be marked DEFERRABLE");
        } else if (enforcement_at(t) > 0) {
            refuse_enforcement(t, "NOT NULL");
        } else {
            t->instead = MISPLACED;
            return;
        }
    }
}

static void read_key(struct token *t, struct token *constraint)
{
    const char *kind = t->kind == PRIMARY  ? "PRIMARY KEY"
                       : t->kind == UNIQUE ? "UNIQUE"
                                           : "EXCLUDE";
    bool may_have_period = t->kind != EXCLUDE;
    for (; !ends_element(t); t = skip(t)) {
        if (t->kind == '(' && may_have_period) {
            struct token *end = skip(t);
            if (end - t >= 5 && are(end - 3, WITHOUT, OVERLAPS)) {
                take(end - 3, 2, constraint, MARK_WITHOUT_OVERLAPS);
            }
            may_have_period = false;
        } else if (enforcement_at(t) == 2 || (enforcement_at(t) == 1 && t[-1].kind == ')')) {
            refuse_enforcement(t, kind);
        }
    }
}

static void read_table_constraint(struct token *constraint)
{
    struct token *t = constraint->kind == CONSTRAINT ? skip_name(constraint + 1) : constraint;
    if (are(t, NOT, NULL_P)) {
        read_not_null(t, constraint);
    } else if (t->kind == PRIMARY || t->kind == UNIQUE || t->kind == EXCLUDE) {
        read_key(t, constraint);
    } else if (t->kind == CHECK || are(t, FOREIGN, KEY)) {
        if (t->kind == FOREIGN) {
            refuse_period(t + 2);
        }
        bool is_deferred = is_initially_deferred(t);
        while (!ends_element(t)) {
            t = t->kind == REFERENCES   ? read_references(t)
                : enforcement_at(t) > 0 ? take_enforcement(t, constraint, is_deferred)
                                        : skip(t);
        }
    }
}

/* A CASE in a default is the only place outside of parentheses where NOT may be an operator. */
static struct token *skip_case(struct token *t)
{
    int depth = 0;
    do {
        depth += t[-1].kind != '.' ? (t->kind == CASE) - (t->kind == END_P) : 0;
        t = skip(t);
    } while (depth > 0 && !ends_element(t));
    return t;
}

static bool starts_generation(const struct token *t)
{
    return are(t, GENERATED, ALWAYS) && are(t + 2, AS, '(');
}

static struct token *read_generation(struct token *t, struct token *constraint)
{
    t = skip(t + 3);
    if (t->kind == STORED) {
        return t;
    }
    constraint->marks |= MARK_VIRTUAL;
    static const int stored[] = {STORED, 0};
    t[-1].behind = stored;
    return t->word == WORD_VIRTUAL ? take(t, 1, constraint, 0) : t;
}

static bool starts_column_constraint(const struct token *t)
{
    switch (t->kind) {
    case CHECK:
    case REFERENCES:
    case UNIQUE:
    case PRIMARY:
        return true;
    case NULL_P:
    case DEFAULT:
        return t[-1].kind != SET; /* which is the action of a foreign key */
    default:
        return are(t, NOT, NULL_P) || are(t, GENERATED, ALWAYS) || are(t, GENERATED, BY);
    }
}

/* From behind the column's name. */
static void read_column(struct token *t)
{
    struct token *constraint = NULL, *name = NULL;
    int kind = 0;
    while (!ends_element(t)) {
        if (starts_column_constraint(t)) {
            constraint = name != NULL ? name : t;
            kind = t->kind;
        }
        name = t->kind == CONSTRAINT ? t : NULL;
        if (t->kind == CONSTRAINT || t->kind == COLLATE || t->kind == '.') {
            t = skip_qualified(t + 1);
        } else if (t->kind == CASE) {
            t = skip_case(t);
        } else if (t->kind == REFERENCES) {
            t = read_references(t);
        } else if (starts_generation(t)) {
            t = read_generation(t, constraint);
        } else if (are(t, NOT, NULL_P)) {
            t = are(t + 2, NO, INHERIT) ? take(t + 2, 2, constraint, MARK_NO_INHERIT) : t + 2;
        } else if (enforcement_at(t) > 0 && (kind == CHECK || kind == REFERENCES)) {
            t = take_enforcement(t, t, false);
        } else if (enforcement_at(t) == 2) {
            refuse_enforcement(t, NULL);
        } else {
            t = skip(t);
        }
    }
}

static void read_element(struct token *t)
{
    switch (t->kind) {
    case CONSTRAINT:
    case CHECK:
    case UNIQUE:
    case PRIMARY:
    case FOREIGN:
    case NOT:
        read_table_constraint(t);
        break;
    case LIKE:
        break;
    default:
        if (are(t, EXCLUDE, '(') || are(t, EXCLUDE, USING)) {
            read_table_constraint(t);
        } else {
            read_column(skip_name(t));
        }
    }
}

/* ---- statements ---- */

/* Behind the next comma of the list; NULL at its end. */
static struct token *next_element(struct token *t)
{
    while (!ends_element(t)) {
        t = skip(t);
    }
    return t->kind == ',' ? t + 1 : NULL;
}

static struct token *skip_if_not_exists(struct token *t)
{
    return are(t, IF_P, NOT) && t[2].kind == EXISTS ? t + 3 : t;
}

/* From behind TABLE. */
static void read_create(struct token *t)
{
    t = skip_qualified(skip_if_not_exists(t));
    t += are(t, PARTITION, OF);
    t = t->kind == OF ? skip_qualified(t + 1) : t;
    for (t = t->kind == '(' ? t + 1 : NULL; t != NULL; t = next_element(t)) {
        read_element(t);
    }
}

static void read_alter_constraint(struct token *command)
{
    static const int nameless_index[] = {UNIQUE, USING, INDEX, IDENT, 0};
    struct token *constraint = command + 1, *t = skip_name(command + 2), *name_end = t - 1;
    bool has_timing = false, is_deferred = is_initially_deferred(t);
    if (t->kind == INHERIT && ends_element(t + 1)) {
        t = take(t, 1, constraint, MARK_INHERIT);
    }
    while (!ends_element(t)) {
        if (are(t, NOT, VALID)) {
            refuse(t, "FOREIGN KEY constraints cannot be marked NOT VALID");
        }
        has_timing |= t->kind == DEFERRABLE || t->kind == INITIALLY;
        t = enforcement_at(t) > 0 ? take_enforcement(t, constraint, is_deferred)
            : are(t, NO, INHERIT) ? take_attribute(t, 2, constraint, MARK_NO_INHERIT, is_deferred)
                                  : skip(t);
    }
    constraint->marks |= has_timing ? 0 : MARK_KEEPS_TIMING;
    if (constraint->marks != 0) {
        command->instead = ADD_P;
        name_end->behind = nameless_index;
    }
}

static void read_alter(struct token *t)
{
    t += are(t, IF_P, EXISTS) ? 2 : 0;
    t += t->kind == ONLY;
    t = t->kind == '(' ? skip(t) : skip_qualified(t);
    for (t += t->kind == '*'; t != NULL; t = next_element(t)) {
        if (t->kind == ADD_P) {
            read_element(skip_if_not_exists(t + 1 + (t[1].kind == COLUMN)));
        } else if (are(t, ALTER, CONSTRAINT)) {
            read_alter_constraint(t);
        }
    }
}

/* CREATE SCHEMA may hold several CREATE TABLE. */
static void read_statement(struct token *first)
{
    for (struct token *t = first; t->kind != 0; t++) {
        if (t == first && are(t, ALTER, TABLE)) {
            read_alter(t + 2);
        } else if (t->kind == CREATE) {
            t += t[1].kind == GLOBAL || t[1].kind == LOCAL;
            t += t[1].kind == TEMP || t[1].kind == TEMPORARY || t[1].kind == UNLOGGED;
            if (t[1].kind == TABLE) {
                read_create(t + 2);
            }
        }
    }
    for (const struct token *t = first; t->kind != 0; t++) {
        if (t->instead != 0 || t->behind != NULL) {
            current.edits = grown(current.edits, current.nedits, sizeof(*current.edits));
            current.edits[current.nedits++] = (struct edit){t->location, t->instead, t->behind};
        }
        if (t->marks != 0) {
            current.marks = grown(current.marks, current.nmarks, sizeof(*current.marks));
            current.marks[current.nmarks++] = (struct mark){t->location, t->marks};
        }
    }
}

static struct token scan(void)
{
    struct token t = {0};
    core_YYSTYPE value;
    do {
        t.kind = core_yylex(&value, &t.location, current.scanner);
    } while (t.kind == SQL_COMMENT || t.kind == C_COMMENT);
    token_filter_continue_string(t.kind, &value, t.location, current.scanner);
    if (t.kind == IDENT && current.text[t.location] != '"') {
        t.word = strcmp(value.str, "virtual") == 0    ? WORD_VIRTUAL
                 : strcmp(value.str, "enforced") == 0 ? WORD_ENFORCED
                 : strcmp(value.str, "period") == 0   ? WORD_PERIOD
                                                      : WORD_OTHER;
    }
    return t;
}

static int by_place(const void *x, const void *y)
{
    const struct mark *a = x, *b = y;
    return (a->place > b->place) - (a->place < b->place);
}

static void plan_edits(void)
{
    core_yy_extra_type extra;
    int count = 0, capacity = 64;
    struct token *tokens = palloc(sizeof(*tokens) * capacity), t;
    current.is_planned = true;
    current.scanner = scanner_init(current.text, &extra, &ScanKeywords, ScanKeywordTokens);
    do {
        t = scan();
        if (t.kind == ';' || t.kind == 0) {
            tokens[count] = (struct token){0};
            read_statement(tokens);
            count = 0;
        } else if (count == 0 || tokens[0].kind == CREATE || tokens[0].kind == ALTER) {
            tokens[count++] = t;
        }
        if (count == capacity) {
            capacity *= 2;
            tokens = repalloc(tokens, sizeof(*tokens) * capacity);
        }
    } while (t.kind != 0);
    scanner_finish(current.scanner);
    pfree(tokens);
}

/* ---- the parse ---- */

void table_rewrite_start(const char *text)
{
    memset(&current, 0, sizeof(current));
    current.text = text;
}

int table_rewrite_next(core_YYSTYPE *value, YYLTYPE *location, core_yyscan_t scanner)
{
    int token = current.due.behind != NULL ? *current.due.behind : 0;
    if (token != 0) {
        current.due.behind++;
        value->str = pstrdup(""); /* for an IDENT */
        *location = current.due.location;
        return token;
    }
    do {
        token = core_yylex(value, location, scanner);
        if (token == TABLE && !current.is_planned) {
            plan_edits();
        }
        if (token != 0 && current.edits_done < current.nedits &&
            current.edits[current.edits_done].location == *location) {
            current.due = current.edits[current.edits_done++];
            token = current.due.instead != 0 ? current.due.instead : token;
        }
    } while (token == DROPPED);
    if (token == 0 && current.edits_done < current.nedits) {
        scanner_yyerror("syntax error", scanner); /* The two scanners have seen different tokens. */
    }
    return token;
}

int table_syntax_count_marked(void)
{
    return current.nmarks;
}

unsigned table_syntax_marks(int place)
{
    const struct mark *found = bsearch(&(struct mark){.place = place}, current.marks,
                                       current.nmarks, sizeof(*current.marks), by_place);
    return found != NULL ? found->bits : 0;
}
