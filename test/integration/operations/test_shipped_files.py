#!/usr/bin/python3
"""The packages can be made, and need nothing of the compiler that made them. No server runs here: test_install.py does that."""
import os
import pathlib
import platform
import re
import shutil
import subprocess
import sys
import tempfile

from cluster import BIN
from server import expect, run_cases

BUILD = pathlib.Path(BIN).resolve().parent
ROOT = pathlib.Path(__file__).resolve().parents[3]
SYSTEM_LIBRARIES = f"/usr/lib/{platform.machine()}-linux-gnu"
DEBIAN_LIBSTDCXX = f"dpkg-query --listfiles libstdc++6 | grep -x '{SYSTEM_LIBRARIES}/libstdc++.so.6.[0-9.]*'"
PROGRAM = "#include <sherd.h>\n#include <stdio.h>\nint main(void) { return puts(sherd_version()) < 0; }\n"
RANDOM_DEVICE = "_ZNSt13random_device9_M_getvalEv"  # It decides some results of GEOS (sql/spatial/worker/serve.c).
STANDARDS = {"c": ("c99", "c11", "c17"), "c++": ("c++11", "c++14", "c++17", "c++20")}


def sh(folder, line):
    env = {**os.environ, "BUILD": str(BUILD), "PKG_CONFIG_PATH": f"{folder}/lib/pkgconfig", "LD_LIBRARY_PATH": f"{folder}/lib"}
    r = subprocess.run(["bash", "-ec", line], cwd=folder, env=env, capture_output=True, text=True)
    expect(r.returncode == 0, f"{line}: {r.stdout[-1500:]}{r.stderr[-1500:]}")
    return r.stdout.strip()


def binaries_below(top):
    files = [file for file in top.rglob("*") if file.parent.name == "bin" or ".so" in file.suffixes and not file.is_symlink()]
    expect(len(files) > 6, f"only {files}")
    return files


def expect_relative_search_paths(top):
    dynamic = sh(top, f"readelf --dynamic {' '.join(map(str, binaries_below(top)))}")
    folders = {folder for path in re.findall(r"Library r\w*path: \[(.+)\]", dynamic) for folder in path.split(":")}
    expect(all(folder.startswith(("$ORIGIN", "/usr/$LIB")) for folder in folders), f"the search paths have {folders}")


def expect_debian_runtime_suffices(top):
    """The loader of this machine may prefer the compiler's libstdc++ and libgcc_s, so it is told to take Debian's."""
    library = sh(top, DEBIAN_LIBSTDCXX)
    for file in binaries_below(top):
        loaded = sh(top, f"LD_PRELOAD={library} LD_LIBRARY_PATH={file.parent}:{SYSTEM_LIBRARIES} ldd --function-relocs {file} 2>&1")
        expect(not re.search("not found|undefined symbol", loaded), f"{file.name}: {loaded}")
    expect("libstdc++" not in sh(top, "readelf --dynamic usr/bin/* $(find . -name libsherd.so)"), "sherd's own code needs a libstdc++.so")


def older_compilers(to, prefix):
    """Debian's own compilers accept sherd.h, and link both forms of the library."""
    pathlib.Path(to, "p.c").write_text(PROGRAM)
    flags = f"PKG_CONFIG_PATH=$(dirname $(find {prefix} -name sherd.pc)) pkg-config --cflags --libs sherd"
    for compiler in filter(shutil.which, ("/usr/bin/gcc", "clang-14")):
        for language, standards in STANDARDS.items():
            for standard in standards:
                sh(to, f"{compiler} -x {language} -std={standard} -pedantic -Wall -Wextra -Werror -fsyntax-only -I{prefix}/include p.c")
        sh(to, f"""export LD_LIBRARY_PATH=$(dirname $(find {prefix} -name libsherd.a)):{SYSTEM_LIBRARIES}
            {compiler} p.c $({flags}); ./a.out
            {compiler} p.c $({flags} --static | sed s/-lsherd/-l:libsherd.a/); ./a.out""")


