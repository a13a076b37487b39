#!/usr/bin/python3
"""manuals.py BIN OUT: man pages and completion for bash and zsh, made from what the programs in BIN print for --help."""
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


def options(text):
    """The long options that a help text shows in its synopsis or explains."""
    shown = "\n".join(re.findall(r"(?m)^(?:usage:)? +(?:sherdd? .*|-\S+(?: \S+)*)", text))
    return sorted({"--help", *re.findall(r"(?<![\w-])--[a-z][a-z-]+", shown)})


def cases_of_sherd(manuals):
    """Pairs of a shell pattern for "POSITION,FIRST WORD,SECOND WORD" and the words that can stand at that position."""
    cases = [("1,*", list(manuals)), ("2,help,*", list(manuals))]
    for command, text in manuals.items():
        usages = re.findall(rf"(?m)^(?:usage:)? +sherd {command} ([a-z][a-z-]*)(?: (\w+(?:\|\w+)+))?", text)
        if usages:
            cases.append((f"2,{command},*", sorted({verb for verb, _ in usages})))
        cases += [(f"3,{command},{verb}", values.split("|")) for verb, values in usages if values]
        cases.append((f"*,{command},*", options(text)))
    return cases


def choice(cases):
    return "".join(f'    {pattern}) offers="{" ".join(words)}" ;;\n' for pattern, words in cases)


def bash_completion(program, cases):
    return f"""_{program}() {{
    local offers
    case $COMP_CWORD,${{COMP_WORDS[1]}},${{COMP_WORDS[2]-}} in
{choice(cases)}    esac
    mapfile -t COMPREPLY < <(compgen -W "$offers" -- "${{COMP_WORDS[COMP_CWORD]}}")
}}
complete -o default -F _{program} {program}
"""


def zsh_completion(program, cases):
    return f"""#compdef {program}
local offers
case $((CURRENT - 1)),$words[2],$words[3] in
{choice(cases)}esac
compadd -- $=offers || _files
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
    for program, cases in (("sherd", cases_of_sherd(manuals)), ("sherdd", [("*", options(says(sherdd, "--help")))])):
        (out / f"{program}.bash").write_text(bash_completion(program, cases))
        (out / f"_{program}").write_text(zsh_completion(program, cases))


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(*(pathlib.Path(p).resolve() for p in sys.argv[1:]))
