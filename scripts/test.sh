#!/usr/bin/env bash
# Installs, builds with sanitizers and warnings as errors, runs every test, prints the summary.
#   scripts/test.sh [ctest arguments, e.g. -L unit, -R raft]      builds only what the chosen tests run
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/install-packages.sh --tests
for preset in dev release; do
    log=$(cmake --preset $preset 2>&1) || { echo "$log"; exit 1; }
done
# build/dev/test-needs.txt has a line for each test: its name, then targets; release:X is one of the release build.
needs=$(awk 'NR == FNR { chosen[$3]; next } $1 in chosen { for (i = 2; i <= NF; i++) print $i }' \
    <(ctest --test-dir build/dev -N "$@" | sed -n 's/^ *Test *#/Test /p') build/dev/test-needs.txt | sort -u)
dev=$(grep -v '^release:' <<<"$needs" || true)
plain=$(sed -n 's/^release://p' <<<"$needs")
[ $# -gt 0 ] || dev=all
[ -z "$dev" ] || ninja -C build/dev $dev
[ -z "$plain" ] || ninja -C build/release $plain
# The clients of a PostgreSQL 15 that was unpacked for the tests come before those of the system's newer release.
[ ! -L /usr/lib/postgresql/15 ] || export PATH=/usr/lib/postgresql/15/bin:$PATH
export ASAN_OPTIONS=${ASAN_OPTIONS:-detect_stack_use_after_return=0}
# A test that passes shows no output, so differences from an unverified release of PostgreSQL are collected (docs/QUALITY.md).
export SHERD_PG_NOTES=$PWD/build/dev/postgres-notes.txt
: >"$SHERD_PG_NOTES"
trap 'sort "$SHERD_PG_NOTES" | uniq -c' EXIT
# One more than there are cores: many tests mostly wait for elections and leases.
ctest --test-dir build/dev --output-on-failure -j "${SHERD_TEST_JOBS:-$(($(nproc) + 1))}" "$@"
