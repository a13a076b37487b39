/*
 * The keys of the configuration on which nodes must agree: docs/operating/equal-keys.md. A node reports
 * those that its roles use, with the values that are in force. An empty value means that there is none.
 */
#include "verdict_internal.h"

#include "base/check.h"
#include "base/config/outside.h"
#include "base/disk/encryption.h"
#include "base/tls/revocation.h"
#include "base/zone/set.h"
#include "node_encryption.h"
#include "sql/collator.h"
#include "sql/search.h"
#include "sql/spatial/index.h"
#include "sql/spatial/worker.h"

#include <openssl/evp.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

enum {
    KEYS_MAX = 14,
    ITERATIONS = 4096, /* as in the stored verifiers of passwords, which are no easier to reverse */
};

void shared_keys_take_password(struct shared_keys *k, const struct node *n, const char *password)
{
    k->password[0] = '\0';
    if (password == NULL) {
        return;
    }
    uint8_t salt[sizeof(uint64_t)];
    uint8_t hash[FINGERPRINT_BYTES];
    set_u64(salt, n->identity.cluster_id);
    int is_done = PKCS5_PBKDF2_HMAC(password, (int)strlen(password), salt, sizeof(salt), ITERATIONS,
                                    EVP_sha256(), sizeof(hash), hash);
    ASSERT(is_done == 1);
    (void)snprintf(k->password, sizeof(k->password), "%016" PRIx64, get_u64(hash));
}

struct reading {
    const char *path;
    struct secret_keys keys;
};

/* A file that cannot be read counts as one without keys. The backups that fail say why. */
static void read_keys(void *arg)
{
    struct reading *r = arg;
    if (status_consume(secret_keys_read(r->path, &r->keys))) {
        r->keys.n = 0;
    }
}

static struct worker *reader_of(struct shared_keys *k, const struct node *n)
{
    if (k->reader == NULL) {
        k->reader = worker_create(n->loop, "key-files");
    }
    return k->reader;
}

void shared_keys_read_file(struct fiber *f, struct shared_keys *k, const struct node *n)
{
    struct reading r = {.path = n->config->backup.key_file};
    if (r.path == NULL || !n->config->role_router) {
        return;
    }
    fiber_run_on(f, reader_of(k, n), read_keys, &r);
    for (int i = 0; i < r.keys.n; i++) {
        k->backup_key_ids[i] = r.keys.v[i].id;
    }
    k->backup_key_count = r.keys.n;
    explicit_bzero(&r.keys, sizeof(r.keys));
}

static void read_tzdata(void *out_version)
{
    zone_host_version(out_version);
}

void shared_keys_read_tzdata(struct fiber *f, struct shared_keys *k, const struct node *n)
{
    char version[ZONE_VERSION_MAX] = "";
    fiber_run_on(f, reader_of(k, n), read_tzdata, version);
    memcpy(k->host_tzdata, version, sizeof(version));
}

struct key_search {
    const char *path;
    uint64_t id;
    bool is_lost;
};

static void search_key(void *arg)
{
    struct key_search *s = arg;
    struct stat file;
    if (stat(s->path, &file) == 0 && S_ISFIFO(file.st_mode)) {
        return; /* Reading would wait for a writer. */
    }
    struct reading r = {.path = s->path};
    read_keys(&r);
    s->is_lost = secret_keys_find(&r.keys, s->id) == NULL;
    explicit_bzero(&r.keys, sizeof(r.keys));
}

void shared_keys_check_storage(struct fiber *f, struct shared_keys *k, const struct node *n)
{
    struct key_search s = {.path = n->config->key_file, .id = encryption_key_id()};
    if (s.path != NULL && s.id != 0) {
        fiber_run_on(f, reader_of(k, n), search_key, &s);
    }
    k->lost_storage_key_id = s.is_lost ? s.id : 0;
}

void shared_keys_judge(const struct shared_keys *k, const struct node *n, struct diagnosis *l)
{
    const char *zones = zone_set_version(NULL);
    if (zones[0] != '\0' && zone_version_is_newer(k->host_tzdata, zones)) {
        diagnosis_add(l, CONDITION_NEWER_TIME_ZONES,
                      "the host of node %" PRIu64 " has tzdata %s, and the cluster uses %s",
                      n->identity.node_id, k->host_tzdata, zones);
    }
    if (n->has_failed_reload || node_encryption_has_failed_rotation(n)) {
        return; /* The condition counts each node once. */
    }
    if (k->lost_storage_key_id != 0 && k->lost_storage_key_id == encryption_key_id()) {
        diagnosis_add(l, CONDITION_RELOAD_FAILED,
                      "node %" PRIu64 " could not start again: it cannot read its key %016" PRIx64
                      " from storage.key_file",
                      n->identity.node_id, k->lost_storage_key_id)
            ->remedy = arena_strdup(l->arena, "Do not stop the node. Put the key back, or write a "
                                              "new key into the file and send SIGHUP.");
    } else if (n->config->role_router && n->config->backup.key_file != NULL &&
               k->backup_key_count == 0) {
        diagnosis_add(l, CONDITION_RELOAD_FAILED,
                      "node %" PRIu64 " cannot read a key from backup.key_file",
                      n->identity.node_id)
            ->remedy = arena_strdup(l->arena, "Put the file back, readable only by the server's "
                                              "user. Backups and restores fail until then.");
    }
}

