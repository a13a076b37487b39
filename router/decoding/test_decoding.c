/* The plugin test_decoding: a line of text for each change. */
#include "plugin.h"

#include "catalog/names.h"

struct options {
    bool has_xids, has_timestamp, skips_empty;
    bool is_begin_pending;
};

static struct status *open_plugin(struct fiber *f, struct decoder *d,
                                  const struct decoder_option *options, size_t count)
{
    (void)f;
    struct options *own = d->own = ARENA_NEW(d->arena, struct options);
    bool ignored = false;
    const struct {
        const char *name;
        bool *value;
    } known[] = {{"include-xids", &own->has_xids},
                 {"include-timestamp", &own->has_timestamp},
                 {"skip-empty-xacts", &own->skips_empty},
                 {"force-binary", &d->needs.is_binary},
                 {"only-local", &d->needs.skips_applied},
                 {"include-rewrites", &ignored},
                 {"stream-changes", &ignored}};
    const size_t known_count = sizeof known / sizeof *known;
    own->has_xids = true;
    for (const struct decoder_option *o = options; o < options + count; o++) {
        size_t i = 0;
        while (i < known_count && strcmp(known[i].name, o->name) != 0) {
            i++;
        }
        if (i == known_count) {
            return decoder_option_unknown(o);
        }
        TRY(decoder_option_bool(o, known[i].value));
    }
    return NULL;
}

/* A table's `own` is its quoted name, and a column's type_name all that precedes its value. */
static struct status *describe(struct fiber *f, struct decoder *d, const Sherd__V1__TableDesc *desc,
                               struct decoded_table *t)
{
    (void)f, (void)desc;
    struct arena *a = d->table_arena;
    t->own = arena_printf(a, "%s.%s", quote_name_in(&d->env, a, t->schema),
                          quote_name_in(&d->env, a, t->name));
    for (struct decoded_column *c = t->columns; c < t->columns + t->column_count; c++) {
        const char *type = c->declared == TYPE_BPCHAR         ? "character"
                           : c->declared == TYPE_BPCHAR_ARRAY ? "character[]"
                           : c->declared == TYPE_BIT          ? "bit"
                           : c->declared == TYPE_BIT_ARRAY ? "bit[]"
                                                           : type_shown(a, &d->io, c->declared, -1);
        c->type_name = arena_printf(a, " %s[%s]:", quote_name_in(&d->env, a, c->name), type);
    }
    return NULL;
}

static struct status *write_pending_begin(struct fiber *f, struct decoder *d,
                                          const struct stream_event *e)
{
    struct options *own = d->own;
    if (!own->is_begin_pending) {
        return NULL;
    }
    own->is_begin_pending = false;
    decoder_begin(d, e->txn->begin_lsn);
    decoder_put(d, "BEGIN");
    if (own->has_xids) {
        buf_printf(d->out, " %u", e->txn->xid);
    }
    return decoder_end(f, d, e, e->txn->begin_lsn);
}

static struct status *write_begin(struct fiber *f, struct decoder *d, const struct stream_event *e)
{
    struct options *own = d->own;
    own->is_begin_pending = true;
    return own->skips_empty ? NULL : write_pending_begin(f, d, e);
}

static void put_literal(struct decoder *d, type_oid type, struct slice text)
{
    if (decoder_is_number(type)) {
        buf_put_slice(d->out, text);
        return;
    }
    if (type == TYPE_BOOL) {
        decoder_put(d, text.data[0] == 't' ? "true" : "false");
        return;
    }
    decoder_put(d, type == TYPE_BIT || type == TYPE_VARBIT ? "B'" : "'");
    for (size_t i = 0; i < text.len; i++) {
        if (text.data[i] == '\'') {
            buf_put_u8(d->out, '\'');
        }
        buf_put_u8(d->out, text.data[i]);
    }
    buf_put_u8(d->out, '\'');
}

