/* SQL text: quoting, and the little that the library needs to know about a statement. */
#include "internal.h"

#include <stdlib.h>
#include <string.h>

/* The C library's functions follow the program's locale. In Turkish, "COMMIT" is not "commit". */
static int lower(char c)
{
    return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c;
}

bool text_is_letter(char c)
{
    return (lower(c) >= 'a' && lower(c) <= 'z') || c == '_';
}

bool text_is_space(char c)
{
    return c == ' ' || (c >= '\t' && c <= '\r');
}

bool text_starts_with(const char *text, const char *start)
{
    for (; *start != '\0' && lower(*text) == lower(*start); start++) {
        text++;
    }
    return *start == '\0';
}

static const char *text_find(const char *text, const char *part)
{
    while (*text != '\0' && !text_starts_with(text, part)) {
        text++;
    }
    return *text != '\0' ? text : NULL;
}

bool text_has_word(const char *sql, const char *word)
{
    for (const char *at = text_find(sql, word); at != NULL; at = text_find(at + 1, word)) {
        if ((at == sql || !text_is_letter(at[-1])) && !text_is_letter(at[strlen(word)])) {
            return true;
        }
    }
    return false;
}

bool text_has_several(const char *sql)
{
    const char *rest = sql + strcspn(sql, ";");
    return rest[strspn(rest, "; \t\r\n")] != '\0';
}

/* The first of the characters that are doubled is the quote. */
static char *quote(const char *prefix, const char *text, const char *doubled)
{
    char *out = malloc(strlen(prefix) + 2 * strlen(text) + 3);
    if (out == NULL) {
        return NULL;
    }
    char *at = mempcpy(out, prefix, strlen(prefix));
    *at++ = doubled[0];
    for (; *text != '\0'; text++) {
        if (strchr(doubled, *text) != NULL) {
            *at++ = *text;
        }
        *at++ = *text;
    }
    *at++ = doubled[0];
    *at = '\0';
    return out;
}

/* The space keeps the E from joining a word before it. */
char *sherd_quote_literal(const char *text)
{
    if (text == NULL) {
        return strdup("NULL");
    }
    return quote(strchr(text, '\\') != NULL ? " E" : "", text, "'\\");
}

char *sherd_quote_identifier(const char *name)
{
    return name != NULL ? quote("", name, "\"") : NULL;
}
