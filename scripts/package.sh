#!/usr/bin/env bash
# Builds the Debian packages into build/release/packages.
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/build.sh release
cpack --config build/release/CPackConfig.cmake
