/* See usage.h. */
#include "usage.h"

#include "base/mem.h"
#include "base/scoped.h"
#include "plan_history.h"
#include "redact.h"
#include "router_shared.h"
#include "stats.h"

#include <stdio.h>

#define STATEMENTS_MAX 5000
#define TEXT_MAX 2048
#define TYPES_MAX (TEXT_MAX / 3) /* A text with more is cut off. */
#define BUCKETS 4093
#define US_BEFORE_2000 946684800000000

struct statement {
    struct statement *next; /* in its bucket */
    Sherd__V1__StatementUsage v;
    struct list link;
    uint64_t calls_seen; /* when it was last spared */
    struct plan_history plans;
    struct time_use time;
    struct read_places reads;
};

struct counted { /* a table, an index or a database */
    struct counted *next;
    Sherd__V1__RelationUsage v;
    uint32_t table, database; /* table is 0 for a database */
};

struct usage {
    struct metric *latencies[LATENCY_KINDS];
    struct list ring; /* all statements; the first is the next that may have to go */
    size_t statement_count, relation_count, sweep_at;
    struct plan_histories plans;
    uint64_t evicted;
    int64_t reset_us;
    struct statement *statements[BUCKETS];
    struct counted *relations[BUCKETS];
};

void usage_latency(struct usage *u, enum latency kind, uint64_t us)
{
    metric_observe_us(u->latencies[kind], us);
}

/* ---- statements ---- */

static struct statement **bucket_of(struct usage *u, uint64_t query_id, uint32_t role)
{
    return &u->statements[(query_id + role) % BUCKETS];
}

Sherd__V1__StatementUsage *usage_find(struct usage *u, const struct usage_key *k)
{
    for (struct statement *e = *bucket_of(u, k->query_id, k->role); e != NULL; e = e->next) {
        if (e->v.query_id == k->query_id && e->v.role == k->role && e->v.database == k->database &&
            e->v.is_nested == k->is_nested) {
            return &e->v;
        }
    }
    return NULL;
}

Sherd__V1__StatementUsage *usage_find_shape(struct usage *u, const struct usage_key *k,
                                            uint64_t shape)
{
    LIST_FOREACH(it, &u->ring)
    {
        Sherd__V1__StatementUsage *v = &LIST_ITEM(it, struct statement, link)->v;
        if (v->shape == shape && v->role == k->role && v->database == k->database) {
            return v;
        }
    }
    return NULL;
}

static void statement_remove(struct usage *u, struct statement *e)
{
    struct statement **at = bucket_of(u, e->v.query_id, e->v.role);
    while (*at != e) {
        at = &(*at)->next;
    }
    *at = e->next;
    list_unlink(&e->link);
    u->statement_count--;
    plan_history_clear(&e->plans);
    mem_free(e->v.query);
    mem_free(e->v.types);
    mem_free(e->v.search_path);
    mem_free(e);
}

/* A clock: each round takes half of an entry's credit of calls, and one without any goes. */
static void evict(struct usage *u)
{
    for (;;) {
        struct statement *e = LIST_ITEM(u->ring.next, struct statement, link);
        if (e->v.calls - e->calls_seen <= 1) {
            statement_remove(u, e);
            u->evicted++;
            return;
        }
        e->calls_seen += (e->v.calls - e->calls_seen) / 2;
        list_push_back(&u->ring, list_pop_front(&u->ring));
    }
}

Sherd__V1__StatementUsage *usage_add(struct usage *u, const struct usage_key *k, struct slice sql)
{
    if (u->statement_count == STATEMENTS_MAX) {
        evict(u);
    }
    struct statement *e = MEM_NEW(struct statement), **bucket = bucket_of(u, k->query_id, k->role);
    struct buf text = {0};
    redact(sql, TEXT_MAX, &text);
    buf_put_u8(&text, 0);
    sherd__v1__statement_usage__init(&e->v);
    e->v.query_id = k->query_id;
    e->v.role = k->role;
    e->v.database = k->database;
    e->v.is_nested = k->is_nested;
    e->v.query = mem_strdup((const char *)text.data);
    e->v.search_path = NULL;
    e->v.min_us = UINT64_MAX;
    e->plans = (struct plan_history){.all = &u->plans, .statement = &e->v};
    e->next = *bucket;
    *bucket = e;
    list_push_back(&u->ring, &e->link);
    u->statement_count++;
    buf_deinit(&text);
    return &e->v;
}

