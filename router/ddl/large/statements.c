/* See statements.h. GRANT and REVOKE are in ddl/grant.c, with the rules of their lists. */
#include "statements.h"

#include "ddl/access/access.h"
#include "schema/role_uses.h"

#include "base/scoped.h"
#include "txn/exempt_reads.h"

static struct status *open_store(struct ddl *d, uint32_t database, struct large_store *out)
{
    *out = (struct large_store){
        .f = d->f, .router = d->router, .txn = d->x->txn, .a = d->a, .database = database};
    return large_open(out, LARGE_AS_KNOWN);
}

typedef struct status *(*large_visit)(const struct large_store *s, const struct large_object *o,
                                      void *ctx);

static struct status *large_named(struct ddl *d, const PgQuery__Node *number,
                                  struct large_store *out_store, struct large_object *out)
{
    struct datum oid;
    if (number->node_case == PG_QUERY__NODE__NODE_INTEGER) {
        oid = datum_int(number->integer->ival);
    } else { /* beyond an integer */
        TRY(type_input(d->a, NULL, TYPE_OID, -1, slice_str(number->float_->fval), &oid));
    }
    d->has_rows = true;
    TRY(open_store(d, d->x->env.database_id, out_store));
    return large_find(out_store, (uint32_t)oid.i, true, out);
}

struct status *large_ddl_comment(struct ddl *d, const PgQuery__CommentStmt *s)
{
    struct large_store store;
    struct large_object o;
    TRY(large_named(d, s->object, &store, &o));
    if (strcmp(env_setting(&d->x->env, "lo_compat_privileges"), "on") != 0) {
        TRY(large_need_owner(ddl_actor(d), &o));
    }
    return large_set_comment(&store, &o, slice_str(s->comment != NULL ? s->comment : ""));
}

static struct status *give(struct ddl *d, const struct large_store *s, struct large_object *o,
                           uint32_t to)
{
    TRY(role_uses_hold(d->f, s->txn, d->catalog, to));
    o->acl = acl_passed(s->a, o->acl, o->owner, to);
    o->owner = to;
    return large_update(s, o);
}

/* permit.c has asked whether the user may become the new owner. */
struct status *large_ddl_alter_owner(struct ddl *d, const PgQuery__AlterOwnerStmt *s)
{
    const Sherd__V1__RoleDesc *to;
    struct large_store store;
    struct large_object o;
    d->tag = "ALTER LARGE OBJECT";
    TRY(role_of_spec(d, s->newowner, &to));
    TRY(large_named(d, s->object, &store, &o));
    if (o.owner == to->oid) {
        return NULL;
    }
    TRY(large_need_owner(ddl_actor(d), &o));
    return give(d, &store, &o, to->oid);
}

/* ---- all that hangs on a role ---- */

static bool names_role(const struct large_object *o, uint32_t role)
{
    bool names = o->owner == role;
    for (int i = 0; i < o->acl.n; i++) {
        names |= o->acl.v[i].grantee == role || o->acl.v[i].grantor == role;
    }
    return names;
}

static struct status *visit_batch(struct large_store s, const struct batch *b, uint32_t role,
                                  large_visit fn, void *ctx)
{
    SCOPED_ARENA(a);
    s.a = a;
    for (int i = 0; i < b->nrows; i++) {
        struct large_object o = large_object_of(a, b, i);
        TRY(names_role(&o, role) ? fn(&s, &o, ctx) : NULL);
        arena_reset(a);
    }
    return NULL;
}

static struct status *large_each_of_role(struct ddl *d, uint32_t database, uint32_t role,
                                         large_visit fn, void *ctx)
{
    struct large_store s;
    TRY(open_store(d, database, &s));
    if (s.tables[LARGE_OBJECTS] == NULL) {
        return NULL;
    }
    struct op *scan = large_scan(&s, LARGE_OBJECTS, NULL, 0);
    struct batch *b = NULL;
    struct status *st = op_next(d->f, scan, &b);
    while (st == NULL && b != NULL) {
        st = visit_batch(s, b, role, fn, ctx);
        st = st == NULL ? op_next(d->f, scan, &b) : st;
    }
    op_close(scan);
    return st;
}

