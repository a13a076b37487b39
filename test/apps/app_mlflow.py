#!/usr/bin/python3
"""MLflow from conda-forge: its migrations, then concurrent runs, metrics and model versions at the default isolation level.
Needs micromamba."""
from harness import HERE, cached, main, run

PACKAGES = ("mlflow-skinny=3.10", "sqlalchemy=2.1", "alembic", "psycopg", "pandas")


def install(folder):
    run("micromamba", "create", "--yes", "--quiet", "--prefix", folder / "env", "--override-channels", "--channel", "conda-forge",
        *PACKAGES)


def mlflow(servers):
    python = cached("-".join(PACKAGES[:2]), install) / "env/bin/python"
    servers.sherd("mlflow").run(python, HERE / "mlflow_runs.py", cwd=servers.folder(), env={"MLFLOW_DISABLE_TELEMETRY": "true"})


if __name__ == "__main__":
    main(mlflow)
