/* See contention.h. */
#include "contention.h"

#include "base/order.h"

#include <stdlib.h>

static uint64_t shape_of(const Sherd__V1__StatementUsage *v)
{
    return v->shape != 0 ? v->shape : v->query_id;
}

static int by_identity(const void *a, const void *b)
{
    const Sherd__V1__StatementUsage *x = a, *y = b;
    return shape_of(x) != shape_of(y) ? order_u64(shape_of(x), shape_of(y))
           : x->role != y->role       ? order_u64(x->role, y->role)
                                      : order_u64(x->database, y->database);
}

static int by_harm(const void *a, const void *b)
{
    const Sherd__V1__StatementUsage *x = a, *y = b;
    return x->failures != y->failures ? order_u64(y->failures, x->failures)
                                      : order_u64(y->wait_us, x->wait_us);
}

size_t contention_sum(Sherd__V1__StatementUsage *v, size_t count)
{
    size_t kept = 0;
    qsort(v, count, sizeof(*v), by_identity);
    for (size_t i = 0; i < count;) {
        Sherd__V1__StatementUsage sum = v[i];
        for (i++; i < count && by_identity(&sum, &v[i]) == 0; i++) {
            sum.calls += v[i].calls;
            sum.waits += v[i].waits;
            sum.wait_us += v[i].wait_us;
            sum.gate_us += v[i].gate_us;
            sum.failures += v[i].failures;
            sum.slow_failures += v[i].slow_failures;
            sum.unreserved_failures += v[i].unreserved_failures;
        }
        if (sum.waits + sum.failures > 0) {
            v[kept++] = sum;
        }
    }
    qsort(v, kept, sizeof(*v), by_harm);
    return kept;
}

const char *contention_remedy(const Sherd__V1__StatementUsage *sum)
{
    if (2 * sum->slow_failures > sum->failures) {
        return "Its transaction paused for so long that others stopped waiting. Do slow work "
               "outside "
               "the transaction, or read the rows with FOR UPDATE.";
    }
    if (2 * sum->unreserved_failures > sum->failures) {
        return "Its transaction does not reserve what it reads. Retry after 40001, leave the "
               "isolation "
               "level and sherd.reserve_reads at their defaults, or use READ COMMITTED.";
    }
    if (sum->failures > 0) {
        return "What it read was changed before its transaction committed. If this recurs, read "
               "the "
               "rows with FOR UPDATE and in the same order everywhere, or use READ COMMITTED.";
    }
    if (2 * sum->gate_us > sum->wait_us) {
        return "Its transactions run one at a time, while they are new or could deadlock. If this "
               "lasts, read all rows of a table in one statement, and tables in the same order.";
    }
    return "It waits for transactions that use the same rows. Shorten them, add an index so that "
           "it "
           "reads fewer rows, or use BEGIN READ ONLY where nothing is written.";
}
