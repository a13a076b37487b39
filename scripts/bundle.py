#!/usr/bin/python3
"""Makes the tarball, the npm package, the wheel and the archive of their libraries' sources. scripts/package.sh calls this.

The tarball is the installed tree, and in lib/sherd every shared library that it needs apart from the C library. Each
program and library finds the others relative to its own place, so the tree runs from any folder. The npm package and the
wheel have the server's part of it.
"""
import argparse
import json
import os
import pathlib
import platform
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
import zipfile
from collections.abc import Iterable

import glibc
import library_sources
import notices
import wheel_file

ROOT = pathlib.Path(__file__).resolve().parent.parent
# These belong to the C library, which must be the host's.
OF_THE_HOST = re.compile(r"(ld-linux.*|lib(c|m|dl|rt|pthread|resolv|util|anl))\.so")
# libsherd shares a process with its user's other libraries, and a process has one library of each name. Those others may need the
# system's newer version of these, so libsherd takes the tree's copy only if the system has none. It must load them itself, before
# gRPC finds the copies.
SHARED_WITH_THE_USER = ("libssl.so.3", "libstdc++.so.6", "libgcc_s.so.1", "libz.so.1", "libcares.so.2")
SYSTEM_LIBRARIES = pathlib.Path(f"/usr/lib/{platform.machine()}-linux-gnu")
NODE_ARCHITECTURES = {"x86_64": "x64", "aarch64": "arm64"}


def run(*command: object) -> str:
    return subprocess.run([str(word) for word in command], check=True, stdout=subprocess.PIPE, text=True).stdout


def debian_libstdcxx() -> str:
    """The file itself, since installing a newer compiler may have redirected the link libstdc++.so.6 in Debian's folder."""
    return next(path for path in notices.query("--listfiles", f"libstdc++6:{run('dpkg', '--print-architecture').strip()}")
                if re.search(r"/libstdc\+\+\.so\.6\.[\d.]+$", path))


def libraries_of(*programs: pathlib.Path) -> dict[str, pathlib.Path]:
    """By the name under which they are loaded. They are Debian's, even if the loader would prefer those of a newer compiler."""
    with tempfile.TemporaryDirectory() as first:
        os.symlink(debian_libstdcxx(), f"{first}/libstdc++.so.6")
        listing = subprocess.run(["ldd", "--function-relocs", *programs], check=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                 text=True, env={**os.environ, "LD_LIBRARY_PATH": f"{first}:{SYSTEM_LIBRARIES}"}).stdout
        if missing := re.findall(r".*(?:not found|undefined symbol).*", listing):
            raise SystemExit("\n".join(["Debian's libraries lack something that the packages need:", *missing]))
        return {name: pathlib.Path(path).resolve() for name, path in re.findall(r"(\S+) => (/.*) \(0x", listing)
                if not OF_THE_HOST.match(name)}


def set_search_path(file: pathlib.Path, search_path: str) -> None:
    """As RPATH, which LD_LIBRARY_PATH does not override."""
    run("patchelf", "--force-rpath", "--set-rpath", search_path, file)


def prefer_system_libraries(sdk: pathlib.Path) -> None:
    """The loader expands $LIB to its distribution's folder. The path is a RUNPATH, so LD_LIBRARY_PATH comes first."""
    run("patchelf", *(word for name in SHARED_WITH_THE_USER for word in ("--add-needed", name)), sdk)
    run("patchelf", "--set-rpath", "/usr/$LIB:$ORIGIN/sherd", sdk)


def adopt_spatial(folder: pathlib.Path) -> dict[str, pathlib.Path]:
    """Makes GEOS and PROJ, which the server loads on demand, use the tree's libraries. Returns those that they need of the system."""
    own = sorted(folder.iterdir())
    for library in own:
        set_search_path(library, "$ORIGIN:$ORIGIN/..")
    return {name: path for name, path in libraries_of(*own).items() if not (folder / name).exists()}


def copy_library(source: pathlib.Path, target: pathlib.Path, search_path: str) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copyfile(source, target)
    set_search_path(target, search_path)


