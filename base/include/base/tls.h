/*
 * Certificates and TLS, over OpenSSL.
 *
 * One authority signs for a cluster. The common name of a certificate says who holds it: "node/3",
 * or the name of a role, which cannot have a slash. A folder of certificates has
 *
 *   ca.crt                              one or more authorities
 *   node.3.crt, node.3.key              of node 3, as a server and towards other nodes
 *   client.alice.crt, client.alice.key  of a role
 *
 * Thread rule: the node's loop; tls_copy_pem() from anywhere.
 */
#ifndef BASE_TLS_H
#define BASE_TLS_H

#include "base/buf.h"
#include "base/status.h"

/* ---- files (tls_pem.c, which needs no OpenSSL: the SDK has it too) ---- */

struct tls_pem { /* texts, owned; a client may be without cert and key */
    char *ca, *cert, *key;
};
/* Paths may be NULL. A key that everybody may read is refused. */
struct status *tls_pem_read(const char *ca, const char *cert, const char *key,
                            struct tls_pem *out) STATUS_MUST_CHECK;
void tls_pem_deinit(struct tls_pem *p);
/* The node that a common name stands for; 0: none. NULL is fine. */
uint64_t tls_node_of(const char *name);

/* ---- what a node shows and trusts ---- */

struct tls;
/* Refuses a certificate that is not this node's at this host, not valid now, not of the authority,
 * or not of the key. */
struct status *tls_load(const char *dir, uint64_t node_id, const char *host,
                        struct tls **out) STATUS_MUST_CHECK;
void tls_destroy(struct tls *t);
/* New connections use what `fresh` has; open ones go on. */
void tls_replace(struct tls *t, const struct tls *fresh);
/* False when *io_seen (0 at first) says that the caller has these already. */
bool tls_copy_pem(struct tls *t, uint64_t *io_seen, struct tls_pem *out);
/* When the certificate, or one that it rests on, ends: seconds since 1970. */
int64_t tls_expires_s(const struct tls *t);

/* ---- one connection, for tcp.c: bytes in, bytes out ---- */

enum tls_side {
    TLS_FOR_CLIENTS, /* a server; who shows a certificate must have a good one */
    TLS_FOR_DIRECT,  /* the same without an SSLRequest: the client must name "postgresql" in ALPN */
    TLS_FOR_NODES,   /* a server that insists on one */
    TLS_TO_NODE,
};
struct tls_stream;
/* send gets what has to go to the other side, from inside the calls below. node: whom TLS_TO_NODE
 * must meet. */
struct tls_stream *tls_stream_create(struct tls *t, enum tls_side side, uint64_t node,
                                     void (*send)(void *ctx, struct slice bytes), void *ctx);
void tls_stream_destroy(struct tls_stream *s);
/* Replaces the ctx that `send` gets. */
void tls_stream_redirect(struct tls_stream *s, void *ctx);
/* Appends what the bytes say to out_plain. TLS_TO_NODE begins by a call without any. */
struct status *tls_stream_read(struct tls_stream *s, struct slice bytes,
                               struct buf *out_plain) STATUS_MUST_CHECK;
/* Held back until the other side is known. */
struct status *tls_stream_write(struct tls_stream *s, struct slice plain) STATUS_MUST_CHECK;
size_t tls_stream_held(const struct tls_stream *s);
void tls_stream_end(struct tls_stream *s);

struct tls_facts {
    const char *version, *cipher; /* static */
    int bits;
    char peer[128];      /* common name; "": it has shown no certificate */
    uint8_t binding[64]; /* tls-server-end-point of RFC 5929 */
    unsigned binding_len;
};
/* NULL until the handshake is done. */
const struct tls_facts *tls_stream_facts(const struct tls_stream *s);

/* ---- making certificates (tls_issue.c): ECDSA on P-256 ---- */

struct tls_order {
    const char *name;         /* common name */
    const char *const *hosts; /* names and addresses of a node */
    int host_count;
    int days;
};
/* Fills cert and key of *out. by: cert and key of the authority; NULL makes one. */
struct status *tls_issue(const struct tls_order *o, const struct tls_pem *by,
                         struct tls_pem *out) STATUS_MUST_CHECK;

#endif
