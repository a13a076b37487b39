/*
 * The file `<data_dir>/keys`:
 *
 *   "SHERDKEY" | format u32 = 1 | id of the operator's key u64 | salt 16 |
 *   (id u64 | data key 32) ..., the newest last | tag 16 | XXH3 of all before it u64
 *
 * The data keys and the tag are those of AES-256-GCM under HMAC-SHA256(operator's key, salt). The tag
 * also covers the head. The checksum tells a damaged file from a wrong key.
 */
#include "keyring.h"

#include "base/buggify.h"
#include "base/check.h"
#include "base/disk/encryption.h"
#include "base/disk/small_file.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "fs.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <xxhash.h>

#define MAGIC "SHERDKEY"
enum { FORMAT = 1, AT_FORMAT = 8, AT_KEY = 12, AT_SALT = 20, HEAD = AT_SALT + CIPHER_SALT_BYTES };
enum { ENTRY = 8 + SECRET_KEY_BYTES, CHECKSUM = 8, TAIL = CIPHER_TAG_BYTES + CHECKSUM };

/* Data keys are only added, so a longer file is a later one. */
static uint64_t generation_of(struct slice file)
{
    bool is_valid =
        file.len >= HEAD + ENTRY + TAIL &&
        get_u64(file.data + file.len - CHECKSUM) == XXH3_64bits(file.data, file.len - CHECKSUM);
    return is_valid ? file.len : 0;
}

static struct {
    char *dir, *key_file;
    struct small_file file;
    _Atomic uint64_t operator_id, newest_id;
    pthread_mutex_t mutex; /* guards the entries against the one thread that changes them */
    struct buf entries;    /* as in the file */
} ring = {.file = {.name = "keys", .generation_of = generation_of},
          .mutex = PTHREAD_MUTEX_INITIALIZER};

static struct status *file_error(const char *what, const char *path)
{
    return status_new(IO, "could not %s \"%s\": %s", what, path, strerror(errno));
}

static void forget(struct buf *b)
{
    if (b->len > 0) {
        explicit_bzero(b->data, b->len);
    }
    buf_deinit(b);
}

static void forget_keys(struct secret_keys *keys)
{
    explicit_bzero(keys, sizeof(*keys));
}

static struct status *read_key_file(struct secret_keys *out)
{
    return status_wrap(secret_keys_read(ring.key_file, out), "storage.key_file");
}

static void add_entries(struct slice entries, uint64_t operator_id)
{
    pthread_mutex_lock(&ring.mutex);
    buf_put_slice(&ring.entries, entries);
    pthread_mutex_unlock(&ring.mutex);
    ring.newest_id = get_u64(entries.data + entries.len - ENTRY);
    ring.operator_id = operator_id;
}

/* ---- reading ---- */

static struct status *damaged(const char *path)
{
    return status_hint(status_new(CORRUPT, "\"%s\" is damaged", path),
                       "Restore the file from a copy, or move the directory aside and start the "
                       "server once with --rejoin.");
}

static struct status *no_such_key(uint64_t id, const struct secret_keys *keys)
{
    struct status *st =
        keys->n == 0
            ? status_new(DENIED,
                         "data directory \"%s\" is encrypted, and storage.key_file is not set",
                         ring.dir)
            : status_new(DENIED,
                         "data directory \"%s\" is encrypted with a key that is not in \"%s\"",
                         ring.dir, ring.key_file);
    return status_hint(st,
                       "storage.key_file must name a file that contains the key with the id "
                       "%016" PRIx64 ". During a rotation, keep the old key below the new one.",
                       id);
}

static struct status *unseal(const char *path, struct buf *file, const struct secret_keys *keys)
{
    if (generation_of(buf_slice(file)) == 0) {
        return damaged(path);
    }
    if (get_u32(file->data + AT_FORMAT) != FORMAT) {
        return status_hint(status_new(INVALID, "\"%s\" has an unknown format", path),
                           "Start the newer version of sherd that wrote it.");
    }
    uint64_t id = get_u64(file->data + AT_KEY);
    const struct secret_key *key = secret_keys_find(keys, id);
    if (key == NULL) {
        return no_such_key(id, keys);
    }
    struct cipher_key derived;
    size_t len = file->len - HEAD - TAIL;
    cipher_derive(key, file->data + AT_SALT, &derived);
    bool is_good = cipher_unseal(&derived, slice_make(file->data, HEAD), file->data + HEAD, len);
    explicit_bzero(&derived, sizeof(derived));
    if (!is_good || len % ENTRY != 0) {
        return damaged(path);
    }
    add_entries(slice_make(file->data + HEAD, len), id);
    return NULL;
}

