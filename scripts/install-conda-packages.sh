#!/usr/bin/env bash
# Installs the programs that the tests take from conda-forge, each set in a folder of its own that every user can read.
# Does nothing when all are there. Without micromamba it only says so: the tests that need them are then skipped.
# Needs root, or a user with sudo. install-packages.sh --tests calls it.
set -euo pipefail

root=/usr/local/lib/sherd-tests # also in test/integration/conda.py

# environment NAME PACKAGE=VERSION...
environment() {
    local folder=$root/$1 package is_complete=true
    shift
    for package in "$@"; do
        compgen -G "$folder/conda-meta/${package/=/-}-*.json" >/dev/null || is_complete=false
    done
    if $is_complete; then
        return
    fi
    local micromamba sudo=()
    if ! micromamba=$(command -v micromamba); then
        echo "micromamba is missing, so the tests that need these packages of conda-forge will be skipped: $*" >&2
        return
    fi
    [ "$(id -u)" = 0 ] || sudo=(sudo)
    echo "installing from conda-forge: $*"
    "${sudo[@]}" rm -rf "$folder"
    "${sudo[@]}" "$micromamba" create --yes --quiet --prefix "$folder" --override-channels --channel conda-forge "$@" >/dev/null
    "${sudo[@]}" chmod a+rx "$root"
    "${sudo[@]}" chmod -R a+rX "$folder"
}

environment postgresql-17 postgresql=17.10
environment postgresql-18 postgresql=18.6
environment pgvector postgresql=18.6 pgvector=0.8.1
environment python django=6.0.3 sqlalchemy=2.1.4 alembic=1.18.4 psycopg=3.3.3 psycopg2=2.9.11 pgvector-python=0.4.2
environment containers kubernetes-helm=4.2.0 docker-compose=5.5.1
environment glibc sysroot_linux-64=2.34
