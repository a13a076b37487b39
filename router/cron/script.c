/* Sessions without a client, for the statements of jobs and of the scheduler itself. */
#include "cron_internal.h"

#include "session/unattended.h"

#include <stdio.h>

#define KEPT_BYTES_MAX ((size_t)16 << 20)

struct text_sink {
    struct sink sink;
    struct session *session;
    const char *sql;
    bool keeps_rows;
    struct buf texts; /* for each value: whether it is there, and its bytes */
    size_t row_count;
    int column_count;
    bool is_cut;
    char tag[64];
};

static struct status *on_columns(struct fiber *f, struct sink *s, const struct plan_column *cols,
                                 int ncols)
{
    (void)f;
    (void)cols;
    CONTAINER_OF(s, struct text_sink, sink)->column_count = ncols;
    return NULL;
}

static struct status *on_rows(struct fiber *f, struct sink *s, const struct batch *b)
{
    struct text_sink *t = CONTAINER_OF(s, struct text_sink, sink);
    SCOPED_BUF(value);
    for (int r = 0; r < b->nrows && t->keeps_rows && !t->is_cut; r++) {
        for (int c = 0; c < b->ncols; c++) {
            buf_clear(&value);
            if (!b->cols[c][r].is_null) {
                session_output(t->session, b->types[c], &b->cols[c][r], &value);
            }
            buf_put_u8(&t->texts, !b->cols[c][r].is_null);
            buf_put_bytes(&t->texts, buf_slice(&value));
        }
        t->row_count++;
        t->is_cut = t->texts.len > KEPT_BYTES_MAX;
    }
    return fiber_check(f);
}

static struct status *on_complete(struct fiber *f, struct sink *s, const char *tag)
{
    (void)f;
    struct text_sink *t = CONTAINER_OF(s, struct text_sink, sink);
    (void)snprintf(t->tag, sizeof(t->tag), "%s", tag);
    return NULL;
}

static struct status *on_empty(struct fiber *f, struct sink *s)
{
    return on_complete(f, s, "");
}

static void on_parameter(struct sink *s, const char *name, const char *value)
{
    (void)s;
    (void)name;
    (void)value;
}

static struct status *run_text(struct fiber *f, void *arg)
{
    struct text_sink *t = arg;
    TRY(fiber_check(f)); /* A statement forgets the cancels that came before it. */
    struct status *st = session_simple(f, t->session, slice_str(t->sql), &t->sink);
    if (st != NULL) {
        session_failed(f, t->session);
    }
    return st;
}

struct status *script_run(struct fiber *f, struct session *s, const char *sql, bool keeps_rows,
                          struct arena *a, struct script_result *out)
{
    if (session_is_lost(s)) {
        return status_new(INTERNAL, "a defect of the server has ended the session");
    }
    struct text_sink t = {.sink = {.columns = on_columns,
                                   .rows = on_rows,
                                   .complete = on_complete,
                                   .empty = on_empty,
                                   .parameter = on_parameter},
                          .session = s,
                          .sql = sql,
                          .keeps_rows = keeps_rows};
    struct status *st = session_run(f, s, run_text, &t);
    size_t count = t.row_count * (size_t)t.column_count;
    *out = (struct script_result){ARENA_ARRAY(a, const char *, count + 1), t.row_count,
                                  t.column_count, t.is_cut, arena_strdup(a, t.tag)};
    struct reader texts;
    reader_init(&texts, buf_slice(&t.texts));
    for (size_t i = 0; i < count; i++) {
        bool is_there = read_u8(&texts) != 0;
        struct slice value = read_bytes(&texts);
        out->values[i] = is_there ? arena_strndup(a, value.data, value.len) : NULL;
    }
    buf_deinit(&t.texts);
    return st;
}

struct status *script_open(struct fiber *f, struct router *r, const char *role,
                           const char *database, const char *application, bool is_trusted,
                           struct session **out)
{
    struct session_options o = {.user = slice_str(role),
                                .database = slice_str(database),
                                .application_name = slice_str(application)};
    return is_trusted ? session_open_unattended(f, r, &o, out) : session_open(f, r, &o, out);
}

void script_close(struct fiber *f, struct session *s)
{
    fiber_mask(f);
    session_close(f, s);
    fiber_unmask(f);
}