struct status *keyring_open(const char *data_dir, const char *key_file)
{
    SCOPED_ARENA(a);
    struct secret_keys keys SCOPED(forget_keys) = {0};
    struct buf file SCOPED(forget) = {0};
    ASSERT(ring.dir == NULL);
    ring.dir = mem_strdup(data_dir);
    if (key_file != NULL) {
        ring.key_file = mem_strdup(key_file);
        TRY(read_key_file(&keys));
    }
    const char *path = arena_printf(a, "%s/keys", data_dir);
    bool exists = false;
    TRY(small_file_open(&ring.file, data_dir, &file, &exists));
    if (!exists) {
        return NULL;
    }
    TRY(unseal(path, &file, &keys));
    /* Crash rule 1: the last process may have ended between the rename and the sync. */
    return bug_on(BUG_KEYS_NO_SYNC_AT_START) || fs_sync_dir(data_dir)
               ? NULL
               : file_error("sync", data_dir);
}

void keyring_close(void)
{
    forget(&ring.entries);
    small_file_close(&ring.file);
    mem_free(ring.dir);
    mem_free(ring.key_file);
    ring.dir = ring.key_file = NULL;
    ring.operator_id = ring.newest_id = 0;
}

/* ---- writing ---- */

static void seal(const struct secret_key *key, struct slice new_entry, struct buf *out)
{
    struct cipher_key derived;
    size_t len = ring.entries.len + new_entry.len;
    buf_reserve(out, HEAD + len + TAIL); /* Growing would leave copies of the keys behind. */
    buf_put(out, MAGIC, AT_FORMAT);
    buf_put_u32(out, FORMAT);
    buf_put_u64(out, key->id);
    cipher_random(buf_extend(out, CIPHER_SALT_BYTES), CIPHER_SALT_BYTES);
    buf_put_slice(out, buf_slice(&ring.entries));
    buf_put_slice(out, new_entry);
    buf_extend(out, CIPHER_TAG_BYTES);
    cipher_derive(key, out->data + AT_SALT, &derived);
    cipher_seal(&derived, slice_make(out->data, HEAD), out->data + HEAD, len);
    explicit_bzero(&derived, sizeof(derived));
    buf_put_u64(out, XXH3_64bits(out->data, out->len));
}

struct status *keyring_rotate(void)
{
    struct secret_keys keys SCOPED(forget_keys) = {0};
    struct buf entry SCOPED(forget) = {0};
    SCOPED_BUF(file);
    TRY(read_key_file(&keys));
    if (keys.v[0].id == ring.operator_id) {
        return NULL;
    }
    cipher_random(buf_extend(&entry, ENTRY), ENTRY);
    entry.data[0] |= 1; /* The id 0 means none. */
    seal(&keys.v[0], buf_slice(&entry), &file);
    TRY(small_file_write(&ring.file, buf_slice(&file)));
    add_entries(buf_slice(&entry), keys.v[0].id);
    return NULL;
}

struct status *encryption_scrub_keys(bool begins_mirror)
{
    return small_file_scrub(&ring.file, begins_mirror);
}

/* ---- using ---- */

bool keyring_is_wanted(void)
{
    return ring.key_file != NULL;
}

uint64_t keyring_newest(void)
{
    return ring.newest_id;
}

uint64_t encryption_key_id(void)
{
    return ring.operator_id;
}

bool keyring_derive(uint64_t data_key_id, const uint8_t *salt, struct cipher_key *out)
{
    struct secret_key key = {0};
    pthread_mutex_lock(&ring.mutex);
    for (size_t at = 0; at < ring.entries.len; at += ENTRY) {
        if (get_u64(ring.entries.data + at) == data_key_id) {
            key.id = data_key_id;
            memcpy(key.secret, ring.entries.data + at + 8, sizeof(key.secret));
        }
    }
    pthread_mutex_unlock(&ring.mutex);
    if (key.id == 0) {
        return false;
    }
    cipher_derive(&key, salt, out);
    explicit_bzero(&key, sizeof(key));
    return true;
}
