/*
 * Statements end at ';' outside of quotes, dollar quotes, comments, parentheses and BEGIN ATOMIC ... END: the lexical
 * rules of PostgreSQL, as far as they matter for that. Text arrives line by line; the state carries
 * over.
 */
#include "client/split.h"

#include "internal.h"

#include <string.h>

enum { PLAIN, SINGLE, ESCAPED, DOUBLE, LINE_COMMENT, BLOCK_COMMENT, DOLLAR };

void splitter_reset(struct splitter *sp)
{
    memset(sp, 0, sizeof(*sp));
}

void splitter_pass_semicolon(struct splitter *sp)
{
    if (sp->body == ATOMIC_NONE) {
        sp->verb = VERB_NONE;
    } else {
        sp->body = ATOMIC_BETWEEN;
    }
}

bool splitter_is_idle(const struct splitter *sp)
{
    return sp->state == PLAIN && sp->paren_depth == 0 && !sp->has_text;
}

bool splitter_is_in_quotes(const struct splitter *sp)
{
    return sp->state != PLAIN && sp->state != LINE_COMMENT;
}

size_t split_step(enum trail_bytes trail, const char *s)
{
    unsigned char c = (unsigned char)*s;
    bool is_single =
        c < 0x80 || trail == TRAIL_NEVER_ASCII || (trail == TRAIL_SJIS && c >= 0xa1 && c <= 0xdf);
    return is_single || (unsigned char)s[1] < '0' ? 1 : 2;
}

/* The length of the identifier at s, or 0. */
static size_t word_length(const struct splitter *sp, const char *s, size_t len, bool takes_dollar)
{
    size_t i = 0;
    while (i < len &&
           (text_is_letter(s[i]) || (unsigned char)s[i] >= 0x80 ||
            (i > 0 && ((s[i] >= '0' && s[i] <= '9') || (takes_dollar && s[i] == '$'))))) {
        i += split_step(sp->trail, s + i);
    }
    return i;
}

/* The length of "$tag$" at s, or 0. A tag may have any length, so only its FNV-1a hash is kept. */
static size_t dollar_tag(const struct splitter *sp, const char *s, size_t len, uint64_t *out_hash)
{
    size_t end = *s == '$' ? 1 + word_length(sp, s + 1, len - 1, false) : len;
    if (end >= len || s[end] != '$') {
        return 0;
    }
    *out_hash = UINT64_C(0xcbf29ce484222325);
    for (size_t i = 1; i < end; i++) {
        *out_hash = (*out_hash ^ (unsigned char)s[i]) * UINT64_C(0x100000001b3);
    }
    return end + 1;
}

static bool is_keyword(const char *s, size_t len, const char *word)
{
    return len == strlen(word) && text_starts_with(s, word);
}

static enum split_verb next_verb(enum split_verb verb, const char *s, size_t len)
{
    switch (verb) {
    case VERB_NONE:
        return is_keyword(s, len, "create") ? VERB_CREATE
               : is_keyword(s, len, "copy") ? VERB_COPY
                                            : VERB_OTHER;
    case VERB_CREATE:
        if (is_keyword(s, len, "or") || is_keyword(s, len, "replace")) {
            return VERB_CREATE;
        }
        return is_keyword(s, len, "function") || is_keyword(s, len, "procedure") ? VERB_ROUTINE
                                                                                 : VERB_OTHER;
    case VERB_COPY:
        return is_keyword(s, len, "from") ? VERB_COPY_FROM : VERB_COPY;
    case VERB_COPY_FROM:
        return is_keyword(s, len, "stdin") || is_keyword(s, len, "stdout") ? VERB_COPY_STDIN
                                                                           : VERB_OTHER;
    default:
        return verb;
    }
}

/* The body of a routine lasts until an END in the place of a statement. Anywhere else, the word ends a
 * CASE or is a label. len is 0 unless the token is a word. */
