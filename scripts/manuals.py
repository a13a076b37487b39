#!/usr/bin/python3
"""manuals.py BIN OUT: man pages and bash completion, made from what the programs in BIN print for --help."""
import pathlib
import re
import subprocess
import sys


def says(*command):
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout


def page(name, summary, version, sections):
    lines = [f'.TH {name.upper()} 1 "" "{version.strip()}"', ".SH NAME", rf"{name} \- {summary}"]
    for title, text in sections:
        literal = text.replace("\\", r"\e").replace("-", r"\-")
        lines += [f'.SH "{title}"', ".nf", *(r"\&" + line for line in literal.splitlines()), ".fi"]
    return "\n".join(lines) + "\n"


def completion(manuals):
    cases = ""
    for command, text in manuals.items():
        verbs = "|".join(re.findall(rf"^(?:usage:)? +sherd {command} ([a-z][a-z|-]*)", text, re.M)).split("|")
        words = manuals if command == "help" else {*verbs, *re.findall(r"(?<![\w-])--[a-z][a-z-]+", text)}
        cases += f'    *,{command}) words="{" ".join(sorted(words))}" ;;\n'
    return f"""_sherd() {{
    local words
    case $COMP_CWORD,${{COMP_WORDS[1]}} in
    1,*) words="{" ".join(manuals)}" ;;
{cases}    esac
    mapfile -t COMPREPLY < <(compgen -W "$words" -- "${{COMP_WORDS[COMP_CWORD]}}")
}}
complete -o default -F _sherd sherd
"""


def main(binaries, out):
    sherd, sherdd = binaries / "sherd", binaries / "sherdd"
    overview = says(sherd, "--help")
    manuals = {command: says(sherd, "help", command) for command in re.findall(r"^  ([a-z]+) ", overview, re.M)}
    sections = [("SYNOPSIS", overview), *((f"SHERD {command.upper()}", text) for command, text in manuals.items())]
    out.mkdir(parents=True, exist_ok=True)
    (out / "sherd.1").write_text(page("sherd", "SQL shell and administration of a cluster", says(sherd, "--version"), sections))
    (out / "sherdd.1").write_text(
        page("sherdd", "the database server", says(sherdd, "--version"), [("SYNOPSIS", says(sherdd, "--help"))]))
    (out / "sherd.bash").write_text(completion(manuals))


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(*(pathlib.Path(p).resolve() for p in sys.argv[1:]))
