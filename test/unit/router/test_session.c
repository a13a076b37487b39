/* What a client sees of a session when calls of the transaction layer fail, and what the session
 * asks of it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/mem.h"
#include "base/scoped.h"
#include "session/functions/row_addresses.h"
#include "session_world.h"
#include "sql/array.h"
#include "sql/codec.h"
#include "sql/composite.h"

#include <string.h>

struct step {
    const char *sql, *want;
};

struct scenario {
    const char *name;
    const char *calls; /* of the transaction layer, all in all */
    struct step steps[16];
};

/* Each begins with t = (1, 10), (2, 20), (3, 30). */
static const struct scenario scenarios[] = {
    {"a statement of its own",
     "begin commit begin commit begin commit",
     {{"SELECT v FROM t WHERE id = 1", "(10) SELECT 1 [I]"},
      {"UPDATE t SET v = v + 1 WHERE id = 1", "UPDATE 1 [I]"},
      {"SELECT $1::int", "E 42P02 [I]"},
      {"> SELECT v FROM t WHERE id = $1 | 1", "(11) SELECT 1 [I]"}}},
    {"a read is tried again",
     "begin refresh commit begin refresh commit",
     {{"! read 40001", "-"},
      {"SELECT v FROM t WHERE id = 1", "(10) SELECT 1 [I]"},
      {"! read 40001", "-"},
      {"> SELECT v FROM t WHERE id = $1 | 2", "(20) SELECT 1 [I]"}}},
    {"a write is tried again",
     "begin refresh commit begin refresh rollback begin commit",
     {{"! write 40001", "-"},
      {"UPDATE t SET v = v + 1 WHERE id > 1 RETURNING id, v", "(2,21) (3,31) UPDATE 2 [I]"},
      {"! write 40001", "-"},
      {"! refresh 40001", "-"},
      {"INSERT INTO t VALUES (4, 40) RETURNING v", "(40) INSERT 0 1 [I]"}}},
    {"the commit of one statement is tried again",
     "begin commit rollback begin commit begin commit",
     {{"! commit 40001", "-"},
      {"UPDATE t SET v = v + 1 WHERE id = 1 RETURNING v", "(11) UPDATE 1 [I]"},
      {"SELECT v FROM t WHERE id = 1", "(11) SELECT 1 [I]"}}},
    {"a deadlock gives up the locks",
     "begin rollback begin commit begin rollback",
     {{"! write 40P01", "-"},
      {"UPDATE t SET v = 0 WHERE id = 1", "UPDATE 1 [I]"},
      {"BEGIN", "BEGIN [T]"},
      {"SELECT count(*) FROM t", "(3) SELECT 1 [T]"},
      {"! write 40P01", "-"},
      {"UPDATE t SET v = 1 WHERE id = 1", "E 40P01 [E]"},
      {"COMMIT", "ROLLBACK [I]"}}},
    {"what is no conflict is told",
     "begin rollback begin rollback",
     {{"! write 57P03", "-"},
      {"UPDATE t SET v = 0 WHERE id = 1", "E 57P03 [I]"},
      {"BEGIN", "BEGIN [T]"},
      {"! read 57P03", "-"},
      {"SELECT v FROM t", "E 57P03 [E]"},
      {"SELECT 1", "E 25P02 [E]"},
      {"COMMIT", "ROLLBACK [I]"}}},
    {"without retries",
     "begin rollback begin commit rollback",
     {{"SET sherd.auto_retry = off", "SET [I]"},
      {"! write 40001", "-"},
      {"UPDATE t SET v = 0 WHERE id = 1", "E 40001 [I]"},
      {"BEGIN", "BEGIN [T]"},
      {"SELECT 1", "(1) SELECT 1 [T]"},
      {"! commit 40001", "-"},
      {"COMMIT", "E 40001 [I]"}}},
    {"a changed table plans anew",
     "begin rollback begin commit begin commit",
     {{"! write MOVED", "-"},
      {"UPDATE t SET v = 0 WHERE id = 1", "UPDATE 1 [I]"},
      {"BEGIN", "BEGIN [T]"},
      {"SELECT id FROM t WHERE id = 1", "(1) SELECT 1 [T]"},
      {"! read MOVED", "-"},
      {"SELECT v FROM t WHERE id = 2", "(20) SELECT 1 [T]"},
      {"COMMIT", "COMMIT [I]"}}},
    {"in a block, after a refresh",
     "begin refresh commit",
     {{"BEGIN", "BEGIN [T]"},
      {"SELECT v FROM t WHERE id = 1", "(10) SELECT 1 [T]"},
      {"! write 40001", "-"},
      {"UPDATE t SET v = v + 1 WHERE id = 2", "UPDATE 1 [T]"},
      {"COMMIT", "COMMIT [I]"}}},
    {"in a block, all again",
     "begin refresh rollback begin commit begin commit",
     {{"BEGIN", "BEGIN [T]"},
      {"SELECT v > 0 FROM t WHERE id = 1", "(t) SELECT 1 [T]"},
      {"UPDATE t SET v = 7 WHERE id = 3", "UPDATE 1 [T]"},
      {"* UPDATE t SET v = 11 WHERE id = 1", "-"},
      {"! write 40001", "-"},
      {"! refresh 40001", "-"},
      {"UPDATE t SET v = v + 1 WHERE id = 2 RETURNING v", "(21) UPDATE 1 [T]"},
      {"COMMIT", "COMMIT [I]"},
      {"SELECT v FROM t ORDER BY id", "(11) (21) (7) SELECT 3 [I]"}}},
    {"in a block, others' rows",
     "begin refresh rollback begin rollback begin commit",
     {{"BEGIN", "BEGIN [T]"},
      {"SELECT v FROM t WHERE id = 1", "(10) SELECT 1 [T]"},
      {"* UPDATE t SET v = 11 WHERE id = 1", "-"},
      {"! write 40001", "-"},
      {"! refresh 40001", "-"},
      {"UPDATE t SET v = v + 1 WHERE id = 2", "E 40001 [E]"},
      {"SELECT 1", "E 25P02 [E]"},
      {"COMMIT", "ROLLBACK [I]"},
      {"SELECT v FROM t ORDER BY id", "(11) (20) (30) SELECT 3 [I]"}}},
    {"the commit of a block",
     "begin undo commit rollback begin undo commit begin commit",
     {{"BEGIN", "BEGIN [T]"},
      {"UPDATE t SET v = 1 WHERE id = 1", "UPDATE 1 [T]"},
      {"SAVEPOINT a", "SAVEPOINT [T]"},
      {"UPDATE t SET v = 2 WHERE id = 1", "UPDATE 1 [T]"},
      {"ROLLBACK TO a", "ROLLBACK [T]"},
      {"! commit 40001", "-"},
      {"COMMIT", "COMMIT [I]"},
      {"SELECT v FROM t WHERE id = 1", "(1) SELECT 1 [I]"}}},
    {"the commit of a block, others' rows",
     "begin commit rollback begin rollback begin commit",
     {{"BEGIN", "BEGIN [T]"},
      {"SELECT sum(v) FROM t", "(60) SELECT 1 [T]"},
      {"UPDATE t SET v = 1 WHERE id = 1", "UPDATE 1 [T]"},
      {"* UPDATE t SET v = 0 WHERE id = 2", "-"},
      {"! commit 40001", "-"},
      {"COMMIT", "E 40001 [I]"},
      {"SELECT v FROM t ORDER BY id", "(10) (0) (30) SELECT 3 [I]"}}},
    {"a savepoint after a lost transaction",
     "begin refresh rollback begin rollback",
     {{"BEGIN", "BEGIN [T]"},
      {"SAVEPOINT a", "SAVEPOINT [T]"},
      {"SELECT v FROM t WHERE id = 1", "(10) SELECT 1 [T]"},
      {"* UPDATE t SET v = 0 WHERE id = 1", "-"},
      {"! write 40001", "-"},
      {"! refresh 40001", "-"},
      {"UPDATE t SET v = 1 WHERE id = 2", "E 40001 [E]"},
      {"ROLLBACK TO a", "E 40001 [E]"},
      {"SELECT 1", "E 25P02 [E]"},
      {"ROLLBACK", "ROLLBACK [I]"}}},
    {"a return to a savepoint is tried again",
     "begin undo rollback begin undo commit begin commit",
     {{"BEGIN", "BEGIN [T]"},
      {"UPDATE t SET v = 1 WHERE id = 1", "UPDATE 1 [T]"},
      {"SAVEPOINT a", "SAVEPOINT [T]"},
      {"UPDATE t SET v = 2 WHERE id = 1", "UPDATE 1 [T]"},
      {"! undo 40001", "-"},
      {"ROLLBACK TO a", "ROLLBACK [T]"},
      {"COMMIT", "COMMIT [I]"},
      {"SELECT v FROM t WHERE id = 1", "(1) SELECT 1 [I]"}}},
    {"an error that was told comes again",
     "begin undo undo commit rollback begin undo commit",
     {{"BEGIN", "BEGIN [T]"},
      {"SELECT 1 FROM t WHERE id = 1", "(1) SELECT 1 [T]"},
      {"SAVEPOINT a", "SAVEPOINT [T]"},
      {"INSERT INTO t VALUES (1, 1)", "E 23505 [E]"},
      {"ROLLBACK TO a", "ROLLBACK [T]"},
      {"! commit 40001", "-"},
      {"COMMIT", "COMMIT [I]"}}},
    {"a portal read in pieces",
     "begin commit rollback begin commit begin commit",
     {{"BEGIN", "BEGIN [T]"},
      {">p 1 SELECT id, v FROM t ORDER BY id", "(1,10) suspended [T]"},
      {"! commit 40001", "-"},
      {"p 1", "(2,20) suspended [T]"},
      {"UPDATE t SET v = 0 WHERE id = 3", "UPDATE 1 [T]"},
      {"p 5", "(3,30) SELECT 1 [T]"},
      {"COMMIT", "COMMIT [I]"},
      {"SELECT v FROM t WHERE id = 3", "(0) SELECT 1 [I]"}}},
    {"a cursor goes on behind its rows",
     "begin refresh rollback begin commit rollback begin commit",
     {{"BEGIN", "BEGIN [T]"},
      {"DECLARE c CURSOR FOR SELECT id FROM t ORDER BY id", "DECLARE CURSOR [T]"},
      {"FETCH 1 c", "(1) FETCH 1 [T]"},
      {"! write 40001", "-"},
      {"! refresh 40001", "-"},
      {"UPDATE t SET v = 0 WHERE id = 3", "UPDATE 1 [T]"},
      {"FETCH 1 c", "(2) FETCH 1 [T]"},
      {"! commit 40001", "-"},
      {"COMMIT", "COMMIT [I]"}}},
    {"a cursor's rows have changed",
     "begin refresh rollback begin rollback",
     {{"BEGIN", "BEGIN [T]"},
      {"DECLARE c CURSOR FOR SELECT v FROM t ORDER BY id", "DECLARE CURSOR [T]"},
      {"FETCH 1 c", "(10) FETCH 1 [T]"},
      {"* UPDATE t SET v = 0 WHERE id = 1", "-"},
      {"! write 40001", "-"},
      {"! refresh 40001", "-"},
      {"UPDATE t SET v = 0 WHERE id = 3", "E 40001 [E]"},
      {"FETCH 1 c", "E 25P02 [E]"},
      {"ROLLBACK", "ROLLBACK [I]"}}},
    {"a held cursor",
     "begin commit begin commit rollback",
     {{"DECLARE c CURSOR WITH HOLD FOR SELECT id FROM t ORDER BY id", "DECLARE CURSOR [I]"},
      {"FETCH 1 c", "(1) FETCH 1 [I]"},
      {"BEGIN", "BEGIN [T]"},
      {"DECLARE d CURSOR WITH HOLD FOR SELECT v FROM t ORDER BY id", "DECLARE CURSOR [T]"},
      {"UPDATE t SET v = 0", "UPDATE 3 [T]"},
      {"! commit 40001", "-"},
      {"COMMIT", "E 40001 [I]"},
      {"FETCH ALL c", "(2) (3) FETCH 2 [I]"},
      {"FETCH d", "E 34000 [I]"}}},
    {"several in one query",
     "begin commit begin commit rollback begin commit begin rollback begin commit",
     {{"INSERT INTO t VALUES (4, 40); SELECT count(*) FROM t", "INSERT 0 1 (4) SELECT 1 [I]"},
      {"! commit 40001", "-"},
      {"INSERT INTO t VALUES (5, 50); SELECT count(*) FROM t", "INSERT 0 1 (5) SELECT 1 [I]"},
      {"INSERT INTO t VALUES (6, 60); SELECT 1/0", "INSERT 0 1 E 22012 [I]"},
      {"SELECT count(*) FROM t", "(5) SELECT 1 [I]"}}},
    {"several before Sync",
     "begin refresh rollback begin commit rollback begin commit begin commit",
     {{">> INSERT INTO t VALUES (4, $1) | 40", "INSERT 0 1 [I]"},
      {"! read 40001", "-"},
      {"! refresh 40001", "-"},
      {">> SELECT count(*) FROM t", "(4) SELECT 1 [I]"},
      {"! commit 40001", "-"},
      {"sync", "[I]"},
      {"SELECT count(*) FROM t", "(4) SELECT 1 [I]"}}},
    {"rows that a block locks",
     "begin refresh commit",
     {{"BEGIN", "BEGIN [T]"},
      {"! read 40001", "-"},
      {"SELECT id FROM t ORDER BY id FOR UPDATE", "(1) (2) (3) SELECT 3 [T]"},
      {"COMMIT", "COMMIT [I]"}}},
    {"COPY",
     "begin commit begin refresh rollback begin commit rollback begin commit begin commit begin "
     "rollback",
     {{"COPY t FROM STDIN", "copy COPY 3 [I]"},
      {"! write 40001", "-"},
      {"BEGIN", "BEGIN [T]"},
      {"DELETE FROM t WHERE id > 100", "DELETE 3 [T]"},
      {"! write 40001", "-"},
      {"COPY t FROM STDIN", "copy COPY 3 [T]"},
      {"! commit 40001", "-"},
      {"COMMIT", "COMMIT [I]"},
      {"SELECT count(*) FROM t", "(6) SELECT 1 [I]"},
      {"COPY t FROM STDIN", "copy E 23505 [I]"}}},
    {"a schema change",
     "begin rollback begin commit begin rollback",
     {{"! ddl 40001", "-"},
      {"CREATE TABLE u1 (a int)", "W 42P07 DDL [I]"},
      {"BEGIN", "BEGIN [T]"},
      {"SELECT 1", "(1) SELECT 1 [T]"},
      {"! ddl 40001", "-"},
      {"CREATE TABLE u3 (a int)", "W 42P07 E 40001 [E]"},
      {"ROLLBACK", "ROLLBACK [I]"}}},
    {"COPY TO is tried again before its first row",
     "begin refresh commit begin refresh refresh rollback",
     {{"! read 40001", "-"},
      {"COPY t (id) TO STDOUT", "copy <1> <2> <3> COPY 3 [I]"},
      {"BEGIN", "BEGIN [T]"},
      {"! read 40001", "-"},
      {"COPY (SELECT v FROM t WHERE id = 1) TO STDOUT", "copy <10> COPY 1 [T]"},
      {"! read 40001", "-"},
      {"! refresh 40001", "-"},
      {"COPY t TO STDOUT", "E 40001 [E]"},
      {"COMMIT", "ROLLBACK [I]"}}},
    {"a portal that has failed",
     "begin undo undo undo rollback",
     {{"BEGIN", "BEGIN [T]"},
      {"SAVEPOINT a", "SAVEPOINT [T]"},
      {"DECLARE c CURSOR FOR SELECT 1 / (id - 2) FROM t ORDER BY id", "DECLARE CURSOR [T]"},
      {"SAVEPOINT b", "SAVEPOINT [T]"},
      {"FETCH 3 c", "(-1) E 22012 [E]"},
      {"ROLLBACK TO b", "ROLLBACK [T]"},
      {"FETCH 1 c", "E 55000 [E]"},
      {"ROLLBACK", "ROLLBACK [I]"}}},
    {"what ends with an error is a commit that is not",
     "begin commit rollback begin commit",
     {{"BEGIN", "BEGIN [T]"},
      {"SAVEPOINT a", "SAVEPOINT [T]"},
      {"! commit 57P03", "-"},
      {"COMMIT", "E 57P03 [I]"},
      {"SELECT 1", "(1) SELECT 1 [I]"}}},
    {"transactions",
     "begin rollback",
     {{"COMMIT", "W 25P01 COMMIT [I]"},
      {"BEGIN", "BEGIN [T]"},
      {"BEGIN", "W 25001 BEGIN [T]"},
      {"SELECT 1/0", "E 22012 [E]"},
      {"SELECT 1", "E 25P02 [E]"},
      {"SAVEPOINT a", "E 25P02 [E]"},
      {"COMMIT", "ROLLBACK [I]"},
      {"BEGIN", "BEGIN [T]"},
      {"COMMIT AND CHAIN", "COMMIT [T]"},
      {"ROLLBACK", "ROLLBACK [I]"}}},
    {"prepared",
     "begin commit begin commit rollback begin commit begin refresh commit",
     {{"PREPARE p (int) AS SELECT v FROM t WHERE id = $1", "PREPARE [I]"},
      {"EXECUTE p(1)", "(10) SELECT 1 [I]"},
      {"BEGIN", "BEGIN [T]"},
      {"EXECUTE p(2)", "(20) SELECT 1 [T]"},
      {"! commit 40001", "-"},
      {"COMMIT", "COMMIT [I]"},
      {"! read 40001", "-"},
      {"EXECUTE p(3)", "(30) SELECT 1 [I]"},
      {"DEALLOCATE p", "DEALLOCATE [I]"}}},
    {0},
};

