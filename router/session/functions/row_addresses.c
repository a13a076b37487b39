/* See row_addresses.h. */
#include "row_addresses.h"

#include "base/mem.h"
#include "base/scoped.h"
#include "plan/pnode.h"
#include "sql/array.h"
#include "sql/codec.h"
#include "sql/composite.h"

#include <openssl/sha.h>

#define BOOK_BYTES_MAX ((size_t)32 << 20)

/* Addresses are numbered without those of offset 0. Each sign of the integers has a quarter. */
#define OFFSETS UINT64_C(65535)
#define QUARTER (OFFSETS << 30)
#define FIRST_HASH (2 * QUARTER)
#define NO_ADDRESS (4 * QUARTER - OFFSETS) /* the last block, which is invalid in PostgreSQL */

enum { TID_BYTES = 6 };

struct key {
    type_oid type;
    struct datum value;
};

struct book_entry {
    UT_hash_handle hh;
    uint64_t number;
    uint64_t check; /* more bits of the hash, which tell two keys of one address apart */
    bool is_ambiguous;
    struct key key;
    uint8_t bytes[]; /* of key.value */
};

struct address_book {
    struct book_entry *entries; /* the least recently used first */
    size_t bytes;
};

/* ---- numbers ---- */

static struct datum tid_of(struct arena *a, uint64_t number)
{
    uint64_t place = (number / OFFSETS) << 16U | (number % OFFSETS + 1);
    uint8_t *bytes = arena_alloc(a, TID_BYTES);
    for (unsigned i = 0; i < TID_BYTES; i++) {
        bytes[i] = (uint8_t)(place >> 8 * (TID_BYTES - 1 - i));
    }
    return datum_bytes(slice_make(bytes, TID_BYTES));
}

static uint64_t number_of(const struct datum *tid)
{
    if (tid->is_null) {
        return NO_ADDRESS;
    }
    uint64_t block = get_u32(tid->p), offset = (uint64_t)tid->p[4] << 8U | tid->p[5];
    return offset == 0 || block == UINT32_MAX ? NO_ADDRESS : block * OFFSETS + offset - 1;
}

static bool is_hash(uint64_t number)
{
    return number >= FIRST_HASH && number < NO_ADDRESS;
}

static int64_t integer_at(uint64_t number)
{
    return number < QUARTER ? (int64_t)number + 1 : -(int64_t)(number - QUARTER);
}

/* The greatest value of an integer type; 0 for other types. */
static int64_t integer_max(type_oid type)
{
    if (type == TYPE_INT2 || type == TYPE_INT4) {
        return type == TYPE_INT2 ? INT16_MAX : INT32_MAX;
    }
    return type == TYPE_INT8 ? INT64_MAX : 0;
}

/* Equal keys have equal encodings, wherever their values come from. */
static void encode(struct buf *out, type_oid type, const struct datum *value)
{
    buf_put_u32(out, type);
    key_put_datum(out, &(struct key_column){.type = type}, value);
}

static struct status *number_of_key(struct arena *a, struct key key, uint64_t *out_number,
                                    uint64_t *out_check)
{
    int64_t i = key.value.i;
    if (integer_max(key.type) != 0 && i > -(int64_t)QUARTER && i <= (int64_t)QUARTER) {
        *out_number = i > 0 ? (uint64_t)i - 1 : QUARTER + (uint64_t)-i;
        return NULL;
    }
    struct composite fields = {.n = 1, .types = &key.type, .v = &key.value};
    if (key.type == TYPE_RECORD) {
        TRY(composite_read(a, &key.value, &fields));
    }
    SCOPED_BUF(encoded);
    for (int k = 0; k < fields.n; k++) {
        encode(&encoded, fields.types[k], &fields.v[k]);
    }
    uint8_t hash[SHA256_DIGEST_LENGTH];
    SHA256(encoded.data, encoded.len, hash);
    *out_number = FIRST_HASH + get_u64(hash) % (NO_ADDRESS - FIRST_HASH);
    *out_check = get_u64(hash + sizeof(uint64_t));
    return NULL;
}

/* ---- the address book ---- */

static size_t key_bytes(struct key key)
{
    return type_find(key.type)->is_inline ? 0 : key.value.len;
}

static void forget_oldest(struct address_book *book)
{
    struct book_entry *e = book->entries;
    book->bytes -= sizeof(*e) + key_bytes(e->key);
    HASH_DEL(book->entries, e); // NOLINT(clang-analyzer-unix.Malloc): the first has no predecessor
    mem_free(e);
}

