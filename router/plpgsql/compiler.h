/*
 * The state of the compiler. It reads the tokens of SQL's scanner once, by recursive descent, and
 * emits instructions as it goes.
 *
 *   tokens.c         looks at tokens, and cuts the SQL between the words of PL/pgSQL out
 *   declare.c        scopes, variables and their types
 *   compile.c        blocks, branches and loops
 *   compile_simple.c the statements that contain no other statements
 */
#ifndef ROUTER_PLPGSQL_COMPILER_H
#define ROUTER_PLPGSQL_COMPILER_H

#include "program.h"

/* A scope is a list of names, the newest first. Each block or loop begins with its label. */
struct pl_name {
    struct pl_name *outer;
    const char *name;             /* "" for a block or loop without a label */
    struct pl_variable *variable; /* NULL for a label */
    bool is_loop;
    int depth;            /* of the block or loop (program.h) */
    int body_depth;       /* and of what is in the body of the loop */
    int exits, continues; /* lists of instructions to patch, linked by `jump`; -1 ends them */
};

struct compiler {
    struct fiber *f;
    const struct pl_source *source;
    struct pl_program *program;
    struct arena *a;           /* the program's */
    const struct slice *token; /* the next one; the last is empty */
    const uint8_t *counted;    /* lines are counted up to here */
    int line;
    int statement_line; /* these two go into the instructions that are emitted */
    const char *where;
    struct pl_name *scope;
    struct buf code, variables;
    int depth;   /* of the next block or loop */
    int nesting; /* of statements */
};

/* ---- tokens.c ---- */

/* Wherever `words` are passed, they are alternatives with spaces between them. */
bool pl_token_is(const struct slice *token, const char *words);
bool pl_take(struct compiler *c, const char *words);
struct status *pl_need(struct compiler *c, const char *words) STATUS_MUST_CHECK;
int pl_line(struct compiler *c); /* of the next token */
/* Gives the error, which is not static, the position of the token. */
struct status *pl_at(const struct compiler *c, const struct slice *token, struct status *st)
    __attribute__((returns_nonnull));
/* 42601 "<message> at or near" the next token. */
struct status *pl_syntax_error(const struct compiler *c, const char *message)
    __attribute__((returns_nonnull));
/* The identifier or $n that the token is, or NULL. */
const char *pl_token_name(struct compiler *c, const struct slice *token);
struct status *pl_take_name(struct compiler *c, const char **out) STATUS_MUST_CHECK;
bool pl_token_is_string(const struct slice *token);
struct status *pl_take_string(struct compiler *c, const char **out) STATUS_MUST_CHECK;
/* The first of the words outside of parentheses, from the next token on. */
struct status *pl_find(struct compiler *c, const char *words, enum pl_form form,
                       const struct slice **out) STATUS_MUST_CHECK;
/* The source text of the tokens from `first` up to `end`. */
char *pl_text(struct compiler *c, const struct slice *first, const struct slice *end);
/* Parses prefix + text. The text begins at the token. The tree lives as long as the program. */
struct status *pl_parse_sql(struct compiler *c, const struct slice *first, const char *prefix,
                            const char *text, struct parsed **out) STATUS_MUST_CHECK;
/* The same, as a site whose names are resolved in the present scope. */
struct status *pl_site_of(struct compiler *c, const struct slice *first, const char *prefix,
                          const char *text, enum pl_form form,
                          struct pl_site **out) STATUS_MUST_CHECK;
/* Notes the variables in another tree that is analyzed together with the site's. */
struct status *pl_site_add_uses(struct compiler *c, struct pl_site *site,
                                const void *node) STATUS_MUST_CHECK;
/* Errors show this text instead, which ends as the site's does. */
void pl_site_show(struct pl_site *site, const char *text);
/* Reads up to one of the words, which is left. */
struct status *pl_read(struct compiler *c, const char *words, enum pl_form form,
                       struct pl_site **out) STATUS_MUST_CHECK;
/* The same for an expression whose value is converted to the type, unless that is 0. */
struct status *pl_read_value(struct compiler *c, const char *words, type_oid wanted,
                             struct pl_site **out) STATUS_MUST_CHECK;
/* Expressions with commas between them. `words` includes the comma. */
struct status *pl_read_list(struct compiler *c, const char *words,
                            struct pl_site **out) STATUS_MUST_CHECK;

/* ---- declare.c ---- */

struct pl_name *pl_open_scope(struct compiler *c, const char *label, bool is_loop);
struct pl_variable *pl_declare(struct compiler *c, const char *name, struct pl_type type);
/* The variable that the first *out_used of the n names stand for, or NULL. */
struct pl_variable *pl_lookup(const struct compiler *c, const char *const *names, int n,
                              int *out_used);
/* Looks at a name with up to two dots. Returns the token behind it. The place has no variable if
 * the name is none. */
const struct slice *pl_peek_place(struct compiler *c, struct pl_place *out);
/* A variable or a field that may be assigned. */
struct status *pl_take_target(struct compiler *c, struct pl_place *out) STATUS_MUST_CHECK;
/* One record, or scalars with commas between them. */
struct status *pl_take_targets(struct compiler *c, struct pl_targets *out) STATUS_MUST_CHECK;
void pl_declare_parameters(struct compiler *c);
/* From DECLARE up to BEGIN. */
struct status *pl_declarations(struct compiler *c) STATUS_MUST_CHECK;
/* [NO] SCROLL */
struct status *pl_take_scroll(struct compiler *c, unsigned *out) STATUS_MUST_CHECK;

/* ---- compile.c ---- */

/* Returns its number. */
int pl_emit(struct compiler *c, struct pl_instruction instruction);
/* Between two statements: lets other fibers run, and checks the stack and the memory. */
struct status *pl_share(struct compiler *c) STATUS_MUST_CHECK;

/* ---- compile_simple.c ---- */

struct status *pl_simple_statement(struct compiler *c) STATUS_MUST_CHECK;
/* EXECUTE string [USING ...] or a query, up to the word `end`. */
struct status *pl_read_query(struct compiler *c, const char *end,
                             struct pl_query *out) STATUS_MUST_CHECK;
/* Emits the assignments to the parameters of a bound cursor. */
struct status *pl_cursor_arguments(struct compiler *c,
                                   const struct pl_variable *cursor) STATUS_MUST_CHECK;
struct status *pl_take_sqlstate(struct compiler *c, const char **out) STATUS_MUST_CHECK;

#endif
