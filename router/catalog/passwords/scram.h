/*
 * SCRAM-SHA-256 (RFC 5802, RFC 7677), both sides, with channel binding over TLS.
 *
 * Verifier, as PostgreSQL stores it:
 *   SCRAM-SHA-256$<iterations>:<salt, base64>$<StoredKey, base64>:<ServerKey, base64>
 *
 * A user without a verifier goes through the same exchange with a made-up one and fails at its end,
 * so that the exchange does not tell who exists.
 */
#ifndef ROUTER_FRONTEND_SCRAM_H
#define ROUTER_FRONTEND_SCRAM_H

#include "base/buf.h"

struct scram;

/* verifier: NULL or "" for none. Never fails: a damaged verifier counts as none. */
struct scram *scram_create(const char *verifier, struct slice user);
void scram_destroy(struct scram *s);
/* SCRAM-SHA-256-PLUS was offered, with this hash of the server's certificate (borrowed). */
void scram_offer_binding(struct scram *s, struct slice hash, bool is_chosen);
/* client-first-message in, server-first-message out. 08P01 when it is malformed. */
struct status *scram_first(struct scram *s, struct slice message,
                           struct buf *out) STATUS_MUST_CHECK;
/* client-final-message in, server-final-message out. *out_ok: the proof is right. */
struct status *scram_final(struct scram *s, struct slice message, struct buf *out,
                           bool *out_ok) STATUS_MUST_CHECK;
/* The verifier of a password, with a fresh salt: for CREATE ROLE ... PASSWORD. */
void scram_make_verifier(struct slice password, struct buf *out);
void scram_make_verifier_with(struct slice password, int iterations, struct buf *out);
/* A verifier that no password fits, for a user who has none. Its salt depends only on the secret and
 * the name, so that every node with that secret gives the same one, as for a real user. */
void scram_make_decoy(struct slice secret, struct slice user, struct buf *out);
bool scram_is_verifier(const char *text);
/* Whether the verifier is this password's. Costs its thousands of hashes: not on a loop. */
bool scram_check_password(const char *verifier, struct slice password);

/* ---- the client's side ---- */

/* Appends the client-first-message. `binding` is the hash of the server's certificate, or empty.
 * is_bound: the mechanism is SCRAM-SHA-256-PLUS. scram_destroy() frees the result. */
struct scram *scram_client_first(struct slice binding, bool is_bound, struct buf *out);
/* server-first-message in, client-final-message out. It costs thousands of hashes. */
struct status *scram_client_final(struct scram *s, struct slice password, struct slice message,
                                  struct buf *out) STATUS_MUST_CHECK;
/* Whether the server-final-message proves that the server has the password's verifier. */
bool scram_client_accepts(const struct scram *s, struct slice message);

#endif
