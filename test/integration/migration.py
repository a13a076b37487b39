"""`sherd migrate` between a private PostgreSQL and a cluster, for tests."""
import os
import signal
import subprocess
from urllib.parse import quote

import psycopg2

from cluster import BIN, query
from server import expect

SOURCE_SETTINGS = ["wal_level = logical", "default_transaction_isolation = 'read committed'", "wal_retrieve_retry_interval = 200ms",
                   "max_replication_slots = 20", "max_wal_senders = 20", "TimeZone = 'Asia/Tokyo'"]


class Migration:
    """Of one database, which has the same name on both sides."""

    def __init__(self, pg, cluster, database, user="sherd"):
        self.pg, self.cluster, self.database = pg, cluster, database
        self.url = f"postgresql://{user}@127.0.0.1:{pg.port}/{quote(database, safe='')}"
        self.hosts = ",".join(f"127.0.0.1:{cluster.sql_port(node)}" for node in range(1, cluster.nodes + 1))
        self.environment = {**os.environ, "PATH": f"{pg.bin}:{os.environ['PATH']}"}

    def on_source(self, user="sherd", database=None, **options):
        conn = psycopg2.connect(host="127.0.0.1", port=self.pg.port, user=user, dbname=database or self.database, **options)
        conn.autocommit = True
        return conn

    def in_cluster(self):
        return self.cluster.connect_retry(database=self.database)

    def writable(self, user="sherd"):
        """The servers that a client with target_session_attrs=read-write would accept."""
        found = []
        for name, port in ("source", self.pg.port), ("cluster", self.cluster.port):
            try:
                psycopg2.connect(host="127.0.0.1", port=port, user=user, dbname=self.database, target_session_attrs="read-write").close()
                found.append(name)
            except psycopg2.OperationalError as e:
                assert "read-only" in str(e) or "does not exist" in str(e), e
        return found

    def is_loss_reported(self):
        """Whether `sherd status` says that the source has lost commits of the way back."""
        done = subprocess.run([f"{BIN}/sherd", "status", "-p", str(self.cluster.port + 1)], capture_output=True, text=True, check=False)
        expect(done.stdout, done.stderr)
        return f'"{self.database}" is dead: the old server lacks commits' in " ".join(done.stdout.split())

    def begin(self, verb, *options):
        return subprocess.Popen([f"{BIN}/sherd", "migrate", verb, "--to", f"postgresql://sherd@{self.hosts}", *options, self.url],
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                                env=self.environment, start_new_session=True)

    @staticmethod
    def end(process, code=0):
        """Returns its output, with single blanks for all white space."""
        try:
            output = process.communicate(timeout=600)[0]
        finally:
            process.kill()
        assert process.returncode == code, f"{process.args[2]} has ended with {process.returncode}:\n{output}"
        return " ".join(output.split())

    def run(self, verb, *options, code=0):
        return self.end(self.begin(verb, *options), code)

    def kill_at(self, text, verb, *options):
        """Kills the command when it has printed the text, unless it has ended by then."""
        process, said = self.begin(verb, *options), ""
        while text not in said:
            line = process.stdout.readline()
            assert line, f"{verb} has ended without {text!r}:\n{said}"
            said += line
        process.send_signal(signal.SIGKILL)
        process.communicate()


def source_with(pg, cluster, database, sql, options=""):
    m = Migration(pg, cluster, database)
    query(m.on_source(database="postgres"), 'CREATE DATABASE "{}" {}'.format(database.replace('"', '""'), options))
    query(m.on_source(), sql)
    return m
