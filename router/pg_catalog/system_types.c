/* Types, functions, operators and what belongs to them: facts that are the same in every database.
 */
#include "system_routines.h"

#include "catalog/acl.h"
#include "catalog/derived/cast_facts.h"
#include "catalog/opclass.h"
#include "print/stored_code.h"
#include "base/check.h"
#include "ddl/extension.h"
#include "sql/calls.h"
#include "sql/expr.h"
#include "sql/type_measures.h"

#define TYPES_MAX 256

static void put_zeros(struct row_maker *m, int n)
{
    for (int i = 0; i < n; i++) {
        put_int(m, 0);
    }
}

/* ---- pg_type ---- */

uint32_t type_opfamily(type_oid type)
{
    return type_facts_of(type)->family;
}

/* Adds those that only functions are declared with; gives the number of all. */
static size_t add_pseudo_types(struct arena *a, const struct type_info **all, size_t n)
{
    for (size_t i = 0; pseudo_type_at(i) != 0 && n < TYPES_MAX; i++) {
        type_oid oid = pseudo_type_at(i);
        if (type_find(oid) != NULL) {
            continue;
        }
        struct type_info *t = ARENA_NEW(a, struct type_info);
        *t = *type_find(TYPE_VOID);
        t->oid = oid;
        t->name = oid == TYPE_ANY ? "any" : type_format(a, oid, -1);
        all[n++] = t;
    }
    return n;
}

static uint32_t typmod_function(struct arena *a, const struct type_info *t, const char *direction)
{
    const char *name = t->element != 0 ? type_find(t->element)->name : t->name;
    const struct func_def *f = func_overload(slice_str(arena_printf(a, "%stypmod%s", name, direction)), NULL);
    return f != NULL ? f->id : 0;
}

FILL(pg_type)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_type");
    const struct type_info *all[TYPES_MAX];
    size_t real = type_all(all, TYPES_MAX), n = add_pseudo_types(m.a, all, real);
    for (size_t i = 0; i < n; i++) {
        const struct type_info *t = all[i];
        if (!is_wanted(&m, t->oid, t->name) || !member_is_listed(&m, t->oid)) {
            continue;
        }
        const struct type_facts *k = type_facts_of(i < real ? t->oid : TYPE_VOID);
        put_oid(&m, t->oid);
        put_text(&m, t->name);
        put_member_place(&m, t->oid);
        put_int(&m, t->len);
        put_bool(&m, t->is_inline && t->len <= 8);
        put_char(&m, t->category == 'P' || t->category == 'X'    ? 'p'
                     : t->oid == TYPE_EARTH                      ? 'd'
                     : t->category != 'R'                        ? 'b'
                     : range_of(range_subtype(t->oid)) == t->oid ? 'r'
                                                                 : 'm');
        put_char(&m, t->category);
        put_bool(&m, t->is_preferred);
        put_bool(&m, true);
        put_char(&m, type_delimiter(t->oid));
        put_oid(&m, 0);
        put_int(&m, t->element != 0       ? 6179
                    : t->oid == TYPE_NAME ? 6180
                    : t->oid == TYPE_JSONB
                        ? 6098
                        : 0); /* array_, raw_array_ and jsonb_subscript_handler */
        put_oid(&m, t->oid == TYPE_NAME ? TYPE_CHAR : t->element);
        put_oid(&m, t->array_oid);
        for (int io = 0; io < 4; io++) {
            put_int(&m, k->io[io].oid);
        }
        put_int(&m, typmod_function(m.a, t, "in"));
        put_int(&m, typmod_function(m.a, t, "out"));
        put_int(&m, 0); /* typanalyze */
        put_char(&m, t->align);
        put_char(&m, k->storage);
        put_bool(&m, false);
        put_oid(&m, t->oid == TYPE_EARTH ? TYPE_CUBE : 0);
        put_int(&m, -1);
        put_int(&m, 0);
        put_oid(&m, i < real ? type_collation(t->oid) : 0);
        put_nulls(&m, 3);
        row_end(&m);
    }
    user_type_rows(&m);
    return NULL;
}

static void range_row(struct row_maker *m, type_oid range, uint32_t collation, uint32_t diff)
{
    put_oid(m, range);
    put_oid(m, range_subtype(range));
    put_oid(m, range_multi(range));
    put_oid(m, collation != 0 ? collation : type_collation(range_subtype(range)));
    put_oid(m, type_opclass(range_subtype(range)));
    put_int(m, 0);
    put_int(m, diff);
    row_end(m);
}

static bool see_range(void *ctx, const Sherd__V1__TypeDesc *t)
{
    struct row_maker *m = ctx;
    if (t->kind == SHERD__V1__TYPE_KIND__TYPE_KIND_RANGE && t->database_id == m->db) {
        range_row(m, type_desc_oid(t), t->collation, t->subtype_diff);
    }
    return true;
}

