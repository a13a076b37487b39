/* Where descriptors store SQL text, and where ids stand in such a text. See definition.h. */
#include "definition.h"

#include <ctype.h>
#include <stdlib.h>
#include <strings.h>

#define DIGITS "0123456789"

/* ---- the definitions of a descriptor ---- */

struct visit {
    struct definition common;
    uint32_t id;
    definition_visit fn;
    void *ctx;
};

static struct status *visit_text(const struct visit *v, enum object_class class, uint32_t part,
                                 char **sql, type_oid type)
{
    if (*sql == NULL || (*sql)[0] == '\0') {
        return NULL;
    }
    struct definition def = v->common;
    def.owner = (struct object_ref){class, v->id, part};
    def.sql = sql;
    def.type = type;
    return v->fn(v->ctx, &def);
}

static struct status *visit_query(struct visit v, enum object_class class, uint32_t part,
                                  char **sql, Sherd__V1__ViewSource ***sources, size_t *n_sources)
{
    v.common.sources = sources;
    v.common.n_sources = n_sources;
    return visit_text(&v, class, part, sql, 0);
}

/* Whether a key before key `column` of index `index` is the same column. */
static bool is_earlier_key(const Sherd__V1__TableDesc *t, size_t index, size_t column)
{
    uint32_t ordinal = t->indexes[index]->columns[column]->ordinal;
    for (size_t i = 0; i <= index; i++) {
        for (size_t k = 0; k < (i < index ? t->indexes[i]->n_columns : column); k++) {
            if (t->indexes[i]->columns[k]->ordinal == ordinal) {
                return true;
            }
        }
    }
    return false;
}

static struct status *visit_index(struct visit v, const Sherd__V1__TableDesc *t, size_t index)
{
    Sherd__V1__IndexDesc *ix = t->indexes[index];
    TRY(visit_text(&v, OBJECT_INDEX, ix->oid, &ix->where_sql, TYPE_BOOL));
    for (size_t i = 0; i < ix->n_columns; i++) {
        Sherd__V1__ColumnDesc *c = t->columns[ix->columns[i]->ordinal];
        if (c->is_virtual) {
            v.common.is_repeated = is_earlier_key(t, index, i);
            TRY(visit_text(&v, OBJECT_INDEX, ix->oid, &c->generated_sql, c->type));
        }
    }
    return NULL;
}

static struct status *visit_checks(const struct visit *v, Sherd__V1__ConstraintDesc **checks,
                                   size_t n)
{
    for (size_t i = 0; i < n; i++) {
        TRY(visit_text(v, OBJECT_CONSTRAINT, checks[i]->oid, &checks[i]->check_sql, TYPE_BOOL));
    }
    return NULL;
}

static struct status *visit_table(const struct visit *v, Sherd__V1__TableDesc *t)
{
    TRY(visit_query(*v, OBJECT_RULE, 0, &t->view_sql, &t->sources, &t->n_sources));
    for (size_t i = 0; i < t->n_columns; i++) {
        Sherd__V1__ColumnDesc *c = t->columns[i];
        if (!c->dropped && c->has_default && c->identity == 0) {
            TRY(visit_text(v, OBJECT_DEFAULT, c->ordinal, &c->default_sql, c->type));
        }
        if (!c->dropped) {
            TRY(visit_text(v, OBJECT_DEFAULT, c->ordinal, &c->generated_sql, c->type));
        }
    }
    TRY(visit_checks(v, t->constraints, t->n_constraints));
    for (size_t i = 0; i < t->n_indexes; i++) {
        TRY(visit_index(*v, t, i));
    }
    for (size_t i = 0; t->partition_key != NULL && i < t->partition_key->n_columns; i++) {
        Sherd__V1__PartitionColumn *c = t->partition_key->columns[i];
        TRY(visit_text(v, OBJECT_RELATION, 0, &c->sql, c->type));
    }
    for (size_t i = 0; i < t->n_policies; i++) {
        Sherd__V1__PolicyDesc *p = t->policies[i];
        TRY(visit_query(*v, OBJECT_POLICY, p->oid, &p->using_sql, &p->using_sources,
                        &p->n_using_sources));
        TRY(visit_query(*v, OBJECT_POLICY, p->oid, &p->check_sql, &p->check_sources,
                        &p->n_check_sources));
    }
    for (size_t i = 0; i < t->n_triggers; i++) {
        Sherd__V1__TriggerDesc *trigger = t->triggers[i];
        TRY(visit_text(v, OBJECT_TRIGGER, trigger->oid, &trigger->when_sql, TYPE_BOOL));
    }
    for (size_t i = 0; i < t->n_published; i++) {
        Sherd__V1__PublishedTable *entry = t->published[i];
        TRY(visit_text(v, OBJECT_PUBLISHED, entry->oid, &entry->filter_sql, TYPE_BOOL));
    }
    for (size_t i = 0; i < t->n_statistics; i++) {
        Sherd__V1__StatisticsDesc *s = t->statistics[i];
        for (size_t k = 0; k < s->n_expression_sql; k++) {
            TRY(visit_text(v, OBJECT_STATISTICS, s->oid, &s->expression_sql[k], 0));
        }
    }
    return NULL;
}