void usage_describe(Sherd__V1__StatementUsage *v, struct slice sql, const type_oid *declared,
                    int ndeclared, const char *search_path)
{
    uint32_t types[TEXT_MAX] = {0};
    for (int i = 0; i < ndeclared && i < TEXT_MAX; i++) {
        types[i] = declared[i];
    }
    size_t count = redact_types(sql, TEXT_MAX, types);
    v->n_types = count <= TYPES_MAX ? count : 0;
    v->types = memcpy(mem_alloc((v->n_types + 1) * sizeof(*types)), types, v->n_types * sizeof(*types));
    v->search_path = mem_strdup(strlen(search_path) <= TEXT_MAX ? search_path : "");
}

struct plan_history *plan_history_of(Sherd__V1__StatementUsage *statement)
{
    return &CONTAINER_OF(statement, struct statement, v)->plans;
}

void usage_add_time(Sherd__V1__StatementUsage *v, const struct time_use *time)
{
    time_use_add(&CONTAINER_OF(v, struct statement, v)->time, time);
}

void usage_add_reads(Sherd__V1__StatementUsage *v, const struct read_places *reads)
{
    read_places_add(&CONTAINER_OF(v, struct statement, v)->reads, reads);
}

/* The counts of reads precede the parts of the time. Each looks like an unknown part of 0 ns, which every release passes over.
 * Its key is READS_KEY + count * PLACES_MAX + place. */
enum { READS_KEY = 128, PLACES_MAX = 16 };
static_assert((int)READ_PLACES <= (int)PLACES_MAX);

static ProtobufCBinaryData packed(struct arena *a, const struct time_use *time,
                                  const struct read_places *reads)
{
    SCOPED_BUF(bytes);
    for (unsigned i = 0; i < READ_PLACES; i++) {
        if (reads->counts[i] != 0) {
            buf_put_varint(&bytes, READS_KEY + (reads->counts[i] * PLACES_MAX) + i);
            buf_put_varint(&bytes, 0);
        }
    }
    uint8_t room[TIME_PACKED_MAX];
    buf_put_slice(&bytes, time_use_pack(time, room));
    return pb_bytes(arena_copy(a, buf_slice(&bytes)));
}

struct read_places usage_reads(const Sherd__V1__StatementUsage *v)
{
    struct read_places reads = {};
    struct reader r;
    reader_init(&r, pb_slice(v->time_use));
    for (uint64_t key = read_varint(&r); key >= READS_KEY && reader_ok(&r); key = read_varint(&r)) {
        uint64_t place = (key - READS_KEY) % PLACES_MAX;
        reads.counts[place < READ_PLACES ? place : REMOTE_OTHER] += (key - READS_KEY) / PLACES_MAX;
        (void)read_varint(&r);
    }
    return reads;
}

struct time_use usage_time(const Sherd__V1__StatementUsage *v)
{
    return v->time_use.len > 0 ? time_use_unpack(pb_slice(v->time_use))
                               : (struct time_use){.ns[TIME_OTHER] = v->total_us * 1000};
}

void usage_sum(struct arena *a, Sherd__V1__StatementUsage *sum,
               const Sherd__V1__StatementUsage *more)
{
    struct time_use time = usage_time(sum), more_time = usage_time(more);
    time_use_add(&time, &more_time);
    struct read_places reads = usage_reads(sum), more_reads = usage_reads(more);
    read_places_add(&reads, &more_reads);
    sum->time_use = packed(a, &time, &reads);
    sum->calls += more->calls;
    sum->rows += more->rows;
    sum->total_us += more->total_us;
    sum->squares += more->squares;
    sum->min_us = more->min_us < sum->min_us ? more->min_us : sum->min_us;
    sum->max_us = more->max_us > sum->max_us ? more->max_us : sum->max_us;
}

static void statements_forget(struct usage *u, const struct usage_key *k)
{
    LIST_FOREACH_SAFE(it, next, &u->ring)
    {
        struct statement *e = LIST_ITEM(it, struct statement, link);
        if ((k->role == 0 || k->role == e->v.role) &&
            (k->database == 0 || k->database == e->v.database) &&
            (k->query_id == 0 || k->query_id == e->v.query_id)) {
            statement_remove(u, e);
        }
    }
}

