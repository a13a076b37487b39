"""A private PostgreSQL (15 unless a test asks for another) in a temporary folder, to ask for the right answer.
Needs root: it runs as user postgres.

Every test hands its differences to report_difference() or expect_as_postgres(). They fail the test, unless minor_releases.txt lists
them for the installed release of PostgreSQL 15. SHERD_PG15 names the folder of the programs of another one.
"""
import functools
import os
import re
import shutil
import subprocess
import tempfile

import conda
from ports import free_port_range

PG = os.environ.get("SHERD_PG15", "/usr/lib/postgresql/15/bin")
MINOR_RELEASES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "minor_releases.txt")
# The SQLSTATEs of internal errors and of damaged data, and the drivers' words for a server that has gone.
DEFECT = re.compile(r"\bXX00[012]\b|closed the connection|connection already closed")


# The major version of the server that was started last, which is the one that the test compares with.
compared_major = 15


def programs(major):
    """The folder of psql, pg_dump and the server of PostgreSQL 15, 17 or 18. See conda.bin_folder() for one that is missing."""
    return PG if major == 15 else conda.bin_folder(f"postgresql-{major}")


def split_seeds(seeds, majors):
    """Pairs of a major version and its share of the seeds. Outside of CI, 15 also takes the share of one that is not installed."""
    if 15 in majors and os.environ.get("CI") != "true":
        for major in [m for m in majors if m != 15 and not conda.is_installed(f"postgresql-{m}")]:
            print(f"PostgreSQL {major} is skipped. Install micromamba, and run scripts/install-packages.sh --tests.", flush=True)
            majors = [m for m in majors if m != major]
    return [(major, seeds[i::len(majors)]) for i, major in enumerate(majors)]


def compared_programs():
    return programs(compared_major)


@functools.cache
def version():
    """Of the installed PostgreSQL, such as 15.20."""
    said = subprocess.run([f"{PG}/postgres", "--version"], capture_output=True, text=True, check=True).stdout
    return re.search(r"\(PostgreSQL\) (\S+)", said)[1]


def known_differences():
    """(name, pattern) of the entries of minor_releases.txt that apply to the installed release."""
    minor = int(version().split(".")[1])
    with open(MINOR_RELEASES) as f:
        entries = [line.rstrip("\n").split(maxsplit=2) for line in f if line.strip() and not line.startswith("#")]
    found = []
    for name, releases, pattern in entries:
        first, last = re.fullmatch(r"15\.(\d+)-(?:15\.(\d+))?", releases).groups()
        if int(first) <= minor <= int(last or minor):
            found.append((name, pattern))
    return found


def is_excused(report, ours, is_defect):
    """Whether the difference is a known one of the installed minor release. Then it is printed with its name."""
    if is_defect or compared_major != 15 or DEFECT.search(str(ours)):
        return False
    for name, pattern in known_differences():
        if re.search(pattern, report, re.S):
            print(f"{report}\n-- Not counted as a failure: {name} is a known difference of PostgreSQL {version()}.", flush=True)
            return True
    return False


def report_difference(report, ours, is_defect=False):
    """Prints the report of a difference, and returns whether it fails the test. ours: sherd's answer, with its SQLSTATE if it is an
    error. is_defect: the caller knows without PostgreSQL that sherd is wrong."""
    if is_excused(report, ours, is_defect):
        return False
    print(report, flush=True)
    return True


def expect_as_postgres(ours, theirs, what=""):
    """The same for a test that ends at its first failure."""
    if ours != theirs:
        report = f"{what}\n  sherd      {str(ours)[:4000]}\n  PostgreSQL {str(theirs)[:4000]}"
        if not is_excused(report, ours, False):
            raise AssertionError(report)


