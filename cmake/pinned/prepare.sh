#!/usr/bin/env bash
# Unpacks Debian packages into a private prefix. Nothing is installed, so this needs no root.
#   prepare.sh LIST ARCHITECTURE PREFIX
# LIST has the checksum and the path of each package. They are fetched from the mirrors that apt knows, or from the one in
# SHERD_DEBIAN_MIRROR, and kept in the folder above PREFIX. A machine without a Debian mirror needs copies of them there.
set -euo pipefail

[ $# = 3 ] || { echo "usage: prepare.sh LIST ARCHITECTURE PREFIX" >&2; exit 2; }
list=$1 architecture=$2 prefix=$3
home=$(dirname "$prefix")

mkdir -p "$home"
exec 9>"$home/lock" # Several presets may be configured at once.
flock 9
[ ! -d "$prefix" ] || exit 0
work=$(mktemp -d "$home/work.XXXXXX")
trap 'rm -rf "$work"' EXIT

has_checksum() {
    [ -f "$1" ] && [ "$(sha256sum <"$1")" = "$2  -" ]
}

# Only Debian's own archive is asked: the other sources of the machine have no such files.
mirrors() {
    [ -z "${SHERD_DEBIAN_MIRROR:-}" ] || echo "$SHERD_DEBIAN_MIRROR"
    local codename
    codename=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
    # shellcheck disable=SC2016 # apt expands these fields.
    apt-get indextargets --no-release-info --format '$(REPO_URI) $(RELEASE)' 'Created-By: Packages' 'Component: main' |
        awk -v codename="$codename" '($2 == codename || $2 ~ /^(old)*stable$|^testing$/) && !seen[$1]++ { print $1 }'
}

# apt's downloader uses the machine's proxy and transports.
download() {
    local path=$1 checksum=$2 file=$3 mirror
    while read -r mirror; do
        rm -f "$work/download"
        if /usr/lib/apt/apt-helper -qq -o "APT::Sandbox::User=$(id -un)" -o Acquire::Retries=3 \
            download-file "${mirror%/}/$path" "$work/download" "SHA256:$checksum" </dev/null &&
            has_checksum "$work/download" "$checksum"; then
            mv "$work/download" "$file"
            return 0
        fi
    done < <(mirrors)
    echo "could not get $path with the SHA-256 checksum $checksum from the mirrors that apt knows." >&2
    echo "Name a Debian mirror that has Debian 12 in SHERD_DEBIAN_MIRROR, or put a copy of the file into $home." >&2
    return 1
}

grep -q "_$architecture\.deb\$" "$list" || { echo "$list has no packages for the architecture $architecture" >&2; exit 1; }
mkdir "$work/prefix"
while read -r checksum path; do
    file=$home/$(basename "$path")
    has_checksum "$file" "$checksum" || download "$path" "$checksum" "$file"
    dpkg-deb --extract "$file" "$work/prefix"
    # scripts/notices.py reads from this file which packages the prefix holds.
    # shellcheck disable=SC2016 # dpkg expands these fields.
    dpkg-deb --show --showformat '${Package} ${Version} ${source:Package}\n' "$file" >>"$work/prefix/packages.txt"
done < <(grep "_$architecture\.deb\$" "$list")
chmod 755 "$work/prefix"
mv "$work/prefix" "$prefix"
