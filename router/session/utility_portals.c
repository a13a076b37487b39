/* See utility_portals.h. */
#include "utility_portals.h"

#include "session_internal.h"

#include "answer.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Divides a statement's result among the Executes of its portal, whose sink it stays. */
struct divided_result {
    struct sink sink;
    struct portal *portal;
    struct sink *client; /* of the Execute under way, like the next two */
    int64_t wanted, sent;
    bool keeps_rest;      /* A further Execute can come before the transaction ends. */
    struct datum **parts; /* for batch_part() */
    const char *tag;      /* NULL unless the statement has succeeded */
};

static struct divided_result *result_of(struct sink *sink)
{
    return CONTAINER_OF(sink, struct divided_result, sink);
}

static struct batch part_of(struct divided_result *r, const struct batch *b, int first, int count)
{
    if (r->parts == nullptr) {
        r->parts = ARENA_ARRAY(r->portal->arena, struct datum *, b->ncols + 1);
    }
    return batch_part(b, first, count, r->parts);
}

/* Sends the rows from `first` on that the client still wants, and counts them in r->sent. */
static struct status *send_wanted(struct fiber *f, struct divided_result *r, const struct batch *b,
                                  int first)
{
    int64_t left = r->wanted - r->sent;
    struct batch part =
        part_of(r, b, first, b->nrows - first < left ? b->nrows - first : (int)left);
    r->sent += part.nrows;
    return part.nrows > 0 ? r->client->rows(f, r->client, &part) : nullptr;
}

static struct status *take_rows(struct fiber *f, struct sink *sink, const struct batch *b)
{
    struct divided_result *r = result_of(sink);
    int64_t before = r->sent;
    TRY(send_wanted(f, r, b, 0));
    int count = (int)(r->sent - before);
    if (count == b->nrows || !r->keeps_rest) {
        return nullptr;
    }
    if (!spool_is_on(&r->portal->spool)) {
        spool_init(&r->portal->spool);
    }
    struct batch rest = part_of(r, b, count, b->nrows - count);
    return spool_put(f, &r->portal->spool, &rest);
}

static struct status *pass_columns(struct fiber *f, struct sink *sink,
                                   const struct plan_column *columns, int count)
{
    struct sink *client = result_of(sink)->client;
    client->is_binary = sink->is_binary;
    return client->columns(f, client, columns, count);
}

static struct status *check_rows(struct fiber *f, struct sink *sink, const struct batch *b)
{
    return answer_check(f, result_of(sink)->client, b);
}

static struct status *take_tag(struct fiber *, struct sink *sink, const char *tag)
{
    struct divided_result *r = result_of(sink);
    r->tag = arena_strdup(r->portal->arena, tag);
    return nullptr;
}

static struct status *send_kept(struct fiber *f, struct divided_result *r)
{
    struct portal *p = r->portal;
    while (r->sent < r->wanted && p->at < p->spool.rows) {
        const struct batch *b = nullptr;
        int first = 0;
        int64_t before = r->sent;
        TRY(spool_get(f, &p->spool, p->at, &b, &first));
        TRY(send_wanted(f, r, b, first));
        p->at += r->sent - before;
    }
    return nullptr;
}

/* A number at the end of the tag counts only the rows of this Execute. */
static struct status *complete(struct fiber *f, const struct divided_result *r)
{
    char tag[64];
    const char *last = strrchr(r->tag, ' ');
    if (last == nullptr || last[1] < '0' || last[1] > '9') {
        return r->client->complete(f, r->client, r->tag);
    }
    (void)snprintf(tag, sizeof(tag), "%.*s %" PRId64, (int)(last - r->tag), r->tag, r->sent);
    return r->client->complete(f, r->client, tag);
}

static struct status *run_statement(struct fiber *f, struct portal *p, struct sink *sink)
{
    struct prepared *q = p->prepared;
    q->refs++; /* DISCARD forgets what is prepared. */
    struct status *st =
        execute_statement(f, p->run.s, slice_str(q->sql), q->parsed, q->index, p, sink);
    prepared_unref(q);
    p->state = st == nullptr ? PORTAL_DONE : PORTAL_FAILED;
    return st;
}

static struct sink *divide(struct portal *p)
{
    struct divided_result *r = ARENA_NEW(p->arena, struct divided_result);
    *r = (struct divided_result){.sink = {.columns = pass_columns,
                                          .rows = take_rows,
                                          .check_rows = check_rows,
                                          .complete = take_tag},
                                 .portal = p,
                                 .keeps_rest = p->run.s->state != STATE_ONE};
    return &r->sink;
}

static struct status *execute(struct fiber *f, struct portal *p, int64_t max_rows,
                              struct sink *sink, bool *out_suspended)
{
    const struct plan_column *columns = nullptr;
    bool is_first = p->state == PORTAL_READY;
    if (is_first) {
        (void)portal_columns(p, &columns);
        if (columns == nullptr) {
            return run_statement(f, p, sink);
        }
        p->sink = divide(p);
    } else if (p->sink == nullptr || p->state == PORTAL_FAILED) {
        return status_sql(INVALID, "55000", "portal \"%s\" cannot be run", p->name);
    } else if (session_is_failed(p->run.s)) {
        return execute_failed_block();
    }
    struct divided_result *r = result_of(p->sink);
    r->client = sink;
    r->wanted = max_rows > 0 ? max_rows : INT64_MAX;
    r->sent = 0;
    TRY(is_first ? run_statement(f, p, p->sink) : send_kept(f, r));
    *out_suspended = r->sent == r->wanted;
    return *out_suspended ? nullptr : complete(f, r);
}

struct status *utility_portal_execute(struct fiber *f, struct portal *p, int64_t max_rows,
                                      struct sink *sink, bool *out_suspended)
{
    p->is_active = true; /* COMMIT closes portals. */
    struct status *st = execute(f, p, max_rows, sink, out_suspended);
    p->is_active = false;
    if (p->is_closed) {
        portal_free(p->run.s, p);
    }
    return st;
}
