/*
 * A frame: one run of a program. It has all that the run knows, the place in the code included, so
 * a procedure can stop at a COMMIT and go on from a copy as often as conflicts require.
 *
 * A *binding* is a plan of a site, with the variables that are its parameters. It holds in one
 * *context* (role, search path, formats) and for certain shapes of the records that it names. If the
 * site is an expression without a table, the binding also has it as a tree of *nodes* that read the
 * slots directly, and no portal is needed.
 *
 * Checking a binding takes a comparison. The frame has a *stamp* that stands for its context and
 * the revision of its catalog, and the binding remembers the stamp for which it was last checked.
 * Whatever may change the context or the catalog sets the frame's stamp to 0.
 */
#ifndef ROUTER_PLPGSQL_FRAME_H
#define ROUTER_PLPGSQL_FRAME_H

#include "value.h"

#include "session/routine/inner.h"
#include "session/routine/routine_frame.h"
#include "session/spool.h"

/* ---- bindings ---- */

/* Compared bytewise, so it has no padding. */
struct pl_context {
    uint64_t io_key, old_snapshot, controls_key;
    uint64_t table_version; /* of a trigger with transition tables, as the next one */
    uint32_t trigger;
    uint32_t role;
    uint32_t flags;
    uint32_t npath;
    uint32_t path[SEARCH_PATH_MAX];
};

enum { PL_OPERAND = -1, PL_WHOLE = -1 };

/* Where a parameter comes from. */
struct pl_input {
    int slot;  /* or PL_OPERAND */
    int field; /* or PL_WHOLE */
};

struct pl_guard {
    int slot;
    struct pl_shape *shape; /* NULL: the record has none */
};

/* How an assignment changes its target. All but the first work in place. */
enum pl_update { PL_REPLACE, PL_SET_ELEMENT, PL_APPEND_ELEMENT, PL_APPEND_TEXT };

struct pl_binding {
    uint64_t stamp;
    uint64_t epoch; /* of the last frame that has taken a reference */
    int nguards;
    struct pl_guard *guards;
    const struct pl_node *node; /* NULL: it needs a portal */
    bool calls_session;         /* one of its nodes does */
    struct pl_type type;        /* of the first column */
    bool is_inline;             /* that type */
    bool is_converted;          /* to the type that the site wants */
    int record_slot;            /* the expression is just this record; else -1 */

    struct pl_input target; /* of an assignment */
    enum pl_update update;
    const struct pl_node *change; /* the text to append, or the element and then its subscripts */

    int ninputs;
    struct pl_input *inputs;
    const char **input_names;
    struct plan *plan;
    struct pl_shape *columns; /* NULL: it gives no rows */
    struct pl_context context;
    struct arena *arena;
    int refs;
    struct pl_binding *next;
};

/* What the runs of a program have in common. */
struct pl_shared {
    uint64_t counter; /* for stamps and epochs */
    struct pl_context context;
    uint64_t revision, stamp; /* the last stamp that was given, and what it stands for */
    uint64_t types_stamp;     /* for which the declared types were last found to be the same */
    struct pl_site *casts;
    int ncasts;
    struct pl_known_shape *shapes;
    struct pl_shape *trigger_shape;
    const Sherd__V1__TypeDesc *trigger_type; /* only compared */
    uint64_t trigger_stamp;
};

/* ---- frames ---- */

/* What a FOR loop or FOREACH goes over. Copies of a frame share it, and then it has no cursor. */
struct pl_items {
    int refs;
    struct arena *arena;
    const char *cursor; /* that has more rows than the spool; or NULL */
    bool writes;
    struct spool spool;
    struct pl_shape *shape;
    const struct datum *elements;
    struct pl_type element;
    struct array_shape slice; /* no dimensions: single elements */
};

enum pl_nested_kind { PL_IN_TRY, PL_IN_HANDLER, PL_IN_RANGE, PL_IN_ROWS, PL_IN_ARRAY };

struct pl_nested {
    enum pl_nested_kind kind;
    const struct pl_instruction *begin;
    bool is_found;  /* the loop has had a turn */
    bool has_named; /* the loop has given its cursor variable a name */
    int64_t at, last, step;
    struct pl_items *items;
    struct status *error;     /* PL_IN_HANDLER */
    struct inner_block block; /* PL_IN_TRY */
};

