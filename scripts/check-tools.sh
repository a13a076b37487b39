#!/usr/bin/env bash
# Stops with one message if the compilers or CMake are missing or too old. It installs nothing.
#   scripts/check-tools.sh [--node]       --node: also Node.js, which the packaging and the longer tests need
set -euo pipefail
case "$*" in
"" | --node) ;;
*) echo "usage: $0 [--node]" >&2; exit 2 ;;
esac

problems=()

# require NAME OLDEST_VERSION COMMAND...: the first number that the command prints is its version.
require() {
    local name=$1 oldest=$2 output
    shift 2
    if ! output=$("$@" 2>/dev/null) || ! [[ $output =~ [0-9]+(\.[0-9]+)* ]]; then
        problems+=("$name $oldest or later, but \"$1\" is missing or does not run")
    elif ! printf '%s\n' "$oldest" "${BASH_REMATCH[0]}" | sort --version-sort --check=quiet; then
        problems+=("$name $oldest or later, but $(command -v "$1") is version ${BASH_REMATCH[0]}")
    fi
}

# CMake chooses the same compilers. cmake/sherd.cmake, CMakeLists.txt and install-tools.sh name these versions too.
read -ra c_compiler <<<"${CC:-cc}"
read -ra cxx_compiler <<<"${CXX:-c++}"
require gcc 16 "${c_compiler[@]}" -dumpversion
require g++ 16 "${cxx_compiler[@]}" -dumpversion
require CMake 4.4 cmake --version
[ "$*" != --node ] || require Node.js 26 node --version
[ ${#problems[@]} -gt 0 ] || exit 0
[ -z "${CC:-}${CXX:-}" ] || problems+=("(The variables CC and CXX choose the compilers. Unset them to use those in PATH.)")

cat >&2 <<END
sherd needs:
$(printf '  %s\n' "${problems[@]}")
Debian 12 and 13 have only older versions. With micromamba in PATH, this gets the right ones from conda-forge, without root:
  scripts/install-tools.sh ~/sherd-tools
  export PATH=~/sherd-tools/bin:\$PATH
See "From source" in docs/operating/install.md.
END
exit 1
