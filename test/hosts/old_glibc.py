#!/usr/bin/python3
"""old_glibc.py FOLDER: runs an unpacked tarball in a root that has only glibc 2.34, the one of AlmaLinux 9. Needs root.

The root has a network of its own, with a hosts file and a name server, so no lookup leaves the test.
"""
import os
import pathlib
import shutil
import socket
import struct
import subprocess
import sys
import tempfile
import threading

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "integration"))

import conda  # noqa: E402
import psycopg2  # noqa: E402
from cluster import query  # noqa: E402
from server import Failed, await_that, expect, run_cases  # noqa: E402

HOSTS = {1: "in-file.test", 2: "two.test", 3: "three.test"}
IN_DNS = {b"\3two\4test\0": "127.0.0.2", b"\5three\4test\0": "127.0.0.3"}
# Both the server and PROJ call hypot(). That of glibc 2.34 has other last bits, and must not be used.
DISTANCES = """SELECT md5(string_agg(ST_AsEWKB(ST_LineInterpolatePoint(ST_MakeLine(ARRAY[ST_Point(0, 0), p, ST_Point(3, 7)]), 0.7))::text
    || ST_AsEWKB(ST_Transform(ST_SetSRID(p, 3413), 4326))::text, '' ORDER BY i))
    FROM generate_series(1, 300) i, ST_Point(i * 7919.37, 2e6 / i) p"""
PROGRAM = r"""
#include <sherd.h>
#include <stdio.h>
int main(int argc, char **argv)
{
    struct sherd_options options = SHERD_OPTIONS_INIT;
    options.url = argv[argc - 1];
    sherd_connection *db;
    sherd_error *e = sherd_connect(&options, &db);
    e = e != NULL ? e : sherd_execute(db, "INSERT INTO t VALUES ('libsherd')", 0, NULL, NULL);
    return e != NULL && fputs(sherd_error_message(e), stderr) >= 0;
}
"""


def run(*command: object) -> str:
    r = subprocess.run([str(word) for word in command], capture_output=True, text=True, timeout=120, check=False)
    expect(r.returncode == 0, f"{command}: {r.stdout[-1000:]}{r.stderr[-1000:]}")
    return r.stdout.strip()


def serve_names(server: socket.socket) -> None:
    while True:
        request, client = server.recvfrom(512)
        end = request.index(b"\0", 12) + 1
        address = IN_DNS.get(request[12:end].lower())
        wants_address = request[end:end + 2] == b"\0\1"
        answer = struct.pack(">HHHIH", 0xc00c, 1, 1, 60, 4) + socket.inet_aton(address) if address and wants_address else b""
        header = request[:2] + struct.pack(">5H", 0x8580 if address else 0x8583, 1, bool(answer), 0, 0)
        server.sendto(header + request[12:end + 4] + answer, client)


class Root:
    def __init__(self, path: pathlib.Path, tree: pathlib.Path, sysroot: pathlib.Path) -> None:
        self.path, self.tree, self.sysroot = path, tree, sysroot
        self.enter = [shutil.which("env"), "-i", shutil.which("chroot"), path]
        run("ip", "link", "set", "lo", "up")
        run("mount", "-t", "tmpfs", "root", path)
        for folder in "etc", "dev", "proc", "tmp", "lib64", "sherd":
            (path / folder).mkdir(parents=True)
        run("mount", "-t", "proc", "proc", path / "proc")
        for source, target in (tree, "sherd"), (sysroot / "lib64", "lib64"):
            run("mount", "--bind", "-o", "ro", source, path / target)
        for device in "dev/null", "dev/urandom":
            (path / device).touch()
            run("mount", "--bind", f"/{device}", path / device)
        (path / "etc/nsswitch.conf").write_text("hosts: files dns\n")
        (path / "etc/hosts").write_text(f"127.0.0.1 localhost {HOSTS[1]}\n")
        (path / "etc/resolv.conf").write_text("nameserver 127.0.0.53\n")
        names = socket.socket(type=socket.SOCK_DGRAM)
        names.bind(("127.0.0.53", 53))
        threading.Thread(target=serve_names, args=(names,), daemon=True).start()

    def run(self, *command: object) -> str:
        return run(*self.enter, *command)

    def ask(self, node: int, sql: str) -> str:
        return self.run("/sherd/bin/sherd", "sql", "-h", HOSTS[node], "--certs", "/certs", "--csv", "-c", sql).rpartition("\n")[2]

    def connect(self, node: int):
        certs = self.path / "certs"
        return psycopg2.connect(host=HOSTS[node], hostaddr=f"127.0.0.{node}", port=7432, user="sherd", sslmode="verify-full",
                                sslrootcert=certs / "ca.crt", sslcert=certs / "client.sherd.crt", sslkey=certs / "client.sherd.key")

    def answers(self, node: int) -> bool:
        try:
            self.connect(node).close()
        except psycopg2.OperationalError:
            return False
        return True


