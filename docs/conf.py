"""Sphinx configuration of the manual, with MyST for Markdown and the Furo theme.

    make docs        builds build/docs/; warnings are errors
    make pictures    regenerates the screenshots

The pages stay plain Markdown, so that GitHub and GitLab display them too. The lists of
index.md are the only table of contents, and this file turns them into the sidebar. The site is
self-contained: it loads no external font, script or image.
"""

import re
from pathlib import Path

from docutils import nodes
from sphinx.application import Sphinx

from planc.highlight import PlanLexer
from planc.manual.pages import all_pages

project = "planc"
html_title = "planc"
copyright = "the authors of planc"

extensions = ["myst_parser", "sphinx_copybutton"]
exclude_patterns = ["_*"]
nitpicky = True
suppress_warnings = ["myst.xref_ambiguous"]

# Every heading is an anchor, and a link to one that does not exist is an error.
myst_heading_anchors = 4
myst_links_external_new_tab = True

html_theme = "furo"
html_static_path = ["_static"]
html_css_files = ["planc.css"]
html_copy_source = False
html_show_sphinx = False
html_theme_options = {
    "light_css_variables": {
        "color-brand-primary": "#0f4c81",
        "color-brand-content": "#0f5f9e",
    },
    "dark_css_variables": {
        "color-brand-primary": "#9ccbf2",
        "color-brand-content": "#7cc0f5",
    },
}
pygments_style = "tango"
pygments_dark_style = "github-dark"
highlight_language = "text"

# The prompt is no part of a command.
copybutton_prompt_text = "$ "
copybutton_only_copy_prompt_lines = True

CONTRIBUTORS = ("internals/README",)
"""Overview pages that stand for their whole folder, which has no reading order."""

_FOLDER = Path(__file__).parent
_TITLED = re.compile(r'^```(\w+) title="([^"]+)"$', re.MULTILINE)
# Links to files of the repository that are not pages. They have no target on the site.
_TOP_LEVEL = "compiler|generated|grammar|plans|runtime|tests|CONTRIBUTING"
_OUTSIDE = re.compile(rf"\[([^\]]+)\]\((?:\.\./)+(?:{_TOP_LEVEL})[^)]*\)")
_FIRST_PLAN_AND_PICTURE = re.compile(r"(^```plan.*?^```).*?(^!\[[^\n]*)", re.MULTILINE | re.DOTALL)
_PAGE = re.compile(r"\]\(([\w/-]+)\.md\)")


def _as_site(app: Sphinx, name: str, source: list[str]) -> None:
    """Convert plain Markdown constructs into their Sphinx equivalents."""
    text = _with_top_level_text(name, source[0])
    text = _TITLED.sub(r"```{code-block} \1\n:caption: \2\n", text)
    text = _OUTSIDE.sub(r"\1", text)
    if name == "index":
        text += "".join(_tree(caption, pages) for caption, pages in contents(text).items())
    elif name in CONTRIBUTORS:
        text += _tree("", pages_below(name))
    source[0] = text


def _with_top_level_text(name: str, text: str) -> str:
    """Add what the site takes from README.md and CHANGELOG.md, whose links start at the root."""
    if name == "changelog":
        return (_FOLDER.parent / "CHANGELOG.md").read_text("utf-8").replace("](docs/", "](")
    if name == "index":
        readme = (_FOLDER.parent / "README.md").read_text("utf-8").replace("](docs/", "](")
        title, summary, rest = text.split("\n\n", 2)
        return "\n\n".join([title, summary, *_FIRST_PLAN_AND_PICTURE.findall(readme)[0], rest])
    return text


def contents(index: str) -> dict[str, list[str]]:
    """Return the pages that the front page links under each of its headings, in their order."""
    parts = (part.partition("\n") for part in index.split("\n## ")[1:])
    return {caption: _PAGE.findall(links) for caption, _, links in parts}


def pages_below(overview: str) -> list[str]:
    """Return the other pages in the folder of an overview page."""
    folder = overview.partition("/")[0]
    pages = (f"{folder}/{file.stem}" for file in (_FOLDER / folder).glob("*.md"))
    return sorted(page for page in pages if page != overview)


def _tree(caption: str, pages: list[str]) -> str:
    lines = "\n".join(f"/{page}" for page in pages)
    titled = f":caption: {caption}\n" if caption else ""
    return f"\n\n```{{toctree}}\n:hidden:\n{titled}\n{lines}\n```\n"


def _label_cells(app: Sphinx, tree: nodes.document, name: str) -> None:
    """Start each cell with the name of its column, which planc.css shows on narrow screens."""
    for table in tree.findall(nodes.table):
        header, *rows = table.findall(nodes.row)
        for row in rows:
            for column, cell in zip(header.children, row.children, strict=True):
                if column.astext() and cell.astext():
                    label = nodes.inline(text=f"{column.astext()}: ", classes=["column-name"])
                    next(cell.findall(nodes.paragraph)).insert(0, label)


def _write_plain_text(app: Sphinx, error: Exception | None) -> None:
    """Offer the pages for users as Markdown, by the convention of https://llmstxt.org."""
    if error is not None:
        return
    site, index = Path(app.outdir), (_FOLDER / "index.md").read_text("utf-8")
    title, summary = index.split("\n\n")[:2]
    outline, texts = [title, "", f"> {' '.join(summary.split())}"], []
    for caption, names in contents(index).items():
        pages = [f"{name}.md" for name in dict.fromkeys(names) if f"{name}.md" in all_pages()]
        if pages:
            outline += ["", f"## {caption}", ""]
        for page in pages:
            outline.append(f"- [{all_pages()[page][0].heading}]({page})")
            texts.append((_FOLDER / page).read_text("utf-8"))
            (site / page).write_text(texts[-1], "utf-8")
    (site / "llms.txt").write_text("\n".join(outline) + "\n", "utf-8")
    (site / "llms-full.txt").write_text("\n".join(dict.fromkeys(texts)), "utf-8")


def setup(app: Sphinx) -> None:
    app.add_lexer("plan", PlanLexer)
    app.connect("source-read", _as_site)
    app.connect("doctree-resolved", _label_cells)
    app.connect("build-finished", _write_plain_text)