static void see_token(struct splitter *sp, const char *s, size_t len)
{
    if (sp->body == ATOMIC_NONE) {
        bool begins = sp->is_after_begin && is_keyword(s, len, "atomic");
        sp->body = begins ? ATOMIC_BETWEEN : ATOMIC_NONE;
        sp->verb = next_verb(sp->verb, s, len);
    } else if (sp->body == ATOMIC_BETWEEN && is_keyword(s, len, "end")) {
        sp->body = ATOMIC_NONE;
    } else {
        sp->body = *s == ';' ? ATOMIC_BETWEEN : ATOMIC_STATEMENT;
    }
    sp->is_after_begin = sp->verb == VERB_ROUTINE && is_keyword(s, len, "begin");
}

/* One step outside of everything. Returns how many characters it took. */
static size_t step_plain(struct splitter *sp, const char *s, size_t i, size_t len)
{
    char c = s[i];
    char next = i + 1 < len ? s[i + 1] : '\0';
    if (c == '-' && next == '-') {
        sp->state = LINE_COMMENT;
        return 2;
    }
    if (c == '/' && next == '*') {
        sp->state = BLOCK_COMMENT;
        sp->comment_depth = 1;
        return 2;
    }
    if (text_is_space(c)) {
        return 1;
    }
    bool continues_escaped = sp->is_after_escaped;
    sp->is_after_escaped = false;
    sp->has_text = true;
    size_t n = word_length(sp, s + i, len - i, true);
    if (sp->paren_depth == 0 && (i == 0 || s[i - 1] != '.' || c == ';')) {
        see_token(sp, s + i, n);
    }
    if ((c == 'e' || c == 'E') && next == '\'') {
        sp->state = ESCAPED;
        return 2;
    }
    if (c == '\'') {
        sp->state = continues_escaped ? ESCAPED : SINGLE;
    } else if (c == '"') {
        sp->state = DOUBLE;
    } else if (c == '(') {
        sp->paren_depth++;
    } else if (c == ')' && sp->paren_depth > 0) {
        sp->paren_depth--;
    } else if (c == '$' && (n = dollar_tag(sp, s + i, len - i, &sp->dollar_hash)) > 0) {
        sp->state = DOLLAR;
    }
    return n > 0 ? n : 1;
}

static size_t step_block_comment(struct splitter *sp, const char *s, size_t i, size_t len)
{
    char next = i + 1 < len ? s[i + 1] : '\0';
    if (s[i] == '/' && next == '*') {
        sp->comment_depth++;
        return 2;
    }
    if (s[i] == '*' && next == '/') {
        if (--sp->comment_depth == 0) {
            sp->state = PLAIN;
        }
        return 2;
    }
    return 1;
}

static size_t step_dollar(struct splitter *sp, const char *s, size_t i, size_t len)
{
    uint64_t hash = 0;
    size_t tag = dollar_tag(sp, s + i, len - i, &hash);
    if (tag > 0 && hash == sp->dollar_hash) {
        sp->state = PLAIN;
        return tag;
    }
    return 1;
}

size_t split_statement(struct splitter *sp, const char *s, size_t len)
{
    size_t i = 0;
    while (i < len) {
        char c = s[i];
        bool is_pair = i + 1 < len && s[i + 1] == c;
        switch (sp->state) {
        case PLAIN:
            if ((c == ';' && sp->paren_depth == 0 && sp->body == ATOMIC_NONE) || c == '\\' || (c == ':' && !is_pair)) {
                return i + 1;
            }
            i += step_plain(sp, s, i, len) + (c == ':');
            break;
        case SINGLE:
        case DOUBLE: /* a doubled quote ends and begins again, which comes to the same */
            if (c == (sp->state == SINGLE ? '\'' : '"')) {
                sp->state = PLAIN;
            }
            i++;
            break;
        case ESCAPED:
            if (c == '\'' && !is_pair) {
                sp->state = PLAIN;
                sp->is_after_escaped = true;
            }
            i += c == '\\' || (c == '\'' && is_pair);
            i += i < len ? split_step(sp->trail, s + i) : 0;
            break;
        case LINE_COMMENT:
            if (c == '\n' || c == '\r') {
                sp->state = PLAIN;
            }
            i++;
            break;
        case BLOCK_COMMENT:
            i += step_block_comment(sp, s, i, len);
            break;
        default:
            i += step_dollar(sp, s, i, len);
        }
    }
    return 0;
}
