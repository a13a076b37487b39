/* See witness.h. */
#include "witness.h"

#include "base/audit.h"
#include "base/release.h"
#include "base/zone/set.h"

#include "sherd/v1/admin.pb-c.h"

#include <inttypes.h>

#define ROLE_NAME_BYTES 63 /* A longer name may be a token in the wrong field. */

void witness_event(struct node *n, const char *event)
{
    if (audit_begin(n->audit, event)) {
        audit_name(n->audit, "version", release_version);
        audit_end(n->audit, false);
    }
}

/* "lost=2 lost=3" */
static void put_list(struct buf *out, const ProtobufCMessage *m, const ProtobufCFieldDescriptor *d)
{
    const uint64_t *numbers;
    size_t count;
    memcpy(&numbers, (const char *)m + d->offset, sizeof(numbers));
    memcpy(&count, (const char *)m + d->quantifier_offset, sizeof(count));
    for (size_t i = 0; i < count && i < NODE_LIST_MAX; i++) {
        buf_printf(out, "%s%s=%" PRIu64, out->len > 0 ? " " : "", d->name, numbers[i]);
    }
}

/* "node_id=3 action=NODE_DRAIN". Strings and bytes stay out: they might be secret. */
static void put_numbers(struct buf *out, const ProtobufCMessage *m, int depth)
{
    for (unsigned i = 0; m != NULL && i < m->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *d = &m->descriptor->fields[i];
        const void *at = (const char *)m + d->offset;
        const char *space = out->len > 0 ? " " : "";
        if (d->label == PROTOBUF_C_LABEL_REPEATED && d->type == PROTOBUF_C_TYPE_UINT64) {
            put_list(out, m, d);
        }
        if (d->label == PROTOBUF_C_LABEL_REPEATED ||
            (d->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
            continue;
        }
        if (d->type == PROTOBUF_C_TYPE_MESSAGE && depth > 0) {
            put_numbers(out, *(const ProtobufCMessage *const *)at, depth - 1);
        } else if (d->type == PROTOBUF_C_TYPE_ENUM) {
            const ProtobufCEnumValue *v =
                protobuf_c_enum_descriptor_get_value(d->descriptor, *(const int *)at);
            buf_printf(out, "%s%s=%s", space, d->name, v != NULL ? v->name : "?");
        } else if (d->type == PROTOBUF_C_TYPE_UINT64) {
            buf_printf(out, "%s%s=%" PRIu64, space, d->name, *(const uint64_t *)at);
        } else if (d->type == PROTOBUF_C_TYPE_UINT32 || d->type == PROTOBUF_C_TYPE_BOOL) {
            buf_printf(out, "%s%s=%" PRIu32, space, d->name, *(const uint32_t *)at);
        }
    }
}

void witness_call(const struct rpc_context *caller, const char *method, const void *request,
                  const struct status *outcome, uint64_t duration_ns, void *ctx)
{
    struct audit *a = ((struct node *)ctx)->audit;
    struct slice name = slice_str(method);
    bool is_wanted = status_is(outcome, STATUS_DENIED)
                         ? !slice_has_prefix(name, slice_str("/sherd.v1.Sql/"))
                         : slice_has_prefix(name, slice_str("/sherd.v1.Admin/")) &&
                               strcmp(method, "/sherd.v1.Admin/ClusterStatus") != 0;
    if (!is_wanted || !audit_begin(a, "admin")) {
        return;
    }
    struct buf arguments = {0};
    const Sherd__V1__TestLoginRequest *trial =
        strcmp(method, "/sherd.v1.Admin/TestLogin") == 0 ? request : NULL;
    if (trial != NULL) {
        buf_printf(&arguments, "user=%.*s", ROLE_NAME_BYTES, trial->user);
    }
    const Sherd__V1__LoadZonesRequest *load =
        strcmp(method, "/sherd.v1.Admin/LoadZones") == 0 ? request : NULL;
    char version[ZONE_VERSION_MAX];
    if (load != NULL && !status_is(outcome, STATUS_DENIED) &&
        !status_consume(zone_set_check(pb_slice(load->zones), NULL, version))) {
        buf_printf(&arguments, "version=%s", version);
    }
    put_numbers(&arguments, request, 2);
    const char *user = grpc_caller_name(caller);
    audit_text(a, "user", slice_make(user, strnlen(user, ROLE_NAME_BYTES)));
    audit_name(a, "certificate", caller->certified);
    audit_name(a, "client", caller->address);
    audit_name(a, "call", method);
    audit_text(a, "arguments", buf_slice(&arguments));
    audit_outcome(a, outcome, strlen(user) <= ROLE_NAME_BYTES); /* The message repeats it. */
    audit_number(a, "duration_us", duration_ns / 1000);
    audit_end(a, false);
    buf_deinit(&arguments);
}
