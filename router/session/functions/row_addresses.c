/* See row_addresses.h. */
#include "row_addresses.h"

#include "base/mem.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "sql/array.h"
#include "sql/codec.h"
#include "sql/composite.h"

#include <inttypes.h>
#include <openssl/sha.h>

#define BOOK_BYTES_MAX ((size_t)32 << 20)

/* Addresses are numbered without those of offset 0. Each sign of the integers has a quarter. */
#define OFFSETS UINT64_C(65535)
#define QUARTER (OFFSETS << 30)
#define FIRST_HASH (2 * QUARTER)
#define NO_ADDRESS (4 * QUARTER - OFFSETS) /* the last block, which is invalid in PostgreSQL */

enum { TID_BYTES = 6, TABLES_OF_AN_ADDRESS = 4 };

struct key {
    type_oid type;
    struct datum value;
};

struct row_version {
    uint32_t table, version;
    uint64_t since; /* the statement that first gave out the address for this version */
    bool
        is_settled; /* The client has written or locked this version, so it means no earlier one. */
    bool has_two; /* The session has given out the address for an earlier version too. */
};

struct book_entry {
    UT_hash_handle hh;
    uint64_t number;
    uint64_t check; /* more bits of the hash, which tell two keys of one address apart */
    bool is_ambiguous;
    uint64_t computed_by; /* the last statement that has computed it for itself */
    struct row_version rows[TABLES_OF_AN_ADDRESS]; /* as they were given out, the latest first */
    struct key key;
    uint8_t bytes[]; /* of key.value */
};

/* The hashes that one statement has given out. */
struct page {
    uint64_t statement; /* the serial of its restore point */
    uint64_t first, last, least, greatest;
};

