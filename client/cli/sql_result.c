/* Delivers one result: as a table, as a grid for \crosstabview, into variables, or as statements for \gexec. */
#include "sql.h"

#include "base/check.h"
#include "base/scoped.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <unistd.h>

/* psql prints no rows of a statement that fails. Output is held back up to this size. */
#define HELD_BYTES_MAX (16L << 20)

bool result_is_numeric(sherd_result *r, int column)
{
    uint32_t type = sherd_column_type(r, column);
    static const uint32_t numeric[] = {20, 21, 23, 26, 28, 29, 700, 701, 790, 1700, 5069};
    for (size_t i = 0; i < sizeof(numeric) / sizeof(numeric[0]); i++) {
        if (numeric[i] == type) {
            return true;
        }
    }
    return false;
}

FILE *destination_file(struct shell *sh, struct destination *to)
{
    if (to->file == NULL) {
        return to->uses_standard ? stdout : sh->out;
    }
    if (to->opened.file == NULL && !to->has_failed) {
        to->has_failed = !channel_open_target(&to->opened, to->file);
    }
    return to->opened.file;
}

void destination_take_write_error(struct shell *sh, struct destination *to, const FILE *out,
                                  const char *what)
{
    int error = errno;
    const struct channel *c = to->copied != NULL ? to->copied
                              : to->file != NULL ? &to->opened
                                                 : &sh->redirected;
    siginfo_t end = {0};
    bool has_succeeded = error == EPIPE && c->file == out && c->pid != 0 &&
                         waitid(P_PID, (id_t)c->pid, &end, WEXITED | WNOWAIT) == 0 &&
                         end.si_status == 0;
    if (!has_succeeded) {
        to->has_failed = !shell_fail(sh, "could not write %s: %s", what, strerror(error));
    }
}

struct held_output {
    FILE *stream;
    char *text;
    size_t size;
};

static void release(struct shell *sh, struct held_output *held, struct destination *to,
                    bool may_page)
{
    SCOPED_ARENA(a);
    if (fflush(held->stream) != 0 || ferror(held->stream)) {
        fatal("out of memory");
    }
    struct slice text = slice_make(held->text, held->size);
    FILE *out = destination_file(sh, to);
    if (out == NULL || to->has_failed || !shell_encode_result(sh, a, &text)) {
        to->has_failed = true;
    } else if (may_page) {
        output_page((const char *)text.data, text.len);
    } else if (fwrite(text.data, 1, text.len, out) != text.len || fflush(out) != 0) {
        destination_take_write_error(sh, to, out, "the result");
    }
    rewind(held->stream); // NOLINT(bugprone-unsafe-functions): in memory, this cannot fail
}

/* r stands on its first row if has_row is set. */
static sherd_error *print_rows(struct shell *sh, sherd_result *r, struct destination *to,
                               int has_row, bool is_crosstab)
{
    struct held_output held = {0};
    struct winsize terminal = {0};
    bool is_terminal =
        to->file == NULL && sh->out == stdout && ioctl(STDOUT_FILENO, TIOCGWINSZ, &terminal) == 0;
    bool may_page = is_terminal && sh->has_pager;
    held.stream = open_memstream(&held.text, &held.size);
    if (held.stream == NULL) {
        fatal("out of memory");
    }
    sh->format.terminal_columns = terminal.ws_col;
    struct table *t = table_create(&sh->format, held.stream);
    int columns = sherd_column_count(r);
    for (int i = 0; !is_crosstab && i < columns; i++) {
        table_column(t, sherd_column_name(r, i), result_is_numeric(r, i));
    }
    sherd_error *e = is_crosstab ? crosstab_fill(sh, r, to, has_row, t) : NULL;
    for (; !is_crosstab && e == NULL && has_row; e = sherd_next_row(r, &has_row)) {
        for (int i = 0; i < columns; i++) {
            size_t len;
            const char *value = sherd_value(r, i, &len);
            table_cell(t, value, len);
        }
        to->returned++;
        if (columns == 0) {
            table_empty_row(t);
        }
        if (!may_page && ftell(held.stream) > HELD_BYTES_MAX) {
            release(sh, &held, to, false);
        }
    }
    if (e != NULL || to->has_failed || to->returned < to->min_rows) {
        table_drop(t);
    } else {
        table_finish(t, true);
        release(sh, &held, to, may_page);
    }
    (void)fclose(held.stream);
    free(held.text);
    return e;
}

