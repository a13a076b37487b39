"""The role's filters."""
import ipaddress
import re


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


def sherd_named_files(settings: object) -> list[str]:
    """Returns the values of all keys that end in _file."""
    if isinstance(settings, list):
        return [path for item in settings for path in sherd_named_files(item)]
    if isinstance(settings, dict):
        own = [value for key, value in settings.items() if str(key).endswith("_file") and value]
        return own + sherd_named_files(list(settings.values()))
    return []


def sherd_environment_file(variables: dict[str, object]) -> str:
    """Returns the text of an EnvironmentFile of systemd."""
    return "".join('{}="{}"\n'.format(name, re.sub(r'["\\`$]', r"\\\g<0>", str(value))) for name, value in variables.items())


def sherd_literal(text: object) -> str:
    return "'" + str(text).replace("'", "''") + "'"


def sherd_identifier(text: object) -> str:
    return '"' + str(text).replace('"', '""') + '"'


def sherd_sql_options(options: dict[str, object]) -> str:
    """YAML reads an unquoted off as false."""
    return ", ".join(f"{sherd_identifier(name)} = {sherd_literal('off' if value is False else value)}" for name, value in options.items())


class FilterModule:
    def filters(self):
        return {f.__name__: f for f in (sherd_hosts, sherd_of_family, sherd_addresses, sherd_with_port, sherd_named_files,
                                        sherd_environment_file, sherd_literal, sherd_identifier, sherd_sql_options)}
