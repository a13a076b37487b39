/* Versions of rows for a backup: see export.c. */
#ifndef SHARD_EXPORT_H
#define SHARD_EXPORT_H

#include "api/archive.h"
#include "participant/part.h"

struct status *part_export(struct fiber *f, struct part *p, size_t *notes_bytes, struct arena *a,
                           const Sherd__V1__ExportRequest *q,
                           Sherd__V1__ExportReply *r) STATUS_MUST_CHECK;

#endif
