/* The type aclitem and its functions: see sql/acl_item.h. Roles' names come from struct type_io. */
#include "sql/acl_item.h"

#include "functions/funcs.h"
#include "type_ops.h"

#include "sql/array.h"

#include <ctype.h>
#include <strings.h>

#define ITEM_BYTES 12

/* By bit. */
static const char letters[] = "arwdDxtXUCTcsAm";
static const char *const names[] = {"INSERT",     "SELECT",  "UPDATE",  "DELETE",      "TRUNCATE",
                                    "REFERENCES", "TRIGGER", "EXECUTE", "USAGE",       "CREATE",
                                    "TEMPORARY",  "CONNECT", "SET",     "ALTER SYSTEM",
                                    "MAINTAIN"};

const char *right_name(uint32_t rights)
{
    return names[__builtin_ctz(rights)];
}

static bool is_word(struct slice s, const char *word)
{
    return s.len == strlen(word) && strncasecmp((const char *)s.data, word, s.len) == 0;
}

uint32_t right_named(struct slice name)
{
    for (uint32_t right = 1; right < RIGHT_END; right <<= 1) {
        if (is_word(name, right_name(right))) {
            return right;
        }
    }
    return is_word(name, "TEMP") ? RIGHT_TEMPORARY : 0;
}

uint32_t acl_kind_rights(uint32_t kind)
{
    switch (kind) {
    case 'c':
        return RIGHT_INSERT | RIGHT_SELECT | RIGHT_UPDATE | RIGHT_REFERENCES;
    case 'r':
        return RIGHT_INSERT | RIGHT_SELECT | RIGHT_UPDATE | RIGHT_DELETE | RIGHT_TRUNCATE |
               RIGHT_REFERENCES | RIGHT_TRIGGER | RIGHT_MAINTAIN;
    case 's':
        return RIGHT_SELECT | RIGHT_UPDATE | RIGHT_USAGE;
    case 'd':
        return RIGHT_CREATE | RIGHT_TEMPORARY | RIGHT_CONNECT;
    case 'f':
        return RIGHT_EXECUTE;
    case 'L':
        return RIGHT_SELECT | RIGHT_UPDATE;
    case 'n':
        return RIGHT_USAGE | RIGHT_CREATE;
    case 'p':
        return RIGHT_SET | RIGHT_ALTER_SYSTEM;
    case 't':
        return RIGHT_CREATE;
    case 'l':
    case 'F':
    case 'S':
    case 'T':
        return RIGHT_USAGE;
    default:
        return 0;
    }
}

int acl_built_in(uint32_t kind, uint32_t owner, struct acl_item out[2])
{
    uint32_t all = acl_kind_rights(kind);
    int n = 0;
    if (kind == 'd' || kind == 'f' || kind == 'l' || kind == 'T') {
        out[n++] = (struct acl_item){ROLE_PUBLIC, owner, all & ~(uint32_t)RIGHT_CREATE, 0};
    }
    if (kind != 'c') {
        out[n++] = (struct acl_item){owner, owner, all, 0};
    }
    return n;
}

/* ---- values ---- */

static struct datum item_datum(struct arena *a, struct acl_item item)
{
    uint8_t *p = arena_alloc(a, ITEM_BYTES);
    set_u32(p, item.grantee);
    set_u32(p + 4, item.grantor);
    set_u32(p + 8, item.rights << 16 | item.options);
    return datum_bytes(slice_make(p, ITEM_BYTES));
}

/* Damaged bytes grant nothing. */
static struct acl_item item_of(const struct datum *d)
{
    if (d->len != ITEM_BYTES) {
        return (struct acl_item){0};
    }
    uint32_t bits = get_u32(d->p + 8);
    return (struct acl_item){get_u32(d->p), get_u32(d->p + 4), bits >> 16, bits & 0xffff};
}

struct datum acl_array(struct arena *a, const struct acl_item *items, int n)
{
    struct datum *d = ARENA_ARRAY(a, struct datum, n + 1);
    for (int i = 0; i < n; i++) {
        d[i] = item_datum(a, items[i]);
    }
    return array_build(a, TYPE_ACLITEM, d, n);
}

struct acl_item *acl_array_items(struct arena *a, const struct datum *array, int *out_n)
{
    const struct datum *d = array_elements(a, array, out_n);
    struct acl_item *items = ARENA_ARRAY(a, struct acl_item, *out_n + 1);
    for (int i = 0; i < *out_n; i++) {
        items[i] = item_of(&d[i]);
    }
    return items;
}

