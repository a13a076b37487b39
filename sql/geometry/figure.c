/* Figures as datums, as text and on the wire. See figure.h. */
#include "figure.h"

#include "../scalars/forms.h"

/* ---- datums ---- */

static size_t head_size(type_oid type)
{
    return type == TYPE_PATH ? 5 : type == TYPE_POLYGON ? 4 : 0;
}

static bool has_third(type_oid type)
{
    return type == TYPE_CIRCLE || type == TYPE_LINE;
}

static size_t point_count(type_oid type, struct slice s)
{
    size_t head = head_size(type);
    return type == TYPE_LSEG || type == TYPE_BOX ? 2
           : head > 0 && s.len >= head + 16      ? (s.len - head) / 16
                                                 : 1;
}

static size_t size_of(type_oid type, size_t n)
{
    return head_size(type) + 16 * n + (has_third(type) ? 8 : 0);
}

static double number_at(type_oid type, struct slice s, size_t index)
{
    size_t at = head_size(type) + 8 * index;
    uint64_t bits = at + 8 <= s.len ? get_u64(s.data + at) : 0;
    double v;
    memcpy(&v, &bits, sizeof(v));
    return v;
}

static uint8_t *set_number(uint8_t *p, double v)
{
    uint64_t bits;
    memcpy(&bits, &v, sizeof(bits));
    set_u64(p, bits);
    return p + 8;
}

struct status *figure_create(struct arena *a, type_oid type, size_t n, struct figure *out)
{
    if (n > TEXT_SIZE_MAX / 16) {
        return status_sql(LIMIT, "54000", "too many points requested");
    }
    TRY(arena_reserve(a, (n + 1) * sizeof(struct point)));
    *out = (struct figure){.type = type,
                           .n = (int)n,
                           .points = ARENA_ARRAY(a, struct point, n + 1),
                           .is_closed = type == TYPE_POLYGON};
    return NULL;
}

struct status *figure_get(struct arena *a, type_oid type, struct slice s, struct figure *out)
{
    TRY(figure_create(a, type, point_count(type, s), out));
    for (size_t i = 0; i < (size_t)out->n; i++) {
        out->points[i] = (struct point){number_at(type, s, 2 * i), number_at(type, s, 2 * i + 1)};
    }
    out->third = has_third(type) ? number_at(type, s, 2) : 0;
    out->is_closed |= type == TYPE_PATH && form_peek(s) != 0;
    return NULL;
}

struct status *figure_args(struct eval_ctx *ctx, const struct datum *args, int n,
                           struct figure *out)
{
    for (int i = 0; i < n; i++) {
        TRY(figure_get(ctx->arena, ctx->call->func->args[i], datum_slice(&args[i]), &out[i]));
    }
    return NULL;
}

struct status *figure_put(struct arena *a, const struct figure *f, struct datum *out)
{
    int n = f->type == TYPE_BOX ? 2 : f->n;
    size_t size = size_of(f->type, (size_t)n), head = head_size(f->type);
    struct box box = figure_box(f);
    TRY(arena_reserve(a, size));
    uint8_t *p = arena_alloc(a, size);
    *out = datum_bytes(slice_make(p, size));
    if (head > 0) {
        p[0] = f->is_closed;
        set_u32(p + head - 4, (uint32_t)n);
        p += head;
    }
    for (int i = 0; i < n; i++) {
        struct point v = f->type != TYPE_BOX ? f->points[i] : i == 0 ? box.high : box.low;
        p = set_number(set_number(p, v.x), v.y);
    }
    if (has_third(f->type)) {
        set_number(p, f->third);
    }
    return NULL;
}

/* ---- text ---- */

struct figure_text {
    struct slice rest;
    bool is_bad;
    struct status *range; /* of a number that no double holds */
};

static bool take(struct figure_text *t, char c)
{
    form_skip_blanks(&t->rest);
    return form_take(&t->rest, c);
}

static void expect(struct figure_text *t, char c)
{
    t->is_bad |= !take(t, c);
}

static double take_number(struct figure_text *t)
{
    form_skip_blanks(&t->rest);
    struct slice word = slice_make(t->rest.data, 0);
    double v = 0;
    for (; strchr(",()[]<>{} \t\n\r", form_peek(t->rest)) == NULL; word.len++) {
        form_next(&t->rest);
    }
    struct status *st = t->is_bad ? NULL : float_input(TYPE_FLOAT8, word, &v);
    t->is_bad |= st != NULL;
    if (st != NULL && strcmp(st->sqlstate, "22003") == 0) {
        t->range = st;
    } else {
        status_free(st);
    }
    return v;
}

static struct point take_point(struct figure_text *t)
{
    bool is_enclosed = take(t, '(');
    struct point p = {.x = take_number(t)};
    expect(t, ',');
    p.y = take_number(t);
    t->is_bad |= is_enclosed && !take(t, ')');
    return p;
}

