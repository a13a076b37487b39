/* See change.h. */
#include "change.h"

void change_init(struct change *c, struct arena *a)
{
    *c = (struct change){.a = a};
    sherd__v1__meta_txn_request__init(&c->txn);
}

static void *grown(struct arena *a, void *items, size_t n, size_t *cap, size_t size)
{
    if (n < *cap) {
        return items;
    }
    *cap = n < 8 ? 16 : n * 2;
    void *wider = arena_alloc(a, *cap * size);
    return n > 0 ? memcpy(wider, items, n * size) : wider;
}

void change_compare(struct change *c, struct slice key, uint64_t revision)
{
    Sherd__V1__MetaTxnRequest *t = &c->txn;
    Sherd__V1__MetaCompare *x = ARENA_NEW(c->a, Sherd__V1__MetaCompare);
    sherd__v1__meta_compare__init(x);
    x->key = pb_bytes(key);
    x->mod_revision = revision;
    t->compares = grown(c->a, t->compares, t->n_compares, &c->cap_compares, sizeof(void *));
    t->compares[t->n_compares++] = x;
}

void change_put(struct change *c, struct slice key, struct slice value)
{
    Sherd__V1__MetaTxnRequest *t = &c->txn;
    Sherd__V1__MetaPut *x = ARENA_NEW(c->a, Sherd__V1__MetaPut);
    sherd__v1__meta_put__init(x);
    x->key = pb_bytes(key);
    x->value = pb_bytes(value);
    t->puts = grown(c->a, t->puts, t->n_puts, &c->cap_puts, sizeof(void *));
    t->puts[t->n_puts++] = x;
}

void change_delete(struct change *c, struct slice key)
{
    Sherd__V1__MetaTxnRequest *t = &c->txn;
    t->deletes = grown(c->a, t->deletes, t->n_deletes, &c->cap_deletes, sizeof(*t->deletes));
    t->deletes[t->n_deletes++] = pb_bytes(key);
}

/* ---- reading the router's cache ---- */

struct status *change_read(struct change *c, struct router *r, struct slice key,
                           const ProtobufCMessageDescriptor *type, void **out)
{
    struct slice value;
    uint64_t revision = 0;
    bool is_there = meta_get(r->meta, key, &value, &revision);
    change_compare(c, key, revision);
    *out = NULL;
    return is_there ? pb_unpack(type, c->a, value, out) : NULL;
}

struct listing {
    struct arena *a;
    const ProtobufCMessageDescriptor *type;
    struct records out;
};

static bool list_record(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    struct listing *l = ctx;
    (void)key;
    (void)revision;
    if (!status_consume(ARENA_ROOM(l->a, &l->out))) {
        l->out.n += !status_consume(pb_unpack(l->type, l->a, value, &l->out.v[l->out.n]));
    }
    return true;
}

struct records records_list(struct router *r, struct arena *a, const char *prefix,
                            const ProtobufCMessageDescriptor *type)
{
    struct listing l = {.a = a, .type = type};
    meta_scan(r->meta, slice_str(prefix), list_record, &l);
    return l.out;
}

static bool see_first(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)value;
    (void)revision;
    *(uint64_t *)ctx = get_u64(key.data + key.len - 8);
    return false;
}

uint64_t first_key_id(struct router *r, const char *prefix)
{
    uint64_t first = 0;
    meta_scan(r->meta, slice_str(prefix), see_first, &first);
    return first;
}
