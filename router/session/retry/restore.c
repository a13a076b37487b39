/* Restore points, and the values of currval(): see restore.h. */
#include "restore.h"

#include "session/session_internal.h"

#include "base/mem.h"

#include <string.h>

/* Either a sequence with its earlier value, or a setting that did not exist. */
struct earlier_value {
    struct session_sequence *sequence;
    struct session_setting *setting;
    int64_t value;
    bool is_defined;
};

static void add_change(struct restore_point *point, struct earlier_value earlier)
{
    buf_put(&point->changes, &earlier, sizeof(earlier));
}

/* All points up to q->noted_in have the sequence already. */
static void change_sequence(struct session *s, struct session_sequence *q, int64_t value,
                            bool is_defined)
{
    struct earlier_value earlier = {.sequence = q, .value = q->value, .is_defined = q->is_defined};
    for (struct attempt *a = s->attempt; a != NULL && a->start.point.serial > q->noted_in;
         a = a->outer) {
        add_change(&a->start.point, earlier);
    }
    if (s->replay.start.serial > q->noted_in) {
        add_change(&s->replay.start, earlier);
    }
    q->noted_in = s->restore_serial;
    q->value = value;
    q->is_defined = is_defined;
}

/* ---- restore points ---- */

void restore_point_set(struct session *s, struct restore_point *point)
{
    point->serial = ++s->restore_serial;
    point->changes.len = 0;
    point->random = s->random;
    point->last_sequence = s->last_sequence;
    point->stamp_seed = s->stamp_seed;
    point->unnamed_cursors = s->inner.unnamed_cursors;
    point->temp_schema = s->temp_schema;
    point->advisory = s->advisory.undo_count;
    point->has_txn_number = s->has_txn_number;
}

void restore_point_return(struct session *s, const struct restore_point *point)
{
    for (size_t at = 0; at < point->changes.len; at += sizeof(struct earlier_value)) {
        struct earlier_value earlier;
        memcpy(&earlier, point->changes.data + at, sizeof(earlier));
        if (earlier.setting != NULL) {
            earlier.setting->is_absent = true;
        } else {
            change_sequence(s, earlier.sequence, earlier.value, earlier.is_defined);
        }
    }
    s->random = point->random;
    s->last_sequence = point->last_sequence;
    s->stamp_seed = point->stamp_seed;
    s->inner.unnamed_cursors = point->unnamed_cursors;
    s->has_txn_number = point->has_txn_number;
    if (s->temp_schema != point->temp_schema) { /* The new schema ends with the transaction. */
        s->temp_schema = point->temp_schema;
        s->search_path_revision = 0;
    }
    advisory_restore_txn(s, point->advisory);
}

void restore_point_deinit(struct restore_point *point)
{
    if (point->changes.data != NULL) {
        buf_deinit(&point->changes);
        point->changes = (struct buf){0};
    }
}

/* A replay needs no note, because each of its steps has an image of all settings. */
void restore_note_setting(struct session *s, struct session_setting *setting)
{
    for (struct attempt *a = s->attempt; a != NULL; a = a->outer) {
        add_change(&a->start.point, (struct earlier_value){.setting = setting});
        if (s->replay.is_running && a->outer != NULL && !a->is_inner) {
            break; /* Further out is the statement that waits for the replay. */
        }
    }
}

/* ---- currval() ---- */

static struct session_sequence *find_sequence(const struct session *s, uint64_t id)
{
    struct session_sequence *q = NULL;
    HASH_FIND(hh, s->sequences, &id, sizeof(id), q);
    return q;
}

bool currval_get(struct session *s, uint64_t sequence, int64_t *out)
{
    const struct session_sequence *q = find_sequence(s, sequence);
    bool is_defined = q != NULL && q->is_defined;
    *out = is_defined ? q->value : 0;
    if (s->attempt == NULL) {
        replay_currval(s, REPLAY_READ_CURRVAL, sequence, *out);
    }
    return is_defined;
}

static struct session_sequence *sequence_of(struct session *s, uint64_t sequence)
{
    struct session_sequence *q = find_sequence(s, sequence);
    if (q == NULL) {
        q = MEM_NEW(struct session_sequence);
        q->id = sequence;
        HASH_ADD(hh, s->sequences, id, sizeof(q->id), q);
    }
    return q;
}

void currval_import(struct session *s, uint64_t sequence, int64_t value)
{
    struct session_sequence *q = sequence_of(s, sequence);
    if (!q->is_defined || q->value != value) {
        change_sequence(s, q, value, true);
        q->is_foreign = true;
    }
}

bool currval_take_foreign(struct session *s, uint64_t sequence, int64_t *out)
{
    struct session_sequence *q = find_sequence(s, sequence);
    if (q == NULL || !q->is_foreign || !q->is_defined) {
        return false;
    }
    q->is_foreign = false;
    *out = q->value;
    return true;
}

void currval_mark_foreign(struct session *s, uint64_t sequence)
{
    sequence_of(s, sequence)->is_foreign = true;
}

void currval_set(struct session *s, uint64_t sequence, int64_t value, bool is_drawn)
{
    change_sequence(s, sequence_of(s, sequence), value, true);
    if (is_drawn) {
        s->last_sequence = sequence;
    }
    if (s->attempt == NULL) {
        replay_currval(s, REPLAY_SET_CURRVAL, sequence, value);
    }
}

bool currval_is_recent(const struct session *s, uint64_t sequence)
{
    const struct session_sequence *q = find_sequence(s, sequence);
    return q != NULL && s->attempt != NULL && q->noted_in >= again_outermost(s)->start.point.serial;
}

void currval_forget_all(struct session *s)
{
    bool may_return = s->attempt != NULL || s->replay.start.serial != 0;
    struct session_sequence *q = NULL;
    struct session_sequence *next = NULL;
    HASH_ITER(hh, s->sequences, q, next)
    {
        if (may_return) {
            change_sequence(s, q, 0, false);
        } else {
            HASH_DEL(s->sequences, q);
            mem_free(q);
        }
    }
    s->last_sequence = 0;
    replay_currval(s, REPLAY_FORGET_CURRVALS, 0, 0);
}