static size_t occurrences(struct slice s, char c)
{
    size_t n = 0;
    for (size_t i = 0; i < s.len; i++) {
        n += s.data[i] == (uint8_t)c;
    }
    return n;
}

/* A parenthesis around the whole: it stands before another one, or (may_be_only) there is none. */
static bool take_outer(struct figure_text *t, bool may_be_only)
{
    struct figure_text ahead = *t;
    return take(&ahead, '(') &&
           (take(&ahead, '(') || (may_be_only && occurrences(t->rest, '(') == 1)) && take(t, '(');
}

static void take_points(struct figure_text *t, struct figure *f)
{
    bool is_open = f->type != TYPE_BOX && f->type != TYPE_POLYGON && take(t, '[');
    bool is_enclosed = is_open || take_outer(t, true);
    for (int i = 0; i < f->n && !t->is_bad; i++) {
        f->points[i] = take_point(t);
        take(t, ',');
    }
    t->is_bad |= is_enclosed && !take(t, ')') && !(is_open && take(t, ']'));
    f->is_closed = !is_open;
}

static void take_circle(struct figure_text *t, struct figure *f)
{
    bool is_enclosed = take(t, '<') || take_outer(t, false);
    f->points[0] = take_point(t);
    take(t, ',');
    f->third = take_number(t);
    t->is_bad |= f->third < 0 || (is_enclosed && !take(t, '>') && !take(t, ')'));
}

static struct status *check_line(const struct figure *f, const char *sqlstate)
{
    return f->type == TYPE_LINE && points_are_same(f->points[0], (struct point){0, 0})
               ? status_sql(INVALID, sqlstate,
                            "invalid line specification: A and B cannot both be zero")
               : NULL;
}

struct status *figure_to_line(struct figure *f, const char *sqlstate)
{
    if (points_are_same(f->points[0], f->points[1])) {
        return status_sql(INVALID, sqlstate,
                          "invalid line specification: must be two distinct points");
    }
    struct line l = figure_line(f);
    f->points[0] = (struct point){l.a, l.b};
    *f = (struct figure){.type = TYPE_LINE, .n = 1, .points = f->points, .third = l.c};
    return NULL;
}

FORM_READ(input)
{
    struct figure_text text = {.rest = s};
    struct figure f = {0};
    type_oid as = t->oid == TYPE_LINE && !take(&text, '{') ? TYPE_LSEG : t->oid;
    TRY(figure_create(a, as, head_size(as) > 0 ? occurrences(s, ',') / 2 + 1 : point_count(as, s),
                      &f));
    if (as == TYPE_CIRCLE) {
        take_circle(&text, &f);
    } else if (as == TYPE_POINT || as == TYPE_LINE) {
        f.points[0] = take_point(&text);
    } else {
        take_points(&text, &f);
    }
    if (as == TYPE_LINE) {
        expect(&text, ',');
        f.third = take_number(&text);
        expect(&text, '}');
    }
    if (text.is_bad || slice_trim(text.rest).len > 0) {
        return text.range != NULL ? text.range : input_syntax_error(t->name, s);
    }
    TRY(as != t->oid ? figure_to_line(&f, "22P02") : check_line(&f, "22P02"));
    return figure_put(a, &f, out);
}

FORM_WRITE(output)
{
    struct slice s = datum_slice(d);
    bool is_open = t->oid == TYPE_LSEG || (t->oid == TYPE_PATH && form_peek(s) == 0);
    const char *around = t->oid == TYPE_LINE     ? "{}"
                         : t->oid == TYPE_CIRCLE ? "<>"
                         : is_open               ? "[]"
                         : head_size(t->oid) > 0 ? "()"
                                                 : "";
    size_t paired = 2 * point_count(t->oid, s), each_side = strlen(around) / 2;
    buf_put(out, around, each_side);
    for (size_t i = 0; i < paired + has_third(t->oid); i++) {
        bool in_point = i < paired && t->oid != TYPE_LINE;
        buf_put(out, ",", i > 0);
        buf_put(out, "(", in_point && i % 2 == 0);
        float8_output(number_at(t->oid, s, i), io->float_cut, out);
        buf_put(out, ")", in_point && i % 2 == 1);
    }
    buf_put(out, around + each_side, each_side);
}

FORM_READ(receive)
{
    size_t n = point_count(t->oid, s), head = head_size(t->oid);
    struct figure f = {0};
    if (s.len != size_of(t->oid, n) || (head > 0 && get_u32(s.data + head - 4) != n)) {
        return form_bad_size(t);
    }
    TRY(figure_get(a, t->oid, s, &f));
    TRY(check_line(&f, "22P03"));
    if (t->oid == TYPE_CIRCLE && f.third < 0) {
        return status_sql(INVALID, "22P03", "invalid radius in external \"circle\" value");
    }
    return figure_put(a, &f, out);
}

const struct type_ops type_ops_figure = {.input = input, .output = output, .recv = receive};
