/* What the stores tell the account of base/disk/space.h. */
#ifndef BASE_FILES_DISK_SPACE_H
#define BASE_FILES_DISK_SPACE_H

#include "base/disk/space.h"
#include "base/list.h"

/* The store keeps these figures current. */
struct space_store {
    struct list link;
    uint64_t memtable_bytes;
    _Atomic uint64_t unflushed_bytes, table_bytes, largest_table_bytes;
    _Atomic uint64_t new_table_bytes; /* the size that compactions give a file */
    _Atomic bool is_doubled;          /* by a mirror, beyond these figures */
    _Atomic uint64_t removed_bytes;   /* of files that are being freed */
};

void space_add_store(struct space_store *s);
void space_remove_store(struct space_store *s);
/* With each batch. */
void space_count_intake(uint64_t bytes);

#endif
