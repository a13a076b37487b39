#!/usr/bin/python3
"""The Helm chart and the Compose file as their own tools render them, and restart-pods.sh against a model of kubectl.

test/hosts/orchestrated.py, which is run by hand, starts what they describe.
"""
import http.server
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import threading

import yaml

import conda
from server import Failed, expect, expect_text, run_cases

PACKAGE = pathlib.Path(__file__).resolve().parents[3] / "config/package"
TOOLS = conda.bin_folder("containers")

# The pods are a file. Each look at the StatefulSet is a step of time: an evicted pod terminates, starts, and becomes ready.
KUBECTL = """#!/bin/bash
cd "$(dirname "$0")"
case $* in
exec*) [[ $* = *--check* ]] && asked=check || asked=drain
    echo "$asked $4" >>evicted; [ "$(sed -n 1p answers)" != refused ]; code=$?; sed -i 1d answers; exit $code ;;
delete*) echo "deleted ${4#pod/}" >>evicted; sed -i "/^${4#pod/} /s/$/,now/" pods ;;
*statefulset/db*) sed -i 's/^\\(.* \\)new,False,$/\\1new,True,/; s/ .*,now$/ new,False,/' pods; echo -n 2,2,new,3 ;;
get*) sed -n "s|^${4#pod/} ||p" pods ;;
*/eviction*) pod=$(basename "$(dirname "$3")"); cat >/dev/null
    grep -v "^$pod " pods | grep -qv ',True,$' && pod_state=" while another is down"
    echo "$pod$pod_state" >>evicted; sed -i "/^$pod /s/$/now/" pods ;;
esac
"""


def run(folder, *command, **variables):
    """With no configuration of the user's, so that no real cluster or engine is asked."""
    r = subprocess.run(command, capture_output=True, text=True, timeout=120,
                       env={"PATH": f"{folder}:{TOOLS}:{os.defpath}", "HOME": folder, **variables})
    expect(r.returncode == 0, f"{command}: {r.stdout}{r.stderr}")
    return r.stdout


def render(folder, *flags):
    text = run(folder, "helm", "template", "db", PACKAGE / "helm/sherd", "--set=image.repository=x,passwordSecret=p,insecure=true", *flags)
    return {document["kind"]: document for document in yaml.safe_load_all(text)}


def pod_of(rendered):
    return rendered["StatefulSet"]["spec"]["template"]["spec"]


def started_with(folder, rendered, pod_name, cores):
    """Runs the container's command with a sherdd that prints its id and its loops."""
    (container,) = pod_of(rendered)["containers"]
    for key, value in (rendered.get("ConfigMap", {}).get("data") or {}).items():
        pathlib.Path(folder, key).write_text(value)
    pathlib.Path(folder, "sherdd").write_text('#!/bin/sh\necho "${SHERDD_NODE_ID:--} ${SHERD_LOOPS:--}"\n')
    pathlib.Path(folder, "sherdd").chmod(0o755)
    variables = {v["name"]: cores for v in container["env"] if "requests.cpu" in str(v)}
    command = [word.replace("/etc/sherd/node-ids", folder) for word in container["command"]]
    return run(folder, *command, POD_NAME=pod_name, **variables).split()


def a_new_node_id_restarts_no_other_pod(folder):
    before, after = render(folder), render(folder, "--set=nodeIds.1=102")
    expect(before["StatefulSet"] == after["StatefulSet"], "the StatefulSet changes")
    ids = [started_with(folder, after, name, "1")[0] for name in ("db-0", "db-1")]
    expect(ids == ["-", "102"], f"ids: {ids}")