def debian_packages(to):
    sh(to, 'cpack --config "$BUILD/CPackConfig.cmake" -D CPACK_DEBIAN_COMPRESSION_TYPE=zstd -B "$PWD"')
    for name, path in (("sherd-server", "sherd.service"), ("sherd-client", "usr/bin/sherd"), ("libsherd0", "libsherd.so.0"),
                       ("libsherd-dev", "sherd.h")):
        expect(path in sh(to, f"dpkg-deb --contents {name}_*.deb"), f"{name} lacks {path}")
    version = sh(to, '"$BUILD/bin/sherdd" --version').split()[1]
    if "-" in version:  # apt must take the release for an upgrade of its candidate.
        sh(to, f'dpkg --compare-versions "$(dpkg-deb --field sherd-server_*.deb Version)" lt {version.partition("-")[0]}')
    needs = sh(to, "dpkg-deb --field sherd-server_*.deb Depends")
    expect("libssl3" in needs, "the server does not use the system's OpenSSL")
    expect(not re.search("libraft|libpg-query|libicu|libstemmer|libleveldb|libboost", needs), f"a pinned library is not linked in: {needs}")
    expect("libsqlite3-0" in needs and not re.search("libgeos|libproj|libtiff|libcurl3", needs), f"GEOS and PROJ need: {needs}")
    notices = sh(to, "dpkg-deb --fsys-tarfile sherd-server_*.deb | tar -xO ./usr/share/sherd/licenses/server.txt")
    for name in ("libraft-dev 0.15.0", "libicu-dev 72.1", "libstemmer-dev 2.2", "libjemalloc-dev", "GNU LESSER",
                 "Lao Word Break Dictionary", "libproj25 9.1.1", "proj-data 9.1.1"):
        expect(name in notices, f"the notices lack {name}")
    parser = sh(to, "dpkg-deb --fsys-tarfile sherd-server_*.deb | tar -xO ./usr/share/sherd/licenses/libpg_query.txt")
    expect("PostgreSQL Global Development Group" in parser, "the parser's notice is missing")
    expect("libstdc++6" in needs and "libgcc-s1" in needs, f"GEOS and PROJ need Debian's C++ runtime: {needs}")
    sh(to, "for package in *.deb; do dpkg-deb --extract $package all; done; ls all/usr/share/sherd/licenses/{server,client}-gcc.txt")
    sh(to, "ls all/usr/share/sherd/licenses/{geos,LGPL-2.1}.txt")
    expect(len(list(pathlib.Path(to).glob("all/usr/lib/sherd/spatial/libgeos.so*"))) == 1, "the package has one version of GEOS")
    expect_relative_search_paths(pathlib.Path(to, "all"))
    expect_debian_runtime_suffices(pathlib.Path(to, "all"))
    older_compilers(to, f"{to}/all/usr")


def tarball(to):
    sh(to, f'/usr/bin/python3 -B {ROOT}/scripts/bundle.py --trees "$BUILD" .')
    for package in "libstdc++6", "libgcc-s1":
        sh(to, f"grep -qF '  {package} ' sherd-*-linux-*/share/sherd/licenses/bundled.txt")
    expect_relative_search_paths(pathlib.Path(to))


def newer_runtime_is_refused(to):
    sh(to, "echo 'GLIBCXX_9.9 { f; };' >map")
    sh(to, "echo 'void f(void) {}' | cc -shared -xc - -Wl,--version-script=map,-soname=libstdc++.so.6 -o new.so")
    sh(to, "echo 'void f(void); int main(void) { f(); }' | cc -xc - -xnone ./new.so")
    said = sh(to, f"! PYTHONPATH={ROOT}/scripts /usr/bin/python3 -Bc 'import bundle; bundle.libraries_of(\"./a.out\")' 2>&1")
    expect("Debian's libraries lack" in said and "GLIBCXX_9.9" in said, said)


