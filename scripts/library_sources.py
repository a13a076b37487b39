"""Packs the sources of the bundled libraries whose notices name the LGPL. bundle.py calls this.

That license asks that the source is offered in the same place as the binary, and Debian's mirrors drop replaced versions.
apt runs with a source list and a state of its own, so this needs neither root nor a deb-src line.
"""
import getpass
import pathlib
import platform
import re
import subprocess
import sys
import tarfile
import tempfile

import notices

# Its notice names the LGPL only for a fuzzer's source file, which is no part of the library.
NOT_UNDER_THE_LGPL = {"p11-kit"}


def source_lines() -> set[str]:
    """One for each suite of this Debian release that apt takes packages from."""
    codename = platform.freedesktop_os_release()["VERSION_CODENAME"]
    targets = subprocess.check_output(["apt-get", "indextargets", "--no-release-info", "--format", "$(REPO_URI) $(RELEASE)",
                                       "Created-By: Packages", "Component: main"], text=True)
    return {f"deb-src {line} main\n" for line in targets.splitlines() if re.search(rf" ({codename}|(old)*stable)(-\w+)*$", line)}


def pack(packages: list[notices.Package], other_sources: list[pathlib.Path], target: pathlib.Path) -> None:
    """Warns and makes no archive if a source is missing: the packages are still good for one's own use."""
    names = [package.name for package in packages
             if package.source not in NOT_UNDER_THE_LGPL and re.search(r"LGPL|(Lesser|Library)\s+General", package.notice())]
    sources = sorted(set(notices.query("--show", "--showformat=${source:Package}=${source:Version}\n", *names)))
    with tempfile.TemporaryDirectory(dir=target.parent) as scratch:
        work = pathlib.Path(scratch)
        for folder in "lists/partial", "empty", "sources":
            (work / folder).mkdir(parents=True)
        (work / "apt.conf").write_text(f"""#clear APT::Update;
            Dir::Etc::SourceList "{work}/sources.list"; Dir::Etc::SourceParts "{work}/empty";
            Dir::State::Lists "{work}/lists"; Dir::Cache "{work}";
            Acquire::Languages "none"; Acquire::Retries "3"; APT::Sandbox::User "{getpass.getuser()}";\n""")
        apt = ["apt-get", "-c", str(work / "apt.conf"), "-qq"]
        missing, said = sources, ""
        for line in sorted(source_lines()):  # apt tries only the first suite that lists a version, which may have dropped its files.
            (work / "sources.list").write_text(line)
            subprocess.run([*apt, "update"])  # If it fails, this suite has no source.
            tries = {source: subprocess.run([*apt, "source", "--download-only", "--only-source", source], cwd=work / "sources",
                                            stderr=subprocess.PIPE, text=True) for source in missing}
            missing = [source for source, result in tries.items() if result.returncode != 0]
            said += "".join(result.stderr for result in tries.values())
        if missing:
            target.unlink(missing_ok=True)
            print(f"{said}warning: {target.name} was not made, so do not distribute the packages. The mirrors "
                  f"lack the sources of {', '.join(missing)}. Run apt upgrade, and make the packages again.", file=sys.stderr)
            return
        with tarfile.open(target, "w") as archive:
            archive.add(work / "sources", target.stem)
            for file in other_sources:
                archive.add(file, f"{target.stem}/{file.name}")
    print(target)
