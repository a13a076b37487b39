/* See same_tree.h. */
#include "same_tree.h"

#include "analyze/analyze.h"

/* Value i of two arrays. */
static bool same_value(ProtobufCType type, const void *x, const void *y, size_t i)
{
    switch (type) {
    case PROTOBUF_C_TYPE_MESSAGE:
        return same_tree(((ProtobufCMessage *const *)x)[i], ((ProtobufCMessage *const *)y)[i]);
    case PROTOBUF_C_TYPE_STRING:
        return strcmp(((char *const *)x)[i], ((char *const *)y)[i]) == 0;
    case PROTOBUF_C_TYPE_INT32:
    case PROTOBUF_C_TYPE_UINT32:
    case PROTOBUF_C_TYPE_BOOL:
    case PROTOBUF_C_TYPE_ENUM:
        return ((const int32_t *)x)[i] == ((const int32_t *)y)[i];
    default: /* a SELECT has no others */
        return false;
    }
}

static const void *member(const ProtobufCMessage *m, unsigned offset)
{
    return (const char *)m + offset;
}

static bool same_field(const ProtobufCFieldDescriptor *f, const ProtobufCMessage *x,
                       const ProtobufCMessage *y)
{
    const void *a = member(x, f->offset), *b = member(y, f->offset);
    if ((f->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
        const uint32_t *which = member(x, f->quantifier_offset),
                       *other = member(y, f->quantifier_offset);
        return *which == *other && (*which != f->id || same_value(f->type, a, b, 0));
    }
    if (f->label != PROTOBUF_C_LABEL_REPEATED) {
        return strstr(f->name, "location") != NULL || strcmp(f->name, "funcformat") == 0 ||
               same_value(f->type, a, b, 0);
    }
    const size_t *n = member(x, f->quantifier_offset), *m = member(y, f->quantifier_offset);
    bool same = *n == *m;
    for (size_t i = 0; same && i < *n; i++) {
        same = same_value(f->type, *(void *const *)a, *(void *const *)b, i);
    }
    return same;
}

bool same_tree(const ProtobufCMessage *x, const ProtobufCMessage *y)
{
    if (x == NULL || y == NULL || status_consume(analyze_stack_check())) {
        return x == y;
    }
    bool same = true;
    for (unsigned i = 0; same && i < x->descriptor->n_fields; i++) {
        same = same_field(&x->descriptor->fields[i], x, y);
    }
    return same;
}
