#!/usr/bin/python3
"""Runs the linters on the files that are newer than release 0.4.1. People start it through scripts/lint.sh.

Each finding is one line, "path:line: linter: what". The exit status is 1 when there is any, and 2 when a linter
could not run. A finding that lies in an exempt file does not count, even if a new file includes that file.

The deep analysis of C (clang's path-sensitive analyzer, and cppcheck) takes five times as long as the other checks. It runs on the
files that are named, or else on those that have changed most recently. With --deep it runs on all.

lint-exempt.txt has one line for each file of release 0.4.1 that a linter could read: its path in that release and,
if it has changed since, its path today ("-" for a deleted file). The first column is pinned by a checksum, so the list
can follow moves and deletions, but cannot take a new file.
"""

import argparse
import concurrent.futures
import functools
import hashlib
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile

BASELINE = "e0bc008"
BASELINE_SHA256 = "c8d94b173fd3596d0aab29517032c0c47f46ed82d0ec8ff3dee6616b392668f7"
EXEMPT_LIST = "test/tidy/lint-exempt.txt"
DELETED = "-"
CONSOLE = "server/console/web"
NPM_TOOLS = "test/tidy/web"
LLVM_SUFFIX = "-22"
CLANG_FORMAT, CLANG_TIDY = "clang-format" + LLVM_SUFFIX, "clang-tidy" + LLVM_SUFFIX
CLEAN_RESULTS = os.path.join(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"), "sherd-lint")
# The static analyzer gives up on a function after this many steps. Its default, 225,000, costs five times as much.
ANALYZER_STEPS = 30000
# The analyzer does not know what C23's va_start() expands to, and would take every va_list for uninitialized.
OLD_VA_START = "-D__builtin_c23_va_start=__builtin_va_start"
# Each check of clang-tidy visits every declaration of the generated headers. These look for constructs that C does not have.
CXX_CHECKS = ["misc-unused-using-decls", "bugprone-dangling-handle", "bugprone-sizeof-container"]
RECENT_COMMITS, RECENT_FILES = 20, 30
FINDING = re.compile(r"^(?P<path>[^\s:][^:]*):(?P<line>\d+):(?:\d+:)? (?P<what>.*)$")


class CannotLint(Exception):
    pass


def language(root, path):
    """Which linters read the file: "c" (C++ too), "python", "shell", "ansible", "javascript", or None."""
    suffix = os.path.splitext(path)[1]
    if suffix in (".js", ".ts"):
        return "javascript" if path.startswith(CONSOLE + "/") else None
    if suffix in (".yaml", ".yml"):
        return "ansible" if path.startswith("ansible/") else None
    if suffix:
        return {".c": "c", ".h": "c", ".cc": "c", ".hh": "c", ".py": "python", ".sh": "shell", ".bash": "shell"}.get(suffix)
    with open(os.path.join(root, path), "rb") as file:
        interpreter = re.match(rb"#!.*\b(sh|bash|python3)\b", file.readline(200))
    if interpreter is None:
        return None
    return "python" if interpreter[1] == b"python3" else "shell"


def project_files(root):
    for folder, folders, names in os.walk(root):
        skipped = {".git", ".cache", "__pycache__", "node_modules", "corpus"} | ({"build"} if folder == root else set())
        folders[:] = sorted(set(folders) - skipped)
        for name in sorted(names):
            if os.path.isfile(os.path.join(folder, name)):
                yield os.path.relpath(os.path.join(folder, name), root)


def read_exempt(root):
    """Maps each path of the baseline to its path today."""
    with open(os.path.join(root, EXEMPT_LIST), encoding="utf-8") as file:
        rows = [line.split() for line in file if line.strip() and not line.startswith("#")]
    if hashlib.sha256("\n".join(row[0] for row in rows).encode()).hexdigest() != BASELINE_SHA256:
        raise CannotLint(f"{EXEMPT_LIST}: the first column must stay the files of release 0.4.1; a new file cannot be made exempt")
    return {row[0]: row[-1] for row in rows}


def follow_moves(root):
    """Rewrites the second column of the exempt list from the history, commit by commit, and from what is staged."""
    origin = {path: path for path in read_exempt(root)}
    baseline = list(origin)
    for command in (["log", "--reverse", "--format=", f"{BASELINE}..HEAD"], ["diff", "--cached"]):
        done = subprocess.run(["git", "-C", root, *command, "-M", "-l0", "--name-status", "--diff-filter=RD"],
                              capture_output=True, text=True)
        if done.returncode != 0:
            raise CannotLint(f"git does not have the history since {BASELINE}; edit the second column of {EXEMPT_LIST} by hand")
        for _, old, *new in (line.split("\t") for line in done.stdout.splitlines() if line):
            first = origin.pop(old, None)
            if first and new:
                origin[new[0]] = first
    today = {first: path for path, first in origin.items()}
    with open(os.path.join(root, EXEMPT_LIST), "w", encoding="utf-8") as file:
        file.write("# The files of release 0.4.1, and where they are today. Written by scripts/lint.sh --follow-moves.\n")
        for first in baseline:
            file.write(first + "\n" if today.get(first) == first else f"{first} {today.get(first, DELETED)}\n")


def recently_changed(root, candidates):
    """The candidates with uncommitted changes, and those of the latest commits up to RECENT_FILES. None if git has no history."""
    def git(*arguments):
        return subprocess.run(["git", "-C", root, *arguments], capture_output=True, text=True).stdout.splitlines()

    history = git("log", f"-{RECENT_COMMITS}", "--format=", "--name-only")
    committed = [path for path in dict.fromkeys(history) if path in candidates][:RECENT_FILES]
    return {*committed, *git("diff", "--name-only", "HEAD"), *git("ls-files", "--others", "--exclude-standard")} if history else None


class Linters:
    """One method for each linter. Each takes paths below the root and returns findings as (path, line, text)."""

    def __init__(self, root, build, scratch, is_new, is_deep):
        self.root, self.build, self.scratch, self.is_new, self.is_deep = root, build, scratch, is_new, is_deep

    def run(self, command, finding_statuses=(1,), cwd=None, env=None):
        """A linter that fails without naming a finding has not done its work, which must not pass for a clean result."""
        cwd = cwd or self.root
        try:
            done = subprocess.run(command, cwd=cwd, env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace")
        except FileNotFoundError:
            raise CannotLint(f"{command[0]} is not installed: run scripts/install-packages.sh --lint") from None
        output = done.stdout + done.stderr
        found = [(os.path.relpath(os.path.realpath(os.path.join(cwd, m["path"])), self.root), int(m["line"]),
                  f"{os.path.basename(command[0]).removesuffix(LLVM_SUFFIX)}: {m['what']}")
                 for m in map(FINDING.match, output.splitlines()) if m]
        if done.returncode != 0 and not (done.returncode in finding_statuses and found):
            raise CannotLint(f"{shlex.join(command)} ended with {done.returncode}:\n{output}")
        return found

    @functools.cached_property
    def compiled(self):
        """The project's part of the compile database, by path."""
        try:
            with open(os.path.join(self.build, "compile_commands.json"), encoding="utf-8") as file:
                entries = {os.path.relpath(os.path.realpath(entry["file"]), self.root): entry for entry in json.load(file)}
        except FileNotFoundError:
            raise CannotLint(f"{self.build} has no compile_commands.json: configure and build it first") from None
        return {path: entry for path, entry in entries.items()
                if not path.startswith(("build/", "../")) and os.path.exists(os.path.join(self.root, path))}

    @functools.cache
    def included_names(self, source):
        with open(os.path.join(self.root, source), encoding="utf-8", errors="replace") as file:
            return {os.path.basename(name) for name in re.findall(r'^#include "(.*)"', file.read(), re.M)}

    def includes(self, source):
        """The headers that a source includes directly."""
        folders = [os.path.dirname(source), *(flag[2:] for flag in self.compiler_flags(source)[1] if flag.startswith("-I"))]
        with open(os.path.join(self.root, source), encoding="utf-8", errors="replace") as file:
            for name in re.findall(r'^#include "(.*)"', file.read(), re.M):
                found = [path for folder in folders if os.path.exists(path := os.path.join(self.root, folder, name))]
                yield from (os.path.relpath(path, self.root) for path in found[:1])

    def compiler_flags(self, path):
        """The language and the preprocessor flags, but no warnings or code options, of which clang lacks some.
        A header takes those of the nearest source that includes it."""
        def nearness(source):
            shared_folders = len(os.path.commonpath([source, path]))
            includes_it = os.path.basename(path) in self.included_names(source)
            includes_the_same = not includes_it and not self.included_names(path).isdisjoint(self.included_names(source))
            return includes_it, includes_the_same, shared_folders, source.endswith(".c")

        source = path if path in self.compiled else max(self.compiled, key=nearness)
        words = shlex.split(self.compiled[source]["command"])
        flags = []
        for word, following in zip(words, words[1:] + [""]):
            if word in ("-isystem", "-include"):
                flags += [word, following]
            elif word.startswith(("-I", "-D", "-U", "-std=", "--embed-dir=", "-fno-access-control")):
                flags.append(word)
        return "c" if source.endswith(".c") else "c++", flags

    @functools.cache
    def checksum(self, path):
        with open(path, "rb") as file:
            return hashlib.sha256(file.read()).hexdigest()

    def c_analysis(self, path):
        """A clean result is remembered by the contents of everything that decides it, so an unchanged file is not analysed again."""
        dialect, flags = self.compiler_flags(path)
        listing = subprocess.run(["cc", "-M", "-x", dialect, *flags, path], cwd=self.root, capture_output=True, text=True)
        inputs = [os.path.join(self.root, name) for name in shlex.split(listing.stdout.replace("\\\n", " "))[1:]]
        inputs += [__file__, os.path.join(self.root, ".clang-tidy"), *filter(None, map(shutil.which, (CLANG_TIDY, "cppcheck")))]
        options = [flag.replace(self.build, "").replace(self.root, "") for flag in flags if flag.startswith("-") and flag[1] != "I"]
        options.append(self.is_deep(path))
        mark = os.path.join(CLEAN_RESULTS, hashlib.sha256(repr((path, options, [*map(self.checksum, inputs)])).encode()).hexdigest())
        if listing.returncode == 0 and os.path.exists(mark):
            return []
        found = self.clang_tidy(path) + (self.cppcheck(path) if self.is_deep(path) else [])
        if listing.returncode == 0 and not any(self.is_new(where) for where, _, _ in found):
            os.makedirs(CLEAN_RESULTS, exist_ok=True)
            open(mark, "w").close()
        return found

    def clang_format(self, paths):
        first_of_file = {}
        for path, line, _ in self.run([CLANG_FORMAT, "--dry-run", "-Werror", *paths]):
            first_of_file.setdefault(path, (path, line, f"clang-format: the layout differs; run {CLANG_FORMAT} -i {path}"))
        return list(first_of_file.values())

    def clang_tidy(self, path):
        dialect, flags = self.compiler_flags(path)
        skipped = (CXX_CHECKS if dialect == "c" else []) + ([] if self.is_deep(path) else ["clang-analyzer-*"])
        found = self.run([CLANG_TIDY, "--quiet", "--checks=" + ",".join(f"-{name}" for name in skipped), path,
                          "--", "-x", dialect, *flags, OLD_VA_START, "-w",
                          "-Xclang", "-analyzer-config", "-Xclang", f"max-nodes={ANALYZER_STEPS}"])
        # A file that does not compile was not analysed, wherever the error lies.
        return [(path, 1, f"{what} (at {where}:{line})") if "clang-diagnostic-error" in what and where != path else (where, line, what)
                for where, line, what in found if not what.startswith("clang-tidy: note:")]

    def cppcheck(self, path):
        dialect, flags = self.compiler_flags(path)
        # Generated and third-party headers are left out: they are most of the text, and cppcheck does without them.
        ours = [flag for flag in flags if flag.startswith("-D") or
                (flag.startswith("-I" + self.root) and not flag.startswith("-I" + self.build))]
        if dialect == "c":
            ours += ["-Dconstexpr=const", "-Dnullptr=NULL"]  # It knows them only in C++.
        # returnDanglingLifetime takes the status that TRY() returns for the local variable whose address was an argument.
        found = self.run(["cppcheck", "--quiet", f"--language={dialect}", "--enable=warning,portability", "--inline-suppr",
                          "--suppress=returnDanglingLifetime", "--template={file}:{line}: {message} [{id}]", *ours, path])
        gave_up = re.compile(r"\[(syntaxError|unknownMacro|preprocessorErrorDirective|internalAstError|cppcheckError)\]")
        return [(path, 1, f"{what} (at {where}:{line})") if gave_up.search(what) and where != path else (where, line, what)
                for where, line, what in found]

    def flake8(self, paths):
        return self.run(["/usr/bin/flake8", "--isolated", "--jobs=1", "--max-line-length=140", *paths])

    def mypy(self, path):
        found = self.run(["/usr/bin/mypy", "--strict", "--follow-imports=silent", "--ignore-missing-imports", "--allow-untyped-calls",
                          "--cache-dir", os.path.join(self.scratch, "mypy"), path], finding_statuses=(1, 2))
        return [finding for finding in found if not finding[2].startswith("mypy: note:")]

    def shellcheck(self, paths):
        return self.run(["shellcheck", "--format=gcc", "--external-sources", "--source-path=SCRIPTDIR", *paths])

    def ansible_lint(self, paths):
        env = dict(os.environ, XDG_CACHE_HOME=self.scratch, ANSIBLE_HOME=os.path.join(self.scratch, "ansible"), LC_ALL="C.UTF-8")
        return self.run(["ansible-lint", "--offline", "--nocolor", "--strict", "-q", "--format=pep8", "--project-dir=.",
                         *(os.path.relpath(path, "ansible") for path in paths)],
                        finding_statuses=(2,), cwd=os.path.join(self.root, "ansible"), env=env)

    def npm_tools(self):
        """The folder in which the pinned tsc and ESLint are installed. It is filled again when the lock file changes."""
        source, folder = os.path.join(self.root, NPM_TOOLS), os.path.join(self.build, "lint-npm")
        with open(os.path.join(source, "package-lock.json"), "rb") as file:
            stamp = os.path.join(folder, "node_modules", hashlib.sha256(file.read()).hexdigest())
        shutil.copytree(source, folder, dirs_exist_ok=True)
        if not os.path.exists(stamp):
            self.run(["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--no-update-notifier", "--prefer-offline"], cwd=folder)
            open(stamp, "w").close()
        return folder

    def javascript(self, _):
        """The modules are checked together, since their types depend on each other."""
        tools = self.npm_tools()
        project = os.path.join(self.scratch, "tsconfig.json")
        with open(project, "w", encoding="utf-8") as file:
            json.dump({"include": [os.path.join(self.root, CONSOLE)], "compilerOptions": {
                "allowJs": True, "checkJs": True, "noEmit": True, "strict": True, "target": "es2022", "module": "es2022",
                "moduleResolution": "bundler", "types": [],
                "paths": {"chart.js": [f"{tools}/node_modules/chart.js/types/index.esm.d.ts"]}}}, file)
        types = subprocess.run([f"{tools}/node_modules/.bin/tsc", "--pretty", "false", "-p", project], cwd=self.root,
                               capture_output=True, text=True)
        found = [(path, int(line), f"tsc: {what}") for path, line, what in re.findall(r"(?m)^(\S+)\((\d+),\d+\): (.*)$", types.stdout)]
        if types.returncode != 0 and not any(path.startswith(CONSOLE) for path, _, _ in found):
            raise CannotLint(f"tsc ended with {types.returncode}:\n{types.stdout}{types.stderr}")
        style = subprocess.run([f"{tools}/node_modules/.bin/eslint", "-c", f"{tools}/eslint.config.mjs", "-f", "json", CONSOLE],
                               cwd=self.root, capture_output=True, text=True)
        if style.returncode not in (0, 1):
            raise CannotLint(f"eslint ended with {style.returncode}:\n{style.stderr}")
        return found + [(os.path.relpath(file["filePath"], self.root), m["line"], f"eslint: {m['message']} [{m['ruleId']}]")
                        for file in json.loads(style.stdout) for m in file["messages"]]

    def jobs(self, paths):
        """Pairs of a linter and its argument, the slow ones first."""
        def written_in(name):
            return [path for path in paths if language(self.root, path) == name]

        c, python = written_in("c"), written_in("python")
        # The checks of a source cover the headers that it includes. Only the deep analysis needs to take those by themselves.
        included = {name for path in c if path in self.compiled for name in self.includes(path)}
        analysed = [path for path in c if self.is_deep(path) or path not in included]
        batches = [(self.ansible_lint, written_in("ansible")), (self.clang_format, c), (self.flake8, python),
                   (self.shellcheck, written_in("shell")), (self.javascript, written_in("javascript"))]
        return ([(linter, batch) for linter, batch in batches if batch] +
                [(self.mypy, path) for path in python if not path.startswith("test/")] +
                [(self.c_analysis, path) for path in analysed])


def lint(root, build, chosen, is_all_deep):
    exempt = set(read_exempt(root).values())
    new = {path for path in project_files(root) if path not in exempt and language(root, path)}
    for name in chosen:
        if not os.path.isfile(name):
            raise CannotLint(f"{name}: no such file")
    paths = sorted(new & {os.path.relpath(os.path.realpath(name), root) for name in chosen} if chosen else new)
    changed = None if chosen or is_all_deep else recently_changed(root, {path for path in new if language(root, path) == "c"})
    deep = new if changed is None else changed
    workers = int(os.environ.get("SHERD_LINT_JOBS", "1"))
    with tempfile.TemporaryDirectory(prefix="sherd-lint-") as scratch, concurrent.futures.ThreadPoolExecutor(workers) as pool:
        results = pool.map(lambda job: job[0](job[1]), Linters(root, build, scratch, new.__contains__, deep.__contains__).jobs(paths))
        findings = sorted({finding for result in results for finding in result if finding[0] in new})
    for path, line, what in findings:
        print(f"{path}:{line}: {what}")
    print(f"{len(findings)} findings in {len(paths)} files that are newer than release 0.4.1")
    missing = sorted(path for path in exempt - {DELETED} if not os.path.exists(os.path.join(root, path)))
    if findings and missing:
        print(f"{missing[0]} is exempt but not there. If files were moved, run scripts/lint.sh --follow-moves.")
    return 1 if findings else 0


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--root", required=True, help="the top folder of the project")
    parser.add_argument("--build", default="", help="a build folder with compile_commands.json and the generated headers")
    parser.add_argument("--follow-moves", action="store_true", help="update the exempt list from git, and lint nothing")
    parser.add_argument("--deep", action="store_true", help="run the deep analysis on all files")
    parser.add_argument("files", nargs="*")
    args = parser.parse_args()
    try:
        if args.follow_moves:
            return follow_moves(os.path.realpath(args.root))
        return lint(os.path.realpath(args.root), os.path.realpath(args.build), args.files, args.deep)
    except CannotLint as error:
        print(f"lint: {error}", file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
