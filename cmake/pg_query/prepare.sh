#!/usr/bin/env bash
# Unpacks Debian 13's source package of libpg_query. CMakeLists.txt in this folder calls it.
#   prepare.sh TREE
# The archives are kept in the folder above TREE. A machine without a Debian mirror needs copies of them there.
set -euo pipefail

tree=${1:?usage: prepare.sh TREE}
home=$(dirname "$tree")

mkdir -p "$home"
exec 9>"$home/lock" # Several presets may be configured at once.
flock 9
[ ! -d "$tree" ] || exit 0
work=$(mktemp -d "$home/work.XXXXXX")
trap 'rm -rf "$work"' EXIT

# unpack SHA256 NAME TAR_OPTION...
unpack() {
    "$(dirname "$0")/../pinned/download.sh" "$1" "pool/main/libp/libpg-query/$2" "$home/$2"
    tar -xf "$home/$2" -C "$work/tree" --no-same-owner --touch "${@:3}"
}

mkdir -p "$work/tree/include/pg_query"
unpack a3dc0e4084a23da35128d4e9809ff27241c29a44fde74ba40a378b33d2cdefe2 libpg-query_17-6.1.0.orig.tar.gz \
    --strip-components=1 --exclude=test --exclude=testdata
unpack bf5cc224c1aa922a59b1f7f256f891139fbb203364d0c51b0a7b3c5290147bda libpg-query_17-6.1.0-1.debian.tar.xz debian/copyright

# The two public headers, at the paths that Debian's package gives them.
cp "$work/tree/pg_query.h" "$work/tree/include"
cp "$work/tree/protobuf/pg_query.pb-c.h" "$work/tree/include/pg_query"
mv "$work/tree" "$tree"
