"""The programs that the tests take from conda-forge. `scripts/install-packages.sh --tests` installs them if micromamba is there.

Each environment is a folder under ROOT: postgresql-17, postgresql-18, pgvector (PostgreSQL 18 with that extension), python (the
current Django, SQLAlchemy, Alembic, psycopg and pgvector's client library), containers (helm and docker-compose), and
glibc (the C library of AlmaLinux 9).
"""
import os
import sys

ROOT = "/usr/local/lib/sherd-tests"
SKIPPED = 77  # the exit code that ctest reports as a skipped test


def is_installed(environment):
    return os.path.isdir(f"{ROOT}/{environment}/bin")


def bin_folder(environment):
    """The environment's folder of programs. If it is missing, the test ends here: as skipped, or as failed if CI is true."""
    if os.environ.get("SHERD_QUICK_TEST"):
        sys.exit(f"A test of test/quick.txt cannot use {environment}, because scripts/test.sh installs it only for the longer tests.")
    if not is_installed(environment):
        print(f"This test needs {ROOT}/{environment}. Install micromamba, and run scripts/install-packages.sh --tests.", flush=True)
        sys.exit(1 if os.environ.get("CI") == "true" else SKIPPED)
    return f"{ROOT}/{environment}/bin"
