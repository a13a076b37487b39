/* See base/disk/secrets.h. */
#include "base/disk/secrets.h"

#include "base/buf.h"
#include "base/mem.h"
#include "base/text_file.h"

#include <openssl/hmac.h>
#include <openssl/sha.h>

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/stat.h>

#define SECRETS_BYTES_MAX (1 << 20)

/* Removes the blanks from a line, no-break spaces too, and a comment that follows a blank. */
static void drop_blanks(char *line)
{
    size_t len = 0;
    bool follows_blank = true;
    for (const char *c = line; *c != '\0' && !(follows_blank && (*c == '#' || *c == ';')); c++) {
        bool is_no_break_space = c[0] == '\xc2' && c[1] == '\xa0';
        bool is_blank = is_no_break_space || isspace((unsigned char)*c);
        c += is_no_break_space;
        /* A value may begin with the sign of a comment. */
        follows_blank = is_blank && (len == 0 || line[len - 1] != '=');
        if (!is_blank) {
            line[len++] = *c;
        }
    }
    line[len] = '\0';
}

static struct status *each_secret(const char *path, char *text, size_t len,
                                  struct status *(*fn)(void *ctx, const char *line), void *ctx)
{
    TRY(text_file_drop_mark(path, text, &len));
    for (char *zero = text; (zero = memchr(zero, 0, len - (size_t)(zero - text))) != NULL;) {
        *zero = ' '; /* It would hide the rest of the file. */
    }
    for (int number = 1; *text != '\0'; number++) {
        char *line = text, *end = text + strcspn(text, "\r\n");
        text = end + (end[0] != '\0') + (end[0] == '\r' && end[1] == '\n');
        *end = '\0';
        drop_blanks(line);
        if (line[0] != '\0') {
            TRY(status_wrap(fn(ctx, line), "%s:%d", path, number));
        }
    }
    return NULL;
}

struct status *secrets_read(const char *path, struct status *(*fn)(void *ctx, const char *line),
                            void *ctx)
{
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return status_new(IO, "could not read \"%s\": %s", path, strerror(errno));
    }
    struct stat s;
    struct status *st = NULL;
    if (fstat(fileno(file), &s) != 0 || (s.st_mode & S_IRWXO) != 0) {
        st = status_hint(
            status_new(DENIED, "\"%s\" is accessible to all users of the machine", path),
            "Remove their access with chmod o-rwx.");
    }
    char *text = mem_alloc(SECRETS_BYTES_MAX + 1);
    size_t len = st == NULL ? fread(text, 1, SECRETS_BYTES_MAX + 1, file) : 0;
    if (ferror(file)) {
        st = status_new(IO, "could not read \"%s\": %s", path, strerror(errno));
    } else if (len > SECRETS_BYTES_MAX) {
        st = status_new(
            LIMIT, "\"%s\" is larger than 1 MB, the limit for a file of keys or credentials", path);
    } else if (st == NULL) {
        text[len] = '\0';
        st = each_secret(path, text, len, fn, ctx);
    }
    explicit_bzero(text, len);
    mem_free(text);
    (void)fclose(file);
    return st;
}

static struct status *add_key(void *ctx, const char *line)
{
    static const unsigned char label[] = "sherd key";
    struct secret_keys *keys = ctx;
    if (keys->n == SECRET_KEYS_MAX) {
        return status_new(INVALID, "more than %d keys", SECRET_KEYS_MAX);
    }
    struct secret_key *k = &keys->v[keys->n];
    uint8_t digest[SHA256_DIGEST_LENGTH];
    size_t len = 0;
    if (OPENSSL_hexstr2buf_ex(k->secret, sizeof(k->secret), &len, line, '\0') != 1 ||
        len != sizeof(k->secret) ||
        HMAC(EVP_sha256(), k->secret, (int)len, label, sizeof(label) - 1, digest, NULL) == NULL) {
        return status_hint(status_new(INVALID, "a key is 64 hexadecimal digits"),
                           "\"openssl rand -hex 32\" makes one.");
    }
    k->id = get_u64(digest) | 1;
    keys->n++;
    return NULL;
}

struct status *secret_keys_read(const char *path, struct secret_keys *out)
{
    out->n = 0;
    /* Keys are also in OpenSSL's contexts and in registers, so no part of a dump is safe. A limit on
     * the size of dumps would not bind one that is piped to a program. */
    if (prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) != 0) {
        return status_new(IO, "could not turn core dumps off: %s", strerror(errno));
    }
    TRY(secrets_read(path, add_key, out));
    return out->n > 0 ? NULL : status_new(INVALID, "\"%s\" holds no key", path);
}

const struct secret_key *secret_keys_find(const struct secret_keys *keys, uint64_t id)
{
    for (int i = 0; i < keys->n; i++) {
        if (keys->v[i].id == id) {
            return &keys->v[i];
        }
    }
    return NULL;
}
