"""The TextMate grammar, run by VS Code's tokenizer on real plans."""

import json
import os
import shutil
import subprocess
from collections.abc import Iterator
from itertools import accumulate
from pathlib import Path

import pytest

from planc.source.load import from_text
from planc.syntax.lexer import LITERALS
from planc_grammar.editors.generated_files import TEXTMATE
from planc_grammar.terminal_sets import SOFT_NAMES
from support.tokens import read_tokens

pytestmark = [pytest.mark.system, pytest.mark.deterministic]

ROOT = Path(__file__).parents[4]
FOLDER = ROOT / "tests/compiler/grammar/textmate"
INSTALL = "npm install --prefix tests/compiler/grammar/textmate --no-package-lock"
PLANS = sorted((ROOT / "plans").rglob("*.plan"))
KEYWORDS = {kind for word, kind in LITERALS.items() if word.isalpha()}
COLOURED = ("keyword", "constant.language")

PLAN = """plan "The {n1.name} of \\"it\\" {{x}}" { # why
  tags a-b, c
}
workload registers on store {
  client  kv
  rate    100/s to 1Mbit/s
}
scenario "s" for size in [3, 5] {
  let rate = rate + 2.5 * size
  run registers for 5s { at 5s crash leader(store) for 5s }
  expect p99 latency of write outside faults < 100ms
  http GET \"""{url}/"x"
    # no comment\""" header Accept "a"
  stop n1
  when stop == 1 and not others in [true] {
    kv.crash(stop)
  }
}
"""
Line = list[tuple[str, list[str]]]


def tokenize(*texts: str) -> list[list[Line]]:
    """Return the lines of each text as tokens with their scopes."""
    if not (FOLDER / "node_modules/vscode-textmate").is_dir() or shutil.which("node") is None:
        if os.environ.get("PLANC_REQUIRE_SYSTEMS"):
            pytest.fail(f"vscode-textmate is missing: {INSTALL}")
        pytest.skip(f"needs node, and: {INSTALL}")
    grammar = json.loads((TEXTMATE / "plan.tmLanguage.json").read_text("utf-8"))
    done = subprocess.run(
        ["node", "tokenize.mjs"],
        cwd=FOLDER,
        input=json.dumps({"grammar": grammar, "texts": texts}),
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    found: list[list[Line]] = json.loads(done.stdout)
    return found


def test_scopes() -> None:
    (lines,) = tokenize(PLAN)
    assert scopes(lines[0], "plan") == "keyword.declaration.plan"
    assert scopes(lines[0], "# why") == "comment.line.number-sign.plan"
    assert scopes(lines[0], '\\"') == "constant.character.escape.plan"
    assert scopes(lines[0], "{{") == "constant.character.escape.plan"
    assert scopes(lines[0], "name") == "variable.other.property.plan"
    assert scopes(lines[1], "a-b") == "constant.other.id.plan"
    assert scopes(lines[3], "registers") == "entity.name.type.plan"
    assert scopes(lines[5], "rate") == "keyword.other.setting.plan"
    assert scopes(lines[5], "/s") == "keyword.other.unit.plan"
    assert scopes(lines[7], "size") == "variable.other.definition.plan"
    assert scopes(lines[8], "rate") == "variable.other.definition.plan"
    assert scopes(lines[9], "crash") == "keyword.other.fault.plan"
    assert scopes(lines[9], "leader") == "entity.name.function.plan"
    assert scopes(lines[10], "p99") == "constant.numeric.percentile.plan"
    assert scopes(lines[11], "GET") == "support.constant.method.plan"
    assert scopes(lines[12], "    # no comment") == "string.quoted.triple.plan"
    assert scopes(lines[12], "header") == "keyword.other.plan"
    assert scopes(lines[13], "stop") == "keyword.other.fault.plan"
    assert scopes(lines[14], "stop") == "variable.other.plan"
    assert scopes(lines[14], "others") == "constant.language.plan"
    assert scopes(lines[15], "crash") == "entity.name.function.plan"
    assert scopes(lines[15], "stop") == "variable.other.plan"


def scopes(line: Line, word: str) -> str:
    """Return the innermost scope of a word of a line."""
    for text, found in line:
        if text == word:
            return found[-1] if found else ""
    raise AssertionError(f"no {word!r} in {[text for text, _ in line]}")


@pytest.mark.nightly
def test_highlighting_agrees_with_the_parser() -> None:
    """Patterns can only guess contextual keywords, but the guess must work on real plans."""
    texts = [path.read_text("utf-8") for path in PLANS]
    wrong: list[str] = []
    words = 0
    for path, text, lines in zip(PLANS, texts, tokenize(*texts), strict=True):
        coloured = dict(_coloured(lines))
        for word, is_keyword in _words(text):
            words += 1
            if (word in coloured) != is_keyword:
                wrong.append(f"{path.name}:{text.count(chr(10), 0, word[0]) + 1} {word[1]}")
    assert len(wrong) < 0.01 * words, wrong


def _words(text: str) -> Iterator[tuple[tuple[int, str], bool]]:
    """Yield the words of a plan and whether the parser treated each as a keyword."""
    for word in read_tokens(from_text(text))[0]:
        if word.text.isidentifier() and word.kind not in SOFT_NAMES:
            yield (word.start, word.text), word.kind in KEYWORDS


def _coloured(lines: list[Line]) -> Iterator[tuple[tuple[int, str], bool]]:
    starts = accumulate((sum(len(text) for text, _ in line) + 1 for line in lines), initial=0)
    for start, line in zip(starts, lines, strict=False):
        for text, found in line:
            if found and found[-1].startswith(COLOURED) and "operator.comparison" not in found[-1]:
                yield (start, text), True
            start += len(text)
