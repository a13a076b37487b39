#!/usr/bin/env bash
# Puts GEOS and its headers into build/geos/ARCHITECTURE, unless they are there.
#   geos.sh ARCHITECTURE
#   geos.sh --source        fetches the source instead, and prints its path
# Debian's build of this version does not run on Debian 12, so this takes conda-forge's. Without one that runs here, it compiles
# the source. conda-forge's build does not initialize std::cerr on Debian 12, so sql/spatial/library.c does that.
set -euo pipefail
[ $# = 1 ] || { echo "usage: geos.sh ARCHITECTURE | --source" >&2; exit 2; }
architecture=$1
top=$(realpath "$(dirname "$0")/../..")
home=$top/build/geos
version=3.14.1 # also in sql/spatial/versions.h, notice.txt and shlibs.local
libraries=("libgeos.so.$version" libgeos_c.so.1.20.5)
source=$home/geos_$version.orig.tar.bz2 out=$home/$architecture

# No stable release of Debian has this version, so only the snapshot archive keeps it.
download_source() {
    SHERD_DEBIAN_SNAPSHOT=${SHERD_DEBIAN_SNAPSHOT-http://snapshot.debian.org/archive/debian/20260101T000000Z} \
        "$top/cmake/pinned/download.sh" 3c20919cda9a505db07b5216baa980bacdaa0702da715b43f176fb07eff7e716 \
        "pool/main/g/geos/$(basename "$source")" "$source"
}

# download_build PLATFORM BUILD CHECKSUM CHECKSUM
download_build() {
    command -v micromamba >/dev/null &&
        timeout --foreground --kill-after 5 300 micromamba create --yes --quiet --no-deps --prefix "$work/conda" --platform "$1" \
            --override-channels --channel conda-forge "geos=$version=$2" 9>&- &&
        sha256sum --check --quiet <<END
$3  conda/lib/${libraries[0]}
$4  conda/lib/${libraries[1]}
1d524efd2c0b0916dd956339729dcf4323c227b99ea677dcef87b9b6a8429ae6  conda/include/geos_c.h
7a92f7925a89128de5e18def3d9bdb36f8c123bdfb0c3fba1c42fd78bd9a9f0d  conda/include/geos/export.h
END
}

has_usable_build() {
    case $architecture in
    x86_64)
        download_build linux-64 h55b0958_0 bbe7a60a4fad2120b101f9b8551cab67227b0633002f8a4f9a8550b76632912a \
            2166c0a874b92aba2836bdd84b7dbc92fbf6111ca57913e8f1e9129b3636ec93 ;;
    aarch64) # This build needs the libstdc++ of GCC 13, which Debian 12 lacks.
        { [ "$(uname -m)" != aarch64 ] || ! grep -qx VERSION_CODENAME=bookworm /etc/os-release; } &&
            download_build linux-aarch64 h0baed54_0 93e21bbc1fe9c6cafa2777df94b6f766483c36d193b604defabf8fe8a1125667 \
                62ef558c8d3acdca4d573597fde7d778905631018ed72cfc5aa2b5629439cd06 ;;
    *) false ;;
    esac
}

mkdir -p "$home"
exec 9>"$home/lock" # Several presets may be configured at once.
flock 9
if [ "$1" = --source ]; then
    download_source
    echo "$source"
    exit 0
fi
[ ! -f "$out/lib/${libraries[0]}" ] || exit 0
work=$(mktemp -d "$home/work.XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"

if has_usable_build; then
    built=conda/lib headers=(conda/include/geos_c.h conda/include/geos/export.h)
elif [ "$architecture" = "$(uname -m)" ]; then
    echo "Compiling GEOS $version, which takes some minutes. conda-forge's build needs micromamba, and on arm64 Debian 13." >&2
    download_source
    cmake -E tar xf "$source"
    # The library uses the system's libstdc++, so it is compiled by the system's compiler.
    CC=/usr/bin/gcc CXX=/usr/bin/g++ cmake -S "geos-$version" -B built -G Ninja -DCMAKE_BUILD_TYPE=Release -DBUILD_TESTING=OFF \
        -DCMAKE_SKIP_RPATH=ON
    cmake --build built --target geos_c
    built=built/lib headers=(built/capi/geos_c.h "geos-$version/include/geos/export.h")
else
    echo "A build for $architecture needs conda-forge's GEOS $version, and micromamba to fetch it." >&2
    exit 1
fi

mkdir -p result/lib result/include/geos
cp "${libraries[@]/#/$built/}" result/lib
cp "${headers[0]}" result/include
cp "${headers[1]}" result/include/geos
rm -rf "$out"
mv result "$out"
