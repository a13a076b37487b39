/* The report of `sherd migrate check`, by severity. */
#include "migrate.h"

#define LINE_WIDTH 96

/* A paragraph, wrapped at blanks. */
static void put_paragraph(struct buf *b, const char *lead, const char *text)
{
    buf_printf(b, "\n%s", lead);
    for (size_t column = strlen(lead); *text != '\0';) {
        size_t length = strcspn(text, " ");
        bool wraps = column + length >= LINE_WIDTH;
        buf_printf(b, "%s%.*s", wraps ? "\n    " : " ", (int)length, text);
        column = (wraps ? 4 : column + 1) + length;
        text += length + (text[length] == ' ');
    }
}

void findings_add(struct findings *f, enum severity severity, const char *text,
                  const struct rows *subjects, const char *remedy)
{
    struct buf *b = &f->text[severity];
    if (subjects != NULL && subjects->count == 0) {
        return;
    }
    f->count[severity]++;
    put_paragraph(b, "  -", text);
    for (int i = 0; subjects != NULL && i < subjects->count; i++) {
        if (rows_text(subjects, i, 0) != NULL) {
            buf_printf(b, "\n        %s", rows_text(subjects, i, 0));
        }
    }
    put_paragraph(b, "    Remedy:", remedy);
}

void findings_add_error(struct findings *f, enum severity severity, struct status *st,
                        const char *remedy)
{
    SCOPED_ARENA(a);
    char *text = arena_printf(a, "%s. %s", st->message, st->detail != NULL ? st->detail : "");
    remedy = remedy != NULL ? remedy : st->hint;
    findings_add(f, severity, text, NULL, remedy != NULL ? remedy : "See the servers' logs.");
    status_free(st);
}

void findings_print(const struct findings *f)
{
    static const char *const titles[SEVERITY_COUNT] = {
        [SEVERITY_BLOCKS] = "Must be fixed before the start",
        [SEVERITY_LEFT_OUT] = "Refused by sherd, or not carried",
        [SEVERITY_WAY_BACK] = "Must be fixed for the way back",
        [SEVERITY_NOTE] = "Worth knowing",
    };
    for (int i = SEVERITY_COUNT - 1; i >= 0; i--) {
        if (f->count[i] > 0) {
            say("%s:%.*s\n", titles[i], (int)f->text[i].len, (const char *)f->text[i].data);
        }
    }
}

struct status *findings_verdict(const struct findings *f, bool is_partial)
{
    if (f->count[SEVERITY_BLOCKS] > 0) {
        return status_hint(status_new(INVALID, "the migration cannot start yet"),
                           "Apply the remedies above, and run the command again.");
    }
    if (f->count[SEVERITY_LEFT_OUT] > 0 && !is_partial) {
        return status_hint(status_new(INVALID, "a part of the database would be left out"),
                           "Apply the remedies above, or accept this with --partial.");
    }
    return NULL;
}

void findings_free(struct findings *f)
{
    for (int i = 0; i < SEVERITY_COUNT; i++) {
        buf_deinit(&f->text[i]);
    }
}
