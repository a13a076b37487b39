/* See catalog_names.h. */
#include "catalog_names.h"

#include "metadata/catalog.h"

static bool put_label(const struct catalog *c, type_oid type, int64_t number, struct buf *out)
{
    const Sherd__V1__TypeDesc *t = catalog_type_by_id(c, type_user_id(type));
    size_t low = 0, high = t != NULL ? t->n_labels : 0;
    while (low < high) {
        size_t mid = (low + high) / 2;
        if (t->labels[mid]->number < number) {
            low = mid + 1;
        } else {
            high = mid;
        }
    }
    if (t == NULL || low == t->n_labels || t->labels[low]->number != number) {
        return false;
    }
    buf_put_slice(out, slice_str(t->labels[low]->name));
    return true;
}

bool catalog_find_label(const struct catalog *c, type_oid type, struct slice name, int64_t *out)
{
    const Sherd__V1__TypeDesc *t = catalog_type_by_id(c, type_user_id(type));
    for (size_t i = 0; t != NULL && i < t->n_labels; i++) {
        if (slice_eq(slice_str(t->labels[i]->name), name)) {
            *out = t->labels[i]->number;
            return true;
        }
    }
    return false;
}

static int fields_in(void *c, type_oid type, struct arena *a, const struct type_field **out)
{
    const Sherd__V1__TypeDesc *t = catalog_type_by_id(c, type_user_id(type));
    int n = t != NULL ? (int)t->n_fields : 0;
    struct type_field *fields = ARENA_ARRAY(a, struct type_field, n + 1);
    for (int i = 0; i < n; i++) {
        const Sherd__V1__TypeField *f = t->fields[i];
        fields[i] = (struct type_field){f->type, f->typmod, f->dropped, arena_strdup(a, f->name),
                                        f->domain};
    }
    *out = fields;
    return t != NULL ? n : -1;
}

static int labels_in(void *c, type_oid type, struct arena *a, const int64_t **out)
{
    const Sherd__V1__TypeDesc *t = catalog_type_by_id(c, type_user_id(type));
    int n = t != NULL ? (int)t->n_labels : 0;
    int64_t *numbers = ARENA_ARRAY(a, int64_t, n + 1);
    for (int i = 0; i < n; i++) {
        numbers[i] = t->labels[i]->number;
    }
    *out = numbers;
    return n;
}

static bool put_in(void *c, type_oid type, int64_t id, struct buf *out)
{
    return type_is_user(type) && put_label(c, type, id, out);
}

static struct status *find_in(void *c, type_oid type, struct slice name, int64_t *out)
{
    return type_is_user(type) && catalog_find_label(c, type, name, out)
               ? NULL
               : status_new(UNSUPPORTED, "\"%.*s\" cannot be looked up without a session",
                            (int)name.len, (const char *)name.data);
}

/* The constants of kept texts were judged when they were written. */
static struct status *judge_in(void *c, const struct type_field *field, const struct datum *value)
{
    (void)c;
    (void)field;
    (void)value;
    return NULL;
}

const struct type_names catalog_names = {
    .put = put_in, .find = find_in, .labels = labels_in, .fields = fields_in, .judge = judge_in};
