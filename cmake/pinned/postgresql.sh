#!/usr/bin/env bash
# Unpacks Debian 12's PostgreSQL 15 under /usr/local/lib/sherd-tests, and links /usr/lib/postgresql/15 to it. It is not under
# build/, because the tests run it as the user postgres. scripts/install-packages.sh calls this, as root. No server is started.
set -euo pipefail
here=$(dirname "$0")
prefix=/usr/local/lib/sherd-tests/postgresql-15
umask 022
"$here/prepare.sh" "$here/postgresql.txt" "$(dpkg --print-architecture)" "$prefix"
libraries=$(echo "$prefix"/usr/lib/*-linux-gnu)
rm -f "$prefix/usr/lib/postgresql/15/lib/llvmjit.so" # It needs LLVM 14, and the server works without it.
for program in "$prefix"/usr/lib/postgresql/15/bin/*; do
    patchelf --force-rpath --set-rpath "$libraries" "$program"
done
mkdir -p /usr/lib/postgresql
ln -sfnT "$prefix/usr/lib/postgresql/15" /usr/lib/postgresql/15
