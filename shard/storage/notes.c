/* See notes.h. */
#include "notes.h"

#include "base/list.h"
#include "base/mem.h"
#include "keymap.h"

#include <uthash.h>

enum { HEAD = 8, STEPS_MAX = 128 };
/* The notes of a loop may take this part of the node's memory, and in any case so many bytes. */
enum { MEMORY_PARTS = 128, BYTES_ALLOWED = 64 << 20 };

struct note {
    struct keymap_node node;
    uint64_t ts;
    uint8_t key[];
};

struct notes {
    UT_hash_handle hh;
    uint64_t index; /* table and index id */
    uint64_t floor, newest, asked;
    struct keymap keys;
    size_t *node_bytes;
};

static void lift(uint64_t *io, uint64_t ts)
{
    *io = ts > *io ? ts : *io;
}

static struct notes *find(struct notes *all, struct slice key)
{
    struct notes *n = NULL;
    if (all != NULL && key.len >= HEAD) {
        uint64_t index = get_u64(key.data);
        HASH_FIND(hh, all, &index, sizeof(index), n);
    }
    return n;
}

/* Of one that has left the map. */
static void forget(struct notes *n, struct keymap_node *node)
{
    struct note *x = CONTAINER_OF(node, struct note, node);
    lift(&n->floor, x->ts);
    *n->node_bytes -= sizeof(*x) + node->key.len;
    mem_free(x);
}

static void forget_all(struct notes *n)
{
    for (struct keymap_node *node; (node = keymap_dismantle(&n->keys)) != NULL;) {
        forget(n, node);
    }
    keymap_init(&n->keys);
}

static void drop(struct notes **all, struct notes *n)
{
    forget_all(n);
    HASH_DEL(*all, n);
    mem_free(n);
}

void notes_watch(struct notes **all, struct slice key, uint64_t newest, uint64_t asked,
                 size_t *node_bytes)
{
    struct notes *n = find(*all, key);
    if (n != NULL) {
        lift(&n->asked, asked);
    } else if (key.len >= HEAD) {
        n = MEM_NEW(struct notes);
        n->index = get_u64(key.data);
        n->floor = newest;
        n->asked = asked;
        n->node_bytes = node_bytes;
        keymap_init(&n->keys);
        HASH_ADD(hh, *all, index, sizeof(n->index), n);
    }
}

void notes_drop(struct notes **all)
{
    notes_collect(all, UINT64_MAX);
}

void notes_collect(struct notes **all, uint64_t watermark)
{
    struct notes *n, *next;
    HASH_ITER(hh, *all, n, next)
    {
        if (n->asked < watermark) {
            drop(all, n);
        } else if (n->newest <= watermark) {
            forget_all(n);
        }
    }
}

void notes_add(struct notes **all, struct slice key, uint64_t ts)
{
    struct notes *n = find(*all, key);
    if (n == NULL || ts <= n->floor) {
        return;
    }
    lift(&n->newest, ts);
    struct keymap_node *node = keymap_find(&n->keys, key);
    if (node != NULL) {
        lift(&CONTAINER_OF(node, struct note, node)->ts, ts);
    } else if (*n->node_bytes >= BYTES_ALLOWED && *n->node_bytes >= mem_limit() / MEMORY_PARTS) {
        drop(all, n);
    } else {
        struct note *x = mem_alloc(sizeof(*x) + key.len);
        *x = (struct note){.ts = ts};
        x->node.key = slice_make(memcpy(x->key, key.data, key.len), key.len);
        keymap_insert(&n->keys, &x->node);
        *n->node_bytes += sizeof(*x) + key.len;
    }
}

struct notes *notes_covering(struct notes *all, struct slice start, struct slice end, uint64_t from)
{
    struct notes *n = find(all, start);
    if (n == NULL || n->floor > from || end.len < HEAD) {
        return NULL;
    }
    return get_u64(end.data) - (end.len == HEAD) == n->index ? n : NULL;
}

enum notes_found notes_next(struct notes *n, struct buf *io_key, struct slice end, uint64_t from,
                            uint64_t needed)
{
    struct keymap_node *node = keymap_at_or_above(&n->keys, buf_slice(io_key));
    for (int steps = 0; node != NULL && slice_cmp(node->key, end) < 0; steps++) {
        uint64_t ts = CONTAINER_OF(node, struct note, node)->ts;
        if (ts > from || steps == STEPS_MAX) {
            buf_clear(io_key);
            buf_put_slice(io_key, node->key);
            return ts > from ? NOTES_KEY : NOTES_PAUSE;
        }
        struct keymap_node *next = keymap_next(node);
        if (ts <= needed) {
            keymap_erase(&n->keys, node);
            forget(n, node);
        }
        node = next;
    }
    return NOTES_END;
}
