#!/usr/bin/env bash
# build.sh PRESET: builds what the chosen tests take from this preset. scripts/test.sh has listed that; otherwise it is everything.
set -euo pipefail
cd "$(dirname "$0")/../.."
list=build/release/needs-$1.txt
targets=()
[ ! -f "$list" ] || mapfile -t targets <"$list"
cmake --preset "$1" >/dev/null
ninja -j "$(nproc)" -C "build/$1" "${targets[@]}"
