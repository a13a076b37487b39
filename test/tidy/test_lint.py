#!/usr/bin/python3
"""Plants a finding of each linter in a small tree without git history, and checks what scripts/lint.sh makes of it."""

import json
import os
import re
import shutil
import subprocess
import tempfile
import unittest

PROJECT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
EXEMPT_LIST = "test/tidy/lint-exempt.txt"
UNUSED_IMPORT = "import os\n"
BAD_HEADER = "#include <stdlib.h>\n\nstatic inline int number(const char *s)\n{\n    return atoi(s);\n}\n"
C23 = """#include <stdarg.h>

static const unsigned char data[] = {
#embed <data>
};

enum side : unsigned char { LEFT, RIGHT };
constexpr int TWO = 2;

[[nodiscard]] int pick(enum side side, const int *other);

int pick(enum side side, const int *other)
{
    int a[TWO] = {};
    return side == LEFT && other != nullptr ? data[0] : a[1];
}

int first(int count, ...)
{
    va_list rest;
    va_start(rest, count);
    int value = va_arg(rest, int);
    va_end(rest);
    return value;
}
"""
PLANTED = {
    ("base/layout.c", "clang-format"): "int  one(void) { return 1; }\n",
    ("base/convert.c", "clang-tidy"): BAD_HEADER,
    ("base/alone.h", "clang-tidy"): BAD_HEADER,
    ("base/null.c", "clang-tidy"): "int first(void)\n{\n    int *p = 0;\n    return *p;\n}\n",
    ("base/bounds.c", "cppcheck"): "int third(void)\n{\n    int a[2] = {0};\n    return a[2];\n}\n",
    ("test/unused.py", "flake8"): UNUSED_IMPORT,
    ("test/wide.py", "flake8"): f"x = '{'x' * 135}'\n",
    ("scripts/untyped.py", "mypy"): "def twice(x):\n    return 2 * x\n",
    ("scripts/unquoted", "shellcheck"): "#!/bin/sh\nls $1\n",
    ("server/console/web/typed.js", "tsc"): "/** @type {number} */\nexport const one = '1';\n",
    ("server/console/web/markup.js", "eslint"): "document.body.innerHTML = location.hash;\n",
    ("ansible/roles/sherd/tasks/unnamed.yaml", "ansible-lint"): "---\n- ansible.builtin.command: ls\n",
}


