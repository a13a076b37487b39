/*
 * Functions that need the session: sequences, identity, settings. Those that read the catalog
 * (pg_get_indexdef and its like) are pg_catalog/'s: system_function().
 */
#include "session/session_internal.h"
#include "analyze/expr/input_call.h"
#include "catalog/extensions/reference_systems.h"
#include "sql/spatial/reference.h"
#include "transaction_ids.h"

#include "catalog/routine_uses.h"
#include "emit_message.h"
#include "row_addresses.h"
#include "search_names.h"
#include "sql/extension.h"
#include "sql/func_query.h"
#include "sql/slot_functions.h"
#include "catalog/unsupported.h"
#include "session/routine/query_functions.h"
#include "session/settings/node_settings.h"
#include "session/routine/table_functions.h"
#include "analyze/large_use.h"
#include "exec/write/row_trail.h"
#include "catalog/routine_names.h"
#include "catalog/names.h"
#include "catalog/type_facts.h"
#include "schema/change.h"
#include "schema/read_only.h"
#include "session/client_state.h"
#include "session/current_names.h"
#include "session/forward/carried.h"
#include "session/forward/guest.h"
#include "session/identity.h"
#include "session/settings/setting_rows.h"
#include "input_check.h"
#include "session/retry/declared.h"
#include "session/routine/routine_frame.h"
#include "schema/schema_txn.h"
#include "schema/sequence_locks.h"
#include "sequence_blocks.h"
#include "sequence_recall.h"
#include "txn/runs.h"

#include "analyze/routine/index_code.h"
#include "base/check.h"
#include "base/mem.h"
#include "base/release.h"
#include "base/scoped.h"
#include "catalog/catalog_names.h"
#include "catalog/collation.h"
#include "metadata/sequence_bounds.h"
#include "session/past.h"
#include "sql/array.h"
#include "sql/types/reg_types.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

static bool is_named(const struct func_def *f, const char *name)
{
    return strcmp(f->name, name) == 0;
}

/* Returns the statement's environment with the search path of this moment, which set_config() may have
 * changed since the statement began. */
static struct plan_env with_present_path(struct session *s, const struct plan_env *env)
{
    struct plan_env present;
    struct plan_env result = *env;
    session_env(s, env->catalog, &present);
    memcpy(result.search_path, present.search_path, sizeof(result.search_path));
    result.search_path_count = present.search_path_count;
    result.creates_temporary = present.creates_temporary;
    result.temp_schema = present.temp_schema;
    return result;
}

/* A sequence by its text name ("s", "public.s", "\"S\"") or oid. */
static struct status *find_sequence(struct session *s, const struct plan_env *env,
                                    const struct func_def *func, const struct datum *d,
                                    const Sherd__V1__SequenceDesc **out)
{
    if (func->args[0] == TYPE_OID || func->args[0] == TYPE_REGCLASS) {
        *out = catalog_sequence_by_id(env->catalog, (uint64_t)d->i);
        const Sherd__V1__TableDesc *t =
            *out == NULL ? catalog_table_by_id(env->catalog, (uint32_t)d->i) : NULL;
        if (t != NULL) {
            return status_sql(INVALID, "42809", "\"%s\" is not a sequence", t->name);
        }
        return *out != NULL ? NULL
                            : status_sql(NOT_FOUND, "42P01",
                                         "sequence with OID %lld does not exist", (long long)d->i);
    }
    char parts[2][64] = {{0}, {0}};
    int n = 0;
    size_t len = 0;
    bool in_quote = false;
    for (uint32_t i = 0; i < d->len; i++) {
        char ch = (char)d->p[i];
        if (ch == '"') {
            in_quote = !in_quote;
        } else if (ch == '.' && !in_quote && n == 0) {
            n = 1;
            len = 0;
        } else if (len < 63) {
            parts[n][len++] = in_quote || ch < 'A' || ch > 'Z' ? ch : (char)(ch + 32);
        }
    }
    *out = NULL;
    if (n == 1) {
        const Sherd__V1__SchemaDesc *schema = plan_env_find(env, slice_str(parts[0]));
        if (schema != NULL) {
            *out = catalog_sequence(env->catalog, schema->id, slice_str(parts[1]));
        }
    } else {
        struct plan_env now = with_present_path(s, env);
        for (int i = 0; i < now.search_path_count && *out == NULL; i++) {
            *out = catalog_sequence(env->catalog, now.search_path[i], slice_str(parts[0]));
        }
    }
    return *out != NULL ? NULL
                        : status_sql(NOT_FOUND, "42P01", "relation \"%.*s\" does not exist",
                                     (int)d->len, (const char *)d->p);
}

/* A sequence that this transaction has made or restarted: nobody else has it, it stands in the
 * transaction. PostgreSQL's nextval() as metadata/ has it for the others. */
