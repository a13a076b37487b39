"""A primary of three nodes in three zones, and a standby of one node. All have TLS, encryption and short retention times."""
import contextlib
import os
import pathlib
import random
import ssl
import subprocess

import client
from nodes import BIN, Cluster
from waiting import await_that

PATIENCE_SECONDS = 240
HISTORY_SECONDS = 60
# The caches and logs are small, so that they are full long before growth is measured.
SETTINGS = {"storage.gc_ttl": f"{HISTORY_SECONDS}s", "storage.replica_check_interval": "5m", "cluster.merge_after": "1m",
            "storage.cache_mb": 8, "storage.write_buffer_mb": 2, "audit.size": "1MB", "audit.keep": 1}


def sherd(*args, node=None):
    address = ["-h", node.host, "-p", str(node.grpc_port)] if node else []
    return subprocess.run([os.path.join(BIN, "sherd"), *args, *address], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          timeout=PATIENCE_SECONDS, check=False)


def until_success(*args, node):
    await_that(lambda: sherd(*args, node=node).returncode == 0,
               lambda: f"sherd {' '.join(args)} on node {node.number}: {sherd(*args, node=node).stdout}", PATIENCE_SECONDS, interval=2)


class Deployment(Cluster):
    """The standby is the last of `nodes`, so faults and healing include it. `storage` is the primary."""

    def __init__(self):
        super().__init__(4, use_namespaces=True)
        *self.storage, self.standby = self.nodes
        self.certs, self.backups = f"{self.dir}/certs", f"{self.dir}/backups"
        self.address = f"host={','.join(n.host for n in self.storage)} port={self.standby.sql_port} connect_timeout=5"

    def private_file(self, name, text):
        path = pathlib.Path(self.dir, name)
        path.touch(0o600)
        path.write_text(text + "\n")
        return path

    def configure(self, binary):
        for command in ["create-ca"], ["create-client", "sherd"], *(["create-node", str(n.number), n.host] for n in self.nodes):
            sherd("cert", *command, "--dir", self.certs).check_returncode()
        os.environ.update(SHERD_CERTS=self.certs, PGSSLMODE="verify-full", PGSSLROOTCERT=f"{self.certs}/ca.crt",
                          PGSSLCERT=f"{self.certs}/client.sherd.crt", PGSSLKEY=f"{self.certs}/client.sherd.key")
        os.mkdir(self.backups)
        shared = {**SETTINGS, "tls.dir": self.certs, "backup.directories": f"[{self.backups}]",
                  "backup.key_file": self.private_file("backup.keys", os.urandom(32).hex()),
                  "log.config": self.private_file("logger.yaml", "rotate: {size: 1MB, keep: 1}")}
        if "SHERD_ELECTION_MS" in os.environ:
            shared.update({"raft.election_ms": os.environ["SHERD_ELECTION_MS"], "raft.heartbeat_ms": 250})
        for node in self.nodes:
            site, members = ("standby", [node]) if node is self.standby else ("primary", self.storage)
            settings = {**shared, "node.locality": f"region={site},zone=z{node.number}",
                        "storage.key_file": self.private_file(f"storage{node.number}.keys", os.urandom(32).hex())}
            node.env.update({"SHERDD_" + key.upper().replace(".", "_"): str(value) for key, value in settings.items()})
            node.binary, node.tls = binary, ssl.create_default_context(cafile=f"{self.certs}/ca.crt")
            node.write_config(members, site)

    def start(self):
        for node in self.nodes:
            node.start()
        self.wait_ready(PATIENCE_SECONDS)

    @contextlib.contextmanager
    def session(self, database="sherd", node=None):
        with contextlib.closing(client.Session(node or random.choice(self.storage), PATIENCE_SECONDS)) as session:
            session.connect(database)
            yield session

    def run(self, *statements, **where):
        with self.session(**where) as session:
            return [session.sql(text) for text in statements][-1]

    def upgrade(self, node):
        node.terminate(PATIENCE_SECONDS)
        node.binary = os.path.join(BIN, "sherdd")
        node.start()
        self.wait_ready(PATIENCE_SECONDS, [node])
        until_success("status", "--check", node=node)
