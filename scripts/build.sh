#!/usr/bin/env bash
# Builds sherd. The release binaries land in build/release/bin.
#   scripts/build.sh [release|debug|dev|tsan|fuzz|coverage|analyze]
set -euo pipefail
cd "$(dirname "$0")/.."
preset=${1:-release}
scripts/install-packages.sh
cmake --preset "$preset" -DSHERD_LTO=ON >"/tmp/sherd-cmake.$$" 2>&1 ||
    { cat "/tmp/sherd-cmake.$$"; rm -f "/tmp/sherd-cmake.$$"; exit 1; }
sed -n '/^This build will lack/p' "/tmp/sherd-cmake.$$" >&2
rm -f "/tmp/sherd-cmake.$$"
if [ "$preset" = release ] && [ "${SHERD_BUILD_ALL:-}" != 1 ]; then
    cmake --build --preset release --target product # what users run; SHERD_BUILD_ALL=1 for tests and benches too
else
    cmake --build --preset "$preset"
fi
