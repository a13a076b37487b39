#!/bin/sh
# sherdd for test/integration/cluster.py: as "sherd local" starts it, with leaders that may be silent for SHERD_ELECTION_MS.
printf 'raft:\n  election_ms: %s\n' "$SHERD_ELECTION_MS" >>sherd.yaml
exec "$PATIENT_SHERDD" "$@"
