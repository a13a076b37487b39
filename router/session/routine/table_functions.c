/*
 * See table_functions.h. The queries are inner statements in the frame of a STABLE function: they
 * have the caller's privileges, see what the calling statement sees, and cannot write. Their rows
 * and the result are kept in memory, within the budget of the statement.
 */
#include "table_functions.h"

#include "inner.h"
#include "routine_frame.h"

#include "base/scoped.h"
#include "base/stack.h"
#include "base/turn.h"
#include "sql/array.h"
#include "sql/composite.h"

#include <stdlib.h>

struct table_call {
    struct fiber *f;
    struct session *s;
    struct arena *a;
    struct composite row; /* the next row of the result */
    struct {
        struct datum *v;
        int n, cap;
    } rows;
    size_t bytes;
};

/* ---- running a query ---- */

struct query_rows {
    struct sink sink;
    struct arena *a;
    int ncols;
    type_oid *types;
    struct datum **v;
    int n, cap;
};

static struct status *take_columns(struct fiber *f, struct sink *sink,
                                   const struct plan_column *cols, int ncols)
{
    struct query_rows *q = CONTAINER_OF(sink, struct query_rows, sink);
    (void)f;
    q->ncols = ncols;
    q->types = ARENA_ARRAY(q->a, type_oid, ncols + 1);
    for (int i = 0; i < ncols; i++) {
        q->types[i] = cols[i].type;
    }
    return NULL;
}

static struct status *take_rows(struct fiber *f, struct sink *sink, const struct batch *b)
{
    struct query_rows *q = CONTAINER_OF(sink, struct query_rows, sink);
    (void)f;
    for (int r = 0; r < b->nrows; r++) {
        TRY(ARENA_ROOM(q->a, q));
        TRY(arena_reserve(q->a, sizeof(struct datum) * (size_t)(q->ncols + 1)));
        struct datum *row = q->v[q->n++] = ARENA_ARRAY(q->a, struct datum, q->ncols + 1);
        for (int c = 0; c < q->ncols; c++) {
            const struct datum *d = &b->cols[c][r];
            TRY(arena_reserve(q->a, d->is_null ? 0 : d->len));
            row[c] = d->is_null ? DATUM_NULL : datum_copy(q->a, q->types[c], d);
        }
    }
    return NULL;
}

static void release(void *parsed)
{
    parsed_free(parsed);
}

static struct status *prepare(struct table_call *c, struct slice sql, struct inner_statement *out)
{
    struct parsed *p = NULL;
    TRY(parse_sql(c->f, sql, &p));
    arena_on_free(c->a, release, p);
    if (parsed_count(p) != 1 || parsed_kind(p, 0) != STMT_QUERY) {
        return status_new(UNSUPPORTED, "the query of a table function must be one SELECT");
    }
    *out = (struct inner_statement){.parsed = p};
    return NULL;
}

static struct status *run(struct table_call *c, const struct inner_statement *q,
                          struct query_rows *out)
{
    *out = (struct query_rows){
        .sink = {.columns = take_columns, .rows = take_rows, .complete = sink_ignore_tag},
        .a = c->a};
    struct status *st = inner_run(c->f, c->s, q, &out->sink);
    if (st != NULL && !st->is_static) {
        st->position = 0; /* It is none in the client's statement. */
    }
    return st;
}

static struct status *run_text(struct table_call *c, const struct datum *sql,
                               struct query_rows *out)
{
    struct inner_statement q;
    TRY(prepare(c, datum_slice(sql), &q));
    return run(c, &q, out);
}

/* ---- making rows ---- */

/* As in PostgreSQL, values are compared and converted by their text. */
static struct status *text_of(struct table_call *c, type_oid type, const struct datum *d,
                              struct datum *out)
{
    SCOPED_BUF(text);
    *out = DATUM_NULL;
    if (!d->is_null) {
        type_output(&c->s->io, type, d, &text);
        TRY(arena_reserve(c->a, text.len));
        *out = datum_bytes(arena_copy(c->a, buf_slice(&text)));
    }
    return NULL;
}

static struct status *set_field(struct table_call *c, int field, type_oid type,
                                const struct datum *d)
{
    struct datum text;
    if (d->is_null || type == c->row.types[field]) {
        c->row.v[field] = *d;
        return NULL;
    }
    TRY(text_of(c, type, d, &text));
    return type_input(c->a, &c->s->io, c->row.types[field], -1, datum_slice(&text),
                      &c->row.v[field]);
}

