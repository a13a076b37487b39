#!/usr/bin/python3
"""docs_links.py ROOT: checks what the Markdown files of the tree refer to.

A link must lead to a file, and its anchor to a heading. The name of a source file in backquotes must be the end of a path in the
tree; a name with capitals or a wildcard is a pattern and is not checked. Links to other sites are not followed.
The old addresses in scripts/docs_moved.txt must lead to pages and headings too, and so must the paths of pages that the sources, the
console and the configuration name in their comments and messages.
Each finding is one line, "path:line: what". The exit status is 1 when there is any.
"""
import os
import re
import sys
from collections.abc import Iterator
from functools import cache
from pathlib import Path

from docs_moved import MOVED, redirects

LINK = re.compile(r"\]\((?!\w+:)([^)#\s]*)(?:#([^)\s]*))?\)")
CODE = re.compile(r"`([^`]*)`")
SOURCE_NAME = re.compile(r"(?:\.\./)*([a-z0-9_][a-z0-9_/-]*\.(?:c|cc|h|py|sh|proto|cmake))")
PAGE_PATH = re.compile(rb"docs/[\w/-]+\.md(?:#[\w-]+)?")
TEXT = {".c", ".cc", ".cmake", ".h", ".html", ".js", ".md", ".proto", ".py", ".sh", ".txt", ".yaml"}
# These have copies from earlier releases, or paths that are made up.
NAMES_OTHER_PAGES = ("test/compat/", "test/tidy/check_tree.py", str(MOVED))


def tree_files(root: Path) -> list[Path]:
    """The files of the project, relative to root."""
    found = []
    for folder, folders, names in os.walk(root):
        folders[:] = sorted(set(folders) - {".git", ".cache", "build", "corpus", "node_modules"})
        found += [Path(folder, name).relative_to(root) for name in sorted(names)]
    return found


def prose(text: str) -> Iterator[tuple[int, str]]:
    """The numbered lines outside of fenced code blocks."""
    is_fenced = False
    for number, line in enumerate(text.splitlines(), 1):
        if line.lstrip().startswith("```"):
            is_fenced = not is_fenced
        elif not is_fenced:
            yield number, line


def heading(line: str) -> str | None:
    match = re.match(r"#+ (.*)", line)
    return re.sub(r"\[(.*?)\]\(.*?\)", r"\1", match[1]) if match else None


def slug(title: str, separator: str = "-") -> str:
    """The anchor of a heading, by the rule of the common Git hosts. The site uses the same rule."""
    return re.sub(r"[^\w -]", "", title.lower()).replace(" ", separator)


@cache
def anchors(page: Path) -> set[str]:
    return {slug(title) for _, line in prose(page.read_text()) if (title := heading(line))}


def exists(root: Path, address: str) -> bool:
    page, _, anchor = address.partition("#")
    return (root / page).is_file() and (not anchor or anchor in anchors(root / page))


def check(root: Path) -> Iterator[str]:
    for old, addresses in redirects(root).items():
        yield from (f"{MOVED}:1: {old} leads to {new}, which does not exist" for new in addresses.values() if not exists(root, new))
    files = tree_files(root)
    for path in (path for path in files if path.suffix in TEXT and not str(path).startswith(NAMES_OTHER_PAGES)):
        text = (root / path).read_bytes()
        for page_path in PAGE_PATH.finditer(text):
            if not exists(root, page_path[0].decode()):
                number = text.count(b"\n", 0, page_path.start()) + 1
                yield f"{path}:{number}: there is no page {page_path[0].decode()}"
    # A public header is also known by the name with which it is included.
    endings = {"/".join(path.parts[start:]) for path in files for start in range(len(path.parts))}
    for page in (path for path in files if path.suffix == ".md"):
        for number, line in prose((root / page).read_text()):
            for link in LINK.finditer(CODE.sub("", line)):
                target = root / page.parent / link[1] if link[1] else root / page
                if not target.exists():
                    yield f"{page}:{number}: there is no file {link[1]}"
                elif link[2] is not None and not (target.suffix == ".md" and link[2] in anchors(target)):
                    yield f"{page}:{number}: {link[1] or 'this page'} has no heading #{link[2]}"
            # The changelog speaks of earlier releases, whose files may be gone.
            for word in " ".join(CODE.findall(line)).split() if page.name != "CHANGELOG.md" else []:
                name = SOURCE_NAME.fullmatch(word)
                if name and name[1] not in endings:
                    yield f"{page}:{number}: there is no source file {word}"


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    findings = list(check(Path(sys.argv[1])))
    print(*findings, f"{len(findings)} findings", sep="\n")
    sys.exit(1 if findings else 0)
