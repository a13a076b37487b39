/* The fields of an error or a notice, as PostgreSQL's protocol has them. gRPC sends some of the same. */
#ifndef ROUTER_SESSION_REPORT_FIELDS_H
#define ROUTER_SESSION_REPORT_FIELDS_H

#include "base/buf.h"
#include "base/status.h"

/* Appends the body of an ErrorResponse or a NoticeResponse. A second run is compared with the first
 * by these bytes (retry/told.c). */
void report_put_fields(struct buf *out, const char *severity, const struct status *st);

#endif
