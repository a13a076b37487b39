/* Commands that work on the statement so far or, when none has begun, on the one before. */
#include "sql.h"

#include "base/scoped.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define WATCH_DEFAULT_S 2
#define WATCH_MAX_S 1e6

static struct slice statement(const struct shell *sh)
{
    const char *previous = sh->previous != NULL ? sh->previous : "";
    return sh->splitter.has_text ? buf_slice(&sh->buffer) : slice_make(previous, strlen(previous));
}

static bool send_statement(struct shell *sh)
{
    return sh->splitter.has_text || sh->previous == NULL ? shell_send(sh)
                                                         : shell_run(sh, sh->previous);
}

bool run_g(struct shell *sh, const char *argument)
{
    struct channel to = {0};
    bool is_command = argument[0] == '|';
    if (argument[0] == '(') {
        shell_drop(sh);
        return shell_complain("\\g: options are not supported: use \\pset");
    }
    if (argument[0] != '\0' && !channel_open(&to, argument + is_command, is_command, true)) {
        shell_drop(sh);
        return false;
    }
    FILE *out = sh->out;
    sh->out = to.file != NULL ? to.file : out;
    bool is_well = send_statement(sh);
    sh->out = out;
    return channel_close(&to) && is_well;
}

bool run_gx(struct shell *sh, const char *argument)
{
    bool was_expanded = sh->format.is_expanded;
    sh->format.is_expanded = true;
    bool is_well = run_g(sh, argument);
    sh->format.is_expanded = was_expanded;
    return is_well;
}

bool run_gset(struct shell *sh, const char *argument)
{
    sh->gset_prefix = argument;
    bool is_well = send_statement(sh);
    sh->gset_prefix = NULL;
    return is_well;
}

static void print_watch_title(const struct shell *sh, double seconds)
{
    char text[64];
    struct tm tm;
    time_t now = time(NULL);
    if (!sh->format.is_tuples_only && !sh->format.is_csv &&
        strftime(text, sizeof(text), "%F %T %Z", localtime_r(&now, &tm)) > 0) {
        (void)fprintf(sh->out, "%s (every %gs)\n\n", text, seconds);
    }
}

bool run_watch(struct shell *sh, const char *argument)
{
    char *end;
    double seconds = strtod(argument, &end);
    seconds = argument[0] == '\0' ? WATCH_DEFAULT_S : seconds;
    if (*end != '\0' || !(seconds > 0 && seconds <= WATCH_MAX_S)) {
        shell_drop(sh);
        return shell_complain("\\watch: \"%s\" is not a number of seconds above 0", argument);
    }
    if (statement(sh).len == 0) {
        return shell_complain("\\watch: there is no statement to repeat");
    }
    enum on_interrupt before = shell_on_interrupt(INTERRUPT_IS_NOTED);
    bool had_pager = sh->has_pager, is_well;
    sh->has_pager = false;
    do {
        print_watch_title(sh, seconds);
        is_well = send_statement(sh) && ferror(sh->out) == 0;
    } while (is_well && shell_pause(seconds));
    sh->has_pager = had_pager;
    (void)shell_on_interrupt(before);
    return is_well;
}

static void print_line(FILE *out, struct slice text)
{
    (void)fwrite(text.data, 1, text.len, out);
    if (text.len > 0 && text.data[text.len - 1] != '\n') {
        (void)fputc('\n', out);
    }
}

bool run_p(struct shell *sh, const char *argument)
{
    (void)argument;
    print_line(stdout, statement(sh));
    return true;
}

bool run_r(struct shell *sh, const char *argument)
{
    (void)argument;
    shell_drop(sh);
    return true;
}

/* Appends the file's text only if it was saved: to leave the editor must not repeat a statement. */
static bool edit(const char *path, struct buf *out)
{
    struct stat before = {0}, after = {0};
    struct channel c;
    (void)stat(path, &before);
    if (!output_edit(path)) {
        return false;
    }
    (void)stat(path, &after);
    if (before.st_mtim.tv_sec == after.st_mtim.tv_sec &&
        before.st_mtim.tv_nsec == after.st_mtim.tv_nsec) {
        return true;
    }
    if (!channel_open(&c, path, false, false)) {
        return false;
    }
    for (int byte; (byte = getc(c.file)) != EOF;) {
        buf_put_u8(out, (uint8_t)byte);
    }
    buf_put_u8(out, 0);
    return channel_close(&c);
}

static bool edit_statement(const struct shell *sh, struct buf *out)
{
    SCOPED_ARENA(a);
    const char *folder = getenv("TMPDIR");
    char *path = arena_printf(a, "%s/sherd.XXXXXX.sql", folder != NULL ? folder : "/tmp");
    int fd = mkstemps(path, (int)strlen(".sql"));
    struct channel c = {.file = fd >= 0 ? fdopen(fd, "w") : NULL};
    if (c.file == NULL) {
        return shell_complain("%s: %s", path, strerror(errno));
    }
    print_line(c.file, statement(sh));
    (void)fflush(c.file);
    /* Dated back, so that saving shows however coarse the times of files are. */
    const struct timespec times[] = {{.tv_nsec = UTIME_OMIT}, {.tv_sec = time(NULL) - 2}};
    (void)futimens(fd, times);
    bool is_well = channel_close(&c) && edit(path, out);
    (void)unlink(path);
    return is_well;
}

bool run_e(struct shell *sh, const char *argument)
{
    SCOPED_BUF(text);
    HistEvent event;
    if (sh->source->editor == NULL || sh->depth > 0) {
        return shell_complain("\\e works only at the prompt");
    }
    bool is_well = argument[0] != '\0' ? edit(argument, &text) : edit_statement(sh, &text);
    if (is_well && text.len > 0) {
        (void)history(sh->source->history, &event, H_ENTER, text.data);
        shell_drop(sh);
        sh->depth++;
        is_well = shell_take(sh, (const char *)text.data, text.len - 1);
        sh->depth--;
    }
    return is_well;
}