def nearest_math():
    """The path of test/lib/nearest_math.c as a library, which is built once."""
    source = os.path.join(os.path.dirname(__file__), "../lib/nearest_math.c")
    kept = os.path.join(os.path.dirname(__file__), "../../build", f"nearest-math-{os.stat(source).st_mtime_ns}.so")
    if not os.path.exists(kept):
        os.makedirs(os.path.dirname(kept), exist_ok=True)
        with tempfile.TemporaryDirectory(dir=os.path.dirname(kept)) as folder:
            subprocess.run(["cc", "-O1", "-Wall", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", f"{folder}/new.so", source, "-lmpfr",
                            "-Wl,--no-as-needed", "-lm"], check=True)
            os.chmod(f"{folder}/new.so", 0o755)  # PostgreSQL runs as another user.
            os.rename(f"{folder}/new.so", kept)
    return kept


class Postgres:
    """With the user and database that sherd has. settings: lines for postgresql.conf. major: 15, 17 or 18. With pgvector=True it is
    the PostgreSQL 18 that has that extension. self.bin is the folder of its programs.

    Its sin(), exp() and their kin are correctly rounded like sherd's, so that all bits of the results can be compared. That slows
    them down, so a benchmark passes host_math=True."""

    def __init__(self, settings=(), major=15, pgvector=False, host_math=False):
        self.settings, self.host_math = settings, host_math
        self.major = 18 if pgvector else major
        self.bin = conda.bin_folder("pgvector") if pgvector else programs(major)

    @staticmethod
    def is_installed():
        return os.path.exists(f"{PG}/initdb")

    def __enter__(self):
        global compared_major
        compared_major = self.major
        self.dir = tempfile.mkdtemp(prefix="pg-test-")
        shutil.chown(self.dir, "postgres", "postgres")
        self.port = free_port_range(1)
        self.initialize()
        with open(f"{self.dir}/data/postgresql.conf", "a") as f:
            f.write(f"listen_addresses = '127.0.0.1'\nunix_socket_directories = '{self.dir}'\nfsync = off\n"
                    "default_transaction_isolation = 'serializable'\n")
            f.writelines(line + "\n" for line in self.settings)
        preload = [] if self.host_math else ["env", f"LD_PRELOAD={shutil.copy(nearest_math(), self.dir)} {os.getenv('LD_PRELOAD', '')}"]
        self.run(*preload, f"{self.bin}/pg_ctl", "-D", f"{self.dir}/data", "-w", "-l", f"{self.dir}/log", "-o", f"-p {self.port}", "start")
        self.run("psql", "-X", "-h", "127.0.0.1", "-p", str(self.port), "-U", "sherd", "-d", "postgres", "-c", "CREATE DATABASE sherd")
        return self

    def initialize(self):
        """A plain oracle copies the result of an earlier initdb. The others may replicate, and need their own system identifier."""
        kept = os.path.join(os.path.dirname(__file__), "../../build", f"initdb-{os.stat(f'{self.bin}/postgres').st_ctime_ns}.tar")
        if os.path.exists(kept) and not self.settings:
            subprocess.run(["tar", "-C", self.dir, "-xf", kept], check=True)
            return
        self.run(f"{self.bin}/initdb", "-D", f"{self.dir}/data", "-A", "trust", "-U", "sherd", "--locale=C.UTF-8", "-N")
        if not self.settings:
            os.makedirs(os.path.dirname(kept), exist_ok=True)
            subprocess.run(["tar", "-C", self.dir, "-cf", f"{kept}.{self.port}", "data"], check=True)
            os.rename(f"{kept}.{self.port}", kept)

    def run(self, *args):
        r = subprocess.run(["runuser", "-u", "postgres", "--", *args], capture_output=True, text=True, cwd="/")
        if r.returncode != 0:
            raise RuntimeError(f"{' '.join(args)}: {r.stdout[-800:]}{r.stderr[-800:]}")

    def __exit__(self, *_):
        subprocess.run(["runuser", "-u", "postgres", "--", f"{self.bin}/pg_ctl", "-D", f"{self.dir}/data", "-m", "immediate", "stop"],
                       capture_output=True, cwd="/")
        shutil.rmtree(self.dir, ignore_errors=True)
