/*
 * The part of OpenPGP (RFC 4880) that pgcrypto has. A message is
 *
 *   session key packet: made from a password, or encrypted to an RSA or Elgamal subkey
 *   encrypted packet:   random prefix | literal packet, or a compressed one around it | SHA-1
 *
 * Everything is in memory, in the arena of one call. Whatever a wrong key can cause has one
 * message, so that errors tell nothing about the plain text.
 */
#ifndef SQL_CRYPTO_PGP_H
#define SQL_CRYPTO_PGP_H

#include "crypto.h"

enum pgp_tag {
    PGP_KEY_BY_PUBLIC = 1,
    PGP_KEY_BY_PASSWORD = 3,
    PGP_SECRET_KEY = 5,
    PGP_PUBLIC_KEY = 6,
    PGP_SECRET_SUBKEY = 7,
    PGP_COMPRESSED = 8,
    PGP_ENCRYPTED = 9,
    PGP_MARKER = 10,
    PGP_LITERAL = 11,
    PGP_PUBLIC_SUBKEY = 14,
    PGP_ENCRYPTED_CHECKED = 18,
};

enum { PGP_KEY_MAX = 32, PGP_BLOCK_MAX = 16, PGP_SHA1_SIZE = 20, PGP_ID_SIZE = 8 };

struct pgp_cipher {
    uint8_t id;
    const char *name, *library_name;
    size_t key_size, block_size;
};

struct pgp_key { /* of a cipher */
    const struct pgp_cipher *cipher;
    uint8_t bytes[PGP_KEY_MAX];
};

/* ---- pgp_packet.c ---- */
struct status *pgp_corrupt(void);
struct status *pgp_packet_read(struct arena *a, struct reader *r, int *out_tag,
                               struct slice *out_body) STATUS_MUST_CHECK;
void pgp_packet_put(struct buf *out, enum pgp_tag tag, struct slice body);
/* Numbers of algorithms by pgcrypto's names; -1: there is none. */
int pgp_cipher_id(const char *name);
int pgp_hash_id(const char *name);
const struct pgp_cipher *pgp_cipher(int id); /* or NULL */
struct status *pgp_cfb(const struct pgp_key *key, const uint8_t *iv, bool encrypts, struct slice in,
                       struct buf *out) STATUS_MUST_CHECK;
struct status *pgp_sha1(struct slice data, uint8_t *out) STATUS_MUST_CHECK;
/* How many bytes are hashed, of the byte that says so. */
size_t pgp_s2k_count(uint8_t coded);
/* Reads a cipher's number and a string-to-key specifier, and makes the key. */
struct status *pgp_key_derive(struct reader *r, struct slice password,
                              struct pgp_key *out) STATUS_MUST_CHECK;
/* Of a cipher's number and the key's bytes. */
struct status *pgp_key_read(struct slice bytes, struct pgp_key *out) STATUS_MUST_CHECK;

/* ---- pgp_public.c: bodies of PGP_KEY_BY_PUBLIC ---- */
struct status *pgp_seal(struct arena *a, struct slice public_key, const struct pgp_key *key,
                        struct buf *out) STATUS_MUST_CHECK;
/* password: of the secret key; its data is NULL when none was given. out->cipher stays as it is
 * when the packet is for another key. */
struct status *pgp_unseal(struct arena *a, struct slice secret_key, struct slice password,
                          struct slice packet, struct pgp_key *out) STATUS_MUST_CHECK;

#endif
