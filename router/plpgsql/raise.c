/* RAISE, ASSERT and GET DIAGNOSTICS. */
#include "frame.h"

#include "base/mem.h"
#include "base/scoped.h"

#include <strings.h>

/* ---- settings ---- */

bool pl_setting_is_on(struct session *s, const char *name, bool otherwise)
{
    const char *value = session_setting(s, name);
    if (value == NULL || value[0] == '\0') {
        return otherwise;
    }
    return strcasecmp(value, "on") == 0 || strchr("tTyY1", value[0]) != NULL;
}

static bool names_check(struct session *s, const char *setting, const char *check)
{
    const char *value = session_setting(s, setting);
    return value != NULL && (strcasecmp(value, "all") == 0 || strcasestr(value, check) != NULL);
}

const char *pl_extra_check(struct session *s, const char *check)
{
    if (names_check(s, "plpgsql.extra_errors", check)) {
        return "ERROR";
    }
    return names_check(s, "plpgsql.extra_warnings", check) ? "WARNING" : NULL;
}

/* session_notice() knows no levels below NOTICE. */
static bool is_level_wanted(struct session *s, const char *level)
{
    bool is_debug = strcmp(level, "DEBUG") == 0;
    if (!is_debug && strcmp(level, "LOG") != 0) {
        return true;
    }
    const char *least = session_setting(s, "client_min_messages");
    return strncasecmp(least, "debug", strlen("debug")) == 0 ||
           (!is_debug && strcasecmp(least, "log") == 0);
}

/* ---- RAISE ---- */

static const struct status *handled_error(const struct pl_frame *fr)
{
    for (int i = fr->nnested - 1; i >= 0; i--) {
        if (fr->nest[i].kind == PL_IN_HANDLER) {
            return fr->nest[i].error;
        }
    }
    return NULL;
}

static struct status *fill_format(struct pl_frame *fr, const struct pl_raise *r, const char **out)
{
    SCOPED_BUF(text);
    struct pl_site *argument = r->arguments;
    for (const char *p = r->format; *p != '\0'; p++) {
        if (*p != '%' || p[1] == '%') {
            buf_put_u8(&text, (uint8_t)*p);
            p += *p == '%';
            continue;
        }
        const char *value = NULL;
        TRY(pl_eval_text(fr, argument, &value));
        buf_put_slice(&text, slice_str(value != NULL ? value : "<NULL>"));
        TRY(arena_reserve(fr->scratch, text.len));
        argument = argument->next;
    }
    buf_put_u8(&text, 0);
    *out = arena_strdup(fr->scratch, (const char *)text.data);
    return NULL;
}

static struct status *set_option(struct pl_frame *fr, const struct pl_option *option,
                                 const char **items, const char **out_condition)
{
    const char *text = NULL;
    TRY(pl_eval_text(fr, option->value, &text));
    if (text == NULL) {
        return status_sql(INVALID, "22004", "RAISE statement option cannot be null");
    }
    if (items[option->item] != NULL) {
        return status_sql(INVALID, "42601", "RAISE option already specified: %s", option->name);
    }
    items[option->item] = text;
    if (option->item != PL_ITEM_SQLSTATE) {
        return NULL;
    }
    *out_condition = text;
    return pl_is_sqlstate(text) ? NULL : pl_condition_named(text, &items[PL_ITEM_SQLSTATE]);
}

