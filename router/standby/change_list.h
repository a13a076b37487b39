/*
 * The catalog changes and the wipes of one or more marks. The changes are kept in compressed pages, as
 * sorted runs, and a merge sort leaves the last change of each key.
 */
#ifndef ROUTER_STANDBY_CHANGE_LIST_H
#define ROUTER_STANDBY_CHANGE_LIST_H

#include "api/paged_list.h"
#include "base/fiber.h"

#include "sherd/v1/standby.pb-c.h"

struct change_list { /* Set only the arena. */
    struct arena *a;
    struct {
        struct paged_list **v; /* from the oldest; the keys in each are strictly ascending */
        int n, cap;
    } runs;
    struct {
        Sherd__V1__SchemaWipe **v;
        int n, cap;
    } wipes;
};

/* Both copy what they append. */
struct status *change_list_add(struct change_list *l,
                               const Sherd__V1__MetaChange *change) STATUS_MUST_CHECK;
struct status *change_list_add_all(struct fiber *f, struct change_list *l,
                                   const Sherd__V1__StandbyCatalog *later) STATUS_MUST_CHECK;
/* It borrows from `later`. Nothing may be added to either list afterwards. */
struct status *change_list_join(struct change_list *l,
                                const struct change_list *later) STATUS_MUST_CHECK;
/* Leaves the last change of each key, in key order. The functions below need that. */
struct status *change_list_condense(struct fiber *f, struct change_list *l) STATUS_MUST_CHECK;
uint32_t change_list_count(const struct change_list *l);
/* Its bytes are valid until the next call for this list. */
Sherd__V1__MetaChange change_list_at(const struct change_list *l, uint32_t i);

#endif
