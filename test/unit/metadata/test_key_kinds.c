/* The table of key kinds: its rows are consistent, and keys find their rows and their owners. */
#include "metadata/key_kinds.h"

#include "base/scoped.h"
#include "keys.h"
#include "metadata/tombstones.h"
#include "recent_ids.h"
#include "scheduler/scheduler.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define BYTES(text) slice_make(text, sizeof(text) - 1)

static void check_field(const struct key_info *k, struct key_id_place place, const char *name)
{
    if (place.in != KEY_ID_FIELD) {
        return;
    }
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field(k->type, place.at);
    assert_non_null(strstr(field->name, name));
    for (const ProtobufCFieldDescriptor *f = k->type->fields; f <= field; f++) {
        assert_true(f->type == PROTOBUF_C_TYPE_UINT32 || f->type == PROTOBUF_C_TYPE_UINT64 ||
                    f->type == PROTOBUF_C_TYPE_ENUM || f->type == PROTOBUF_C_TYPE_STRING);
    }
}

static void test_owners_are_declared(void **state)
{
    (void)state;
    EACH_KEY_KIND(k)
    {
        check_field(k, k->object, "id");
        check_field(k, k->schema, "schema_id");
        check_field(k, k->database, "database_id");
        if (k->cache == KEY_CACHE_DECODED &&
            protobuf_c_message_descriptor_get_field_by_name(k->type, "database_id") != NULL) {
            assert_int_not_equal(k->database.in, KEY_ID_NONE);
        }
        assert_true(k->owner < KEY_OWNER_DATABASE || k->drop != KEY_DROP_STAYS);
    }
}

static void test_what_is_copied_has_a_history(void **state)
{
    (void)state;
    EACH_KEY_KIND(k)
    {
        bool is_backed_up = k->backup == KEY_COPY_COPIED;
        assert_true(is_backed_up == (k->history >= KEY_HISTORY_HOLDS));
        assert_true(is_backed_up || k->kind == KEY_KIND_RULE_SET ||
                    (k->branch != KEY_COPY_COPIED && k->cache != KEY_CACHE_DECODED));
        assert_true((k->standby >= KEY_STANDBY_COPIED) == (k->history >= KEY_HISTORY_STANDBY));
        assert_true(k->standby != KEY_STANDBY_UNDONE || k->history >= KEY_HISTORY_PAIR);
    }
}

/* They find records in catalog snapshots, and key_renumber() replaces only binary ids. */
static void test_diffs_and_restores_can_handle_what_is_copied(void **state)
{
    (void)state;
    EACH_KEY_KIND(k)
    {
        if (k->backup == KEY_COPY_COPIED && k->kind != KEY_KIND_SEQUENCE_STATE) {
            assert_non_null(k->noun);
            assert_int_equal(k->cache, KEY_CACHE_DECODED);
            assert_true(k->object.in != KEY_ID_DECIMAL && k->database.in != KEY_ID_DECIMAL);
            assert_true(k->restore != KEY_RESTORE_NAMED_BY || k->owner == KEY_OWNER_CLUSTER);
        }
    }
}

/* Code that scans a prefix also meets the kinds with longer prefixes. */
static void test_nested_kinds_are_deleted_alike(void **state)
{
    (void)state;
    EACH_KEY_KIND(outer)
    {
        EACH_KEY_KIND(inner)
        {
            if (outer->layout[0] != '\0' && slice_has_prefix(inner->prefix, outer->prefix)) {
                assert_true(outer->standby == KEY_STANDBY_LOCAL ||
                            outer->standby == inner->standby);
                assert_int_equal(outer->drop, inner->drop);
            }
        }
    }
}

static void test_the_longest_prefix_wins(void **state)
{
    (void)state;
    EACH_KEY_KIND(k)
    {
        assert_ptr_equal(key_info_of(k->prefix), k);
    }
    assert_int_equal(key_info_of(BYTES("comment/\0\0\0\1abcdefgh"))->kind, KEY_KIND_PLAN_PIN);
    assert_int_equal(key_info_of(BYTES("comment/\0\0\4\1abcdefgh"))->kind, KEY_KIND_COMMENT);
    const char *const unknown[] = {"", "name/new/x", "archive/new", "standings", "rescue/1"};
    for (size_t i = 0; i < sizeof(unknown) / sizeof(*unknown); i++) {
        assert_int_equal(key_info_of(slice_str(unknown[i]))->kind, KEY_KIND_UNKNOWN);
    }
}