/* ---- text ---- */

static bool is_name_byte(uint8_t c)
{
    return isalnum(c) || c == '_' || c >= 0x80;
}

/* A name as an identifier in quotes, in the arena; NULL when there is none. */
static const char *take_name(struct arena *a, const char **io)
{
    const char *p = *io + strspn(*io, " \t\r\n");
    char *name = arena_alloc(a, strlen(p) + 3), *to = name;
    *to++ = '"';
    for (bool is_quoted = false;
         *p != '\0' && (is_quoted || *p == '"' || is_name_byte((uint8_t)*p)); p++) {
        if (*p != '"') {
            *to++ = *p;
        } else if (is_quoted && p[1] == '"') {
            *to++ = *p++;
            *to++ = '"';
        } else {
            is_quoted = !is_quoted;
        }
    }
    memcpy(to, "\"", 2);
    *io = p + strspn(p, " \t\r\n");
    return to > name + 1 ? name : NULL;
}

static struct status *role_of(const struct type_io *io, const char *name, uint32_t *io_oid)
{
    int64_t oid = *io_oid;
    if (name != NULL && (io == NULL || io->names == NULL)) {
        return status_sql(NOT_FOUND, "42704", "role %s does not exist", name);
    }
    TRY(name != NULL ? io->names->find(io->names_ctx, TYPE_REGROLE, slice_str(name), &oid) : NULL);
    *io_oid = (uint32_t)oid;
    return NULL;
}

static struct status *item_input(struct arena *a, const struct type_io *io,
                                 const struct type_info *t, int32_t typmod, struct slice s,
                                 struct datum *out)
{
    (void)t;
    (void)typmod;
    TRY(arena_reserve(a, 4 * s.len));
    const char *p = arena_strndup(a, s.data, s.len), *grantee = take_name(a, &p), *grantor = NULL;
    if (*p != '=') {
        if (grantee == NULL ||
            (strcmp(grantee, "\"user\"") != 0 && strcmp(grantee, "\"group\"") != 0)) {
            return status_hint(status_sql(INVALID, "22P02", "unrecognized key word: %s",
                                          grantee != NULL ? grantee : "\"\""),
                               "ACL key word must be \"group\" or \"user\".");
        }
        grantee = take_name(a, &p);
        if (grantee == NULL || *p != '=') {
            return status_sql(INVALID, "22P02", "missing %s",
                              grantee == NULL ? "name" : "\"=\" sign");
        }
    }
    struct acl_item item = {.grantor = ROLE_FIRST};
    uint32_t last = 0;
    for (p++; isalpha((unsigned char)*p) || *p == '*'; p++) {
        const char *letter = strchr(letters, *p);
        if (*p == '*') {
            item.options |= last;
        } else if (letter == NULL) {
            return status_sql(INVALID, "22P02", "invalid mode character: must be one of \"%.*s\"",
                              (int)strlen(letters) - 1, letters); /* PostgreSQL 15's words */
        } else {
            last = 1U << (letter - letters);
            item.rights |= last;
        }
    }
    TRY(role_of(io, grantee, &item.grantee));
    if (*p == '/') {
        p++;
        grantor = take_name(a, &p);
        if (grantor == NULL) {
            return status_sql(INVALID, "22P02", "a name must follow the \"/\" sign");
        }
    }
    TRY(role_of(io, grantor, &item.grantor));
    if (p[strspn(p, " \t\r\n")] != '\0') {
        return status_sql(INVALID, "22P02", "extra garbage at the end of the ACL specification");
    }
    *out = item_datum(a, item);
    return NULL;
}

/* Unlike in SQL, capitals and keywords need no quotes here. */
static void put_role(const struct type_io *io, uint32_t oid, struct buf *out)
{
    size_t at = out->len;
    if (oid == 0 || io == NULL || io->names == NULL ||
        !io->names->put(io->names_ctx, TYPE_REGROLE, oid, out)) {
        buf_printf(out, "%u", oid);
    }
    bool needs_none = out->data[at] == '"';
    for (size_t i = at + 1; needs_none && i + 1 < out->len; i++) {
        needs_none = isalnum(out->data[i]) || out->data[i] == '_';
    }
    if (needs_none) {
        out->len -= 2;
        memmove(out->data + at, out->data + at + 1, out->len - at);
    }
}

