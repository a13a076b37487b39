/* cmocka, with the headers that it wants before it, in the order it wants. */
#ifndef TEST_BASE_CMOCKA_ALL_H
#define TEST_BASE_CMOCKA_ALL_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/buggify.h"
#include "base/status.h"

/* SHERD_CASE selects test cases. SHERD_BUG names a bug to plant, or a Raft rule to switch off. */
__attribute__((constructor)) static void select_case_and_bug(void)
{
    const char *bug = getenv("SHERD_BUG");
    cmocka_set_test_filter(getenv("SHERD_CASE"));
    if (bug != NULL && !bug_set(bug, true)) {
        unsigned long rule = strtoul(bug, NULL, 10);
        assert_in_range(rule, 1, RAFT_RULE_COUNT - 1);
        raft_rule_off[rule] = 1;
    }
}

static inline void assert_ok(struct status *st)
{
    if (st != NULL) {
        fail_msg("unexpected error: %s %s", st->sqlstate, st->message);
    }
}

#endif
