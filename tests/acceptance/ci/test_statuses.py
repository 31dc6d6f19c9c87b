"""Every exit status of `planc run` through every CI recipe, with a stub in place of planc."""

import re
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml

from .conftest import ROOT, environment
from .workflow import GITLAB, Action, run_job

pytestmark = [pytest.mark.system, pytest.mark.deterministic]

GUIDE = {
    title: yaml.safe_load(text)
    for title, text in re.findall(
        r'```yaml title="(.+?)"\n(.*?)```', (ROOT / "docs/how-to/use-in-ci.md").read_text(), re.S
    )
}
ENDINGS = {f"exit {status}": status for status in (0, 1, 2, 3, 4, 5, 126, 127, 255)}
ENDINGS |= {"kill -KILL $$": 137, "kill -TERM $$": 143}


def stub(folder: Path, ending: str) -> dict[str, str]:
    """Return an environment whose `planc` records its arguments and exits with this status."""
    program = folder / "planc"
    program.write_text(f'#!/bin/sh\nprintf "%s\\n" "$@" >"{folder}/arguments"\n{ending}\n')
    program.chmod(0o755)
    (folder / "path.sh").write_text(f'PATH="{folder}:$PATH"\n')
    return {"BASH_ENV": str(folder / "path.sh")}


def arguments(folder: Path) -> list[str]:
    return (folder / "arguments").read_text().split()


def as_shell(status: int) -> int:
    return 128 - status if status < 0 else status


@pytest.mark.parametrize("inconclusive", ["fail", "pass"])
def test_the_action_excuses_only_inconclusive_runs(tmp_path: Path, inconclusive: str) -> None:
    for ending, status in ENDINGS.items():
        action = Action(tmp_path, tmp_path, {"inconclusive": inconclusive}, stub(tmp_path, ending))
        step = action.run("run")
        excused = inconclusive == "pass" and status in (3, 4)
        verdict = {0: "passed", 3: "inconclusive", 4: "skipped"}.get(status, "failed")
        assert (step.status, step.outputs["status"]) == (0 if excused else status, verdict)
        assert ("::warning" in step.out) == excused


def test_the_action_runs_a_shard_and_merges_the_downloads(tmp_path: Path) -> None:
    Action(tmp_path, tmp_path, {"shard": "2/4"}, stub(tmp_path, "exit 0")).run("run")
    assert "--shard 2/4" in " ".join(arguments(tmp_path))
    for name in "ab":
        (tmp_path / "shards" / name).mkdir(parents=True)
    Action(tmp_path, tmp_path, {"merge": "shards"}, stub(tmp_path, "exit 0")).run("run")
    assert arguments(tmp_path)[:5] == ["run", "--merge", "shards/a/", "shards/b/", "--reports"]


def test_the_action_puts_the_coverage_table_into_its_comment(tmp_path: Path) -> None:
    script = "mkdir -p reports/_coverage && cd reports/_coverage && touch coverage.xml"
    action = Action(tmp_path, tmp_path, {}, stub(tmp_path, f"{script} && echo table >table.md"))

    outputs = action.run("run").outputs

    assert Path(outputs["comment"]).read_text() == "table\n"
    assert outputs["coverage"] == str(tmp_path / "reports/_coverage/coverage.xml")


def test_the_action_reads_inputs_of_several_lines(tmp_path: Path) -> None:
    inputs = {"paths": "plans/a\nplans/b\n", "arguments": "-x\n--seed 3\n"}
    assert Action(tmp_path, tmp_path, inputs, stub(tmp_path, "exit 0")).run("run").status == 0
    assert {"plans/a", "plans/b", "-x", "--seed"} <= set(arguments(tmp_path))


def test_the_template_passes_every_status_on(tmp_path: Path) -> None:
    for ending, status in ENDINGS.items():
        done = run_job("planc:run", tmp_path, **stub(tmp_path, ending))
        assert as_shell(done.returncode) == status


def test_the_recipes_of_the_guide_pass_every_status_on(tmp_path: Path) -> None:
    steps = GUIDE[".github/workflows/plans.yml"]["jobs"]["run"]["steps"]
    assert not any("continue-on-error" in step for step in steps)
    lines = [step.get("run", "") for step in steps] + GUIDE[".gitlab-ci.yml"]["run"]["script"]
    runs = [line for line in lines if line.startswith("planc run")]
    assert len(runs) == 2
    for line in runs:
        for ending, status in ENDINGS.items():
            given = environment(**stub(tmp_path, ending))
            done = subprocess.run(["bash", "-ec", line], env=given, check=False)
            assert as_shell(done.returncode) == status


@pytest.mark.parametrize("recipe", [GITLAB, GUIDE[".gitlab-ci.yml"]], ids=["template", "guide"])
def test_every_job_runs_for_a_merge_request(recipe: dict[str, Any]) -> None:
    """GitLab leaves a job without `rules` out of such a pipeline, unless `workflow` admits it."""
    first = recipe["workflow"]["rules"][0]
    assert first == {"if": '$CI_PIPELINE_SOURCE == "merge_request_event"'}
    for job in recipe.values():
        assert not {"allow_failure", "only", "except"} & job.keys()
        if "script" in job:
            assert all("merge_request" in rule["if"].lower() for rule in job.get("rules", ()))
