#!/usr/bin/env bash
# Unpacks the source of libpg_query, as Debian 13 has it. CMakeLists.txt in this folder calls it.
#   prepare.sh TREE
# The archive is kept in the folder above TREE. A machine without a Debian mirror needs a copy of it there.
set -euo pipefail

archive_name=libpg-query_17-6.1.0.orig.tar.gz
archive_sha256=a3dc0e4084a23da35128d4e9809ff27241c29a44fde74ba40a378b33d2cdefe2

tree=${1:?usage: prepare.sh TREE}
home=$(dirname "$tree")

mkdir -p "$home"
exec 9>"$home/lock" # Several presets may be configured at once.
flock 9
[ ! -d "$tree" ] || exit 0
work=$(mktemp -d "$home/work.XXXXXX")
trap 'rm -rf "$work"' EXIT

"$(dirname "$0")/../pinned/download.sh" "$archive_sha256" "pool/main/libp/libpg-query/$archive_name" "$home/$archive_name"
mkdir -p "$work/tree/include/pg_query"
tar -xf "$home/$archive_name" -C "$work/tree" --no-same-owner --touch --strip-components=1 --exclude=test --exclude=testdata

# The two public headers, at the paths that Debian's package gives them.
cp "$work/tree/pg_query.h" "$work/tree/include"
cp "$work/tree/protobuf/pg_query.pb-c.h" "$work/tree/include/pg_query"
mv "$work/tree" "$tree"
