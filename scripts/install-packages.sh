#!/usr/bin/env bash
# Installs the Debian packages that sherd needs. With --quick-tests also those of scripts/test.sh, with --tests those of
# scripts/test.sh --full, with --docs those of scripts/docs.sh, with
# --lint and --fuzz those of scripts/lint.sh and scripts/fuzz.sh, with --chaos those of test/chaos (test/chaos/scenarios.md), with
# --hosts those of test/hosts, with --apps those of test/apps that CI does not need, with --package those of scripts/package.sh.
# --upgrades is for the tests that build earlier releases, and --arm64 for test/hosts/arm64.sh.
# --tests also installs some programs from conda-forge (install-conda-packages.sh).
# Needs root, or a user with sudo. Does nothing when all are there.
set -euo pipefail

build=(build-essential ninja-build pkg-config ccache mold file protobuf-compiler protobuf-c-compiler
       libgrpc-dev libprotobuf-c-dev libuv1-dev libleveldb-dev libsnappy-dev
       libboost-context-dev libyaml-dev libssl-dev openssl libgmp-dev libmicrohttpd-dev
       zlib1g-dev libzstd-dev libcurl4-openssl-dev libcrypt-dev libexpat1-dev libxml2-dev liblzma-dev libpq-dev
       libedit-dev libldap-dev uthash-dev libxxhash-dev liblz4-dev libisal-dev libcmocka-dev libjemalloc-dev libjs-chart.js
       libcjose-dev libjansson-dev libmpfr-dev libsqlite3-0 python3 tzdata)
quick_tests=(postgresql-client python3-psycopg2 python3-psycopg python3-grpcio python3-protobuf)
docs=(mkdocs python3-psycopg2)
tests=(ansible-core haproxy iproute2 nftables python3-asyncpg python3-cryptography slapd sysbench zsh
       python3-sqlalchemy python3-alembic python3-django libpostgresql-jdbc-java patchelf chromium fonts-dejavu-core
       gdal-bin python3-geoalchemy2 protobuf-compiler-grpc valgrind python3-pip python3-pytest)
apps=(ruby-activerecord ruby-pg php-cli php-intl php-mbstring php-pgsql php-xml odbc-postgresql libodbc2)
lint=(clang-format-22 clang-tidy-22 cppcheck flake8 mypy shellcheck ansible-lint)
package=(patchelf)
fuzz=(clang-22 llvm-22 libclang-rt-22-dev)
upgrades=(gcc-12 g++-12 libpcre2-dev)
arm64=(binutils-aarch64-linux-gnu qemu-user-static)
chaos=(e2fsprogs util-linux)
hosts=(ansible-core buildah systemd-container debootstrap openssh-client iproute2 nftables python3-psycopg2 postgresql-client)

# Other systems than Debian 12 lack the pinned libraries, which the build unpacks under build/ (cmake/libraries.cmake), and
# PostgreSQL 15 with PostGIS, which is unpacked below. They need the libraries that it uses instead.
if grep -qx VERSION_CODENAME=bookworm /etc/os-release; then
    build+=(libraft-dev libstemmer-dev libicu-dev libproj-dev)
    upgrades+=(libpg-query-dev libgeos-dev)
    tests+=(postgresql-client-15 postgresql-contrib postgresql-15 postgresql-15-wal2json postgresql-15-postgis-3
            openjdk-17-jdk-headless)
    apps+=(libevent-2.1-7 libc-ares2 pgcopydb)
else
    tests+=(postgresql-common libpq5 libxml2 libxslt1.1 libsasl2-2 libreadline8t64 locales default-jdk-headless
            libjson-c5 libtiff6 libcurl3t64-gnutls)
    apps+=(libevent-2.1-7t64 libcares2)
fi

want=("${build[@]}")
for arg in "$@"; do
    case $arg in
    --quick-tests) want+=("${quick_tests[@]}") ;;
    --tests) want+=("${quick_tests[@]}" "${tests[@]}" "${upgrades[@]}" "${lint[@]}" "${docs[@]}") ;;
    --docs) want+=("${docs[@]}") ;;
    --lint) want+=("${lint[@]}") ;;
    --fuzz) want+=("${fuzz[@]}") ;;
    --chaos) want+=("${chaos[@]}") ;;
    --apps) want+=("${apps[@]}") ;;
    --package) want+=("${package[@]}") ;;
    --upgrades) want+=("${upgrades[@]}") ;;
    --arm64) want+=("${arm64[@]}") ;;
    --hosts) want+=("${hosts[@]}") ;;
    *) echo "usage: $0 [--quick-tests] [--tests] [--docs] [--lint] [--fuzz] [--chaos] [--hosts] [--apps] [--package] [--upgrades] [--arm64]" >&2; exit 2 ;;
    esac
done

if [[ " $* " == *" --tests "* ]]; then
    "$(dirname "$0")/install-conda-packages.sh"
fi

missing=()
for p in "${want[@]}"; do
    dpkg-query -W -f='${Status}' "$p" 2>/dev/null | grep -q 'ok installed' || missing+=("$p")
done
lacks_postgres=false
if [[ " $* " == *" --tests "* && " ${want[*]} " != *" postgresql-15 "* && ! -e /usr/lib/postgresql/15/lib/postgis-3.so ]]; then
    lacks_postgres=true
fi
maps=/usr/local/lib/sherd-tests/natural-earth # also in test/apps/harness.py
lacks_maps=false
if [[ " $* " == *" --tests "* && ! -d $maps ]]; then
    lacks_maps=true
fi
[ ${#missing[@]} -eq 0 ] && ! $lacks_postgres && ! $lacks_maps && exit 0

sudo=()
if [ "$(id -u)" != 0 ]; then
    command -v sudo >/dev/null || { echo "missing packages: ${missing[*]:-those that the tests unpack} (run as root, or install sudo)" >&2; exit 1; }
    sudo=(sudo)
fi
echo "installing: ${missing[*]:-those that the tests unpack}"
export DEBIAN_FRONTEND=noninteractive
# A packaged PostgreSQL would make and start a cluster of its own; the tests start theirs by hand.
if printf '%s\n' "${missing[@]}" | grep -qx postgresql-15; then
    "${sudo[@]}" mkdir -p /etc/postgresql-common
    [ -e /etc/postgresql-common/createcluster.conf ] ||
        echo "create_main_cluster = false" | "${sudo[@]}" tee /etc/postgresql-common/createcluster.conf >/dev/null
fi
# A configured slapd would start and listen on all addresses; the tests start theirs on loopback.
if printf '%s\n' "${missing[@]}" | grep -qx slapd; then
    echo "slapd slapd/no_configuration boolean true" | "${sudo[@]}" debconf-set-selections
fi
"${sudo[@]}" apt-get update -qq
"${sudo[@]}" apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
pinned=$(dirname "$0")/../cmake/pinned
if $lacks_postgres; then
    "${sudo[@]}" "$pinned/postgresql.sh"
fi
if $lacks_maps; then
    "${sudo[@]}" "$pinned/prepare.sh" "$pinned/natural_earth.txt" all "$maps"
fi
