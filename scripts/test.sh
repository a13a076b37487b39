#!/usr/bin/env bash
# Installs what the tests need, builds them, runs them, and prints a summary (test/README.md).
#   scripts/test.sh              the quick tests, on the optimized build that run.sh makes
#   scripts/test.sh --full       all tests of CI: also sanitizers, linters, browsers, clients and stored data
#   scripts/test.sh --release    the long tests: eight hours, or with --minutes N those that have waited longest (test/long/README.md)
# Further arguments go to ctest. -R NAME and -L LABEL choose tests, and only what these need is built.
set -euo pipefail
cd "$(dirname "$0")/.."

mode=quick
arguments=()
is_chosen=false
for argument in "$@"; do
    case $argument in
    --full | --release) mode=${argument#--}; continue ;;
    -h | --help) sed -n '2,6s/^# //p' scripts/test.sh; exit 0 ;;
    -R* | -L | -I | --tests-regex* | --label-regex* | --tests-information* | --rerun-failed) is_chosen=true ;;
    esac
    arguments+=("$argument")
done
if [ "$mode" = quick ]; then
    scripts/check-tools.sh
else
    scripts/check-tools.sh --node
fi

# The clients of a PostgreSQL 15 that is unpacked for the tests come before those of the system's newer release.
grep -qx VERSION_CODENAME=bookworm /etc/os-release || export PATH=/usr/lib/postgresql/15/bin:$PATH
export ASAN_OPTIONS=${ASAN_OPTIONS:-detect_stack_use_after_return=0}
scripts/install-packages.sh --quick-tests
[ "$mode" != release ] || exec /usr/bin/python3 -B test/long/run.py "${arguments[@]}"

build=build/release
# The names of the tests that ctest would run with these arguments.
list_tests() { ctest --test-dir $build -N "$@" | sed -n 's/^ *Test *#[0-9]*: \([^ ]*\).*/\1/p' | sort; }
# ctest leaves out only the tests that match every -LE, so the pattern has to join those of the user.
exclude_label() {
    local i is_joined=false
    for i in "${!arguments[@]}"; do
        case ${arguments[i]} in -LE | --label-exclude) arguments[i + 1]+="|$1" is_joined=true ;; esac
    done
    $is_joined || arguments+=(-LE "$1")
}

log=$(cmake --preset release 2>&1) || { echo "$log"; exit 1; }

packages=()
case $mode in
quick)
    if $is_chosen; then
        exclude_label '^asan$'
        [ -z "$(comm -23 <(list_tests "${arguments[@]}") <(list_tests -L '^quick$'))" ] || packages=(--tests)
    else
        arguments+=(-L '^quick$')
    fi
    ;;
full)
    packages=(--tests)
    arguments+=(-L '^ci$')
    ;;
esac
# The programs that only the longer tests need are installed while the compiler works.
installer=
if [ ${#packages[@]} -gt 0 ]; then
    scripts/check-tools.sh --node
    scripts/install-packages.sh "${packages[@]}" <&0 &
    installer=$!
    trap wait EXIT
    [ "$(id -u)" = 0 ] || wait "$installer" # sudo may ask for a password.
fi

chosen=$(list_tests "${arguments[@]}")
[ -n "$chosen" ] || { echo "No test matches these arguments. \"ctest --test-dir $build -N\" lists the tests." >&2; exit 2; }
# test-needs.txt has a line for each test: its name, then targets. dev:X is one of the sanitized build, which is made during the run.
needs=$(awk 'NR == FNR { chosen[$1]; next } $1 in chosen { for (i = 2; i <= NF; i++) print $i }' \
    <(echo "$chosen") $build/test-needs.txt | sort -u)
sed -n 's/^dev://p' <<<"$needs" >$build/needs-dev.txt
mapfile -t own < <(grep -v ':\|^$' <<<"$needs")
[ ${#own[@]} -eq 0 ] || ninja -C $build "${own[@]}"
[ -z "$installer" ] || wait "$installer"

# Tests with real servers share the cores by their measured costs, in hundredths of a core. Builds, simulators and linters have slots of
# their own and a low priority, and use the time that the others leave (test/costs/README.md).
cores=${SHERD_TEST_CORES:-$(nproc)}
export SHERD_LINT_JOBS=${SHERD_LINT_JOBS:-$cores}
cat >$build/test-slots.json <<END
{"version": {"major": 1, "minor": 0},
 "local": [{"foreground": [{"id": "0", "slots": $((cores * 100))}], "background": [{"id": "0", "slots": $cores}]}]}
END
status=0
ctest --test-dir $build --output-on-failure -j $((cores * 6)) --resource-spec-file "$PWD/$build/test-slots.json" \
    "${arguments[@]}" || status=$?

# A failure's output may be thousands of lines above, where CI systems cut their logs. So its end is repeated.
if [ $status != 0 ]; then
    awk '/^[0-9]+\/[0-9]+ Test: / { name = $3 } /^Output:$/ { n = 0 } { line[++n] = $0 } /<end of output>$/ { end = n }
         /^Test Failed\.$/ { print "\n--- " name; for (i = end > 28 ? end - 25 : 3; i < end; i++) print line[i] }' \
        $build/Testing/Temporary/LastTest.log
fi
awk '/^[0-9]+\/[0-9]+ Test: / { name = $3 } /^not judged/ { print name ": " $0 }' $build/Testing/Temporary/LastTest.log

comm -23 <(list_tests) <(echo "$chosen") >$build/left-out.txt
printf '\n%d tests were chosen, and %s. The command took %d min %d s.\n' "$(wc -l <<<"$chosen")" \
    "$([ $status = 0 ] && echo "none failed" || echo "some FAILED")" $((SECONDS / 60)) $((SECONDS % 60))
if [ -s $build/left-out.txt ]; then
    echo "$(wc -l <$build/left-out.txt) tests were left out; $build/left-out.txt names them."
fi
if [ "$mode" = quick ] && ! $is_chosen; then
    echo "  scripts/test.sh --full     adds sanitizers, linters, fuzz targets, comparisons with PostgreSQL, drivers and"
    echo "                             applications, the browser, stored data, large data, most faults and most simulator seeds."
fi
if ! $is_chosen; then
    echo "  scripts/test.sh --release  runs more upgrades, and hours of seeds, generated statements, chaos, fuzzing and hosts."
fi
exit $status
