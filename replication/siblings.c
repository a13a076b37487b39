/*
 * See siblings.h. An inbox is a buffer of records, which the owner takes all at once:
 *
 *   from node u64 | its incarnation u64 | length u32 | items
 */
#include "siblings.h"

#include "directory.h"
#include "group_impl.h"

#include "base/loops.h"

#include <pthread.h>
#include <stdatomic.h>

#define INBOX_BYTES_MAX ((size_t)64 << 20) /* further items are dropped, as by a full connection */
#define INBOX_KEPT_BYTES ((size_t)4 << 20) /* a larger buffer is freed when it has been read */

/* It outlives its host if its task is still on the way. */
struct inbox {
    struct task task;
    struct loop *loop;
    struct group_host *host; /* NULL: it has left */
    struct buf filling;      /* guarded by the mutex of the seat */
    struct buf reading;
    bool is_posted; /* guarded by the same */
};

struct host_seat {
    pthread_mutex_t mutex;
    struct inbox *inbox;        /* NULL: this loop has no host */
    _Atomic uint64_t ticked_ns; /* 0: the same */
    _Atomic uint64_t log_bytes, trailing_bytes;
    _Atomic uint64_t resumed_ns; /* the end of its last stall */
};

struct known_peer {
    UT_hash_handle hh;
    uint64_t node_id;
    struct shared_peer shared;
};

struct leftover_record {
    struct list link;
    uint64_t group_id;
    unsigned home;
    struct buf ranges;
};

struct siblings {
    struct directory *directory;
    _Atomic unsigned seats_used; /* no seat from this one on has ever had a host */
    struct host_seat seats[LOOPS_MAX];
    pthread_mutex_t mutex; /* guards the rest */
    struct known_peer *peers;
    struct list leftovers;
};

/* ---- life ---- */

static void take_home(void *ctx, uint64_t group_id, unsigned home, struct slice ranges)
{
    struct siblings *all = ctx;
    if (ranges.len == 0) {
        directory_set(all->directory, group_id, home);
        return;
    }
    struct leftover_record *x = MEM_NEW(struct leftover_record);
    x->group_id = group_id;
    x->home = home;
    buf_put_slice(&x->ranges, ranges);
    list_push_back(&all->leftovers, &x->link);
}

struct status *siblings_load(struct store *log, struct siblings **out)
{
    struct siblings *all = MEM_NEW(struct siblings);
    all->directory = directory_create();
    pthread_mutex_init(&all->mutex, NULL);
    list_head_init(&all->leftovers);
    for (unsigned i = 0; i < LOOPS_MAX; i++) {
        pthread_mutex_init(&all->seats[i].mutex, NULL);
    }
    struct status *st = log_read_homes(log, take_home, all);
    if (st != NULL) {
        siblings_destroy(all);
        return st;
    }
    *out = all;
    return NULL;
}

void siblings_destroy(struct siblings *all)
{
    for (unsigned i = 0; i < LOOPS_MAX; i++) {
        ASSERT(all->seats[i].inbox == NULL);
        pthread_mutex_destroy(&all->seats[i].mutex);
    }
    struct known_peer *p = all->peers;
    HASH_CLEAR(hh, all->peers);
    while (p != NULL) {
        struct known_peer *next = p->hh.next;
        mem_free(p);
        p = next;
    }
    LIST_FOREACH_SAFE(it, next, &all->leftovers)
    {
        struct leftover_record *x = LIST_ITEM(it, struct leftover_record, link);
        buf_deinit(&x->ranges);
        mem_free(x);
    }
    directory_destroy(all->directory);
    pthread_mutex_destroy(&all->mutex);
    mem_free(all);
}

static void inbox_free(struct inbox *in)
{
    buf_deinit(&in->filling);
    buf_deinit(&in->reading);
    mem_free(in);
}

static void inbox_read(struct task *t)
{
    struct inbox *in = CONTAINER_OF(t, struct inbox, task);
    struct group_host *h = in->host;
    if (h == NULL) {
        inbox_free(in);
        return;
    }
    struct host_seat *seat = &h->siblings->seats[h->home];
    pthread_mutex_lock(&seat->mutex);
    struct buf full = in->filling;
    in->filling = in->reading;
    in->reading = full;
    in->is_posted = false;
    pthread_mutex_unlock(&seat->mutex);
    struct reader r;
    reader_init(&r, buf_slice(&in->reading));
    while (reader_left(&r) > 0) {
        uint64_t from_node = read_u64(&r);
        struct wire_reader items = {.incarnation = read_u64(&r)};
        reader_init(&items.r, read_raw(&r, read_u32(&r)));
        host_take_items(h, from_node, &items, false);
    }
    if (in->reading.len > INBOX_KEPT_BYTES) {
        buf_deinit(&in->reading);
    }
    buf_clear(&in->reading);
}