def make_tree(build: pathlib.Path, top: pathlib.Path) -> set[str]:
    """Returns the names of the libraries that the server needs."""
    run("cmake", "--install", build, "--prefix", top, "--strip")
    server, client, sdk = top / "bin/sherdd", top / "bin/sherd", (top / "lib/libsherd.so").resolve()
    of_spatial = adopt_spatial(top / "lib/sherd/spatial")
    libraries = libraries_of(server, client, sdk) | of_spatial
    of_server = {*libraries_of(server), *of_spatial, glibc.FALLBACK}
    for name, path in libraries.items():
        copy_library(path, top / "lib/sherd" / name, "$ORIGIN")
    provider = libraries["libcrypto.so.3"].parent / "ossl-modules/legacy.so"  # pgcrypto's old ciphers
    copy_library(provider, top / "lib/sherd/ossl-modules/legacy.so", "$ORIGIN/..")
    for program in server, client:
        set_search_path(program, "$ORIGIN/../lib/sherd")
    prefer_system_libraries(sdk)
    shutil.copyfile(build / "lib" / glibc.FALLBACK, top / "lib/sherd" / glibc.FALLBACK)
    glibc.adapt(top, top / "lib/sherd" / glibc.FALLBACK)
    (top / "share/sherd/licenses/bundled.txt").write_text(
        "The sources of the libraries that are under the LGPL are in sherd-VERSION-library-sources.tar,\n"
        "which is offered in the same place as this package. The code of the libraries is unchanged. Their search paths, and in\n"
        "some the list of needed libraries and symbol versions, were edited.\n\n"
        + notices.text_of([*libraries.values(), provider]))
    return of_server


def as_distributed(entry: tarfile.TarInfo) -> tarfile.TarInfo:
    entry.uid = entry.gid = 0
    entry.uname = entry.gname = "root"
    entry.mode = 0o755 if entry.isdir() or entry.mode & 0o100 else 0o644
    return entry


def pack(folder: pathlib.Path, target: pathlib.Path, level: int) -> None:
    with tarfile.open(target, "w:gz", compresslevel=level) as archive:
        archive.add(folder, folder.name, filter=as_distributed)
    print(target)


def copy_server(top: pathlib.Path, of_server: set[str], package: pathlib.Path) -> None:
    for part in ("bin/sherdd", "lib/sherd/ossl-modules/legacy.so", *(f"lib/sherd/{name}" for name in of_server)):
        (package / "server" / part).parent.mkdir(parents=True, exist_ok=True)
        os.link(top / part, package / "server" / part)
    for part in ("lib/sherd/spatial", "share/sherd/proj", "share/sherd/licenses"):
        shutil.copytree(top / part, package / "server" / part)


def make_wheel_tree(top: pathlib.Path, of_server: set[str], package: pathlib.Path) -> None:
    shutil.copytree(ROOT / "config/package/wheel", package, ignore=shutil.ignore_patterns("__pycache__"))
    copy_server(top, of_server, package / "sherd_temporary")


def make_npm_tree(top: pathlib.Path, of_server: set[str], version: str, package: pathlib.Path) -> None:
    shutil.copytree(ROOT / "config/package/npm", package)
    copy_server(top, of_server, package)
    description = json.loads((package / "package.json").read_text())
    description.update(version=version, cpu=[NODE_ARCHITECTURES[platform.machine()]])
    (package / "package.json").write_text(json.dumps(description, indent=2) + "\n")


def pack_sources(libraries: Iterable[pathlib.Path], target: pathlib.Path) -> None:
    geos = subprocess.run([ROOT / "cmake/spatial/geos.sh", "--source"], stdout=subprocess.PIPE, text=True, check=False)
    if geos.returncode == 0:
        library_sources.pack(notices.packages_of(libraries), [pathlib.Path(geos.stdout.strip())], target)
    else:
        target.unlink(missing_ok=True)
        print(f"warning: {target.name} was not made, so do not distribute the packages. The source of GEOS is missing.", file=sys.stderr)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path, help="the build folder")
    parser.add_argument("out", type=pathlib.Path, help="the folder for the results")
    parser.add_argument("--trees", action="store_true", help="for tests: pack only the wheel, and leave the others as folders")
    arguments = parser.parse_args()
    version = run(arguments.build / "bin/sherdd", "--version").split()[1]
    name = f"sherd-{version}-linux-{platform.machine()}"
    out = arguments.out.resolve()
    out.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=out) as scratch:
        work = out if arguments.trees else pathlib.Path(scratch)
        of_server = make_tree(arguments.build, work / name)
        make_npm_tree(work / name, of_server, version, work / "npm")
        wheel = pathlib.Path(scratch, "wheel")
        make_wheel_tree(work / name, of_server, wheel)
        print(wheel_file.pack(wheel, version, out, zipfile.ZIP_STORED if arguments.trees else zipfile.ZIP_DEFLATED))
        if not arguments.trees:
            pack(work / name, out / f"{name}.tar.gz", 6)
            print(out / run("npm", "pack", "--silent", "--pack-destination", out, work / "npm").strip())
            programs = (arguments.build / part for part in ("bin/sherdd", "bin/sherd", "lib/libsherd.so"))
            pack_sources(libraries_of(*programs).values(), out / f"sherd-{version}-library-sources.tar")


if __name__ == "__main__":
    main()
