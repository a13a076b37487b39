/* Any text as a statement: its redacted form keeps to its limit. */
#include "fuzz.h"

#include "base/check.h"
#include "stats/redact.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice sql = slice_make(data, size);
    struct buf out = {0};
    size_t most = 32 + size % 97;
    redact(sql, most, &out);
    ASSERT(out.len <= most);
    ASSERT(redact_fingerprint(sql, redact_is_needed(sql)) != 0);
    buf_deinit(&out);
    return 0;
}
