/*
 * The functions of large objects: arguments, privileges and descriptors, over store.h. Errors are
 * PostgreSQL's.
 *
 * New oids are drawn at random. That needs no counter which all routers share, spreads new objects
 * over the shards, and does not run into the oids that a dump has brought.
 */
#include "functions.h"

#include "ddl/large/store.h"
#include "schema/role_uses.h"

#include "session/descriptors.h"
#include "session/past_rights.h"

#include "base/scoped.h"
#include "txn/exempt_reads.h"

#include <inttypes.h>

#define INV_WRITE 0x20000
#define INV_READ 0x40000
#define READ_BYTES_MAX (((int64_t)1 << 30) - 5) /* of one value, as in PostgreSQL */
#define DRAWS_MAX 100
#define DRAWN_OIDS 0 /* stands for a sequence in a replay: none has this id */

enum { FROM_START, FROM_HERE, FROM_END };

struct call {
    struct session *s;
    const struct func_def *fn;
    const struct datum *args;
    struct large_store store; /* its arena ends with the call */
    struct arena *result_arena;
    struct datum *out;
};

static struct large_store store_of(struct session *s, struct arena *a)
{
    return (struct large_store){.f = fiber_current(),
                                .router = session_router(s),
                                .txn = session_txn(s),
                                .a = a,
                                .database = session_database_id(s)};
}

/* ---- objects, for who may ---- */

struct wish {
    const struct large_object *object;
    uint32_t rights; /* all of them; 0: the owner's */
};

static struct status *judge_wish(struct session *s, const struct catalog *c, const void *what)
{
    const struct wish *w = what;
    const struct large_object *o = w->object;
    struct catalog *now = session_catalog(s); /* c may be that of an earlier time. */
    struct actor who = {c, session_database_id(s), identity_actor(s, now).role};
    catalog_unref(now);
    if (w->rights == 0) {
        return large_need_owner(who, o);
    }
    return actor_is_super(who) || (w->rights & ~acl_held_in(who, o->acl, o->owner).rights) == 0
               ? NULL
               : status_sql(DENIED, "42501", "permission denied for large object %u", o->oid);
}

static struct status *find(struct call *q, uint32_t oid, struct large_object *out)
{
    TRY(large_open(&q->store, LARGE_FIND));
    return large_find(&q->store, oid, large_use_of_function(q->fn) == LARGE_USE_WRITES, out);
}

/* The one that the first argument names. */
static struct status *find_for(struct call *q, uint32_t rights, struct large_object *out)
{
    TRY(find(q, (uint32_t)q->args[0].i, out));
    if (strcmp(session_setting(q->s, "lo_compat_privileges"), "on") == 0) {
        return NULL;
    }
    TRY(identity_judge(q->s, judge_wish, &(struct wish){out, rights}));
    return past_rights_judge(q->s, judge_wish, &(struct wish){out, rights});
}

/* The same again when the transaction is replayed. It fits an integer column too. */
static uint32_t draw_oid(struct session *s)
{
    int64_t oid;
    if (!replay_draw(s, DRAWN_OIDS, &oid)) {
        oid = OID_FIRST_OF_USERS +
              (int64_t)loop_random_below(session_router(s)->loop, INT32_MAX - OID_FIRST_OF_USERS);
        replay_drawn(s, DRAWN_OIDS, oid);
    }
    return (uint32_t)oid;
}

static struct status *oid_is_taken(uint32_t oid)
{
    static const char index[] = "pg_largeobject_metadata_oid_index";
    struct status *st = status_sql(CONSTRAINT, "23505",
                                   "duplicate key value violates unique constraint \"%s\"", index);
    return status_about(status_detail(st, "Key (oid)=(%u) already exists.", oid),
                        "pg_largeobject_metadata", NULL, index);
}

/* wanted 0: any oid. */
static struct status *create(struct call *q, uint32_t wanted, struct slice data)
{
    struct catalog *c SCOPED(scoped_catalog_end) = session_catalog(q->s);
    struct large_object o = {.owner = identity_of(q->s, c)->current};
    bool is_taken = true, has_role = identity_of(q->s, c)->name[0] != '\0';
    if (!has_role) {
        return status_sql(DENIED, "42501", "permission denied: the session has lost its role");
    }
    TRY(large_open(&q->store, LARGE_MAKE));
    TRY(role_uses_hold(q->store.f, q->store.txn, c, o.owner));
    for (int i = 0; is_taken && i < (wanted != 0 ? 1 : DRAWS_MAX); i++) {
        o.oid = wanted != 0 ? wanted : draw_oid(q->s);
        TRY(large_insert(&q->store, &o, &is_taken));
    }
    *q->out = datum_int(o.oid);
    return is_taken ? oid_is_taken(o.oid) : large_write(&q->store, &o, 0, data);
}