static void item_output(const struct type_io *io, const struct type_info *t, const struct datum *d,
                        struct buf *out)
{
    (void)t;
    struct acl_item item = item_of(d);
    if (item.grantee != ROLE_PUBLIC) {
        put_role(io, item.grantee, out);
    }
    buf_put_u8(out, '=');
    for (int i = 0; letters[i] != '\0'; i++) {
        if ((item.rights >> i & 1) != 0) {
            buf_printf(out, "%c%s", letters[i], (item.options >> i & 1) != 0 ? "*" : "");
        }
    }
    buf_put_u8(out, '/');
    put_role(io, item.grantor, out);
}

/* PostgreSQL has no binary form of it: the text serves. */
const struct type_ops type_ops_aclitem = {.input = item_input,
                                          .output = item_output,
                                          .recv = item_input,
                                          .send = item_output,
                                          .input_reads = IO_NAMES,
                                          .output_reads = IO_NAMES};

/* ---- functions ---- */

FUNC(fn_acldefault)
{
    struct acl_item items[2] = {0};
    if (acl_kind_rights((uint32_t)args[0].i) == 0) {
        return status_sql(INVALID, "XX000", "unrecognized objtype abbreviation: %c",
                          isprint((uint8_t)args[0].i) ? (char)args[0].i : '?');
    }
    int n = acl_built_in((uint32_t)args[0].i, (uint32_t)args[1].i, items);
    if (nargs == 2) { /* For a session of PostgreSQL 17, the analyzer appends a third argument. */
        items[0].rights &= ~(uint32_t)RIGHT_MAINTAIN;
    }
    *out = acl_array(ctx->arena, items, n);
    return NULL;
}

FUNC(fn_makeaclitem)
{
    uint32_t right = right_named(datum_slice(&args[2]));
    if (right == 0) {
        return status_sql(INVALID, "22023", "unrecognized privilege type: \"%.*s\"",
                          (int)args[2].len, (const char *)args[2].p);
    }
    *out = item_datum(ctx->arena, (struct acl_item){(uint32_t)args[0].i, (uint32_t)args[1].i, right,
                                                    args[3].i != 0 ? right : 0});
    return NULL;
}

FUNC(fn_aclitemeq)
{
    *out = datum_bool(slice_eq(datum_slice(&args[0]), datum_slice(&args[1])));
    return NULL;
}

static struct status *items_of(struct arena *a, const struct datum *array, struct datum **out,
                               int *out_n)
{
    *out = array_elements(a, array, out_n);
    for (int i = 0; i < *out_n; i++) {
        if ((*out)[i].is_null) {
            return status_sql(INVALID, "22004", "ACL arrays must not contain null values");
        }
    }
    return NULL;
}

FUNC(fn_aclcontains)
{
    struct acl_item want = item_of(&args[1]);
    struct datum *items;
    int n;
    bool found = false;
    TRY(items_of(ctx->arena, &args[0], &items, &n));
    for (int i = 0; i < n; i++) {
        struct acl_item has = item_of(&items[i]);
        found |= has.grantee == want.grantee && has.grantor == want.grantor &&
                 (want.rights & ~has.rights) == 0 && (want.options & ~has.options) == 0;
    }
    *out = datum_bool(found);
    return NULL;
}

/* One column of its rows: the last argument tells which. */
FUNC(fn_aclexplode)
{
    static const type_oid types[] = {TYPE_OID, TYPE_OID, TYPE_TEXT, TYPE_BOOL};
    struct datum *items;
    int n, nrows = 0, column = (int)(args[nargs - 1].i & 3);
    TRY(items_of(ctx->arena, &args[0], &items, &n));
    TRY(arena_reserve(ctx->arena, (size_t)n * strlen(letters) * sizeof(struct datum)));
    struct datum *rows = ARENA_ARRAY(ctx->arena, struct datum, (size_t)n * sizeof(letters) + 1);
    for (int i = 0; i < n; i++) {
        struct acl_item item = item_of(&items[i]);
        for (uint32_t right = 1; right < RIGHT_END; right <<= 1) {
            const struct datum row[] = {datum_int(item.grantor), datum_int(item.grantee),
                                        datum_bytes(slice_str(right_name(right))),
                                        datum_bool((item.options & right) != 0)};
            if ((item.rights & right) != 0) {
                rows[nrows++] = row[column];
            }
        }
    }
    *out = array_build(ctx->arena, types[column], rows, nrows);
    return NULL;
}
