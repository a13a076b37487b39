/* \pset, and the commands that abbreviate it. */
#include "sql.h"

#include "base/scoped.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

struct change {
    struct shell *sh;
    struct table_format *format;
    struct arena *a;
    const char *name, *value; /* The value may be NULL. */
    const char *said;         /* the confirmation, or NULL */
};

static bool refuse(const struct change *c)
{
    return shell_refuse(c->sh, "\\pset %s %s is not supported: use psql on the SQL port", c->name,
                        c->value != NULL ? c->value : "without a value");
}

/* No value turns it the other way. */
static bool toggle(struct change *c, bool *is_on, const char *subject, bool confirms_value)
{
    if (c->value == NULL) {
        *is_on = !*is_on;
    } else if (!shell_parse_bool(c->sh, c->name, c->value, is_on)) {
        return false;
    }
    if (c->value == NULL || confirms_value) {
        c->said = arena_printf(c->a, "%s is %s.", subject, *is_on ? "on" : "off");
    }
    return true;
}

static bool has_value(const struct change *c, const char *word)
{
    return c->value != NULL && strcasecmp(c->value, word) == 0;
}

static bool abbreviates(const char *value, const char *word)
{
    return *value != '\0' && strncasecmp(value, word, strlen(value)) == 0;
}

static bool set_format(struct change *c)
{
    struct table_format *f = c->format;
    if (c->value != NULL) {
        bool is_aligned = abbreviates(c->value, "aligned") && c->value[1] != '\0'; /* or asciidoc */
        if (!is_aligned && !abbreviates(c->value, "csv") && !abbreviates(c->value, "unaligned")) {
            return refuse(c);
        }
        f->is_csv = abbreviates(c->value, "csv");
        f->is_unaligned = !is_aligned;
    }
    c->said = arena_printf(c->a, "Output format is %s.",
                           f->is_csv         ? "csv"
                           : f->is_unaligned ? "unaligned"
                                             : "aligned");
    return true;
}

static bool set_expanded(struct change *c)
{
    bool is_auto = has_value(c, "auto"),
         is_on = c->format->is_expanded || c->format->expands_if_wide;
    c->said = "Expanded display is used automatically.";
    if (!is_auto && !toggle(c, &is_on, "Expanded display", true)) {
        return false;
    }
    c->format->expands_if_wide = is_auto;
    c->format->is_expanded = is_on && !is_auto;
    return true;
}

static bool set_tuples_only(struct change *c)
{
    return toggle(c, &c->format->is_tuples_only, "Tuples only", false);
}

static bool set_footer(struct change *c)
{
    bool is_on = !c->format->hides_count, is_well = toggle(c, &is_on, "Default footer", false);
    c->format->hides_count = !is_on;
    return is_well;
}

static bool set_pager(struct change *c)
{
    c->value = has_value(c, "always") ? "on" : c->value;
    bool is_well = toggle(c, &c->sh->has_pager, "Pager usage", true);
    c->said = c->sh->has_pager ? "Pager is used for long output." : c->said;
    return is_well;
}

static bool set_border(struct change *c)
{
    long border = c->value != NULL ? strtol(c->value, NULL, 10) : 1 + c->format->extra_border;
    c->format->extra_border = border == 0 ? -1 : border != 1;
    c->said = arena_printf(c->a, "Border style is %ld.", border);
    return true;
}

static void set_text(struct change *c, const char **text, const char *subject, const char *initial)
{
    if (c->value != NULL) {
        *text = shell_keep(c->sh, shell_to_utf8(c->sh, c->a, c->value));
    }
    c->said = arena_printf(c->a, "%s is \"%s\".", subject, *text != NULL ? *text : initial);
}

static bool set_null(struct change *c)
{
    set_text(c, &c->format->null_text, "Null display", "");
    return true;
}

static bool set_title(struct change *c)
{
    c->format->title = NULL;
    set_text(c, &c->format->title, "Title", "");
    c->said = c->value != NULL ? c->said : "Title is unset.";
    return true;
}

static bool set_separator(struct change *c)
{
    bool is_field = c->name[0] == 'f';
    const char *subject = is_field ? "Field separator" : "Record separator";
    const char **text = is_field ? &c->format->separator : &c->format->record_separator;
    bool *is_zero = is_field ? &c->format->separator_is_zero : &c->format->record_separator_is_zero;
    *is_zero = strstr(c->name, "_zero") != NULL || (*is_zero && c->value == NULL);
    set_text(c, text, subject, "|");
    if (*is_zero || (!is_field && (*text == NULL || strcmp(*text, "\n") == 0))) {
        c->said = arena_printf(c->a, "%s is %s.", subject, *is_zero ? "zero byte" : "<newline>");
    }
    return true;
}

