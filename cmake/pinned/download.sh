#!/usr/bin/env bash
# Fetches one file of a Debian mirror, unless FILE is there already and has the checksum.
#   download.sh SHA256 PATH FILE
# It asks the mirror in SHERD_DEBIAN_MIRROR, then those that apt knows, and last Debian's snapshot archive, which keeps
# the files that mirrors drop. SHERD_DEBIAN_SNAPSHOT names another snapshot, or none if it is empty.
set -euo pipefail

[ $# = 3 ] || { echo "usage: download.sh SHA256 PATH FILE" >&2; exit 2; }
checksum=$1 path=$2 file=$3
# A day on which Debian had all pinned files. Move it forward with a new pin.
snapshot=${SHERD_DEBIAN_SNAPSHOT-http://snapshot.debian.org/archive/debian/20261227T000000Z}

suffix=
if [[ $path == pool/updates/* ]]; then # Security updates have an archive of their own.
    suffix=-security
    snapshot=${snapshot/\/archive\/debian\//\/archive\/debian-security\/}
fi

has_checksum() {
    [ -f "$1" ] && [ "$(sha256sum <"$1")" = "$checksum  -" ]
}

# Only Debian's own archive is asked: the other sources of the machine have no such files.
mirrors() {
    [ -z "${SHERD_DEBIAN_MIRROR:-}" ] || echo "$SHERD_DEBIAN_MIRROR"
    local codename
    codename=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
    # shellcheck disable=SC2016 # apt expands these fields.
    apt-get indextargets --no-release-info --format '$(REPO_URI) $(RELEASE)' 'Created-By: Packages' 'Component: main' |
        awk -v suites="^($codename|(old)*stable|testing)$suffix\$" '$2 ~ suites && !seen[$1]++ { print $1 }' || true
    [ -z "$snapshot" ] || echo "$snapshot"
}

! has_checksum "$file" || exit 0
trap 'rm -f "$file.part" "$file.part.FAILED"' EXIT
while read -r mirror; do
    rm -f "$file.part"
    # apt's downloader uses the machine's proxy and transports.
    if /usr/lib/apt/apt-helper -qq -o "APT::Sandbox::User=$(id -un)" -o Acquire::Retries=3 \
        download-file "${mirror%/}/$path" "$file.part" "SHA256:$checksum" </dev/null && has_checksum "$file.part"; then
        mv "$file.part" "$file"
        exit 0
    fi
done < <(mirrors)
echo "could not get $path with the SHA-256 checksum $checksum from any mirror." >&2
echo "Name a Debian mirror that has it in SHERD_DEBIAN_MIRROR, or put a copy of the file into $(dirname "$file")." >&2
exit 1
