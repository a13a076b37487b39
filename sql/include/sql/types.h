/*
 * SQL types. Oids, names, categories and text/binary forms are PostgreSQL's own, so that every
 * client driver decodes our results with its built-in tables.
 */
#ifndef SQL_TYPES_H
#define SQL_TYPES_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/status.h"
#include "sql/datum.h"
#include "sql/type_rows.h"

typedef uint32_t type_oid;
struct search_settings;
struct zone;
struct type_ops;

enum {
#define X(id, oid, array, ...) TYPE_##id = oid, TYPE_##id##_ARRAY = array,
    SQL_TYPES(X)
#undef X
#define X(id, oid, ...) TYPE_##id = oid,
        SQL_TYPES_ALONE(X)
#undef X
};

/* How a value lies in rows, batches and arrays (value.h), and so how a datum holds it. */
enum value_class {
    VALUE_BYTES = 0, /* p, len: any bytes */
    VALUE_PADDED,    /* p, len: text whose trailing blanks do not count */
    VALUE_NOTHING,   /* i: 0 */
    VALUE_BYTE,      /* i: 0..255 */
    VALUE_BOOL,      /* i: 0 or 1 */
    VALUE_INT2,      /* i */
    VALUE_INT4,      /* i */
    VALUE_UINT4,     /* i */
    VALUE_INT8,      /* i */
    VALUE_FLOAT4,    /* f, rounded to float */
    VALUE_FLOAT8,    /* f */
    VALUE_UUID,      /* p, len = 16 */
    VALUE_INTERVAL,  /* p, len = 16: datetime.h */
    VALUE_FOLDED,    /* p, len: text whose case does not count */
    VALUE_NUMERIC,   /* p, len: numeric.h */
    VALUE_ARRAY,     /* p, len: array.h */
    VALUE_RANGE,     /* p, len: range.h; multiranges too */
    VALUE_RECORD,    /* p, len: composite.h */
    VALUE_JSONB,     /* p, len: json/jsonb.h */
    VALUE_CUBE,      /* p, len: extension/cube.h */
};

struct interval {
    int64_t us;
    int32_t days;
    int32_t months;
};

/*
 * Types that users make. Their rows are in the catalog, which shards do not have; so the oid itself
 * tells how values are held, and rows, keys, batches and operators treat them as that:
 *
 *   01 | kind, 4 bits | id, 26 bits: of the object in the catalog, from 16384 on
 *
 * A row type has the id of its table, which may need more bits. Its oid then has a second form:
 *
 *   1 | id, upper 4 bits | 1 for an array | id, lower 26 bits
 *
 * type_find() knows the kind, not the type: its names are those of all types of that kind. Who shows
 * a label or a name asks struct type_names.
 */
enum user_kind {
    USER_ENUM, /* its labels' numbers, in their order: VALUE_INT8 */
    USER_ENUM_ARRAY,
    USER_DOMAIN, /* of columns and casts only: a value has the type below it */
    USER_DOMAIN_ARRAY,
    USER_ROW, /* composite types */
    USER_ROW_ARRAY,
    USER_RANGE,
    USER_RANGE_ARRAY,
    USER_MULTIRANGE,
    USER_MULTIRANGE_ARRAY,
    USER_COLLATION, /* no type: only its oid is made like theirs */
    USER_SEARCH_CONFIG = 12, /* Like collations. They are even, because an odd kind is an array. */
    USER_SEARCH_DICTIONARY = 14,
    USER_KINDS
};
#define USER_TYPE_ID_MAX ((1u << 26) - 1) /* but for USER_ROW and USER_ROW_ARRAY */
#define OBJECT_ID_MAX ((1u << 30) - 1)    /* higher numbers are the oids of types */
static inline type_oid type_user(enum user_kind kind, uint32_t id)
{
    if (id > USER_TYPE_ID_MAX) {
        return 1u << 31 | id >> 26 << 27 | ((uint32_t)kind & 1) << 26 | (id & USER_TYPE_ID_MAX);
    }
    return 1u << 30 | (uint32_t)kind << 26 | id;
}
static inline bool type_is_user(type_oid oid)
{
    return oid > OBJECT_ID_MAX && oid >> 27 != 16; /* A short id has only the first form. */
}
static inline enum user_kind type_user_kind(type_oid oid)
{
    return (enum user_kind)(oid >> 31 != 0 ? USER_ROW + (oid >> 26 & 1) : oid >> 26 & 15);
}
static inline bool type_is_row(type_oid oid)
{
    return type_is_user(oid) && type_user_kind(oid) == USER_ROW;
}
/* With fields: of a composite type, or of none (ROW(1, 2)). */
static inline bool type_is_record(type_oid oid)
{
    return oid == TYPE_RECORD || type_is_row(oid);
}
static inline uint32_t type_user_id(type_oid oid)
{
    return (oid >> 31 != 0 ? (oid >> 27 & 15) << 26 : 0) | (oid & USER_TYPE_ID_MAX);
}