void siblings_join(struct siblings *all, struct group_host *h)
{
    struct host_seat *seat = &all->seats[h->home];
    struct inbox *in = MEM_NEW(struct inbox);
    in->task.run = inbox_read;
    in->loop = h->loop;
    in->host = h;
    h->siblings = all;
    pthread_mutex_lock(&seat->mutex);
    ASSERT(seat->inbox == NULL);
    seat->inbox = in;
    pthread_mutex_unlock(&seat->mutex);
    seat->ticked_ns = loop_now_ns(h->loop);
    pthread_mutex_lock(&all->mutex);
    if (all->seats_used <= h->home) {
        all->seats_used = h->home + 1;
    }
    pthread_mutex_unlock(&all->mutex);
}

void siblings_leave(struct group_host *h)
{
    struct host_seat *seat = &h->siblings->seats[h->home];
    pthread_mutex_lock(&seat->mutex);
    struct inbox *in = seat->inbox;
    seat->inbox = NULL;
    pthread_mutex_unlock(&seat->mutex);
    seat->ticked_ns = seat->log_bytes = seat->trailing_bytes = 0;
    in->host = NULL;
    if (!in->is_posted) {
        inbox_free(in);
    }
}

/* ---- the directory, peers and leftovers ---- */

struct directory *siblings_directory(const struct group_host *h)
{
    return h->siblings->directory;
}

unsigned group_home(const struct group_host *h, uint64_t group_id)
{
    return directory_find(h->siblings->directory, group_id);
}

size_t group_count_at(const struct group_host *h, unsigned home)
{
    return directory_count(h->siblings->directory, home);
}

struct shared_peer *siblings_peer(struct group_host *h, uint64_t node_id)
{
    struct siblings *all = h->siblings;
    struct known_peer *p = NULL;
    pthread_mutex_lock(&all->mutex);
    HASH_FIND(hh, all->peers, &node_id, sizeof(node_id), p);
    if (p == NULL) {
        p = MEM_NEW(struct known_peer);
        p->node_id = node_id;
        HASH_ADD(hh, all->peers, node_id, sizeof(p->node_id), p);
    }
    pthread_mutex_unlock(&all->mutex);
    return &p->shared;
}

static struct leftover_record *find_leftover(struct siblings *all, unsigned home)
{
    LIST_FOREACH(it, &all->leftovers)
    {
        struct leftover_record *x = LIST_ITEM(it, struct leftover_record, link);
        if (x->home == home) {
            return x;
        }
    }
    return NULL;
}

bool group_store_is_needed(const struct group_host *h, unsigned home)
{
    pthread_mutex_lock(&h->siblings->mutex);
    bool has_leftover = find_leftover(h->siblings, home) != NULL;
    pthread_mutex_unlock(&h->siblings->mutex);
    return has_leftover || group_count_at(h, home) > 0;
}

bool siblings_take_leftover(struct group_host *h, uint64_t *out_group_id, struct buf *out_ranges)
{
    pthread_mutex_lock(&h->siblings->mutex);
    struct leftover_record *x = find_leftover(h->siblings, h->home);
    if (x != NULL) {
        list_unlink(&x->link);
    }
    pthread_mutex_unlock(&h->siblings->mutex);
    if (x == NULL) {
        return false;
    }
    ASSERT_MSG(group_home(h, x->group_id) != h->home, "a leftover record names a group's home");
    buf_deinit(out_ranges);
    *out_ranges = x->ranges;
    *out_group_id = x->group_id;
    mem_free(x);
    return true;
}

/* ---- items of other hosts ---- */

static void inbox_put(struct host_seat *seat, uint64_t from_node, uint64_t incarnation,
                      struct slice items)
{
    pthread_mutex_lock(&seat->mutex);
    struct inbox *in = seat->inbox;
    bool is_first = false;
    if (in != NULL && in->filling.len < INBOX_BYTES_MAX) {
        buf_put_u64(&in->filling, from_node);
        buf_put_u64(&in->filling, incarnation);
        buf_put_u32(&in->filling, (uint32_t)items.len);
        buf_put_slice(&in->filling, items);
        is_first = !in->is_posted;
        in->is_posted = true;
    }
    pthread_mutex_unlock(&seat->mutex);
    if (is_first) {
        loop_post(in->loop, &in->task);
    }
}

