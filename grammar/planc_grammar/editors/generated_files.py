"""Builder of the generated TextMate and tree-sitter files, which maps each output path to its
content.
"""

import hashlib
import json
import shutil
import subprocess
from pathlib import Path

from planc_grammar.editors.grammar_model import FOLDER
from planc_grammar.editors.keyword_roles import words
from planc_grammar.editors.textmate import tm_language
from planc_grammar.editors.treesitter import grammar_js, highlights_scm
from planc_vocabulary.measures import PERCENTILE_KEYWORDS

TREE_SITTER = FOLDER.parent / "tree-sitter"
TEXTMATE = FOLDER.parent / "textmate"
WORDS = FOLDER / "keywords.json"
STAMP = TREE_SITTER / "src" / "grammar.sha256"
"""The hash of the grammar.js from which the committed parser was generated."""


def files() -> dict[Path, str]:
    """Return the content of each generated file, except the parser that tree-sitter generates."""
    return {
        WORDS: json.dumps(words(), indent=2) + "\n",
        TEXTMATE / "plan.tmLanguage.json": tm_language(),
        TREE_SITTER / "grammar.js": grammar_js(),
        TREE_SITTER / "queries" / "highlights.scm": highlights_scm(),
        TREE_SITTER / "src" / "percentile_keywords.h": _percentile_header(),
    }


def _percentile_header() -> str:
    """Return the C header from which the scanner learns which keywords follow a percentile."""
    test = " || ".join(f'strcmp(word, "{each}") == 0' for each in PERCENTILE_KEYWORDS)
    return (
        "// Made from grammar/planc_vocabulary/measures.py: python -m planc_grammar.editors\n"
        f"#define LONGEST_PERCENTILE_KEYWORD {max(map(len, PERCENTILE_KEYWORDS))}\n"
        f"#define IS_PERCENTILE_KEYWORD(word) ({test})\n"
    )


def digest() -> str:
    """Return the expected content of the stamp file."""
    return hashlib.sha256(grammar_js().encode()).hexdigest()


def make_parser() -> str:
    """Run tree-sitter if the grammar has changed. Return an error message if it is not
    installed.
    """
    if STAMP.exists() and STAMP.read_text("utf-8").strip() == digest():
        return ""
    if shutil.which("tree-sitter") is None:
        return "tree-sitter/src/parser.c is out of date, and `make renew` installs its generator"
    # ABI version 14 also works in editors that are several years old.
    subprocess.run(["tree-sitter", "generate", "--abi", "14"], cwd=TREE_SITTER, check=True)
    STAMP.write_text(digest() + "\n", "utf-8")
    return ""