def a_node_gets_no_key_of_another(folder):
    tls = "--set=insecure=false,tlsSecret=c"
    expect("initContainers" not in pod_of(render(folder, tls)), "by default, SIGHUP must find an updated Secret")
    pod = pod_of(render(folder, tls, "--set=isolateNodeKeys=true"))
    (init,), (container,) = pod["initContainers"], pod["containers"]
    mounts = {m["name"]: m["mountPath"] for m in container["volumeMounts"]}
    expect("certs" not in mounts and mounts["own-certs"] == "/etc/sherd/certs", mounts)
    volumes = {m["name"]: pathlib.Path(m["mountPath"].replace("/etc/sherd", folder)) for m in init["volumeMounts"]}
    data = volumes["certs"] / "..data"  # The files of a mounted Secret are links into this directory.
    for path in *volumes.values(), data:
        path.mkdir()
    (volumes["node-ids"] / "1").write_text("102")
    shared = ["ca.crt", "ca.crl", "client.sherd.crt", "client.sherd.key"]
    names = [*shared, "ca.key", *(f"node.{node}.{kind}" for node in (1, 2, 102) for kind in ("crt", "key"))]
    for name in names:
        (volumes["certs"] / name).symlink_to(f"..data/{name}")
    for pod_name, node, issue in ("db-0", 1, "first"), ("db-0", 1, "renewed"), ("db-1", 102, "renewed"):
        for name in names:
            (data / name).write_text(issue + name)
        run(folder, *(word.replace("/etc/sherd", folder) for word in init["command"]), POD_NAME=pod_name)
        copies = {path.name: (path.read_text(), path.lstat().st_mode & 0o777) for path in volumes["own-certs"].iterdir()}
        expect(copies == {name: (issue + name, 0o400) for name in (*shared, f"node.{node}.crt", f"node.{node}.key")}, copies)


def loops_follow_the_request(folder):
    rendered = render(folder)
    loops = [started_with(folder, rendered, "db-0", cores)[1] for cores in ("0", "2", "96")]
    expect(loops == ["-", "2", "64"], f"loops: {loops}")


def the_version_is_a_value(folder):
    for flags, wanted in ((), []), (("--set=postgresVersion=18",), ["--set=sql.postgres_version=18"]):
        args = pod_of(render(folder, *flags))["containers"][0]["args"]
        expect([arg for arg in args if "postgres_version" in arg] == wanted, str(args))


def the_platform_may_choose_the_user(folder):
    expect(pod_of(render(folder))["securityContext"]["fsGroup"] == 999, "the default")
    pod = pod_of(render(folder, "--set=userId=null,serviceAccountName=backups,extraEnv[0].name=A,extraEnv[0].value=b"))
    expect(not {"runAsUser", "runAsGroup", "fsGroup"} & set(pod["securityContext"]), str(pod["securityContext"]))
    expect(pod["serviceAccountName"] == "backups" and {"name": "A", "value": "b"} in pod["containers"][0]["env"], str(pod))


def upgrade(folder, installed, *flags, pods=()):
    """Renders the chart against a model of the API server. `pods` tells whether each pod is ready."""
    answers = {"/version": {"gitVersion": "v1.30.0"}, "/api": {"versions": ["v1"]},
               "/apis": {"groups": [{"name": g, "versions": [{"groupVersion": f"{g}/v1", "version": "v1"}]} for g in ("apps", "policy")]},
               "/apis/apps/v1/namespaces/default/statefulsets/db": installed}
    for i, is_ready in enumerate(pods):
        conditions = [{"type": "PodScheduled", "status": "True"}, {"type": "Ready", "status": str(is_ready)}]
        answers[f"/api/v1/namespaces/default/pods/db-{i}"] = {"apiVersion": "v1", "kind": "Pod", "status": {"conditions": conditions}}
    for path, kinds in ("/api/v1", "Service ConfigMap Pod"), ("/apis/apps/v1", "StatefulSet"), ("/apis/policy/v1", "PodDisruptionBudget"):
        answers[path] = {"resources": [{"name": kind.lower() + "s", "kind": kind, "namespaced": True} for kind in kinds.split()]}

    class Api(http.server.BaseHTTPRequestHandler):
        def log_message(self, *args):
            pass

        def do_GET(self):
            answer = answers.get(self.path.partition("?")[0])
            self.send_response(200 if answer else 404)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            self.wfile.write(json.dumps(answer or {}).encode())

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Api) as api:
        threading.Thread(target=api.serve_forever, daemon=True).start()
        try:
            return render(folder, *flags, "--dry-run=server", "--is-upgrade", "--disable-openapi-validation",
                          f"--kube-apiserver=http://127.0.0.1:{api.server_port}")
        finally:
            api.shutdown()