struct type_info {
    type_oid oid;
    type_oid array_oid;   /* of an element type; 0 = none */
    type_oid element;     /* of an array type; else 0 */
    const char *name;     /* pg_type.typname */
    const char *sql_name; /* what format_type() says: "integer", "character varying" */
    char category;
    bool is_preferred; /* within its category */
    int16_t len;       /* pg_type.typlen: -1 = variable */
    bool is_inline;    /* datum holds it in i or f; else in p/len */
    bool is_collatable;
    char align;
    enum value_class value;
    const struct type_ops *ops; /* text and binary forms: private to sql/ */
};

/*
 * What text forms depend on besides the type: settings of the session, and the time. Zeroed, as
 * NULL: PostgreSQL's defaults in UTC. That is also what shards have, so an expression that depends
 * on it goes to them only where the session has the same (expr_reads()).
 */
enum date_style { DATE_STYLE_ISO, DATE_STYLE_SQL, DATE_STYLE_POSTGRES, DATE_STYLE_GERMAN };
enum date_order { DATE_ORDER_MDY, DATE_ORDER_DMY, DATE_ORDER_YMD };
enum interval_style {
    INTERVAL_STYLE_POSTGRES,
    INTERVAL_STYLE_VERBOSE,
    INTERVAL_STYLE_SQL,
    INTERVAL_STYLE_ISO,
};

struct type_field {
    type_oid type;
    int32_t typmod;
    bool is_dropped; /* its ordinal is not used again */
    const char *name;
    type_oid domain; /* as declared, over `type`; or 0 */
};

/* regclass and its kin are numbers, and so are labels; who has a catalog knows their names. Of
 * regtype: those of users' types. */
struct type_names {
    bool (*put)(void *ctx, type_oid type, int64_t id, struct buf *out); /* false: it has none */
    struct status *(*find)(void *ctx, type_oid type, struct slice name, int64_t *out_id);
    /* The labels' numbers of an enum in their order, in the arena; returns how many. */
    int (*labels)(void *ctx, type_oid type, struct arena *a, const int64_t **out);
    /* The fields of a composite type by their ordinals; -1: there is no such type. */
    int (*fields)(void *ctx, type_oid type, struct arena *a, const struct type_field **out);
    /* 23502 or 23514 if the field's domain refuses the value. Without one: 55P04 for a new label. */
    struct status *(*judge)(void *ctx, const struct type_field *field, const struct datum *value);
    /* Appends the recipe of a user's text search object (sql/search_recipe.h), if there is one.
     * The oid 0 means default_text_search_config. May be NULL. */
    struct status *(*search_recipe)(void *ctx, uint32_t oid, struct buf *out);
};

struct type_io {
    const struct type_names *names; /* NULL: numbers only */
    void *names_ctx;
    const struct zone *zone; /* NULL: UTC */
    const struct zone_set *zones; /* in which names are looked up; NULL: the node's newest */
    int64_t now_us;          /* 'now', 'today' ...: since 2000-01-01; 0: those words are 0A000 */
    bool *reads_now;         /* is set when one of them is read; or NULL */
    uint8_t date_style, date_order, interval_style;
    uint8_t float_cut; /* 1 - extra_float_digits; 0: as many digits as it takes */
    bool is_bytea_escaped;
    bool is_xml_document; /* xmloption */
    bool quotes_all;   /* quote_all_identifiers */
    const struct search_settings *search; /* NULL: the defaults */
    struct sql_random *random;            /* the session's generator (sql/random.h); or NULL */
    /* Tells the client, with names_ctx, and frees it; or NULL. */
    void (*notice)(void *ctx, struct status *st);
};

/* Whether two sessions read and write all values alike: a number that tells their settings apart.
 */
uint64_t type_io_key(const struct type_io *io);

/* Element type of an array type, and array type of an element type; 0: none. Right for users' types,
 * where type_find() only tells that there is one. */
type_oid type_element(type_oid type);
type_oid type_array(type_oid type);
/* The type whose operators and operator classes it borrows: text for varchar, inet for cidr. Else
 * itself. */