static void expect_ids(struct slice key, struct slice value, struct key_ids expected)
{
    struct key_ids ids = key_ids_of(key, value);
    assert_memory_equal(&ids, &expected, sizeof(ids));
}

static void test_ids_are_read_without_decoding(void **state)
{
    (void)state;
    SCOPED_ARENA(a);
    Sherd__V1__CommentDesc comment = SHERD__V1__COMMENT_DESC__INIT;
    comment.text = arena_strdup(a, "a text before the database");
    comment.database_id = 70000;
    struct slice key = BYTES("comment/\0\0\4\1\0\0\0\7\0\0\0\0");
    struct slice value = pb_pack_in(&comment, a);
    expect_ids(key, value, (struct key_ids){7, 0, 70000});
    while (value.len-- > 0) {
        expect_ids(key, value, (struct key_ids){7, 0, 0});
    }
    expect_ids(BYTES("seq/\0\0\0\0\0\0\0\7"), BYTES("\10\7\20\5\30\6"), (struct key_ids){7, 6, 5});
    expect_ids(BYTES("name/subscription/123/4"), BYTES("\0\0\0\7"), (struct key_ids){7, 0, 123});
    expect_ids(BYTES("name/rel/\0"), BYTES("r"), (struct key_ids){0});
}

static void test_a_rescue_skips_tables_with_a_tombstone(void **state)
{
    (void)state;
    SCOPED_ARENA(a);
    struct omap map;
    omap_init(&map);
    for (uint32_t id = 1; id <= 2; id++) {
        Sherd__V1__TableDesc t = SHERD__V1__TABLE_DESC__INIT;
        t.id = t.database_id = id;
        omap_put(&map, meta_key_in(a, META_PREFIX_TABLE, id, 4), pb_pack_in(&t, a), 1);
    }
    omap_put(&map, meta_key_in(a, META_PREFIX_TOMBSTONE, 1, 4), BYTES(""), 1);
    struct rescue_tables tables = rescue_tables_read(&map, a);
    assert_int_equal(tables.count, 1);
    assert_int_equal(tables.all[0]->id, 2);
    omap_deinit(&map);
}

/* Judges a request with one id condition as the leader does. */
static bool commits(struct recent_ids *m, uint64_t *io_revision, enum id_use use, uint64_t id,
                    uint64_t checked)
{
    SCOPED_BUF(key);
    buf_put_slice(&key, BYTES(META_PREFIX_ID_CONDITION));
    buf_put_u8(&key, (uint8_t)use);
    buf_put_u64(&key, checked);
    buf_put_u64(&key, id);
    Sherd__V1__MetaCompare *compare = &(Sherd__V1__MetaCompare){.key = pb_bytes(buf_slice(&key))};
    Sherd__V1__MetaTxnRequest r = {.n_compares = 1, .compares = &compare};
    if (!recent_ids_allow(m, &r, *io_revision)) {
        return false;
    }
    recent_ids_note(m, &r, ++*io_revision);
    return true;
}

static void test_only_a_need_and_a_removal_of_one_id_conflict(void **state)
{
    (void)state;
    enum { MORE_THAN_REMEMBERED = 10000 };
    struct recent_ids m = {0};
    uint64_t now = 1;
    recent_ids_forget(&m, now);
    assert_true(commits(&m, &now, ID_NEEDED, 1, 1));
    assert_true(commits(&m, &now, ID_NEEDED, 1, 1));
    assert_true(commits(&m, &now, ID_REMOVED, 2, 1));
    assert_false(commits(&m, &now, ID_REMOVED, 1, 2));
    assert_false(commits(&m, &now, ID_NEEDED, 2, 1));
    assert_true(commits(&m, &now, ID_REMOVED, 1, 3));
    for (uint64_t id = 3; id < MORE_THAN_REMEMBERED; id++) {
        assert_true(commits(&m, &now, ID_NEEDED, id, now));
    }
    assert_true(m.floor > 1);
    assert_false(commits(&m, &now, ID_NEEDED, 2, 1));
    recent_ids_forget(&m, now);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_owners_are_declared),
        cmocka_unit_test(test_what_is_copied_has_a_history),
        cmocka_unit_test(test_diffs_and_restores_can_handle_what_is_copied),
        cmocka_unit_test(test_nested_kinds_are_deleted_alike),
        cmocka_unit_test(test_the_longest_prefix_wins),
        cmocka_unit_test(test_ids_are_read_without_decoding),
        cmocka_unit_test(test_a_rescue_skips_tables_with_a_tombstone),
        cmocka_unit_test(test_only_a_need_and_a_removal_of_one_id_conflict),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
