/*
 * The collations that there are: those that sort by bytes, one for each of ICU's locales
 * ("de-AT-x-icu"), the C library's names of these ("de_AT.utf8"), which ICU serves too, and those
 * that users make.
 *
 * Columns keep the oid, and ICU's list differs between nodes and years. So the oid of a locale is
 * no place in that list; it spells the name:
 *
 *   2^29 + (language * REGIONS + region) * FORMS + form
 */
#include "collation.h"

#include "name_uses.h"
#include "names.h"
#include "router/router.h"
#include "sql/collator.h"

#include <ctype.h>
#include <stdio.h>
#include <strings.h>

#define COUNT(array) (sizeof(array) / sizeof(*(array)))

enum {
    LOCALE_OID_FIRST = 1 << 29,
    LETTERS = 27, /* with none */
    REGIONS = LETTERS * LETTERS,
    FORMS = 32,
    NAME_SIZE = 64,
};

/* Places in these two are stored. */
enum { FORM_LIBC, FORM_LIBC_UTF8, FORM_ICU, FORM_SCRIPTS };
static const char *const scripts[] = {"Adlm", "Arab", "Beng", "Cyrl", "Deva", "Guru",
                                      "Hans", "Hant", "Latn", "Olck", "Tfng", "Vaii"};
static const char *const wide_regions[] = {"", "001", "150", "419"};

static const struct collation standard[] = {
    {COLLATION_DEFAULT, "default", NULL, "C.UTF-8", "C.UTF-8", NULL},
    {COLLATION_C, "C", NULL, "C", "C", NULL},
    {COLLATION_POSIX, "POSIX", NULL, "POSIX", "POSIX", NULL},
    {COLLATION_UCS_BASIC, "ucs_basic", NULL, "C", "C", NULL},
    {COLLATION_C_UTF8, "C.utf8", NULL, "C.utf8", "C.utf8", NULL},
    {COLLATION_PG_C_UTF8, "pg_c_utf8", NULL, "C.UTF-8", "C.UTF-8", NULL},
    {COLLATION_UNICODE, "unicode", NULL, "C", "C", "und"}};

/* ---- locales and their oids ---- */

static uint32_t letters_number(const char *p, size_t n)
{
    return n == 0 ? 0 : (uint32_t)(*p & 31) + LETTERS * letters_number(p + 1, n - 1);
}

static void put_letters(struct buf *out, uint32_t number, char first)
{
    for (; number != 0; number /= LETTERS) {
        buf_put_u8(out, (uint8_t)((uint32_t)first + number % LETTERS - 1));
    }
}

/* Of a locale in ICU's list; 0: it has no name of that form. */
static uint32_t locale_oid(const char *locale, uint32_t form)
{
    size_t len = strcspn(locale, "_");
    const char *rest = locale + len + (locale[len] != '\0');
    for (uint32_t i = 0; i < COUNT(scripts); i++) {
        if (strncmp(rest, scripts[i], 4) == 0) {
            form = form == FORM_ICU ? FORM_SCRIPTS + i : form;
            rest += 4 + (rest[4] != '\0');
        }
    }
    uint32_t region = strlen(rest) == 2 ? letters_number(rest, 2) : REGIONS;
    for (uint32_t i = 0; i < COUNT(wide_regions) && form >= FORM_ICU; i++) {
        region = strcmp(rest, wide_regions[i]) == 0 ? i : region;
    }
    return len > 3 || region >= REGIONS
               ? 0
               : LOCALE_OID_FIRST + (letters_number(locale, len) * REGIONS + region) * FORMS + form;
}

static void put_locale_name(struct buf *out, uint32_t oid)
{
    uint32_t n = oid - LOCALE_OID_FIRST, form = n % FORMS, region = n / FORMS % REGIONS;
    put_letters(out, n / FORMS / REGIONS, 'a');
    if (form >= FORM_SCRIPTS && form - FORM_SCRIPTS < COUNT(scripts)) {
        buf_printf(out, "-%s", scripts[form - FORM_SCRIPTS]);
    }
    if (region >= COUNT(wide_regions)) {
        buf_put_u8(out, form < FORM_ICU ? '_' : '-');
        put_letters(out, region, 'A');
    } else if (region != 0) {
        buf_printf(out, "-%s", wide_regions[region]);
    }
    buf_put_cstr(out, form == FORM_LIBC ? "" : form == FORM_LIBC_UTF8 ? ".utf8" : "-x-icu");
}

static const char *locale_at(int index)
{
    return index == 0 ? "und" : collator_locale_at(index - 1);
}

