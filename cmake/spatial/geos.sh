#!/usr/bin/env bash
# Puts the newer GEOS, its notice and its source into build/geos/ARCHITECTURE, unless they are there.
#   geos.sh [--compile]
# It is Debian 13's version, but Debian's build does not run on Debian 12, so this takes conda-forge's build of the same
# source. If that is not available, --compile compiles the source, and otherwise the build has only the older GEOS.
# conda-forge's build does not initialize std::cerr on Debian 12, so sql/spatial/library.c does that.
set -euo pipefail
top=$(realpath "$(dirname "$0")/../..")
home=$top/build/geos
version=3.13.1 # also in sql/spatial/versions.h and shlibs.local
libraries=("libgeos.so.$version" libgeos_c.so.1.19.2)
source=$home/geos_$version.orig.tar.bz2 package=$home/libgeos${version}_$version-1_amd64.deb out=$home/$(uname -m)

download() {
    "$top/cmake/pinned/download.sh" "$1" "pool/main/g/geos/$(basename "$2")" "$2"
}

download_source() {
    download df2c50503295f325e7c8d7b783aca8ba4773919cde984193850cf9e361dfd28c "$source" &&
        download 174b08f3092a8f10cf51d618d934d9703b88b4c51abf41d33535a12b7797e970 "$package" # only for its list of copyright holders
}

download_build() {
    [ "$(uname -m)" = x86_64 ] && command -v micromamba >/dev/null &&
        timeout --foreground --kill-after 5 300 micromamba create --yes --quiet --no-deps --prefix "$work/conda" \
            --override-channels --channel conda-forge "geos=$version=h97f6797_0" 9>&- &&
        sha256sum --check --quiet <<END
096c4bba1e5118ddb3bb796f5afb002547d0b64c785a03b4b72712b721eac637  conda/lib/${libraries[0]}
ca49c57745d6ad61e11405d67e3768ced967382cf23cf3c6e6926578e1f6edc5  conda/lib/${libraries[1]}
END
}

mkdir -p "$home"
exec 9>"$home/lock" # Several presets may be configured at once.
flock 9
[ ! -f "$out/${libraries[0]}" ] || exit 0
work=$(mktemp -d "$home/work.XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"

if download_build && download_source; then
    mv conda built
elif [ "$*" = --compile ]; then
    download_source
    cmake -E tar xf "$source"
    # The library uses the system's libstdc++, so it is compiled by the system's compiler.
    CC=/usr/bin/gcc CXX=/usr/bin/g++ cmake -S "geos-$version" -B built -G Ninja -DCMAKE_BUILD_TYPE=Release -DBUILD_TESTING=OFF \
        -DCMAKE_SKIP_RPATH=ON
    cmake --build built --target geos_c
else
    echo "This build will lack GEOS $version. To add it, run $0 --compile, and build again." >&2
    exit 0
fi

dpkg-deb --extract "$package" debian
mkdir result
cp "${libraries[@]/#/built/lib/}" "$source" "debian/usr/share/doc/libgeos$version/copyright" result
rm -rf "$out"
mv result "$out"
