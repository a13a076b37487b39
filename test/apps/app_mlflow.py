#!/usr/bin/python3
"""MLflow from conda-forge: its migrations, then concurrent runs, metrics and model versions at the default isolation level.
Needs micromamba."""
from harness import HERE, cached, main, run

PACKAGES = ("mlflow-skinny=3.10", "sqlalchemy=2.0", "alembic", "psycopg2", "pandas")


def install(folder):
    run("micromamba", "create", "--yes", "--quiet", "--prefix", folder / "env", "--override-channels", "--channel", "conda-forge",
        *PACKAGES)


def mlflow(servers):
    python = cached("mlflow", install) / "env/bin/python"
    servers.sherd("mlflow").run(python, HERE / "mlflow_runs.py", cwd=servers.folder(), env={"MLFLOW_DISABLE_TELEMETRY": "true"})


if __name__ == "__main__":
    main(mlflow)