def only_removed_nodes_are_scaled_away(folder):
    installed = render(folder, "--set=replicas=6")["StatefulSet"]
    serving, removed = [True] * 4 + [False], [True] * 3 + [False] * 2  # The sixth pod does not exist.
    for pods, replicas, force in (removed, 3, "false"), (serving, 4, "false"), (serving, 7, "false"), (serving, 3, "true"):
        upgraded = upgrade(folder, installed, f"--set=replicas={replicas},forceScaleDown={force}", pods=pods)
        expect(upgraded["StatefulSet"]["spec"]["replicas"] == replicas, upgraded)
    try:
        said = str(upgrade(folder, installed, pods=serving)["StatefulSet"]["spec"]["replicas"])
    except Failed as e:
        said = str(e)
    expect_text(said, "would stop the pod db-3", "sherd node remove")


def a_node_listens_on_the_family_of_its_pod(folder):
    (container,) = pod_of(render(folder))["containers"]
    pathlib.Path(folder, "sherdd").write_text('#!/bin/sh\necho "$SHERDD_NODE_LISTEN"\n')
    pathlib.Path(folder, "sherdd").chmod(0o755)
    (default,) = (v["value"] for v in container["env"] if v["name"] == "SHERDD_NODE_LISTEN")
    for address, given, wanted in ("10.1.0.7", default, "0.0.0.0"), ("fd00::7", default, "::"), ("fd00::7", "fd00::7", "fd00::7"):
        variables = {v["name"]: address for v in container["env"] if "status.podIP" in str(v)}
        listens = run(folder, *container["command"], REQUESTED_CORES="1", POD_NAME="db-0", SHERDD_NODE_LISTEN=given, **variables)
        expect(listens.strip() == wanted, f"at {address}: {listens}")


def the_ca_of_kubernetes_is_where_the_manual_says(folder):
    expect("kube-root-ca.crt" not in str(render(folder)), "it would collide with a mount in extraVolumeMounts")
    pod = pod_of(render(folder, "--set=mountKubernetesCa=true"))
    volumes = [v["name"] for v in pod["volumes"] if v.get("configMap") == {"name": "kube-root-ca.crt"}]
    paths = [m["mountPath"] for m in pod["containers"][0]["volumeMounts"] if m["name"] in volumes]
    expect(len(paths) == 1 and pod["automountServiceAccountToken"] is False, pod)
    expect_text((PACKAGE / "../../docs/reference/login-rules.md").read_text(), f"ca_file: {paths[0]}/ca.crt")


def an_installed_claim_template_keeps_its_size(folder):
    installed = render(folder)["StatefulSet"]
    upgraded = upgrade(folder, installed, "--set=storage.size=50Gi")
    expect(upgraded["StatefulSet"] == installed, str(upgraded["StatefulSet"]["spec"]["volumeClaimTemplates"]))
    expect_text(str(render(folder, "--set=storage.size=50Gi")), "50Gi")


def restart_pods(folder, pods, answers="", **variables):
    """Returns what the script says, and what it has done."""
    for name, text in ("kubectl", KUBECTL), ("pods", pods), ("answers", answers), ("evicted", ""), ("sleep", "#!/bin/sh\n"):
        pathlib.Path(folder, name).write_text(text)
        pathlib.Path(folder, name).chmod(0o755)
    said = run(folder, PACKAGE / "helm/restart-pods.sh", "shop", "db", **variables)
    return said, pathlib.Path(folder, "evicted").read_text().splitlines()


def pods_restart_only_while_the_others_are_ready(folder):
    expect(render(folder)["StatefulSet"]["spec"].get("updateStrategy", {}).get("type") == "OnDelete", "Kubernetes restarts the pods")
    said, done = restart_pods(folder, "db-0 old,True,\ndb-1 old,False,\ndb-2 old,True,\n", "refused\n")
    expect_text(said, "waiting for db-1", "waiting until db-2 may stop", "up to date and ready")
    expect(done == ["db-1", "check db-2", "check db-2", "db-2", "check db-0", "db-0"], done)
    _, done = restart_pods(folder, "db-0 old,True,\ndb-1 new,True,\ndb-2 new,True,\n", "refused\n" * 3, SHERD_CHECK_SECONDS="0")
    expect(done == ["check db-0", "drain db-0", "check db-0", "drain db-0", "db-0"], done)


