/* See conflict_report.h. */
#include "conflict_report.h"

#include "analyze/analyze.h"
#include "base/scoped.h"
#include "catalog/placement/key_access.h"
#include "exec/write/exclusion.h"
#include "schema/schema_txn.h"
#include "session/identity.h"
#include "session/session_internal.h"
#include "sql/codec.h"
#include "stats/usage.h"

enum { KEY_SHOWN_BYTES = 1024 };

void conflict_forget(struct session *s)
{
    buf_clear(&s->conflict.key);
    s->conflict.lost = (struct txn_lost_read){0};
}

static const Sherd__V1__TableDesc *table_of(const struct catalog *c, const struct txn_conflict *x)
{
    return catalog_table_by_id(c, x->table_id != 0 ? x->table_id : get_u32(x->key.data));
}

void conflict_resolved(struct session *s)
{
    if (s->conflict.key.len >= 4) {
        struct catalog *c = session_catalog(s);
        const Sherd__V1__TableDesc *t = table_of(c, &s->conflict);
        if (t != NULL) {
            usage_conflict(s->router, t, true);
        }
        catalog_unref(c);
    }
    conflict_forget(s);
}

/* Appends "(a, b)=(1, 2)". Returns false if the key has no values that mean something to a user. */
static bool put_key(struct session *s, const struct catalog *c, const Sherd__V1__TableDesc *t,
                    struct slice key, struct buf *out)
{
    SCOPED_ARENA(a);
    struct key_parts owner = key_parts_of(c, key);
    const Sherd__V1__IndexDesc *ix = owner.table == t ? owner.index : NULL;
    struct reader r;
    reader_init(&r, owner.columns);
    if (ix == NULL || ix->inverted || index_is_exclusion(ix) || key.len > KEY_SHOWN_BYTES ||
        (ix->primary && t->hidden_primary_key)) {
        return false;
    }
    struct datum *row = ARENA_ARRAY(a, struct datum, t->n_columns);
    for (size_t i = 0; i < ix->n_columns; i++) {
        struct key_column column = index_key_column(t, ix->columns[i]);
        if (column.locale != NULL ||
            status_consume(key_get_datum(&r, a, &column, &row[ix->columns[i]->ordinal]))) {
            return false;
        }
    }
    index_put_key(out, &s->io, t, ix, row);
    return true;
}

/* Names the transaction that won. It shows the key only to a role that may see the table's keys. */
static struct status *add_detail(struct session *s, const struct catalog *c,
                                 const Sherd__V1__TableDesc *t, struct status *st)
{
    const struct txn_conflict *x = &s->conflict;
    SCOPED_BUF(key);
    SCOPED_BUF(text);
    if (x->winner_counter != 0) {
        buf_printf(&text, "Transaction %llu.%llu of node %llu",
                   (unsigned long long)x->winner_incarnation, (unsigned long long)x->winner_counter,
                   (unsigned long long)x->winner_node);
    } else {
        buf_printf(&text, "The transaction that committed at timestamp %llu",
                   (unsigned long long)x->commit);
    }
    if (may_see_keys(identity_actor(s, c), t) && put_key(s, c, t, buf_slice(&x->key), &key)) {
        buf_printf(&text, " wrote key %.*s", (int)key.len, (const char *)key.data);
    } else {
        buf_printf(&text, " wrote a row");
    }
    st = status_detail(st, "%.*s of table \"%s\" after this transaction had %s.", (int)text.len,
                       (const char *)text.data, t->name,
                       x->was_read ? "read or looked for it" : "taken its snapshot");
    return status_about_table(st, t, NULL, NULL);
}

struct status *conflict_report(struct session *s, struct status *st)
{
    const struct txn_conflict *x = &s->conflict;
    if (st == NULL || strcmp(st->sqlstate, "40001") != 0 || x->key.len < 4) {
        return st;
    }
    txn_learn_from(s->router, x->lost);
    struct catalog *c = session_catalog(s);
    const Sherd__V1__TableDesc *t = table_of(c, x);
    bool is_altered = t != NULL && s->schema != NULL && schema_has_changed(s->schema, t->id);
    if (t != NULL) {
        usage_conflict(s->router, t, false);
        st = add_detail(s, c, t, st);
    }
    catalog_unref(c);
    if (is_altered) { /* Row locks would deadlock with the writers that the change waits for. */
        return status_hint(st, "A transaction that reads a table and then changes its definition "
                               "should begin with LOCK TABLE, or use READ COMMITTED.");
    }
    return status_hint(st,
                       "Run the transaction again. To wait for other transactions instead, read "
                       "such rows with FOR UPDATE, or use READ COMMITTED "
                       "(default_transaction_isolation).%s",
                       x->lost.shape != 0 && !x->lost.was_reserved
                           ? " The statement that read it will now wait by itself."
                           : "");
}