static struct status *end_row(struct table_call *c)
{
    TRY(c->rows.n < ARRAY_ELEMENTS_MAX ? ARENA_ROOM(c->a, &c->rows) : array_too_large());
    TRY(composite_build(c->a, &c->row, &c->rows.v[c->rows.n]));
    c->bytes += c->rows.v[c->rows.n++].len + sizeof(struct datum);
    for (int i = 0; i < c->row.n; i++) {
        c->row.v[i] = DATUM_NULL;
    }
    return turn_share(c->f);
}

static struct status *type_mismatch(struct table_call *c, const char *what, type_oid given,
                                    int field)
{
    if (given == c->row.types[field]) {
        return NULL;
    }
    bool is_value = strcmp(what, "value") == 0;
    return status_detail(is_value ? status_sql(INVALID, "42601",
                                               "return and sql tuple descriptions are incompatible")
                                  : status_sql(INVALID, "42804", "invalid return type"),
                         "The %s has the type %s, but column %d of the result has the type %s.",
                         what, type_shown(c->a, &c->s->io, given, -1), field + 1,
                         type_shown(c->a, &c->s->io, c->row.types[field], -1));
}

/* ---- crosstab ---- */

static struct status *bad_source(const char *detail)
{
    return status_detail(status_new(INVALID, "invalid source data SQL statement"), "%s", detail);
}

static struct status *too_few_columns(void)
{
    return status_detail(status_sql(INVALID, "42601", "invalid return type"),
                         "The result of crosstab needs a row name and at least one value.");
}

/* Consecutive rows with the same name make one row of the result. *out_end is the first other. */
static struct status *find_group_end(struct table_call *c, const struct query_rows *source,
                                     int first, int *out_end)
{
    struct datum name;
    TRY(text_of(c, source->types[0], &source->v[first][0], &name));
    for (*out_end = first + 1; *out_end < source->n; ++*out_end) {
        struct datum other;
        TRY(text_of(c, source->types[0], &source->v[*out_end][0], &other));
        if (other.is_null != name.is_null || !slice_eq(datum_slice(&other), datum_slice(&name))) {
            break;
        }
    }
    return NULL;
}

/* The values of a group fill the columns from left to right. */
static struct status *crosstab_by_position(struct table_call *c, const struct datum *sql)
{
    struct query_rows source;
    TRY(run_text(c, sql, &source));
    if (source.n == 0) {
        return NULL;
    }
    if (source.ncols != 3) {
        return bad_source("The provided SQL must return 3 columns: rowid, category, and values.");
    }
    if (c->row.n < 2) {
        return too_few_columns();
    }
    TRY(type_mismatch(c, "row name", source.types[0], 0));
    for (int i = 1; i < c->row.n; i++) {
        TRY(type_mismatch(c, "value", source.types[2], i));
    }
    for (int first = 0, end = 0; first < source.n; first = end) {
        TRY(find_group_end(c, &source, first, &end));
        c->row.v[0] = source.v[first][0];
        for (int i = 1; i < c->row.n && first + i <= end; i++) {
            c->row.v[i] = source.v[first + i - 1][2];
        }
        TRY(end_row(c));
    }
    return NULL;
}

struct category {
    struct slice name;
    int position;
};

struct categories {
    struct category *v; /* in order of name */
    int n;
};

static int by_name(const void *p, const void *q)
{
    return slice_cmp(((const struct category *)p)->name, ((const struct category *)q)->name);
}

static struct status *bad_categories(const char *rule)
{
    return status_sql(INVALID, "42601", "provided \"categories\" SQL must %s", rule);
}

static struct status *read_categories(struct table_call *c, const struct datum *sql,
                                      struct categories *out)
{
    struct query_rows given;
    TRY(run_text(c, sql, &given));
    TRY(arena_reserve(c->a, sizeof(struct category) * (size_t)given.n));
    *out = (struct categories){ARENA_ARRAY(c->a, struct category, given.n + 1), given.n};
    if (given.n > 0 && given.ncols != 1) {
        return bad_categories("return 1 column of at least one row");
    }
    for (int i = 0; i < given.n; i++) {
        struct datum name;
        TRY(text_of(c, given.types[0], &given.v[i][0], &name));
        if (name.is_null) {
            return bad_categories("not return NULL values");
        }
        out->v[i] = (struct category){datum_slice(&name), i};
    }
    qsort(out->v, (size_t)out->n, sizeof(*out->v), by_name);
    for (int i = 1; i < out->n; i++) {
        if (by_name(&out->v[i - 1], &out->v[i]) == 0) {
            return status_sql(INVALID, "42710", "duplicate category name");
        }
    }
    return NULL;
}

