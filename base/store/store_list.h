/* The LevelDB stores that are open in this process, for work that concerns them all. */
#ifndef BASE_STORE_LIST_H
#define BASE_STORE_LIST_H

#include "base/list.h"

struct store;

/* Embedded in the store. */
struct store_entry {
    struct list link;
    struct store *store;
    const char *path; /* borrowed */
    unsigned users;
};

/* When the store is open. */
void store_list_add(struct store_entry *e, struct store *s, const char *path);
/* Before it is closed. Waits while a function of base/store/all.h works on it. */
void store_list_remove(struct store_entry *e);

#endif