FILL(pg_range)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_range");
    static const type_oid subtypes[] = {TYPE_INT4, TYPE_NUMERIC,     TYPE_TIMESTAMP,
                                        TYPE_DATE, TYPE_TIMESTAMPTZ, TYPE_INT8};
    for (size_t i = 0; i < sizeof(subtypes) / sizeof(*subtypes); i++) {
        range_row(&m, range_of(subtypes[i]), 0, 0);
    }
    catalog_each_type(m.c, see_range, &m);
    return NULL;
}

/* ---- pg_proc, pg_operator ---- */

/* What PostgreSQL calls it. */
static type_oid declared_type(type_oid t)
{
    return t == TYPE_ANYROW ? TYPE_RECORD : t;
}

struct proc_row {
    uint32_t oid;
    const char *name;
    char kind, volatility;
    bool is_strict, is_set;
    int ndefaults;
    type_oid variadic, result;
    const type_oid *args;
    int nargs;
};

static void proc_row(struct row_maker *m, const struct proc_row *p)
{
    int64_t args[8];
    for (int i = 0; i < p->nargs; i++) {
        args[i] = declared_type(p->args[i]);
    }
    if (!is_wanted(m, p->oid, p->name) || !member_is_listed(m, p->oid)) {
        return;
    }
    put_oid(m, p->oid);
    put_text(m, p->name);
    put_member_place(m, p->oid);
    put_oid(m, 12); /* internal */
    put_float(m, 1);
    put_float(m, p->is_set ? 1000 : 0);
    put_oid(m, p->variadic);
    put_int(m, 0);
    put_char(m, p->kind);
    put_bool(m, false);
    put_bool(m, false);
    put_bool(m, p->is_strict);
    put_bool(m, p->is_set);
    put_char(m, p->volatility);
    put_char(m, 's');
    put_int(m, p->nargs);
    put_int(m, p->ndefaults);
    put_oid(m, p->result);
    put_ints(m, args, p->nargs);
    put_nulls(m, 5);
    put_text(m, p->name);
    put_nulls(m, 3);
    put_acl(m, ACL_FUNCTION, p->oid, 0);
    row_end(m);
}

static void trigger_function_rows(struct row_maker *m)
{
    for (size_t i = 0; support_function_at(i) != NULL; i++) {
        const struct support_function *fn = support_function_at(i);
        if (fn->kind == SUPPORT_TRIGGER && func_by_id(fn->oid) == NULL) {
            proc_row(m, &(struct proc_row){.oid = fn->oid,
                                           .name = fn->name,
                                           .kind = 'f',
                                           .volatility = 'v',
                                           .result = TYPE_TRIGGER});
        }
    }
}

FILL(pg_proc)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_proc");
    for (size_t i = 0; i < func_count(); i++) {
        const struct func_def *fn = func_at(i);
        if (!function_is_listed(&m, fn)) {
            continue;
        }
        struct proc_row p = {.oid = fn->id,
                             .name = fn->name,
                             .kind = fn->class == FUNC_AGGREGATE ? 'a'
                                     : fn->class == FUNC_WINDOW  ? 'w'
                                                                 : 'f',
                             .volatility = fn->volatility == FUNC_IMMUTABLE ? 'i'
                                           : fn->volatility == FUNC_STABLE  ? 's'
                                                                            : 'v',
                             .is_strict = fn->is_strict,
                             .is_set = fn->class == FUNC_SET,
                             .ndefaults = fn->ndefaults,
                             .variadic =
                                 fn->is_variadic && fn->nargs > 0 ? fn->args[fn->nargs - 1] : 0,
                             .result = declared_type(fn->result),
                             .args = fn->args,
                             .nargs = fn->nargs};
        proc_row(&m, &p);
    }
    for (size_t i = 0; i < type_facts_count(); i++) {
        const struct type_facts *t = type_facts_at(i);
        for (int k = 0; k < 4; k++) {
            if (t->io[k].oid != 0 && func_by_id(t->io[k].oid) == NULL &&
                t->type != TYPE_REFCURSOR) { /* has text's */
                struct proc_row p = {.oid = t->io[k].oid,
                                     .name = t->io[k].name,
                                     .kind = 'f',
                                     .volatility = 'i',
                                     .is_strict = true,
                                     .result = k == 0 || k == 2 ? t->type
                                               : k == 1         ? (type_oid)TYPE_UNKNOWN
                                                                : (type_oid)TYPE_BYTEA};
                proc_row(&m, &p);
            }
        }
    }
    trigger_function_rows(&m);
    user_proc_rows(&m);
    return NULL;
}

