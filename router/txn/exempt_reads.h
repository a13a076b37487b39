/*
 * The reads that a transaction neither makes at its snapshot nor validates (docs/internals/protocol.md, R10).
 *
 * txn_scan() and txn_scan_current() need no reason, since a SERIALIZABLE commit validates what they
 * have read. Every other read on behalf of a statement names a row of the table below.
 */
#ifndef ROUTER_TXN_EXEMPT_READS_H
#define ROUTER_TXN_EXEMPT_READS_H

#include "base/check.h"
#include "router/txn.h"

/* Why a read needs no validation. */
enum read_basis {
    BASIS_NONE,
    BASIS_LOCK,   /* A lock of the transaction keeps the result true. ROLLBACK TO releases locks, so
                      * after a savepoint a SERIALIZABLE transaction records such a scan after all. */
    BASIS_UNSEEN, /* No result, error or written value depends on it without a further check. */
    BASIS_DEFINITION /* It is a part of the schema, whose newest version every statement uses. */
};

#define READ_EXEMPTIONS(X)                                                                         \
    /* An ordinary read. */                                                                        \
    X(NOT_EXEMPT, BASIS_NONE)                                                                      \
    /* The rivals of a key of an exclusion constraint. Each new one needs a lock on that key. */   \
    X(EXCLUSION_LOCKED, BASIS_LOCK)                                                                \
    /* The children of a locked parent, below SERIALIZABLE. Each new one needs that lock. */       \
    X(PARENT_LOCKED, BASIS_LOCK)                                                                   \
    /* A schema change checks or copies the rows of a table whose writers it has locked out. */    \
    X(TABLE_LOCKED, BASIS_LOCK)                                                                    \
    /* A schema change reads beside writers, which check and maintain the new form themselves. */  \
    X(WRITERS_COMPLY, BASIS_LOCK)                                                                  \
    /* The version of a row that the statement has read, and so recorded, and has locked. */       \
    X(ROW_IS_RECORDED, BASIS_UNSEEN)                                                               \
    /* It finds the rows to lock. A recorded read or a check under those locks then decides. */    \
    X(FINDS_LOCKS, BASIS_UNSEEN)                                                                   \
    /* It chooses among methods with the same result, or among hidden keys. */                     \
    X(CHOOSES_METHOD, BASIS_UNSEEN)                                                                \
    /* It measures, or reports on the server's own work. That is part of no transaction. */        \
    X(SERVER_STATE, BASIS_UNSEEN)                                                                  \
    /* The centroids of a vector index. They never change, and are found by their hash. */         \
    X(INDEX_TREE, BASIS_DEFINITION)                                                                \
    /* A row of spatial_ref_sys, which defines what an IMMUTABLE function computes. It is read     \
     * so for stored expressions, and wherever txn_records_further_scans() is false. */            \
    X(REFERENCE_SYSTEM, BASIS_DEFINITION)                                                          \
    /* The privileges or the comment of a large object. PostgreSQL has them in its catalog, and    \
     * does not detect write skew through them either. */                                          \
    X(LARGE_OBJECT_CATALOG, BASIS_DEFINITION)

enum read_exemption {
#define X(name, basis) READ_##name,
    READ_EXEMPTIONS(X)
#undef X
};

static inline enum read_basis read_basis(enum read_exemption why)
{
#define X(name, basis) basis,
    static const enum read_basis table[] = {READ_EXEMPTIONS(X)};
#undef X
    return table[why];
}

/* Whether it is SERIALIZABLE, and can go on from a savepoint with what a check has told the client. */
bool txn_records_checks(const struct txn *t);
/* Whether it is SERIALIZABLE, and its statement may add a scan that the plan does not have. It may not
 * once the commit is sent, or if it was promised to have a single scan (R2). */
bool txn_records_further_scans(const struct txn *t);

/* Reads the newest committed rows and the transaction's own, in key order and without a view. */
struct op *txn_scan_exempt(struct arena *a, struct txn *t, const struct fragment *fragment,
                           enum read_exemption why);
/* Until this is called with READ_NOT_EXEMPT, txn_scan() also reads the newest rows. A schema change
 * needs that to see all rows at REPEATABLE READ. */
void txn_exempt_scans(struct txn *t, enum read_exemption why);

/* Begins a transaction that only reads, beside that of the statement. It sees none of the
 * statement's writes, and its reads are never recorded there, even after a savepoint. */
static inline struct txn *txn_begin_apart(struct router *r, enum read_exemption why,
                                          const struct txn_options *options)
{
    ASSERT(read_basis(why) != BASIS_NONE);
    return txn_begin(r, options);
}

#endif
