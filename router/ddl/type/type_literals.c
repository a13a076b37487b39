/*
 * Literals in the texts of the catalog follow their type: they say a label by its name, and have a
 * place for each field of a composite type.
 *
 * Which literals are meant is told by analysing each text once more, with the type as it was: those
 * that become a value of a user's type are noted (plan_env.literals). One is written anew if its
 * value prints differently with the new type, at whatever depth that lies in it.
 */
#include "type.h"

#include "catalog/mentions.h"
#include "catalog/names.h"
#include "catalog/table_set.h"
#include "ddl/literals.h"
#include "ddl/table/alter.h"
#include "router_internal.h"

#include "analyze/uses.h"
#include "analyze/view.h"
#include "api/pb.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "catalog/routine.h"
#include "catalog/row_ttl.h"

struct respelling {
    struct ddl *d;
    const Sherd__V1__TypeDesc *fresh;
    const Sherd__V1__TableDesc *view; /* whose text is read, or NULL */
    const struct type_io *io;         /* that has read the literal */
    bool is_changed;                  /* the descriptor at hand */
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
    struct type_io stored = literal_output_io(r->d);
    return stored.names->put(stored.names_ctx, type, id, out);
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
    env.is_stored_text = true;
    const struct type_io *io = literal_io(&z, x->type);
    *out = NULL;
    if (!type_is_user(x->type) || status_consume(type_input(z.a, io, x->type, -1, x->text, &v))) {
        return NULL; /* what has no value now has none to keep */
    }
    r->io = io;
    type_output(io, x->type, &v, &was);
    type_output(&fresh, x->type, &v, &is);
    r->io = NULL;
    if (!slice_eq(buf_slice(&was), buf_slice(&is)) && !slice_eq(buf_slice(&is), x->text)) {
        *out = quote_literal(z.a, arena_strndup(z.a, is.data, is.len));
        r->is_changed = true;
    }
    buf_deinit(&was);
    buf_deinit(&is);
    return NULL;
}

/* A query knows the fields of a composite type as they were. */
static struct status *in_definition(void *ctx, const struct definition *def)
{
    SCOPED_ARENA(a);
    struct respelling *r = ctx;
    struct analyzed_definition found;
    if (def->is_repeated || strchr(*def->sql, '\'') == NULL ||
        (def->sources != NULL && r->fresh->n_labels == 0)) {
        return NULL;
    }
    TRY(definition_analyze(&r->d->x->env, a, def, &found));
    r->view = def->sources != NULL ? sources_as_view(a, *def->sources, *def->n_sources) : NULL;
    return literals_rewrite(r->d, &found.literals, 0, respelled, r, def->sql);
}

static struct status *in_descriptor(struct respelling *r, const ProtobufCMessage *old, bool is_user)
{
    ProtobufCMessage *copy;
    TRY(turn_share(r->d->f));
    TRY(pb_copy(old, r->d->a, (void **)&copy));
    r->is_changed = is_user;
    TRY(definitions_each(copy, in_definition, r));
    TRY(row_ttl_visit(copy, r->d->a, in_definition, r));
    if (r->is_changed) {
        ddl_put_descriptor(r->d, copy);
    }
    return NULL;
}

struct status *type_respell(struct ddl *d, const Sherd__V1__TypeDesc *fresh)
{
    struct respelling r = {.d = d, .fresh = fresh};
    struct mentioners all = mentioners_of(d->catalog, d->a, &fresh->id, 1, true);
    struct table_set users = {0}; /* of an enum: no router may go on with its old labels */
    int n;
    const Sherd__V1__TableDesc **tables;
    TRY(type_tables(d, fresh, &tables, &n));
    for (int i = 0; i < n && fresh->n_labels > 0; i++) {
        table_set_add(&users, d->a, tables[i]);
    }
    for (int i = 0; i < all.n; i++) {
        const struct catalog_hit *hit = &all.v[i];
        const Sherd__V1__TypeDesc *type = hit_type(hit);
        if (hit->database_id == fresh->database_id && hit_sequence(hit) == NULL &&
            (type == NULL || type->has_default || type->n_checks > 0)) {
            TRY(in_descriptor(&r, hit->desc, table_set_has(&users, hit->id)));
        }
    }
    return NULL;
}
