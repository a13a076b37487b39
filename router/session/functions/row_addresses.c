/* See row_addresses.h. */
#include "row_addresses.h"

#include "analyze/expr/row_address_order.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "base/stack.h"
#include "base/turn.h"
#include "sql/array.h"
#include "sql/codec.h"
#include "sql/composite.h"

#include <inttypes.h>
#include <openssl/sha.h>

#define BOOK_BYTES_MAX ((size_t)32 << 20)

/* Addresses are numbered without those of offset 0. */
#define OFFSETS UINT64_C(65535)
#define FIRST_ADDRESS (OFFSETS << 31)
#define NO_ADDRESS (2 * FIRST_ADDRESS - OFFSETS) /* the last block, which is invalid in PostgreSQL */

enum { TID_BYTES = 6 };

/* A key here is the record of a row's key columns and its version. */
struct book_entry {
    UT_hash_handle hh;
    uint64_t number;
    uint64_t check; /* more bits of the hash, which tell two keys of one address apart */
    bool is_ambiguous;
    struct datum key;
    uint8_t bytes[]; /* of key */
};

/* The addresses that one statement has given out. */
struct page {
    uint64_t statement; /* the serial of its restore point */
    uint64_t first, last, least, greatest;
    bool has_bound; /* One of them has been used as a bound. */
};