void address_book_free(struct address_book *book)
{
    while (book != NULL && book->entries != NULL) {
        forget_oldest(book);
    }
    mem_free(book);
}

static struct book_entry *look_up(struct address_book *book, uint64_t number)
{
    struct book_entry *e = NULL;
    if (book != NULL) {
        HASH_FIND(hh, book->entries, &number, sizeof(number), e);
    }
    if (e != NULL && e->hh.next != NULL) {
        HASH_DEL(book->entries, e);
        HASH_ADD(hh, book->entries, number, sizeof(number), e);
    }
    return e;
}

static const struct book_entry *remember(struct session *s, uint64_t number, uint64_t check,
                                         struct key key)
{
    struct book_entry *e = look_up(s->addresses, number);
    if (e != NULL) {
        e->is_ambiguous |= e->check != check;
        return e;
    }
    if (s->addresses == NULL) {
        s->addresses = MEM_NEW(struct address_book);
        *s->addresses = (struct address_book){0};
    }
    struct address_book *book = s->addresses;
    size_t len = key_bytes(key);
    book->bytes += sizeof(*e) + len;
    while (book->entries != NULL && book->bytes > BOOK_BYTES_MAX) {
        forget_oldest(book);
    }
    e = mem_alloc(sizeof(*e) + len);
    *e = (struct book_entry){.number = number, .check = check, .key = key};
    if (len > 0) {
        e->key.value.p = memcpy(e->bytes, key.value.p, len);
    } else if (!type_find(key.type)->is_inline) {
        e->key.value.p = e->bytes;
    }
    HASH_ADD(hh, book->entries, number, sizeof(number), e);
    return e;
}

static struct status *address_error(const char *sqlstate, uint64_t number, const char *what)
{
    return status_hint(status_sql(INVALID, sqlstate, "ctid (%u,%u) %s",
                                  (unsigned)(number / OFFSETS), (unsigned)(number % OFFSETS + 1),
                                  what),
                       "Use the primary key instead.");
}

static struct status *refuse_ambiguous(const struct book_entry *e)
{
    return e != NULL && e->is_ambiguous
               ? address_error("21000", e->number, "is the address of more than one row")
               : NULL;
}

/* ---- from keys to addresses ---- */

static struct status *address_of(struct session *s, enum address_function which, struct key key,
                                 struct arena *a, struct datum *out)
{
    uint64_t number = 0, check = 0;
    *out = DATUM_NULL;
    if (key.value.is_null) {
        return NULL;
    }
    TRY(number_of_key(a, key, &number, &check));
    *out = tid_of(a, number);
    if (which == ADDRESS_PEEK || !is_hash(number)) {
        return NULL;
    }
    const struct book_entry *e = remember(s, number, check, key);
    return which == ADDRESS_FOUND ? refuse_ambiguous(e) : NULL;
}

type_oid address_param_key(const struct prepared *p, type_oid type)
{
    type_oid key = p != NULL && p->plan != NULL ? p->plan->q->ctid_key_type : 0;
    if (key == 0 || key == TYPE_RECORD) {
        return 0;
    }
    if (type == TYPE_TID_ARRAY) {
        return type_element(key) == 0 ? type_array(key) : 0;
    }
    return type == TYPE_TID ? key : 0;
}

struct status *address_param_of_key(struct session *s, const struct prepared *p, type_oid type,
                                    struct arena *a, struct datum *io)
{
    int n = 1;
    bool is_array = type == TYPE_TID_ARRAY && !io->is_null;
    struct datum *keys = is_array ? array_elements(a, io, &n) : io;
    for (int i = 0; i < n; i++) {
        struct key key = {p->plan->q->ctid_key_type, keys[i]};
        TRY(address_of(s, ADDRESS_GIVE, key, a, &keys[i]));
    }
    *io = is_array ? array_build(a, TYPE_TID, keys, n) : *io;
    return NULL;
}

struct status *prepared_param_input(struct session *s, const struct prepared *p, struct arena *a,
                                    type_oid type, struct slice text, struct datum *out)
{
    struct status *st = type_input(a, session_io(s), type, -1, text, out);
    type_oid key = st != NULL ? address_param_key(p, type) : 0;
    if (key == 0 || status_consume(type_input(a, session_io(s), key, -1, text, out))) {
        return st;
    }
    status_free(st);
    return address_param_of_key(s, p, type, a, out);
}

/* ---- from addresses to keys ---- */

enum key_state { KEY_KNOWN, KEY_IMPOSSIBLE, KEY_UNKNOWN };

