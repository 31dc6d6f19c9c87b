"""Every code block of the manual runs, by itself or as a step of its page."""

import re
import subprocess
import sys
from pathlib import Path

import pytest

from planc.tools.format import format_source
from support import launch
from support.documents.block_runners import RUNNERS
from support.documents.blocks import ROOT, Block, pages
from support.documents.page_runner import missing
from support.documents.pictures import COMMAND, is_current, run_page

MOST_NOT_RUN = 20
"""Limit on the blocks that no test runs. Each of them must give its reason."""

IN_STORIES = {"console", "go", "javascript", "text"}
"""Languages that run only as steps of a page. All others also run by themselves."""

BLOCKS = [block for blocks in pages().values() for block in blocks]
ALONE = [block for block in BLOCKS if block.is_run and block.language in RUNNERS]
STORIES = {
    page: [block for block in blocks if block.is_run]
    for page, blocks in pages().items()
    if any(block.language == "console" and block.is_run for block in blocks)
}
README_PLANS = {each.title: each.text for each in pages()["README.md"] if each.language == "plan"}
SLOW = {"docs/hunt.md", "docs/mutation.md"}
"""The tutorial runs `planc mutate` too, and the page on the results of a hunt runs a hunt."""
SIMULATED = {
    "README.md",
    "docs/command-line.md",
    "docs/concepts.md",
    "docs/gates.md",
    "docs/how-to/read-a-report.md",
    "docs/how-to/recipes.md",
    "docs/hunt.md",
    "docs/mutation.md",
    "docs/reference/README.md",
    "docs/reference/cases.md",
    "docs/reference/clients.md",
    "docs/reference/cross-service.md",
    "docs/reference/databases.md",
    "docs/reference/defaults.md",
    "docs/reference/defects.md",
    "docs/reference/expectations.md",
    "docs/reference/expressions.md",
    "docs/reference/faults.md",
    "docs/reference/grpc.md",
    "docs/reference/http.md",
    "docs/reference/hunt-results.md",
    "docs/reference/libraries.md",
    "docs/reference/meaning.md",
    "docs/reference/measures.md",
    "docs/reference/mocks.md",
    "docs/reference/passes.md",
    "docs/reference/properties.md",
    "docs/reference/python.md",
    "docs/reference/recovery.md",
    "docs/reference/statements.md",
    "docs/reference/streams.md",
    "docs/reference/tcp.md",
    "docs/tutorial.md",
    "docs/how-to/test-an-upgrade.md",
    "docs/reference/backends.md",
    "docs/reference/clusters.md",
    "docs/reference/coverage.md",
    "docs/reference/pytest.md",
    "docs/reference/run-files.md",
    "docs/reference/secrets.md",
}
"""Pages that run scenarios, but only on the simulator."""
MARKS = ((pytest.mark.nightly, SLOW), (pytest.mark.deterministic, SIMULATED))
ON_CLUSTER = {"docs/how-to/test-on-kubernetes.md"}
"""Pages that tests/runtime/kubernetes runs, because they must reach only its own cluster."""
SCHEMAS = {"workflow": "vendor.github-workflows", ".gitlab-ci.yml": "vendor.gitlab-ci"}
"""The check-jsonschema schema for each kind of CI file, by a part of the file's name."""


@pytest.mark.parametrize("block", ALONE, ids=lambda block: block.place)
def test_block(block: Block) -> None:
    RUNNERS[block.language](block)


@pytest.mark.system
@pytest.mark.parametrize(
    "page",
    [
        pytest.param(each, marks=[mark for mark, marked in MARKS if each in marked])
        for each in STORIES
        if each not in ON_CLUSTER
    ],
)
def test_page_runs_from_start_to_end(page: str, tmp_path: Path) -> None:
    blocks = STORIES[page]
    if lacking := missing(blocks):
        pytest.skip(f"{page} needs {lacking}: pip install 'planc[test]'")

    stale = [each.name for each, report in run_page(page, tmp_path) if not is_current(each, report)]

    assert not stale, f"the report no longer looks like its picture in {page}: run `{COMMAND}`"


@pytest.mark.system
@pytest.mark.parametrize(
    "block",
    [block for block in BLOCKS if any(part in block.title for part in SCHEMAS)],
    ids=lambda block: block.place,
)
@pytest.mark.deterministic
def test_ci_configurations_are_valid(block: Block, tmp_path: Path) -> None:
    file = tmp_path / "ci.yml"
    file.write_text(block.text, "utf-8")
    schema = next(schema for part, schema in SCHEMAS.items() if part in block.title)

    subprocess.run(
        [sys.executable, "-m", "check_jsonschema", "--builtin-schema", schema, str(file)],
        check=True,
    )


@pytest.mark.parametrize("title", README_PLANS)
def test_a_plan_of_the_readme_is_formatted(title: str) -> None:
    assert format_source(README_PLANS[title]) == README_PLANS[title]


@pytest.mark.process
def test_the_fix_and_the_third_verdict_are_as_the_readme_says(tmp_path: Path) -> None:
    plan = README_PLANS["plans/power.plan"]
    fix = r"sync the directory after `(\S+)` in `(\S+)`"
    [(call, file)] = re.findall(fix, (ROOT / "README.md").read_text("utf-8"))
    launch.planc("init", "demo", cwd=tmp_path, check=True)
    demo, sync = tmp_path / "demo", "os.fsync(os.open(self.file.parent, os.O_RDONLY))"
    (demo / file).write_text(re.sub(rf"{call}\(.*", rf"\g<0>; {sync}", (demo / file).read_text()))
    too_short = 'scenario "short" {\n run kv for 1s at 50/s\n expect p99 latency < 1s\n}\n'
    (demo / "plans/power.plan").write_text(plan + too_short)

    output = launch.pytest("plans/power.plan", cwd=demo).stdout

    assert "1 failed, 1 passed" in output
    assert "FAILED plans/power.plan::test_short" in output
    assert "[inconclusive]" in output


def test_every_block_runs_or_has_a_reason() -> None:
    left = [
        block
        for page, blocks in pages().items()
        for block in blocks
        if block.is_run
        and not block.is_figure
        and block.language not in RUNNERS
        and not (page in STORIES and block.language in IN_STORIES and _in_story(block))
    ]

    assert [block.place for block in left] == []


def _in_story(block: Block) -> bool:
    return block.language == "console" or block.title != ""


def test_few_blocks_are_not_run() -> None:
    reasons = [f"{block.place}: {block.remarks['not run']}" for block in BLOCKS if not block.is_run]

    assert len(reasons) <= MOST_NOT_RUN, "\n".join(reasons)
