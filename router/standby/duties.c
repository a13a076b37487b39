/* See duties.h. */
#include "duties.h"

#include "archive/jobs.h"
#include "base/disk/secrets.h"
#include "base/log.h"
#include "base/turn.h"
#include "metadata/slots.h"

/* Clears what refers to this site's jobs, hold and rescues. Without `last`, the next backup is a full one. */
static void prepare_handover(struct arena *a, Sherd__V1__ArchiveDesc *x)
{
    x->is_inherited = true;
    x->job = x->full_job = x->last_to = 0;
    x->chain_length = 0;
    x->tried_ms = x->full_tried_ms = x->rescued_ms = 0;
    x->last = x->error = x->full_error = arena_strdup(a, "");
}

Sherd__V1__PrimaryDuties *duties_own(struct router *r, struct arena *a)
{
    Sherd__V1__PrimaryDuties *own = ARENA_NEW(a, Sherd__V1__PrimaryDuties);
    sherd__v1__primary_duties__init(own);
    struct records archives = archives_list(r, a);
    own->archives = ARENA_ARRAY(a, Sherd__V1__ArchiveDesc *, archives.n + 1);
    for (int i = 0; i < archives.n; i++) {
        Sherd__V1__ArchiveDesc *x = archives.v[i];
        if (x->end != 0) { /* Otherwise CREATE ARCHIVE has not succeeded yet. */
            prepare_handover(a, x);
            own->archives[own->n_archives++] = x;
        }
    }
    struct slice why;
    if (meta_get(r->meta, slice_str(META_KEY_ARCHIVE_EXPECTED), &why, NULL)) {
        own->archive_expected = arena_strndup(a, why.data, why.len);
    }
    struct records slots = records_list(r, a, META_PREFIX_SLOT, &sherd__v1__slot_desc__descriptor);
    own->slots = ARENA_ARRAY(a, char *, slots.n + 1);
    for (int i = 0; i < slots.n; i++) {
        own->slots[own->n_slots++] = ((Sherd__V1__SlotDesc *)slots.v[i])->name;
    }
    return own;
}

struct key_listing {
    const char *path;
    Sherd__V1__PrimaryDuties *duties;
};

/* A file that cannot be read is a health condition of this node, and must not stop the standby. */
static void list_keys(void *arg)
{
    const struct key_listing *x = arg;
    struct secret_keys keys;
    if (!status_consume(secret_keys_read(x->path, &keys))) {
        for (int i = 0; i < keys.n; i++) {
            x->duties->backup_key_ids[x->duties->n_backup_key_ids++] = keys.v[i].id;
        }
    }
    explicit_bzero(&keys, sizeof(keys));
}

void duties_add_keys(struct fiber *f, struct router *r, struct arena *a,
                     Sherd__V1__PrimaryDuties *duties)
{
    if (duties->n_archives > 0 && r->config->backup.key_file != NULL) {
        duties->backup_key_ids = ARENA_ARRAY(a, uint64_t, SECRET_KEYS_MAX);
        turn_on_thread(f, list_keys, &(struct key_listing){r->config->backup.key_file, duties});
    }
}

const char *duties_slot_names(struct arena *a, const Sherd__V1__PrimaryDuties *duties)
{
    SCOPED_BUF(names);
    for (size_t i = 0; i < duties->n_slots; i++) {
        buf_printf(&names, "%s%s", i > 0 ? ", " : "", duties->slots[i]);
    }
    return names.len > 0 ? arena_strndup(a, names.data, names.len) : "";
}

struct status *duties_store(struct fiber *f, const struct site_run *run,
                            const Sherd__V1__PrimaryDuties *duties)
{
    struct meta_client *meta = run->router->meta;
    SCOPED_CHANGE(d, f, run->router);
    struct slice value = pb_pack_in(duties, d.a);
    struct slice old;
    if (meta_get(meta, slice_str(META_KEY_DUTIES), &old, NULL) ? slice_eq(old, value)
                                                               : value.len == 0) {
        return NULL;
    }
    TRY(run_own(&d, run, NULL));
    ddl_put_bytes(&d, slice_str(META_KEY_DUTIES), value);
    return ddl_commit(&d);
}

struct status *duties_read(struct ddl *d, Sherd__V1__PrimaryDuties **out)
{
    return record_read(d, slice_str(META_KEY_DUTIES), &sherd__v1__primary_duties__descriptor,
                       (void *)out);
}

struct status *duties_take_over(struct ddl *d)
{
    Sherd__V1__PrimaryDuties *duties = NULL;
    TRY(duties_read(d, &duties));
    for (size_t i = 0; duties != NULL && i < duties->n_archives; i++) {
        ddl_put(d, archive_key(d, duties->archives[i]->name), duties->archives[i]);
    }
    if (duties != NULL && duties->archive_expected[0] != '\0') {
        archive_expect(d, duties->archive_expected);
    } else {
        ddl_delete(d, slice_str(META_KEY_ARCHIVE_EXPECTED));
    }
    ddl_delete(d, slice_str(META_KEY_DUTIES));
    return NULL;
}

struct status *duties_leave(struct ddl *d)
{
    Sherd__V1__PrimaryDuties *duties = NULL;
    TRY(duties_read(d, &duties));
    if (duties != NULL && duties->n_archives > 0) {
        duties->archive_expected = arena_printf(
            d->a, "archive \"%s\" has stayed with the other site", duties->archives[0]->name);
        duties->n_archives = 0;
        ddl_put(d, slice_str(META_KEY_DUTIES), duties);
    }
    return NULL;
}

static struct status *back_up(struct fiber *f, struct router *r, const char *name)
{
    SCOPED_CHANGE(d, f, r);
    Sherd__V1__ArchiveDesc *x = NULL;
    TRY(archive_read(&d, name, &x));
    if (x->job == 0 && !x->is_paused && x->last[0] != '\0') {
        TRY(backup_begin(&d, x, false, NULL));
    }
    return job_await_end(&d, x->job);
}

void duties_back_up(struct fiber *f, struct router *r)
{
    SCOPED_ARENA(a);
    struct records archives = archives_list(r, a);
    for (int i = 0; i < archives.n; i++) {
        const char *name = ((Sherd__V1__ArchiveDesc *)archives.v[i])->name;
        struct status *st = back_up(f, r, name);
        if (!status_is(st, STATUS_CONFLICT)) { /* which says that the job has ended */
            LOGW("standby", "archive \"%s\" is not up to date: %s", name, st->message);
        }
        status_free(st);
    }
}