type_oid type_compared_as(type_oid type);
/* False of xml and the geometric types, and of arrays of them: they cannot be sorted, grouped or
 * keys, and what = and < they have are not those of type_compare(). */
bool type_has_order(type_oid type);
static inline bool type_is_integer(type_oid type)
{
    return type == TYPE_INT2 || type == TYPE_INT4 || type == TYPE_INT8;
}
/* What stands between values of it in the text of an array. */
static inline char type_delimiter(type_oid type)
{
    if (type >= TYPE_GEOMETRY && type <= TYPE_GEOGRAPHY_ARRAY) {
        return ':';
    }
    return type == TYPE_BOX || type == TYPE_BOX_ARRAY ? ';' : ',';
}

/* Of a range or a multirange; the other two lead from a subtype. 0: there is none. */
type_oid range_subtype(type_oid type);
type_oid range_of(type_oid subtype);
type_oid multirange_of(type_oid subtype);
/* The operator && for two ranges of one type. */
struct status *range_overlap(struct arena *a, struct datum x, struct datum y,
                             bool *out) STATUS_MUST_CHECK;
/* The range type and the multirange type of either. 0: it is neither. */
type_oid range_single(type_oid type);
type_oid range_multi(type_oid type);
/* A user's range type tells its subtype by its id: id % RANGE_CODES is this code (-1: there can be
 * no range of it). Its multirange has the id RANGE_CODES above. */
enum { RANGE_CODES = 128 };
int range_subtype_code(type_oid subtype);

/* NULL: no such type. Array oids are known too (elements: text, int2, int4, int8, oid, name, bool,
 * float8, numeric, "char", regtype ...): a datum of an array is p/len, layout in array.h. */
const struct type_info *type_find(type_oid oid);
/* "integer", "int", "int4", "character varying", "serial" is not a type. Lower case. */
const struct type_info *type_find_name(struct slice name);
/* As people write it, with quotes, modifiers, brackets: '"pg_catalog"."int4"', 'VARCHAR(20)[]'. */
const struct type_info *type_parse_name(struct slice text);
/* All of them, for pg_type; returns how many. */
size_t type_all(const struct type_info **out, size_t max);
/* "character varying(20)", "numeric(10,2)" ... */
const char *type_format(struct arena *a, type_oid oid, int32_t typmod);
/* The same for users' types too: "mood", "s.mood[]". */
const char *type_shown(struct arena *a, const struct type_io *io, type_oid oid, int32_t typmod);
/* typmod of "varchar(20)" etc. from its modifiers: PostgreSQL's encodings. -1 = none. */
struct status *type_typmod(type_oid oid, const int32_t *mods, int count,
                           int32_t *out_typmod) STATUS_MUST_CHECK;

/* Text form to datum. typmod is applied as by an assignment cast (22001 when too long, numeric
 * rounded). Bad input: 22P02, 22007, 22003 ... with PostgreSQL's message. */
struct status *type_input(struct arena *a, const struct type_io *io, type_oid oid, int32_t typmod,
                          struct slice text, struct datum *out) STATUS_MUST_CHECK;
/* Appends the text form. Not for NULL. */
void type_output(const struct type_io *io, type_oid oid, const struct datum *d, struct buf *out);
/* Which of it a type's text form depends on, by bits: a cast that does is not immutable. */
enum { IO_SLOW = 128 }; /* of a function: it may wait, which a shard's scan cannot */
enum { IO_STYLE = 1, IO_NOW = 2, IO_NAMES = 4 };
/* Names of text search objects. Shards lack them, but earlier releases took such casts as immutable. */
enum { IO_SEARCH_NAMES = 8 };
int type_input_reads(type_oid oid);
int type_output_reads(type_oid oid);
/* Binary wire forms. */
struct status *type_recv(struct arena *a, const struct type_io *io, type_oid oid, int32_t typmod,
                         struct slice bytes, struct datum *out) STATUS_MUST_CHECK;
void type_send(const struct type_io *io, type_oid oid, const struct datum *d, struct buf *out);

/* 22021 unless the bytes are UTF-8 without zero bytes: for text from a client that no type_input()
 * reads. */
struct status *type_check_text(struct slice text) STATUS_MUST_CHECK;
/* How many bytes come before the first that type_check_text() refuses. */
size_t type_text_prefix(struct slice text);

/* Total order of non-NULL datums of one type, as of btree's default operator class, text in C
 * collation (bytewise). bpchar ignores trailing blanks. */
int type_compare(type_oid oid, const struct datum *a, const struct datum *b);
/* Equal datums hash equal. */
uint64_t type_hash(type_oid oid, const struct datum *d);

#endif
