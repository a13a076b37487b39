/* Files of certificates and keys: see base/tls.h. */
#include "base/tls.h"

#include "base/mem.h"
#include "base/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PEM_BYTES_MAX (1 << 20)

static struct status *read_open(int fd, const char *path, bool is_key, char **out)
{
    struct stat s;
    if (fstat(fd, &s) != 0 || !S_ISREG(s.st_mode) || s.st_size > PEM_BYTES_MAX) {
        return status_new(INVALID, "\"%s\" is not a file of at most 1 MB", path);
    }
    if (is_key && (s.st_mode & S_IRWXO) != 0) {
        return status_hint(
            status_new(INVALID, "the key \"%s\" is accessible to all users of the machine", path),
            "Remove their access with chmod o-rwx.");
    }
    *out = mem_zalloc((size_t)s.st_size + 1);
    if (read(fd, *out, (size_t)s.st_size) < 0) {
        return status_new(INVALID, "cannot read \"%s\": %s", path, strerror(errno));
    }
    size_t len = (size_t)s.st_size;
    TRY(text_file_drop_mark(path, *out, &len));
    return strstr(*out, is_key ? "PRIVATE KEY-----" : "BEGIN CERTIFICATE-----") != NULL
               ? NULL
               : status_new(INVALID, "\"%s\" holds no %s in PEM form", path,
                            is_key ? "key" : "certificate");
}

static struct status *read_pem(const char *path, bool is_key, char **out)
{
    if (path == NULL) {
        return NULL;
    }
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (fd < 0) {
        return status_hint(status_new(INVALID, "cannot read \"%s\": %s", path, strerror(errno)),
                           "\"sherd cert\" makes certificates.");
    }
    struct status *st = read_open(fd, path, is_key, out);
    close(fd);
    return st;
}

struct status *tls_pem_read(const char *ca, const char *cert, const char *key, struct tls_pem *out)
{
    *out = (struct tls_pem){0};
    struct status *st = read_pem(ca, false, &out->ca);
    st = st == NULL ? read_pem(cert, false, &out->cert) : st;
    st = st == NULL ? read_pem(key, true, &out->key) : st;
    if (st != NULL) {
        tls_pem_deinit(out);
    }
    return st;
}

void tls_pem_deinit(struct tls_pem *p)
{
    if (p->key != NULL) {
        explicit_bzero(p->key, strlen(p->key));
    }
    mem_free(p->ca);
    mem_free(p->cert);
    mem_free(p->key);
    *p = (struct tls_pem){0};
}

uint64_t tls_node_of(const char *name)
{
    bool is_node = name != NULL && strncmp(name, "node/", 5) == 0 &&
                   name[5 + strspn(name + 5, "0123456789")] == '\0';
    return is_node ? strtoull(name + 5, NULL, 10) : 0;
}