static uint32_t locale_named(const char *name)
{
    struct buf b = {0};
    uint32_t found = 0;
    for (int i = 0; found == 0 && locale_at(i) != NULL; i++) {
        for (uint32_t form = 0; form <= FORM_ICU && strncmp(locale_at(i), name, 2) == 0; form++) {
            uint32_t oid = locale_oid(locale_at(i), form);
            if (oid != 0) {
                buf_clear(&b);
                put_locale_name(&b, oid);
                found = strcmp((const char *)b.data, name) == 0 ? oid : found;
            }
        }
    }
    buf_deinit(&b);
    return found;
}

/* 0: none. ".UTF-8" is another way to write ".utf8". */
static uint32_t built_in_named(const char *name)
{
    char spelled[NAME_SIZE];
    const char *dot = strchr(name, '.');
    if (dot != NULL && (strcasecmp(dot, ".UTF-8") == 0 || strcasecmp(dot, ".utf8") == 0)) {
        snprintf(spelled, sizeof(spelled), "%.*s.utf8", (int)(dot - name), name);
        name = spelled;
    }
    for (size_t i = 0; i < COUNT(standard); i++) {
        if (strcmp(standard[i].name, name) == 0) {
            return standard[i].oid;
        }
    }
    return locale_named(name);
}

int collations_built_in(struct arena *a, bool with_locales, uint32_t **out)
{
    int locales = 0, n = 0;
    while (with_locales && locale_at(locales) != NULL) {
        locales++;
    }
    uint32_t *oids = *out = ARENA_ARRAY(a, uint32_t, COUNT(standard) + 3 * (size_t)locales);
    for (size_t i = 0; i < COUNT(standard); i++) {
        oids[n++] = standard[i].oid;
    }
    for (int i = 0, first = n; i < locales; i++) { /* first: of the language */
        first = strchr(locale_at(i), '_') == NULL ? n : first;
        for (uint32_t form = 0; form <= FORM_ICU; form++) {
            oids[n] = locale_oid(locale_at(i), form);
            int k = first;
            while (oids[k] != oids[n]) { /* the C library's names have no script */
                k++;
            }
            n += k == n && oids[n] != 0;
        }
    }
    return n;
}

/* ---- by name and by oid ---- */

static uint32_t as_collation(const Sherd__V1__TypeDesc *t)
{
    return t != NULL && t->kind == SHERD__V1__TYPE_KIND__TYPE_KIND_COLLATION ? type_desc_oid(t) : 0;
}

static uint32_t visible_named(const struct plan_env *env, const char *name)
{
    uint32_t oid =
        type_token(name) != 0
            ? as_collation(catalog_type_by_id(env->catalog, type_user_id(type_token(name))))
            : built_in_named(name);
    /* A user's collation goes before one that earlier releases lacked. */
    for (int i = 0; (oid == 0 || collation_is_newer(oid)) && i < env->search_path_count; i++) {
        uint32_t own = as_collation(catalog_type(env->catalog, env->search_path[i], slice_str(name)));
        oid = own != 0 ? own : oid;
    }
    return oid;
}

struct status *collation_find(const struct plan_env *env, PgQuery__Node *const *names, size_t n,
                              uint32_t *out_oid)
{
    return collation_named(env, n > 1 ? node_string(names[n - 2]) : NULL, name_last(names, n), out_oid);
}

struct status *collation_named(const struct plan_env *env, const char *schema, const char *name,
                               uint32_t *out_oid)
{
    name_uses_object(env, schema, name);
    if (schema == NULL || strcmp(schema, "pg_catalog") == 0) {
        *out_oid = schema == NULL ? visible_named(env, name) : built_in_named(name);
    } else {
        const Sherd__V1__SchemaDesc *s = plan_env_find(env, slice_str(schema));
        if (s == NULL) {
            return status_sql(NOT_FOUND, "3F000", "schema \"%s\" does not exist", schema);
        }
        *out_oid = as_collation(catalog_type(env->catalog, s->id, slice_str(name)));
    }
    if (*out_oid == 0 && strcmp(name, "pg_unicode_fast") == 0 && env_postgres_version(env) >= 18 &&
        (schema == NULL || strcmp(schema, "pg_catalog") == 0)) {
        return status_hint(
            status_sql(NOT_FOUND, "0A000", "collation \"%s\" is not supported", name),
            "Use pg_c_utf8 for the same order, or \"unicode\" for full case mapping.");
    }
    return *out_oid != 0
               ? NULL
               : status_sql(NOT_FOUND, "42704",
                            "collation \"%s%s%s\" for encoding \"UTF8\" does not exist",
                            schema != NULL ? schema : "", schema != NULL ? "." : "", name);
}

static struct collation declared_as(struct collation c, const Sherd__V1__Locales *l)
{
    if (l != NULL) {
        c.lc_collate = l->lc_collate;
        c.lc_ctype = l->lc_ctype;
        c.icu_locale = l->icu_locale[0] != '\0' ? l->icu_locale : NULL;
    }
    return c;
}

