/* See parse_tree.h. */
#include "parse_tree.h"

#include "analyze/analyze.h"

struct status *tree_each(ProtobufCMessage *m, tree_visit fn, void *ctx)
{
    TRY(analyze_stack_check());
    TRY(fn(m, ctx));
    const ProtobufCMessageDescriptor *desc = m->descriptor;
    char *base = (char *)m;
    for (unsigned i = 0; i < desc->n_fields; i++) {
        const ProtobufCFieldDescriptor *f = &desc->fields[i];
        if (f->type != PROTOBUF_C_TYPE_MESSAGE) {
            continue;
        }
        if (f->label == PROTOBUF_C_LABEL_REPEATED) {
            size_t n;
            ProtobufCMessage **items = *(ProtobufCMessage ***)(void *)(base + f->offset);
            memcpy(&n, base + f->quantifier_offset, sizeof(n));
            for (size_t k = 0; k < n; k++) {
                TRY(tree_each(items[k], fn, ctx));
            }
            continue;
        }
        if ((f->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
            uint32_t which;
            memcpy(&which, base + f->quantifier_offset, sizeof(which));
            if (which != f->id) {
                continue;
            }
        }
        ProtobufCMessage *one = *(ProtobufCMessage **)(void *)(base + f->offset);
        if (one != NULL) {
            TRY(tree_each(one, fn, ctx));
        }
    }
    return NULL;
}
