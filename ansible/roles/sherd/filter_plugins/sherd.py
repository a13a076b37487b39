"""The role's filters.

sherd_problems: what keeps a cluster from being whole, by the JSON of `sherd status --json`.

A list of texts, empty when nothing is amiss: every node that is expected is up, the metadata group has a leader, and
every shard has a leader and as many voters as there should be, each on a node that is up and reports it, none
further behind than writes in flight explain, no replica is being made or moved, and all links work.
"""
import ipaddress
import json

LAG_MAX = 1000  # log entries; reports are a second old, and a busy shard takes some hundred in that time


def sherd_problems(status, expected, founders):
    """expected: the numbers of the nodes that are up; founders: how many formed the cluster."""
    status = json.loads(status)
    problems = []
    nodes = {n["node"]: n for n in status["nodes"]}
    for number in expected:
        state = nodes[number]["state"] if number in nodes else "not known to the cluster"
        if state != "up":
            problems.append(f"node {number} is {state}")
    if not status["metadata_leader"]:
        problems.append("the metadata group has no leader")
    problems += [link["message"] for link in status.get("links", [])]  # Release 0.6 has neither key.
    if status.get("failures_limit"):
        problems.append(status["failures_limit"])
    holders = {s["shard"]: {n for n, d in nodes.items() for s2 in d["replicas"] if s2["shard"] == s["shard"]}
               for s in status["shards"]}
    voters_wanted = 3 if founders >= 3 else 1  # fixed when the cluster was formed
    for shard in status["shards"]:
        name = f"shard {shard['shard']}"
        voters = [r["node"] for r in shard["replicas"] if not r["learner"]]
        learners = [r["node"] for r in shard["replicas"] if r["learner"]]
        if not shard["leader"]:
            problems.append(f"{name} has no leader")
        if len(voters) < voters_wanted:
            problems.append(f"{name} has {len(voters)} of {voters_wanted} voters")
        if learners and shard["placement"] != "reference":
            problems.append(f"{name} is getting a replica on node {learners[0]}")
        if shard["lag"] > LAG_MAX:
            problems.append(f"{name} has a replica that is {shard['lag']} entries behind")
        for number in voters + learners:
            if number not in nodes or nodes[number]["state"] != "up":
                problems.append(f"{name} has a replica on node {number}, which is not up")
            elif number not in holders[shard["shard"]]:
                problems.append(f"{name}: node {number} does not report its replica")
    return problems


def sherd_hosts(members, hostvars):
    """Where these hosts of the inventory are reached: the role's defaults are not in hostvars."""
    return [hostvars[h].get("sherd_host") or hostvars[h].get("ansible_host") or h for h in members]


def sherd_of_family(texts, version):
    """The addresses and networks of IP version 4 or 6; with 0, the host names."""
    def family(text):
        try:
            return ipaddress.ip_network(text, strict=False).version
        except ValueError:
            return 0
    return sorted({text for text in texts if family(text) == version})


def sherd_addresses(texts, lookups):
    """Host names are replaced by their addresses. lookups: the results of `getent ahosts` for each name."""
    found = {r["item"]: [line.split()[0] for line in r["stdout_lines"]] for r in lookups}
    return [address for text in texts for address in found.get(text, [text])]


def sherd_with_port(host, port):
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


class FilterModule:
    def filters(self):
        return {f.__name__: f for f in (sherd_problems, sherd_hosts, sherd_of_family, sherd_addresses, sherd_with_port)}
