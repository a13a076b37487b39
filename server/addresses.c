/* See addresses.h. */
#include "addresses.h"

#include <stdio.h>
#include <string.h>
#include <sys/random.h>

struct address {
    const char *host;
    uint16_t grpc_port, raft_port;
};

struct candidates {
    struct address at[3];
    uint32_t count;
};

static void add(struct candidates *c, const char *host, uint32_t grpc_port, uint32_t raft_port)
{
    for (const struct address *a = c->at; a < c->at + c->count; a++) {
        if (strcmp(a->host, host) == 0 && a->grpc_port == grpc_port && a->raft_port == raft_port) {
            return;
        }
    }
    c->at[c->count++] = (struct address){host, (uint16_t)grpc_port, (uint16_t)raft_port};
}

static void add_from_files(struct candidates *c, const struct node *n, uint64_t node_id)
{
    for (int i = 0; i < n->config->peer_count; i++) {
        const struct config_peer *p = &n->config->peers[i];
        if (p->node_id == node_id) {
            add(c, p->host, p->grpc_port, p->raft_port);
            break;
        }
    }
    for (int i = 0; i < n->identity.peer_count; i++) {
        const struct identity_peer *p = &n->identity.peers[i];
        if (p->node_id == node_id) {
            add(c, p->host, p->grpc_port, p->raft_port);
            break;
        }
    }
}

bool addresses_find(const struct node *n, uint64_t node_id, char *host, size_t size,
                    uint16_t *out_grpc_port, uint16_t *out_raft_port)
{
    struct candidates c = {0};
    Sherd__V1__NodeAddress known;
    if (n->meta != NULL && node_address(n->meta, node_id, &known) && known.host != NULL &&
        known.host[0] != '\0') {
        add(&c, known.host, known.grpc_port, known.raft_port);
    }
    bool has_registered = n->incarnation != 0;
    if (c.count == 0 || !has_registered) {
        add_from_files(&c, n, node_id);
    }
    if (c.count == 0) {
        return false;
    }
    uint32_t choice = 0;
    if (c.count > 1 && getrandom(&choice, sizeof(choice), 0) != (ssize_t)sizeof(choice)) {
        choice = 0;
    }
    const struct address *a = &c.at[choice % c.count];
    (void)snprintf(host, size, "%s", a->host);
    *out_grpc_port = a->grpc_port;
    *out_raft_port = a->raft_port;
    return true;
}
