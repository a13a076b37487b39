/* Commands that work on the statement so far or, when none has begun, on the one before. */
#include "sql.h"

#include "base/scoped.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define WATCH_MAX_S 1e6

static struct slice statement(const struct shell *sh)
{
    const struct source *s = sh->source;
    return s->buffer.len > 0     ? buf_slice(&s->buffer)
           : s->previous.len > 0 ? buf_slice(&s->previous)
                                 : slice_str("");
}

/* "(name=value ...)", of which `word` is the first without its parenthesis. */
static bool read_format(struct shell *sh, struct arguments *in, char *word)
{
    for (bool is_well = true; word != NULL; word = argument_word(in)) {
        size_t len = strlen(word);
        bool is_last = len > 0 && word[len - 1] == ')';
        word[len - is_last] = '\0';
        is_well &= *word == '\0' || format_assign(sh, word);
        if (is_last) {
            return is_well;
        }
    }
    return shell_fail(sh, "\\%s: missing right parenthesis", in->name);
}

bool run_g(struct shell *sh, struct arguments *in)
{
    struct table_format before = sh->format;
    char *file = argument_target(in);
    bool is_well = true;
    if (file != NULL && *file == '(') {
        is_well = read_format(sh, in, file + 1);
        file = argument_target(in);
    }
    sh->format.is_expanded |= strcmp(in->name, "gx") == 0;
    in->has_sent = is_well;
    is_well =
        is_well &&
        shell_send(sh, &(struct destination){.file = file != NULL && *file != '\0' ? file : NULL});
    sh->format = before;
    return is_well;
}

bool run_gset(struct shell *sh, struct arguments *in)
{
    const char *prefix = argument_name(in);
    in->has_sent = true;
    return shell_send(sh, &(struct destination){.gset_prefix = prefix != NULL ? prefix : ""});
}

bool run_gexec(struct shell *sh, struct arguments *in)
{
    SCOPED_BUF(statements);
    in->has_sent = true;
    return shell_send(sh, &(struct destination){.gexec = &statements});
}

bool run_bind(struct shell *sh, struct arguments *in)
{
    arena_destroy(sh->bound_arena);
    struct arena *a = sh->bound_arena = arena_create(0);
    sh->bound = ARENA_ARRAY(a, const char *, strlen(in->rest) + 1);
    sh->bound_count = 0;
    for (const char *word; (word = argument_word(in)) != NULL;) {
        sh->bound[sh->bound_count++] = shell_to_utf8(sh, a, arena_strdup(a, word));
    }
    return true;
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

struct watch {
    double seconds;
    long count, min_rows; /* 0: no limit */
};

static bool read_watch_option(struct shell *sh, const char *word, struct watch *w)
{
    const char *value = strchr(word, '='), *name = word;
    if (value == NULL || skip_word(&name, "i") || skip_word(&name, "interval")) {
        char *end;
        w->seconds = strtod(value != NULL ? value + 1 : word, &end);
        return (*end == '\0' && w->seconds >= 0 && w->seconds <= WATCH_MAX_S) ||
               shell_fail(sh, "\\watch: \"%s\" is not a number of seconds", word);
    }
    long *limit = skip_word(&name, "c") || skip_word(&name, "count")      ? &w->count
                  : skip_word(&name, "m") || skip_word(&name, "min_rows") ? &w->min_rows
                                                                          : NULL;
    return (limit != NULL && *limit == 0 && parse_number(value + 1, 1, INT32_MAX, limit)) ||
           shell_fail(sh, "\\watch: \"%s\" is invalid: use c=COUNT or m=ROWS once, above 0", word);
}

bool run_watch(struct shell *sh, struct arguments *in)
{
    struct watch w = {0};
    const char *sql = arena_strndup(in->a, statement(sh).data, statement(sh).len);
    shell_drop(sh);
    for (const char *s = variable_get(sh, "WATCH_INTERVAL"); s != NULL; s = argument_name(in)) {
        if (!read_watch_option(sh, s, &w)) {
            return false;
        }
    }
    if (*sql == '\0') {
        return shell_fail(sh, "\\watch: there is no statement to repeat");
    }
    enum on_interrupt before = shell_on_interrupt(INTERRUPT_IS_NOTED);
    bool had_pager = sh->has_pager, is_well;
    struct destination to;
    sh->has_pager = false;
    do {
        to = (struct destination){.is_watched = true, .min_rows = (uint64_t)w.min_rows};
        print_watch_title(sh, w.seconds);
        is_well = shell_run_to(sh, sql, &to) && ferror(sh->out) == 0;
    } while (is_well && to.returned >= to.min_rows && --w.count != 0 && shell_pause(w.seconds));
    if (sh->connection != NULL && sherd_is_connected(sh->connection)) {
        (void)fputc('\n', stdout);
    }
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

bool run_p(struct shell *sh, struct arguments *in)
{
    (void)in;
    if (statement(sh).len > 0) {
        printf("%.*s\n", (int)statement(sh).len, statement(sh).data);
    } else {
        shell_say(sh, "Query buffer is empty.");
    }
    return true;
}

bool run_r(struct shell *sh, struct arguments *in)
{
    (void)in;
    shell_drop(sh);
    shell_say(sh, "Query buffer reset (cleared).");
    return true;
}

bool run_w(struct shell *sh, struct arguments *in)
{
    const char *target = argument_target(in);
    struct channel c;
    if (target == NULL) {
        return argument_missing(in);
    }
    if (!channel_open_target(&c, target)) {
        return false;
    }
    if (statement(sh).len > 0) {
        (void)fprintf(c.file, "%.*s\n", (int)statement(sh).len, statement(sh).data);
    }
    return channel_close(sh, &c);
}

/* Appends the file's text only if it was saved: to leave the editor must not repeat a statement. */
static bool edit(struct shell *sh, const char *path, struct buf *out)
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
    return channel_close(sh, &c);
}

static bool edit_statement(struct shell *sh, struct buf *out)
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
    bool is_well = channel_close(sh, &c) && edit(sh, path, out);
    (void)unlink(path);
    return is_well;
}

bool run_e(struct shell *sh, struct arguments *in)
{
    const char *file = argument_name(in);
    SCOPED_BUF(text);
    HistEvent event;
    if (sh->source->editor == NULL || sh->depth > 0) {
        return shell_refuse(sh, "\\e works only at the prompt");
    }
    bool is_well = file != NULL ? edit(sh, file, &text) : edit_statement(sh, &text);
    if (is_well && text.len > 0) {
        (void)history(sh->source->history, &event, H_ENTER, text.data);
        shell_drop(sh);
        sh->depth++;
        is_well = shell_take(sh, (const char *)text.data, text.len - 1);
        sh->depth--;
    }
    return is_well;
}
