#!/usr/bin/python3
"""The job queues pg-boss and graphile-worker from npm, with workers at every node."""
import shutil

from harness import HERE, expect, main, npm_packages

PACKAGES = ("pg@8", "pg-boss@12", "graphile-worker@0.18")
JOBS = 120


def queue(name):
    """A case: each job writes one row, so a job that runs twice or never shows in the table."""
    def case(servers):
        packages = npm_packages("queues", PACKAGES)
        folder = shutil.copytree(HERE / "node", servers.folder(packages), dirs_exist_ok=True)
        db = servers.sherd(name)
        db.psql("CREATE TABLE done (job int, worker int)")
        db.run("node", f"{name}.mjs", str(JOBS), *servers.urls(db), cwd=folder)
        (rows, jobs, workers), = db.query("SELECT count(*), count(DISTINCT job), count(DISTINCT worker) FROM done")
        expect((rows, jobs) == (JOBS, JOBS), f"{JOBS} jobs were sent; {jobs} were done, in {rows} runs")
        expect(workers > 1, "one worker did all jobs")
        return f"{jobs} jobs, {workers} workers"
    case.__name__ = name
    return case


if __name__ == "__main__":
    main(queue("pg_boss"), queue("graphile_worker"))
