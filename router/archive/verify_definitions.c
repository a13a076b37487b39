/* See verify_definitions.h. */
#include "verify_definitions.h"

#include "base/turn.h"
#include "ddl/rows.h"

#include <stdlib.h>

static int latest_first(const void *x, const void *y)
{
    uint64_t a = (*(const Sherd__V1__ArchiveEntry *const *)x)->until;
    uint64_t b = (*(const Sherd__V1__ArchiveEntry *const *)y)->until;
    return (a < b) - (a > b);
}

/* A key's value at a moment is the one that was the first to be replaced after it. */
static struct status *load_catalog(struct ddl *d, const Sherd__V1__ArchiveManifest *m)
{
    const Sherd__V1__ArchiveEntry **entries =
        ARENA_ARRAY(d->a, const Sherd__V1__ArchiveEntry *, m->n_catalog + 1);
    for (size_t i = 0; i < m->n_catalog; i++) {
        entries[i] = m->catalog[i];
    }
    qsort((void *)entries, m->n_catalog, sizeof(const Sherd__V1__ArchiveEntry *), latest_first);
    for (size_t i = 0; i < m->n_catalog && entries[i]->until > m->to; i++) {
        SCOPED_ARENA(scratch);
        struct object checked;
        struct slice key = pb_slice(entries[i]->key);
        TRY(object_read(scratch, entries[i], &checked));
        if (entries[i]->is_absent) {
            catalog_overlay_delete(d->catalog, key);
        } else {
            catalog_overlay_put(d->catalog, key, checked.bytes);
        }
        TRY(turn_share(d->f));
    }
    return NULL;
}

/* A restore leaves out the indexes that were still being built, or that call a temporary function. */
static struct status *prepare_indexes(struct ddl *d, const struct objects *all,
                                      Sherd__V1__TableDesc *t)
{
    SCOPED_ARENA(a);
    struct index_rows *keys = NULL;
    size_t n = 0;
    for (size_t i = 0; i < t->n_indexes; i++) {
        t->indexes[n] = t->indexes[i];
        n += t->indexes[i]->state == SHERD__V1__INDEX_STATE__INDEX_PUBLIC &&
             !index_lacks_routine(all, t, t->indexes[i]);
    }
    t->n_indexes = n;
    return index_rows_make(d, a, t, &keys);
}

static struct status *check_tables(struct ddl *d, const Sherd__V1__ArchiveManifest *m)
{
    struct objects all;
    TRY(objects_at(d->f, d->a, m, m->to, &all));
    TRY(load_catalog(d, m));
    for (const struct object *o = all.v; o < all.v + all.n; o++) {
        bool has_rows = o->kind == KIND_TABLE && table_stores_rows(o->table);
        struct status *st = has_rows ? prepare_indexes(d, &all, o->table) : NULL;
        if (st == NULL) {
            continue;
        }
        if (status_is(st, STATUS_CANCELLED) || status_is(st, STATUS_TIMEOUT) ||
            status_is(st, STATUS_LIMIT)) {
            return st;
        }
        struct status *refusal =
            status_sql(INVALID, "55000", "table \"%s\" of backup \"%s\" cannot be restored: %s",
                       o->name, manifest_name(d->a, m), st->message);
        status_free(st);
        return refusal;
    }
    return NULL;
}

static struct status *check_backup(struct fiber *f, struct router *r, struct place *p,
                                   const char *name)
{
    SCOPED_ARENA(a);
    Sherd__V1__ArchiveManifest *m = NULL;
    struct status *st = manifest_get(f, p, name, a, &m);
    if (status_is(st, STATUS_NOT_FOUND)) { /* It has expired since its rows were read. */
        status_free(st);
        return NULL;
    }
    TRY(st);
    struct ddl d = {.f = f, .router = r, .a = a, .catalog = catalog_overlay(NULL)};
    st = check_tables(&d, m);
    catalog_unref(d.catalog);
    return st;
}

struct status *verify_definitions(struct fiber *f, struct router *r, struct place *p,
                                  bool only_newest)
{
    SCOPED_ARENA(a);
    struct backups l;
    TRY(backups_list(f, p, a, &l));
    for (int i = only_newest && l.n > 0 ? l.n - 1 : 0; i < l.n; i++) {
        if (i + 1 == l.n || l.v[i + 1].chain != l.v[i].chain) {
            TRY(check_backup(f, r, p, l.v[i].name));
        }
    }
    return NULL;
}