struct collation collation_get(const struct plan_env *env, struct arena *a, uint32_t oid)
{
    struct collation c = {.oid = oid, .lc_collate = "C", .lc_ctype = "C"};
    if (oid == 0 || oid == COLLATION_DEFAULT) {
        const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(env->catalog, env->database_id);
        return declared_as(standard[0], db != NULL ? db->locales : NULL);
    }
    if (type_is_user(oid)) {
        c.made = catalog_type_by_id(env->catalog, type_user_id(oid));
        c.name = as_collation(c.made) == oid ? c.made->name : NULL;
        return c.name != NULL ? declared_as(c, c.made->locales) : c;
    }
    if (oid >= LOCALE_OID_FIRST) {
        struct buf b = {0};
        put_locale_name(&b, oid);
        c.name = c.lc_collate = c.lc_ctype = arena_strdup(a, (const char *)b.data);
        if (oid % FORMS >= FORM_ICU) {
            c.icu_locale = arena_strndup(a, b.data, b.len - sizeof("-x-icu"));
        }
        buf_deinit(&b);
    }
    for (size_t i = 0; i < COUNT(standard); i++) {
        c = standard[i].oid == oid ? standard[i] : c;
    }
    return c;
}

const char *collation_shown(const struct plan_env *env, struct arena *a, uint32_t oid)
{
    struct collation c = collation_get(env, a, oid);
    const char *name = quote_name_in(env, a, c.name != NULL ? c.name : "???");
    if (collation_is_newer(oid) && visible_named(env, c.name) != oid) {
        return arena_printf(a, "pg_catalog.%s", name);
    }
    return c.made == NULL || visible_named(env, c.made->name) == oid
               ? name
               : arena_printf(a, "%s.%s",
                              quote_name_in(env, a, schema_name(env->catalog, c.made->schema_id)), name);
}

/* ---- what they do ---- */

bool locale_is_known(const char *name)
{
    uint32_t oid = built_in_named(name);
    return oid >= LOCALE_OID_FIRST ? oid % FORMS < FORM_ICU
                                   : oid != 0 && isupper((unsigned char)*name);
}

/* ICU's locale for one of the C library's; NULL for C and POSIX. */
static const char *language_of(struct arena *a, const char *name)
{
    if (!islower((unsigned char)*name)) {
        return NULL;
    }
    char *locale = arena_strndup(a, name, strcspn(name, "."));
    char *gap = strchr(locale, '_');
    if (gap != NULL) {
        *gap = '-';
    }
    return locale;
}

const char *collation_order(struct arena *a, struct collation c)
{
    return c.icu_locale != NULL ? c.icu_locale : language_of(a, c.lc_collate);
}

const char *collation_equates_by(const struct catalog *c, type_oid type, uint32_t oid)
{
    oid &= ~EXPR_COLLATE_EXPLICIT;
    const Sherd__V1__TypeDesc *t =
        type_is_user(oid) && collator_orders(type) ? catalog_type_by_id(c, type_user_id(oid)) : NULL;
    return t != NULL && t->locales != NULL && locale_is_nondeterministic(t->locales->icu_locale)
               ? t->locales->icu_locale
               : NULL;
}

bool exclusion_ignores_collation(const struct catalog *c, const Sherd__V1__TableDesc *t,
                                 const Sherd__V1__IndexDesc *ix)
{
    for (size_t i = 0; i < ix->n_columns; i++) {
        const Sherd__V1__IndexColumn *key = ix->columns[i];
        const Sherd__V1__ColumnDesc *column = t->columns[key->ordinal];
        uint32_t collation = key->collation != 0 ? key->collation : column->collation;
        if (strcmp(key->exclude_op, "=") == 0 && key->locale[0] == '\0' &&
            collation_equates_by(c, column->type, collation) != NULL) {
            return true;
        }
    }
    return false;
}

const char *collation_case(struct arena *a, struct collation c)
{
    if (c.icu_locale != NULL) {
        return locale_name(c.icu_locale);
    }
    if (strcmp(c.lc_ctype, "C") == 0 || strcmp(c.lc_ctype, "POSIX") == 0) {
        return "C";
    }
    bool has_dotless_i = strncmp(c.lc_ctype, "tr_", 3) == 0 || strncmp(c.lc_ctype, "az_", 3) == 0;
    return has_dotless_i ? language_of(a, c.lc_ctype) : NULL;
}

uint32_t type_collation(type_oid type)
{
    const struct type_info *t = type_find(type);
    if (t == NULL || !t->is_collatable) {
        return 0;
    }
    return type == TYPE_NAME || type == TYPE_NAME_ARRAY ? COLLATION_C : COLLATION_DEFAULT;
}

struct status *collation_check_type(struct arena *a, type_oid type)
{
    return type_collation(type) != 0 || type == TYPE_UNKNOWN
               ? NULL
               : status_sql(INVALID, "42804", "collations are not supported by type %s",
                            type_format(a, type, -1));
}
