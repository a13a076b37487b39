/* The library does not name its epoll set: it is the one that is new after grpc_init(). */
#include "grpc_epoll.h"

#include "base/buf.h"
#include "grpc_hub.h"

#include <dirent.h>
#include <stdlib.h>
#include <unistd.h>

/* gRPC 1.51 has one set, which those poll who wait for a queue. Later ones poll on own threads. */
#define KNOWN_CORE "29."

/* The epoll descriptors of the process, four bytes each. */
static void list_epolls(struct buf *out)
{
    DIR *d = opendir("/proc/self/fd");
    if (d == NULL) {
        return;
    }
    for (const struct dirent *e = readdir(d); e != NULL; e = readdir(d)) {
        char target[32];
        ssize_t n = readlinkat(dirfd(d), e->d_name, target, sizeof(target));
        if (n > 0 && slice_eq(slice_make(target, (size_t)n), slice_str("anon_inode:[eventpoll]"))) {
            buf_put_u32(out, (uint32_t)strtoul(e->d_name, NULL, 10));
        }
    }
    closedir(d);
}

int grpc_library_ref_epoll(void)
{
    struct buf before = {0}, after = {0};
    bool is_first = !grpc_is_initialized();
    list_epolls(&before);
    grpc_library_ref();
    list_epolls(&after);
    int fd = -1;
    if (is_first && after.len == before.len + 4 &&
        slice_has_prefix(slice_str(grpc_version_string()), slice_str(KNOWN_CORE))) {
        size_t at = 0; /* both are in rising order */
        while (at < before.len && get_u32(before.data + at) == get_u32(after.data + at)) {
            at += 4;
        }
        fd = (int)get_u32(after.data + at);
    }
    buf_deinit(&before);
    buf_deinit(&after);
    return fd;
}
