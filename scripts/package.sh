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
SHERD_LTO=ON scripts/build.sh release
scripts/check-search-paths.sh build/release/bin/{sherdd,sherd} build/release/lib/{libsherd.so,sherd/spatial/*}
cpack --config build/release/CPackConfig.cmake
if [ "$*" != --deb ]; then
    scripts/install-packages.sh --package
    /usr/bin/python3 -B scripts/bundle.py build/release build/release/packages
fi