static int run_scenario(struct session_world *w, const struct scenario *x)
{
    int wrong = 0;
    session_world_connect(w);
    session_world_step(w, "DELETE FROM t");
    session_world_step(w, "INSERT INTO t VALUES (1, 10), (2, 20), (3, 30)");
    session_world_calls(w);
    for (const struct step *s = x->steps; s->sql != NULL; s++) {
        const char *got = session_world_step(w, s->sql);
        if (strcmp(got, s->want) != 0) {
            print_error("%s: %s\n  gives  %s\n  wanted %s\n", x->name, s->sql, got, s->want);
            wrong++;
        }
    }
    const char *calls = session_world_calls(w);
    if (strcmp(calls, x->calls) != 0) {
        print_error("%s: calls\n  are    %s\n  wanted %s\n", x->name, calls, x->calls);
        wrong++;
    }
    return wrong;
}

static void client_sees(void **state)
{
    (void)state;
    struct session_world *w = session_world_create();
    assert_string_equal(session_world_step(w, "CREATE TABLE t (id int PRIMARY KEY, v int)"),
                        "W 42P07 DDL [I]");
    int wrong = 0;
    for (const struct scenario *x = scenarios; x->name != NULL; x++) {
        wrong += run_scenario(w, x);
    }
    session_world_destroy(w);
    assert_int_equal(wrong, 0);
}