void siblings_pass_on(struct group_host *h, uint64_t from_node, struct wire_reader *envelope)
{
    struct siblings *all = h->siblings;
    unsigned seats = all->seats_used;
    struct slice item;
    unsigned kind = 0;
    uint64_t group_id = 0;
    while (seats > 1 && wire_peek(envelope, &item, &kind, &group_id)) {
        for (unsigned i = 0; (kind == WIRE_BEHIND || kind == WIRE_STILL) && i < seats; i++) {
            if (i != h->home) {
                inbox_put(&all->seats[i], from_node, envelope->incarnation, item);
            }
        }
        unsigned home = group_id != 0 ? directory_find(all->directory, group_id) : GROUP_NO_HOME;
        if (home == GROUP_NO_HOME || home == h->home) {
            return;
        }
        inbox_put(&all->seats[home], from_node, envelope->incarnation, item);
        (void)read_raw(&envelope->r, item.len);
    }
}

/* ---- beats ---- */

static bool stands_still(const struct group_host *h, uint64_t ticked_ns)
{
    return ticked_ns != 0 && ticked_ns + ms_to_ns(h->opt.election_ms) < loop_now_ns(h->loop);
}

static bool is_stalling(const struct group_host *h, uint64_t ticked_ns)
{
    uint64_t now = loop_now_ns(h->loop);
    return ticked_ns != 0 && ticked_ns + 2 * ms_to_ns(h->opt.heartbeat_ms) < now &&
           now < ticked_ns + STALL_EXCUSED_TIMEOUTS * ms_to_ns(h->opt.election_ms);
}

bool siblings_are_late(const struct group_host *h)
{
    for (unsigned i = 0; i < h->siblings->seats_used; i++) {
        const struct host_seat *seat = &h->siblings->seats[i];
        if (i != h->home &&
            (is_stalling(h, seat->ticked_ns) ||
             loop_now_ns(h->loop) < seat->resumed_ns + ms_to_ns(h->opt.heartbeat_ms))) {
            return true;
        }
    }
    return false;
}

static void tell_still_loops(struct group_host *h)
{
    struct wire_message m = {.kind = WIRE_STILL};
    for (unsigned i = 0; i < h->siblings->seats_used; i++) {
        m.still_loops |= (uint64_t)stands_still(h, h->siblings->seats[i].ticked_ns) << i;
    }
    if (m.still_loops == 0) {
        return;
    }
    buf_clear(&h->item);
    wire_put(&h->item, &m, NULL);
    LIST_FOREACH(it, &h->peers)
    {
        host_post_item(h, LIST_ITEM(it, struct peer, link)->node_id, buf_slice(&h->item));
    }
}

/* The bounds on the logs in memory (checkpoint.c) are those of the node. */
static void add_up_logs(struct group_host *h)
{
    struct siblings *all = h->siblings;
    all->seats[h->home].log_bytes = h->log_bytes;
    all->seats[h->home].trailing_bytes = h->trailing_bytes;
    h->groups_elsewhere = 0;
    for (unsigned i = 0; i < all->seats_used; i++) {
        if (i != h->home) {
            h->log_bytes += all->seats[i].log_bytes;
            h->trailing_bytes += all->seats[i].trailing_bytes;
            h->groups_elsewhere += directory_count(all->directory, i);
        }
    }
}

void siblings_tick(struct group_host *h)
{
    if (h->siblings->seats_used == 1) {
        h->siblings->seats[h->home].ticked_ns = loop_now_ns(h->loop);
        return;
    }
    struct host_seat *own = &h->siblings->seats[h->home];
    if (is_stalling(h, own->ticked_ns)) {
        own->resumed_ns = loop_now_ns(h->loop);
    }
    bool has_stood_still = stands_still(h, atomic_exchange(&own->ticked_ns, loop_now_ns(h->loop)));
    LIST_FOREACH(it, &h->peers)
    {
        struct peer *p = LIST_ITEM(it, struct peer, link);
        uint64_t heard_ns = p->shared->heard_ns;
        if (heard_ns > p->heard_ns) {
            host_heard(h, p, p->shared->incarnation, heard_ns);
        }
    }
    if (has_stood_still) { /* their followers have been woken, and wait for heartbeats */
        quiesce_wake_leaders(h);
    }
    tell_still_loops(h);
    add_up_logs(h);
}