/* A source row ends with its category and its value. An unlisted category is ignored. */
static struct status *place_value(struct table_call *c, const struct categories *categories,
                                  const struct query_rows *source, const struct datum *row)
{
    int at = source->ncols - 2;
    struct datum name;
    TRY(text_of(c, source->types[at], &row[at], &name));
    struct category wanted = {.name = datum_slice(&name)};
    const struct category *found =
        name.is_null
            ? NULL
            : bsearch(&wanted, categories->v, (size_t)categories->n, sizeof(wanted), by_name);
    return found != NULL ? set_field(c, at + found->position, source->types[at + 1], &row[at + 1])
                         : NULL;
}

static struct status *crosstab_by_category(struct table_call *c, const struct datum *args)
{
    struct categories categories;
    struct query_rows source;
    if (c->row.n < 2) {
        return too_few_columns();
    }
    TRY(read_categories(c, &args[1], &categories));
    TRY(run_text(c, &args[0], &source));
    if (source.n == 0) {
        return NULL;
    }
    if (categories.n == 0) {
        return bad_categories("return 1 column of at least one row");
    }
    if (source.ncols < 3) {
        return bad_source("The provided SQL must return 3 columns: rowid, category, and values.");
    }
    if (source.ncols - 2 + categories.n != c->row.n) {
        return status_detail(status_sql(INVALID, "42601", "invalid return type"),
                             "Query-specified return tuple has %d columns but crosstab returns %d.",
                             c->row.n, source.ncols - 2 + categories.n);
    }
    for (int first = 0, end = 0; first < source.n; first = end) {
        TRY(find_group_end(c, &source, first, &end));
        for (int i = 0; i < source.ncols - 2; i++) {
            TRY(set_field(c, i, source.types[i], &source.v[first][i]));
        }
        for (int i = first; i < end; i++) {
            TRY(place_value(c, &categories, &source, source.v[i]));
        }
        TRY(end_row(c));
    }
    return NULL;
}

/* ---- connectby ---- */

/* A node on the way from the start to the present one. */
struct tree_level {
    struct datum key;
    struct slice name;   /* the key as text */
    struct slice branch; /* the names from the start to here */
    struct query_rows children;
    int next; /* the first child that has not been visited */
};

struct tree_walk {
    struct inner_statement children_of; /* with the parent's key as $1 */
    struct slice delimiter;
    int64_t depth_max; /* 0 or less: no limit */
    bool has_branch, has_position;
    struct tree_level *v;
    int n, cap;
};

static struct status *check_tree_columns(struct table_call *c, const struct tree_walk *w)
{
    int wanted = 3 + w->has_branch + w->has_position;
    if (c->row.n != wanted) {
        return status_detail(status_sql(INVALID, "42804", "invalid return type"),
                             "The result needs %d columns, but has %d.", wanted, c->row.n);
    }
    TRY(type_mismatch(c, "key", c->row.types[0], 1));
    TRY(type_mismatch(c, "level", TYPE_INT4, 2));
    if (w->has_branch) {
        TRY(type_mismatch(c, "branch", TYPE_TEXT, 3));
    }
    return w->has_position ? type_mismatch(c, "position", TYPE_INT4, wanted - 1) : NULL;
}

static struct status *make_branch(struct table_call *c, const struct tree_walk *w,
                                  struct slice name, struct slice *out)
{
    SCOPED_BUF(branch);
    if (w->n > 0) {
        buf_put_slice(&branch, w->v[w->n - 1].branch);
        buf_put_slice(&branch, w->delimiter);
    }
    buf_put_slice(&branch, name);
    TRY(arena_reserve(c->a, branch.len));
    *out = arena_copy(c->a, buf_slice(&branch));
    return NULL;
}