static void statements_tell(struct usage *u, struct arena *a, Sherd__V1__ObserveReply *out)
{
    out->statements = ARENA_ARRAY(a, Sherd__V1__StatementUsage *, u->statement_count + 1);
    LIST_FOREACH(it, &u->ring)
    {
        Sherd__V1__StatementUsage *v = ARENA_NEW(a, Sherd__V1__StatementUsage);
        const struct statement *e = LIST_ITEM(it, struct statement, link);
        *v = e->v;
        v->time_use = packed(a, &e->time, &e->reads);
        v->query = arena_strdup(a, v->query);
        v->search_path = arena_strdup(a, v->search_path != NULL ? v->search_path : "");
        uint32_t *types = ARENA_ARRAY(a, uint32_t, v->n_types + 1);
        v->types = v->n_types > 0 ? memcpy(types, v->types, v->n_types * sizeof(*types)) : NULL;
        out->statements[out->n_statements++] = v;
    }
}

/* ---- tables and indexes ---- */

static bool exists(const struct catalog *c, const struct counted *e)
{
    return e->table != 0 ? catalog_table_by_id(c, e->table) != NULL
                         : catalog_database_by_id(c, e->database) != NULL;
}

/* Those of the database, or only its relation `oid`; and those that the catalog lacks: without one, all. */
static void relations_forget(struct usage *u, const struct catalog *c, uint32_t database,
                             uint32_t oid)
{
    for (size_t i = 0; i < BUCKETS; i++) {
        for (struct counted **at = &u->relations[i]; *at != NULL;) {
            struct counted *e = *at;
            bool is_named = e->database == database && (oid == 0 || e->v.oid == oid);
            if (c != NULL && !is_named && exists(c, e)) {
                at = &e->next;
            } else {
                *at = e->next;
                mem_free(e);
                u->relation_count--;
            }
        }
    }
    u->sweep_at = 2 * u->relation_count + BUCKETS;
}

static void relations_sweep(struct router *r, uint32_t database, uint32_t oid)
{
    struct catalog *c = catalog_current(r->catalog);
    relations_forget(r->usage, c, database, oid);
    catalog_unref(c);
}

static Sherd__V1__RelationUsage *counters_of(struct router *r, uint32_t database, uint32_t table,
                                             uint32_t oid)
{
    struct usage *u = r->usage;
    struct counted **bucket = &u->relations[oid % BUCKETS];
    for (struct counted *e = *bucket; e != NULL; e = e->next) {
        if (e->v.oid == oid) {
            return &e->v;
        }
    }
    if (u->relation_count >= u->sweep_at) {
        relations_sweep(r, 0, 0);
    }
    struct counted *e = MEM_NEW(struct counted);
    *e = (struct counted){*bucket, SHERD__V1__RELATION_USAGE__INIT, table, database};
    e->v.oid = oid;
    *bucket = e;
    u->relation_count++;
    return &e->v;
}

static Sherd__V1__RelationUsage *relation_of(struct router *r, const Sherd__V1__TableDesc *t,
                                             uint32_t oid)
{
    return counters_of(r, t->database_id, t->id, oid);
}

Sherd__V1__RelationUsage *usage_of_database(struct router *r, uint32_t database)
{
    return counters_of(r, database, 0, database);
}

static struct status *forget_relation(struct fiber *, struct router *r, void *arg)
{
    uint32_t oid = *(const uint32_t *)arg;
    for (struct counted **at = &r->usage->relations[oid % BUCKETS]; *at != NULL;
         at = &(*at)->next) {
        struct counted *e = *at;
        if (e->v.oid == oid) {
            *at = e->next;
            mem_free(e);
            r->usage->relation_count--;
            break;
        }
    }
    return NULL;
}

struct status *usage_forget_relation(struct fiber *f, struct router *r, uint32_t oid)
{
    return router_call_all(f, r, forget_relation, &oid);
}

static void count_rows(Sherd__V1__RelationUsage *v, enum plan_tag how, uint64_t rows)
{
    *(how == PLAN_INSERT ? &v->inserted : how == PLAN_UPDATE ? &v->updated : &v->deleted) += rows;
}

