/* See row_address.h. */
#include "row_address.h"

#include "analyze/analyze.h"
#include "analyze/routine/variable.h"
#include "analyze/select.h"
#include "catalog/names.h"
#include "collate.h"
#include "record.h"
#include "router/router.h"
#include "row_address_version.h"

/* ---- the session's functions ---- */

#define FUNCTION(text)                                                                             \
    {                                                                                              \
        .name = (text), .class = FUNC_SCALAR, .volatility = FUNC_STABLE, .is_variadic = true,      \
        .needs_session = true, .result = TYPE_ANY, .nargs = 1, .args = {TYPE_ANY},                 \
    }

static const struct func_def functions[ADDRESS_FUNCTIONS] = {
    [ADDRESS_GIVE] = FUNCTION("row_address"),     [ADDRESS_GIVE_ALL] = FUNCTION("row_addresses"),
    [ADDRESS_PEEK] = FUNCTION("address_of"),      [ADDRESS_FOUND] = FUNCTION("only_row"),
    [ADDRESS_KEY] = FUNCTION("key_at"),           [ADDRESS_KEYS] = FUNCTION("keys_at"),
    [ADDRESS_ROWS] = FUNCTION("key_rows_at"),     [ADDRESS_BOUND] = FUNCTION("key_bound"),
    [ADDRESS_REACHES] = FUNCTION("reaches_keys"), [ADDRESS_SPLIT] = FUNCTION("split_address")};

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
    z->q->uses_addresses = true;
    return e;
}

bool is_address(struct analyzer *z, const struct expr *e, type_oid type)
{
    struct datum ignored;
    if (e->type != TYPE_UNKNOWN) {
        return e->type == type;
    }
    return e->kind == EXPR_PARAM ||
           (e->kind == EXPR_CONST && !e->value.is_null &&
            !status_consume(type_input(z->a, NULL, type, -1, datum_slice(&e->value), &ignored)));
}

static type_oid key_type(const struct analyzer *z, const struct expr *ctid)
{
    return query_ctid(z->q, ctid) == TYPE_TID_ARRAY ? type_element(ctid->type) : ctid->type;
}

/* ---- the mark ---- */

static bool is_ctid_tid(const struct plan_env *env)
{
    return !env->is_ctid_key && !env->is_stored_text && env->view == NULL && env->trace == NULL;
}