struct status *pl_run_raise(struct pl_frame *fr, const struct pl_instruction *i)
{
    const struct pl_raise *r = i->raise;
    if (r == NULL) {
        const struct status *handled = handled_error(fr);
        fr->is_raised_again = handled != NULL;
        return handled != NULL ? status_copy(handled)
                               : status_sql(INVALID, "0Z002",
                                            "RAISE without parameters cannot be used outside an "
                                            "exception handler");
    }
    const char *items[PL_ITEMS] = {[PL_ITEM_SQLSTATE] = r->sqlstate}, *condition = r->condition;
    if (r->format != NULL) {
        TRY(fill_format(fr, r, &items[PL_ITEM_MESSAGE]));
    }
    for (const struct pl_option *o = r->options; o != NULL; o = o->next) {
        TRY(set_option(fr, o, items, &condition));
    }
    if (!is_level_wanted(fr->s, r->level)) {
        return NULL;
    }
    bool is_error = strcmp(r->level, "EXCEPTION") == 0;
    const char *sqlstate = items[PL_ITEM_SQLSTATE], *message = items[PL_ITEM_MESSAGE];
    if (sqlstate == NULL || strcmp(sqlstate, "00000") == 0) {
        sqlstate = strcmp(r->level, "WARNING") == 0 ? "01000" : "00000";
        sqlstate = is_error ? "P0001" : sqlstate;
    }
    if (message == NULL) {
        message = condition != NULL ? condition : sqlstate;
    }
    struct status *st = status_sql(INVALID, sqlstate, "%s", message);
    st = status_about(st, items[PL_ITEM_TABLE], items[PL_ITEM_COLUMN], items[PL_ITEM_CONSTRAINT]);
    st = status_routine(st, "exec_stmt_raise");
    st->detail = mem_strdup_or_null(items[PL_ITEM_DETAIL]);
    st->hint = mem_strdup_or_null(items[PL_ITEM_HINT]);
    st->schema = mem_strdup_or_null(items[PL_ITEM_SCHEMA]);
    st->datatype = mem_strdup_or_null(items[PL_ITEM_DATATYPE]);
    if (is_error) {
        return st;
    }
    session_notice(fr->s, st, r->level);
    return notices_send_due(fr->f, fr->s, 0);
}

struct status *pl_run_assert(struct pl_frame *fr, const struct pl_instruction *i)
{
    struct datum holds;
    const char *message = NULL;
    if (!pl_setting_is_on(fr->s, "plpgsql.check_asserts", true)) {
        return NULL;
    }
    TRY(pl_eval(fr, i->sql, &holds));
    if (!holds.is_null && holds.i != 0) {
        return NULL;
    }
    if (i->sql->next != NULL) {
        TRY(pl_eval_text(fr, i->sql->next, &message));
    }
    return status_sql(INVALID, "P0004", "%s", message != NULL ? message : "assertion failed");
}

/* ---- GET DIAGNOSTICS ---- */

/* `first`, which may be NULL, and then the lines of the running code from `from` outwards. */
static const char *context_text(struct pl_frame *fr, const char *first,
                                const struct inner_context *from)
{
    SCOPED_BUF(text);
    buf_put_slice(&text, slice_str(first != NULL ? first : ""));
    inner_context_put(from, &text);
    buf_put_u8(&text, 0);
    return arena_strdup(fr->scratch, (const char *)text.data);
}

static const char *error_item(struct pl_frame *fr, const struct status *error, enum pl_item item)
{
    switch (item) {
    case PL_ITEM_ERROR_CONTEXT: /* the error has come as far as this frame */
        return context_text(fr, error->context, fr->shown.outer);
    case PL_ITEM_SQLSTATE:
        return error->sqlstate;
    case PL_ITEM_MESSAGE:
        return error->message;
    case PL_ITEM_DETAIL:
        return error->detail;
    case PL_ITEM_HINT:
        return error->hint;
    case PL_ITEM_COLUMN:
        return error->column;
    case PL_ITEM_CONSTRAINT:
        return error->constraint;
    case PL_ITEM_DATATYPE:
        return error->datatype;
    case PL_ITEM_TABLE:
        return error->table;
    default:
        return error->schema;
    }
}

struct status *pl_run_diagnostics(struct pl_frame *fr, const struct pl_instruction *i)
{
    const struct status *error = handled_error(fr);
    struct pl_type type = pl_type_of(i->count == PL_ITEM_ROW_COUNT ? TYPE_INT8 : TYPE_TEXT);
    if (i->is_stacked && error == NULL) {
        return status_sql(INVALID, "0Z002",
                          "GET STACKED DIAGNOSTICS cannot be used outside an exception handler");
    }
    if (i->count == PL_ITEM_ROW_COUNT) {
        return pl_assign(fr, i->targets.v, &type, datum_int(fr->row_count));
    }
    const char *text = i->is_stacked && i->count != PL_ITEM_CONTEXT
                           ? error_item(fr, error, (enum pl_item)i->count)
                           : context_text(fr, NULL, &fr->shown);
    return pl_assign(fr, i->targets.v, &type, datum_bytes(slice_str(text != NULL ? text : "")));
}
