#!/usr/bin/env bash
# Installs GCC 16, CMake 4.4 and Node.js 26 from conda-forge into FOLDER. Put FOLDER/bin first in PATH to use them.
# Needs micromamba, and no root. What is already there is kept.
#   scripts/install-tools.sh FOLDER
#   scripts/install-tools.sh --arm64 FOLDER       only a cross compiler, as aarch64-linux-gnu-gcc and aarch64-linux-gnu-g++
set -euo pipefail
trap 'exit 130' INT

processor=$(uname -m) prefix=
if [ "${1:-}" = --arm64 ]; then
    processor=aarch64 prefix=aarch64-linux-gnu-
    shift
fi
[[ $# = 1 && $1 != -* ]] || { echo "usage: $0 [--arm64] FOLDER" >&2; exit 2; }
if ! command -v micromamba >/dev/null; then
    echo "micromamba is missing. It is one program, which the project mamba-org/mamba releases. Put it in PATH, and run this again." >&2
    exit 1
fi
folder=$(realpath --canonicalize-missing "$1")
[[ $folder != *[[:space:]:]* ]] || { echo "The tools cannot run from \"$folder\". Choose a path without a space or a colon." >&2; exit 2; }
mkdir -p "$folder/bin"

# environment NAME PROGRAM ARGUMENT...: after Ctrl-C, micromamba removes the files again and ends with 0. So the program must run too.
environment() {
    local home=$folder/$1 program=$2
    shift 2
    [ ! -e "$home/complete" ] || return 0
    rm -rf "$home"
    micromamba create --yes --prefix "$home" --override-channels --channel conda-forge "$@" >/dev/null
    "$home/bin/$program" --version >/dev/null || { echo "The installation was not completed. Run this again." >&2; exit 1; }
    touch "$home/complete"
}

# The linker searches the compiler's folder before the system's. So the compiler gets a folder of its own, without conda-forge's
# C library, zlib and so on, and --sysroot=/ makes it use Debian's headers and libraries. A later --sysroot overrides that.
platform=linux-${processor/x86_64/64}
packages=({gcc_impl,gxx_impl,libgcc-devel,libstdcxx-devel}_"$platform=16" {binutils_impl,ld_impl}_"$platform")
[ -n "$prefix" ] || packages+=({libgcc,libstdcxx,libgomp,libsanitizer}"=16")
environment "gcc-16-$processor" "$processor-conda-linux-gnu-g++" --no-deps "${packages[@]}"
# With conda-forge's specs file, every program would search this folder for its libraries, also on the hosts that it is shipped to.
rm -f "$folder/gcc-16-$processor"/lib/gcc/*/*/specs
programs=$folder/gcc-16-$processor/bin/$processor-conda-linux-gnu
for name in cc c++ gcc g++; do
    printf '#!/usr/bin/env bash\nexec %q --sysroot=/ "$@"\n' "$programs-$name" >"$folder/bin/$prefix$name"
    chmod +x "$folder/bin/$prefix$name"
done
for name in gcc-ar gcc-nm gcc-ranlib; do
    ln -sf "$programs-$name" "$folder/bin/$prefix$name"
done

if [ -z "$prefix" ]; then
    environment cmake-4.4 cmake cmake=4.4
    environment node-26 node nodejs=26
    ln -sf "$folder"/cmake-4.4/bin/{cmake,cpack,ctest} "$folder"/node-26/bin/{node,npm,npx} "$folder/bin"
fi
