/* A hash of what a statement has sent or done, which a second run must repeat (retry/told.c). */
#ifndef DIGEST_H
#define DIGEST_H

#include <stdint.h>

struct digest { /* of what was sent */
    uint64_t low, high;
};

#endif
