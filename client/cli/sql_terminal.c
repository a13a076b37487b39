/* The interactive shell: its prompt, line editor and history. */
#include "sql.h"

#include "base/mem.h"
#include "base/scoped.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define HISTORY_LINES 2000

static const char *prompt_text(struct shell *sh)
{
    char mark = '=';
    if (!shell_is_active(sh)) {
        mark = '@';
    } else if (!splitter_is_idle(&sh->source->splitter)) {
        mark = sh->source->splitter.paren_depth > 0 ? '(' : '-';
    }
    char state = '\0';
    switch (sherd_transaction_state(sh->connection)) {
    case SHERD_IN_TRANSACTION:
        state = '*';
        break;
    case SHERD_IN_FAILED:
        state = '!';
        break;
    default:
        break;
    }
    char both[3] = {mark, state, '\0'};
    (void)snprintf(sh->prompt, sizeof(sh->prompt), "%.48s%s> ", sh->database, both);
    return sh->prompt;
}

static char *edit_prompt(EditLine *el)
{
    void *data = NULL;
    (void)el_get(el, EL_CLIENTDATA, &data);
    return (char *)prompt_text(data);
}

/* What people type who do not know the backslash. Within a statement these words may be SQL. */
static bool take_plain_word(struct shell *sh, const char *line)
{
    line += strspn(line, BLANKS);
    bool is_help = skip_word(&line, "help");
    if (!(is_help || skip_word(&line, "exit") || skip_word(&line, "quit")) || *line != '\0') {
        return false;
    }
    if (!splitter_is_idle(&sh->source->splitter)) {
        printf("A statement has begun: Ctrl-C drops it, Ctrl-D ends the shell.\n");
        return false;
    }
    if (is_help) {
        printf("This is the SQL shell of sherd. Statements end with a semicolon; Tab completes "
               "words.\n"
               "\\? lists the shell's commands, \\d the tables; \\q or exit ends it.\n");
    }
    sh->source->is_quitting = !is_help;
    return true;
}

static void remember(struct source *s, const char *line)
{
    if (s->history != NULL && line[strspn(line, " \t\r\n")] != '\0') {
        HistEvent ev;
        (void)history(s->history, &ev, H_ENTER, line);
    }
}

/* No error ends the work at a terminal. */
static void read_terminal(struct shell *sh)
{
    struct source *s = sh->source;
    while (!s->is_quitting) {
        int count = 0;
        sh->abort_code = errno = 0;
        shell_set_prompting(true);
        const char *line = el_gets(s->editor, &count);
        bool is_interrupted = errno == EINTR;
        shell_set_prompting(false);
        if (line != NULL && count > 0) {
            remember(s, line);
            if (!take_plain_word(sh, line)) {
                (void)shell_take(sh, line, strlen(line));
            }
            continue;
        }
        (void)fputc('\n', stdout);
        s->is_quitting = !is_interrupted;
        shell_drop(sh);
        if (s->condition != NULL) {
            (void)shell_complain("\\if: the block has been left");
            condition_pop(s);
        }
    }
}

static char *history_path(const struct shell *sh)
{
    SCOPED_ARENA(a);
    if (variable_get(sh, "HISTFILE") != NULL) {
        return mem_strdup(path_from_home(a, variable_get(sh, "HISTFILE")));
    }
    const char *home = getenv("HOME");
    return home == NULL || home[0] == '\0' ? NULL : mem_printf("%s/.sherd_history", home);
}

int shell_interact(struct shell *sh)
{
    printf("sherd %s, server %s at %s. Type \\? for help.\n\n", sherd_version(),
           sherd_server_version(sh->connection), sherd_endpoint(sh->connection));
    struct source s = {0};
    char *path = history_path(sh);
    HistEvent ev;
    s.history = history_init();
    s.editor = el_init("sherd", stdin, stdout, stderr);
    if (s.history == NULL || s.editor == NULL) {
        (void)fprintf(stderr, "sherd: this terminal cannot be used\n");
        mem_free(path);
        return EXIT_FAILED;
    }
    (void)history(s.history, &ev, H_SETSIZE, HISTORY_LINES);
    (void)history(s.history, &ev, H_SETUNIQUE, 1);
    if (path != NULL) {
        (void)history(s.history, &ev, H_LOAD, path);
    }
    (void)el_set(s.editor, EL_PROMPT, edit_prompt);
    (void)el_set(s.editor, EL_CLIENTDATA, sh);
    (void)el_set(s.editor, EL_EDITOR, "emacs");
    (void)el_set(s.editor, EL_SIGNAL, 0);
    (void)el_set(s.editor, EL_HIST, history, s.history);
    (void)el_set(s.editor, EL_ADDFN, "complete", "Complete a word", shell_complete);
    (void)el_set(s.editor, EL_BIND, "^I", "complete", NULL);
    (void)el_source(s.editor, NULL);
    source_enter(sh, &s);
    read_terminal(sh);
    source_leave(sh);
    el_end(s.editor);
    if (path != NULL) {
        mode_t mask = umask(077);
        (void)history(s.history, &ev, H_SAVE, path);
        (void)umask(mask);
    }
    history_end(s.history);
    mem_free(path);
    return EXIT_OK;
}
