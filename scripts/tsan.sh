#!/usr/bin/env bash
# Builds with ThreadSanitizer (preset tsan) and runs the tests in which threads meet: unit tests, and integration,
# isolation and chaos with servers built so. The simulators have one thread.
#   scripts/tsan.sh [ctest arguments]     such as -R test_failover; default: all of them
# Every process writes what it finds to build/tsan/reports, also a server that its test kills: one report is enough for
# exit status 1. Nodes have four loops. A planted race between them must be reported first, or the exit status is 2.
# gRPC and its libraries are not instrumented, and what they do by themselves is left out.
set -euo pipefail
cd "$(dirname "$0")/.."
cmake --preset tsan >/dev/null
# These tests are about the size of stacks and of memory, which the sanitizer changes.
set -- -E '^test_(base_stack|depth|survival)$' "$@"
# The targets of the chosen tests (see test.sh), and those of the control.
mapfile -t needs < <(awk 'NR == FNR { chosen[$3]; next } $1 in chosen { for (i = 2; i <= NF; i++) print $i }' \
    <(ctest --test-dir build/tsan -N -L 'unit|integration' "$@" | sed -n 's/^ *Test *#/Test /p') build/tsan/test-needs.txt |
    sed '/^release:/d' | sort -u)
cmake --build --preset tsan --target sherd sherdd "${needs[@]}"
reports=$PWD/build/tsan/reports
rm -rf "$reports"
mkdir "$reports"
export SHERD_LOOPS=${SHERD_LOOPS:-4} SHERD_LOOPS_SPREAD=1 SHERD_LONGEST_TURN_MS=15000
SHERD_PLANT_RACE=1 TSAN_OPTIONS="ignore_noninstrumented_modules=1 log_path=$reports/control" SHERD_BIN=$PWD/build/tsan/bin \
    PYTHONDONTWRITEBYTECODE=1 test/integration/run test_loop_sessions side_by_side >"$reports/output" 2>&1 || true
if ! grep -qs planted_race "$reports"/control*; then
    cat "$reports/output"
    echo "The planted race was not reported, so a run without reports would prove nothing." >&2
    exit 2
fi
echo "The planted race was reported."
export TSAN_OPTIONS="ignore_noninstrumented_modules=1 log_path=$reports/report"
rc=0
ctest --test-dir build/tsan --output-on-failure -L 'unit|integration' "$@" || rc=$?
if compgen -G "$reports/report*" >/dev/null; then
    cat "$reports"/report*
    rc=1
fi
exit $rc
