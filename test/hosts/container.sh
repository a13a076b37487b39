#!/usr/bin/env bash
# Builds config/package/Containerfile from this checkout, and runs the image twice on one volume: a row written to the
# first container must be in the second. Needs root, micromamba and scripts/install-packages.sh --hosts; takes some ten minutes.
# No registry of images is asked: the Debian images come from debootstrap and this machine's package mirror, and the image of
# micromamba has this machine's copy.
set -euo pipefail
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
trap 'rm -rf --one-file-system "$work"' EXIT
export BUILDAH_ISOLATION=chroot
buildah=(buildah --root "$work/images" --runroot "$work/run" --storage-driver vfs)

site=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Codename: bookworm' | sed -n 1p)
debootstrap --variant=minbase bookworm "$work/debian" "$site" >/dev/null
# A mirror may have a certificate of an authority that this machine's administrator has added.
cp -a --parents /usr/local/share/ca-certificates "$work/debian"

# image NAME SOURCE TARGET
image() {
    local container
    container=$("${buildah[@]}" from scratch)
    "${buildah[@]}" add -q "$container" "$2" "$3"
    "${buildah[@]}" commit -q --rm "$container" "$1"
}

image debian:12 "$work/debian" /
image micromamba "$(realpath "$(command -v micromamba)")" /bin/micromamba
"${buildah[@]}" tag debian:12 debian:12-slim
"${buildah[@]}" build --pull-never --build-arg MICROMAMBA_IMAGE=micromamba -f config/package/Containerfile -t sherd .

mkdir "$work/volume"
read -ra command <<<"$("${buildah[@]}" inspect --format '{{range .OCIv1.Config.Cmd}}{{.}} {{end}}' sherd)"

# with_container SQL: prints its answer. The image's ports are fixed, so it gets a network of its own.
with_container() {
    local name
    name=$("${buildah[@]}" from --pull-never sherd)
    chown --reference "$("${buildah[@]}" mount "$name")/var/lib/sherd" "$work/volume" # as an engine does with a new volume
    SQL=$1 WORK=$work unshare --net bash -euo pipefail -c '
        ip link set lo up
        "$@" >"$WORK/output" 2>&1 &
        trap "kill $!; wait" EXIT
        for _ in $(seq 600); do pg_isready -q -h 127.0.0.1 -p 7432 -U sherd && break || sleep 0.1; done
        psql -XAtq -h 127.0.0.1 -p 7432 -U sherd -c "$SQL" || { cat "$WORK/output" >&2; exit 1; }
    ' - "${buildah[@]}" run -v "$work/volume:/var/lib/sherd" "$name" -- "${command[@]}"
}

with_container "CREATE TABLE t AS SELECT 'kept' AS v"
[ "$(with_container "TABLE t")" = kept ]
echo "1 passed, 0 failed"