static struct status *own_nextval(struct session *s, const Sherd__V1__SequenceDesc *d,
                                  Sherd__V1__SequenceState *state, struct datum *out)
{
    int64_t value = state->last;
    bool fits = !state->called || !__builtin_add_overflow(value, d->increment, &value);
    if (!fits || value > d->max || value < d->min) {
        if (!d->cycle) {
            return sequence_bounds_error(d, state->last);
        }
        value = d->increment > 0 ? d->min : d->max;
    }
    state->last = value;
    state->called = true;
    currval_set(s, d->id, value, true);
    force_exempt(s); /* A retry would draw the next value. */
    *out = datum_int(value);
    return NULL;
}

static Sherd__V1__SequenceState *own_state(struct session *s, uint64_t id)
{
    return s->schema != NULL ? schema_sequence(s->schema, id) : NULL;
}

/* Waits for a transaction that is altering the sequence, and follows what it has committed. */
static struct status *await_unlocked(struct session *s, struct sequence_block *b)
{
    struct router *r = s->router;
    if (b->unlocked_at == meta_revision(r->meta)) {
        return NULL;
    }
    if (sequence_locked_by(r, b->id, 0) == 0) {
        b->unlocked_at = meta_revision(r->meta);
    } else {
        TRY(guest_decline(s));
        struct sequence_user user = {.txn = s->txn,
                                     .own_job = s->schema != NULL ? schema_job(s->schema) : 0,
                                     .session = s->id,
                                     .lock_timeout_ms = settings_values(s)->lock_timeout_ms};
        b->users++;
        struct status *st = sequence_await(fiber_current(), r, b->id, &user);
        b->users--;
        TRY(st);
    }
    struct catalog *c = catalog_current(r->catalog);
    sequence_block_check(b, c);
    catalog_unref(c);
    return NULL;
}

/* A number that changes with each transaction, and with each of its requests to a shard. */
static uint64_t last_request(const struct session *s)
{
    return s->txn != NULL ? (txn_counter(s->txn) << 32) + txn_stats(s->txn)->rpcs : 0;
}

/* A value is dropped if a transaction has locked the sequence meanwhile, since that transaction may have
 * read the sequence's position before the value was drawn (sequences_take_altered()). */
static struct status *draw_unlocked(struct session *s, struct sequence_block *b,
                                    const Sherd__V1__SequenceDesc *d, int64_t *out)
{
    uint64_t revision;
    do {
        revision = b->revision;
        TRY(sequence_runs_draw(s, b, d, last_request(s), out));
        TRY(await_unlocked(s, b));
    } while (b->revision != revision);
    return NULL;
}

static struct status *learn_position(struct session *s, const struct catalog *c,
                                     const Sherd__V1__SequenceDesc *d, struct sequence_block *b,
                                     int64_t *out_last, bool *out_called)
{
    b->users++;
    struct status *st = sequence_look(fiber_current(), s, c, d, out_last, out_called);
    b->users--;
    if (st == NULL && *out_called) {
        sequence_block_note_position(s->router, b, d, *out_last);
    }
    return st;
}

/* A retry drops its earlier values once another session has drawn a later one, which SET v = nextval(...)
 * could otherwise replace with a lower value. Other nodes are checked again after each request to a shard,
 * because at READ COMMITTED a locking read returns rows that are newer than the snapshot. */
static struct status *drop_overtaken_values(struct session *s, const struct catalog *c,
                                            const Sherd__V1__SequenceDesc *d,
                                            struct sequence_block *b)
{
    int64_t value = 0;
    uint64_t *checked_at = again_peek_value(s, b->id, b->revision, &value);
    if (checked_at == NULL) {
        return NULL;
    }
    if (*checked_at != last_request(s) && !sequence_block_is_overtaken(b, s, value)) {
        int64_t last = 0;
        bool is_called = false;
        TRY(learn_position(s, c, d, b, &last, &is_called));
        *checked_at = last_request(s);
    }
    if (sequence_block_is_overtaken(b, s, value)) {
        again_discard_values(s, b->id);
        again_outermost(s)->has_redrawn = true;
    }
    return NULL;
}

/* The same for the values that a forwarded run has handed back. Another node has drawn them, so they are
 * kept only if they are exactly the sequence's last ones. */
static struct status *drop_overtaken_spares(struct session *s, const struct catalog *c,
                                            const Sherd__V1__SequenceDesc *d,
                                            struct sequence_block *b)
{
    int64_t value = 0, last = 0;
    uint64_t count = 0;
    uint64_t *checked_at = carried_peek(s, d->id, &value, &count);
    if (checked_at == NULL || *checked_at == last_request(s)) {
        return NULL;
    }
    bool is_called = false;
    TRY(learn_position(s, c, d, b, &last, &is_called));
    *checked_at = last_request(s);
    if (!is_called || (uint64_t)last != (uint64_t)value + ((count - 1) * (uint64_t)d->increment)) {
        while (carried_draw(s, d->id, &value)) {
        }
    }
    return NULL;
}