def a_stopping_pod_forces_its_drain_last(folder):
    """The clock goes on by a second at each sleep."""
    programs = {"date": "wc -l <slept", "sleep": "echo >>slept", "sherd": 'echo "$3 $6"; [ "$6" ] || [ $(wc -l <slept) -ge $SAFE_AT ]'}
    for name, line in programs.items():
        pathlib.Path(folder, name).write_text(f"#!/bin/sh\ncd {folder}\n{line}\n")
        pathlib.Path(folder, name).chmod(0o755)
    for founders, safe_at, wanted in (3, 2, ["2 "] * 3), (3, 99, ["2 "] * 30 + ["2 --force"]), (1, 99, ["2 --force"]):
        pathlib.Path(folder, "slept").write_text("")
        hook = pod_of(render(folder, f"--set=founders={founders}"))["containers"][0]["lifecycle"]["preStop"]["exec"]["command"]
        drains = run(folder, *hook, POD_NAME="db-1", SHERDD_NODE_HOST="h", SAFE_AT=str(safe_at)).splitlines()
        expect(drains == wanted, drains)


def a_failed_installation_can_be_repaired(folder):
    pods = "db-0 old,False,,Pending,ErrImagePull\ndb-1 old,,,Pending,\ndb-2 old,False,,Running,CrashLoopBackOff\n"
    said, done = restart_pods(folder, pods)
    expect(done == ["deleted db-2", "deleted db-1", "deleted db-0"], (said, done))


def haproxy_accepts_the_balancer(folder):
    expect("Deployment" not in render(folder), "the balancer is not optional")
    proxied = "--set=balancer.proxyNetworks={10.1.0.0/24}"
    expect('--set=sql.proxies=["10.1.0.0/24"]' in pod_of(render(folder, proxied))["containers"][0]["args"], "the nodes trust no proxy")
    rendered = render(folder, "--set=balancer.enabled=true,balancer.database=a&b,replicas=4,trafficDistribution=PreferClose",
                      proxied, "--set=externalTrafficPolicy=Local",
                      "--show-only=templates/balancer.yaml")
    config, service = rendered["ConfigMap"]["data"]["haproxy.cfg"], rendered["Service"]["spec"]
    expect_text(config, "/lead?database=a%26b", "db-3.db-nodes.default.svc.cluster.local:7432 backup", "send-proxy-v2")
    expect(service["selector"] == rendered["Deployment"]["spec"]["template"]["metadata"]["labels"], service)
    expect((service["trafficDistribution"], service["externalTrafficPolicy"]) == ("PreferClose", "Local"), service)
    pathlib.Path(folder, "haproxy.cfg").write_text(config.replace("parse-resolv-conf", "nameserver unused 127.0.0.1:24053"))
    (container,) = rendered["Deployment"]["spec"]["template"]["spec"]["containers"]
    expect_text(str(container.get("env")), "POD_IP", "status.podIP")
    expect_text(config, 'bind "${POD_IP}:7432"')
    for address in "10.1.0.7", "fd00::7":
        run(folder, "/usr/sbin/haproxy", "-c", "-dW", "-f", f"{folder}/haproxy.cfg", POD_IP=address)


def compose_shares_the_machine(folder):
    text = run(folder, "docker-compose", "-f", PACKAGE / "compose.yaml", "config", "--format", "json", SHERD_PASSWORD="p", SHERD_LOOPS="2")
    shares = [(s["environment"].get("SHERDD_NODE_LOOPS"), s["environment"].get("SHERDD_NODE_MEMORY_MB"))
              for s in json.loads(text)["services"].values()]
    expect(shares == [("2", "1024")] * 3, str(shares))


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="sherd-test-") as top:
        sys.exit(run_cases([(case.__name__.replace("_", " "), lambda case=case: case(tempfile.mkdtemp(dir=top))) for case in (
            a_new_node_id_restarts_no_other_pod, loops_follow_the_request, the_platform_may_choose_the_user, haproxy_accepts_the_balancer,
            the_version_is_a_value, a_node_gets_no_key_of_another,
            only_removed_nodes_are_scaled_away, a_node_listens_on_the_family_of_its_pod, the_ca_of_kubernetes_is_where_the_manual_says,
            a_stopping_pod_forces_its_drain_last, a_failed_installation_can_be_repaired,
            an_installed_claim_template_keeps_its_size, pods_restart_only_while_the_others_are_ready, compose_shares_the_machine)]))
