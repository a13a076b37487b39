"""Runs `sherdd --check-config` on a configuration that is not installed, for Ansible's check mode.

The configuration and `files`, which has the content for each path, are written to a temporary directory. `releases` lists
where to look for the server: directories, tarballs or Debian packages. The first one that runs on this machine is used.
The result has `error` if the server rejects the configuration, and `unchecked` if it could not judge all of it.
"""
from __future__ import annotations

import json
import os
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule


def find_programs(module: AnsibleModule) -> str | None:
    for release in filter(os.path.exists, module.params["releases"]):
        folder = release
        if release.endswith(".deb"):
            folder = f"{module.tmpdir}/usr/bin"
            for package in release, release.replace("/sherd-server_", "/sherd-client_"):
                module.run_command(["env", "dpkg-deb", "--extract", package, module.tmpdir])
        elif os.path.isfile(release):
            folder = f"{module.tmpdir}/bin"
            module.run_command(["tar", "-xf", release, "-C", module.tmpdir, "--strip-components=1"])
        if module.run_command(["env", f"{folder}/sherdd", "--version"])[0] == 0:
            return str(folder)
    return None


def relocate(value: Any, paths: set[str], root: str) -> Any:
    if isinstance(value, dict):
        return {key: relocate(item, paths, root) for key, item in value.items()}
    if isinstance(value, list):
        return [relocate(item, paths, root) for item in value]
    return root + value if value in paths else value


def main() -> None:
    module = AnsibleModule(supports_check_mode=True, argument_spec={
        "releases": {"type": "list"}, "config": {"type": "dict"}, "files": {"type": "dict"}, "certs": {},
        "unreachable": {"type": "list"}})
    config, files, certs = module.params["config"], module.params["files"], module.params["certs"]
    programs, root = find_programs(module), f"{module.tmpdir}/root"
    if programs is None:
        module.exit_json(unchecked="no sherdd runs on the control machine. Set sherd_build_dir to a directory that has one")
    os.umask(0o077)
    for name, content in files.items():
        path = Path(root + name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(content if isinstance(content, str) else json.dumps(content), "utf-8")
    node = config["node"]
    if certs and f"{certs}/node.{node['id']}.crt" not in files:  # A real run would create the certificate.
        Path(root + certs, "ca.crt").unlink()
        for command in ["create-ca"], ["create-node", str(node["id"]), node["host"]]:
            module.run_command([f"{programs}/sherd", "cert", *command, "--dir", root + certs], check_rc=True)
    staged = Path(module.tmpdir, "sherd.yaml")
    staged.write_text(json.dumps(relocate(config, {*files, certs} - {""}, root), indent=1, ensure_ascii=False), "utf-8")
    code, _, errors = module.run_command([f"{programs}/sherdd", "--check-config", str(staged)])
    errors = errors.replace(root, "").replace(f"{module.tmpdir}/", "").strip()
    if code == 0:
        module.exit_json()
    for name in module.params["unreachable"]:
        if name in errors:
            module.exit_json(unchecked=f"only the host has {name}. List it in sherd_files")
    module.exit_json(error=errors)


if __name__ == "__main__":
    main()