static struct status *nextval(struct session *s, const struct catalog *c,
                              const Sherd__V1__SequenceDesc *d, struct datum *out)
{
    Sherd__V1__SequenceState *own = own_state(s, d->id);
    if (own != NULL) {
        return own_nextval(s, d, own, out);
    }
    int64_t again;
    struct sequence_block *b = sequence_block_of(s->router, d->id);
    sequence_block_check(b, c);
    TRY(drop_overtaken_values(s, c, d, b));
    if (again_reuse_value(s, b->id, b->revision, &again)) {
        currval_set(s, d->id, again, true);
        *out = datum_int(again);
        return NULL;
    }
    TRY(await_unlocked(s, b));
    TRY(drop_overtaken_spares(s, c, d, b));
    int64_t value;
    bool has_dropped_block = false;
    if (carried_draw(s, d->id, &value)) {
        currval_mark_foreign(s, d->id);
    } else {
        has_dropped_block = currval_take_foreign(s, d->id, &value) && !d->cycle &&
                            sequence_block_drop_behind(s->router, b, value);
        TRY(draw_unlocked(s, b, d, &value));
    }
    guest_note_drawn(s, d->id, value, has_dropped_block);
    currval_set(s, d->id, value, true);
    again_keep_value(s, d->id, b->revision, value);
    *out = datum_int(value);
    return NULL;
}

/* No second run takes setval() back, so a nextval() before it may give another value in a retry. That may
 * leave a gap, but the sequence must not be set back behind that value. */
static struct status *limit_retries(struct session *s, const Sherd__V1__SequenceDesc *d,
                                    int64_t value, bool is_called)
{
    int64_t drawn = 0;
    again_discard_values(s, d->id);
    if (!currval_is_recent(s, d->id) || !currval_get(s, d->id, &drawn) ||
        (value == drawn ? is_called : (value > drawn) == (d->increment > 0))) {
        return NULL;
    }
    TRY(declared_once(s));
    return s->attempt != NULL && again_outermost(s)->has_redrawn ? replay_differs() : NULL;
}

static struct status *setval(struct session *s, const Sherd__V1__SequenceDesc *d,
                             const struct datum *args, int nargs, struct datum *out)
{
    int64_t v = args[1].i;
    if (v < d->min || v > d->max) {
        return status_sql(INVALID, "22003",
                          "setval: value %lld is out of bounds for sequence \"%s\" (%lld..%lld)",
                          (long long)v, d->name, (long long)d->min, (long long)d->max);
    }
    Sherd__V1__MetaSequenceRequest r = SHERD__V1__META_SEQUENCE_REQUEST__INIT;
    r.sequence_id = d->id;
    r.set = true;
    r.value = v;
    r.called = nargs < 3 || args[2].i != 0;
    TRY(limit_retries(s, d, v, r.called));
    Sherd__V1__SequenceState *own = own_state(s, d->id);
    TRY(own == NULL ? await_unlocked(s, sequence_block_of(s->router, d->id)) : NULL);
    if (own != NULL) {
        own->last = v;
        own->called = r.called;
        if (r.called) {
            currval_set(s, d->id, v, false);
        }
        *out = datum_int(v);
        return NULL;
    }
    TRY(sequence_blocks_set(fiber_current(), s->router, &r));
    if (r.called) {
        currval_set(s, d->id, v, false);
    }
    *out = datum_int(v);
    return NULL;
}

static struct status *look(struct fiber *f, struct session *s, const struct catalog *c,
                           const Sherd__V1__SequenceDesc *d, bool is_exact, int64_t *out_last,
                           bool *out_called)
{
    const Sherd__V1__SequenceState *own = own_state(s, d->id);
    if (own != NULL) {
        *out_last = own->last;
        *out_called = own->called;
        return NULL;
    }
    sequence_runs_end(s);
    struct sequence_block *b = sequence_block_of(s->router, d->id);
    sequence_block_check(b, c);
    struct sequence_rest rest = sequence_block_rest(s->router, b);
    /* Only the leader knows whether another node has drawn since. */
    Sherd__V1__MetaSequenceRequest r = SHERD__V1__META_SEQUENCE_REQUEST__INIT;
    Sherd__V1__MetaSequenceReply reply;
    r.sequence_id = d->id;
    r.look = true;
    r.may_hold = is_exact && sequence_is_ordered(s, b, d);
    r.ordered_for = r.may_hold ? s->router->node_id : 0;
    sequence_rest_offer(&rest, &r);
    TRY(meta_sequence(f, s->router->meta, &r, &reply));
    TRY(is_exact ? sequence_look_closely(f, s->router, &r, &reply) : NULL);
    *out_last = reply.first;
    *out_called = reply.count > 0;
    return NULL;
}

struct status *sequence_look(struct fiber *f, struct session *s, const struct catalog *c,
                             const Sherd__V1__SequenceDesc *d, int64_t *out_last, bool *out_called)
{
    return look(f, s, c, d, false, out_last, out_called);
}