enum pl_state { PL_RUNS, PL_HAS_RETURNED, PL_COMMITS, PL_ROLLS_BACK };

struct pl_frame {
    struct pl_cell *slots;
    const struct pl_instruction *at;
    uint64_t stamp;
    uint64_t epoch; /* changes when `scratch` is emptied */
    int64_t fuel;   /* work until the scratch arena is emptied and other fibers may run */
    struct pl_nested *nest;
    int nnested;
    enum pl_state state;
    struct pl_program *program;
    struct fiber *f;
    struct session *s;
    struct arena *scratch; /* what lies in it lasts until the end of the instruction at least */
    struct eval_ctx eval;
    struct plan_env env; /* its catalog is a reference, or NULL */
    uint64_t revision;   /* of that catalog; 0 before the first */
    bool has_old_values; /* a variable may have been set under another catalog */
    struct pl_context context;
    struct pl_cell operand; /* of a conversion; borrowed */
    int64_t row_count;
    struct pl_shape *trigger_shape; /* of the trigger's table; or NULL */
    struct routine_call *call;      /* gets the result; NULL for a DO block or a callee */

    struct inner_context shown;
    const char *phase;    /* for CONTEXT, in place of the instruction; or NULL */
    const char *sql_text; /* that runs now; or NULL */
    enum pl_form sql_form;
    bool is_raised_again; /* the error has this frame's line of CONTEXT already */

    bool may_commit;
    bool chains; /* the next transaction begins with `modes` */
    struct session_modes modes;
    /* The procedure or DO block that the instruction has called and that has stopped at a COMMIT. */
    struct pl_frame *callee;
    struct plan *call_plan; /* of a callee that is a procedure */
};

/* Work that is worth about one instruction for each 64 bytes. */
static inline void pl_charge(struct pl_frame *fr, size_t bytes)
{
    fr->fuel -= (int64_t)(bytes / 64);
}

static inline void pl_set_found(struct pl_frame *fr, bool is_found)
{
    fr->slots[fr->program->found_slot].value = datum_bool(is_found);
}

/* Whether the value is large and is the very bytes of a variable, which last during a CALL. */
static inline bool pl_is_in_variable(const struct pl_frame *fr, const struct datum *d)
{
    for (int i = 0; !d->is_null && d->len >= ARRAY_PINNED_BYTES_MIN && i < fr->program->nslots;
         i++) {
        const struct datum *v = &fr->slots[i].value;
        if (!v->is_null && v->p == d->p && v->len == d->len) {
            return true;
        }
    }
    return false;
}

/* ---- machine.c ---- */

/* Takes a reference to the program. All variables are NULL. */
struct pl_frame *pl_frame_create(struct fiber *f, struct session *s, struct pl_program *p);
/* Of one that has not begun, or has stopped at COMMIT or ROLLBACK. The copy borrows its values. */
struct status *pl_frame_copy(struct pl_frame *from, struct pl_frame **out) STATUS_MUST_CHECK;
/* Destroys the original, and leaves to the copy what that still borrows. The copy may be NULL. */
void pl_frame_replace(struct pl_frame *original, struct pl_frame *copy);
void pl_frame_destroy(struct pl_frame *fr); /* NULL is fine */
/* Back to its first instruction. Only the planted bug CALL_FROM_START does that. */
void pl_frame_rewind(struct pl_frame *fr);
/* Runs until the program returns or ends the transaction, which fr->state then tells. */
struct status *pl_run(struct pl_frame *fr) STATUS_MUST_CHECK;
/* Adds the frame's line of CONTEXT. */
struct status *pl_add_context(const struct pl_frame *fr, struct status *st);
struct pl_nested *pl_nest(struct pl_frame *fr, enum pl_nested_kind kind);
/* Ends the states from that depth on. */
void pl_leave(struct pl_frame *fr, int depth);

/* ---- site.c ---- */

void pl_context_of(const struct plan_env *env, struct pl_context *out);
uint64_t pl_stamp(struct pl_program *p, const struct pl_context *context, uint64_t revision);
/* Makes fr->env and fr->eval current. */
void pl_refresh(struct pl_frame *fr);
/* The part of it that follows when fr->env has been set. */
void pl_take_env(struct pl_frame *fr);
static inline const struct plan_env *pl_env(struct pl_frame *fr)
{
    if (fr->stamp == 0) {
        pl_refresh(fr);
    }
    return &fr->env;
}

