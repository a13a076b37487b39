/*
 * Literals in the texts of the catalog follow their type: they say a label by its name, and have a
 * place for each field of a composite type.
 *
 * Which literals are meant is told by analysing each text once more, with the type as it was: those
 * that become a value of a user's type are noted (plan_env.literals). One is written anew if its
 * value prints differently with the new type, at whatever depth that lies in it.
 */
#include "type.h"

#include "catalog/names.h"
#include "catalog/table_set.h"
#include "ddl/literals.h"
#include "ddl/table/alter.h"
#include "router_internal.h"

#include "analyze/domain.h"
#include "analyze/view.h"
#include "api/pb.h"
#include "base/turn.h"

struct respelling {
    struct ddl *d;
    const Sherd__V1__TypeDesc *fresh;
    const Sherd__V1__TableDesc *view; /* whose text is read, or NULL */
    const struct type_io *io;         /* that has read the literal */
    bool is_changed;                  /* the descriptor at hand */
    struct buf domains;               /* ids */
};

static bool put_fresh(void *ctx, type_oid type, int64_t id, struct buf *out)
{
    const struct respelling *r = ctx;
    for (size_t i = 0; type == type_desc_oid(r->fresh) && i < r->fresh->n_labels; i++) {
        if (r->fresh->labels[i]->number == id) {
            buf_put_slice(out, slice_str(r->fresh->labels[i]->name));
            return true;
        }
    }
    return r->io->names->put(r->io->names_ctx, type, id, out);
}

static int fresh_fields(void *ctx, type_oid type, struct arena *a, const struct type_field **out)
{
    const struct respelling *r = ctx;
    if (type != type_desc_oid(r->fresh)) {
        return r->io->names->fields(r->io->names_ctx, type, a, out);
    }
    struct type_field *fields = ARENA_ARRAY(a, struct type_field, r->fresh->n_fields + 1);
    for (size_t i = 0; i < r->fresh->n_fields; i++) {
        const Sherd__V1__TypeField *f = r->fresh->fields[i];
        fields[i] = (struct type_field){f->type, f->typmod, f->dropped, f->name, f->domain};
    }
    *out = fields;
    return (int)r->fresh->n_fields;
}

static struct status *respelled(void *ctx, const struct literal *x, const char **out)
{
    static const struct type_names names = {.put = put_fresh, .fields = fresh_fields};
    struct respelling *r = ctx;
    struct plan_env env = r->d->x->env;
    struct type_io plain = catalog_io(&env), fresh = {.names = &names, .names_ctx = r};
    struct analyzer z = {.a = r->d->a, .env = &env};
    struct buf was = {0}, is = {0};
    struct datum v;
    env.io = &plain;
    env.view = r->view;
    const struct type_io *io = literal_io(&z, x->type);
    *out = NULL;
    if (!type_is_user(x->type) || status_consume(type_input(z.a, io, x->type, -1, x->text, &v))) {
        return NULL; /* what has no value now has none to keep */
    }
    r->io = io;
    type_output(io, x->type, &v, &was);
    type_output(&fresh, x->type, &v, &is);
    r->io = NULL;
    if (!slice_eq(buf_slice(&was), buf_slice(&is))) {
        *out = quote_literal(z.a, arena_strndup(z.a, is.data, is.len));
        r->is_changed = true;
    }
    buf_deinit(&was);
    buf_deinit(&is);
    return NULL;
}

static struct status *in_expr(struct respelling *r, const Sherd__V1__TableDesc *t, type_oid type,
                              char **io_sql)
{
    return literals_in_expr(r->d, t, type, respelled, r, io_sql);
}

static struct status *in_table(struct respelling *r, const Sherd__V1__TableDesc *old,
                               Sherd__V1__TableDesc *t)
{
    if (r->fresh->n_labels > 0) { /* a view knows fields as they were */
        r->view = old;
        TRY(literals_in_query(r->d, old, respelled, r, &t->view_sql));
        r->view = NULL;
    }
    for (size_t i = 0; i < t->n_columns; i++) {
        Sherd__V1__ColumnDesc *c = t->columns[i];
        if (!c->dropped || index_has_expr(t, c->ordinal)) {
            TRY(in_expr(r, old, c->type, &c->default_sql));
            TRY(in_expr(r, old, c->type, &c->generated_sql));
        }
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        TRY(in_expr(r, old, TYPE_BOOL, &t->constraints[i]->check_sql));
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        TRY(in_expr(r, old, TYPE_BOOL, &t->indexes[i]->where_sql));
    }
    for (size_t i = 0; t->partition_key != NULL && i < t->partition_key->n_columns; i++) {
        Sherd__V1__PartitionColumn *c = t->partition_key->columns[i];
        TRY(in_expr(r, old, c->type, &c->sql));
    }
    for (size_t i = 0; i < t->n_policies; i++) {
        TRY(literals_in_query(r->d, NULL, respelled, r, &t->policies[i]->using_sql));
        TRY(literals_in_query(r->d, NULL, respelled, r, &t->policies[i]->check_sql));
    }
    return NULL;
}

static bool see_domain(void *ctx, const Sherd__V1__TypeDesc *t)
{
    struct respelling *r = ctx;
    if (t->database_id == r->fresh->database_id && (t->has_default || t->n_checks > 0)) {
        buf_put_u32(&r->domains, t->id);
    }
    return true;
}

static struct status *in_domain(struct respelling *r, uint32_t id)
{
    Sherd__V1__TypeDesc *t;
    TRY(turn_share(r->d->f));
    TRY(pb_copy(catalog_type_by_id(r->d->catalog, id), r->d->a, (void **)&t));
    const Sherd__V1__TableDesc *over = domain_as_table(r->d->a, t->base_type, t->typmod);
    r->is_changed = false;
    TRY(in_expr(r, over, t->base_type, &t->default_sql));
    for (size_t i = 0; i < t->n_checks; i++) {
        TRY(in_expr(r, over, TYPE_BOOL, &t->checks[i]->check_sql));
    }
    if (r->is_changed) {
        type_put(r->d, t);
    }
    return NULL;
}

struct status *type_respell(struct ddl *d, const Sherd__V1__TypeDesc *fresh)
{
    struct respelling r = {.d = d, .fresh = fresh};
    struct table_list all = tables_of(d->catalog, d->x->env.database_id, d->a);
    struct table_set users = {0}; /* of an enum: no router may go on with its old labels */
    int n;
    const Sherd__V1__TableDesc **tables = type_tables(d, fresh, false, &n);
    for (int i = 0; i < n && fresh->n_labels > 0; i++) {
        table_set_add(&users, d->a, tables[i]);
    }
    for (int i = 0; i < all.n; i++) {
        Sherd__V1__TableDesc *t;
        r.is_changed = table_set_has(&users, all.v[i]->id);
        TRY(turn_share(d->f));
        TRY(pb_copy(all.v[i], d->a, (void **)&t));
        TRY(in_table(&r, all.v[i], t));
        if (r.is_changed) {
            ddl_raise_version(d, t);
            ddl_compare(d, key_id4(d, "table/", t->id));
            ddl_put(d, key_id4(d, "table/", t->id), t);
        }
    }
    struct status *st = NULL;
    catalog_each_type(d->catalog, see_domain, &r);
    for (size_t at = 0; at < r.domains.len && st == NULL; at += sizeof(uint32_t)) {
        st = in_domain(&r, get_u32(r.domains.data + at));
    }
    buf_deinit(&r.domains);
    return st;
}
