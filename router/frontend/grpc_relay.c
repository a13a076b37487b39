/* See grpc_relay.h. */
#include "grpc_relay.h"

#include "base/loops.h"
#include "base/mem.h"

#define UNCONFIRMED_MAX ((size_t)256 << 10)

struct parcel {
    struct list link;
    struct grpc_relay *relay;
    struct buf packed;
};

/* After a failure it goes on, to free what still arrives. */
static void pump(struct fiber *f, void *arg)
{
    struct grpc_relay *x = arg;
    while (!x->is_finished || !list_is_empty(&x->queue)) {
        if (list_is_empty(&x->queue)) {
            fiber_mask(f);
            status_free(cond_wait(f, &x->changed));
            fiber_unmask(f);
            continue;
        }
        struct parcel *p = LIST_ITEM(list_pop_front(&x->queue), struct parcel, link);
        if (x->failure == NULL) {
            x->is_sending = true;
            x->failure = grpc_stream_send_packed(f, x->stream, &p->packed);
            x->is_sending = false;
        }
        buf_deinit(&p->packed);
        mem_free(p);
        cond_broadcast(&x->changed);
    }
}

void grpc_relay_begin(struct fiber *f, struct grpc_relay *x, struct grpc_stream *stream,
                      unsigned sender)
{
    *x = (struct grpc_relay){.stream = stream};
    list_head_init(&x->queue);
    cond_init(&x->changed);
    fan_init(&x->pump);
    if (sender != 0) {
        fan_spawn(f, &x->pump, FIBER_STACK_SMALL, pump, x);
    }
}

/* The parcels were sent before the result of the call, so they have all arrived. */
struct status *grpc_relay_end(struct fiber *f, struct grpc_relay *x)
{
    x->is_finished = true;
    cond_broadcast(&x->changed);
    fan_wait(f, &x->pump);
    return x->failure;
}

static void arrive(struct loop *l, void *arg)
{
    (void)l;
    struct parcel *p = arg;
    list_push_back(&p->relay->queue, &p->link);
    cond_broadcast(&p->relay->changed);
}

static struct status *await_sent(struct fiber *f, void *arg)
{
    struct grpc_relay *x = arg;
    while (x->failure == NULL && (x->is_sending || !list_is_empty(&x->queue))) {
        TRY(cond_wait(f, &x->changed));
    }
    return x->failure != NULL ? status_copy(x->failure) : NULL;
}

struct status *grpc_relay_send(struct fiber *f, struct grpc_relay *x,
                               const ProtobufCMessage *message)
{
    if (loop_index(fiber_loop(f)) == 0) {
        return grpc_stream_send(f, x->stream, message);
    }
    TRY(grpc_message_check(message));
    if (x->unconfirmed_bytes > UNCONFIRMED_MAX) {
        TRY(loops_call(f, 0, await_sent, x));
        x->unconfirmed_bytes = 0;
    }
    struct parcel *p = MEM_NEW(struct parcel);
    p->relay = x;
    pb_pack(message, &p->packed);
    x->unconfirmed_bytes += sizeof(*p) + p->packed.len;
    loops_send(fiber_loop(f), 0, arrive, p);
    return NULL;
}