static struct status *put_row(struct fiber *f, struct decoder *d, const struct decoded_table *t,
                              const struct datum *row, bool skips_nulls)
{
    for (const struct decoded_column *c = t->columns; c < t->columns + t->column_count; c++) {
        const struct datum *value = &row[c->ordinal];
        if (value->is_null && skips_nulls) {
            continue;
        }
        decoder_put(d, c->type_name);
        if (value->is_null) {
            decoder_put(d, "null");
            continue;
        }
        struct slice text;
        TRY(decoder_text(f, d, c->type, value, &text));
        put_literal(d, c->declared, text);
    }
    return NULL;
}

static struct status *write_row(struct fiber *f, struct decoder *d, const struct stream_event *e,
                                struct decoded_table *t)
{
    TRY(write_pending_begin(f, d, e));
    const struct datum *old = decoder_old_row(t, e);
    decoder_begin(d, e->lsn);
    decoder_put(d, "table ");
    decoder_put(d, t->own);
    if (e->kind == STREAM_DELETE) {
        decoder_put(d, old != NULL ? ": DELETE:" : ": DELETE: (no-tuple-data)");
        if (old != NULL) {
            TRY(put_row(f, d, t, old, true));
        }
        return decoder_end(f, d, e, e->lsn);
    }
    decoder_put(d, e->kind == STREAM_INSERT ? ": INSERT:" : ": UPDATE:");
    if (old != NULL) {
        decoder_put(d, " old-key:");
        TRY(put_row(f, d, t, old, true));
        decoder_put(d, " new-tuple:");
    }
    TRY(put_row(f, d, t, e->new_row, false));
    return decoder_end(f, d, e, e->lsn);
}

static struct status *write_truncate(struct fiber *f, struct decoder *d,
                                     const struct stream_event *e)
{
    TRY(write_pending_begin(f, d, e));
    decoder_begin(d, e->lsn);
    for (int i = 0; i < e->table_count; i++) {
        struct decoded_table *t = NULL;
        TRY(decoder_table(f, d, e->tables[i], &t));
        decoder_put(d, i == 0 ? "table " : ", ");
        decoder_put(d, t->own);
    }
    buf_printf(d->out, ": TRUNCATE:%s%s%s", e->restarts_identity ? " restart_seqs" : "",
               e->is_cascade ? " cascade" : "",
               e->restarts_identity || e->is_cascade ? "" : " (no-flags)");
    return decoder_end(f, d, e, e->lsn);
}

static struct status *write_message(struct fiber *f, struct decoder *d,
                                    const struct stream_event *e)
{
    if (e->is_transactional) {
        TRY(write_pending_begin(f, d, e));
    }
    decoder_begin(d, e->lsn);
    buf_printf(d->out,
               "message: transactional: %d prefix: %s, sz: %zu content:", e->is_transactional,
               e->prefix, e->content.len);
    buf_put_slice(d->out, e->content);
    return decoder_end(f, d, e, e->lsn);
}

static struct status *write_commit(struct fiber *f, struct decoder *d, const struct stream_event *e)
{
    struct options *own = d->own;
    if (own->is_begin_pending) {
        own->is_begin_pending = false;
        return NULL;
    }
    decoder_begin(d, e->lsn);
    decoder_put(d, "COMMIT");
    if (own->has_xids) {
        buf_printf(d->out, " %u", e->txn->xid);
    }
    if (own->has_timestamp) {
        decoder_put(d, " (at ");
        decoder_put_time(d, e->txn->commit_us);
        decoder_put(d, ")");
    }
    return decoder_end(f, d, e, e->lsn);
}

const struct plugin plugin_test_decoding = {.name = "test_decoding",
                                            .options = OPTIONS_OF_TEST_DECODING,
                                            .open = open_plugin,
                                            .describe = describe,
                                            .begin = write_begin,
                                            .row = write_row,
                                            .truncate = write_truncate,
                                            .message = write_message,
                                            .commit = write_commit};
