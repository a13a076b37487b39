/*
 * hstore: a set of keys, each with a text or NULL. It is stored in its binary form of the wire, with
 * the keys in order of length, then of bytes; its reader takes any bytes.
 *
 *   count u32 | for each: key's length u32 | key | value's length u32, FFFFFFFF for NULL | value
 */
#ifndef SQL_EXTENSION_HSTORE_H
#define SQL_EXTENSION_HSTORE_H

#include "sql/datum.h"

struct hstore_pair {
    struct slice key;
    struct datum value;
    int number; /* of its coming; -1: deleted */
};

struct hstore { /* begins as {.a = ...}; bytes are borrowed */
    struct arena *a;
    struct hstore_pair *v;
    int n, cap;
};

struct status *hstore_add(struct hstore *h, struct datum key, struct datum value) STATUS_MUST_CHECK;
/* Adds all of a value's. */
struct status *hstore_read(struct hstore *h, const struct datum *d) STATUS_MUST_CHECK;
/* In the pairs of one value; NULL: it has no such key. */
struct hstore_pair *hstore_find(const struct hstore *h, struct datum key);
/* Of equal keys the first stays. */
struct status *hstore_write(struct hstore *h, struct arena *into,
                            struct datum *out) STATUS_MUST_CHECK;
/* As an object; is_loose: with booleans and numbers where values look like them. */
struct status *hstore_put_json(const struct datum *d, bool is_loose,
                               struct buf *out) STATUS_MUST_CHECK;

#endif
