#!/usr/bin/env bash
# Runs the linters on every file that is newer than release 0.4.1, and ends with 1 on a finding (docs/internals/quality.md).
#   scripts/lint.sh [FILE...]        only these files
#   scripts/lint.sh --deep           the slow analysis too on the files that have not changed recently
#   scripts/lint.sh --follow-moves   updates the list of exempt files after one was moved or deleted
# SHERD_LINT_BUILD names a build folder in which the server is built already; the default is to prepare build/release.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
build=${SHERD_LINT_BUILD:-}
if [ -z "$build" ] && [ "${1:-}" != --follow-moves ]; then
    build=$root/build/release
    "$root/scripts/check-tools.sh" --node
    "$root/scripts/install-packages.sh" --lint
    log=$(cd "$root" && cmake --preset release 2>&1 && cmake --build "$build" --target sherd_api_proto sherd_release 2>&1) ||
        { echo "$log"; exit 2; }
fi
exec /usr/bin/python3 "$root/test/tidy/lint.py" --root "$root" --build "$build" "$@"