void ctid_mark(const struct analyzer *z, struct expr *key)
{
    (void)ctid_marked(key, is_ctid_tid(z->env) ? TYPE_TID : 0);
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

struct expr *ctid_as_element(struct analyzer *z, struct expr *e)
{
    bool is_array = query_ctid(z->q, e) == TYPE_TID && type_element(e->type) != 0;
    return is_array ? ctid_as_address(z, e) : e;
}

struct expr *ctid_behind(struct expr *e)
{
    return e->kind == EXPR_CALL && e->func == &functions[ADDRESS_GIVE] ? e->args[0] : e;
}

/* A key that is a string is assigned to a string as it is, so that `ctid = column` finds its row. */
struct expr *ctid_for_cast(struct analyzer *z, struct expr *e, type_oid to, enum cast_context cc)
{
    type_oid mark = query_ctid(z->q, e);
    bool is_printed =
        type_is_string(to) || (mark == TYPE_TID_ARRAY && type_is_string(type_element(to)));
    bool is_shown =
        cc == CAST_EXPLICIT || (cc == CAST_ASSIGNMENT && !type_is_string(key_type(z, e)));
    return to == mark || (is_printed && is_shown) ? ctid_as_address(z, e) : ctid_as_key(z, e);
}

int ctid_columns(const struct expr *e, struct expr ***out)
{
    /* system_column.c makes CASE WHEN first IS NOT NULL THEN ROW(...) END. The names come last. */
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

static bool is_whole_key(const struct query *q, const struct expr *e)
{
    const struct var *v = e->kind == EXPR_COLUMN ? &q->vars[e->index] : NULL;
    if (v == NULL || v->table == NULL || strcmp(v->name, "ctid") == 0) {
        return false;
    }
    const Sherd__V1__IndexDesc *primary = v->table->table->indexes[0];
    return primary->n_columns == 1 && (int)primary->columns[0]->ordinal == v->ordinal;
}

struct status *ctid_cast_in_definition(struct analyzer *z, const PgQuery__Node *operand,
                                       struct expr **io)
{
    if (is_ctid_tid(z->env) || operand->node_case != PG_QUERY__NODE__NODE_COLUMN_REF ||
        (*io)->type == TYPE_TID) {
        return NULL;
    }
    struct expr **columns = NULL;
    const char *name = name_last(operand->column_ref->fields, operand->column_ref->n_fields);
    if (strcmp(name, "ctid") != 0 ||
        (!is_whole_key(z->q, *io) && ctid_columns(*io, &columns) == 0)) {
        return NULL;
    }
    *io = address_expr(z, ADDRESS_GIVE, TYPE_TID, 1, io);
    return NULL;
}

/* ---- block and offset ---- */

/* A variable or a column of a sub-select may hold a ctid. The tids of a table are the user's own, and
 * so are those in its expressions, such as the key of an index, which must not need the session. */
static bool may_be_address(const struct analyzer *z, const struct expr *e)
{
    if (e->kind == EXPR_CALL) {
        return address_function_of(e->func) != ADDRESS_FUNCTIONS;
    }
    if (!is_ctid_tid(z->env) || z->env->is_sealed) {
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
    struct status *st = status_detail(
        status_new(UNSUPPORTED, "%s", message),
        "A ctid follows from the row's primary key, so even the rows of a small table can lie in "
        "any block and at any offset.");
    return status_hint(st, "%s", hint);
}

struct status *ctid_refuse_split(void)
{
    return ctid_misleads("a ctid cannot be taken apart into block and offset",
                         "Divide the table by its primary key.");
}

/* A stored query gets the call also when it is only verified, which then finds it (refused.h). */
static struct expr *guard_parts(struct analyzer *z, struct expr *e)
{
    bool is_run = (!z->env->is_definition || z->env->view != NULL) && z->env->trace == NULL;
    return is_run && shows_address(z, e) ? address_expr(z, ADDRESS_SPLIT, e->type, 1, &e) : e;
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
    return e;
}

/* ---- values that meet ---- */

bool ctid_have_same_key(const struct analyzer *z, const struct expr *x, const struct expr *y)
{
    type_oid left = key_type(z, x), right = key_type(z, y);
    if (left == TYPE_RECORD && right == TYPE_RECORD) { /* The typmod tells the fields. */
        return x->typmod == y->typmod || x->typmod < 0 || y->typmod < 0;
    }
    return left == right || (type_is_integer(left) && type_is_integer(right));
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
        if (query_ctid(z->q, e) == mark) {
            needs_addresses |= !ctid_have_same_key(z, first, e);
        } else if (is_address(z, e, mark)) {
            needs_addresses = true;
        } else if (e->kind != EXPR_CONST || e->type != TYPE_UNKNOWN || !e->value.is_null) {
            return 0; /* They meet a key. */
        }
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

type_oid ctid_gather_result(struct analyzer *z, struct block *b)
{
    const struct var *v = &z->q->vars[b->outs[0]];
    if (v->ctid == TYPE_TID && type_element(v->type) != 0) {
        give_result(z, b, 0);
    }
    return z->q->vars[b->outs[0]].ctid != 0 ? TYPE_TID_ARRAY : 0;
}

/* In SELECT ctid, id both columns are one var. */
static bool is_also_unmarked(const struct block *b, const type_oid *marks, int i)
{
    for (int k = 0; k < b->nouts; k++) {
        if (marks[k] == 0 && b->outs[k] == b->outs[i]) {
            return true;
        }
    }
    return false;
}

void ctid_mark_results(struct analyzer *z, struct block *b, const type_oid *marks)
{
    for (int i = 0; i < b->nouts; i++) {
        if (marks[i] != 0 && is_also_unmarked(b, marks, i)) {
            replace_result(z, b, i, query_column(z->q, b->outs[i]));
        }
        z->q->vars[b->outs[i]].ctid = marks[i];
    }
}

/* The body of a SQL function casts its result to the declared type by itself. */
static bool gives_addresses(const struct analyzer *z)
{
    return z->env->variables == NULL || z->env->variables->analyzed == NULL;
}

/* RETURNING hands the new version to its writer, and postgres_fdw locks the rows that it writes. */
static void settle_version(struct analyzer *z, struct expr *address)
{
    if (address->nargs > 1 && (z->q->dml != nullptr || z->q->has_locks)) {
        call_append(z, address, expr_const(z->a, TYPE_BOOL, datum_bool(true)));
    }
}

static void give_with_version(struct analyzer *z, struct block *b, int i)
{
    struct expr *address = ctid_as_address(z, query_column(z->q, b->outs[i]));
    ctid_append_version_of_result(z, b->rel, b->outs[i], address);
    settle_version(z, address);
    replace_result(z, b, i, address);
}

/* SELECT (SELECT ctid ...) and SELECT ARRAY(SELECT ctid ...), which is how PL/pgSQL computes an
 * assignment, return every row of the sub-select. So that can give the addresses, with their versions. */
static bool give_in_subselect(struct analyzer *z, struct block *b)
{
    struct rel *top = b->rel;
    if (b->nouts != 1 || top->kind != REL_PROJECT || top->left->kind != REL_ONE ||
        top->nexprs != 1) {
        return false;
    }
    struct expr *e = top->exprs[0];
    if (e->kind != EXPR_SUBPLAN || (e->subkind != SUBPLAN_SCALAR && e->subkind != SUBPLAN_ARRAY)) {
        return false;
    }
    struct subplan *sp = z->q->subplans[e->index];
    if (z->q->vars[sp->outs[0]].ctid != TYPE_TID) {
        return false;
    }
    struct block inner = {.rel = sp->rel, .nouts = 1, .outs = sp->outs, .names = &sp->name};
    give_with_version(z, &inner, 0);
    sp->rel = inner.rel;
    sp->outs = inner.outs;
    e->type = z->q->vars[b->outs[0]].ctid;
    e->typmod = -1;
    e->domain = e->collation = 0;
    b->outs[0] = top->vars[0] = query_var_of(z->q, b->names[0], e);
    return true;
}

void ctid_give_results(struct analyzer *z, struct block *b)
{
    for (int i = 0; i < b->nouts && gives_addresses(z); i++) {
        if (z->q->vars[b->outs[i]].ctid != 0 && !give_in_subselect(z, b)) {
            give_with_version(z, b, i);
        }
    }
}

void ctid_give_returning(struct analyzer *z, struct dml *d)
{
    for (int i = 0; i < d->nreturning && gives_addresses(z); i++) {
        struct expr *key = d->returning[i];
        d->returning[i] = ctid_as_address(z, key);
        if (query_ctid(z->q, key) == TYPE_TID) {
            ctid_append_version_of_target(z, key, d->returning[i]);
            settle_version(z, d->returning[i]);
        }
    }
}
