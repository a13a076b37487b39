#!/usr/bin/env bash
# Runs tests on servers that are built with ThreadSanitizer (preset tsan) and have four loops each (docs/internals/quality.md).
#   scripts/tsan.sh [ctest arguments]   builds and runs the unit tests and the short integration tests, or those chosen
#   scripts/tsan.sh --part K N          likewise, but every Nth of the default tests, starting with the Kth
#   scripts/tsan.sh --run COMMAND...    runs one test script on the server that is built already
#   scripts/tsan.sh --control           shows that a planted race is reported, without which a clean run proves nothing
# Every process writes what it finds to a file, also a server that its test kills: one report is enough for exit status 1.
# gRPC and its libraries are not instrumented, and what they do by themselves is left out.
set -euo pipefail
cd "$(dirname "$0")/.."
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
chmod a+rwxt "$scratch" # Some tests start a server as another user.
export SHERD_LOOPS=${SHERD_LOOPS:-4} SHERD_LOOPS_SPREAD=1 SHERD_EAGER_RELAYS=1 SHERD_LONGEST_TURN_MS=15000 PYTHONDONTWRITEBYTECODE=1
export TSAN_OPTIONS="ignore_noninstrumented_modules=1 log_path=$scratch/report"

# The sanitizer's server, with the ordinary command line of SHERD_BIN.
use_server() {
    ln -s "$(realpath "${SHERD_BIN:-build/release/bin}")/sherd" "$PWD/build/tsan/bin/sherdd" "$scratch"
    export SHERD_BIN=$scratch SHERDD=$scratch/sherdd
}

list_tests() { ctest --test-dir build/tsan -N "$@" | sed -n 's/^ *Test *#[0-9]*: //p'; }

# The sanitizer makes a server five to ten times slower. So a script is left out if it measures time, or needs more than 6 s of
# processor time without the sanitizer. Five of the tests that are named are about the size of stacks and of memory, which it changes.
# Two others create hundreds of shards or thousands of fences at once, which then takes longer than the server's own timeouts.
# test_crashes is left out too, because the sanitizer reports the crashes that it plants.
default_tests() {
    {
        list_tests -L unit
        list_tests -L integration -LE alone | grep -xFf <(awk '/^[a-z]/ && $2 <= 6 { sub(/\.asan$/, "", $1); print $1 }' test/costs/costs.txt)
    } | grep -vxE 'test_(base_stack|depth|survival|soak|growth|neighbours|reclaiming|crashes)'
}

status=0
case ${1:-} in
--control)
    use_server
    SHERD_PLANT_RACE=1 test/integration/run test_loop_sessions side_by_side >"$scratch/output" 2>&1 || true
    if grep -qs planted_race "$scratch"/report*; then
        echo "The planted race was reported."
        exit 0
    fi
    cat "$scratch/output"
    echo "The planted race was not reported." >&2
    exit 2
    ;;
--run)
    use_server
    "${@:2}" || status=$?
    ;;
*)
    mkdir -p build
    exec {lock}>build/tsan.lock # Parts may run side by side, but only one of them builds at a time.
    flock "$lock"
    scripts/check-tools.sh
    cmake --preset tsan >/dev/null
    [ "${1:-}" != --part ] || set -- -R "^($(default_tests | sed -n "$2~$3p" | paste -sd'|'))$"
    [ $# -gt 0 ] || set -- -j 2 -R "^($(default_tests | paste -sd'|'))$"
    # The targets of the chosen tests (see test.sh), and those of the control.
    mapfile -t needs < <(awk 'NR == FNR { chosen[$1]; next } $1 in chosen { for (i = 2; i <= NF; i++) print $i }' \
        <(list_tests "$@") build/tsan/test-needs.txt | sed '/:/d' | sort -u)
    cmake --build --preset tsan --target sherd sherdd "${needs[@]}"
    exec {lock}>&-
    SHERD_BIN=build/tsan/bin scripts/tsan.sh --control
    ctest --test-dir build/tsan --output-on-failure "$@" || status=$?
    ;;
esac
if compgen -G "$scratch/report*" >/dev/null; then
    cat "$scratch"/report*
    status=1
fi
exit $status