struct status *sequence_last_value(struct fiber *f, struct session *s, const struct catalog *c,
                                   const Sherd__V1__SequenceDesc *d, int64_t *out_last,
                                   bool *out_called)
{
    return look(f, s, c, d, true, out_last, out_called);
}

struct status *sequences_take_altered(struct fiber *f, struct session *s)
{
    if (s->schema == NULL) {
        return NULL;
    }
    SCOPED_CATALOG(committed, s->router);
    const Sherd__V1__SequenceDesc *d;
    while ((d = sequence_next_altered(s->schema, committed)) != NULL) {
        int64_t last = 0;
        bool is_called = false;
        TRY(sequence_last_value(f, s, committed, d, &last, &is_called));
        schema_restart_sequence(s->schema, d->id, last);
        own_state(s, d->id)->called = is_called;
    }
    return NULL;
}

static struct datum text_datum(struct arena *a, const char *text)
{
    return datum_bytes(arena_copy(a, slice_str(text)));
}

/* ---- names of what the catalog numbers: struct type_names ---- */

static const struct {
    type_oid type;
    uint32_t writer, reader; /* functions of system_function() */
} named_types[] = {
    {TYPE_REGCLASS, 12005, 1079},
    {TYPE_REGNAMESPACE, 12006, 12007},
    {TYPE_REGROLE, 12008, 12009},
};

static struct status *ask_catalog(struct session *s, uint32_t func, struct arena *a,
                                  const struct datum *arg, struct datum *out)
{
    struct exec x = {.arena = a};
    bool is_known = false;
    env_for_names(s, &x.env);
    struct status *st =
        session_hooks(s)->catalog_function(NULL, &x, func_by_id(func), arg, 1, out, &is_known);
    catalog_unref(x.env.catalog);
    return st == NULL && !is_known ? status_new(INTERNAL, "function %u has no answer", func) : st;
}

/* Functions that read and write types are in no function table but the catalog's. */
static bool put_type_function(type_oid type, int64_t id, struct buf *out)
{
    const char *name = type_function_name((uint32_t)id);
    if (name == NULL) {
        return false;
    }
    buf_printf(out, "%s", name);
    if (type == TYPE_REGPROCEDURE) {
        static const char *const with_modifier[] = {
            "array_in", "bpcharin",     "varcharin",      "numeric_in", "record_in",
            "time_in",  "timestamp_in", "timestamptz_in", "interval_in"};
        const char *args = "(cstring)";
        for (size_t i = 0; i < sizeof(with_modifier) / sizeof(*with_modifier); i++) {
            args = strcmp(name, with_modifier[i]) == 0 ? "(cstring,oid,integer)" : args;
        }
        buf_printf(out, "%s", args);
    }
    return true;
}

static bool put_collation(struct session *s, uint32_t oid, struct buf *out)
{
    SCOPED_ARENA(a);
    struct plan_env env;
    env_for_names(s, &env);
    bool exists = collation_get(&env, a, oid).name != NULL;
    if (exists) {
        buf_put_slice(out, slice_str(collation_shown(&env, a, oid)));
    }
    catalog_unref(env.catalog);
    return exists;
}

static struct status *find_collation(struct session *s, struct slice text, int64_t *out)
{
    SCOPED_ARENA(a);
    struct plan_env env;
    const char *schema = NULL, *name = NULL;
    uint32_t oid = 0;
    TRY(name_split(a, text, &schema, &name));
    env_for_names(s, &env);
    struct status *st = collation_named(&env, schema, name, &oid);
    catalog_unref(env.catalog);
    *out = oid;
    return st;
}

static bool put_name_once(void *ctx, type_oid type, int64_t id, struct buf *out)
{
    bool is_put = false;
    if (type == TYPE_REGTYPE || type_is_user(type)) {
        return user_type_put(ctx, type, id, out);
    }
    if (type == TYPE_REGCONFIG || type == TYPE_REGDICTIONARY) {
        return session_search_put(ctx, type, id, out);
    }
    if (type == TYPE_REGCOLLATION) {
        return put_collation(ctx, (uint32_t)id, out);
    }
    if (type_names_routine(type)) {
        struct plan_env env;
        env_for_names(ctx, &env);
        is_put = routine_name_put(&env, type, (uint32_t)id, out);
        catalog_unref(env.catalog);
        return is_put || (!type_names_operator(type) && put_type_function(type, id, out));
    }
    for (size_t i = 0; i < sizeof(named_types) / sizeof(*named_types); i++) {
        if (named_types[i].type == type) {
            struct arena *a = arena_create(0);
            struct datum arg = datum_int(id), name = DATUM_NULL;
            is_put = !status_consume(ask_catalog(ctx, named_types[i].writer, a, &arg, &name)) &&
                     !name.is_null;
            if (is_put) {
                buf_put_slice(out, datum_slice(&name));
            }
            arena_destroy(a);
        }
    }
    return is_put;
}

