"""The network and the servers of zones.py. Each zone is a network namespace that reaches only the other two."""
import glob
import json
import os
import pathlib
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
from server import SHERDD, await_that  # noqa: E402

PG_BIN = min(glob.glob("/usr/lib/postgresql/*/bin"))
AS_POSTGRES = ("setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups")
ZONES = (1, 2, 3)
PORTS = {"sql": 7432, "grpc": 7433, "raft": 7434, "http": 7435}


def namespace(zone):
    return f"sherd-zone-{os.getpid()}-{zone}"


def address(zone):
    return f"127.77.0.{zone}"


POSTGRES = f"host={address(1)} port=5432 user=postgres dbname=postgres"
SHERD = {zone: f"host={address(zone)} port={PORTS['sql']} user=sherd dbname=sherd" for zone in ZONES}


def inside(zone, *command):
    return ["ip", "netns", "exec", namespace(zone), *map(str, command)]


def run(command):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, cwd="/").stdout.strip()


def psql(server, *args):
    return inside(1, f"{PG_BIN}/psql", "-XqAt", "-v", "ON_ERROR_STOP=1", server, *args)


def serve(stack, command, log=None):
    output = log and stack.enter_context(open(log, "wb"))
    stack.callback(stack.enter_context(subprocess.Popen(command, stdout=output, stderr=output, cwd="/")).terminate)


def await_sql(server, condition):
    await_that(lambda: subprocess.run(psql(server, "-c", "SELECT " + condition), capture_output=True, check=False).stdout == b"t\n",
               f"{condition} at {server}", 300, interval=0.2)


def start_network(stack, rtt_ms):
    for zone in ZONES:
        run(["ip", "netns", "add", namespace(zone)])
        stack.callback(run, ["ip", "netns", "delete", namespace(zone)])
        run(inside(zone, "sh", "-ec", f"""ip link set lo up; ip addr del 127.0.0.1/8 dev lo; ip addr add 127.0.0.1/32 dev lo
            ip tuntap add wire mode tun; sysctl -q net.ipv4.conf.all.route_localnet=1
            ip addr add {address(zone)}/24 scope global dev wire; ip link set wire mtu 9000 txqueuelen 5000 up"""))
    serve(stack, [pathlib.Path(SHERDD).with_name("zone_links"), str(round(rtt_ms * 500)), *map(namespace, ZONES)])


def start_postgres(stack, folder):
    run(["chown", "postgres", folder])
    for zone in ZONES:
        data = folder / f"pg{zone}"
        if zone == 1:
            run([*AS_POSTGRES, f"{PG_BIN}/initdb", "-N", "-A", "trust", "--no-locale", "-E", "UTF8", data])
            (data / "pg_hba.conf").write_text(f"host all,replication all {address(0)}/24 trust\n")
        else:
            run(inside(zone, *AS_POSTGRES, f"{PG_BIN}/pg_basebackup", "-N", "-d", POSTGRES, "-D", data, "-R", "-c", "fast"))
        serve(stack, inside(zone, *AS_POSTGRES, f"{PG_BIN}/postgres", "-D", data, "-h", address(zone), "-p", 5432, "-k", "", "-B", "512MB",
                            "-N", 300, "--wal_keep_size=2GB", "--synchronous_standby_names=ANY 1 (*)"), f"{data}.log")
        await_sql(POSTGRES, f"count(*) = {zone - 1} FROM pg_stat_replication WHERE sync_state = 'quorum'")


def start_sherd(stack, folder, loops, storage):
    founders = [{"node": zone, "host": address(zone), "grpc_port": PORTS["grpc"], "raft_port": PORTS["raft"]} for zone in ZONES]
    for zone in ZONES:
        config = folder / f"node{zone}.yaml"
        config.write_text(json.dumps({
            "cluster": {"initial": founders}, "ports": PORTS, "sql": {"socket_dir": "off"},
            "node": {"id": zone, "host": address(zone), "locality": f"region=r,zone=z{zone}", "loops": loops},
            "storage": {"data_dir": str(folder / f"node{zone}"), "cache_mb": 512, **storage}}))
        serve(stack, inside(zone, SHERDD, "--config", config), folder / f"node{zone}.log")
    for server in SHERD.values():
        await_sql(server, "true")


def lead_zones():
    return [zone for zone in ZONES
            if run(inside(zone, "curl", "-sS", "--noproxy", "*", f"http://{address(zone)}:{PORTS['http']}/lead?database=sherd")) == "lead"]