static struct status *visit_routine(const struct visit *v, const Sherd__V1__RoutineDesc *r)
{
    for (size_t i = 0; i < r->n_params; i++) {
        TRY(visit_text(v, OBJECT_ROUTINE, 0, &r->params[i]->default_sql, r->params[i]->type));
    }
    for (size_t i = 0; i < r->n_statements; i++) {
        Sherd__V1__RoutineStatement *s = r->statements[i];
        TRY(visit_query(*v, OBJECT_ROUTINE, 0, &s->query_sql, &s->sources, &s->n_sources));
    }
    return NULL;
}

struct status *definitions_each(const ProtobufCMessage *descriptor, definition_visit fn, void *ctx)
{
    if (descriptor->descriptor == &sherd__v1__routine_desc__descriptor) {
        const Sherd__V1__RoutineDesc *r = (const Sherd__V1__RoutineDesc *)descriptor;
        return visit_routine(&(struct visit){{.routine = r}, r->id, fn, ctx}, r);
    }
    if (descriptor->descriptor == &sherd__v1__table_desc__descriptor) {
        Sherd__V1__TableDesc *t = (Sherd__V1__TableDesc *)descriptor;
        return visit_table(&(struct visit){{.table = t}, t->id, fn, ctx}, t);
    }
    Sherd__V1__TypeDesc *t = (Sherd__V1__TypeDesc *)descriptor;
    struct visit v = {{.domain = t}, t->id, fn, ctx};
    TRY(visit_text(&v, OBJECT_TYPE, type_user(USER_DOMAIN, t->id), &t->default_sql, t->base_type));
    return visit_checks(&v, t->checks, t->n_checks);
}

bool definition_is_unbound(const struct definition *def)
{
    return def->sources != NULL && *def->n_sources == 0 && def->routine == NULL &&
           strstr(*def->sql, " FROM ") != NULL;
}

const Sherd__V1__TableDesc *sources_as_view(struct arena *a, Sherd__V1__ViewSource **sources,
                                            size_t n)
{
    Sherd__V1__TableDesc *view = ARENA_NEW(a, Sherd__V1__TableDesc);
    sherd__v1__table_desc__init(view);
    view->sources = sources;
    view->n_sources = n;
    return view;
}

/* ---- ids in a text ---- */

static bool skip_prefix(const char **io_text, const char *prefix)
{
    bool has_it = strncmp(*io_text, prefix, strlen(prefix)) == 0;
    *io_text += has_it ? strlen(prefix) : 0;
    return has_it;
}

/* A doubled quote continues the name or the literal. Returns NULL if it is not closed. */
static const char *closing_quote(const char *open)
{
    const char *close = strchr(open + 1, *open);
    while (close != NULL && close[1] == *open) {
        close = strchr(close + 2, *open);
    }
    return close;
}

static bool is_word_byte(char c)
{
    return isalnum((unsigned char)c) || c == '_' || c == '$' || !isascii(c);
}

/* Whether `word` stands just before `at`, and is not the end of a longer word. */
static bool follows(const char *sql, size_t at, const char *word)
{
    size_t n = strlen(word);
    return at >= n && strncasecmp(sql + at - n, word, n) == 0 &&
           (at == n || !is_word_byte(sql[at - n - 1]));
}

/* A user's function of the same name has its quoted id before it. */
static bool follows_builtin(const char *sql, size_t at, const char *call)
{
    return follows(sql, at, call) && !text_ends_with(sql, at - strlen(call), "\".");
}

/* Whether the literal between the quotes at `open` and `close` holds ids, and of which class. */
static bool is_id_literal(const char *sql, size_t open, size_t close, enum object_class *out)
{
    const char *cast = sql + close + 1;
    if (open + 1 + strspn(sql + open + 1, DIGITS "{,}NUL") != close) {
        return false;
    }
    *out = OBJECT_RELATION;
    if (follows_builtin(sql, open, "nextval(") || follows_builtin(sql, open, "currval(") ||
        follows_builtin(sql, open, "setval(")) {
        return true; /* Earlier releases wrote an id here with any cast, or with none. */
    }
    if (!skip_prefix(&cast, "::")) {
        return false;
    }
    skip_prefix(&cast, "pg_catalog.");
    if (skip_prefix(&cast, "regtype") || skip_prefix(&cast, "regconfig") ||
        skip_prefix(&cast, "regdictionary")) {
        *out = OBJECT_TYPE;
    } else if (skip_prefix(&cast, "regnamespace")) {
        *out = OBJECT_SCHEMA;
    } else {
        return skip_prefix(&cast, "regclass");
    }
    return true;
}

