/* See descriptors.h. */
#include "descriptors.h"

#include "base/account.h"
#include "base/mem.h"

#include <string.h>

#define DESCRIPTORS_MAX (1 << 22)

struct descriptor_slot {
    struct descriptor d;
    uint64_t noted_in; /* the statement whose undo has it, plus one */
};

struct undo {
    int fd;
    struct descriptor was;
};

static struct descriptor *to_change(struct descriptors *all, int fd)
{
    struct descriptor_slot *slot = &all->v[fd];
    if (slot->noted_in != all->statement + 1) {
        slot->noted_in = all->statement + 1;
        buf_put(&all->undo, &(struct undo){fd, slot->d}, sizeof(struct undo));
    }
    return &slot->d;
}

static struct status *add_slot(struct descriptors *all)
{
    if (all->n == DESCRIPTORS_MAX) {
        return status_hint(
            status_sql(LIMIT, "54000", "a transaction may have %d large objects open", all->n),
            "Close them with lo_close(), or use lo_get() and lo_put().");
    }
    if (all->n == all->cap) {
        int cap = all->cap == 0 ? 8 : all->cap * 2;
        TRY(account_check(account_current(), sizeof(*all->v) * (size_t)cap));
        all->v = mem_realloc(all->v, sizeof(*all->v) * (size_t)cap);
        all->cap = cap;
    }
    all->v[all->n++] = (struct descriptor_slot){0};
    return NULL;
}

struct status *descriptors_open(struct descriptors *all, struct descriptor d, int *out_fd)
{
    while (all->first_free < all->n && all->v[all->first_free].d.oid != 0) {
        all->first_free++;
    }
    TRY(all->first_free == all->n ? add_slot(all) : NULL);
    d.savepoint = all->savepoint;
    *to_change(all, all->first_free) = d;
    *out_fd = all->first_free;
    return NULL;
}

struct status *descriptors_get(const struct descriptors *all, int64_t fd, struct descriptor *out)
{
    if (fd < 0 || fd >= all->n || all->v[fd].d.oid == 0) {
        return status_sql(NOT_FOUND, "42704", "invalid large-object descriptor: %d", (int)fd);
    }
    *out = all->v[fd].d;
    return NULL;
}

void descriptors_move(struct descriptors *all, int fd, int64_t position)
{
    to_change(all, fd)->position = position;
}

void descriptors_close(struct descriptors *all, int fd)
{
    to_change(all, fd)->oid = 0;
    all->first_free = fd < all->first_free ? fd : all->first_free;
}

void descriptors_close_object(struct descriptors *all, uint32_t oid)
{
    for (int fd = 0; fd < all->n; fd++) {
        if (all->v[fd].d.oid == oid) {
            descriptors_close(all, fd);
        }
    }
}

/* ---- with the transaction ---- */

void descriptors_statement_begin(struct descriptors *all)
{
    all->statement++;
    all->undo.len = 0;
}

void descriptors_undo_statement(struct descriptors *all)
{
    for (size_t at = 0; at < all->undo.len; at += sizeof(struct undo)) {
        struct undo u;
        memcpy(&u, all->undo.data + at, sizeof(u));
        all->v[u.fd].d = u.was;
    }
    all->first_free = 0;
}

void descriptors_savepoint(struct descriptors *all, uint64_t id)
{
    all->savepoint = id;
}

void descriptors_return(struct descriptors *all, uint64_t id)
{
    for (int fd = 0; fd < all->n; fd++) {
        if (all->v[fd].d.savepoint >= id) {
            descriptors_close(all, fd);
        }
    }
    descriptors_statement_begin(all); /* this is not undone */
}

void descriptors_clear(struct descriptors *all)
{
    mem_free(all->v);
    buf_deinit(&all->undo);
    *all = (struct descriptors){0};
}
