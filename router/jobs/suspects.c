/* See router/suspects.h. */
#include "router/suspects.h"

#include "base/list.h"
#include "base/mem.h"
#include "base/scoped.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>

enum { NAME_BYTES = 64, TEXT_BYTES = 400 };

struct suspect {
    struct list link;
    suspect_redactor redact;
    pthread_mutex_t mutex; /* Its owner writes the rest under it, and others read under it. */
    uint64_t key;
    bool is_commit;
    char role[NAME_BYTES], database[NAME_BYTES], text[TEXT_BYTES];
};

static struct {
    pthread_mutex_t mutex; /* It is taken before that of a suspect. */
    struct list list;
    struct suspect *_Atomic retained;
} all = {PTHREAD_MUTEX_INITIALIZER, {&all.list, &all.list}, NULL};

struct suspect *suspect_create(suspect_redactor redact)
{
    struct suspect *x = MEM_NEW(struct suspect);
    x->redact = redact;
    pthread_mutex_init(&x->mutex, NULL);
    pthread_mutex_lock(&all.mutex);
    list_push_back(&all.list, &x->link);
    pthread_mutex_unlock(&all.mutex);
    return x;
}

void suspect_destroy(struct suspect *x)
{
    if (x != NULL) {
        pthread_mutex_lock(&all.mutex);
        list_unlink(&x->link);
        pthread_mutex_unlock(&all.mutex);
        pthread_mutex_destroy(&x->mutex);
        mem_free(x);
    }
}

void suspect_retain(struct suspect *x)
{
    suspect_destroy(atomic_exchange(&all.retained, x));
}

/* Copies as many whole characters as fit. */
static void copy_text(char *to, size_t size, struct slice text)
{
    size_t len = text.len < size ? text.len : size - 1;
    while (len > 0 && len < text.len && (text.data[len] & 0xC0) == 0x80) {
        len--;
    }
    slice_copy((uint8_t *)to, slice_make(text.data, len));
    to[len] = '\0';
}

void suspect_set(struct suspect *x, uint64_t key, const char *role, const char *database,
                 struct slice text)
{
    pthread_mutex_lock(&x->mutex);
    x->key = key;
    x->is_commit = false;
    copy_text(x->role, sizeof(x->role), slice_str(role));
    copy_text(x->database, sizeof(x->database), slice_str(database));
    copy_text(x->text, sizeof(x->text), text);
    pthread_mutex_unlock(&x->mutex);
}

uint64_t suspect_commit(struct suspect *x)
{
    pthread_mutex_lock(&x->mutex);
    x->is_commit = x->key != 0;
    pthread_mutex_unlock(&x->mutex);
    return suspect_key(x);
}

uint64_t suspect_key(const struct suspect *x)
{
    return x->is_commit ? ~x->key : x->key;
}

struct status *suspect_step_begin(uint64_t key, struct slice text, struct suspect_step *out)
{
    struct blame caller = blame_current();
    struct blame blame = {caller.statement != 0 ? caller.statement : caller.job, key};
    TRY(blocklist_check(blame));
    out->suspect = suspect_create(NULL);
    suspect_set(out->suspect, key, "", "", text);
    out->former = blame_set(blame);
    return NULL;
}

void suspect_step_end(struct suspect_step step)
{
    (void)blame_set(step.former);
    suspect_destroy(step.suspect);
}

static void describe(const struct suspect *x, struct blocked *entry)
{
    SCOPED_BUF(text);
    if (x->redact == NULL) {
        buf_printf(&text, "%s", x->text);
    } else {
        buf_printf(&text, "role \"%s\" in database \"%s\" ran %s", x->role, x->database,
                   x->is_commit ? "COMMIT after " : "");
        x->redact(slice_str(x->text), TEXT_BYTES, &text);
    }
    for (size_t i = 0; i < text.len; i++) { /* A quoted name may have control characters. */
        text.data[i] = text.data[i] < ' ' ? ' ' : text.data[i];
    }
    copy_text(entry->text, sizeof(entry->text), buf_slice(&text));
}

void suspects_describe(struct blocked *entry)
{
    pthread_mutex_lock(&all.mutex);
    LIST_FOREACH(it, &all.list)
    {
        struct suspect *x = LIST_ITEM(it, struct suspect, link);
        pthread_mutex_lock(&x->mutex);
        if (entry->key != 0 && suspect_key(x) == entry->key) {
            describe(x, entry);
        }
        pthread_mutex_unlock(&x->mutex);
    }
    pthread_mutex_unlock(&all.mutex);
}