struct status *pl_bind_slowly(struct pl_frame *fr, struct pl_site *site,
                              struct pl_binding **out) STATUS_MUST_CHECK;
/* The same, but an error is not given the site's text. */
struct status *pl_bind_quietly(struct pl_frame *fr, struct pl_site *site,
                               struct pl_binding **out) STATUS_MUST_CHECK;
/* The binding lasts as long as what is in the scratch arena. */
static inline STATUS_MUST_CHECK struct status *pl_bind(struct pl_frame *fr, struct pl_site *site,
                                                       struct pl_binding **out)
{
    struct pl_binding *b = site->bindings;
    bool holds = b != NULL && b->stamp == fr->stamp && b->epoch == fr->epoch;
    for (int i = 0; holds && i < b->nguards; i++) {
        holds = fr->slots[b->guards[i].slot].shape == b->guards[i].shape;
    }
    *out = b;
    return holds ? NULL : pl_bind_slowly(fr, site, out);
}
/* For one run, with the present values of the variables as constants. */
struct status *pl_bind_values(struct pl_frame *fr, struct pl_site *site,
                              struct pl_binding **out) STATUS_MUST_CHECK;
/* The same for a statement that is analyzed while it runs. It lies in the scratch arena. */
const struct plan_variables *pl_values_hook(struct pl_frame *fr, struct pl_site *site);
void pl_site_deinit(struct pl_site *site);
/* NULL: the node is no variable. */
const struct pl_use *pl_site_use(const struct pl_site *site, const ProtobufCMessage *node);
/* The same for an expression, which must be nothing but the variable. */
const struct pl_use *pl_site_plain_use(const struct pl_site *site, const PgQuery__Node *n);
/* As an assignment converts: by the text form where there is no cast. */
struct status *pl_coerce(struct analyzer *z, struct expr *e, const struct pl_type *to,
                         struct expr **out) STATUS_MUST_CHECK;
/* Makes a position one in the text, or else adds the text to CONTEXT. */
struct status *pl_sql_error(struct status *st, const char *text, enum pl_form form, int shift);
const char *pl_form_name(enum pl_form form);

static inline struct pl_cell *pl_input_cell(struct pl_frame *fr, struct pl_input in)
{
    struct pl_cell *c = in.slot == PL_OPERAND ? &fr->operand : &fr->slots[in.slot];
    return in.field == PL_WHOLE ? c : &c->fields[in.field];
}
struct status *pl_input_value(struct pl_frame *fr, struct pl_input in,
                              struct datum *out) STATUS_MUST_CHECK;
/* 55000 or 42703 if the record has no such field. */
struct status *pl_locate(const struct pl_frame *fr, const struct pl_place *place,
                         struct pl_input *out, const struct pl_type **out_type) STATUS_MUST_CHECK;

/* ---- eval.c ---- */

struct pl_node {
    /* NULL: it is the variable in `input`, which is no array and no record. */
    struct status *(*eval)(const struct pl_node *n, struct pl_frame *fr, struct datum *out);
    struct pl_input input;
    int nargs;
    const struct pl_node **args;
    struct datum value;
    const struct expr *e;
    bool is_inline; /* the result */
    int ninputs;    /* of a part that expr_eval() computes: the parameters in it */
    int *params;
    const struct pl_binding *binding;
};

/* Makes the nodes of the binding, unless the expression needs a portal. */
void pl_compile_nodes(struct pl_binding *b, const struct expr *e, bool has_target);
/* Whether a call of constants in it fails, which PostgreSQL reports as it does for a statement. */
bool pl_has_failing_constant(const struct expr *e);

static inline STATUS_MUST_CHECK struct status *pl_node_eval(const struct pl_node *n,
                                                            struct pl_frame *fr, struct datum *out)
{
    if (n->eval == NULL) {
        *out = fr->slots[n->input.slot].value;
        return NULL;
    }
    return n->eval(n, fr, out);
}

struct status *pl_value_slowly(struct pl_frame *fr, struct pl_site *site, struct pl_binding **io,
                               struct datum *out) STATUS_MUST_CHECK;
/* The value of a bound expression. It may lie in the scratch arena or in a variable. *io may become
 * a newer binding. */