/* An object that is newer than the snapshot gets its present name. The functions above print the oid of
 * one that they do not find. */
static bool put_name(void *ctx, type_oid type, int64_t id, struct buf *out)
{
    struct session *s = ctx;
    if (s->snapshot.is_printing || type_is_user(type) || catalog_snapshot_peek(s) == NULL ||
        !catalog_snapshot_prints(s)) {
        return put_name_once(s, type, id, out);
    }
    size_t start = out->len;
    s->snapshot.is_printing = true;
    bool is_put = put_name_once(s, type, id, out);
    s->snapshot.is_printing = false;
    if (is_put && out->len > start && !isdigit(out->data[start])) {
        return true;
    }
    out->len = start;
    return put_name_once(s, type, id, out);
}

/* A cast to text gives what the type's output does. Returns false if the function is no such cast. */
static bool print_named(struct session *s, const struct func_def *func, const struct datum *args,
                        struct arena *a, struct datum *out)
{
    SCOPED_BUF(text);
    for (size_t i = 0; i < sizeof(named_types) / sizeof(*named_types); i++) {
        if (named_types[i].writer == func->id &&
            put_name(s, named_types[i].type, args[0].i, &text)) {
            *out = datum_bytes(arena_copy(a, buf_slice(&text)));
            return true;
        }
    }
    return false;
}

static struct status *check_usage(struct session *s, struct slice name)
{
    struct plan_env env;
    session_env(s, session_catalog(s), &env);
    struct status *st = name_needs_usage(&env, name);
    catalog_unref(env.catalog);
    return st;
}

static struct status *find_name(void *ctx, type_oid type, struct slice name, int64_t *out_id)
{
    /* A parameter is read before its statement runs. Other values rely on the statement's catalog. */
    struct session *s = ctx;
    if (s->running == NULL && fiber_current() != NULL) {
        TRY(current_names_await(fiber_current(), s));
    }
    if (!type_is_user(type) && type != TYPE_REGROLE && type != TYPE_REGNAMESPACE) {
        TRY(check_usage(s, name));
    }
    if (type == TYPE_REGTYPE || type_is_user(type)) {
        return user_type_find(ctx, type, name, out_id);
    }
    if (type == TYPE_REGCONFIG || type == TYPE_REGDICTIONARY) {
        return session_search_find(ctx, type, name, out_id);
    }
    if (type == TYPE_REGCOLLATION) {
        return find_collation(s, name, out_id);
    }
    struct arena *a = arena_create(0);
    struct status *st = NULL;
    *out_id = 0;
    if (type == TYPE_REGPROC || type == TYPE_REGPROCEDURE) {
        size_t schema = slice_has_prefix(name, slice_str("pg_catalog.")) ? 11 : 0;
        char *text = arena_strndup(a, name.data + schema, name.len - schema);
        text[strcspn(text, "(")] = '\0';
        *out_id = type_function_oid(text);
    }
    if (*out_id == 0 && type_names_routine(type)) {
        struct plan_env env;
        uint32_t oid = 0;
        env_for_names(ctx, &env);
        st = routine_name_find(&env, type, name, &oid);
        catalog_unref(env.catalog);
        *out_id = oid;
    }
    for (size_t i = 0; i < sizeof(named_types) / sizeof(*named_types); i++) {
        if (named_types[i].type == type) {
            struct datum arg = datum_bytes(name), id = DATUM_NULL;
            st = ask_catalog(ctx, named_types[i].reader, a, &arg, &id);
            *out_id = id.is_null ? 0 : id.i;
        }
    }
    arena_destroy(a);
    if (st == NULL && *out_id == 0 && type_names_operator(type)) {
        return status_sql(NOT_FOUND, "42883", "operator does not exist: %.*s", (int)name.len,
                          (const char *)name.data);
    }
    return st != NULL || *out_id != 0
               ? st
               : status_sql(NOT_FOUND, "42883", "function \"%.*s\" does not exist", (int)name.len,
                            (const char *)name.data);
}

const struct type_names session_names = {.put = put_name,
                                         .find = find_name,
                                         .labels = user_type_labels,
                                         .fields = user_type_fields,
                                         .judge = user_type_judge,
                                         .search_recipe = session_search_recipe};

void session_output(struct session *s, type_oid type, const struct datum *d, struct buf *out)
{
    type_output(s != NULL ? &s->io : NULL, type, d, out);
}

static struct status *transaction_status(struct session *s, struct arena *a, const struct datum *id,
                                         struct datum *out)
{
    char *text = arena_strndup(a, id->p, id->len), *dot, *end = text;
    uint64_t incarnation = strtoull(text, &dot, 10);
    uint64_t counter = *dot == '.' ? strtoull(dot + 1, &end, 10) : 0;
    if (incarnation == 0 || counter == 0 || *end != '\0') {
        return status_hint(
            status_new(INVALID, "invalid transaction id: \"%s\"", text),
            "It is two numbers with a dot between, as sherd_transaction_id() gives.");
    }
    const char *answer;
    TRY(txn_outcome(fiber_current(), s->router, incarnation, counter, &answer));
    *out = answer != NULL ? text_datum(a, answer) : DATUM_NULL;
    return NULL;
}

