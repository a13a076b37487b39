/* See base/disk/budget.h. */
#include "base/disk/budget.h"

#include "base/metrics.h"

#include <stdatomic.h>

enum { SHARE_DIVISOR = 4, CREDIT_NS = 50000000 /* so much idle time is made up for */ };

static struct {
    _Atomic uint32_t mb_per_s;
    _Atomic uint64_t paid_ns; /* when all that has been charged is paid for */
    atomic_bool has_clients;
} budget;

static struct metric *charged_bytes(void)
{
    return metric_counter("sherd_disk_background_bytes_total", NULL,
                          "Bytes of background work that counted against storage.disk_mb_per_s");
}

void disk_budget_set(uint32_t disk_mb_per_s)
{
    budget.mb_per_s = disk_mb_per_s;
    (void)charged_bytes();
}

uint64_t disk_budget_charge(uint64_t now_ns, uint64_t bytes)
{
    uint32_t rate = budget.mb_per_s;
    if (rate == 0 || bytes == 0) {
        return 0;
    }
    metric_add(charged_bytes(), (int64_t)bytes);
    uint64_t cost_ns = bytes * 1000 * SHARE_DIVISOR / rate; /* 1 MB/s is a byte in 1,000 ns. */
    uint64_t earliest_ns = now_ns > CREDIT_NS ? now_ns - CREDIT_NS : 0;
    uint64_t paid_ns = budget.paid_ns, due_ns = 0;
    do {
        due_ns = (paid_ns > earliest_ns ? paid_ns : earliest_ns) + cost_ns;
    } while (!atomic_compare_exchange_weak(&budget.paid_ns, &paid_ns, due_ns));
    return due_ns > now_ns ? due_ns - now_ns : 0;
}

void disk_budget_set_clients(bool has_clients)
{
    budget.has_clients = has_clients;
}

bool disk_budget_has_clients(void)
{
    return budget.has_clients;
}
