/* See long_running.h. */
#include "long_running.h"

#include <string.h>

enum { OF_A_NODE_MAX = 16, TEXT_BYTES_MAX = 2000, LISTED_MAX = 64 };

void long_running_take(struct meta_node_seen *seen, const Sherd__V1__MetaHeartbeatRequest *q)
{
    buf_clear(&seen->long_running);
    for (size_t i = 0; i < q->n_long_running && i < OF_A_NODE_MAX; i++) {
        buf_put(&seen->long_running, q->long_running[i],
                strnlen(q->long_running[i], TEXT_BYTES_MAX));
        buf_put_u8(&seen->long_running, 0);
    }
}

static void add_once(Sherd__V1__MetaStatusReply *reply, struct arena *a, const char *text)
{
    for (size_t i = 0; i < reply->n_long_running; i++) {
        if (strcmp(reply->long_running[i], text) == 0) {
            return;
        }
    }
    if (reply->n_long_running < LISTED_MAX) {
        reply->long_running[reply->n_long_running++] = arena_strdup(a, text);
    }
}

void long_running_status(struct meta_server *s, struct arena *a, Sherd__V1__MetaStatusReply *reply)
{
    reply->long_running = ARENA_ARRAY(a, char *, LISTED_MAX);
    for (size_t i = 0; i < s->seen_count; i++) {
        const struct buf *texts = &s->seen[i].long_running;
        for (size_t at = 0; at < texts->len && meta_node_alive(s, s->seen[i].node_id);) {
            const char *text = (const char *)texts->data + at;
            add_once(reply, a, text);
            at += strlen(text) + 1;
        }
    }
}
