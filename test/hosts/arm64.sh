#!/usr/bin/env bash
# Cross-builds sherdd and sherd for arm64 on an x86-64 Debian 12, without optimisation, into build/arm64, and runs a smoke test under
# qemu-user. Needs micromamba and scripts/install-packages.sh --arm64. The cross compiler and the arm64 libraries are unpacked under
# build/, not installed.
#   test/hosts/arm64.sh [SQL_PORT]
set -euo pipefail
cd "$(dirname "$0")/../.."
port=${1:-7532}
work=$PWD/build/arm64
sysroot=$work/sysroot
scripts/install-tools.sh --arm64 "$work/tools"
export PATH=$work/tools/bin:$PATH

if [ ! -e "$sysroot/complete" ]; then
    mkdir -p "$work/apt/lists/partial" "$work/apt/archives/partial"
    apt=(apt-get -qq -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o Dir::State::Status=/dev/null
         -o "Dir::State::Lists=$work/apt/lists" -o "Dir::Cache=$work/apt" -o "APT::Sandbox::User=$(id -un)"
         -o Dir::Etc::SourceParts=/dev/null -o "Dir::Etc::SourceList=$work/apt/sources.list")
    # shellcheck disable=SC2016 # apt expands this field.
    apt-get indextargets --format 'deb $(REPO_URI) bookworm main' 'Origin: Debian' 'Codename: bookworm' | sed -n 1p >"$work/apt/sources.list"
    "${apt[@]}" update
    "${apt[@]}" install -y --download-only --no-install-recommends libc6-dev libgrpc-dev libprotobuf-c-dev libuv1-dev libsnappy-dev \
        libboost-context-dev libyaml-dev libssl-dev libgmp-dev libmicrohttpd-dev zlib1g-dev libzstd-dev libcurl4-openssl-dev \
        libcrypt-dev libldap-dev libexpat1-dev libxml2-dev liblzma-dev libedit-dev uthash-dev libxxhash-dev liblz4-dev libisal-dev libjemalloc-dev libraft-dev \
        libmpfr-dev libpq-dev libcjose-dev libjansson-dev libstemmer-dev libicu-dev libproj-dev libjs-chart.js
    for package in "$work"/apt/archives/*.deb; do
        dpkg-deb --extract "$package" "$sysroot"
    done
    find "$sysroot" -type l -lname '/*' | while read -r link; do
        ln -sfn "$sysroot$(readlink "$link")" "$link"
    done
    touch "$sysroot/complete"
fi

libraries=$sysroot/usr/lib/aarch64-linux-gnu:$sysroot/lib/aarch64-linux-gnu
export PKG_CONFIG_SYSROOT_DIR=$sysroot PKG_CONFIG_LIBDIR=$sysroot/usr/lib/aarch64-linux-gnu/pkgconfig:$sysroot/usr/share/pkgconfig
# conda-forge's cross compiler does not know Debian's folders for the architecture.
export CFLAGS="-B$sysroot/usr/lib/aarch64-linux-gnu -idirafter $sysroot/usr/include/aarch64-linux-gnu"
export CXXFLAGS=$CFLAGS
cmake -S . -B "$work" -G Ninja --log-level=WARNING -DCMAKE_SYSTEM_NAME=Linux -DCMAKE_SYSTEM_PROCESSOR=aarch64 -DCMAKE_SYSROOT="$sysroot" \
    -DCMAKE_C_COMPILER=aarch64-linux-gnu-gcc -DCMAKE_CXX_COMPILER=aarch64-linux-gnu-g++ -DCMAKE_FIND_ROOT_PATH_MODE_PROGRAM=NEVER \
    -DCMAKE_BUILD_TYPE=Release -DCMAKE_C_FLAGS_RELEASE=-O0 -DCMAKE_CXX_FLAGS_RELEASE=-O0 -DSHERD_TESTS=OFF \
    -DCMAKE_LIBRARY_ARCHITECTURE=aarch64-linux-gnu \
    -DCMAKE_CROSSCOMPILING_EMULATOR="qemu-aarch64-static;-L;$sysroot" -DCMAKE_EXE_LINKER_FLAGS="-Wl,-rpath-link,$libraries"
cmake --build "$work" --target sherdd sherd

# The second run reads what the first has stored, with the largest page size of arm64.
data=$(mktemp -d)
trap 'kill "${server:-}" 2>/dev/null || true; wait; rm -rf "$data"' EXIT
sql() {
    qemu-aarch64-static -L "$sysroot" "$work/bin/sherd" sql -p $((port + 1)) -At -v ON_ERROR_STOP=1 "$@"
}
for page in 4096 65536; do
    exec {output}< <(exec qemu-aarch64-static -p $page -L "$sysroot" "$work/bin/sherdd" --dev --data "$data" --sql-port "$port" \
        --set sql.socket_dir=off --set node.low_latency=false)
    server=$!
    read -r ready <&"$output"
    echo "$ready, with pages of $page bytes"
    [ $page != 4096 ] || sql -f test/data/music.sql >/dev/null
    answer=$(sql -d chinook -c "SELECT count(*) > 0, 0.1::float8 * 3 - 0.3, 'ä' < 'b' COLLATE \"de-x-icu\", to_tsvector('english', 'running')
                                FROM track JOIN album USING (album_id)")
    [ "$answer" = "t|5.551115123125783e-17|t|'run':1" ] || { echo "wrong answer: $answer" >&2; exit 1; }
    sql -c "CREATE OR REPLACE FUNCTION deep(n int) RETURNS int AS 'BEGIN RETURN deep(n + 1); END' LANGUAGE plpgsql" >/dev/null
    grep -q 'stack depth limit exceeded' <(sql -c 'SELECT deep(0)' 2>&1)
    sql -d chinook -c 'SELECT count(*) FROM track'
    kill "$server"
    wait "$server"
done
echo "2 passed, 0 failed"
