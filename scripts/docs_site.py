#!/usr/bin/python3
"""docs_site.py BIN OUT: builds the manual with MkDocs into OUT/site. People start it through scripts/docs.sh.

The site has every Markdown file of the tree, the generated reference, and the files that they link to. Its navigation is made from
the tables of docs/README.md and docs/reference/sql/README.md. It loads nothing from other hosts. A broken link, or a page of docs/ that
is in neither table, fails the build. The addresses of earlier releases, which docs_moved.txt lists, redirect to the present ones.
"""
import io
import logging
import os
import re
import shutil
import sys
from pathlib import Path
from typing import Any

from mkdocs.commands.build import build
from mkdocs.config import load_config
from mkdocs.utils import get_theme_dir

import docs_reference
from docs_links import CODE, LINK, check, heading, slug, tree_files
from docs_moved import write_redirects
from docs_reference import ROOT

SQL_INDEX = Path("docs/reference/sql/README.md")
STYLE = """.wy-nav-content { max-width: 64em; }
.rst-content table { border-collapse: collapse; margin-bottom: 24px; display: block; overflow-x: auto; }
.rst-content th, .rst-content td { border: 1px solid #e1e4e5; padding: 6px 12px; font-size: 90%; line-height: 1.5; vertical-align: top; }
.rst-content th { background: #f3f6f6; text-align: left; }
"""
# Debian's package of the theme refers to scripts that it does not ship. This template loads those that it does.
TEMPLATE = """{% extends "base.html" %}
{% block libs %}<script src="{{ 'js/JQUERY' | url }}" defer></script>{% endblock %}
{% block scripts %}
<script>var base_url = '{{ base_url }}'; window.onload = () => SphinxRtdTheme.Navigation.enable(true);</script>
<script src="{{ 'js/theme.js' | url }}" defer></script>
<script src="{{ 'search/main.js' | url }}" defer></script>
{% endblock %}
"""


def in_mkdocs_dialect(text: str) -> str:
    """MkDocs wants an empty line between a paragraph and a list item, and the blocks of an item indented by four. It has no fences
    there, and no escaped bars in the code of a table."""
    lines, fence, is_in_list = [], None, False
    for line in text.splitlines():
        indent = len(line) - len(line.lstrip())
        if line.lstrip().startswith("```"):
            fence = indent if fence is None else None
            line = "" if indent else line
        elif fence is not None:
            line = " " * 8 + line[fence:] if fence else line
        else:
            is_item = re.match(r"- |\d+\. ", line) is not None
            if is_item and not is_in_list:
                lines.append("")
            is_in_list = is_item or (is_in_list and line != "")
            line = " " * (4 - indent) + line if indent in (2, 3) else line
            line = CODE.sub(lambda span: span[0].replace(r"\|", "|"), line) if line.startswith("|") else line
        lines.append(line)
    return "\n".join(lines) + "\n"


def stage(page: Path, text: str, source: Path) -> None:
    """Writes a page into MkDocs' folder. A source file that it links to becomes a page, so that a browser shows it."""
    def relink(link: re.Match[str]) -> str:
        target = Path(os.path.normpath(page.parent / link[1]))
        if not link[1] or target.suffix == ".md" or not (ROOT / target).exists():
            return link[0]
        (source / target).parent.mkdir(parents=True, exist_ok=True)
        if target.suffix == ".png":
            shutil.copyfile(ROOT / target, source / target)
            return link[0]
        (source / f"{target}.md").write_text(f"# {target}\n\n````\n{(ROOT / target).read_text()}````\n")
        return f"]({link[1]}.md)"

    (source / page).parent.mkdir(parents=True, exist_ok=True)
    (source / page).write_text(in_mkdocs_dialect(LINK.sub(relink, text)))


def navigation(index: Path) -> list[dict[str, Any]]:
    """The pages in the first column of the tables of an index, under its headings or its bold rows."""
    groups: dict[str, list[dict[str, Any]]] = {}
    group = ""
    for line in (ROOT / index).read_text().splitlines():
        bold = re.match(r"\| \*\*(.*)\*\*", line)
        group = (bold[1] if bold else heading(line)) or group
        if row := re.match(r"\| \[(.*?)\]\(([^)#]*\.md)\)", line):
            groups.setdefault(group, []).append({row[1]: os.path.normpath(index.parent / row[2])})
    return [{title: pages} for title, pages in groups.items()]


def main(binaries: Path, out: Path) -> None:
    if findings := list(check(ROOT)):
        sys.exit("\n".join(findings))
    source = out / "source"
    shutil.rmtree(source, ignore_errors=True)
    pages = [path for path in tree_files(ROOT) if path.suffix == ".md"]
    for page in pages:
        stage(page, (ROOT / page).read_text(), source)
    reference = [path.relative_to(source) for path in docs_reference.write(binaries, source / "docs/reference")]
    for page in reference:
        stage(page, (source / page).read_text(), source)
    (source / "manual.css").write_text(STYLE)
    jquery = next(Path(get_theme_dir("readthedocs"), "js").glob("jquery*"))
    (out / "theme").mkdir(exist_ok=True)
    (out / "theme/main.html").write_text(TEMPLATE.replace("JQUERY", jquery.name))

    *parts, internals = navigation(Path("docs/README.md"))
    sql = [{f"SQL: {title.lower()}": listed} for group in navigation(SQL_INDEX) for title, listed in group.items()]
    nav = [{"sherd": "README.md"}, {"Contents": "docs/README.md"}, *parts, *sql, {"Generated reference": [str(page) for page in reference]},
           internals, {"Decisions": [str(page) for page in pages if page.parent == Path("docs/internals/decisions")]}]
    if unlisted := [str(page) for page in pages if page.parts[0] == "docs" and f"'{page}'" not in str(nav)]:
        sys.exit(f"neither docs/README.md nor {SQL_INDEX} lists {', '.join(unlisted)}")

    logging.basicConfig(level=logging.WARNING)
    build(load_config(io.BytesIO(b"site_name: sherd"), docs_dir=str(source), site_dir=str(out / "site"), nav=nav,
                      use_directory_urls=False, extra_css=["manual.css"], markdown_extensions=[{"toc": {"slugify": slug}}],
                      theme={"name": "readthedocs", "custom_dir": str(out / "theme"), "highlightjs": False, "navigation_depth": 2}))
    write_redirects(ROOT, out / "site")


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(Path(sys.argv[1]), Path(sys.argv[2]).resolve())
