#!/bin/sh
# Proves that the simulator of whole clusters notices what it is for: with a bug planted, a seed must
# fail a consistency check or an assertion within the stated number of seeds. That a run gets stuck
# does not count. docs/SIMULATION.md describes the bugs.
#
#   bugs.sh path/to/sherd_sim          the short list, for every build
#   bugs.sh path/to/sherd_sim --long   also the rare ones: thousands of seeds, in a release build
#
# Not here: TXN_NO_LOW, implied by other rules (a timestamp fetched after the locks of a new leader
# is above every read that an earlier leader served: T3 and the handles cover it).
set -u
sim=$1
failed=0
TMPDIR=$(mktemp -d) && export TMPDIR # failed runs leave their backups there
trap 'rm -rf "$TMPDIR"' EXIT

expect() { # limit, then options; the limits are for one loop, unless the options say otherwise
    limit=$1
    shift
    if out=$("$sim" --seed 1 --seeds "$limit" --loops 1 "$@" --expect-failure 2>/dev/null); then
        echo "$*: $(echo "$out" | tail -n 1)"
    else
        echo "$*: NOT noticed in $limit seeds: $(echo "$out" | tail -n 1)"
        failed=1
    fi
}

for bug in TXN_SKIP_VALIDATE TXN_NO_RTC TXN_ACK_FIRST_PREPARE TXN_IN_FLIGHT_INVISIBLE \
    TXN_REFRESH_BLIND TXN_KEEP_UNDONE TXN_GC_EARLY \
    TSO_BACKWARD LOG_SKIP_SYNC RAFT_ACK_BEFORE_QUORUM APPLY_OUT_OF_ORDER TXN_ABORT_ON_TIMEOUT; do
    expect 100 --bug "$bug"
done
expect 20 --workload skew --bug TXN_COLUMN_UNSEEN
for bug in TAKES_STALE UNCHECKED; do
    expect 20 --workload queue --bug CLAIM_$bug
done
for bug in TRIGGER_KEEP_UNDONE CALL_FROM_START ROUTINE_NO_WAIT; do
    expect 100 --workload stored --bug $bug
done
expect 400 --bug TXN_GAPS_UNSEEN
expect 200 --bug HOT_STALE
expect 400 --bug TXN_OWN_SNAPSHOT
for bug in NO_LOCK NO_WAIT NO_READ_MAX RETIRE_EARLY; do # the other five: test/model/bugs.sh
    expect 100 --pieces 1 --bug PIECE_$bug
done
for bug in SEES_LATER WRITES_OVER; do
    expect 20 --workload view --bug VIEW_$bug
done
expect 20 --workload view --pieces 1 --bug VIEW_SEES_PIECE
expect 50 --workload view --pieces 400 --bug VIEW_NOT_KEPT
expect 300 --bug TXN_READ_COLLECTED
expect 300 --bug TXN_EARLY_COMMIT_TS
expect 300 --bug TXN_LOSE_PREPARED
expect 400 --bug TXN_LOSE_MERGES
expect 400 --bug TXN_FORGET_EARLY
expect 200 --workload gate --bug TXN_LOCK_ONLY_UNCHECKED
expect 100 --workload txn --bug FOLLOWER_EARLY
expect 200 --workload txn --bug CLOSE_NO_WAIT
expect 300 --workload count --bug READ_AFTER_LEASE
expect 100 --workload count --bug TXN_MOVED_UNSEEN
expect 100 --workload join --bug TXN_GAPS_UNSEEN
expect 100 --workload schema --bug SCHEMA_NO_USERS
for bug in NO_HORIZON OLD_CATALOG NO_HAND_ON; do
    expect 40 --workload fences --bug FENCE_$bug
done
for bug in KEEP_UNDONE LOSE_PREPARED NO_FLOOR NO_WAIT NO_CONFIRM NO_WAKE REST_BUSY \
    SKIP_RESTING MERGED NO_ROOM BELOW_FLOOR READ_TRIMMED BY_SHARD; do
    expect 300 --workload journal --bug JOURNAL_$bug
done
expect 600 --loops 3 --workload journal --bug JOURNAL_OLD_LIST # The cache of a further loop lags.
for bug in SHARED_LSN END_AT_COMMIT AHEAD NO_HANDOVER TRIM_AHEAD PRESENT_CATALOG NO_FENCE OLD_START; do
    expect 100 --workload slots --bug STREAM_$bug
done
for bug in POSITION_APART CONFIRM_EARLY OWN_SNAPSHOT BELOW_SNAPSHOT KEEP_PARTIAL; do
    expect 100 --workload subscription --bug SUBSCRIPTION_$bug
done
expect 100 --calm --workload subscription --bug SUBSCRIPTION_NO_FENCE
for bug in NOT_REVOKED BESIDE_WRITER READ_EARLY; do
    expect 100 --workload rates --bug LEASE_$bug
done
expect 800 --workload rates --bug LEASE_NOT_VALIDATED
expect 100 --workload forward --bug LOAN_NOT_RESOLVED
expect 100 --workload forward --bug TXN_READS_NOT_LOCKED
expect 500 --workload index --bug FILL_NO_MARK
expect 500 --calm --workload index --bug FILL_NO_COUNT
for bug in NO_CLOSE NO_HOLD NO_BASE NO_PAST WIPE_EARLY NOTES_EARLY; do
    expect 100 --workload backup --bug BACKUP_$bug
done
expect 100 --workload reshard --bug MOVE_NO_LAST_ROUND
expect 100 --workload reshard --bug MOVE_ONE_PASS
for bug in MERGE_NO_SEAL MERGE_KEEP_MARK RESCUE_NO_JUMP; do
    expect 300 --bug $bug
done
expect 20 --loops 3 --bug LOOPS_OPEN_TWICE
expect 50 --loops 3 --bug LOCAL_MOVE_NO_FLUSH
expect 50 --loops 3 --bug LOCAL_MOVE_OLD_COPY
for bug in OVER_SPLIT NO_GATHER; do
    expect 400 --loops 3 --bug LOCAL_MOVE_$bug
done
# Not bugs: the strictly checked clients at a weaker level, to show that the checkers see the difference.
for workload in txn list skew; do
    expect 20 --workload $workload --isolation rc
    expect 20 --workload $workload --isolation rr
done

if [ "${2-}" = --long ]; then
    expect 2000 --bug TXN_NO_POISON
    expect 3000 --workload txn --bug TXN_NO_ATTEMPT
    expect 3000 --workload txn --bug CLOSE_NO_FLOOR
    expect 3000 --workload txn --bug MERGE_NO_CLOSE
    expect 3000 --workload rates --bug LEASE_OUTLIVES_TRANSFER
    expect 10000 --bug RAFT_VOTE_TWICE
fi
exit $failed
