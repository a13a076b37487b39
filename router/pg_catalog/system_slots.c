/* Replication slots: pg_replication_slots and sherd_slots. */
#include "system_internal.h"

#include "metadata/slots.h"
#include "router_shared.h"
#include "schema/change.h"
#include "sql/datetime.h"

static struct status *read_slots(struct fiber *f, const struct row_maker *m, struct records *out)
{
    struct router *r = m->x->env.router;
    TRY(meta_refresh(f, r->meta));
    *out = records_list(r, m->a, META_PREFIX_SLOT, &sherd__v1__slot_desc__descriptor);
    return NULL;
}

static void put_database(struct row_maker *m, const Sherd__V1__SlotDesc *d)
{
    const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(m->c, d->database_id);
    put_text(m, db != NULL ? db->name : NULL);
}

static void put_lsn_if(struct row_maker *m, bool is_known, uint64_t lsn)
{
    uint8_t *bytes = arena_alloc(m->a, 8);
    set_u64(bytes, lsn);
    put_datum(m, is_known ? datum_bytes(slice_make(bytes, 8)) : DATUM_NULL);
}

static struct datum inactive_since(const Sherd__V1__SlotDesc *d)
{
    return d->inactive_since_ms != 0 ? datum_int((d->inactive_since_ms * 1000) - EPOCH_2000_US)
                                     : DATUM_NULL;
}

static const char *wal_status(const struct router *r, const Sherd__V1__SlotDesc *d)
{
    if (slot_is_lost(d)) {
        return "lost";
    }
    bool is_at_risk = slot_is_at_risk(r->meta, d, r->shared->is_space_low);
    return is_at_risk ? "unreserved" : "reserved";
}

/* Consumers take a restart_lsn above their own position for a loss, so it is the confirmed one. */
FILL(pg_replication_slots)
{
    struct row_maker m;
    struct records slots;
    rows_begin(&m, x, rows, "pg_catalog", "pg_replication_slots");
    TRY(read_slots(f, &m, &slots));
    for (int i = 0; i < slots.n; i++) {
        const Sherd__V1__SlotDesc *d = slots.v[i];
        put_text(&m, d->name);
        put_text(&m, d->plugin);
        put_text(&m, "logical");
        put_oid(&m, d->database_id);
        put_database(&m, d);
        put_bool(&m, d->is_temporary);
        bool is_active = d->holder_token != 0 && (d->polled == 0 || d->is_temporary);
        put_bool(&m, is_active);
        put_unless_zero(&m, is_active ? d->holder_pid : 0);
        put_nulls(&m, 2); /* No slot holds back old row versions. */
        put_lsn_if(&m, !slot_is_lost(d), d->confirmed);
        put_lsn_if(&m, d->is_ready, d->polled != 0 ? d->polled : d->confirmed);
        put_text(&m, wal_status(x->env.router, d));
        put_nulls(&m, 1);
        put_bool(&m, false);
        system_row_set(rows, "inactive_since", inactive_since(d));
        system_row_set(rows, "conflicting", datum_bool(false));
        system_row_set(rows, "invalidation_reason",
                       slot_is_lost(d) ? datum_bytes(slice_str("wal_removed")) : DATUM_NULL);
        system_row_set(rows, "failover", datum_bool(d->has_failover));
        system_row_set(rows, "synced", datum_bool(false));
        row_end(&m);
    }
    return NULL;
}

static const char *state_of(const Sherd__V1__SlotDesc *d)
{
    if (slot_is_lost(d)) {
        return "lost";
    }
    if (!d->is_ready) {
        return "starting";
    }
    return d->holder_token != 0 ? "active" : "inactive";
}

FILL(sherd_slots)
{
    struct row_maker m;
    struct records slots;
    rows_begin(&m, x, rows, "pg_catalog", "sherd_slots");
    TRY(read_slots(f, &m, &slots));
    for (int i = 0; i < slots.n; i++) {
        const Sherd__V1__SlotDesc *d = slots.v[i];
        put_text(&m, d->name);
        put_database(&m, d);
        put_text(&m, d->plugin);
        put_text(&m, state_of(d));
        if (slot_is_lost(d)) {
            put_null(&m);
        } else {
            put_float(&m, (double)slot_lag_ms(x->env.router->meta, d) / 1000);
        }
        put_lsn_if(&m, d->is_ready, d->confirmed);
        put_unless_zero(&m, d->holder_node);
        put_unless_zero(&m, d->holder_pid);
        put_datum(&m, inactive_since(d));
        put_text(&m, slot_is_lost(d) ? d->lost_reason : NULL);
        put_unless_zero(&m, slot_receipt_get(x->env.router->meta, m.a, d->name).lost_at);
        row_end(&m);
    }
    return NULL;
}