struct address_book {
    struct book_entry *entries; /* the least recently used first */
    size_t bytes;
    struct page page;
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

/* NO_ADDRESS for a tid that no row can have. */
static uint64_t number_of(const struct datum *tid)
{
    if (tid->is_null) {
        return NO_ADDRESS;
    }
    uint64_t offset = (uint64_t)tid->p[4] << 8U | tid->p[5];
    uint64_t number = (get_u32(tid->p) * OFFSETS) + offset - 1;
    return offset == 0 || number < FIRST_ADDRESS || number >= NO_ADDRESS ? NO_ADDRESS : number;
}

/* Equal keys have equal encodings, wherever their values come from. */
static struct status *number_of_key(struct arena *a, const struct datum *key, uint64_t *out_number,
                                    uint64_t *out_check)
{
    struct composite fields;
    TRY(composite_read(a, key, &fields));
    SCOPED_BUF(encoded);
    for (int k = 0; k < fields.n; k++) {
        buf_put_u32(&encoded, fields.types[k]);
        key_put_datum(&encoded, &(struct key_column){.type = fields.types[k]}, &fields.v[k]);
    }
    uint8_t hash[SHA256_DIGEST_LENGTH];
    SHA256(encoded.data, encoded.len, hash);
    *out_number = FIRST_ADDRESS + get_u64(hash) % (NO_ADDRESS - FIRST_ADDRESS);
    *out_check = get_u64(hash + sizeof(uint64_t));
    return NULL;
}

/* ---- the address book ---- */

static struct address_book *book_of(struct session *s)
{
    if (s->addresses == NULL) {
        s->addresses = MEM_NEW(struct address_book);
        *s->addresses = (struct address_book){0};
    }
    return s->addresses;
}

static void forget_oldest(struct address_book *book)
{
    struct book_entry *e = book->entries;
    book->bytes -= sizeof(*e) + e->key.len;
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

static struct book_entry *remember(struct session *s, uint64_t number, uint64_t check,
                                   const struct datum *key)
{
    struct book_entry *e = look_up(s->addresses, number);
    if (e != NULL) {
        e->is_ambiguous |= e->check != check;
        return e;
    }
    struct address_book *book = book_of(s);
    book->bytes += sizeof(*e) + key->len;
    while (book->entries != NULL && book->bytes > BOOK_BYTES_MAX) {
        forget_oldest(book);
    }
    e = mem_alloc(sizeof(*e) + key->len);
    *e = (struct book_entry){.number = number, .check = check, .key = *key};
    e->key.p = memcpy(e->bytes, key->p, key->len);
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

/* ---- pages ---- */

static void note_page(struct session *s, uint64_t number)
{
    struct page *p = &book_of(s)->page;
    uint64_t statement = s->attempt != NULL ? again_outermost(s)->start.point.serial : 0;
    if (p->statement != statement || p->first == 0) {
        *p = (struct page){statement, number, number, number, number, false};
    }
    p->last = number;
    p->least = number < p->least ? number : p->least;
    p->greatest = number > p->greatest ? number : p->greatest;
}

/* A bound stands for its key. A program that takes the greatest tid of a page would go on in the middle of it.
 * One that uses further addresses of the page as bounds goes through them one by one. */
static struct status *check_page_bound(struct session *s, uint64_t number)
{
    struct page *p = &book_of(s)->page;
    if (p->has_bound || (number != p->least && number != p->greatest) || number == p->first ||
        number == p->last) {
        p->has_bound = true;
        return NULL;
    }
    return ctid_misleads("the largest or smallest tid of a page is not its last row",
                         "Go on from the ctid of the last row, or page by the primary key.");
}

/* ---- from keys to addresses ---- */

static struct status *address_of(struct session *s, enum address_function which,
                                 const struct datum *key, struct arena *a, struct datum *out)
{
    if (key->is_null) {
        *out = DATUM_NULL;
        return NULL;
    }
    uint64_t number = 0, check = 0;
    TRY(number_of_key(a, key, &number, &check));
    if (which == ADDRESS_GIVE) {
        (void)remember(s, number, check, key);
        note_page(s, number);
    } else if (which == ADDRESS_FOUND) {
        TRY(refuse_ambiguous(remember(s, number, check, key)));
    }
    *out = tid_of(a, number);
    return NULL;
}

static struct status *addresses_of(struct session *s, const struct datum *keys, struct arena *a,
                                   struct datum *out)
{
    *out = DATUM_NULL;
    if (keys->is_null) {
        return NULL;
    }
    int n = 0;
    struct array_shape shape;
    array_shape(keys, &shape);
    TRY(arena_reserve(a, 4 * sizeof(struct datum) * (size_t)array_count(keys)));
    struct datum *v = array_elements(a, keys, &n);
    for (int i = 0; i < n; i++) {
        TRY(address_of(s, ADDRESS_GIVE, &v[i], a, &v[i]));
        TRY(i % TURN_LOOK_EACH == TURN_LOOK_EACH - 1 ? turn_share_here() : NULL);
    }
    *out = array_build_shape(a, TYPE_TID, v, &shape);
    return NULL;
}

static struct status *refuse_hidden_version(void)
{
    struct status *st = status_detail(
        status_sql(DENIED, "42501", "permission denied for a ctid in a view or a function"),
        "A ctid depends on all columns of its row, so its reader could test guesses about them.");
    return status_hint(st, "Grant SELECT on the table, or use its primary key.");
}

/* ---- from addresses to keys ---- */

/* A copy of the key's fields. It has none if the session does not know the address. */
static struct status *fields_at(struct session *s, uint64_t number, struct arena *a,
                                struct composite *out)
{
    const struct book_entry *e = look_up(s->addresses, number);
    TRY(refuse_ambiguous(e));
    *out = (struct composite){};
    if (e == NULL) {
        return NULL;
    }
    struct datum key = datum_copy(a, TYPE_RECORD, &e->key);
    return composite_read(a, &key, out);
}

/* For a tid that no row can have. Clients write (0,0) and the last block for "no row". */
static struct status *refuse_foreign(const struct datum *tid)
{
    if (get_u32(tid->p) == UINT32_MAX || (tid->p[4] == 0 && tid->p[5] == 0)) {
        return NULL;
    }
    return ctid_misleads("no row can have this ctid",
                         "Select the row's ctid again, or use the primary key.");
}

/* See ADDRESS_KEYS. */
static struct status *keys_at(struct session *s, const struct datum *args, int nargs,
                              struct arena *a, struct datum *out)
{
    int field = (int)args[1].i, nfields = nargs - 2, count = 1, n = 0;
    const struct datum *types = args + nargs + 2;
    struct datum null = DATUM_NULL;
    struct datum *v = args[0].is_null ? &null : array_elements(a, args, &count);
    *out = DATUM_NULL;
    for (int i = 0; i < count; i++) {
        uint64_t number = number_of(&v[i]);
        if (number == NO_ADDRESS) {
            /* A NULL stays, so that the comparison is NULL and not false. */
            bool is_null = v[i].is_null;
            TRY(is_null ? NULL : refuse_foreign(&v[i]));
            v[n] = DATUM_NULL;
            n += is_null;
            continue;
        }
        struct composite key;
        TRY(fields_at(s, number, a, &key));
        bool fits = key.n > 0 && key.n == nfields; /* It may be the key of another table. */
        for (int k = 0; k < nfields && fits; k++) {
            fits = key.types[k] == (type_oid)types[k].i;
        }
        if (!fits) {
            return NULL;
        }
        v[n] = field >= 0 ? key.v[field] : DATUM_NULL;
        TRY(field >= 0 ? NULL : composite_build(a, &key, &v[n]));
        n++;
    }
    *out = array_build(a, field >= 0 ? (type_oid)types[field].i : TYPE_RECORD, v, n);
    return NULL;
}

/* See ADDRESS_BOUND. */
static struct status *bound_at(struct session *s, const struct datum *args, struct arena *a,
                               struct datum *out)
{
    uint64_t number = number_of(args);
    *out = DATUM_NULL;
    if (number == NO_ADDRESS) {
        bool is_upper = args[1].i != 0;
        return !args[0].is_null && is_upper && get_u32(args[0].p) != UINT32_MAX
                   ? ctid_misleads("a range of ctid cannot end at a block",
                                   "Read the table in one range, or divide it by its primary key.")
                   : NULL;
    }
    struct composite key;
    TRY(args[3].i != 0 ? check_page_bound(s, number) : NULL);
    TRY(fields_at(s, number, a, &key));
    if (key.n == 0) {
        return status_detail(address_error("55000", number, "is not known to this session"),
                             "Only a comparison of tids with = finds a row by an address that "
                             "another session has read.");
    }
    key.v[key.n - 1] = args[2];
    return composite_build(a, &key, out);
}

/* ---- sorting ---- */

// NOLINTNEXTLINE(misc-no-recursion): it checks the stack
static struct status *refuse_addresses(struct arena *a, type_oid type, const struct datum *d)
{
    struct composite parts = {};
    if (d->is_null || type == TYPE_TID) {
        return number_of(d) != NO_ADDRESS ? ctid_refuse_order() : NULL;
    }
    TRY(stack_check());
    if (type_element(type) != 0) {
        parts.v = array_elements(a, d, &parts.n);
    } else if (type_is_record(type)) {
        TRY(composite_read(a, d, &parts));
    }
    for (int i = 0; i < parts.n; i++) {
        TRY(refuse_addresses(a, parts.types != NULL ? parts.types[i] : type_element(type),
                             &parts.v[i]));
    }
    return NULL;
}

/* ---- calls ---- */

struct status *address_call(struct session *s, enum address_function which,
                            const struct datum *args, int nargs, struct arena *a, struct datum *out)
{
    switch (which) {
    case ADDRESS_FOUND:
        TRY(!args[0].is_null && args[0].i != 0 ? address_of(s, which, &args[1], a, out) : NULL);
        *out = args[0];
        return NULL;
    case ADDRESS_SPLIT:
        return ctid_refuse_split();
    case ADDRESS_ORDERED:
        *out = args[0];
        return refuse_addresses(a, (type_oid)args[2 * nargs - 1].i, &args[nargs - 1]);
    case ADDRESS_BOUND:
        return bound_at(s, args, a, out);
    case ADDRESS_KEYS:
        return keys_at(s, args, nargs, a, out);
    case ADDRESS_GIVE_ALL:
        return addresses_of(s, args, a, out);
    default:
        return nargs > 1 && (args[1].is_null || args[1].i == 0)
                   ? refuse_hidden_version()
                   : address_of(s, which, args, a, out);
    }
}