sherd_error *result_print(struct shell *sh, sherd_result *r, struct destination *to)
{
    int has_row = 0;
    sherd_error *e = sherd_next_row(r, &has_row);
    return e != NULL ? e : print_rows(sh, r, to, has_row, false);
}

static const char *encoded(struct shell *sh, struct arena *a, const char *text,
                           struct destination *to)
{
    if (text == NULL || to->has_failed) {
        return NULL;
    }
    struct slice s = slice_str(arena_strdup(a, text));
    to->has_failed = !shell_encode_result(sh, a, &s);
    return (const char *)s.data;
}

static sherd_error *skip_rows(sherd_result *r)
{
    sherd_error *e = NULL;
    for (int has_row = 1; e == NULL && has_row;) {
        e = sherd_next_row(r, &has_row);
    }
    return e;
}

static sherd_error *store_row(struct shell *sh, sherd_result *r, struct destination *to,
                              int has_row)
{
    SCOPED_ARENA(a);
    int count = sherd_column_count(r), has_more = 0;
    const char **values = ARENA_ARRAY(a, const char *, count + 1);
    for (int i = 0; has_row && i < count; i++) {
        values[i] = encoded(sh, a, sherd_value(r, i, NULL), to);
    }
    sherd_error *e = sherd_next_row(r, &has_more);
    if (e != NULL || (e = skip_rows(r)) != NULL) {
        return e;
    }
    if (!has_row || has_more) {
        to->has_failed =
            !shell_fail(sh, "%s returned for \\gset", has_row ? "more than one row" : "no rows");
    }
    for (int i = 0; i < count && !to->has_failed; i++) {
        const char *name = arena_printf(a, "%s%s", to->gset_prefix,
                                        shell_from_utf8(sh, a, sherd_column_name(r, i)));
        if (variable_is_special(name)) {
            (void)shell_complain("\\gset leaves the special variable \"%s\" as it is", name);
        } else {
            to->has_failed = !variable_set(sh, name, values[i]);
        }
    }
    return NULL;
}

static sherd_error *collect_values(struct shell *sh, sherd_result *r, struct destination *to,
                                   int has_row)
{
    sherd_error *e = NULL;
    for (; e == NULL && has_row; e = sherd_next_row(r, &has_row)) {
        SCOPED_ARENA(a);
        for (int i = 0; i < sherd_column_count(r); i++) {
            const char *value = encoded(sh, a, sherd_value(r, i, NULL), to);
            if (value != NULL) {
                buf_put_cstr(to->gexec, value);
            }
        }
    }
    return e;
}

static bool is_write(const char *tag)
{
    return skip_word(&tag, "insert") || skip_word(&tag, "update") || skip_word(&tag, "delete") ||
           skip_word(&tag, "merge");
}

sherd_error *result_deliver(struct shell *sh, sherd_result *r, struct destination *to, bool is_last)
{
    enum sherd_copy copy = sherd_copy_direction(r);
    int has_row = 0;
    sherd_error *e = copy != SHERD_COPY_NONE ? shell_copy(sh, r, to) : NULL;
    if (e != NULL || (e = sherd_next_row(r, &has_row)) != NULL) {
        return e;
    }
    if (to->has_failed || (!is_last && !variable_is_on(sh, "SHOW_ALL_RESULTS"))) {
        return skip_rows(r);
    }
    bool is_table = has_row || sherd_column_count(r) > 0;
    if (is_table) {
        bool is_crosstab = is_last && to->crosstab != NULL;
        e = is_last && to->gset_prefix != NULL ? store_row(sh, r, to, has_row)
            : is_last && to->gexec != NULL     ? collect_values(sh, r, to, has_row)
                                               : print_rows(sh, r, to, has_row, is_crosstab);
    }
    const char *tag = e == NULL ? sherd_tag(r) : NULL;
    bool is_amid_data =
        copy == SHERD_COPY_OUT && to->copied == NULL && destination_file(sh, to) == sh->out;
    bool has_count = tag != NULL && strpbrk(tag, "0123456789") != NULL && !is_amid_data;
    to->rows = has_count ? sherd_row_count(r) : 0;
    if (tag == NULL || *tag == '\0' || is_amid_data || (is_table && !is_write(tag)) ||
        (to->file != NULL && to->has_failed) || to->returned < to->min_rows) {
        return e;
    }
    variable_store(sh, "LASTOID", "0");
    if (!variable_is_on(sh, "QUIET") && !sh->format.is_tuples_only) {
        (void)fprintf(sh->out, "%s\n", tag);
    }
    return NULL;
}
