/* See row_address.h. */
#include "row_address.h"

#include "analyze/analyze.h"
#include "analyze/routine/variable.h"
#include "analyze/select.h"
#include "collate.h"
#include "record.h"
#include "router/router.h"
#include "row_address_order.h"

/* ---- the session's functions ---- */

#define FUNCTION(text)                                                                             \
    {                                                                                              \
        .name = (text), .class = FUNC_SCALAR, .volatility = FUNC_STABLE, .is_variadic = true,      \
        .needs_session = true, .result = TYPE_ANY, .nargs = 1, .args = {TYPE_ANY},                 \
    }

static const struct func_def functions[ADDRESS_FUNCTIONS] = {
    [ADDRESS_GIVE] = FUNCTION("row_address"),    [ADDRESS_GIVE_ALL] = FUNCTION("row_addresses"),
    [ADDRESS_PEEK] = FUNCTION("address_of"),     [ADDRESS_FOUND] = FUNCTION("only_row"),
    [ADDRESS_KEYS] = FUNCTION("keys_at"),        [ADDRESS_BOUND] = FUNCTION("key_at"),
    [ADDRESS_SPLIT] = FUNCTION("split_address"), [ADDRESS_ORDERED] = FUNCTION("ordered_tid")};

enum address_function address_function_of(const struct func_def *f)
{
    enum address_function which = f->id == 0 ? ADDRESS_GIVE : ADDRESS_FUNCTIONS;
    while (which < ADDRESS_FUNCTIONS && f != &functions[which]) {
        which++;
    }
    return which;
}

const struct func_def *address_function(enum address_function which)
{
    return &functions[which];
}

struct expr *address_expr(struct analyzer *z, enum address_function which, type_oid result, int n,
                          struct expr *const *args)
{
    struct expr **copies = ARENA_ARRAY(z->a, struct expr *, n);
    for (int i = 0; i < n; i++) {
        copies[i] = expr_copy(z->a, ctid_as_key(z, args[i]));
    }
    struct expr *e = expr_call(z->a, &functions[which], result, n, copies);
    e->typmod = -1;
    e->location = args[0]->location;
    return e;
}

bool is_address(const struct expr *e, type_oid type)
{
    return e->type == type || e->type == TYPE_UNKNOWN;
}

/* ---- the mark ---- */

bool ctid_is_in_definition(const struct plan_env *env)
{
    return env->is_new_definition || env->is_stored_text || env->view != NULL || env->trace != NULL;
}

struct expr *ctid_make(struct analyzer *z, int n, struct expr *const *columns,
                       const char *const *names, struct expr *version)
{
    struct expr **fields = ARENA_ARRAY(z->a, struct expr *, n + 1);
    const char **field_names = ARENA_ARRAY(z->a, const char *, n + 1);
    for (int i = 0; i <= n; i++) {
        fields[i] = i < n ? columns[i] : version;
        field_names[i] = i < n ? names[i] : "xmin";
    }
    struct expr *is_row = expr_bool(z->a, EXPR_IS_NULL, 1, fields);
    struct expr *key = record_make(z, n + 1, fields, field_names, -1);
    struct expr *e = expr_bool(z->a, EXPR_CASE, 2, (struct expr *[]){is_row, key});
    is_row->negate = true;
    e->type = key->type;
    e->typmod = key->typmod;
    return ctid_marked(e, TYPE_TID);
}

struct expr *ctid_marked(struct expr *e, type_oid mark)
{
    if (mark != 0 && e->type != mark) {
        e->domain = mark;
    }
    return e;
}

struct expr *ctid_as_key(struct analyzer *z, struct expr *e)
{
    if (query_ctid(z->q, e) == 0) {
        return e;
    }
    struct expr *key = ARENA_NEW(z->a, struct expr);
    type_oid domain = query_domain(z->q, e);
    *key = *e;
    key->domain = domain != 0 ? domain : e->type;
    return key;
}

struct expr *ctid_as_address(struct analyzer *z, struct expr *e)
{
    type_oid mark = query_ctid(z->q, e);
    return mark == 0
               ? e
               : address_expr(z, mark == TYPE_TID ? ADDRESS_GIVE : ADDRESS_GIVE_ALL, mark, 1, &e);
}

struct expr *ctid_behind(struct expr *e)
{
    return e->kind == EXPR_CALL && e->func == &functions[ADDRESS_GIVE] ? e->args[0] : e;
}