/* Adds the node to the result and to the way, and looks for its children. */
static struct status *visit(struct table_call *c, struct tree_walk *w, struct datum key,
                            struct slice name)
{
    struct tree_level level = {.key = key, .name = name};
    for (int i = 0; i < w->n; i++) {
        if (slice_eq(w->v[i].name, name)) {
            return status_sql(INVALID, "42P19", "infinite recursion detected");
        }
    }
    c->row.v[0] = key;
    c->row.v[1] = w->n > 0 ? w->v[w->n - 1].key : DATUM_NULL;
    c->row.v[2] = datum_int(w->n);
    if (w->has_branch) {
        TRY(make_branch(c, w, name, &level.branch));
        c->row.v[3] = datum_bytes(level.branch);
    }
    if (w->has_position) {
        c->row.v[c->row.n - 1] = datum_int(c->rows.n + 1);
    }
    TRY(end_row(c));
    if (w->depth_max <= 0 || w->n < w->depth_max) {
        struct inner_statement q = w->children_of;
        q.values = &key;
        TRY(run(c, &q, &level.children));
    }
    if (level.children.n > 0 && level.children.ncols < 2) {
        return bad_source("The query of connectby must return a key and a parent key.");
    }
    for (int i = 0; i < 2 && level.children.n > 0; i++) {
        TRY(type_mismatch(c, "key in the table", level.children.types[i], i));
    }
    TRY(ARENA_ROOM(c->a, w));
    w->v[w->n++] = level;
    return NULL;
}

/* As in PostgreSQL, the names of the table and the columns are pieces of SQL, so that they can be
 * qualified and quoted. The query is one read-only statement with the caller's privileges. */
static struct status *children_query(struct table_call *c, const struct datum *args,
                                     bool is_ordered, struct inner_statement *out)
{
    const char *part[4] = {"", "", "", ""};
    for (int i = 0; i < 3 + is_ordered; i++) {
        TRY(arena_reserve(c->a, (size_t)args[i].len * 5));
        part[i] = arena_strndup(c->a, args[i].p, args[i].len);
    }
    struct slice sql = slice_str(arena_printf(
        c->a, "SELECT %s, %s FROM %s WHERE %s = $1 AND %s IS NOT NULL AND %s <> %s%s%s", part[1],
        part[2], part[0], part[2], part[1], part[1], part[2], is_ordered ? " ORDER BY " : "",
        part[3]));
    TRY(prepare(c, sql, out));
    out->cache_key = sql;
    out->nparams = 1;
    out->types = c->row.types;
    return NULL;
}

/* (table, key, parent key, [order,] start, depth [, delimiter]). The walk is depth-first. */
static struct status *connectby(struct table_call *c, const struct func_def *func,
                                const struct datum *args)
{
    bool is_ordered = func->args[4] == TYPE_TEXT;
    const struct datum *start = &args[3 + is_ordered];
    struct tree_walk w = {.depth_max = start[1].i,
                          .has_branch = func->nargs > 5 + is_ordered,
                          .has_position = is_ordered};
    struct datum key;
    if (w.has_branch) {
        w.delimiter = datum_slice(&start[2]);
    }
    TRY(check_tree_columns(c, &w));
    TRY(children_query(c, args, is_ordered, &w.children_of));
    TRY(type_input(c->a, &c->s->io, c->row.types[0], -1, datum_slice(start), &key));
    TRY(visit(c, &w, key, datum_slice(start)));
    while (w.n > 0) {
        struct tree_level *level = &w.v[w.n - 1];
        if (level->next == level->children.n) {
            w.n--;
            continue;
        }
        struct datum name;
        key = level->children.v[level->next++][0];
        TRY(text_of(c, c->row.types[0], &key, &name));
        TRY(visit(c, &w, key, datum_slice(&name)));
    }
    return NULL;
}

/* ---- the call ---- */

static struct status *make_rows(struct table_call *c, const struct func_def *func,
                                const struct datum *args)
{
    if (strcmp(func->name, "connectby") == 0) {
        return connectby(c, func, args);
    }
    return func->args[1] == TYPE_TEXT ? crosstab_by_category(c, args)
                                      : crosstab_by_position(c, args);
}

struct status *table_function(struct session *s, const struct func_def *func,
                              const struct datum *args, int nargs, struct arena *a,
                              struct datum *out)
{
    if (nargs == func->nargs) {
        return status_hint(status_new(UNSUPPORTED,
                                      "function returning record called in context that "
                                      "cannot accept type record"),
                           "Call %s() in FROM, with a column definition list.", func->name);
    }
    TRY(stack_check());
    struct table_call c = {.f = fiber_current(), .s = s, .a = a};
    Sherd__V1__RoutineDesc stable = SHERD__V1__ROUTINE_DESC__INIT;
    stable.volatility = 's';
    struct routine_frame frame;
    TRY(composite_read(a, &args[nargs - 1], &c.row));
    TRY(routine_enter(c.f, s, &stable, &frame));
    struct status *st = make_rows(&c, func, args);
    routine_leave(s, &frame);
    TRY(st);
    TRY(arena_reserve(a, c.bytes));
    *out = array_build(a, TYPE_RECORD, c.rows.v, c.rows.n);
    return NULL;
}
