#!/usr/bin/env bash
# Makes the source tree from which LevelDB is compiled. cmake/leveldb.cmake calls this.
#   prepare.sh TREE
# The archive is kept in the folder above TREE. A machine without a package mirror needs a copy of it there.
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

has_checksum() {
    [ -f "$1" ] && [ "$(sha256sum <"$1")" = "$archive_sha256  -" ]
}

# Prints the mirror and the suite of each configured source that may be the main archive of this Debian release.
mirrors() {
    local codename
    codename=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
    # shellcheck disable=SC2016 # apt expands these fields.
    apt-get indextargets --no-release-info --format '$(REPO_URI) $(RELEASE)' 'Created-By: Packages' 'Component: main' |
        awk -v codename="$codename" '($2 == codename || $2 ~ /^(old)*stable$/) && !seen[$0]++'
}

# apt runs with a source list and a state of its own, so this needs no root and changes nothing in the system.
# The checksum above is what is trusted, so a mirror's signing key does not have to be known.
download_from() {
    mkdir -p "$work/lists/partial" "$work/empty"
    echo "deb-src [trusted=yes] $1 $2 main" >"$work/sources.list"
    cat >"$work/apt.conf" <<END
#clear APT::Update;
Dir::Etc::SourceList "$work/sources.list";
Dir::Etc::SourceParts "$work/empty";
Dir::State::Lists "$work/lists";
Dir::Cache "$work";
Acquire::Languages "none";
Acquire::Retries "3";
APT::Sandbox::User "$(id -un)";
END
    apt-get -c "$work/apt.conf" -qq update &&
        (cd "$work" && apt-get -c "$work/apt.conf" -qq source --download-only --tar-only leveldb) &&
        has_checksum "$work/$archive_name" &&
        mv "$work/$archive_name" "$archive"
}

if ! has_checksum "$archive"; then
    while read -r mirror suite; do
        if download_from "$mirror" "$suite" </dev/null; then
            break
        fi
    done < <(mirrors)
fi
if ! has_checksum "$archive"; then
    echo "could not get $archive_name with the SHA-256 checksum $archive_sha256 from the mirrors that apt knows." >&2
    echo "It is part of Debian's source package leveldb. Put a copy into $home and build again." >&2
    exit 1
fi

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