/* The key and the version of a row that has only this bigint, and no stamp. */
static struct datum key_of(struct arena *a, int64_t value)
{
    SCOPED_BUF(row);
    struct datum fields[2] = {datum_int(value)}, key;
    row_encode(&row, &(struct row_column){.type = TYPE_INT8, .typmod = -1}, 1, fields);
    fields[1] = datum_int(row_version(buf_slice(&row)));
    struct composite record = {.n = 2, .types = (type_oid[]){TYPE_INT8, TYPE_XID}, .v = fields};
    assert_null(composite_build(a, &record, &key));
    return key;
}

static void expect_ambiguous(struct status *st)
{
    assert_non_null(st);
    assert_string_equal(st->sqlstate, "21000");
    status_free(st);
}

/* A search has found these two keys. No SQL can choose a stamp, and so none can make such rows. */
static void two_keys_of_one_address_are_refused(void **state)
{
    (void)state;
    SCOPED_ARENA(a);
    struct session *s = MEM_NEW(struct session);
    struct datum first = key_of(a, 2100846), second = key_of(a, 7590955), address, again, out;
    assert_null(address_call(s, ADDRESS_GIVE, &first, 1, a, &address));
    assert_null(address_call(s, ADDRESS_PEEK, &second, 1, a, &again));
    assert_memory_equal(address.p, again.p, address.len);

    struct datum bound[] = {address, datum_int(0), datum_int(0), datum_int(0)};
    assert_null(address_call(s, ADDRESS_BOUND, bound, 4, a, &out));
    assert_null(address_call(s, ADDRESS_FOUND, (struct datum[]){datum_int(1), first}, 2, a, &out));
    expect_ambiguous(
        address_call(s, ADDRESS_FOUND, (struct datum[]){datum_int(1), second}, 2, a, &out));
    expect_ambiguous(address_call(s, ADDRESS_BOUND, bound, 4, a, &out));
    struct datum list[4] = {array_build(a, TYPE_TID, &address, 1), datum_int(-1)};
    expect_ambiguous(address_call(s, ADDRESS_KEYS, list, 2, a, &out));
    address_book_free(s->addresses);
    mem_free(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(client_sees),
                                       cmocka_unit_test(two_keys_of_one_address_are_refused)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