def server_runtime(to):
    """A fiber is never abandoned in libstdc++. The shared libraries get only the server's allocator and random numbers."""
    address = {name: int(value, 16) for value, name in re.findall(r"(?m)^(\w+) \w (\w+)$", sh(
        to, 'nm --no-sort "$BUILD/bin/sherdd" | grep -wE "sherd_libraries_(start|end)|__cxa_guard_acquire|__udivti3|_Znwm"'))}
    for name in "__cxa_guard_acquire", "__udivti3", "_Znwm":
        expect(address["sherd_libraries_start"] <= address[name] < address["sherd_libraries_end"], f"{name} counts as sherd's own code")
    exported = set(sh(to, 'nm --dynamic --defined-only --just-symbols "$BUILD/bin/sherdd"').split())
    for name in "malloc", "_Znwm", "_Znam", "_ZdlPv", "_ZdlPvm", "_ZdaPv", RANDOM_DEVICE:
        expect(name in exported, f"{name} is not exported")
    of_runtime = [name for name in exported - {RANDOM_DEVICE} if re.match("_Z(?!n[wa]m|d[la]Pv|N4absl)|__cxa|__gxx|_Unwind", name)]
    expect(not of_runtime, f"the server exports {of_runtime}")


def old_tools(to):
    """Each script stops with the same message, before it installs anything: this copy has no script that could."""
    current = {"cc": "16", "c++": "17.1.0", "cmake": "cmake version 4.10.0", "node": "v26.0.0"}

    def run(command, versions):
        for name, version in {**current, **versions}.items():
            pathlib.Path(to, name).write_text(f"#!/bin/sh\necho {version}\n" if version else "#!/bin/sh\nexit 127\n")
            pathlib.Path(to, name).chmod(0o755)
        r = subprocess.run(f"scripts/{command}".split(), cwd=to, env={"PATH": f"{to}:/usr/bin:/bin"}, capture_output=True, text=True)
        return r.returncode, r.stdout + r.stderr

    sh(to, f"mkdir scripts; cp {ROOT}/scripts/{{check-tools,run,build,test,package}}.sh scripts")
    expect(run("check-tools.sh --node", {}) == (0, ""), "current tools are refused")
    expect(run("check-tools.sh", {"node": None}) == (0, ""), "the build asks for Node.js")
    old = {"cc": "9", "c++": None, "cmake": "cmake version 4.3.9"}
    code, message = run("check-tools.sh", old)
    for part in f"gcc 16 or later, but {to}/cc is version 9", '"c++" is missing', "version 4.3.9", "scripts/install-tools.sh":
        expect(code == 1 and part in message, message)
    for command in "run.sh", "build.sh", "test.sh", "test.sh --full", "package.sh", "package.sh --deb":
        expect(run(command, old) == (1, message), f"{command}: {run(command, old)}")
    for command in "test.sh --full", "package.sh":
        code, message = run(command, {"node": "v22.1.0"})
        expect(code == 1 and "Node.js 26 or later" in message and "gcc" not in message, f"{command}: {message}")


def absolute_search_path_is_refused(to):
    check = ROOT / "scripts/check-search-paths.sh"
    sh(to, f"echo 'int main() {{}}' >p.c; cc p.c -o near '-Wl,-rpath,$ORIGIN'; cc p.c -o far '-Wl,-rpath,$ORIGIN:/opt/lib'; {check} near")
    expect("far would search $ORIGIN:/opt/lib" in sh(to, f"{check} near far 2>&1 || true"), "the path is not named")
    sh(to, f"! {check} far && ! {check} missing")
    for path in "lib", "$ORIGIN:", ":$ORIGIN":
        sh(to, f"cc p.c -o here '-Wl,-rpath,{path}' && ! {check} here")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as top:
        cases = (debian_packages, tarball, newer_runtime_is_refused, server_runtime, old_tools, absolute_search_path_is_refused)
        sys.exit(run_cases([(fn.__name__, lambda fn=fn: fn(tempfile.mkdtemp(dir=top))) for fn in cases]))