struct expr *ctid_for_cast(struct analyzer *z, struct expr *e, type_oid to)
{
    return to == e->type ? ctid_as_key(z, e) : ctid_as_address(z, e);
}

int ctid_fields(const struct expr *e, struct expr ***out)
{
    /* It is CASE WHEN first IS NOT NULL THEN ROW(...) END. The names come last. */
    if (e->kind != EXPR_CASE || e->nargs != 2 || e->args[1]->kind != EXPR_CALL ||
        e->args[1]->func->id != RECORD_MAKE) {
        return 0;
    }
    const struct expr *test = e->args[0], *row = e->args[1];
    if (test->kind != EXPR_IS_NULL || !test->negate || !expr_equal(test->args[0], row->args[0])) {
        return 0;
    }
    *out = row->args;
    return row->nargs - 1;
}

int ctid_columns(const struct expr *e, struct expr ***out)
{
    int n = ctid_fields(e, out);
    return n > 0 && (*out)[n - 1]->type == TYPE_XID ? n - 1 : n;
}

int ctid_sort_columns(struct analyzer *z, const struct expr *e, struct expr ***out)
{
    int n = query_ctid(z->q, e) == TYPE_TID ? ctid_columns(e, out) : 0;
    for (int i = 0; i < n; i++) { /* Records are compared without collations. */
        const char *locale = NULL;
        const struct expr *c = (*out)[i];
        if (status_consume(
                collation_sorts_by(z->env, z->a, c->type, collation_of(z->q, c), &locale)) ||
            locale != NULL) {
            return 0;
        }
    }
    return n;
}

/* ---- block and offset ---- */

/* A variable or a column of a sub-select may hold a ctid. The tids of a table are the user's own, and
 * so are those in its expressions, such as the key of an index, which must not need the session. */
static bool may_be_address(const struct analyzer *z, const struct expr *e)
{
    if (e->kind == EXPR_CALL) {
        return address_function_of(e->func) != ADDRESS_FUNCTIONS;
    }
    if (ctid_is_in_definition(z->env) || z->env->is_sealed) {
        return false;
    }
    return e->kind == EXPR_COLUMN ? z->q->ndeps > 0 && z->q->vars[e->index].table_oid == 0
                                  : e->kind == EXPR_PARAM && !z->has_lifted_literals;
}

/* Whether e is an address, or a string from which its numbers can still be read. */
static bool shows_address(const struct analyzer *z, const struct expr *e)
{
    if (e->type == TYPE_TID || e->type == TYPE_TID_ARRAY) {
        return may_be_address(z, e);
    }
    if (!type_is_string(e->type) || (e->kind == EXPR_CALL && strcmp(e->func->name, "md5") == 0)) {
        return false;
    }
    for (int i = 0; i < e->nargs; i++) {
        if (shows_address(z, e->args[i])) {
            return true;
        }
    }
    return false;
}

struct status *ctid_misleads(const char *message, const char *hint)
{
    struct status *st = status_detail(status_new(UNSUPPORTED, "%s", message),
                                      "A ctid is a hash of the row's primary key and version, so "
                                      "even the rows of a small table can lie in "
                                      "any block and at any offset.");
    return status_hint(st, "%s", hint);
}

struct status *ctid_refuse_split(void)
{
    return ctid_misleads("a ctid cannot be taken apart into block and offset",
                         "Divide the table by its primary key.");
}

bool ctid_is_order(const char *op)
{
    return (op[0] == '<' || op[0] == '>') && (op[1] == '\0' || strcmp(op + 1, "=") == 0);
}

/* A stored query gets its guards also when it is only verified, which then finds them (refused.h). */
bool ctid_may_be_guarded(const struct analyzer *z)
{
    return (!z->env->is_definition || z->env->view != NULL) && z->env->trace == NULL;
}

static struct expr *guard_parts(struct analyzer *z, struct expr *e)
{
    return ctid_may_be_guarded(z) && shows_address(z, e)
               ? address_expr(z, ADDRESS_SPLIT, e->type, 1, &e)
               : e;
}

struct expr *ctid_guard_cast(struct analyzer *z, struct expr *e, type_oid to)
{
    type_oid item = type_element(to) != 0 ? type_element(to) : to;
    const struct type_info *t = type_find(item);
    bool has_numbers = item == TYPE_POINT || type_is_row(item) || (t != NULL && t->category == 'N');
    return has_numbers ? guard_parts(z, e) : e;
}