struct leaving {
    struct ddl *d;
    uint32_t role, heir;
};

/* It is as it was seen, or that is a conflict. */
static struct status *lock(struct ddl *d, const struct large_store *s,
                           const struct large_object *seen, struct large_object *out)
{
    d->has_rows = true;
    return large_find(s, seen->oid, true, out);
}

static struct status *reassign(const struct large_store *s, const struct large_object *seen,
                               void *ctx)
{
    const struct leaving *l = ctx;
    struct large_object o;
    if (seen->owner != l->role) {
        return NULL;
    }
    TRY(lock(l->d, s, seen, &o));
    return give(l->d, s, &o, l->heir);
}

struct status *large_reassign_owned(struct ddl *d, uint32_t from, uint32_t to)
{
    return large_each_of_role(d, d->x->env.database_id, from, reassign,
                              &(struct leaving){d, from, to});
}

/* As of other objects, privileges go only where the user has the owner's rights. */
static struct status *drop(const struct large_store *s, const struct large_object *seen, void *ctx)
{
    const struct leaving *l = ctx;
    struct large_object o;
    if (!actor_is(ddl_actor(l->d), seen->owner, MEMBER_INHERITS)) {
        return NULL;
    }
    TRY(lock(l->d, s, seen, &o));
    if (o.owner == l->role) {
        ddl_hooks(l->d)->session.close_large_object(l->d->x->env.session, o.oid);
        return large_remove(s, &o);
    }
    TRY(grants_take_from(l->d, o.acl, o.owner, l->role));
    return large_update(s, &o);
}

struct status *large_drop_owned(struct ddl *d, uint32_t role)
{
    return large_each_of_role(d, d->x->env.database_id, role, drop, &(struct leaving){d, role, 0});
}

struct status *large_change_privileges(struct ddl *d, const PgQuery__Node *number,
                                       large_privileges_fn fn, void *ctx)
{
    struct large_store store;
    struct large_object o;
    TRY(large_named(d, number, &store, &o));
    struct large_object old = o;
    old.acl.v = ARENA_ARRAY(d->a, struct acl_item, o.acl.n + 1);
    for (int i = 0; i < o.acl.n; i++) {
        old.acl.v[i] = o.acl.v[i];
    }
    TRY(fn(ctx, &(struct large_privileges){store.database, o.oid, o.owner, &o.acl}));
    for (int i = 0; i < o.acl.n; i++) { /* A grantor is the owner or a grantee. */
        if (o.acl.v[i].rights != 0 && !names_role(&old, o.acl.v[i].grantee)) {
            TRY(role_uses_hold(d->f, store.txn, d->catalog, o.acl.v[i].grantee));
        }
    }
    o.has_acl = true;
    return large_update(&store, &o);
}

struct privileges_visit {
    large_privileges_fn fn;
    void *ctx;
};

static struct status *show_privileges(const struct large_store *s, const struct large_object *o,
                                      void *ctx)
{
    const struct privileges_visit *v = ctx;
    struct acl acl = o->acl;
    return v->fn(v->ctx, &(struct large_privileges){s->database, o->oid, o->owner, &acl});
}

struct status *large_privileges_of_role(struct ddl *d, uint32_t database, uint32_t role,
                                        large_privileges_fn fn, void *ctx)
{
    struct privileges_visit v = {fn, ctx};
    /* The role's holders may have committed after the snapshot. */
    txn_exempt_scans(d->x->txn, READ_LARGE_OBJECT_CATALOG);
    struct status *st = large_each_of_role(d, database, role, show_privileges, &v);
    txn_exempt_scans(d->x->txn, READ_NOT_EXEMPT);
    return st;
}