struct address_book {
    struct book_entry *entries; /* the least recently used first */
    size_t bytes;
    uint64_t overflowed_by; /* the greatest computed_by of the entries that were dropped */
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

static uint64_t offset_of(const struct datum *tid)
{
    return (uint64_t)tid->p[4] << 8U | tid->p[5];
}

static uint64_t number_of(const struct datum *tid)
{
    if (tid->is_null) {
        return NO_ADDRESS;
    }
    uint64_t block = get_u32(tid->p), offset = offset_of(tid);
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

static struct address_book *book_of(struct session *s)
{
    if (s->addresses == NULL) {
        s->addresses = MEM_NEW(struct address_book);
        *s->addresses = (struct address_book){0};
    }
    return s->addresses;
}

static size_t key_bytes(struct key key)
{
    return type_find(key.type)->is_inline ? 0 : key.value.len;
}

static void forget_oldest(struct address_book *book)
{
    struct book_entry *e = book->entries;
    book->bytes -= sizeof(*e) + key_bytes(e->key);
    book->overflowed_by =
        e->computed_by > book->overflowed_by ? e->computed_by : book->overflowed_by;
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
                                   struct key key)
{
    struct book_entry *e = look_up(s->addresses, number);
    if (e != NULL) {
        e->is_ambiguous |= e->check != check;
        return e;
    }
    struct address_book *book = book_of(s);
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

/* ---- rows that have changed ---- */

static uint64_t own_statement(const struct session *s)
{
    return s->attempt != NULL ? s->attempt->start.point.serial + 1 : 0;
}

/* Without a table, the version is unknown, and so is which table's row the address now stands for. */
static void note_version(struct session *s, struct book_entry *e, struct row_version row)
{
    e->computed_by = own_statement(s);
    if (s->replay.is_running) { /* The client has what the first run has read. */
        return;
    }
    if (row.table == 0) {
        memset(e->rows, 0, sizeof(e->rows));
        return;
    }
    size_t at = 0;
    while (at < TABLES_OF_AN_ADDRESS - 1 && e->rows[at].table != row.table) {
        at++;
    }
    const struct row_version *was = &e->rows[at];
    bool is_same = was->table == row.table && was->version == row.version;
    row.has_two = !row.is_settled && was->table == row.table && (was->has_two || !is_same);
    row.since = is_same ? was->since : e->computed_by;
    memmove(e->rows + 1, e->rows, at * sizeof(*e->rows));
    e->rows[0] = row;
}

/* A client that is told of one such row reads all of them again, and its next try should succeed. */
static void forget_doubted_versions(struct address_book *book)
{
    for (struct book_entry *e = book->entries; e != NULL; e = e->hh.next) {
        for (size_t i = 0; i < TABLES_OF_AN_ADDRESS; i++) {
            if (e->rows[i].has_two) {
                e->rows[i] = (struct row_version){};
            }
        }
    }
}

static struct status *refuse_changed(uint64_t number, const char *what, const char *hint)
{
    return status_hint(
        status_detail(
            address_error("55000", number, what),
            "An update leaves the ctid of a row as it is, so sherd compares the row's version."),
        "%s", hint);
}

/* For a row that a statement has found by its address. The book does not follow rollbacks or other sessions, so it can
 * only allow the statement, and never tell that the row is not meant. */
static struct status *need_unchanged(struct session *s, uint64_t number, enum address_trust trust,
                                     struct row_version row)
{
    uint64_t own = trust == TRUST_OWN ? own_statement(s) : 0;
    struct book_entry *e = look_up(s->addresses, number);
    if (trust == TRUST_ANY ||
        (own != 0 && (book_of(s)->overflowed_by == own || (e != NULL && e->computed_by == own)))) {
        return NULL;
    }
    for (size_t i = 0; e != NULL && row.table != 0 && i < TABLES_OF_AN_ADDRESS; i++) {
        struct row_version *given = &e->rows[i];
        if (given->table == row.table && given->version == row.version && !given->has_two) {
            if (given->since !=
                own_statement(s)) { /* The given address is older than the statement. */
                return NULL;
            }
            break;
        }
        if (given->table == row.table) {
            *given = (struct row_version){};
            forget_doubted_versions(s->addresses);
            return refuse_changed(
                number, "was read before its row changed",
                "Select the row and its ctid again, and then repeat the statement.");
        }
    }
    return refuse_changed(number, "may stand for an earlier version of its row",
                          "Use the primary key, or compare xmin too. Or select the row's plain "
                          "ctid in this session, and give it as a value or by a join.");
}

/* ---- pages ---- */

static void note_page(struct session *s, uint64_t number)
{
    struct page *p = &book_of(s)->page;
    uint64_t statement = s->attempt != NULL ? again_outermost(s)->start.point.serial : 0;
    if (p->statement != statement || p->first == 0) {
        *p = (struct page){statement, number, number, number, number};
    }
    p->last = number;
    p->least = number < p->least ? number : p->least;
    p->greatest = number > p->greatest ? number : p->greatest;
}

/* A bound stands for its key. A program that takes the greatest tid of a page would go on in the middle of it. */
static struct status *check_page_bound(struct session *s, uint64_t number)
{
    const struct page *p = &book_of(s)->page;
    if (!is_hash(number) || (number != p->least && number != p->greatest) || number == p->first ||
        number == p->last) {
        return NULL;
    }
    return ctid_misleads("the largest or smallest tid of a page is not its last row",
                         "Go on from the ctid of the last row, or page by the primary key.");
}

/* ---- ranges of blocks ---- */

/* Programs write the limits of blocks as (n,0), (n,1) or (n,65535). The last two are also addresses of
 * integer keys, so they count as those only if the session has read them. */
static bool is_edge_of_block(uint64_t number)
{
    return number < FIRST_HASH && (number % OFFSETS == 0 || number % OFFSETS == OFFSETS - 1);
}

static bool is_unread_edge(struct session *s, uint64_t number)
{
    return is_edge_of_block(number) && look_up(s->addresses, number) == NULL;
}

static struct status *check_upper_bound(struct session *s, const struct datum *tid, bool is_key)
{
    uint64_t number = number_of(tid);
    if (get_u32(tid->p) == UINT32_MAX || (is_key && (number == 0 || !is_unread_edge(s, number)))) {
        return NULL;
    }
    return ctid_misleads("a range of ctid cannot end at a block",
                         "Read the table in one range, or divide it by its primary key.");
}

/* In PostgreSQL no row lies before (0,1). Here those with a key below 1 do. */
static struct status *check_first_address(struct session *s, const struct datum *tid)
{
    if (number_of(tid) != 0 || !is_unread_edge(s, 0)) {
        return NULL;
    }
    return ctid_misleads("a range of ctid cannot begin at (0,1)",
                         "To begin with the first row, use (0,0).");
}

/* ---- from keys to addresses ---- */

static struct status *address_of(struct session *s, enum address_function which, struct key key,
                                 struct row_version row, struct arena *a, struct datum *out)
{
    uint64_t number = 0, check = 0;
    *out = DATUM_NULL;
    if (key.value.is_null) {
        return NULL;
    }
    TRY(number_of_key(a, key, &number, &check));
    *out = tid_of(a, number);
    if (which == ADDRESS_GIVE) {
        note_version(s, remember(s, number, check, key), row);
        if (is_hash(number)) {
            note_page(s, number);
        }
        return NULL;
    }
    if (which == ADDRESS_PEEK || !is_hash(number)) {
        return NULL;
    }
    return refuse_ambiguous(remember(s, number, check, key));
}

static struct status *addresses_of(struct session *s, struct key keys, struct arena *a,
                                   struct datum *out)
{
    *out = DATUM_NULL;
    if (keys.value.is_null) {
        return NULL;
    }
    int n = 0;
    struct array_shape shape;
    array_shape(&keys.value, &shape);
    TRY(arena_reserve(a, 4 * sizeof(struct datum) * (size_t)array_count(&keys.value)));
    struct datum *v = array_elements(a, &keys.value, &n);
    for (int i = 0; i < n; i++) {
        TRY(address_of(s, ADDRESS_GIVE, (struct key){type_element(keys.type), v[i]},
                       (struct row_version){}, a, &v[i]));
        TRY(i % TURN_LOOK_EACH == TURN_LOOK_EACH - 1 ? turn_share_here() : NULL);
    }
    *out = array_build_shape(a, TYPE_TID, v, &shape);
    return NULL;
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

/* What is wanted of each key. */
struct wanted_part {
    type_oid type;
    int field;                    /* or -1 */
    const struct composite *form; /* of a record with all columns; or NULL */
};

/* The key at an address as a record of these types. */
static struct status *row_at(struct session *s, uint64_t number, const struct composite *form,
                             struct arena *a, enum key_state *out_state, struct datum *out)
{
    struct composite row = {.n = 1, .types = form->types, .v = ARENA_NEW(a, struct datum)};
    TRY(key_at(s, number, form->n == 1 ? form->types[0] : TYPE_RECORD, -1, a, out_state, row.v));
    *out = row.v[0];
    if (*out_state != KEY_KNOWN) {
        return NULL;
    }
    if (form->n == 1) {
        return composite_build(a, &row, out);
    }
    TRY(composite_read(a, out, &row));
    if (row.n != form->n ||
        memcmp(row.types, form->types, sizeof(*row.types) * (size_t)row.n) != 0) {
        *out_state = KEY_UNKNOWN; /* It is the key of another table. */
    }
    return NULL;
}

static struct status *keys_at(struct session *s, const struct datum *addresses,
                              struct wanted_part part, struct arena *a, struct datum *out)
{
    int count = 1, n = 0;
    struct datum null = DATUM_NULL;
    struct datum *v = addresses->is_null ? &null : array_elements(a, addresses, &count);
    for (int i = 0; i < count; i++) {
        enum key_state state = KEY_UNKNOWN;
        bool is_null = v[i].is_null; /* It stays, so that the comparison is NULL and not false. */
        uint64_t number = number_of(&v[i]);
        TRY(part.form != NULL ? row_at(s, number, part.form, a, &state, &v[n])
                              : key_at(s, number, part.type, part.field, a, &state, &v[n]));
        if (state == KEY_UNKNOWN) {
            *out = DATUM_NULL;
            return NULL;
        }
        n += state == KEY_KNOWN || is_null;
    }
    *out = array_build(a, part.type, v, n);
    return NULL;
}

/* ---- ranges ---- */

struct integers {
    int64_t first, last;
};

/* How many addresses lie below the tid, or up to it. */
static uint64_t addresses_below(const struct datum *tid, bool with_own)
{
    uint64_t offset = offset_of(tid);
    return get_u32(tid->p) * OFFSETS + offset - (offset > 0 && !with_own);
}

static struct status *bound_key(struct session *s, const struct datum *tid, type_oid type,
                                bool is_upper, struct arena *a, struct datum *out)
{
    enum key_state state = KEY_UNKNOWN;
    TRY(key_at(s, number_of(tid), type, -1, a, &state, out));
    if (state == KEY_UNKNOWN) {
        return unknown_address(number_of(tid));
    }
    return is_upper ? check_upper_bound(s, tid, state == KEY_KNOWN) : NULL;
}

/* The interval of ADDRESS_BOUND. `key` is NULL unless the bound is the address of one. */
static struct integers integers_below(const struct datum *tid, struct key key, bool is_upper)
{
    if (!key.value.is_null) {
        return is_upper || key.value.i > INT64_MIN
                   ? (struct integers){INT64_MIN, key.value.i - !is_upper}
                   : (struct integers){1, 0};
    }
    uint64_t count = addresses_below(tid, is_upper);
    if (count > FIRST_HASH && is_upper) {
        return (struct integers){INT64_MIN, INT64_MAX};
    }
    count = count < FIRST_HASH ? count : FIRST_HASH;
    return count > QUARTER ? (struct integers){integer_at(count - 1), (int64_t)QUARTER}
                           : (struct integers){1, (int64_t)count};
}

/* ---- calls ---- */

static struct key argument(const struct datum *args, int nargs, int i)
{
    return (struct key){(type_oid)args[nargs + i].i, args[i]};
}

static struct status *call_on_bound(struct session *s, enum address_function which,
                                    const struct datum *args, int nargs, struct arena *a,
                                    struct datum *out)
{
    struct key key = argument(args, nargs, 1);
    bool is_upper = which == ADDRESS_REACHES || (which == ADDRESS_BOUND && args[2].i != 0);
    *out = DATUM_NULL;
    if (args[0].is_null) {
        return NULL;
    }
    TRY(check_page_bound(s, number_of(args)));
    TRY(bound_key(s, args, key.type, is_upper, a, &key.value));
    if (which == ADDRESS_BOUND) {
        if (!is_upper && args[4].i != 0) {
            TRY(check_first_address(s, args));
        }
        struct integers range = integers_below(args, key, is_upper);
        *out = datum_int(args[3].i != 0 ? range.last : range.first);
    } else {
        *out =
            which == ADDRESS_KEY ? key.value : datum_bool(addresses_below(args, true) > FIRST_HASH);
    }
    return NULL;
}

static struct status *call_on_list(struct session *s, enum address_function which,
                                   const struct datum *args, int nargs, struct arena *a,
                                   struct datum *out)
{
    if (which == ADDRESS_KEYS) {
        struct wanted_part part = {argument(args, nargs, 1).type, (int)args[2].i, NULL};
        return keys_at(s, args, part, a, out);
    }
    struct composite form = {.n = nargs - 1, .types = ARENA_ARRAY(a, type_oid, nargs)};
    for (int i = 0; i < form.n; i++) {
        form.types[i] = argument(args, nargs, i + 1).type;
    }
    return keys_at(s, args, (struct wanted_part){TYPE_RECORD, -1, &form}, a, out);
}

/* The optional last arguments. */
static struct row_version version_at(const struct datum *args, int nargs, int i)
{
    return i < nargs && !args[i + 1].is_null
               ? (struct row_version){.table = (uint32_t)args[i].i,
                                      .version = (uint32_t)args[i + 1].i,
                                      .is_settled = i + 2 < nargs}
               : (struct row_version){};
}

struct status *address_call(struct session *s, enum address_function which,
                            const struct datum *args, int nargs, struct arena *a, struct datum *out)
{
    switch (which) {
    case ADDRESS_FOUND:
        if (!args[0].is_null && args[0].i != 0) {
            TRY(address_of(s, ADDRESS_FOUND, argument(args, nargs, 1), (struct row_version){}, a,
                           out));
            enum address_trust trust = nargs > 2 ? (enum address_trust)args[2].i : TRUST_UNCHANGED;
            TRY(need_unchanged(s, number_of(out), trust, version_at(args, nargs, 3)));
        }
        *out = args[0];
        return NULL;
    case ADDRESS_SPLIT:
        return ctid_refuse_split();
    case ADDRESS_KEY:
    case ADDRESS_BOUND:
    case ADDRESS_REACHES:
        return call_on_bound(s, which, args, nargs, a, out);
    case ADDRESS_KEYS:
    case ADDRESS_ROWS:
        return call_on_list(s, which, args, nargs, a, out);
    case ADDRESS_GIVE_ALL:
        return addresses_of(s, argument(args, nargs, 0), a, out);
    case ADDRESS_GIVE:
        return address_of(s, which, argument(args, nargs, 0), version_at(args, nargs, 1), a, out);
    default:
        return address_of(s, which, argument(args, nargs, 0), (struct row_version){}, a, out);
    }
}