static inline STATUS_MUST_CHECK struct status *pl_value(struct pl_frame *fr, struct pl_site *site,
                                                        struct pl_binding **io, struct datum *out)
{
    const struct pl_binding *b = *io;
    return b->node != NULL && !b->calls_session ? pl_node_eval(b->node, fr, out)
                                                : pl_value_slowly(fr, site, io, out);
}
/* Of a site that has a wanted type. */
struct status *pl_eval(struct pl_frame *fr, struct pl_site *site,
                       struct datum *out) STATUS_MUST_CHECK;
/* Of any site, in its text form. NULL for NULL. */
struct status *pl_eval_text(struct pl_frame *fr, struct pl_site *site,
                            const char **out) STATUS_MUST_CHECK;
struct status *pl_output(struct pl_frame *fr, type_oid type, const struct datum *value,
                         const char **out) STATUS_MUST_CHECK;

/* ---- assign.c ---- */

/* A row value that has been taken apart. */
struct pl_row {
    struct pl_shape *shape; /* NULL if the row is NULL */
    struct datum *values;
    bool is_missing; /* a query has found no row, and all values are NULL */
};

struct pl_shape *pl_shape_of_desc(const Sherd__V1__TypeDesc *t);
void pl_forget_shapes(struct pl_shared *shared);
struct status *pl_row_open(struct pl_frame *fr, type_oid type, struct datum value,
                           struct pl_row *out) STATUS_MUST_CHECK;
/* Evaluates an expression of a record type. */
struct status *pl_row_value(struct pl_frame *fr, struct pl_site *site, struct pl_binding *b,
                            struct pl_row *out) STATUS_MUST_CHECK;

struct status *pl_convert_slowly(struct pl_frame *fr, const struct pl_type *from,
                                 const struct pl_type *to, struct datum *io) STATUS_MUST_CHECK;
static inline STATUS_MUST_CHECK struct status *pl_convert(struct pl_frame *fr,
                                                          const struct pl_type *from,
                                                          const struct pl_type *to,
                                                          struct datum *io)
{
    bool is_same = from->oid == to->oid && (to->typmod < 0 || to->typmod == from->typmod) &&
                   (to->domain == 0 || to->domain == from->domain);
    return is_same ? NULL : pl_convert_slowly(fr, from, to, io);
}

/* Gives a record of a composite type its shape, without asking its domain. */
struct status *pl_record_instantiate(struct pl_frame *fr,
                                     const struct pl_variable *v) STATUS_MUST_CHECK;
struct status *pl_clear(struct pl_frame *fr, struct pl_variable *v) STATUS_MUST_CHECK;
struct status *pl_assign(struct pl_frame *fr, const struct pl_place *place,
                         const struct pl_type *type, struct datum value) STATUS_MUST_CHECK;
/* To a record, or field by field to a list. */
struct status *pl_assign_row(struct pl_frame *fr, const struct pl_targets *targets,
                             const struct pl_row *row) STATUS_MUST_CHECK;
struct status *pl_run_assignment(struct pl_frame *fr, struct pl_site *site) STATUS_MUST_CHECK;

/* ---- query.c ---- */

/* Receives what a statement gives. */
struct pl_sink {
    struct sink sink;
    struct pl_frame *fr;
    struct status *(*take)(struct pl_sink *sink, const struct batch *b); /* NULL: only count */
    int64_t limit;          /* so many rows are enough; 0: all are wanted */
    struct pl_shape *shape; /* NULL: it gives no rows. It lasts as the scratch arena does */
    int64_t count;          /* of the rows given, or else changed */
    struct datum *first;    /* for pl_take_first() */
    bool is_write;
    bool wants_arguments;       /* of a CALL, in place of its result */
    struct pl_binding *binding; /* that was run; or NULL */
    int nparams;                /* of a dynamic statement */
    type_oid *types;
    struct datum *params;
};

struct status *pl_take_first(struct pl_sink *sink, const struct batch *b) STATUS_MUST_CHECK;
/* The first row, or a row of NULLs. */
struct pl_row pl_first_row(struct pl_sink *sink);
void pl_sink_init(struct pl_sink *sink, struct pl_frame *fr);
struct status *pl_query_run(struct pl_frame *fr, const struct pl_query *q,
                            struct pl_sink *sink) STATUS_MUST_CHECK;
/* Opens a cursor and sets sink->shape. With `out_is_open`, a statement that is no plain query runs
 * at once instead. */
