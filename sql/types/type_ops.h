/* What a family of types does by itself: its forms for people and for the wire. Private to sql/. */
#ifndef SQL_TYPE_OPS_H
#define SQL_TYPE_OPS_H

#include "sql/types.h"

struct type_ops {
    struct status *(*input)(struct arena *a, const struct type_io *io, const struct type_info *t,
                            int32_t typmod, struct slice s, struct datum *out);
    void (*output)(const struct type_io *io, const struct type_info *t, const struct datum *d,
                   struct buf *out);
    struct status *(*recv)(struct arena *a, const struct type_io *io, const struct type_info *t,
                           int32_t typmod, struct slice s, struct datum *out);
    /* NULL: the type takes no modifier. */
    struct status *(*typmod)(const struct type_info *t, const int32_t *mods, int count,
                             int32_t *out);
    /* The name with its modifier. */
    const char *(*show_typmod)(struct arena *a, const struct type_info *t, int32_t typmod,
                               const char *suffix);
    uint8_t input_reads, output_reads; /* IO_ bits */
    /* NULL: by the class of its values (type_send()). */
    void (*send)(const struct type_io *io, const struct type_info *t, const struct datum *d,
                 struct buf *out);
};

#define X(id, oid, array, name, text, cat, pref, len, align, coll, cls, family)                    \
    extern const struct type_ops type_ops_##family;
SQL_TYPES(X)
SQL_TYPES_ALONE(X)
#undef X
extern const struct type_ops type_ops_array, type_ops_enum, type_ops_composite;

/* type_user.c: NULL when there is no such kind. */
const struct type_info *user_kind_find(type_oid oid);
/* As type_find(), with the oids of a user's type; it may lie in *space. */
const struct type_info *type_whole(type_oid oid, struct type_info *space);

/* regproc and regprocedure (type_reg.c): "lower", "lower(text)". 42883, 42725. It looks either among
 * the functions with a func_def.since, or among the others. */
struct status *function_input(type_oid type, struct slice name, bool is_newer, int64_t *out);
/* false: there is none */
bool function_output(const struct type_io *io, type_oid type, int64_t id, struct buf *out);

/* type_mods.c */
/* Types of arguments only, as format_type() calls them: "anyelement". NULL, 0: it is none. */
const char *pseudo_type_name(type_oid oid);
type_oid pseudo_type_named(struct slice name);
struct status *length_typmod(const char *what, int max, const int32_t *mods, int n, int32_t *out);
struct status *text_typmod(const struct type_info *t, const int32_t *mods, int n, int32_t *out);
struct status *numeric_typmod(const struct type_info *t, const int32_t *mods, int n, int32_t *out);
struct status *seconds_typmod(const struct type_info *t, const int32_t *mods, int n, int32_t *out);
struct status *interval_typmod(const struct type_info *t, const int32_t *mods, int n, int32_t *out);
const char *text_show_typmod(struct arena *a, const struct type_info *t, int32_t m, const char *s);
const char *numeric_show_typmod(struct arena *a, const struct type_info *t, int32_t m,
                                const char *s);
const char *seconds_show_typmod(struct arena *a, const struct type_info *t, int32_t m,
                                const char *s);
const char *interval_show_typmod(struct arena *a, const struct type_info *t, int32_t m,
                                 const char *s);

static inline struct status *form_bad_size(const struct type_info *t)
{
    return status_sql(INVALID, "22P03", "incorrect binary data format for type %s", t->name);
}

/* The binary form of jsonb, jsonpath and ltree: 01, then the text. */
struct status *type_recv_versioned(struct arena *a, const struct type_io *io,
                                   const struct type_info *t, int32_t typmod, struct slice s,
                                   struct datum *out);
void type_send_versioned(const struct type_io *io, const struct type_info *t, const struct datum *d,
                         struct buf *out);

#endif
