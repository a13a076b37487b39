/* See transaction_ids.h. */
#include "transaction_ids.h"

/* An xid8 and a pg_lsn are held as eight bytes. */
static struct datum number_as(type_oid type, struct arena *a, uint64_t number)
{
    if (type == TYPE_INT8) {
        return datum_int((int64_t)number);
    }
    uint8_t *bytes = arena_alloc(a, sizeof(number));
    set_u64(bytes, number);
    return datum_bytes(slice_make(bytes, sizeof(number)));
}

static struct status *assign_id(struct session *s)
{
    s->has_txn_number = true;
    if (s->txn_number != 0) { /* A second run gets the id that the first one had. */
        return NULL;
    }
    TRY(session_need_txn(s, false, true));
    return meta_timestamp(fiber_current(), s->router->meta, &s->txn_number);
}

static struct status *status_of(const struct session *s, uint64_t id, struct datum *out)
{
    if (id == 0 || id == s->txn_number) {
        *out = id == 0 ? DATUM_NULL : datum_bytes(slice_str("in progress"));
        return NULL;
    }
    return status_hint(
        status_new(UNSUPPORTED, "the status of another transaction is not known by this id"),
        "Call sherd_transaction_id() in the transaction, and sherd_transaction_status() later.");
}

static bool begins_with(const char *name, const char *prefix)
{
    return strncmp(name, prefix, strlen(prefix)) == 0;
}

struct status *xid_function(struct session *s, const struct func_def *func,
                            const struct datum *args, struct arena *a, struct datum *out,
                            bool *out_known)
{
    const char *name = func->name;
    *out_known = true;
    if (begins_with(name, "txid_current") || begins_with(name, "pg_current_xact_id")) {
        /* As in PostgreSQL, a transaction that has written counts as having an id. */
        if (strstr(name, "_if_assigned") == NULL ||
            (s->txn != NULL && txn_stats(s->txn) != NULL && txn_stats(s->txn)->writes > 0)) {
            TRY(assign_id(s));
        }
        bool has_id = s->has_txn_number && s->txn_number != 0;
        *out = has_id ? number_as(func->result, a, s->txn_number) : DATUM_NULL;
        return NULL;
    }
    if (strcmp(name, "txid_status") == 0 || strcmp(name, "pg_xact_status") == 0) {
        return status_of(s, func->args[0] == TYPE_INT8 ? (uint64_t)args[0].i : get_u64(args[0].p),
                         out);
    }
    if (func->args[0] == TYPE_XID) { /* age(), mxid_age(): nothing wraps around or is frozen. */
        *out = datum_int(0);
        return NULL;
    }
    if (begins_with(name,
                    "pg_current_wal_")) { /* There is no one log, but time passes all commits. */
        uint64_t now = 0;
        TRY(meta_timestamp(fiber_current(), s->router->meta, &now));
        *out = number_as(TYPE_PG_LSN, a, now);
        return NULL;
    }
    *out_known = false;
    return NULL;
}
