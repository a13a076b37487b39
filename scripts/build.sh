#!/usr/bin/env bash
# Builds sherd. The release binaries land in build/release/bin.
#   scripts/build.sh [release|debug|dev|tsan|fuzz|coverage|analyze]
# SHERD_LTO=ON adds link-time optimization to the release build. SHERD_BUILD_ALL=1 adds that, and the benchmarks and tests.
set -euo pipefail
cd "$(dirname "$0")/.."
preset=${1:-release}
scripts/check-tools.sh
scripts/install-packages.sh
cmake --preset "$preset" -DSHERD_LTO="${SHERD_LTO:-${SHERD_BUILD_ALL:-OFF}}" >"/tmp/sherd-cmake.$$" 2>&1 ||
    { cat "/tmp/sherd-cmake.$$"; rm -f "/tmp/sherd-cmake.$$"; exit 1; }
sed -n '/^This build will lack/p' "/tmp/sherd-cmake.$$" >&2
rm -f "/tmp/sherd-cmake.$$"
if [ "$preset" = release ] && [ "${SHERD_BUILD_ALL:-}" != 1 ]; then
    cmake --build --preset release --target product
else
    cmake --build --preset "$preset"
fi
