#!/usr/bin/env bash
# Builds the Debian packages, the tarball, the npm package and the wheel into build/release/packages (docs/operating/install.md).
#   scripts/package.sh [--deb]       --deb: only the Debian packages
set -euo pipefail
cd "$(dirname "$0")/.."
case "$*" in
"") scripts/check-tools.sh --node ;;
--deb) scripts/check-tools.sh ;;
*) echo "usage: $0 [--deb]" >&2; exit 2 ;;
esac
grep -qx VERSION_CODENAME=bookworm /etc/os-release ||
    echo "warning: packages built here need this system's C library or a newer one. Build releases on Debian 12." >&2
scripts/install-packages.sh
cmake/spatial/geos.sh --compile
SHERD_LTO=ON scripts/build.sh release
# Whoever can create that folder on a host could run code in the server.
if readelf --dynamic build/release/bin/{sherdd,sherd} build/release/lib/{libsherd.so,sherd/spatial/*} | grep -E 'Library r\w*path: .*[[:]/' >&2; then
    echo "These programs would search a folder of this machine for libraries, so no package was made. The compiler or LDFLAGS adds" \
         "that path. Use the compiler of scripts/install-tools.sh, and delete build/release." >&2
    exit 1
fi
cpack --config build/release/CPackConfig.cmake
if [ "$*" != --deb ]; then
    scripts/install-packages.sh --package
    /usr/bin/python3 -B scripts/bundle.py build/release build/release/packages
fi
