/* See conflicts.h. */
#include "conflicts.h"

#include "base/mem.h"

enum { NOTED_MAX = 16, COMMITS_MIN = 8, COMMITS_MAX = 512 };

struct recent_commit {
    struct txn_id id;
    uint64_t node, commit;
};

static void forget(struct conflict *x)
{
    mem_free((void *)(uintptr_t)x->key.data);
    *x = (struct conflict){0};
}

void conflicts_deinit(struct conflicts *c)
{
    for (int i = 0; c->noted != NULL && i < NOTED_MAX; i++) {
        forget(&c->noted[i]);
    }
    mem_free(c->noted);
    mem_free(c->commits);
    *c = (struct conflicts){0};
}

void conflicts_note_commit(struct conflicts *c, struct txn_id id, uint64_t node, uint64_t commit)
{
    if (c->commit_count == c->commit_cap && c->commit_cap < COMMITS_MAX) {
        c->commit_cap = c->commit_cap == 0 ? COMMITS_MIN : c->commit_cap * 4;
        c->commits = mem_realloc(c->commits, sizeof(*c->commits) * c->commit_cap);
    }
    c->commits[c->commit_count++ % COMMITS_MAX] = (struct recent_commit){id, node, commit};
}

void conflicts_note(struct conflicts *c, struct conflict conflict)
{
    if (c->noted == NULL) {
        c->noted = mem_zalloc(sizeof(*c->noted) * NOTED_MAX);
    }
    struct conflict *x = &c->noted[c->noted_count++ % NOTED_MAX];
    uint8_t *key = mem_alloc(conflict.key.len + 1);
    memcpy(key, conflict.key.data, conflict.key.len);
    forget(x);
    *x = conflict;
    x->key.data = key;
}

static void name_winner(const struct conflicts *c, struct arena *a, Sherd__V1__Conflict *out)
{
    for (unsigned i = 0; i < c->commit_count && i < COMMITS_MAX && out->winner == NULL; i++) {
        if (c->commits[i].commit == out->commit) {
            out->winner = ARENA_NEW(a, Sherd__V1__TxnId);
            sherd__v1__txn_id__init(out->winner);
            out->winner->incarnation = c->commits[i].id.incarnation;
            out->winner->counter = c->commits[i].id.counter;
            out->winner_node = c->commits[i].node;
        }
    }
}

Sherd__V1__Conflict *conflicts_take(struct conflicts *c, struct txn_id loser, struct arena *a)
{
    for (unsigned back = 1; c->noted != NULL && back <= NOTED_MAX; back++) {
        struct conflict *x = &c->noted[(c->noted_count - back) % NOTED_MAX];
        if (x->key.data == NULL || !txn_id_eq(x->loser, loser)) {
            continue;
        }
        Sherd__V1__Conflict *out = ARENA_NEW(a, Sherd__V1__Conflict);
        sherd__v1__conflict__init(out);
        out->key =
            (ProtobufCBinaryData){x->key.len, (uint8_t *)(uintptr_t)arena_copy(a, x->key).data};
        out->commit = x->commit;
        out->table_id = x->table_id;
        out->statement = x->statement;
        name_winner(c, a, out);
        forget(x);
        return out;
    }
    return NULL;
}