static Sherd__V1__SharedKey *add(Sherd__V1__NodeHealth *h, struct arena *a, const char *name,
                                 const char *value)
{
    ASSERT(h->n_keys < KEYS_MAX);
    Sherd__V1__SharedKey *x = h->keys[h->n_keys++] = ARENA_NEW(a, Sherd__V1__SharedKey);
    sherd__v1__shared_key__init(x);
    x->name = arena_strdup(a, name);
    x->value = arena_strdup(a, value);
    return x;
}

/* The first key encrypts, and every node must be able to decrypt with it. Ids of keys may be shown. */
static void add_backup_keys(const struct shared_keys *k, const struct config *c, struct arena *a,
                            Sherd__V1__NodeHealth *h)
{
    Sherd__V1__SharedKey *x =
        add(h, a, "backup.key_file", c->backup.key_file != NULL ? "an unusable file" : "");
    x->accepted = ARENA_ARRAY(a, char *, k->backup_key_count + 1);
    for (int i = 0; i < k->backup_key_count; i++) {
        x->accepted[x->n_accepted++] = arena_printf(a, "key %016" PRIx64, k->backup_key_ids[i]);
    }
    x->value = x->n_accepted > 0 ? x->accepted[0] : x->value;
}

static int compare_texts(const void *x, const void *y)
{
    return strcmp(*(const char *const *)x, *(const char *const *)y);
}

/* Without repeated slashes, components that are ".", and a slash at its end. */
static const char *plain_path(struct arena *a, const char *path)
{
    const char *text = "";
    for (const char *at = path + strspn(path, "/"); *at != '\0'; at += strspn(at, "/")) {
        int len = (int)strcspn(at, "/");
        text = len == 1 && *at == '.' ? text : arena_printf(a, "%s/%.*s", text, len, at);
        at += len;
    }
    return text[0] != '\0' ? text + (path[0] != '/') : path;
}

static const char *directories_text(const struct config_backup *b, struct arena *a)
{
    size_t count = (size_t)b->directory_count;
    const char **sorted = ARENA_ARRAY(a, const char *, count + 1);
    for (size_t i = 0; i < count; i++) {
        sorted[i] = plain_path(a, b->directories[i]);
    }
    qsort((void *)sorted, count, sizeof(*sorted), compare_texts);
    const char *text = "";
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || strcmp(sorted[i - 1], sorted[i]) != 0) {
            text = arena_printf(a, "%s%s%s", text, i > 0 ? " and " : "", sorted[i]);
        }
    }
    return text;
}

void shared_keys_report(const struct shared_keys *k, const struct config *c, struct arena *a,
                        Sherd__V1__NodeHealth *out)
{
    out->keys = ARENA_ARRAY(a, Sherd__V1__SharedKey *, KEYS_MAX);
    add(out, a, "storage.gc_ttl", arena_printf(a, "%us", c->gc_ttl_s));
    if (c->tls != NULL) {
        uint64_t revoked = tls_revocations_fingerprint(c->tls);
        add(out, a, "tls.crl_file",
            revoked != 0 ? arena_printf(a, "list %016" PRIx64, revoked) : "no revocations");
        add(out, a, "tls.dir",
            arena_printf(a, "ca.crt %016" PRIx64, tls_authorities_fingerprint(c->tls)));
    }
    if (c->role_router || c->role_shard) {
        add(out, a, LIBRARIES_KEY,
            arena_printf(a, "ICU %u, stemmer %s, %s", collator_icu_major(), stemmer_fingerprint(),
                         SPATIAL_LIBRARIES));
        add(out, a, "sql.grids_dir", spatial_grids_fingerprint());
        if (k->tzdata[0] != '\0' && zone_set_id(NULL) == 0) { /* until there is a rule set */
            add(out, a, "tzdata", k->tzdata);
        }
    }
    if (c->role_metadata) {
        add(out, a, "cluster.replace_after", arena_printf(a, "%us", c->replace_after_s));
    }
    if (c->role_router) {
        add(out, a, "sql.postgres_version", arena_printf(a, "%u", c->postgres_version));
        add(out, a, "sql.password_file", k->password)->is_secret = true;
        add(out, a, "backup.directories", directories_text(&c->backup, a));
        add_backup_keys(k, c, a, out);
        uint64_t rules = config_rules_fingerprint(c);
        add(out, a, "sql.access",
            rules != 0 ? arena_printf(a, "rules %016" PRIx64, rules) : "no directory or issuer");
    }
}
