#!/usr/bin/python3
"""notices.py OUT FILE...: writes the versions and copyright notices of the Debian packages that these files come from.

A file may be installed, or lie in a prefix that cmake/pinned/prepare.sh has unpacked.
"""
import os
import pathlib
import re
import subprocess
import sys
from typing import Iterable, NamedTuple

LICENSES = pathlib.Path("/usr/share/common-licenses")


class Package(NamedTuple):
    name: str
    version: str
    source: str
    root: pathlib.Path

    def notice(self) -> str:
        """Debian's copyright file of ICU lacks the notices of its data, such as the dictionaries."""
        files = [self.root / "usr/share/doc" / self.name / "copyright"]
        if self.name == "libicu-dev":
            files.append(self.root / "usr/share/icu" / self.version.partition("-")[0] / "LICENSE")
        return "\n".join(file.read_text(errors="replace") for file in files)


def query(*arguments: str) -> list[str]:
    return subprocess.run(["dpkg-query", *arguments], capture_output=True, text=True).stdout.splitlines()


def installed_packages(files: list[pathlib.Path]) -> set[Package]:
    """dpkg knows a file under /lib or under /usr/lib, although both are one folder."""
    spellings = {file: {str(file), "/usr" + str(file), str(file).removeprefix("/usr")} for file in files}
    lines = query("--search", *set().union(*spellings.values())) if files else []
    owners = {path: names for names, _, path in (line.partition(": ") for line in lines) if not names.startswith("diversion")}
    names = set()
    for file, paths in spellings.items():
        found = [owners[path] for path in paths if path in owners]
        if not found:
            sys.exit(f"{file} belongs to no Debian package, so its notice is unknown")
        names.add(found[0].split(",")[0])
    lines = query("--show", "--showformat=${Package} ${Version} ${source:Package}\n", *names) if names else []
    return {package_from(line, pathlib.Path("/")) for line in lines}


def package_from(line: str, root: pathlib.Path) -> Package:
    name, version, source = line.split()
    return Package(name, version, source, root)


def packages_of(files: Iterable[pathlib.Path]) -> list[Package]:
    packages, installed = set(), []
    for file in files:
        prefix = next((folder for folder in file.parents if folder.parent.name == "pinned"), None)
        if prefix is None:
            installed.append(pathlib.Path(os.path.realpath(file)))
        else:
            packages |= {package_from(line, prefix) for line in (prefix / "packages.txt").read_text().splitlines()}
    return sorted(packages | installed_packages(installed))


def text_of(files: Iterable[pathlib.Path]) -> str:
    packages = packages_of(files)
    lines = ["This contains parts of the following Debian packages. The third column names the source package, which",
             "\"apt-get source\" fetches from a Debian mirror, and which snapshot.debian.org keeps.", ""]
    lines += [f"  {p.name} {p.version} {p.source}" for p in packages]
    users: dict[str, list[str]] = {}
    for p in packages:
        users.setdefault(p.notice(), []).append(p.name)
    for notice, names in users.items():
        lines += ["", f"======== {', '.join(names)} ========", "", notice]
    # The notices refer to these texts, which other systems do not have.
    for name in sorted({name.rstrip(".") for notice in users for name in re.findall(r"common-licenses/([\w.-]+)", notice)}):
        if (LICENSES / name).is_file():
            lines += ["", f"======== {LICENSES / name} ========", "", (LICENSES / name).read_text()]
    return "\n".join(lines)


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    out = pathlib.Path(sys.argv[1])
    text = text_of(pathlib.Path(argument) for argument in sys.argv[2:])
    out.parent.mkdir(parents=True, exist_ok=True)
    out.write_text(text)
