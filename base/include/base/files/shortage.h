/*
 * Waiting out a shortage of the operating system: of file descriptors (EMFILE, ENFILE), of kernel memory
 * (ENOMEM, ENOBUFS) or of threads.
 *
 * A call that fails in this way has changed nothing and says nothing about its file, so it is repeated.
 * Whatever a node cannot go on without uses these functions, and so never sees such an error. A sync is
 * never repeated. What only one statement needs does not wait, but fails that statement.
 *
 * The calling thread is blocked. While the node starts or stops (space_may_wait()), the wait ends when the
 * shortage has lasted for ten seconds, so that a limit that is simply too low is reported.
 */
#ifndef BASE_FILES_SHORTAGE_H
#define BASE_FILES_SHORTAGE_H

#include <dirent.h>
#include <pthread.h>
#include <sys/types.h>

bool shortage_is_cause(int error);
/* True after a pause, if the call that has failed with this errno should be repeated. `what` is a verb, for
 * the log. It preserves errno. */
bool shortage_await(int error, const char *what);

/* These return what their namesakes in the C library do. */
int shortage_open(const char *path, int flags, mode_t mode);
DIR *shortage_opendir(const char *path);
int shortage_scandir(const char *path, struct dirent ***out_names);
int shortage_mkdir(const char *path, mode_t mode);
int shortage_rename(const char *from, const char *to);
int shortage_pthread_create(pthread_t *out, const pthread_attr_t *attributes, void *(*run)(void *),
                            void *arg);

#endif
