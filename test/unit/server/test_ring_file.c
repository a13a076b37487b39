/* The files of a node's history: bounded, and proof against torn writes. */
#include "ring_file.h"

#include "base/scoped.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#define SLOT_BYTES 16
#define SLOTS 300 /* more than one read takes */

struct fixture {
    char path[40];
    struct ring_file ring;
};

static int set_up(void **state)
{
    struct fixture *x = *state = test_malloc(sizeof(*x));
    *x = (struct fixture){"/tmp/sherd-ring-XXXXXX", {x->path, SLOT_BYTES, SLOTS}};
    return close(mkstemp(x->path));
}

static int tear_down(void **state)
{
    (void)unlink(((struct fixture *)*state)->path);
    test_free(*state);
    return 0;
}

static void fill(const struct ring_file *r, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        char text[12];
        (void)snprintf(text, sizeof(text), "%u ", i);
        assert_null(ring_put(r, i, slice_str(text)));
    }
}

static void append(void *ctx, struct slice record)
{
    buf_put_slice(ctx, record);
}

static void expect_records(const struct ring_file *r, uint64_t first, uint64_t count,
                           const char *expected)
{
    SCOPED_BUF(seen);
    assert_null(ring_each(r, first, count, append, &seen));
    buf_put_u8(&seen, 0);
    assert_string_equal(seen.data, expected);
}

static void count_record(void *ctx, struct slice record)
{
    (void)record;
    ++*(int *)ctx;
}

static void new_records_replace_the_oldest(void **state)
{
    const struct ring_file *r = &((struct fixture *)*state)->ring;
    fill(r, 2 * SLOTS + 2);
    expect_records(r, 598, 5, "598 599 600 601 302 ");
    int count = 0;
    assert_null(ring_each(r, 7, UINT64_MAX, count_record, &count));
    assert_int_equal(count, SLOTS);
    struct stat about;
    assert_int_equal(stat(r->path, &about), 0);
    assert_int_equal(about.st_size, SLOTS * SLOT_BYTES);
}

static void damaged_slots_count_as_empty(void **state)
{
    const struct ring_file *r = &((struct fixture *)*state)->ring;
    fill(r, 5);
    int fd = open(r->path, O_WRONLY | O_CLOEXEC);
    assert_int_equal(pwrite(fd, "x", 1, SLOT_BYTES + RING_HEAD_BYTES), 1);
    assert_int_equal(pwrite(fd, "\xFF\xFF", 2, 2 * SLOT_BYTES + 4), 2); /* its length */
    assert_int_equal(ftruncate(fd, 5 * SLOT_BYTES - 1), 0);
    close(fd);
    expect_records(r, 0, SLOTS, "0 3 ");
}

static void a_missing_file_is_empty_and_a_long_record_is_refused(void **state)
{
    const struct ring_file *r = &((struct fixture *)*state)->ring;
    assert_int_equal(unlink(r->path), 0);
    expect_records(r, 0, SLOTS, "");
    assert_true(status_consume(ring_put(r, 9, slice_str("eleven byte"))));
    assert_null(ring_put(r, 9, slice_str("ten bytes.")));
    expect_records(r, 0, SLOTS, "ten bytes.");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(new_records_replace_the_oldest, set_up, tear_down),
        cmocka_unit_test_setup_teardown(damaged_slots_count_as_empty, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_missing_file_is_empty_and_a_long_record_is_refused,
                                        set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
