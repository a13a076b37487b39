#!/usr/bin/env bash
# Fails if a program or library would search a folder for libraries that is not relative to itself. Whoever
# can create that folder on a host could run code in the server.
#   scripts/check-search-paths.sh FILE...
set -euo pipefail
for file in "$@"; do
    path=$(LC_ALL=C readelf --dynamic "$file" | sed -n 's/.*Library r.*path: \[\(.*\)\]$/\1/p')
    if [[ -n $path && ! :$path =~ ^(:\$ORIGIN(/[^:]*)?)+$ ]]; then
        echo "$file would search $path for libraries on every host, so it must not be shipped. The compiler or LDFLAGS adds" \
             "that path. Use the compiler of scripts/install-tools.sh, and delete build/release." >&2
        exit 1
    fi
done