static bool set_csv_separator(struct change *c)
{
    char *separator = &c->format->csv_separator;
    if (c->value != NULL && (strlen(c->value) != 1 || strchr("\"\r\n", *c->value) != NULL)) {
        return shell_fail(
            c->sh, "\\pset: csv_fieldsep must be one byte, and no double quote or line break");
    }
    *separator = c->value != NULL ? *c->value : *separator;
    c->said = arena_printf(c->a, "Field separator for CSV is \"%c\".",
                           *separator != 0 ? *separator : ',');
    return true;
}

static const struct {
    const char *name;
    bool (*set)(struct change *c);
} options[] = {
    {"border", set_border},
    {"csv_fieldsep", set_csv_separator},
    {"expanded", set_expanded},
    {"x", set_expanded},
    {"vertical", set_expanded},
    {"fieldsep", set_separator},
    {"fieldsep_zero", set_separator},
    {"footer", set_footer},
    {"format", set_format},
    {"null", set_null},
    {"pager", set_pager},
    {"recordsep", set_separator},
    {"recordsep_zero", set_separator},
    {"title", set_title},
    {"C", set_title},
    {"tuples_only", set_tuples_only},
    {"t", set_tuples_only},
};

/* Options of psql that can only have their default here. */
static const struct {
    const char *name, *value, *said;
} fixed_options[] = {
    {"columns", "0", "Target width is unset."},
    {"linestyle", "ascii", "Line style is ascii."},
    {"numericlocale", "off", NULL},
    {"pager_min_lines", "0", "Pager won't be used for less than 0 lines."},
    {"tableattr", "", "Table attributes are \"\"."},
    {"T", "", "Table attributes are \"\"."},
    {"unicode_border_linestyle", "single", "Unicode border line style is \"single\"."},
    {"unicode_column_linestyle", "single", "Unicode column line style is \"single\"."},
    {"unicode_header_linestyle", "single", "Unicode header line style is \"single\"."},
    {"xheader_width", "full", "Expanded header width is \"full\"."},
};

static bool apply(struct change *c)
{
    for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++) {
        if (strcmp(options[i].name, c->name) == 0) {
            return options[i].set(c);
        }
    }
    for (size_t i = 0; i < sizeof(fixed_options) / sizeof(fixed_options[0]); i++) {
        if (strcmp(fixed_options[i].name, c->name) == 0) {
            c->said = fixed_options[i].said;
            return has_value(c, fixed_options[i].value) || refuse(c);
        }
    }
    return shell_fail(c->sh, "\\pset: unknown option: %s", c->name);
}

static bool format_set(struct shell *sh, const char *name, const char *value, bool is_quiet)
{
    SCOPED_ARENA(a);
    struct change c = {sh, &sh->format, a, name, value, NULL};
    bool is_well = apply(&c);
    if (is_well && !is_quiet && c.said != NULL) {
        shell_say(sh, "%s", shell_from_utf8(sh, a, c.said));
    }
    return is_well;
}

bool format_assign(struct shell *sh, const char *assignment)
{
    SCOPED_ARENA(a);
    size_t len = strcspn(assignment, "=");
    return format_set(sh, arena_strndup(a, assignment, len),
                      assignment[len] == '=' ? assignment + len + 1 : NULL, true);
}

bool run_pset(struct shell *sh, struct arguments *in)
{
    const char *name = argument_word(in);
    if (name == NULL) {
        return shell_refuse(sh, "\\pset without an option is not supported: \\? lists the options");
    }
    bool takes_keyword = strcmp(name, "format") == 0 || strcmp(name, "pager") == 0;
    return format_set(sh, name, takes_keyword ? argument_name(in) : argument_word(in), false);
}

bool run_pset_shortcut(struct shell *sh, struct arguments *in)
{
    if (in->name[0] == 'f') {
        return format_set(sh, "fieldsep", argument_word(in), false);
    }
    const char *value = argument_name(in);
    if (in->name[0] != 'a') {
        return format_set(sh, in->name, value, false);
    }
    bool is_unaligned = !sh->format.is_unaligned;
    return (value == NULL || shell_parse_bool(sh, "\\a", value, &is_unaligned)) &&
           format_set(sh, "format", is_unaligned ? "unaligned" : "aligned", false);
}
