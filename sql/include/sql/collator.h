/*
 * Text in the order of a language. ICU stays behind this header.
 *
 * A locale is ICU's name of an order: "de", "en-US", "und-u-kn". Texts that it finds equal are in
 * order of their bytes, so equality and hashes never depend on it. The order may change with ICU's
 * version: only routers compute it, and what is stored in it says by which version.
 */
#ifndef SQL_COLLATOR_H
#define SQL_COLLATOR_H

#include "sql/expr.h"

enum { COLLATOR_LOCALE_MAX = 160 }; /* bytes, with the NUL */

/* 22023 unless ICU has an order for it. The functions below take only locales that passed. */
struct status *collator_check(const char *locale) STATUS_MUST_CHECK;
/* "153.120"; valid until the next call of this header. */
const char *collator_version(const char *locale);
/* ICU's major version. Two of them can give other sort keys under the same collator_version(). */
uint32_t collator_icu_major(void);
/* Whether values of the type have an order by locale: texts and arrays of them. */
bool collator_orders(type_oid type);
int collator_compare(const char *locale, type_oid type, const struct datum *x,
                     const struct datum *y);
/* Appends bytes, ended by 00, that sort as the text does but for ties. */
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
};

static inline bool func_is_collated(const struct func_def *f)
{
    return f->id >= FUNC_ID_COLLATED_ORDER && f->id <= FUNC_ID_COLLATED_INITCAP;
}

#endif