/* with_implied: also those that are searched first without being named. */
static struct datum current_schemas(const struct plan_env *env, struct arena *a, bool with_implied)
{
    struct datum names[SEARCH_PATH_MAX + 1];
    int n = 0, first = env->search_path_count > 0 && env->search_path[0] == env->temp_schema &&
                       !env->creates_temporary;
    bool names_catalog = false;
    for (int i = 0; i < env->search_path_count; i++) {
        names_catalog |= env->search_path[i] == SCHEMA_OID_PG_CATALOG;
    }
    if (with_implied && first > 0) {
        names[n++] = text_datum(a, schema_name(env->catalog, env->temp_schema));
    }
    if (with_implied && !names_catalog) {
        names[n++] = text_datum(a, "pg_catalog");
    }
    for (int i = first; i < env->search_path_count; i++) {
        names[n++] = text_datum(a, schema_name(env->catalog, env->search_path[i]));
    }
    return array_build(a, TYPE_NAME, names, n);
}

/* One call of a function that needs the session. */
struct session_call {
    struct session *s;
    const struct plan_env *env;
    const struct func_def *func;
    const struct datum *args;
    int nargs;
    struct arena *a;
    struct datum *out;
};

/* WHERE CURRENT OF */
static struct status *current_of(const struct session_call *c)
{
    const char *name = arena_strndup(c->a, c->args[0].p, c->args[0].len);
    const struct portal *p = session_portal(c->s, slice_str(name));
    if (p != NULL && p->is_held) {
        return status_sql(INVALID, "24000", "cursor \"%s\" is held from a previous transaction",
                          name);
    }
    if (p == NULL || p->plan == NULL) {
        return status_sql(NOT_FOUND, "34000", "cursor \"%s\" does not exist", name);
    }
    struct row_question q = {.cursor = name,
                             .catalog = c->env->catalog,
                             .table_id = (uint32_t)c->args[1].i,
                             .statement = c->nargs > 3 ? (uint64_t)c->args[3].i : 0};
    struct cursor_row row = p->row;
    if (p->watch != NULL) {
        TRY(row_trail_follow(p->watch, &q, c->a, &row));
    }
    return plan_row_key(p->plan, &row, name, (uint64_t)c->args[1].i, (int)c->args[2].i, c->out);
}

static struct status *sequence_function(const struct session_call *c)
{
    const Sherd__V1__SequenceDesc *d;
    TRY(find_sequence(c->s, c->env, c->func, &c->args[0], &d));
    TRY(identity_may_call(c->s, c->func->name, d->id));
    if (!is_named(c->func, "currval") && d->schema_id != c->env->temp_schema) {
        char what[32];
        snprintf(what, sizeof(what), "%s()", c->func->name);
        TRY(session_may_write(c->s, what));
        TRY(sequence_check_writable(c->env, d));
    }
    if (is_named(c->func, "nextval")) {
        return nextval(c->s, c->env->catalog, d, c->out);
    }
    if (is_named(c->func, "setval")) {
        force_exempt(c->s);
        return setval(c->s, d, c->args, c->nargs, c->out);
    }
    int64_t value = 0;
    if (!currval_get(c->s, d->id, &value)) {
        TRY(client_take_lost_currval(c->s));
        return status_sql(INVALID, "55000",
                          "currval of sequence \"%s\" is not yet defined in this session", d->name);
    }
    *c->out = datum_int(value);
    return NULL;
}

static struct status *lastval(const struct session_call *c)
{
    int64_t value = 0;
    if (!currval_get(c->s, c->s->last_sequence, &value) ||
        catalog_sequence_by_id(c->env->catalog, c->s->last_sequence) == NULL) {
        TRY(client_take_lost_currval(c->s));
        return status_sql(INVALID, "55000", "lastval is not yet defined in this session");
    }
    TRY(identity_may_call(c->s, c->func->name, c->s->last_sequence));
    *c->out = datum_int(value);
    return NULL;
}

static struct status *user_name(const struct session_call *c)
{
    const char *name = is_named(c->func, "session_user")
                           ? identity_session_user(c->s, c->env->catalog)
                           : identity_of(c->s, c->env->catalog)->name;
    if (name[0] == '\0') {
        return status_hint(
            status_sql(DENIED, "42501", "permission denied: the session has lost its role"),
            "The role was dropped, or the membership in it was revoked. Run SET ROLE NONE, or "
            "connect again.");
    }
    *c->out = text_datum(c->a, name);
    return NULL;
}

static struct status *system_user(const struct session_call *c)
{
    const char *name = c->s->outside_user != NULL ? c->s->outside_user : c->s->user;
    *c->out = c->s->login_method == NULL
                  ? DATUM_NULL
                  : text_datum(c->a, arena_printf(c->a, "%s%s", c->s->login_method, name));
    return NULL;
}