static struct status *unlink_object(struct call *q)
{
    struct large_object o;
    TRY(find_for(q, 0, &o));
    TRY(large_remove(&q->store, &o));
    descriptors_close_object(session_descriptors(q->s), o.oid);
    *q->out = datum_int(1);
    return NULL;
}

/* ---- bytes ---- */

static struct status *check_offset(const char *what, int64_t offset)
{
    return offset >= 0 && offset <= LARGE_SIZE_MAX
               ? NULL
               : status_sql(INVALID, "22023", "invalid large object %s target: %" PRId64, what,
                            offset);
}

/* The result is what it has there, `most` bytes at most. */
static struct status *read_at(struct call *q, const struct large_object *o, int64_t offset,
                              int64_t most)
{
    int64_t size = o->size - offset < most ? o->size - offset : most;
    size = size > 0 ? size : 0;
    if (size > READ_BYTES_MAX) {
        return status_sql(LIMIT, "54000", "large object read request is too large");
    }
    TRY(arena_reserve(q->result_arena, (size_t)size));
    uint8_t *bytes = arena_alloc(q->result_arena, (size_t)size + 1);
    *q->out = datum_bytes(slice_make(bytes, (size_t)size));
    return large_read(&q->store, o, offset, (size_t)size, bytes);
}

static struct status *write_at(struct call *q, struct large_object *o, int64_t offset,
                               const struct datum *data)
{
    return offset + data->len <= LARGE_SIZE_MAX
               ? large_write(&q->store, o, offset, datum_slice(data))
               : status_sql(INVALID, "22023", "invalid large object write request size: %u",
                            data->len);
}

static struct status *get(struct call *q, int64_t offset, int64_t most)
{
    struct large_object o;
    if (most < 0) {
        return status_sql(INVALID, "22023", "requested length cannot be negative");
    }
    TRY(find_for(q, RIGHT_SELECT, &o));
    TRY(check_offset("seek", offset));
    return read_at(q, &o, offset, most);
}

static struct status *put(struct call *q)
{
    struct large_object o;
    TRY(find_for(q, RIGHT_SELECT | RIGHT_UPDATE, &o));
    TRY(check_offset("seek", q->args[1].i));
    *q->out = datum_bytes(slice_str(""));
    return write_at(q, &o, q->args[1].i, &q->args[2]);
}

/* ---- descriptors ---- */

/* Privileges are judged here, not when the descriptor is used. */
static struct status *open_object(struct call *q)
{
    int64_t mode = q->args[1].i;
    struct descriptor d = {.oid = (uint32_t)q->args[0].i, .may_write = (mode & INV_WRITE) != 0};
    struct large_object o;
    int fd;
    if ((mode & (INV_READ | INV_WRITE)) == 0) {
        return status_sql(INVALID, "22023", "invalid flags for opening a large object: %d",
                          (int)mode);
    }
    TRY(find_for(q, RIGHT_SELECT | (d.may_write ? RIGHT_UPDATE : 0), &o));
    if (!d.may_write && txn_isolation(q->store.txn) == TXN_READ_COMMITTED) {
        TRY(txn_read_timestamp(q->store.f, q->store.txn, &d.snapshot));
    }
    TRY(descriptors_open(session_descriptors(q->s), d, &fd));
    *q->out = datum_int(fd);
    return NULL;
}

static struct status *give_position(struct call *q, int fd, int64_t position)
{
    *q->out = datum_int(position);
    return q->fn->result == TYPE_INT8 || position <= INT32_MAX
               ? NULL
               : status_sql(INVALID, "22003",
                            "%s result out of range for large-object descriptor %d", q->fn->name,
                            fd);
}

static struct status *seek(struct call *q, int fd, const struct descriptor *d)
{
    struct large_object o = {0};
    int64_t whence = q->args[2].i;
    if (whence < FROM_START || whence > FROM_END) {
        return status_sql(INVALID, "22023", "invalid whence setting: %d", (int)whence);
    }
    TRY(whence == FROM_END ? find(q, d->oid, &o) : NULL);
    /* A sum that wraps is negative. */
    int64_t to =
        (int64_t)((uint64_t)(whence == FROM_HERE ? d->position : o.size) + (uint64_t)q->args[1].i);
    TRY(check_offset("seek", to));
    descriptors_move(session_descriptors(q->s), fd, to);
    return give_position(q, fd, to);
}

