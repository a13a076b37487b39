/* The files of a PostgreSQL extension, as far as both the command line and the server read them. */
#ifndef BASE_FILES_EXTENSION_FILE_H
#define BASE_FILES_EXTENSION_FILE_H

#include "base/arena.h"
#include "base/status.h"

/* The limits are for all files of one extension together. */
enum { EXTENSION_FILES_MAX = 1000, EXTENSION_MB_MAX = 24 };

/* 54000 if the files exceed a limit. */
struct status *extension_files_check(size_t count, size_t bytes) STATUS_MUST_CHECK;

/* Skips the byte order mark of UTF-8, and refuses zero bytes. *out_is_utf8 says whether it had the mark. */
struct status *extension_file_text(const char *file, struct slice *io,
                                   bool *out_is_utf8) STATUS_MUST_CHECK;

struct control_file {
    struct control_entry {
        char *name, *value;
        int line;
    } *v;
    int n, cap;
    bool is_utf8; /* Otherwise the encoding of the values is not known. */
};

/* Reads lines of the form `name = value`, in the syntax of postgresql.conf. */
struct status *control_file_parse(struct arena *a, const char *file, struct slice bytes,
                                  struct control_file *out) STATUS_MUST_CHECK;
/* The last value of the parameter, or `otherwise`. */
const char *control_file_value(const struct control_file *c, const char *name,
                               const char *otherwise);

#endif
