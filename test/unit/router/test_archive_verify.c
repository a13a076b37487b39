/* Rows that were damaged before their file got its checksums. */
#include "cmocka_all.h"

#include "archive/jobs.h"

#define BYTES(text) slice_make(text, sizeof(text) - 1)
#define KEY_7 BYTES("\0\0\x40\0\0\0\0\1\5\x80\0\0\0\0\0\0\7")

/* As the row with key 7 of table 16384 (id int PRIMARY KEY), in a backup up to timestamp 100. */
static bool passes(struct slice row, uint64_t ts)
{
    SCOPED_ARENA(a);
    SCOPED_BUF(versions);
    struct ddl d = {.a = a};
    Sherd__V1__TableDesc t = SHERD__V1__TABLE_DESC__INIT;
    Sherd__V1__IndexColumn column = SHERD__V1__INDEX_COLUMN__INIT, *columns = &column;
    Sherd__V1__ArchiveEntry entry = SHERD__V1__ARCHIVE_ENTRY__INIT, *entries = &entry;
    Sherd__V1__ArchiveManifest m = SHERD__V1__ARCHIVE_MANIFEST__INIT;
    Sherd__V1__ArchiveSpace space = SHERD__V1__ARCHIVE_SPACE__INIT;
    Sherd__V1__IndexDesc *pk = add_index(&d, &t);
    add_column(&d, &t)->type = TYPE_INT4;
    space.table_id = t.id = 16384;
    space.index_id = pk->index_id = 1;
    pk->primary = pk->unique = true;
    pk->columns = &columns;
    pk->n_columns = 1;
    entry.key = pb_bytes(key_id4(&d, "table/", t.id));
    entry.value = pb_bytes(pb_pack_in(&t, a));
    entry.until = UINT64_MAX;
    m.catalog = &entries;
    m.n_catalog = 1;
    m.to = 100;
    row_version_put(&versions, &(struct row_version){.key = KEY_7, .row = row, .ts = ts});
    return !status_consume(verify_rows(NULL, &m, &space, buf_slice(&versions)));
}

static void a_row_must_fit_its_table_its_key_and_its_backup(void **state)
{
    (void)state;
    assert_true(passes(BYTES("\1\1\0\0\0\0\7"), 100));
    assert_false(passes(BYTES("\1\1\0\0\0\0\7"), 101));
    assert_false(passes(BYTES("\1\1\0\0\0\0\6"), 100));
    assert_false(passes(BYTES("\1\1\0\0\0\7"), 100));
    assert_false(passes(BYTES("\1\2\2\0\0\0\7"), 100));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_row_must_fit_its_table_its_key_and_its_backup)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
