/*
 * jsonb: a JSON value in a form that is searched without parsing. Private to sql/.
 *
 * Byte form, the same in memory, in rows and in batches; its length is known from outside:
 *
 *   head u8 = kind | width << 4
 *   null, false, true   nothing more
 *   number              a finite numeric (numeric.h)
 *   string              its bytes
 *   array               count | end of each element | elements
 *   object              count | end of each key | end of each value | keys | values
 *
 * Counts and ends are big-endian and take `width` bytes (1, 2 or 4); ends count from the first
 * element, key or value. Keys are unique and sorted by length, then bytes.
 *
 *   {"a": 1, "b": [true]}   16 | 02 | 01 02 | 05 09 | 61 62 | 03 00 00 00 01 | 15 01 01 02
 *
 * Every member is a whole value, so taking a document apart copies nothing. No value nests deeper
 * than JSON_DEPTH_MAX. All functions but jsonb_check() trust their bytes.
 */
#ifndef SQL_JSON_JSONB_H
#define SQL_JSON_JSONB_H

#include "sql/datum.h"

#define JSON_DEPTH_MAX 1000
#define JSONB_WALK_KEPT 64

enum json_kind {
    JSON_NULL,
    JSON_FALSE,
    JSON_TRUE,
    JSON_NUMBER,
    JSON_STRING,
    JSON_ARRAY,
    JSON_OBJECT
};

const char *json_kind_name(enum json_kind kind); /* as jsonb_typeof() says it */
/* 54001 when recursion has to stop. */
struct status *json_stack_check(void) STATUS_MUST_CHECK;
struct status *json_too_deep(void);

/* ---- reading (jsonb.c) ---- */

bool jsonb_check(struct slice bytes);

static inline enum json_kind jsonb_kind(struct slice v)
{
    return (enum json_kind)(v.data[0] & 15);
}
static inline bool jsonb_is_scalar(struct slice v)
{
    return jsonb_kind(v) < JSON_ARRAY;
}
static inline struct slice jsonb_string(struct slice v)
{
    return slice_make(v.data + 1, v.len - 1);
}
static inline struct datum jsonb_number(struct slice v)
{
    return datum_bytes(jsonb_string(v));
}
/* null, false, true, "", [] or {}; static. */
struct slice jsonb_constant(enum json_kind kind);

/* Of arrays and objects. */
uint32_t jsonb_count(struct slice v);
struct slice jsonb_member(struct slice v, uint32_t i);
struct slice jsonb_key(struct slice object, uint32_t i);
bool jsonb_find(struct slice object, struct slice key, struct slice *out);
int jsonb_key_compare(struct slice x, struct slice y);

/* Visits a value and all within it in document order, without recursion. An array or an object comes
 * twice: before its members, and behind them with is_end. */
struct jsonb_walk {
    enum json_kind kind;
    bool is_end;
    int depth; /* 0: the document itself */
    /* Unless is_end: */
    struct slice value;
    struct slice key; /* data is NULL outside of objects */
    uint32_t index;   /* among its siblings */
    /* Private. */
    struct slice root;
    int known; /* how many of the innermost open containers `open` has; shards have small stacks */
    struct jsonb_place {
        uint32_t offset, next;
    } open[JSONB_WALK_KEPT]; /* by depth, round and round */
};
void jsonb_walk_init(struct jsonb_walk *w, struct slice v);
bool jsonb_walk_next(struct jsonb_walk *w);

/* Where the kind of the visited value sorts; this is its first byte in a key. */
uint8_t jsonb_rank(const struct jsonb_walk *w);
int jsonb_compare(const struct datum *x, const struct datum *y);
int jsonb_scalar_compare(struct slice x, struct slice y); /* an order within each kind */
uint64_t jsonb_hash(const struct datum *d);
void jsonb_format(struct slice v, struct buf *out);
/* Indented. The arena is only asked for room. */
struct status *jsonb_pretty(struct arena *a, struct slice v, struct buf *out) STATUS_MUST_CHECK;

/* ---- building (jsonb_build.c) ---- */

/*
 * A stack of finished values; closing an array or an object folds all since its mark into one. The
 * first error sticks and makes all further calls do nothing. jsonb_finish() must be called.
 *
 *   struct jsonb_builder b = {.arena = a};
 *   size_t mark = jsonb_open(&b);
 *   jsonb_add_string(&b, key);
 *   jsonb_add(&b, value);
 *   jsonb_close(&b, mark, JSON_OBJECT);
 *   return jsonb_finish(&b, out);
 */
struct jsonb_builder {
    struct arena *arena;
    struct status *error;
    struct buf bytes;
    struct buf starts; /* u32 each */
    uint32_t steps;
};
void jsonb_add(struct jsonb_builder *b, struct slice v);
void jsonb_add_string(struct jsonb_builder *b, struct slice text); /* keys too */
void jsonb_add_number(struct jsonb_builder *b, const struct datum *numeric);
/* Members from .. to - 1 of an array or object, with their keys. */
void jsonb_add_members(struct jsonb_builder *b, struct slice v, uint32_t from, uint32_t to);
size_t jsonb_open(const struct jsonb_builder *b);
/* Of equal keys the last one counts. */
void jsonb_close(struct jsonb_builder *b, size_t mark, enum json_kind kind);
void jsonb_fail(struct jsonb_builder *b, struct status *st); /* takes it; NULL is fine */
struct status *jsonb_finish(struct jsonb_builder *b, struct datum *out) STATUS_MUST_CHECK;

#endif