/* An operator has the oid of its function here. */
FILL(pg_operator)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_operator");
    for (size_t i = 0; i < func_count(); i++) {
        const struct func_def *fn = func_at(i);
        if (fn->op == NULL || fn->nargs < 1 || fn->nargs > 2 || !member_is_listed(&m, fn->id)) {
            continue;
        }
        bool is_equal = strcmp(fn->op, "=") == 0;
        put_oid(&m, fn->id);
        put_text(&m, fn->op);
        put_member_place(&m, fn->id);
        put_char(&m, fn->nargs == 1 ? 'l' : 'b');
        put_bool(&m, is_equal);
        put_bool(&m, is_equal);
        put_oid(&m, fn->nargs == 1 ? 0 : declared_type(fn->args[0]));
        put_oid(&m, declared_type(fn->args[fn->nargs - 1]));
        put_oid(&m, fn->result);
        put_zeros(&m, 2);
        put_int(&m, fn->id);
        put_zeros(&m, 2);
        row_end(&m);
    }
    user_operator_rows(&m);
    return NULL;
}

static void opclass_row(struct row_maker *m, const struct opclass *c)
{
    if (!member_is_listed(m, c->oid)) {
        return;
    }
    put_oid(m, c->oid);
    put_oid(m, access_method_find(c->method)->oid);
    put_text(m, c->name);
    put_member_place(m, c->oid);
    put_oid(m, c->family);
    put_oid(m, c->type);
    put_bool(m, c->is_default);
    put_oid(m, 0);
    row_end(m);
}

FILL(pg_opclass)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_opclass");
    struct opclass c;
    for (size_t i = 0; opclass_listed_at(i, &c); i++) {
        if (c.oid != 0) {
            opclass_row(&m, &c);
        }
    }
    return NULL;
}

FILL(pg_opfamily)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_opfamily");
    struct opclass c, earlier;
    for (size_t i = 0; opclass_listed_at(i, &c); i++) {
        bool is_new = c.oid != 0 && member_is_listed(&m, c.oid);
        for (size_t k = 0; k < i && is_new && opclass_listed_at(k, &earlier); k++) {
            is_new = earlier.oid == 0 || earlier.family != c.family;
        }
        if (is_new) {
            put_oid(&m, c.family);
            put_oid(&m, access_method_find(c.method)->oid);
            put_text(&m, opclass_family_name(&c));
            put_member_place(&m, c.oid);
            row_end(&m);
        }
    }
    return NULL;
}

/* ---- casts ---- */

FILL(pg_cast)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_cast");
    for (uint32_t i = 0; cast_at(i) != NULL; i++) {
        const struct cast_row *c = cast_at(i);
        struct cast_facts facts = cast_facts_of(c);
        if (member_is_listed(&m, c->from) && member_is_listed(&m, c->to) &&
            func_by_id(c->func)->since <= env_postgres_version(&x->env)) {
            put_oid(&m, 10000 + i);
            put_oid(&m, c->from);
            put_oid(&m, c->to);
            put_oid(&m, facts.function);
            put_char(&m, c->context == CAST_IMPLICIT     ? 'i'
                         : c->context == CAST_ASSIGNMENT ? 'a'
                                                         : 'e');
            put_char(&m, facts.method);
            row_end(&m);
        }
    }
    user_cast_rows(&m);
    return NULL;
}

/* ---- access methods, languages ---- */

FILL(pg_am)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_am");
    static const struct access_method heap = {.name = "heap", .oid = AM_HEAP, .handler = 3};
    const struct access_method *am = &heap;
    for (size_t i = 0; am != NULL; am = access_method_at(i++)) {
        if (!member_is_listed(&m, am->oid)) {
            continue;
        }
        put_oid(&m, am->oid);
        put_text(&m, am->name);
        put_int(&m, am->handler);
        put_char(&m, am == &heap ? 't' : 'i');
        row_end(&m);
    }
    return NULL;
}

/* No function has this oid, but psql lists only the languages that have a handler. */
#define PLPGSQL_CALL_HANDLER 13560

FILL(pg_language)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_language");
    static const uint32_t languages[] = {LANGUAGE_INTERNAL, LANGUAGE_C, LANGUAGE_SQL,
                                         LANGUAGE_PLPGSQL};
    for (size_t i = 0; i < sizeof(languages) / sizeof(*languages); i++) {
        put_oid(&m, languages[i]);
        put_text(&m, language_name(languages[i]));
        put_oid(&m, ROLE_OID_BOOTSTRAP);
        put_bool(&m, languages[i] == LANGUAGE_PLPGSQL);
        put_bool(&m, languages[i] == LANGUAGE_PLPGSQL || languages[i] == LANGUAGE_SQL);
        put_oid(&m, languages[i] == LANGUAGE_PLPGSQL ? PLPGSQL_CALL_HANDLER : 0);
        put_zeros(&m, 2);
        put_acl(&m, ACL_LANGUAGE, languages[i], 0);
        row_end(&m);
    }
    return NULL;
}
