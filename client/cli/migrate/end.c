/* sherd migrate abort and finish: remove what the migration has made, but never the application's
 * rows. After abort the source takes the writes, and after finish the cluster. */
#include "migrate.h"

static struct status *remove_streams(struct migration *m)
{
    TRY(stream_unsubscribe(m, &m->source));
    if (!m->is_without_source) {
        TRY(stream_unsubscribe(m, &m->cluster));
        TRY(stream_unpublish(m, &m->source));
    }
    return stream_unpublish(m, &m->cluster);
}

static struct status *remove_state(struct migration *m)
{
    TRY(sql_run(&m->cluster, "DROP SCHEMA sherd_migrate CASCADE"));
    if (m->is_without_source) {
        say("If the source returns, drop its replication slot, publication and subscription %s,\n"
            "as far as they exist. A forgotten slot fills its disk.",
            m->name);
    }
    return NULL;
}

struct status *migrate_abort(struct migration *m)
{
    if (m->stage == STAGE_NONE) {
        say("The database %s has no migration.", sql_name(m->a, m->database));
        return NULL;
    }
    if (m->stage > STAGE_CUTOVER_FENCING && m->stage != STAGE_ABORTING) {
        return state_refusal(m);
    }
    TRY(state_save(m, STAGE_ABORTING));
    if (!m->is_without_source) {
        TRY(fence_lift(m, &m->source));
    }
    TRY(remove_streams(m));
    if (!m->is_without_source) {
        TRY(sql_run(&m->source, "DROP SCHEMA IF EXISTS sherd_migrate CASCADE"));
    }
    TRY(remove_state(m));
    say("The migration is aborted, and writes go to the source. The cluster keeps its outdated "
        "copy.\n"
        "Next: before you start again, run DROP DATABASE %s in the cluster.",
        sql_name(m->a, m->database));
    return NULL;
}

struct status *migrate_finish(struct migration *m)
{
    if (m->stage == STAGE_NONE) {
        say("The database %s has no migration.", sql_name(m->a, m->database));
        return NULL;
    }
    /* If the source is lost during a switch, the cluster has every commit at these stages too. */
    bool is_left_alone = m->is_without_source &&
                         (m->stage == STAGE_CUTOVER_OPENING || m->stage == STAGE_BACK_FENCING);
    if (m->stage != STAGE_MOVED && m->stage != STAGE_FINISHING && !is_left_alone) {
        return state_refusal(m);
    }
    TRY(state_save(m, STAGE_FINISHING));
    TRY(remove_streams(m));
    TRY(remove_state(m));
    say("The migration is finished. The source gets no more changes, and goes on refusing writes.\n"
        "Next: shut the source down when you no longer need it.");
    return NULL;
}