struct status *pl_query_open(struct pl_frame *fr, const struct pl_query *q, const char *name,
                             unsigned options, struct pl_sink *sink,
                             bool *out_is_open) STATUS_MUST_CHECK;
struct status *pl_run_sql(struct pl_frame *fr, const struct pl_instruction *i) STATUS_MUST_CHECK;
struct status *pl_run_perform(struct pl_frame *fr,
                              const struct pl_instruction *i) STATUS_MUST_CHECK;

/* ---- loops.c, which also has the cursors ---- */

struct status *pl_range_open(struct pl_frame *fr, const struct pl_instruction *i) STATUS_MUST_CHECK;
struct status *pl_rows_open(struct pl_frame *fr, const struct pl_instruction *i) STATUS_MUST_CHECK;
struct status *pl_array_open(struct pl_frame *fr, const struct pl_instruction *i) STATUS_MUST_CHECK;
/* These assign the next item, if there is one. */
struct status *pl_rows_next(struct pl_frame *fr, const struct pl_instruction *i,
                            bool *out_found) STATUS_MUST_CHECK;
struct status *pl_array_next(struct pl_frame *fr, const struct pl_instruction *i,
                             bool *out_found) STATUS_MUST_CHECK;
/* Before the transaction ends: reads what the loops still have to go over. */
struct status *pl_loops_detach(struct pl_frame *fr) STATUS_MUST_CHECK;
void pl_items_unref(struct pl_frame *fr, struct pl_items *items);
struct status *pl_run_open(struct pl_frame *fr, const struct pl_instruction *i) STATUS_MUST_CHECK;
struct status *pl_run_fetch(struct pl_frame *fr, const struct pl_instruction *i) STATUS_MUST_CHECK;
struct status *pl_run_close(struct pl_frame *fr, const struct pl_instruction *i) STATUS_MUST_CHECK;

/* ---- raise.c ---- */

struct status *pl_run_raise(struct pl_frame *fr, const struct pl_instruction *i) STATUS_MUST_CHECK;
struct status *pl_run_assert(struct pl_frame *fr, const struct pl_instruction *i) STATUS_MUST_CHECK;
struct status *pl_run_diagnostics(struct pl_frame *fr,
                                  const struct pl_instruction *i) STATUS_MUST_CHECK;
/* "ERROR" or "WARNING" if plpgsql.extra_errors or plpgsql.extra_warnings names the check; or NULL. */
const char *pl_extra_check(struct session *s, const char *check);
bool pl_setting_is_on(struct session *s, const char *name, bool otherwise);

/* ---- result.c ---- */

struct status *pl_run_return(struct pl_frame *fr, const struct pl_instruction *i) STATUS_MUST_CHECK;
struct status *pl_run_return_next(struct pl_frame *fr,
                                  const struct pl_instruction *i) STATUS_MUST_CHECK;
struct status *pl_run_return_query(struct pl_frame *fr,
                                   const struct pl_instruction *i) STATUS_MUST_CHECK;
/* One value for each OUT parameter. */
struct status *pl_output_values(struct pl_frame *fr, struct datum *values) STATUS_MUST_CHECK;

/* ---- call.c ---- */

struct status *pl_run_call(struct pl_frame *fr, const struct pl_instruction *i) STATUS_MUST_CHECK;

/* ---- inline.c ---- */

/* routine_language.inline_call */
struct status *pl_inline_call(struct analyzer *z, const struct routine *r, struct expr *const *args,
                              struct expr **out) STATUS_MUST_CHECK;

/* ---- inline_trigger.c ---- */

struct status *pl_inline_trigger(struct analyzer *z, const struct routine *r,
                                 struct inlined_rows *rows, bool *out_done) STATUS_MUST_CHECK;

/* ---- programs.c ---- */

/* A reference. `table` is the id of a trigger's table, or 0. */
struct status *pl_program_of(struct fiber *f, struct session *s, const struct plan_env *env,
                             const struct routine *r, uint32_t table,
                             struct pl_program **out) STATUS_MUST_CHECK;
/* The position of an error counts characters of the text. */
struct status *pl_program_of_block(struct fiber *f, struct session *s, const char *text,
                                   struct pl_program **out) STATUS_MUST_CHECK;
struct status *pl_validate(struct fiber *f, struct session *s, const struct plan_env *env,
                           const Sherd__V1__RoutineDesc *d) STATUS_MUST_CHECK;
void pl_program_unref(struct pl_program *p);

#endif
