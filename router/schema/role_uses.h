/*
 * What references.h cannot see of the uses of a role, because it follows only the ids in descriptors.
 *
 * A transaction may rely on a fact that it does not change, such as the owner of an object. Its commit confirms that.
 *
 * The rows of large objects refer to roles by oid, and commit without a change of the metadata. Such a
 * transaction *holds* the role: it makes sure that the key says "u", and without parking notes the oid
 * among its uses (table_users.h). DROP ROLE *closes* the role: it makes sure that the key does not say
 * "u", compares it, waits for the holders, and only then looks at the rows. So an earlier holder is waited
 * for, and a later one puts the key, which makes DROP ROLE fail. Only the first holder writes the key.
 */
#ifndef ROUTER_SCHEMA_ROLE_USES_H
#define ROUTER_SCHEMA_ROLE_USES_H

#include "change.h"
#include "schema_txn.h"

#define ROLE_USE_MODES 1U /* as table_use.modes; no table mode has this bit */

#define ROLE_IN_USE "u"

/* A fact that must hold at the commit. It is the first field of a struct in the transaction's arena. */
struct role_use {
    struct slice key; /* of the descriptor that decides it */
    /* Whether it holds in the committed catalog. It may add keys to the commit's change. */
    bool (*confirm)(const struct role_use *use, const struct schema_txn *s,
                    const struct catalog *now, struct change *c);
    struct role_use *older;
    int mark;
};

/* typeuse/<oid> */
struct slice role_use_key(struct arena *a, uint32_t oid);
void role_uses_push(struct schema_txn *s, struct role_use *use);
/* For a change of an object's privileges or owner, which do not lock each other. It commits only if the
 * committed descriptor with that key keeps its owner, and with `passes_on` a table gets no new column privileges. */
void role_uses_add_owner(struct schema_txn *s, struct slice key, struct access_id object,
                         bool passes_on);
void role_uses_rollback_to(struct schema_txn *s, int mark);
/* As meta_txn(), for the change that commits. It is also refused if one of the roles is gone. */
struct status *role_uses_commit(struct fiber *f, struct schema_txn *s, const struct change *c,
                                bool *out_is_done) STATUS_MUST_CHECK;

/* Before t writes a row that names the role. `c` is the catalog as t sees it. 42704 if the role is gone. */
struct status *role_uses_hold(struct fiber *f, struct txn *t, const struct catalog *c,
                              uint32_t oid) STATUS_MUST_CHECK;
/* For txn_check_locks_by(). CONFLICT if DROP ROLE may have taken the holder's router for dead. */
struct status *role_uses_check_held(struct fiber *f, struct txn *t, void *unused) STATUS_MUST_CHECK;
/* The caller has to compare typeuse/<oid> before it parks, and then calls role_uses_await(). */
struct status *role_uses_close(struct fiber *f, struct schema_txn *s,
                               uint32_t oid) STATUS_MUST_CHECK;
/* Waits for the holders. Afterwards the router's catalog has the tables that they have made. */
struct status *role_uses_await(struct fiber *f, struct schema_txn *s,
                               uint32_t oid) STATUS_MUST_CHECK;

#endif