void usage_scan(struct router *r, const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix)
{
    if (r != NULL) {
        relation_of(r, t, ix != NULL ? ix->oid : t->id)->scans++;
    }
}

void usage_write(struct router *r, const Sherd__V1__TableDesc *t, enum plan_tag how, uint64_t rows)
{
    if (r != NULL) {
        count_rows(relation_of(r, t, t->id), how, rows);
        count_rows(usage_of_database(r, t->database_id), how, rows);
        stats_count(r, t, how, rows);
    }
}

void usage_conflict(struct router *r, const Sherd__V1__TableDesc *t, bool is_retried)
{
    Sherd__V1__RelationUsage *v = relation_of(r, t, t->id);
    *(is_retried ? &v->retries : &v->failures) += 1;
}

static bool is_asked_for(const Sherd__V1__ObserveRequest *q, const struct counted *e)
{
    if (q->what == SHERD__V1__OBSERVE__OBSERVE_DATABASES) {
        return e->table == 0;
    }
    return e->table != 0 && (q->database == 0 || e->database == q->database) &&
           (q->table == 0 || e->table == q->table);
}

static void relations_tell(const struct usage *u, const Sherd__V1__ObserveRequest *q, struct arena *a,
                           Sherd__V1__ObserveReply *out)
{
    out->relations = ARENA_ARRAY(a, Sherd__V1__RelationUsage *, u->relation_count + 1);
    for (size_t i = 0; i < BUCKETS; i++) {
        for (const struct counted *e = u->relations[i]; e != NULL; e = e->next) {
            if (is_asked_for(q, e)) {
                out->relations[out->n_relations] = ARENA_NEW(a, Sherd__V1__RelationUsage);
                *out->relations[out->n_relations++] = e->v;
            }
        }
    }
}

/* ---- the whole ---- */

struct usage *usage_create(int64_t since_us)
{
    static const char *const kinds[LATENCY_KINDS] = {
        "other", "select", "insert", "update", "delete", "merge", "copy", "commit", "ddl"};
    struct usage *u = MEM_NEW(struct usage);
    for (int i = 0; i < LATENCY_KINDS; i++) {
        char label[32];
        snprintf(label, sizeof(label), "kind=\"%s\"", kinds[i]);
        u->latencies[i] = metric_histogram("sherd_sql_statement_duration_seconds", label,
                                           "Time of statements, with their waits and retries");
    }
    list_head_init(&u->ring);
    list_head_init(&u->plans.by_use);
    u->sweep_at = BUCKETS;
    u->reset_us = since_us - US_BEFORE_2000;
    return u;
}

int64_t usage_since_us(const struct usage *u)
{
    return u->reset_us + US_BEFORE_2000;
}

void usage_destroy(struct usage *u)
{
    if (u != NULL) {
        statements_forget(u, &(struct usage_key){0});
        relations_forget(u, NULL, 0, 0);
        mem_free(u);
    }
}

void usage_answer(struct router *r, const Sherd__V1__ObserveRequest *q, struct arena *a,
                  Sherd__V1__ObserveReply *out)
{
    struct usage *u = r->usage;
    if (q->what == SHERD__V1__OBSERVE__OBSERVE_STATEMENTS) {
        statements_tell(u, a, out);
    } else if (q->what == SHERD__V1__OBSERVE__OBSERVE_PLANS) {
        plan_histories_tell(&u->plans, q, loop_wall_us(r->loop) - US_BEFORE_2000, a, out);
    } else if (q->what == SHERD__V1__OBSERVE__OBSERVE_RELATIONS ||
               q->what == SHERD__V1__OBSERVE__OBSERVE_DATABASES) {
        relations_tell(u, q, a, out);
    } else if (q->what == SHERD__V1__OBSERVE__OBSERVE_RELATIONS_RESET) {
        relations_sweep(r, q->database, q->table);
    } else if (q->what == SHERD__V1__OBSERVE__OBSERVE_STATEMENTS_RESET) {
        statements_forget(u, &(struct usage_key){q->query_id, q->role, q->database, false});
        if (u->statement_count == 0) {
            u->evicted = 0;
            u->reset_us = loop_wall_us(r->loop) - US_BEFORE_2000;
        }
    }
    out->evicted = u->evicted;
    out->reset_us = u->reset_us;
}