struct expr *ctid_guard_argument(struct analyzer *z, struct expr *e, const struct func_def *f)
{
    /* Parts of the names of the functions, also behind operators, that cut or search a string. */
    static const char *const words[] = {"substr", "split_part", "string_to_",  "left",
                                        "right",  "regex",      "starts_with", "like",
                                        "strpos", "position",   "to_number"};
    for (size_t i = 0; e->nargs > 0 && i < sizeof(words) / sizeof(*words); i++) {
        if (strstr(f->name, words[i]) != NULL) {
            return type_is_string(e->type) ? guard_parts(z, e) : e;
        }
    }
    return ctid_ordered_argument(z, e, f);
}

/* ---- values that meet ---- */

bool ctid_have_same_key(const struct expr *x, const struct expr *y)
{
    return x->typmod == y->typmod || x->typmod < 0 || y->typmod < 0; /* It tells the fields. */
}

type_oid ctid_meet(struct analyzer *z, int n, struct expr **es)
{
    int at_first = 0;
    while (at_first < n && query_ctid(z->q, es[at_first]) == 0) {
        at_first++;
    }
    if (at_first == n) {
        return 0;
    }
    const struct expr *first = es[at_first];
    type_oid mark = query_ctid(z->q, first);
    bool needs_addresses = false;
    for (int i = 0; i < n; i++) {
        const struct expr *e = es[i];
        bool is_null = e->kind == EXPR_CONST && e->type == TYPE_UNKNOWN && e->value.is_null;
        needs_addresses |= query_ctid(z->q, e) == mark ? !ctid_have_same_key(first, e) : !is_null;
    }
    for (int i = 0; i < n && needs_addresses; i++) {
        es[i] = ctid_as_address(z, es[i]);
    }
    return needs_addresses ? 0 : mark;
}

/* ---- results ---- */

static void replace_result(struct analyzer *z, struct block *b, int i, struct expr *e)
{
    int *outs = ARENA_ARRAY(z->a, int, b->nouts);
    memcpy(outs, b->outs, sizeof(int) * (size_t)b->nouts);
    outs[i] = query_var_of(z->q, b->names[i], e);
    b->outs = outs;
    b->rel = rel_widen(z->q, b->rel, 1);
    b->rel->exprs[b->rel->nexprs++] = e;
    b->rel->vars[b->rel->nvars++] = outs[i];
}

static void give_result(struct analyzer *z, struct block *b, int i)
{
    if (z->q->vars[b->outs[i]].ctid != 0) {
        replace_result(z, b, i, ctid_as_address(z, query_column(z->q, b->outs[i])));
    }
}

/* The column, or the literal in it that has no type yet. */
static struct expr *result_value(struct analyzer *z, const struct block *b, int i)
{
    const struct expr *source =
        z->q->vars[b->outs[i]].type == TYPE_UNKNOWN ? block_source(b, i) : NULL;
    return source != NULL ? (struct expr *)source : query_column(z->q, b->outs[i]);
}

type_oid ctid_meet_results(struct analyzer *z, struct block *left, struct block *right, int column)
{
    if (z->q->vars[left->outs[column]].ctid == 0 && z->q->vars[right->outs[column]].ctid == 0) {
        return 0;
    }
    struct expr *given[] = {result_value(z, left, column), result_value(z, right, column)};
    struct expr *met[] = {given[0], given[1]};
    type_oid mark = ctid_meet(z, 2, met);
    if (met[0] != given[0] || met[1] != given[1]) {
        give_result(z, left, column);
        give_result(z, right, column);
    }
    return mark;
}

void ctid_mark_results(struct analyzer *z, struct block *b, const type_oid *marks)
{
    for (int i = 0; i < b->nouts; i++) {
        z->q->vars[b->outs[i]].ctid = marks[i];
    }
}

/* The body of a SQL function casts its result to the declared type by itself. */
static bool gives_addresses(const struct analyzer *z)
{
    return z->env->variables == NULL || z->env->variables->analyzed == NULL;
}

void ctid_give_results(struct analyzer *z, struct block *b)
{
    for (int i = 0; i < b->nouts && gives_addresses(z); i++) {
        give_result(z, b, i);
    }
}

void ctid_give_returning(struct analyzer *z, struct dml *d)
{
    for (int i = 0; i < d->nreturning && gives_addresses(z); i++) {
        d->returning[i] = ctid_as_address(z, d->returning[i]);
    }
}