static struct status *with_descriptor(struct call *q, int fd, const struct descriptor *d)
{
    struct descriptors *all = session_descriptors(q->s);
    struct large_object o;
    *q->out = datum_int(0);
    switch (q->fn->id) {
    case FUNC_LO_CLOSE:
        descriptors_close(all, fd);
        return NULL;
    case FUNC_LO_TELL:
    case FUNC_LO_TELL64:
        return give_position(q, fd, d->position);
    case FUNC_LO_SEEK:
    case FUNC_LO_SEEK64:
        return seek(q, fd, d);
    case FUNC_LO_READ:
        TRY(find(q, d->oid, &o));
        TRY(read_at(q, &o, d->position, q->args[1].i));
        descriptors_move(all, fd, d->position + q->out->len);
        return NULL;
    case FUNC_LO_WRITE:
        TRY(find(q, d->oid, &o));
        TRY(write_at(q, &o, d->position, &q->args[1]));
        descriptors_move(all, fd, d->position + q->args[1].len);
        *q->out = datum_int(q->args[1].len);
        return NULL;
    default: /* lo_truncate() */
        TRY(check_offset("truncation", q->args[1].i));
        TRY(find(q, d->oid, &o));
        return large_resize(&q->store, &o, q->args[1].i);
    }
}

/* The first argument is one. */
static struct status *by_descriptor(struct call *q)
{
    struct descriptor d;
    int fd = (int)q->args[0].i;
    TRY(descriptors_get(session_descriptors(q->s), fd, &d));
    if (!d.may_write && large_use_of_function(q->fn) == LARGE_USE_WRITES) {
        return status_sql(INVALID, "55000", "large object descriptor %d was not opened for writing",
                          fd);
    }
    if (d.snapshot == 0) {
        return with_descriptor(q, fd, &d);
    }
    uint64_t was = txn_use_snapshot(q->store.txn, d.snapshot);
    struct status *st = with_descriptor(q, fd, &d);
    txn_use_snapshot(q->store.txn, was);
    return st;
}

/* ---- the ways in ---- */

static struct status *no_server_files(const struct func_def *fn)
{
    return status_hint(
        status_new(UNSUPPORTED, "%s() with a file of the server is not supported", fn->name),
        "Use psql's \\%s, or your driver's function of that name: they take a file of the client.",
        fn->name);
}

struct status *large_function(struct session *s, const struct func_def *fn,
                              const struct datum *args, struct arena *a, struct datum *out)
{
    SCOPED_ARENA(scratch);
    struct call q = {s, fn, args, store_of(s, scratch), a, out};
    if (fn->id == FUNC_LO_IMPORT || fn->id == FUNC_LO_IMPORT_AS || fn->id == FUNC_LO_EXPORT) {
        return no_server_files(fn);
    }
    if (session_txn(s) == NULL) {
        return status_hint(status_new(UNSUPPORTED, "%s() cannot be used in this place", fn->name),
                           "Call it in a SELECT.");
    }
    if (large_use_of_function(fn) == LARGE_USE_WRITES) {
        TRY(session_may_write(s, arena_printf(scratch, "%s()", fn->name)));
    }
    switch (fn->id) {
    case FUNC_LO_CREAT: /* its mode has no meaning in PostgreSQL either */
        return create(&q, 0, slice_make(NULL, 0));
    case FUNC_LO_CREATE:
        return create(&q, (uint32_t)args[0].i, slice_make(NULL, 0));
    case FUNC_LO_FROM_BYTEA:
        return create(&q, (uint32_t)args[0].i, datum_slice(&args[1]));
    case FUNC_LO_UNLINK:
        return unlink_object(&q);
    case FUNC_LO_GET:
        return get(&q, 0, INT64_MAX);
    case FUNC_LO_GET_PART:
        return get(&q, args[1].i, args[2].i);
    case FUNC_LO_PUT:
        return put(&q);
    case FUNC_LO_OPEN:
        return open_object(&q);
    default:
        return by_descriptor(&q);
    }
}

struct status *large_description(struct session *s, uint32_t oid, struct arena *a,
                                 struct datum *out)
{
    SCOPED_ARENA(scratch);
    struct large_store store = store_of(s, scratch);
    struct catalog *c = catalog_current(session_router(s)->catalog);
    bool has_any = catalog_large_schema(c, session_database_id(s)) != NULL;
    catalog_unref(c);
    *out = DATUM_NULL;
    if (!has_any) {
        return NULL;
    }
    if (session_txn(s) == NULL) { /* in an argument of EXECUTE */
        struct txn_options o = {.read_only = true};
        store.txn = txn_begin_apart(session_router(s), READ_LARGE_OBJECT_CATALOG, &o);
    }
    struct datum text = DATUM_NULL;
    struct status *st = large_open(&store, LARGE_AS_KNOWN);
    st = st == NULL ? large_comment(&store, oid, &text) : st;
    if (session_txn(s) == NULL) {
        txn_rollback(store.f, store.txn);
    }
    *out = datum_copy(a, TYPE_TEXT, &text);
    return st;
}
