#!/usr/bin/python3
"""What the build and the packaging download, from mirrors that are local folders. apt is given no other source."""
import os
import pathlib
import platform
import shutil
import subprocess
import sys
import tarfile
import tempfile

from server import expect, expect_text, run_cases

ROOT = pathlib.Path(__file__).resolve().parents[3]
ARCHIVES = {"leveldb": "pool/main/l/leveldb", "pg_query": "pool/main/libp/libpg-query"}
PACK = """import pathlib, sys, library_sources, notices
packages = [notices.package_from(f"{name} 0 {name}", pathlib.Path("/")) for name in ("libgmp10", "libyaml-0-2")]
library_sources.pack(packages, [pathlib.Path("notices.py")], pathlib.Path(sys.argv[1]))"""


def run(folder, *command, code=0, sources="", **variables):
    (folder / "sources.list").write_text(sources)
    (folder / "apt.conf").write_text(f'Dir::Etc::SourceList "{folder}/sources.list"; Dir::Etc::SourceParts "{folder}/none";'
                                     'Acquire::AllowInsecureRepositories "true"; APT::Get::AllowUnauthenticated "true";\n')
    r = subprocess.run(command, capture_output=True, text=True, timeout=120, cwd=ROOT / "scripts",
                       env={**os.environ, "APT_CONFIG": f"{folder}/apt.conf", "SHERD_DEBIAN_MIRROR": "", "SHERD_DEBIAN_SNAPSHOT": "",
                            **variables})
    expect(r.returncode == code, f"{command}: exit code {r.returncode}\n{r.stdout}{r.stderr}")
    return r.stdout + r.stderr


def mirror_of_originals(folder):
    """It has no index and no file of Debian's own revisions."""
    for library, path in ARCHIVES.items():
        (folder / "mirror" / path).mkdir(parents=True)
        for archive in (ROOT / "build" / library).glob("*.orig.tar.gz"):
            shutil.copy(archive, folder / "mirror" / path)
    return f"copy:{folder}/mirror"


def upstream_archives_on_a_named_mirror_suffice(folder):
    mirror = mirror_of_originals(folder)
    for library, file in ("leveldb", "all.cc"), ("pg_query", "include/pg_query.h"):
        run(folder, ROOT / f"cmake/{library}/prepare.sh", folder / library / "tree", SHERD_DEBIAN_MIRROR=mirror)
        expect((folder / library / "tree" / file).exists(), f"{library} lacks {file}")


def the_snapshot_has_what_mirrors_have_dropped(folder):
    command = (ROOT / "cmake/leveldb/prepare.sh", folder / "leveldb/tree")
    expect_text(run(folder, *command, code=1, SHERD_DEBIAN_MIRROR=f"copy:{folder}"), "could not get", "SHERD_DEBIAN_MIRROR")
    run(folder, *command, SHERD_DEBIAN_MIRROR=f"copy:{folder}", SHERD_DEBIAN_SNAPSHOT=mirror_of_originals(folder))


def the_sources_of_the_installed_versions_are_packed(folder):
    codename = platform.freedesktop_os_release()["VERSION_CODENAME"]
    installed = run(folder, "dpkg-query", "--show", "--showformat=${source:Version}\n", "libgmp10").split()[0]
    index = folder / f"mirror/dists/{codename}/main/source/Sources"
    index.parent.mkdir(parents=True)
    (folder / "mirror/gmp.dsc").write_text("source")
    digest = run(folder, "sha256sum", folder / "mirror/gmp.dsc").split()[0]
    for version, words in ("99:1", f"lack the sources of gmp={installed}"), (installed, "sources.tar"):
        index.write_text(f"Package: gmp\nBinary: libgmp10\nVersion: {version}\nDirectory: .\nChecksums-Sha256:\n {digest} 6 gmp.dsc\n")
        shutil.copytree(folder / "mirror/dists", folder / "emptied/dists", dirs_exist_ok=True)  # It lists files that it has dropped.
        said = run(folder, sys.executable, "-c", PACK, folder / "sources.tar",
                   sources="".join(f"deb copy:{folder}/{mirror} {codename} main\n" for mirror in ("emptied", "mirror")))
        expect(words in said and (folder / "sources.tar").exists() == (version == installed), said)
    with tarfile.open(folder / "sources.tar") as archive:
        expect(archive.extractfile("sources/gmp.dsc").read() == b"source", str(archive.getnames()))
        expect("sources/notices.py" in archive.getnames(), f"the further source is not in {archive.getnames()}")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="sherd-test-") as top:
        sys.exit(run_cases([(case.__name__.replace("_", " "), lambda case=case: case(pathlib.Path(tempfile.mkdtemp(dir=top)))) for case in (
            upstream_archives_on_a_named_mirror_suffice, the_snapshot_has_what_mirrors_have_dropped,
            the_sources_of_the_installed_versions_are_packed)]))
