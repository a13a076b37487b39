#!/usr/bin/env bash
# dpkg-shlibdeps for cpack. Debian's folder comes before those of ld.so.conf, where a newer compiler may have put its libstdc++.
set -euo pipefail
exec dpkg-shlibdeps -L"$(dirname "$0")/shlibs.local" "$@" -l"/usr/lib/$(dpkg-architecture --query DEB_HOST_MULTIARCH)"
