/* See sql/long_value.h. */
#include "sql/long_value.h"

#include "base/turn.h"

bool long_value_is_verbatim(type_oid type, bool is_binary)
{
    return type == TYPE_TEXT || type == TYPE_VARCHAR || type == TYPE_JSON ||
           (type == TYPE_BYTEA && is_binary);
}

struct printing {
    const struct type_io *io;
    const struct datum *value;
    struct buf *out;
};

static void print_bytea(void *arg)
{
    const struct printing *p = arg;
    type_output(p->io, TYPE_BYTEA, p->value, p->out);
}

struct status *long_value_put(struct fiber *f, const struct type_io *io, type_oid type,
                              bool is_binary, const struct datum *d, struct buf *out)
{
    bool is_hex = type == TYPE_BYTEA && !is_binary;
    TRY(long_reserve(f, out, (size_t)d->len * (is_hex ? 2 : 1)));
    if (is_hex && d->len >= LONG_BYTES) { /* other types may look into the catalog */
        return turn_aside(print_bytea, &(struct printing){io, d, out});
    }
    (is_binary ? type_send : type_output)(io, type, d, out);
    return turn_share(f);
}