def cluster_with_names_and_tls(root: Root) -> None:
    expect("version 2.34." in root.run("/lib64/libc.so.6"), "the root has another C library")
    for arguments in ["create-ca"], ["create-client", "sherd"], *(["create-node", node, host] for node, host in HOSTS.items()):
        root.run("/sherd/bin/sherd", "cert", *arguments, "--dir", "/certs")
    initial = ", ".join(f"{{node: {node}, host: {host}, grpc_port: 7433, raft_port: 7434}}" for node, host in HOSTS.items())
    (root.path / "password").write_text("of-a-test")
    (root.path / "password").chmod(0o600)
    for node, host in HOSTS.items():
        (root.path / f"{node}.yaml").write_text(
            f"cluster: {{name: old, initial: [{initial}]}}\nnode: {{id: {node}, host: {host}, listen: 127.0.0.{node}, loops: 1}}\n"
            f"storage: {{data_dir: /data{node}, reserve_mb: 0}}\ntls: {{dir: /certs}}\nsql: {{password_file: /password}}\n")
        subprocess.Popen([*root.enter, "/sherd/bin/sherdd", "--config", f"/{node}.yaml", "--log-level", "error"])
    await_that(lambda: all(root.answers(node) for node in HOSTS), "all nodes answer", 120)
    root.ask(1, "CREATE TABLE t (a text)")
    for node in HOSTS:
        root.ask(node, f"INSERT INTO t VALUES ('{node}')")
    expect(root.ask(2, "SELECT count(*) FROM t") == "3", "a row is missing")


def libraries(root: Root) -> None:
    root.ask(1, "CREATE EXTENSION pgcrypto")
    for sql, wanted in {"SELECT encode(decrypt(encrypt('a', 'key', 'bf'), 'key', 'bf'), 'escape')": "a",
                        "SELECT crypt('a', h) = h FROM crypt('a', gen_salt('bf')) h": "t",
                        "SELECT xml_is_well_formed('<a/>')": "t",
                        "SELECT '2020-06-01 00:00Z'::timestamptz AT TIME ZONE 'Europe/Berlin'": "2020-06-01 02:00:00"}.items():
        answer = root.ask(3, sql)
        expect(answer == wanted, f"{sql} gives {answer}")
    conn = root.connect(3)
    conn.set_client_encoding("WIN1252")  # This root has no tables for iconv.
    expect(query(conn, "SELECT chr(8364)") == [("€",)], "a client's encoding")


def spatial_worker(root: Root) -> None:
    root.ask(1, "CREATE EXTENSION postgis")
    point = root.ask(1, "SELECT ST_AsText(ST_Transform(ST_Centroid('SRID=4326;LINESTRING(8 50,10 50)'::geometry), 31467), 2)")
    expect(point == "POINT(3500074.92 5540407.24)", point)
    try:  # GEOS reports this by a C++ exception, for which libgcc needs the fallback.
        said = root.ask(1, "SELECT ST_Intersection('POLYGON((0 0,2 2,2 0,0 2,0 0))'::geometry, ST_MakeEnvelope(0, 0, 1.5, 3))")
    except Failed as e:
        said = str(e)
    expect("TopologyException" in said, said)
    with subprocess.Popen([root.tree / "bin/sherdd", "--temporary"], stdout=subprocess.PIPE, text=True) as outside:
        try:
            wanted = run("psql", "-XAtq", "-c", "CREATE EXTENSION postgis", "-c", DISTANCES, outside.stdout.readline().strip())
        finally:
            outside.terminate()
    expect(root.ask(1, DISTANCES) == wanted, "coordinates differ from those with this system's C library")


def sdk(root: Root) -> None:
    """The program is also linked against the old C library. gRPC resolves names here, and not the C library."""
    (root.path / "p.c").write_text(PROGRAM)
    run("cc", f"--sysroot={root.sysroot}", f"-B{root.sysroot}/usr/lib64", "-static-libgcc", root.path / "p.c", "-o", root.path / "p",
        f"-I{root.tree}/include", f"-L{root.tree}/lib", "-lsherd", "-Wl,-rpath,/sherd/lib")
    for node in 1, 2:
        root.run("/p", f"sherd://sherd:of-a-test@{HOSTS[node]}:7433/sherd?ca_file=/certs/ca.crt")
    expect(root.ask(3, "SELECT count(*) FROM t WHERE a = 'libsherd'") == "2", "a row is missing")


def messages(root: Root) -> None:
    """Errors name the file of OpenSSL that is at fault."""
    (root.path / "bad.cnf").write_text("openssl_conf = a\nconfig_diagnostics = 1\n[a]\nalg_section = b\n[b]\nof-red-hat = yes\n")
    said = subprocess.run([shutil.which("chroot"), root.path, "/sherd/bin/sherdd", "--check-config", "/1.yaml"],
                          env={"OPENSSL_CONF": "/bad.cnf"}, capture_output=True, text=True, timeout=120, check=False).stderr
    expect("/bad.cnf" in said and "certificate" not in said, said)
    run("mount", "-t", "tmpfs", "empty", root.path / "sherd/lib/sherd/ossl-modules")
    try:  # Node 1 has not used a cipher yet.
        said = root.ask(1, "SELECT encrypt('a', 'key', 'bf')")
    except Failed as e:
        said = str(e)
    expect("legacy.so" in said, said)


def main() -> int:
    is_inside = len(sys.argv) == 3 and os.getpid() == 1
    if len(sys.argv) != 2 and not is_inside:
        sys.exit(__doc__)
    sysroot = pathlib.Path(conda.bin_folder("glibc")).parent / "x86_64-conda-linux-gnu/sysroot"
    tree = pathlib.Path(sys.argv[1]).resolve()
    if not is_inside:  # The mounts and the servers end with the first process of the namespaces.
        with tempfile.TemporaryDirectory() as folder:
            return subprocess.run(["unshare", "--mount", "--net", "--pid", "--mount-proc", "--kill-child", sys.executable, "-B", __file__,
                                   tree, folder], check=False).returncode
    root = Root(pathlib.Path(sys.argv[2]), tree, sysroot)
    cases = (cluster_with_names_and_tls, libraries, spatial_worker, sdk, messages)
    return run_cases([(case.__name__, lambda case=case: case(root)) for case in cases])


if __name__ == "__main__":
    sys.exit(main())