static struct status *of_type_name(const struct session_call *c)
{
    struct plan_env now = with_present_path(c->s, c->env);
    return type_name_function(&now, c->func, c->args, c->a, c->out);
}

static struct status *database_name(const struct session_call *c)
{
    *c->out = text_datum(c->a, c->s->database);
    return NULL;
}

static struct status *schema_names(const struct session_call *c)
{
    struct plan_env now = with_present_path(c->s, c->env);
    *c->out = current_schemas(&now, c->a, c->nargs > 0 && c->args[0].i != 0);
    *c->out = c->nargs > 0 ? *c->out : array_get(c->out, 1);
    return NULL;
}

static struct status *my_temp_schema(const struct session_call *c)
{
    *c->out = datum_int(c->env->temp_schema);
    return NULL;
}

static struct status *is_other_temp_schema(const struct session_call *c)
{
    const Sherd__V1__SchemaDesc *d = catalog_schema_by_id(c->env->catalog, (uint32_t)c->args[0].i);
    *c->out = datum_bool(d != NULL && d->temp_node != 0 && d->id != c->env->temp_schema);
    return NULL;
}

static struct status *version_text(const struct session_call *c)
{
    const char *version = postgres_version_find(env_postgres_version(c->env))->text;
    *c->out = text_datum(c->a, arena_printf(c->a, "PostgreSQL %s", version));
    return NULL;
}

static struct status *backend_pid(const struct session_call *c)
{
    *c->out = datum_int((int64_t)c->s->id);
    return NULL;
}

static struct status *snapshot_timestamp(const struct session_call *c)
{
    uint64_t ts;
    TRY(session_need_txn(c->s, false, true));
    TRY(txn_read_timestamp(fiber_current(), c->s->txn, &ts));
    ts = c->s->router->site.local != 0 ? past_mark_moment(c->s) : ts;
    *c->out = ts != 0 ? datum_int((int64_t)ts) : DATUM_NULL;
    return NULL;
}

static struct status *export_snapshot(const struct session_call *c)
{
    return snapshot_export(c->s, c->a, c->out);
}

static struct status *transaction_id(const struct session_call *c)
{
    uint64_t incarnation, counter;
    TRY(session_need_txn(c->s, false, true));
    TRY(declared_last_replay(c->s)); /* A replay fails once the client has the ID, so moves wait. */
    txn_runs_note_id_read(c->s->replay.runs);
    txn_id(c->s->txn, &incarnation, &counter);
    *c->out = text_datum(c->a, arena_printf(c->a, "%llu.%llu", (unsigned long long)incarnation,
                                            (unsigned long long)counter));
    return NULL;
}

static struct status *transaction_outcome(const struct session_call *c)
{
    return transaction_status(c->s, c->a, &c->args[0], c->out);
}

/* The client's statement, also when stored code asks. */
static struct status *client_statement(const struct session_call *c)
{
    struct slice text = slice_str(c->s->activity.query);
    for (const struct watch *w = c->s->activity.watch; w != NULL; w = w->outer) {
        text = w->text;
    }
    TRY(replay_statement_text(c->s, &text));
    *c->out = text_datum(c->a, arena_strndup(c->a, (const char *)text.data, text.len));
    return NULL;
}

static struct status *setting_function(const struct session_call *c)
{
    char *name = arena_strndup(c->a, c->args[0].p, c->args[0].len);
    if (is_named(c->func, "set_config")) {
        TRY(settings_set_config(c->s, datum_slice(&c->args[0]),
                                c->args[1].is_null
                                    ? (struct slice){0}
                                    : slice_str(arena_strndup(c->a, c->args[1].p, c->args[1].len)),
                                c->nargs > 2 && c->args[2].i != 0));
    }
    const char *v = session_setting(c->s, name);
    if (v == NULL) {
        if (c->nargs > 1 && is_named(c->func, "current_setting") && c->args[1].i != 0) {
            *c->out = DATUM_NULL;
            return NULL;
        }
        return unrecognized_setting(name);
    }
    TRY(setting_may_read(c->s, name));
    TRY(setting_find(name) != NULL && setting_find(name)->kind == SETTING_FIXED
            ? guest_decline(c->s)
            : NULL);
    *c->out = text_datum(c->a, v);
    return NULL;
}

static struct status *set_seed(const struct session_call *c)
{
    *c->out = datum_int(0);
    return sql_random_set_seed(&c->s->random, c->args[0].f);
}

static struct status *logical_message(const struct session_call *c)
{
    return emit_message(c->s, c->args, c->a, c->out);
}

