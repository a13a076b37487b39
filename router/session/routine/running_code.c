/* What a language reads and changes in its session while its code runs. See inner.h. */
#include "inner.h"

#include "session/session_internal.h"

bool inner_has_blocks(const struct session *s)
{
    return s->inner.blocks > 0;
}

void inner_context_push(struct session *s, struct inner_context *context)
{
    context->outer = s->inner.context;
    s->inner.context = context;
}

void inner_context_pop(struct session *s, const struct inner_context *context)
{
    s->inner.context = context->outer;
}

bool inner_has_context(const struct session *s)
{
    return s->inner.context != NULL;
}

void inner_tell_times(const struct session *s, struct eval_ctx *eval)
{
    eval->txn_now_us = s->txn_now_us;
    eval->stmt_now_us = s->inner.now_us != 0 ? s->inner.now_us : s->activity.began_us;
}

void inner_keep_time(struct session *s, int64_t *io_us)
{
    *io_us = *io_us != 0 ? *io_us : s->inner.now_us;
    s->inner.now_us = *io_us;
}

bool inner_is_timeout(struct fiber *f, const struct session *s, const struct status *st)
{
    return st->code == STATUS_TIMEOUT && strcmp(st->sqlstate, "57014") == 0 && s->running == f &&
           s->statement_deadline != 0 && fiber_deadline(f) == s->statement_deadline &&
           !s->replay.is_running;
}

void inner_catch_timeout(struct session *s)
{
    s->statement_deadline = 0;
    execute_txn_begins(s);
    again_forbid(s); /* A second run would not be interrupted at the same place. */
}
