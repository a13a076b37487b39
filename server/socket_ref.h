/* A socket that a library owns, and may close without notice on any thread. */
#ifndef SERVER_SOCKET_REF_H
#define SERVER_SOCKET_REF_H

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

/* The inode tells whether the descriptor is still that socket. A zeroed one is closed. */
struct socket_ref {
    int fd;
    ino_t inode;
};

static inline struct socket_ref socket_ref_of(int fd)
{
    struct stat file;
    return (struct socket_ref){fd, fstat(fd, &file) == 0 ? file.st_ino : 0};
}

static inline bool socket_ref_is_open(struct socket_ref s)
{
    return s.inode != 0 && socket_ref_of(s.fd).inode == s.inode;
}

/* A descriptor of the socket that only the caller can close, or -1. A file is never copied, because closing the
 * copy would release its locks. */
static inline int socket_ref_copy(struct socket_ref s)
{
    s.fd = socket_ref_is_open(s) ? fcntl(s.fd, F_DUPFD_CLOEXEC, 0) : -1;
    if (s.fd >= 0 && !socket_ref_is_open(s)) {
        close(s.fd);
        return -1;
    }
    return s.fd;
}

#endif
