/*
 * The *window*: messages of pgoutput (protocol 1, values as text) that are decoded and not yet applied.
 * It has whole transactions of the source, and after them maybe a part of the one that is arriving.
 */
#ifndef ROUTER_SUBSCRIPTION_WINDOW_H
#define ROUTER_SUBSCRIPTION_WINDOW_H

#include "ddl/subscription/record.h"

#include <uthash.h>

struct target;

/* A table as a Relation message describes it. A later message makes another one, so that a change
 * keeps the description under which it was sent. */
struct source_table {
    struct arena *arena; /* its own */
    uint32_t oid;
    const char *schema, *name;
    bool is_identity_full;
    size_t column_count;
    Sherd__V1__SourceColumn **columns;
    bool *is_key;
    /* These are the applier's: */
    int member; /* its place in Subscription.tables; -1 if it is not subscribed */
    uint64_t admitted_in;
    struct target *target; /* NULL until it is needed */
    struct arena *target_arena;
    UT_hash_handle hh;
};

enum source_value_kind { SOURCE_NULL = 'n', SOURCE_UNCHANGED = 'u', SOURCE_TEXT = 't' };

struct source_value {
    const uint8_t *data;
    uint32_t len;
    enum source_value_kind kind;
};

enum source_event {
    SOURCE_INSERT = 'I',
    SOURCE_UPDATE = 'U',
    SOURCE_DELETE = 'D',
    SOURCE_TRUNCATE = 'T', /* one for each of its tables */
};

struct source_change {
    enum source_event event;
    struct source_table *table;
    const struct source_value *old_row;    /* has the key of an update or a delete; else NULL */
    const struct source_value *new_row;    /* of an insert or an update; else NULL */
    bool restarts_identity, is_last_table; /* of a TRUNCATE */
    bool is_wanted;                        /* the applier's */
};

struct source_txn {
    uint64_t lsn;     /* of its commit */
    uint64_t end_lsn; /* 0 while it is arriving */
    int64_t commit_us;
    int first, end; /* of its changes in the window */
    bool is_skipped;
};

struct window {
    const Sherd__V1__Subscription *sub;
    struct arena *arena; /* of all but the tables */
    struct source_table *tables;
    struct {
        struct source_change *v;
        int n, cap;
    } changes;
    struct {
        struct source_txn *v;
        int n, cap;
    } txns;
};

void window_init(struct window *w, const Sherd__V1__Subscription *sub);
void window_deinit(struct window *w);
/* Adds one message. */
struct status *window_add(struct window *w, struct slice message) STATUS_MUST_CHECK;
/* The transaction that is arriving, or NULL. */
struct source_txn *window_open_txn(const struct window *w);
/* Forgets all changes. A transaction that is arriving stays, without any. */
struct status *window_clear(struct window *w) STATUS_MUST_CHECK;

static inline bool source_value_equals(struct source_value x, struct source_value y)
{
    return x.kind == y.kind && slice_eq(slice_make(x.data, x.len), slice_make(y.data, y.len));
}

#endif