class Lint(unittest.TestCase):
    def setUp(self):
        self.root = tempfile.mkdtemp(prefix="sherd-lint-test-")
        self.addCleanup(shutil.rmtree, self.root)
        for path in (".clang-format", ".clang-tidy", "scripts/lint.sh", "test/tidy/lint.py", EXEMPT_LIST):
            os.makedirs(os.path.dirname(f"{self.root}/{path}"), exist_ok=True)
            shutil.copy(f"{PROJECT}/{path}", f"{self.root}/{path}")
        shutil.copytree(f"{PROJECT}/test/tidy/web", f"{self.root}/test/tidy/web")
        self.write("base/memory/arena.c", "int  exempt;\n")
        self.write("build/compile_commands.json", json.dumps(
            [{"directory": self.root, "file": f"{self.root}/base/memory/arena.c",
              "command": f"cc -DX -I{self.root}/base/include -c arena.c"}]))

    def write(self, path, text, mode="w"):
        os.makedirs(os.path.dirname(f"{self.root}/{path}"), exist_ok=True)
        with open(f"{self.root}/{path}", mode) as file:
            file.write(text)

    def lint(self, status, *files):
        done = subprocess.run(["scripts/lint.sh", *files], cwd=self.root,
                              env=dict(os.environ, SHERD_LINT_BUILD="build", XDG_CACHE_HOME=f"{self.root}/.cache"),
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def test_a_changed_header_ends_a_remembered_result(self):
        self.write("base/first.c", '#include "start.h"\n\nint first(int *a)\n{\n    int *p = START(a);\n    return *p;\n}\n')
        self.write("base/start.h", "#define START(a) (a)\n")
        self.lint(0, "base/first.c")
        self.assertEqual(len(os.listdir(f"{self.root}/.cache/sherd-lint")), 1)
        self.write("base/start.h", "#define START(a) 0\n")
        self.assertIn("base/first.c:6: cppcheck", self.lint(1, "base/first.c"))

    def test_c23_is_analysed(self):
        self.write("build/compile_commands.json", json.dumps(
            [{"file": f"{self.root}/base/new.c",
              "command": f"cc -std=gnu23 --embed-dir={self.root}/build -fzero-init-padding-bits=all -Wbidi-chars=any -c new.c"}]))
        self.write("build/data", "ab")
        self.write("base/new.c", C23)
        self.lint(0, "base/new.c")
        self.write("base/new.c", C23.replace("a[1]", "a[2]").replace("    va_end(rest);\n", ""))
        output = self.lint(1, "base/new.c")
        self.assertRegex(output, r"base/new.c:\d+: clang-tidy: .*VAList")
        self.assertRegex(output, r"base/new.c:\d+: cppcheck: .*arrayIndexOutOfBounds")

    def test_each_linter_finds_what_was_planted(self):
        for (path, _), text in PLANTED.items():
            self.write(path, text)
        output = self.lint(1)
        for path, linter in PLANTED:
            self.assertRegex(output, rf"(?m)^{re.escape(path)}:\d+: {linter}: ")
        self.assertNotIn("arena.c", output)

    def test_the_deep_analysis_takes_what_has_changed_recently(self):
        null = PLANTED["base/null.c", "clang-tidy"]
        self.write("base/old.c", null)
        self.write("base/old.h", BAD_HEADER)
        self.write("base/user.c", '#include "old.h"\n')
        with open(f"{self.root}/build/compile_commands.json", "w") as file:
            json.dump([{"file": f"{self.root}/base/user.c", "command": "cc -c user.c"}], file)
        commit = "git add . && git -c user.name=test -c user.email= commit --allow-empty -qm x"
        subprocess.run(f"git init -q && for i in $(seq 20); do {commit}; done && cp base/old.c base/recent.c && {commit}", shell=True,
                       cwd=self.root, check=True)
        self.write("base/new.c", null)
        output = self.lint(1)
        self.assertIn("base/new.c:4: clang-tidy", output)
        self.assertIn("base/recent.c:4: clang-tidy", output)
        self.assertIn("base/old.h:5: clang-tidy", output)
        self.assertNotIn("base/old.c", output)
        self.assertIn("base/old.c:4: clang-tidy", self.lint(1, "--deep"))

    def test_findings_in_an_exempt_header_do_not_count(self):
        self.write("base/include/base/arena.h", BAD_HEADER)
        self.write("base/clean.c", '#include "base/arena.h"\n\nint one(void)\n{\n    return number("1");\n}\n')
        self.write("test/untyped.py", "def twice(x):\n    return 2 * x\n")
        self.assertIn("0 findings in 2 files", self.lint(0, "base/clean.c", "base/memory/arena.c", "test/untyped.py"))

    def test_a_moved_file_stays_exempt(self):
        self.write("test/moved.py", UNUSED_IMPORT)
        self.assertIn("--follow-moves", self.lint(1, "test/moved.py"))
        with open(f"{self.root}/{EXEMPT_LIST}") as file:
            moved = re.sub(r"(?m)^scripts/manuals.py.*$", "scripts/manuals.py test/moved.py", file.read())
        self.write(EXEMPT_LIST, moved)
        self.lint(0, "test/moved.py")

    def test_a_new_file_cannot_be_made_exempt(self):
        self.write("test/new.py", UNUSED_IMPORT)
        self.write(EXEMPT_LIST, "test/new.py\n", "a")
        self.assertIn("cannot be made exempt", self.lint(2))


if __name__ == "__main__":
    unittest.main()
