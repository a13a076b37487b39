/* An item as bulk/sorter.h gives it, and as txn_run.h writes it. */
#ifndef ROUTER_TXN_SORTED_H
#define ROUTER_TXN_SORTED_H

#include "base/slice.h"

struct sorted {
    uint32_t group;
    struct slice key, value, note;
};

#endif
