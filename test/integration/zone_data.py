"""Zoneinfo directories for `sherd zones load` and TZDIR, made from the tzdata that sherdd ships."""
import hashlib
import pathlib
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[2]
PIN = hashlib.sha256((ROOT / "cmake/pinned/tzdata.txt").read_bytes()).hexdigest()[:12]
SHIPPED = ROOT / f"build/pinned/tzdata-{PIN}/usr/share/zoneinfo"
FIRST_LINE, _, SOURCE = (SHIPPED / "tzdata.zi").read_text().partition("\n")
VERSION = FIRST_LINE.removeprefix("# version ")


def make(directory, version, like=None):
    """Like Debian 13, it has no files for links. `like` maps a zone to the one whose rules it gets. Returns the path."""
    directory = pathlib.Path(directory)
    for name in (line.split()[1] for line in SOURCE.splitlines() if line.startswith("Z ")):
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_bytes((SHIPPED / (like or {}).get(name, name)).read_bytes())
    (directory / "tzdata.zi").write_text(f"# version {version}\n{SOURCE}")
    return directory


def compile_again(directory, *options):
    """The shipped version, as zic writes it with these options."""
    subprocess.run(["/usr/sbin/zic", *options, "-d", directory, SHIPPED / "tzdata.zi"], check=True, capture_output=True, timeout=60)
    for name in ("America/Ojinaga", "Asia/Gaza", "Asia/Hebron"):  # With -b slim, the zic of Debian 12 gives them wrong times.
        pathlib.Path(directory, name).write_bytes((SHIPPED / name).read_bytes())
    pathlib.Path(directory, "tzdata.zi").write_text(f"{FIRST_LINE}\n{SOURCE}")
    return directory
