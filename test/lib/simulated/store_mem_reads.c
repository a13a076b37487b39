/* The failed reads of simulated/mem_damage.h. Their holes belong to a file of their own, and no key changes. */
#include "store_mem.h"

#include "simulated/mem_damage.h"

enum { UNREAD_FILE = 1 };

void store_mem_fail_reads(struct store *base, struct slice start, struct slice end)
{
    hole_list_add(base->holes, UNREAD_FILE, start, end);
    status_free(store_mem_record_holes(base)); /* The disk may have crashed under this handle. */
}

void store_mem_read_again(struct store *base)
{
    if (hole_list_has_open(base->holes, UNREAD_FILE)) {
        hole_list_recover(base->holes, UNREAD_FILE, slice_make(NULL, 0), hole_key_above_all());
        status_free(store_mem_record_holes(base));
    }
}
