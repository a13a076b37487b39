#!/bin/sh
# sherdd for test/integration/cluster.py: as "sherd local" starts it, with leaders that may be silent for SHERD_ELECTION_MS.
printf 'raft:\n  heartbeat_ms: 250\n  election_ms: %s\n' "$SHERD_ELECTION_MS" >>sherd.yaml
# Nor does the load move them or split shards, which would depend on the machine's speed.
grep -q follow_after sherd.yaml || sed -i 's/^cluster:$/&\n  follow_after: 0s/' sherd.yaml
exec "$PATIENT_SHERDD" "$@"
