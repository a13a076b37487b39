/*
 * See regex.h. This file compiles patterns and caches them.
 *
 * A search takes its pattern out of the cache and puts it back when it is closed. So a search can
 * yield while it extends the pattern's DFA: another fiber that needs the same pattern meanwhile
 * compiles its own copy.
 */
#include "regex_internal.h"

#include "base/check.h"
#include "base/thread.h"

struct cached_regex {
    struct regex *regex;
    size_t size; /* bytes, when it was put back */
};

/* The most recently used pattern is last. */
static _Thread_local struct cached_regex cache[REGEX_CACHE_COUNT];
static _Thread_local size_t cache_count;
static _Thread_local size_t cache_size;

struct status *regex_invalid(const char *reason)
{
    return status_sql(INVALID, "2201B", "invalid regular expression: %s", reason);
}

bool regex_set_option(struct regex_options *o, uint32_t letter)
{
    switch (letter) {
    case 'b':
        o->syntax = REGEX_BASIC;
        return true;
    case 'e':
        o->syntax = REGEX_EXTENDED;
        return true;
    case 'q':
        o->syntax = REGEX_LITERAL;
        return true;
    case 'c':
    case 'i':
        o->ignores_case = letter == 'i';
        return true;
    case 't':
    case 'x':
        o->is_expanded = letter == 'x';
        return true;
    case 'm':
    case 'n':
    case 'p':
    case 's':
    case 'w':
        o->stops_at_newline = letter != 's' && letter != 'w';
        o->anchors_at_newline = letter != 's' && letter != 'p';
        return true;
    default:
        return false;
    }
}

/* ---- compiling ---- */

static struct status *compile_automaton(struct regex *re)
{
    TRY(regex_parse(re));
    TRY(regex_build_nfa(re));
    return regex_dfa_create(re);
}

static struct status *compile(struct slice pattern, struct regex_options options,
                              struct regex **out)
{
    if (pattern.len > REGEX_PATTERN_SIZE_MAX) {
        return status_detail(status_sql(LIMIT, "54000", "regular expression is too long"),
                             "The limit is %d bytes.", REGEX_PATTERN_SIZE_MAX);
    }
    struct arena *a = arena_create(0);
    struct regex *re = ARENA_NEW(a, struct regex);
    *re = (struct regex){.arena = a, .pattern = arena_copy(a, pattern), .options = options};
    struct status *st = compile_automaton(re);
    if (st != NULL) {
        arena_destroy(a);
        return st;
    }
    re->groups = ARENA_ARRAY(a, struct regex_span, re->group_count + 1);
    arena_set_account(a, NULL); /* it outlives the statement */
    *out = re;
    return NULL;
}

/* ---- the cache ---- */

static bool options_equal(const struct regex_options *x, const struct regex_options *y)
{
    return x->syntax == y->syntax && x->ignores_case == y->ignores_case &&
           x->is_expanded == y->is_expanded && x->stops_at_newline == y->stops_at_newline &&
           x->anchors_at_newline == y->anchors_at_newline && x->is_ascii == y->is_ascii;
}

static struct regex *cache_remove(size_t index)
{
    struct regex *re = cache[index].regex;
    cache_size -= cache[index].size;
    cache_count--;
    memmove(&cache[index], &cache[index + 1], (cache_count - index) * sizeof(*cache));
    return re;
}

static struct regex *cache_take(struct slice pattern, const struct regex_options *options)
{
    for (size_t i = cache_count; i-- > 0;) {
        const struct regex *re = cache[i].regex;
        if (slice_eq(re->pattern, pattern) && options_equal(&re->options, options)) {
            return cache_remove(i);
        }
    }
    return NULL;
}

static void cache_clear(void)
{
    while (cache_count > 0) {
        arena_destroy(cache_remove(cache_count - 1)->arena);
    }
}

static void cache_put(struct regex *re)
{
    if (cache_count == 0) {
        thread_on_exit(cache_clear);
    }
    size_t size = arena_used(re->arena) + regex_dfa_size(re->dfa);
    while (cache_count == REGEX_CACHE_COUNT ||
           (cache_count > 0 && cache_size + size > REGEX_CACHE_SIZE_MAX)) {
        arena_destroy(cache_remove(0)->arena);
    }
    cache[cache_count++] = (struct cached_regex){re, size};
    cache_size += size;
}

/* ---- searching ---- */

struct status *regex_open(struct regex_search *s, struct slice pattern,
                          struct regex_options options, struct slice text)
{
    *s = (struct regex_search){.regex = cache_take(pattern, &options), .text = text};
    if (s->regex == NULL) {
        TRY(compile(pattern, options, &s->regex));
        ASSERT(s->regex != NULL);
    }
    return regex_match_prepare(s);
}

void regex_close(struct regex_search *s)
{
    if (s->regex != NULL) {
        cache_put(s->regex);
    }
    arena_destroy(s->arena);
    *s = (struct regex_search){0};
}

struct status *regex_test(struct regex_search *s, bool *out_found)
{
    return regex_match_test(s, out_found);
}

struct status *regex_find(struct regex_search *s, size_t from, bool wants_groups, bool *out_found)
{
    *out_found = false;
    if (from > s->text.len) {
        return NULL;
    }
    return regex_match_find(s, from, wants_groups, out_found);
}

uint32_t regex_group_count(const struct regex_search *s)
{
    return s->regex->group_count;
}

bool regex_group(const struct regex_search *s, uint64_t group, struct regex_span *out)
{
    if (group > s->regex->group_count || s->regex->groups[group].from == REGEX_NOWHERE) {
        return false;
    }
    *out = s->regex->groups[group];
    return true;
}