/* Finds the key of that type at an address, or with field >= 0 one of its columns. */
static struct status *key_at(struct session *s, uint64_t number, type_oid type, int field,
                             struct arena *a, enum key_state *out_state, struct datum *out)
{
    *out = DATUM_NULL;
    *out_state = KEY_IMPOSSIBLE;
    if (!is_hash(number)) {
        int64_t i = integer_at(number), max = field < 0 ? integer_max(type) : 0;
        if (number != NO_ADDRESS && max != 0 && i <= max && i >= -max - 1) {
            *out = datum_int(i);
            *out_state = KEY_KNOWN;
        }
        return NULL;
    }
    if (field < 0 && (type == TYPE_INT2 || type == TYPE_INT4)) {
        return NULL;
    }
    const struct book_entry *e = look_up(s->addresses, number);
    *out_state = KEY_UNKNOWN;
    TRY(refuse_ambiguous(e));
    if (e == NULL || (field >= 0 && e->key.type != TYPE_RECORD)) {
        return NULL;
    }
    struct key key = e->key;
    if (field >= 0) {
        struct composite fields;
        TRY(composite_read(a, &e->key.value, &fields));
        key =
            field < fields.n ? (struct key){fields.types[field], fields.v[field]} : (struct key){0};
    }
    if (key.type == type) {
        *out = datum_copy(a, type, &key.value);
        *out_state = KEY_KNOWN;
    }
    return NULL;
}

static struct status *unknown_address(uint64_t number)
{
    return status_detail(address_error("55000", number, "is not known to this session"),
                         "Only a comparison of tids with = finds a row by an address that another "
                         "session has read.");
}

static struct status *keys_at(struct session *s, const struct datum *addresses, type_oid type,
                              int field, struct arena *a, struct datum *out)
{
    int count = 1, n = 0;
    struct datum null = DATUM_NULL;
    struct datum *v = addresses->is_null ? &null : array_elements(a, addresses, &count);
    for (int i = 0; i < count; i++) {
        enum key_state state = KEY_UNKNOWN;
        bool is_null = v[i].is_null; /* It stays, so that the comparison is NULL and not false. */
        TRY(key_at(s, number_of(&v[i]), type, field, a, &state, &v[n]));
        if (state == KEY_UNKNOWN) {
            *out = DATUM_NULL;
            return NULL;
        }
        n += state == KEY_KNOWN || is_null;
    }
    *out = array_build(a, type, v, n);
    return NULL;
}

static struct status *key_text_at(struct session *s, struct key given, struct arena *a,
                                  struct datum *out)
{
    struct datum tid = given.value;
    *out = given.value;
    if (given.value.is_null) {
        return NULL;
    }
    if (given.type != TYPE_TID &&
        (status_consume(type_input(a, NULL, TYPE_TID, -1, datum_slice(&given.value), &tid)) ||
         !is_hash(number_of(&tid)))) {
        return NULL;
    }
    uint64_t number = number_of(&tid);
    struct key key = {TYPE_INT8, datum_int(integer_at(number))};
    if (number >= FIRST_HASH) {
        const struct book_entry *e = look_up(s->addresses, number);
        if (e == NULL) {
            return unknown_address(number);
        }
        TRY(refuse_ambiguous(e));
        key = (struct key){e->key.type, datum_copy(a, e->key.type, &e->key.value)};
    }
    SCOPED_BUF(text);
    type_output(session_io(s), key.type, &key.value, &text);
    *out = datum_bytes(arena_copy(a, buf_slice(&text)));
    return NULL;
}

static struct key argument(const struct datum *args, int nargs, int i)
{
    return (struct key){(type_oid)args[nargs + i].i, args[i]};
}

struct status *address_call(struct session *s, enum address_function which,
                            const struct datum *args, int nargs, struct arena *a, struct datum *out)
{
    enum key_state state = KEY_KNOWN;
    switch (which) {
    case ADDRESS_FOUND:
        if (!args[0].is_null && args[0].i != 0) {
            TRY(address_of(s, which, argument(args, nargs, 1), a, out));
        }
        *out = args[0];
        return NULL;
    case ADDRESS_KEY:
        TRY(key_at(s, number_of(args), argument(args, nargs, 1).type, -1, a, &state, out));
        return state == KEY_UNKNOWN ? unknown_address(number_of(args)) : NULL;
    case ADDRESS_KEYS:
        return keys_at(s, args, argument(args, nargs, 1).type, (int)args[2].i, a, out);
    case ADDRESS_KEY_TEXT:
        return key_text_at(s, argument(args, nargs, 0), a, out);
    default:
        return address_of(s, which, argument(args, nargs, 0), a, out);
    }
}
