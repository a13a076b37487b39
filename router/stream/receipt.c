/*
 * S5: notices that the consumer of a migration's way back has lost commits.
 *
 * PostgreSQL asks for the stream from the end of the last transaction that it has applied. The slot's
 * position is usually beyond that, because keepalives are confirmed too. So the slot has a *receipt*,
 * with the end of the last transaction that was sent and confirmed. A consumer that asks for less was
 * restored or has failed over, or another reader has taken its commits. It is served all the same.
 * A slot that is made or moved by hand may have left commits out too.
 *
 * Other slots have no receipt, since their consumers may ask for any position below the slot's.
 */
#include "slots_impl.h"

#include "base/order.h"
#include "router/migration.h"

#include <inttypes.h>
#include <stdio.h>

/* Beyond this, ends are left out, and the receipt may be lower than it could be. */
enum { UNCONFIRMED_BYTES_MAX = 8 << 20 };

void receipt_store(struct change *c, const char *name, const struct slot_receipt *receipt)
{
    struct slice key = slice_str(arena_printf(c->a, META_PREFIX_SLOT_RECEIPT "%s", name));
    if (receipt == NULL) {
        change_delete(c, key);
        return;
    }
    uint8_t *value = arena_alloc(c->a, 2 * sizeof(uint64_t));
    set_u64(value, receipt->applied);
    set_u64(value + sizeof(uint64_t), receipt->lost_at);
    change_put(c, key, slice_make(value, 2 * sizeof(uint64_t)));
}

void receipt_advance(struct slot *slot)
{
    struct buf *ends = &slot->unconfirmed;
    size_t at = 0;
    for (; at < ends->len && get_u64(ends->data + at) <= slot->info.confirmed;
         at += sizeof(uint64_t)) {
        slot->receipt.applied = max_u64(slot->receipt.applied, get_u64(ends->data + at));
    }
    if (at > 0) {
        ends->len -= at;
        memmove(ends->data, ends->data + at, ends->len);
    }
}

struct status *slot_note_start(struct fiber *f, struct slot *slot, uint64_t start,
                               uint64_t current_lsn)
{
    slot_note_commit(slot, start); /* An earlier connection has sent that transaction. */
    if (start >= slot->receipt.applied) {
        return NULL;
    }
    slot->receipt.lost_at = current_lsn;
    return slot_store(f, slot); /* Whoever sees the consumer catch up must see this too. */
}

void slot_note_skip(struct slot *slot)
{
    slot->receipt.lost_at = is_migration_name(slot->info.name) ? slot->token : 0; /* a timestamp */
}

void slot_note_commit(struct slot *slot, uint64_t end_lsn)
{
    if (is_migration_name(slot->info.name) && slot->unconfirmed.len < UNCONFIRMED_BYTES_MAX) {
        buf_put_u64(&slot->unconfirmed, end_lsn);
    }
}

void slot_note_message(struct slot *slot, const char *prefix, struct slice content)
{
    char doubt[24];
    (void)snprintf(doubt, sizeof(doubt), "%" PRIu64, slot->receipt.lost_at);
    if (strcmp(prefix, slot->info.name) == 0 && slice_eq(content, slice_str(doubt))) {
        slot->receipt.lost_at = 0;
    }
}
