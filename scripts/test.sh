#!/usr/bin/env bash
# Installs what the tests need, builds them, runs them, and prints a summary (test/README.md).
#   scripts/test.sh              the quick tests, on the optimized build that run.sh makes
#   scripts/test.sh --full       all tests of CI: also sanitizers, linters, browsers, clients and upgrades
#   scripts/test.sh --release    also the long runs that precede a release; they take hours and need root
# Further arguments go to ctest. -R NAME and -L LABEL choose among all tests, and only what these need is built.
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

# Link-time optimization would add a minute to each run after an edit.
lto=ON
[ "${CI:-}" = true ] || { [ "$mode" != quick ] && ! $is_chosen; } || lto=OFF

configure() {
    local log
    log=$(cmake --preset "$1" -DSHERD_LTO=$lto 2>&1) || { echo "$log"; exit 1; }
}
# The names of the tests that ctest would run with these arguments.
list_tests() { ctest --test-dir "$build" -N "$@" | sed -n 's/^ *Test *#[0-9]*: \([^ ]*\).*/\1/p' | sort; }

build=build/release
installer=
case $mode in
quick)
    scripts/install-packages.sh --quick-tests
    configure release
    $is_chosen || arguments+=(-L '^quick$')
    [ -z "$(list_tests "${arguments[@]}" -LE '^quick$')" ] || ! $is_chosen || scripts/install-packages.sh --tests
    ;;
full | release)
    scripts/install-packages.sh --quick-tests
    build=build/dev
    configure dev
    # The programs that only the longer tests need are installed while the compiler works.
    packages=(--tests)
    if [ "$mode" = release ]; then
        packages+=(--apps --chaos --fuzz --hosts --package)
        arguments+=(-C long)
    fi
    scripts/install-packages.sh "${packages[@]}" <&0 &
    installer=$!
    trap wait EXIT
    [ "$(id -u)" = 0 ] || wait "$installer" # sudo may ask for a password.
    ;;
esac

chosen=$(list_tests "${arguments[@]}")
[ -n "$chosen" ] || { echo "No test matches these arguments. \"ctest --test-dir $build -N\" lists the tests." >&2; exit 2; }
# test-needs.txt has a line for each test: its name, then targets; PRESET:X is one of another build.
needs=$(awk 'NR == FNR { chosen[$1]; next } $1 in chosen { for (i = 2; i <= NF; i++) print $i }' \
    <(echo "$chosen") $build/test-needs.txt | sort -u)
mapfile -t own < <(grep -v ':\|^$' <<<"$needs")
[ "$mode" = quick ] || $is_chosen || own=(all)
[ ${#own[@]} -eq 0 ] || ninja -C $build "${own[@]}"
for preset in release tsan; do
    mapfile -t targets < <(sed -n "s/^$preset://p" <<<"$needs")
    if [ ${#targets[@]} -gt 0 ]; then
        configure $preset
        ninja -C build/$preset "${targets[@]}"
    fi
done
[ -z "$installer" ] || wait "$installer"

# The clients of a PostgreSQL 15 that was unpacked for the tests come before those of the system's newer release.
[ ! -L /usr/lib/postgresql/15 ] || export PATH=/usr/lib/postgresql/15/bin:$PATH
export ASAN_OPTIONS=${ASAN_OPTIONS:-detect_stack_use_after_return=0}

# Tests with real servers mostly wait, so they get one slot more than there are cores. The simulators and linters have slots of
# their own and a low priority, and use the time that the others leave (cmake/sherd.cmake).
cores=$(nproc)
servers=${SHERD_TEST_JOBS:-$((cores + 1))}
background=$((servers < cores ? servers : cores))
export SHERD_LINT_JOBS=${SHERD_LINT_JOBS:-$background}
cat >$build/test-slots.json <<END
{"version": {"major": 1, "minor": 0},
 "local": [{"foreground": [{"id": "0", "slots": $servers}], "background": [{"id": "0", "slots": $background}]}]}
END
status=0
ctest --test-dir $build --output-on-failure -j $((servers + background)) --resource-spec-file "$PWD/$build/test-slots.json" \
    "${arguments[@]}" || status=$?

comm -23 <(list_tests -C long) <(echo "$chosen") >$build/left-out.txt
printf '\n%d tests ran, and %s. The command took %d min %d s.\n' "$(wc -l <<<"$chosen")" \
    "$([ $status = 0 ] && echo "none failed" || echo "some FAILED")" $((SECONDS / 60)) $((SECONDS % 60))
if [ -s $build/left-out.txt ]; then
    echo "$(wc -l <$build/left-out.txt) tests were left out; $build/left-out.txt names them."
fi
if [ "$mode" = quick ] && ! $is_chosen; then
    echo "  scripts/test.sh --full     adds sanitizers, linters, fuzz targets, comparisons with PostgreSQL, drivers and"
    echo "                             applications, the browser, upgrades, large data, most faults and most simulator seeds."
fi
if [ "$mode" != release ] && ! $is_chosen; then
    echo "  scripts/test.sh --release  adds hours of seeds, generated statements, chaos, fuzzing and hosts."
fi
exit $status
