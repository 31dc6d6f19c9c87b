"""Each keyword that the reading order shows is used by an example that CI executes.

An example that is only parsed or compiled does not count. The few other keywords are listed here,
and only the reference page of their topic shows them.
"""

import re
from collections.abc import Iterator
from functools import cache

from markdown_it import MarkdownIt

from planc_grammar.core import extension_of
from planc_grammar.keywords import load_keywords
from support.core_keywords import keywords_in, keywords_in_fragment
from support.documents.blocks import ROOT, Block, pages, read, reading_order
from support.documents.page_runner import commands
from support.documents.reference_plan import reference_plan

SUITES = (
    # The step `seeds` of .ci/nightly runs these on the simulator.
    "consensus", "faults", "gateway/input.plan", "guarantees", "mesh", "portal", "web",
    # Its step `planted-local` runs these on real servers.
    "etcd", "../runtime/planc_libraries/etcd.plan", "mosquitto", "postgres",
    # The tests of real systems, of Kubernetes and of published packages run these.
    "anomalies/postgres.plan", "anomalies/systems", "sqlite", "kubernetes",
    "track_record/pycrdt_broadcast.plan",
)  # fmt: skip
"""The parts of plans/ that count, and their libraries. Add one only if a job runs it."""
ONLY_WHEN_COMPILED = {"without"}
"""`use ... without` removes services from a stack while the plan is compiled, so a run has nothing
of it to execute. tests/runtime/compose/test_plans.py checks the result."""
WITHOUT_EXAMPLE = {
    "arg", "container", "dockerfile", "entrypoint", "image", "isolation", "lease", "processes",
    "profiles", "selector", "session", "target", "text",
}  # fmt: skip
_RUNS_PLANS = re.compile(r"\bplanc (?:run|hunt|mutate)\b(?!.*--dry-run)")


def executed_blocks() -> Iterator[Block]:
    """Yield each plan file of a page that a later command of that page runs."""
    for blocks in pages().values():
        files: list[Block] = []
        for block in (each for each in blocks if each.is_run):
            if block.language == "plan" and block.title:
                files.append(block)
            elif block.language == "console":
                for command, _ in commands(block):
                    yield from (each for each in files if _runs(command, each))


def _runs(command: str, file: Block) -> bool:
    named = re.findall(r"\S+\.plan", command)
    is_selected = not named or file.title in named or file.text.startswith("library")
    return bool(_RUNS_PLANS.search(command)) and is_selected


def executed_suites() -> Iterator[str]:
    for name in SUITES:
        path = ROOT / "plans" / name
        files = sorted(path.rglob("*.plan")) if path.is_dir() else [path]
        yield from (file.read_text("utf-8") for file in files)


@cache
def never_executed() -> frozenset[str]:
    plans = {reference_plan(), *(each.text for each in executed_blocks()), *executed_suites()}
    executed = {word for plan in plans for word in keywords_in(plan)}
    every = {word for role in load_keywords().values() for word in role}
    return frozenset(every - executed - ONLY_WHEN_COMPILED)


def plan_code(page: str, text: str) -> Iterator[str]:
    """Yield the plan blocks of a page, and its inline code of several words.

    A single word, such as `image`, may as well be a key of a Compose file or of planc.yaml.
    """
    yield from (each.text for each in read(page, text) if each.language == "plan")
    for token in MarkdownIt().enable("table").parse(text):
        spans = (each.content for each in token.children or () if each.type == "code_inline")
        yield from (each for each in spans if " " in each)


def shown(page: str, text: str, words: frozenset[str]) -> set[str]:
    """Return those of `words` that a page uses as keywords."""
    codes = (code for code in plan_code(page, text) if words & set(re.findall(r"\w+", code)))
    return {word for code in codes for word in keywords_in_fragment(code) & words}


def test_the_reading_order_shows_only_keywords_that_run() -> None:
    misplaced = [
        (page, word)
        for page in reading_order()
        for word in shown(page, (ROOT / page).read_text("utf-8"), never_executed())
        if page != f"docs/{extension_of(word).page}"
    ]

    assert misplaced == []


def test_only_the_listed_keywords_lack_an_example_that_runs() -> None:
    assert never_executed() == WITHOUT_EXAMPLE


def test_a_keyword_is_found_in_a_block_and_in_a_table() -> None:
    text = '```plan\nimage "a"\n```\n\n| a |\n| --- |\n| `processes 2`, `selector`, `x.arg 1` |\n'

    assert shown("a.md", text, never_executed()) == {"image", "processes"}
