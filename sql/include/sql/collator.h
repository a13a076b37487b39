/*
 * Text in the order of a language. ICU stays behind this header.
 *
 * A locale is ICU's name of an order: "de", "en-US", "und-u-kn". Texts that it finds equal are in
 * order of their bytes, so equality and hashes never depend on it. The order may change with ICU's
 * version: only routers compute it, and what is stored in it says by which version.
 *
 * A locale that begins with "=" is that of a nondeterministic collation: "=und-u-ks-level2". Texts
 * that ICU finds equal are then equal, and have the same key.
 *
 * The locale of a row has one for each field, as its length, a colon and its text: "(2:de0:)". An empty
 * one means byte order. It begins with "=" if that of a field does. A plain locale applies to all fields.
 */
#ifndef SQL_COLLATOR_H
#define SQL_COLLATOR_H

#include "sql/expr.h"

enum { COLLATOR_LOCALE_MAX = 160 }; /* bytes, with the NUL */

#define COLLATOR_NONDETERMINISTIC '='

static inline bool locale_is_nondeterministic(const char *locale)
{
    return locale != NULL && locale[0] == COLLATOR_NONDETERMINISTIC;
}

/* As ICU and users know it. */
static inline const char *locale_name(const char *locale)
{
    return locale + locale_is_nondeterministic(locale);
}

/* A text with its key, which alone decides equality and order: u32 length of the key | key | text.
 * Such values exist only inside plans on routers. */
#define TYPE_COLLATED type_user(USER_COLLATION, 0)

static inline struct slice collated_key_of(const struct datum *d)
{
    return slice_make(d->p + 4, get_u32(d->p));
}

/* 22023 unless ICU has an order for it. The functions below take only locales that passed. */
struct status *collator_check(const char *locale) STATUS_MUST_CHECK;
/* "153.120"; valid until the next call of this header. */
const char *collator_version(const char *locale);
/* ICU's major version. Two of them can give other sort keys under the same collator_version(). */
uint32_t collator_icu_major(void);
/* Whether values of the type have an order by locale: texts and arrays of them. */
bool collator_orders(type_oid type);
/* The same for the types whose keys can be in byte order under any collation: citext, jsonb, rows, and
 * arrays of them. */
bool collator_orders_within(type_oid type);
/* Whether no comparison with this value depends on a locale, because it is a jsonb number or the like. */
bool collator_ignores(type_oid type, const struct datum *d);
/* Checks a locale that a function got for values of the type, and appends it with a NUL. */
struct status *collator_argument(type_oid type, const struct datum *locale,
                                 struct buf *out) STATUS_MUST_CHECK;
int collator_compare(const char *locale, type_oid type, const struct datum *x,
                     const struct datum *y);
/* Appends bytes that sort as the text or the array does but for ties. No key begins with another. */
void collator_put_key(const char *locale, type_oid type, const struct datum *d, struct buf *out);

/* The locales that ICU knows, from 0: "de_AT", "sr_Latn". NULL after the last. */
const char *collator_locale_at(int index);

/* Functions whose last argument is a locale. */
enum {
    FUNC_ID_COLLATED_ORDER = 12210, /* (x, y): -1, 0 or 1 */
    FUNC_ID_COLLATED_ORDER_EACH,    /* (x, array): the order of each element and x */
    FUNC_ID_COLLATED_LEAST,         /* (x, y) */
    FUNC_ID_COLLATED_GREATEST,
    FUNC_ID_COLLATED_MIN, /* aggregates */
    FUNC_ID_COLLATED_MAX,
    FUNC_ID_COLLATED_LOWER, /* of these the locale "C" changes ASCII letters only */
    FUNC_ID_COLLATED_UPPER,
    FUNC_ID_COLLATED_INITCAP,
    FUNC_ID_COLLATED_KEY = 12222, /* (x): collator_put_key() as bytea */
    FUNC_ID_COLLATED_KEY_EACH,    /* (array): an array of the keys of its elements */
    FUNC_ID_COLLATED_PACK,        /* (x): as TYPE_COLLATED */
    FUNC_ID_COLLATED_UNPACK,      /* the text again; it has no locale */
    FUNC_ID_COLLATED_SMALLER,     /* LEAST and GREATEST, but strict */
    FUNC_ID_COLLATED_LARGER,
    FUNC_ID_COLLATED_FOLD,       /* (text): Unicode's full case folding */
    FUNC_ID_COLLATED_LOWER_EACH, /* (array of text) */
};

static inline bool func_is_collated(const struct func_def *f)
{
    return (f->id >= FUNC_ID_COLLATED_ORDER && f->id <= FUNC_ID_COLLATED_INITCAP) ||
           (f->id >= FUNC_ID_COLLATED_KEY && f->id <= FUNC_ID_COLLATED_LOWER_EACH);
}

#endif
