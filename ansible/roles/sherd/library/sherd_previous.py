"""Keeps the files of a running node during a deployment, so that a change can be rolled back.

`action` is one of:
  save     Keeps each file under `paths` as a hard link beside it, .NAME.previous. Ansible replaces files by renaming, so
           the link keeps the old content, and no secret leaves its directory. A record lists the files.
  compare  Tells whether the node needs a restart, and returns the saved configuration.
  restore  Puts the saved files and packages back. It restarts nothing.
  discard  Deletes what was saved.

A restore never takes an encryption key away, because data or backups may already be encrypted with it.
"""
from __future__ import annotations

import json
import os
import re
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule

RECORD = Path("/var/lib/sherd-previous.json")
STARTED = Path("/run/sherd/started")  # The unit writes the checksums of the node's files there at each start.
PACKAGES = "sherd-server", "sherd-client"


def saved(path: Path) -> Path:
    return path.with_name(f".{path.name}.previous")


def started() -> str:
    try:
        return STARTED.read_text("utf-8")
    except FileNotFoundError:
        return ""


def is_stale(module: AnsibleModule) -> bool:
    return bool(module.run_command(["sha256sum", "--check", "--status", "--strict", str(STARTED)])[0])


def package_version(module: AnsibleModule) -> str:
    return str(module.run_command(["env", "dpkg-query", "-W", "-f", "${Version}", PACKAGES[0]])[1])


def write_record(record: dict[str, Any]) -> None:
    draft = RECORD.with_suffix(".draft")
    draft.write_text(json.dumps(record))
    draft.replace(RECORD)


def discard(record: dict[str, Any]) -> None:
    RECORD.unlink(missing_ok=True)
    for name in record.get("files", []):
        saved(Path(name)).unlink(missing_ok=True)


def save(module: AnsibleModule, record: dict[str, Any]) -> None:
    if record and STARTED.exists() and is_stale(module):  # An interrupted deployment has saved what the node still runs with.
        write_record({**record, **module.params})
        return
    discard(record)
    if not STARTED.exists():
        return
    tops = [Path(name) for name in module.params["paths"]]
    found = [path for top in tops for path in (top.rglob("*") if top.is_dir() and not top.is_symlink() else [top])]
    files = {path for path in found if (path.is_symlink() or path.is_file()) and path.suffix != ".previous"}
    kept = []
    for path in files:
        try:
            saved(path).unlink(missing_ok=True)
            os.link(path, saved(path), follow_symlinks=False)
            kept.append(str(path))
        except OSError as error:  # For example, a read-only mount with secrets.
            module.warn(f"A change of {path} could not be rolled back: {error.strerror}.")
    write_record({**module.params, "files": kept, "version": package_version(module), "started": started(),
                  "was_encrypted": Path(module.params["data_dir"], "keys").exists()})


def keep_keys(record: dict[str, Any]) -> None:
    """Adds the new keys to the saved files, after the old ones. The change may also have renamed a file of keys."""
    config = saved(Path(record["config_dir"], "sherd.yaml"))
    text = config.read_text("utf-8") if config.exists() else ""
    for section in "storage", "backup":
        new = Path(record[f"{section}_keys"])
        setting = re.search(rf"^{section}:\n(?: .*\n)*? +key_file: (.*)", text, re.M)
        name = setting[1] if setting else str(new)
        if name not in record["files"] or not new.is_file():
            continue
        old = saved(Path(name)).read_bytes().splitlines()
        added = [line for line in new.read_bytes().splitlines() if line not in old]
        if added:
            saved(Path(name)).write_bytes(b"\n".join([*old, *added, b""]))


def keep_encryption(record: dict[str, Any]) -> bool:
    """A node that has begun to encrypt its data cannot start without storage.key_file."""
    config = Path(record["config_dir"], "sherd.yaml")
    text, setting = config.read_text("utf-8"), f"    key_file: {record['storage_keys']}\n"
    if not record["storage_keys"] or not Path(record["data_dir"], "keys").exists() or record["was_encrypted"]:
        return False
    config.write_text(text.replace("\nstorage:\n", f"\nstorage:\n{setting}"), "utf-8")
    return True


def restore_packages(module: AnsibleModule, version: str) -> None:
    files = [f"/var/cache/{name}.deb" for name in PACKAGES]
    has_files = module.run_command(["dpkg-deb", "--field", files[0], "Version"])[1].strip() == version
    module.run_command(["apt-get", "install", "-y", "--allow-downgrades", "--no-install-recommends",
                        *(files if has_files else [f"{name}={version}" for name in PACKAGES])],
                       check_rc=True, environ_update={"DEBIAN_FRONTEND": "noninteractive"})


def restore(module: AnsibleModule, record: dict[str, Any]) -> None:
    record["files"], listed = [name for name in record["files"] if os.path.lexists(saved(Path(name)))], record["files"]
    keep_keys(record)
    for name in record["files"]:
        saved(Path(name)).replace(name)
    if keep_encryption(record):
        module.warn("The node has begun to encrypt its data, so it keeps storage.key_file. Keep that key in the inventory.")
    if record["version"] not in ("", package_version(module)):
        restore_packages(module, record["version"])
    rules = f"{record['config_dir']}/firewall.nft"
    if rules in listed:
        module.run_command(["/usr/sbin/nft", "--file", rules], check_rc=True)
    elif os.path.exists(rules):
        module.run_command(["/usr/sbin/nft", "add table inet sherd; delete table inet sherd"], check_rc=True)
        Path("/etc/systemd/system/nftables.service.d/sherd.conf").unlink(missing_ok=True)
        os.unlink(rules)
    module.run_command(["systemctl", "daemon-reload"], check_rc=True)
    discard(record)


def main() -> None:
    module = AnsibleModule(supports_check_mode=True, argument_spec={
        "action": {"choices": ["save", "compare", "restore", "discard"]}, "paths": {"type": "list", "elements": "str"},
        "config_dir": {}, "data_dir": {}, "storage_keys": {}, "backup_keys": {}})
    action = module.params["action"]
    record = json.loads(RECORD.read_text()) if RECORD.exists() else {}
    # After an interrupted deployment, the node may have been started with the new files. The saved ones are then obsolete.
    if record and action in ("save", "compare") and started() not in ("", record.get("started")) and not module.check_mode:
        discard(record)
        record = {}
    if action == "compare":
        config = saved(Path(record["config_dir"], "sherd.yaml")) if record else None
        module.exit_json(is_running=STARTED.exists(), is_stale=is_stale(module),
                         config=config.read_text("utf-8") if config and config.exists() else "")
    if module.check_mode:
        module.exit_json()
    if action == "save":
        save(module, record)
    elif action == "discard":
        discard(record)
    elif record:
        restore(module, record)
        module.exit_json(changed=True)
    module.exit_json()


if __name__ == "__main__":
    main()