/* A sealed call sees the rows of spatial_ref_sys that its caller sees. */
static struct status *reference_row(const struct session_call *c)
{
    struct session *s = c->s;
    if (s->seal != NULL) {
        const struct eval_ctx *caller = s->seal_caller;
        return caller->session_call != NULL
                   ? caller->session_call(caller->ctx, c->func, c->args, c->nargs, c->a, c->out)
                   : sealed_refusal("read spatial_ref_sys in this place");
    }
    if (s->reference_rows == NULL) {
        s->reference_rows = reference_rows_create();
    }
    return reference_rows_get(s->reference_rows, c->env, s->txn, s->statement_ns, c->args, c->a,
                              c->out);
}

struct session_function {
    const char *name;
    struct status *(*run)(const struct session_call *c);
};

/* Sorted by name. Advisory locks, NOTIFY, signals and the services have lists of their own. */
static const struct session_function functions[] = {
    {"current_catalog", database_name},
    {"current_database", database_name},
    {"current_query", client_statement},
    {"current_role", user_name},
    {"current_schema", schema_names},
    {"current_schemas", schema_names},
    {"current_setting", setting_function},
    {"current_user", user_name},
    {"currval", sequence_function},
    {"lastval", lastval},
    {"nextval", sequence_function},
    {"pg_backend_pid", backend_pid},
    {"pg_basetype", of_type_name},
    {"pg_export_snapshot", export_snapshot},
    {"pg_input_error_info", of_type_name},
    {"pg_input_is_valid", of_type_name},
    {"pg_is_other_temp_schema", is_other_temp_schema},
    {"pg_logical_emit_message", logical_message},
    {"pg_my_temp_schema", my_temp_schema},
    {"session_user", user_name},
    {"set_config", setting_function},
    {"setseed", set_seed},
    {"setval", sequence_function},
    {"sherd_current_of", current_of},
    {"sherd_snapshot", snapshot_timestamp},
    {"sherd_transaction_id", transaction_id},
    {"sherd_transaction_status", transaction_outcome},
    {"system_user", system_user},
    {"to_regtypemod", of_type_name},
    {"user", user_name},
    {"version", version_text},
};

static int by_name(const void *name, const void *function)
{
    return strcmp(name, ((const struct session_function *)function)->name);
}

/* Inlined, its large frame would be on the stack once for each level of a recursive routine. */
__attribute__((noinline)) static struct status *
built_in_function(struct session *s, const struct plan_env *env, const struct func_def *func,
                  const struct datum *args, int nargs, struct arena *a, struct datum *out)
{
    if (func == &spatial_reference_function) {
        return reference_row(&(struct session_call){s, env, func, args, nargs, a, out});
    }
    if (s->seal != NULL) {
        return sealed_check_function(func);
    }
    if (address_function_of(func) != ADDRESS_FUNCTIONS) {
        TRY(guest_decline(s));
        return address_call(s, address_function_of(func), args, nargs, a, out);
    }
    if (func_query(func) == NULL) { /* A query declares itself. */
        TRY(declared_function(s, func->name));
    }
    const struct session_function *own =
        bsearch(func->name, functions, sizeof(functions) / sizeof(functions[0]),
                sizeof(functions[0]), by_name);
    if (own != NULL) {
        return own->run(&(struct session_call){s, env, func, args, nargs, a, out});
    }
    if (is_input_function(func)) {
        return input_function(env, func, args, nargs, a, out);
    }
    if (is_query_function(func)) {
        return query_function(s, func, args, a, out);
    }
    if (extension_of(func->id) == EXTENSION_TABLEFUNC) {
        return table_function(s, func, args, nargs, a, out);
    }
    if (large_use_of_function(func) != LARGE_USE_NONE) {
        return session_hooks(s)->large_function(s, func, args, a, out);
    }
    if (is_slot_function(func)) {
        return session_hooks(s)->slot_function(s, func, args, nargs, a, out);
    }
    bool is_known = false;
    TRY(advisory_function(s, func, args, nargs, out, &is_known));
    if (!is_known) {
        TRY(notify_function(s, func, args, a, out, &is_known));
    }
    if (!is_known) {
        TRY(signal_function(s, func, args, nargs, out, &is_known));
    }
    if (!is_known) {
        TRY(xid_function(s, func, args, a, out, &is_known));
    }
    if (is_known) {
        return NULL;
    }
    if (catalog_snapshot_peek(s) != NULL && print_named(s, func, args, a, out)) {
        return NULL;
    }
    struct exec x = {.env = with_present_path(s, env), .arena = a};
    x.env.authority = authority_without_exemptions(env->authority); /* The call is the user's. */
    TRY(catalog_snapshot_call(s, &x, func, args, nargs, out, &is_known));
    if (!is_known) {
        return status_new(UNSUPPORTED, "function %s() is not supported", func->name);
    }
    return NULL;
}

struct status *session_function(struct session *s, const struct plan_env *env,
                                const struct func_def *func, const struct datum *args, int nargs,
                                struct arena *a, struct datum *out)
{
    s->function_calls++;
    return routine_of(func) != NULL ? routine_evaluate(s, routine_of(func), args, a, out)
                                    : built_in_function(s, env, func, args, nargs, a, out);
}
