"""Consistency of all syntax highlighters with the keywords of the grammar."""

import json
import re
import shutil
import subprocess
from pathlib import Path

import pytest

from planc.highlight import PlanLexer
from planc.syntax.lexer import LITERALS
from planc_grammar.editors.generated_files import STAMP, TEXTMATE, TREE_SITTER, WORDS, digest, files
from planc_grammar.editors.keyword_roles import all_words, words
from planc_grammar.keywords import load_keywords

REGENERATE = "run `python -m planc_grammar.editors` and commit what it writes"
KEYWORDS = {word for word in LITERALS if word.isalpha()}
"""The keywords of the compiler's parser."""
AFFIXES = {"starts", "ends"}
"""They are operators only together with `with`, which is one token."""


@pytest.mark.parametrize("path", files(), ids=lambda path: path.name)
def test_generated_files_are_up_to_date(path: Path) -> None:
    assert path.read_text("utf-8") == files()[path], REGENERATE


def test_the_stamp_matches_the_grammar() -> None:
    assert STAMP.read_text("utf-8").strip() == digest(), REGENERATE


@pytest.mark.system
@pytest.mark.deterministic
def test_tree_sitter_generates_the_committed_parser(tmp_path: Path) -> None:
    if shutil.which("tree-sitter") is None:
        pytest.skip("tree-sitter is not installed")
    shutil.copytree(TREE_SITTER, tmp_path / "plan")
    made = tmp_path / "plan/src/parser.c"
    made.unlink()
    subprocess.run(["tree-sitter", "generate", "--abi", "14"], cwd=tmp_path / "plan", check=True)
    assert made.read_text() == (TREE_SITTER / "src/parser.c").read_text(), REGENERATE


def test_every_keyword_has_one_role() -> None:
    listed = [word for role in load_keywords().values() for word in role]
    assert len(listed) == len(set(listed))
    assert set(listed) == KEYWORDS == all_words()
    assert json.loads(WORDS.read_text()) == words()


def test_tree_sitter_knows_the_keywords() -> None:
    grammar = (TREE_SITTER / "grammar.js").read_text()
    rules = grammar.partition("  rules: {")[2]
    assert set(re.findall(r"'([a-z]+)'", rules)) == KEYWORDS | AFFIXES
    query = (TREE_SITTER / "queries/highlights.scm").read_text()
    alone = dict(re.findall(r"    (\w+): \$ => '([a-z]+)',", rules))
    coloured = set(re.findall(r'"([a-z]+)"', query))
    coloured |= {alone[name] for name in re.findall(r"\((\w+)\)", query) if name in alone}
    assert coloured == KEYWORDS


def test_textmate_knows_the_keywords() -> None:
    grammar = json.loads((TEXTMATE / "plan.tmLanguage.json").read_text())
    found: set[str] = set()
    _collect(grammar["repository"], found)
    assert found == KEYWORDS | AFFIXES


def _collect(part: object, found: set[str]) -> None:
    """Collect the plain words in alternations such as `(?:a|b)` and `(a|b)`."""
    if isinstance(part, dict):
        for key in ("match", "begin"):
            for listed in re.findall(r"\((?:\?:)?([a-z|]+)\)", part.get(key, "")):
                found.update(listed.split("|"))
        for each in part.values():
            _collect(each, found)
    elif isinstance(part, list):
        for each in part:
            _collect(each, found)


@pytest.mark.parametrize("word", sorted(KEYWORDS))
def test_pygments_colours_every_keyword_somewhere(word: str) -> None:
    """A keyword can be highlighted at the start of a line or between two words."""
    kinds = {
        str(kind)
        for text in (f"  {word} x\n", f"expect a {word} b\n")
        for kind, value in PlanLexer().get_tokens(text)
        if value == word
    }
    assert kinds & {f"Token.{each}" for each in ("Keyword", "Keyword.Declaration", "Keyword.Pseudo",
                    "Keyword.Reserved", "Keyword.Constant", "Operator.Word")}, kinds  # fmt: skip


def test_pygments_knows_no_other_keyword() -> None:
    tokens = PlanLexer().get_tokens("  lead x\nexpect lead node2 orbit b\n")
    named = [value for kind, value in tokens if "Keyword" in str(kind)]
    assert named == ["expect"]
