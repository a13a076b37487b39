#!/usr/bin/env bash
# Makes the source tree from which LevelDB is compiled. cmake/leveldb.cmake calls this.
#   prepare.sh TREE
# The archive is kept in the folder above TREE. A machine without a package mirror needs a copy of it there.
# A change to what this puts into the tree needs a new script_id in cmake/leveldb.cmake.
set -euo pipefail

archive_name=leveldb_1.23.orig.tar.gz
archive_sha256=9a37f8a6174f09bd622bc723b55881dc541cd50747cbd08831c2a82d620f6d76

tree=${1:?usage: prepare.sh TREE}
here=$(cd "$(dirname "$0")" && pwd)
home=$(dirname "$tree")
archive=$home/$archive_name

mkdir -p "$home"
exec 9>"$home/lock" # Several presets may be configured at once.
flock 9
[ ! -d "$tree" ] || exit 0
work=$(mktemp -d "$home/work.XXXXXX")
trap 'rm -rf "$work"' EXIT

"$here/../pinned/download.sh" "$archive_sha256" "pool/main/l/leveldb/$archive_name" "$archive"
mkdir "$work/tree"
tar -xzf "$archive" -C "$work/tree" --strip-components=1 --no-same-owner --touch
cd "$work/tree"
sed -n 's/^== //p' "$here/edits.txt" | while read -r file; do
    awk -v file="$file" '/^== / { is_wanted = $2 == file; next } is_wanted' "$here/edits.txt" | sed -i -f - "$file"
done

# One translation unit compiles in a third of the time, and lets the compiler inline across files.
# base/ldb*.cc replace table_builder.cc, table.cc and merger.cc. The other files that are left out are tests, tools and the C interface.
printf '#include "%s"\n' db/*.cc table/*.cc util/*.cc |
    grep -Ev '_test\.|/(c|dumpfile|leveldbutil|repair|table_builder|table|merger|env_windows|histogram|testutil)\.cc' >all.cc
mv "$work/tree" "$tree"