static struct id_token number_token(enum object_class class, const char *digits)
{
    return (struct id_token){class, slice_make(digits, strspn(digits, DIGITS)),
                             (uint32_t)strtoul(digits, NULL, 10),
                             digits[-1] == '{' || digits[-1] == ','};
}

static bool next_in_list(struct id_scanner *s, struct id_token *out)
{
    s->at += strcspn(s->sql + s->at, DIGITS "'");
    if (s->at == s->list_end) {
        s->at++;
        s->list_end = 0;
        return false;
    }
    *out = number_token(s->class, s->sql + s->at);
    s->at += out->text.len;
    return true;
}

/* The position after the parenthesis that encloses `at`, or 0. */
static size_t group_start(const char *sql, size_t at)
{
    char quote = '\0';
    for (int depth = 0; at > 0; at--) {
        char c = sql[at - 1];
        if (c == quote) {
            quote = '\0';
        } else if (quote == '\0' && (c == '"' || c == '\'')) {
            quote = c;
        } else if (quote == '\0') {
            depth += (c == ')') - (c == '(');
        }
        if (depth < 0) {
            break;
        }
    }
    return at;
}

/* Whether a name at `at` is that of a type or a collation. Stored texts come from the deparser, which writes
 * single spaces, and keywords in upper case. */
static bool is_place_of_type(const char *sql, size_t at)
{
    if (text_ends_with(sql, at, "::") || follows(sql, at, "COLLATE ")) {
        return true;
    }
    size_t start = at >= 2 && sql[at - 1] == ' ' ? group_start(sql, at) : 0;
    if (start > 0 && follows(sql, at, "RETURNING ")) {
        return true;
    }
    const char *group = sql + start;
    if (start == 0 || skip_prefix(&group, "SELECT ") || skip_prefix(&group, "WITH ")) {
        return false;
    }
    if (follows(sql, at, "AS ")) {
        return follows(sql, start, "CAST(") || follows(sql, start, "xmlserialize(");
    }
    char last = sql[at - 2]; /* In the definition of a column, the type follows a name. */
    return last == '"' || (is_word_byte(last) && !isupper((unsigned char)last));
}

static bool is_called(const char *name)
{
    const char *close = *name == '"' ? closing_quote(name) : NULL;
    while (is_word_byte(*name)) {
        name++;
    }
    return (close != NULL ? close[1] : *name) == '(';
}

/* Whether the quoted name between `open` and `close` stands for a type, a routine or an extension. A column,
 * a table or an alias may be spelled like an id, so its place in the text decides. */
static bool is_id_name(const char *sql, const char *open, const char *close, struct id_token *out)
{
    size_t at = (size_t)(open - sql);
    if (open[1] != '#' || text_ends_with(sql, at, ".")) {
        return false;
    }
    *out = number_token(OBJECT_TYPE, open + 2);
    if (open + 2 + out->text.len == close) {
        if (type_is_user(out->oid)) {
            return close[1] == '(' || is_place_of_type(sql, at);
        }
        out->class = OBJECT_ROUTINE;
        return close[1] == '.' && (follows(sql, at, "OPERATOR(") || is_called(close + 2));
    }
    *out = (struct id_token){OBJECT_EXTENSION, slice_make(open + 2, (size_t)(close - open - 2)), 0,
                             false};
    return close[1] == '.' &&
           (follows(sql, at, "OPERATOR(") || is_called(close + 2) || is_place_of_type(sql, at));
}

bool id_scanner_next(struct id_scanner *s, struct id_token *out)
{
    for (;;) {
        if (s->list_end != 0 && next_in_list(s, out)) {
            return true;
        }
        const char *open = strpbrk(s->sql + s->at, "'\"");
        const char *close = open != NULL ? closing_quote(open) : NULL;
        if (close == NULL) {
            return false;
        }
        size_t first = (size_t)(open - s->sql);
        size_t last = (size_t)(close - s->sql);
        s->at = last + 1;
        if (*open == '"' && is_id_name(s->sql, open, close, out)) {
            return true;
        }
        if (*open == '\'' && is_id_literal(s->sql, first, last, &s->class)) {
            s->at = first + 1;
            s->list_end = last;
        }
    }
}

const char *definition_shown(struct arena *a, const char *sql)
{
    struct id_scanner scanner = {.sql = sql};
    struct id_token token;
    const char *shown = "";
    const char *rest = sql;
    while (id_scanner_next(&scanner, &token)) {
        if (token.class == OBJECT_ROUTINE) {
            const char *digits = (const char *)token.text.data;
            shown = arena_printf(a, "%s%.*s", shown, (int)(digits - strlen("\"#") - rest), rest);
            rest = digits + token.text.len + strlen("\".");
        }
    }
    return arena_printf(a, "%s%s", shown, rest);
}
