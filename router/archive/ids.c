/*
 * Where ids stand in descriptors.
 *
 * Fields are known by their names, so that a new one that is named like the others needs nothing
 * here. One that is not known and holds what could be an id is refused: a restore that links to a
 * wrong object would be worse.
 */
#include "objects.h"

#include "catalog/acl.h"
#include "catalog/definition.h"

struct walk {
    struct arena *a;
    id_visit fn;
    void *ctx;
};

/* words: with a blank before and behind each. */
static bool is_among(const char *name, const char *words)
{
    size_t n = strlen(name);
    for (const char *at = strstr(words, name); at != NULL; at = strstr(at + 1, name)) {
        if (at[-1] == ' ' && at[n] == ' ') {
            return true;
        }
    }
    return false;
}

static struct status *visit_oid(const struct walk *w, uint32_t *io, bool is_own)
{
    uint32_t id = id_of_oid(*io);
    TRY(id != 0 ? w->fn(w->ctx, &id, is_own) : NULL);
    *io = oid_with_id(*io, id);
    return NULL;
}

/* ---- texts ---- */

static struct status *visit_text(const struct walk *w, char **io)
{
    SCOPED_BUF(out);
    const char *done = *io;
    struct id_scanner scanner = {.sql = *io};
    struct id_token token;
    while (id_scanner_next(&scanner, &token)) {
        const char *digits = (const char *)token.text.data;
        uint32_t oid = token.oid;
        if (token.class != OBJECT_TYPE || type_is_user(oid)) {
            TRY(visit_oid(w, &oid, false));
        }
        if (oid != token.oid) {
            buf_printf(&out, "%.*s%u", (int)(digits - done), done, oid);
            done = digits + token.text.len;
        }
    }
    if (out.len > 0) {
        *io = arena_printf(w->a, "%.*s%s", (int)out.len, (const char *)out.data, done);
    }
    return NULL;
}

/* ---- fields ---- */

static struct status *visit_number(const struct walk *w, const ProtobufCMessage *m,
                                   const char *name, uint32_t *io)
{
    static const char plain[] = " index_id ref_index_id next_index_id class_id modulus remainder "
                                "connection_limit hash_buckets referenced_by_count "
                                "colocate_index moving_to rights options ";
    static const char others[] =
        " colocate_with partitions inherits heirs referenced_by owner_table grantee grantor roles ";
    if (strcmp(name, "read_only_for") == 0) { /* No backup or template has the subscription. */
        *io = 0;
    }
    if (*io == 0 || is_among(name, plain)) {
        return NULL;
    }
    if (strcmp(name, "sub_id") == 0) { /* a column's number, or the schema of default privileges */
        bool is_schema = m->descriptor == &sherd__v1__access_desc__descriptor &&
                         (((const Sherd__V1__AccessDesc *)m)->kind & ACL_DEFAULTS) != 0;
        return is_schema ? visit_oid(w, io, false) : NULL;
    }
    if (is_among(name, " id oid constraint_oid ")) {
        return visit_oid(w, io, m->descriptor != &sherd__v1__view_source__descriptor);
    }
    size_t n = strlen(name);
    if (text_ends_with(name, n, "_type") ||
        is_among(name, " type domain result_domain below collation ")) {
        return type_is_user(*io) ? visit_oid(w, io, false) : NULL; /* a locale's is large too */
    }
    if (text_ends_with(name, n, "_id") || text_ends_with(name, n, "_oid") ||
        is_among(name, others)) {
        return visit_oid(w, io, false);
    }
    return *io < OID_FIRST_OF_USERS ? NULL
                                    : status_new(UNSUPPORTED, "%s.%s cannot be restored",
                                                 m->descriptor->short_name, name);
}

static struct status *visit_message(const struct walk *w, ProtobufCMessage *m);

static struct status *visit_item(const struct walk *w, const ProtobufCMessage *m,
                                 const ProtobufCFieldDescriptor *f, void *items, size_t i)
{
    switch (f->type) {
    case PROTOBUF_C_TYPE_MESSAGE:
        return visit_message(w, ((ProtobufCMessage **)items)[i]);
    case PROTOBUF_C_TYPE_STRING:
        return text_ends_with(f->name, strlen(f->name), "sql") ? visit_text(w, (char **)items + i)
                                                               : NULL;
    case PROTOBUF_C_TYPE_UINT32:
        return visit_number(w, m, f->name, (uint32_t *)items + i);
    case PROTOBUF_C_TYPE_UINT64: {
        uint64_t *wide = (uint64_t *)items + i;
        uint32_t narrow = *wide > UINT32_MAX ? UINT32_MAX : (uint32_t)*wide;
        TRY(visit_number(w, m, f->name, &narrow));
        *wide = narrow;
        return NULL;
    }
    default:
        return NULL;
    }
}

static struct status *visit_message(const struct walk *w, ProtobufCMessage *m)
{
    if (m != NULL && m->n_unknown_fields > 0) {
        return status_new(UNSUPPORTED, "the backup has a %s of a later release",
                          m->descriptor->short_name);
    }
    for (unsigned k = 0; m != NULL && k < m->descriptor->n_fields; k++) {
        const ProtobufCFieldDescriptor *f = &m->descriptor->fields[k];
        void *items = (char *)m + f->offset;
        size_t n = 1;
        if (f->label == PROTOBUF_C_LABEL_REPEATED) {
            memcpy(&n, (char *)m + f->quantifier_offset, sizeof(n));
            memcpy(&items, (char *)m + f->offset, sizeof(items));
        }
        for (size_t i = 0; i < n; i++) {
            TRY(visit_item(w, m, f, items, i));
        }
    }
    return NULL;
}

struct status *ids_each(struct arena *a, ProtobufCMessage *m, id_visit fn, void *ctx)
{
    return visit_message(&(struct walk){a, fn, ctx}, m);
}
