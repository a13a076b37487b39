/* See machine.h. */
#include "machine.h"

#include "base/files/shortage.h"
#include "base/scoped.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>
#include <xxhash.h>

enum { SOURCE_BYTES_MAX = 256 };

struct sources {
    uint64_t sum;         /* of their hashes, so the order of the interfaces does not matter */
    struct status *error; /* the first one */
};

static void note_failure(struct sources *s, const char *path)
{
    if (errno != ENOENT && s->error == NULL) {
        s->error = status_new(IO, "cannot read \"%s\": %s", path, strerror(errno));
    }
}

static void add_text(struct sources *s, const char *text)
{
    s->sum += XXH3_64bits(text, strlen(text));
}

static void add_file(struct sources *s, const char *path)
{
    char text[SOURCE_BYTES_MAX + 1] = "";
    int fd = shortage_open(path, O_RDONLY | O_CLOEXEC, 0);
    if (fd < 0 || read(fd, text, SOURCE_BYTES_MAX) < 0) {
        note_failure(s, path);
    } else {
        add_text(s, text);
    }
    if (fd >= 0) {
        close(fd);
    }
}

/* Bridges, tunnels and the interfaces of containers have no device. They come and go. */
static void add_interfaces(struct sources *s, struct arena *a, const char *folder)
{
    DIR *dir = shortage_opendir(folder);
    if (dir == NULL) {
        note_failure(s, folder);
        return;
    }
    for (const struct dirent *e = readdir(dir); e != NULL; e = readdir(dir)) {
        if (access(arena_printf(a, "%s/%s/device", folder, e->d_name), F_OK) == 0) {
            add_file(s, arena_printf(a, "%s/%s/address", folder, e->d_name));
        }
    }
    closedir(dir);
}

struct status *machine_identify(const struct config *c, uint64_t *out)
{
    SCOPED_ARENA(a);
    struct sources s = {0};
    const char *root = getenv("SHERD_MACHINE_ROOT"); /* for tests */
    root = root != NULL ? root : "";
    add_file(&s, arena_printf(a, "%s/etc/machine-id", root));
    add_interfaces(&s, a, arena_printf(a, "%s/sys/class/net", root));
    struct utsname system = {0};
    if (uname(&system) != 0) {
        note_failure(&s, "the host name");
    }
    add_text(&s, arena_printf(a, "%s %s %u", system.nodename, c->host, c->grpc_port));
    *out = s.sum | 1;
    return s.error;
}
