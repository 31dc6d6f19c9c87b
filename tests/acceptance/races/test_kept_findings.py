"""No release loses a finding on the pairs of a bug and its fix, or on the corpus of applications.

`kept_findings.toml` lists the pairs. Their files are in `services`.
`PLANC_TWIN_RUNS=10` repeats each healthy twin, with and without a further stack.
"""

import os
import re
import shlex
import shutil
import subprocess
import sys
import tomllib
from dataclasses import dataclass, field
from pathlib import Path

import pytest
from tests.benchmarks.applications.images import CACHE
from tests.benchmarks.applications.manifest import load_variants
from tests.benchmarks.applications.table import measure
from tests.commands.init.test_init_command import planc, require_sandbox

from planc_runtime.engine.stack_pool import COUNT_VARIABLE
from support.docker import require_engine

from .corpus.live_runs import rechecked

pytestmark = pytest.mark.system

SERVICES = Path(__file__).with_name("services")
_LINE = re.compile(r'(?:xfail|allow) (\S+ by [\w.]+(?: in "[^"]+")?) "REASON"')


@dataclass(frozen=True)
class Pair:
    """An entry of the list, whose key is `FOLDER`, or `FOLDER:KIND` for plans/KIND.plan.

    Such a plan has a scenario with "buggy" in its title, and another for the healthy twin.
    """

    key: str
    findings: list[str] = field(default_factory=list)
    """What the lines name that would accept them. Without any, there is only a healthy twin."""
    verdict: str = "failed"
    bug: list[str] = field(default_factory=list)
    """A text of the plans, and the replacement that selects the bug."""
    fix: list[str] = field(default_factory=list)
    """The same for the twin. A pair with findings has no twin without this or a kind."""
    allows: list[str] = field(default_factory=list)
    """What the twin's first run asks its plan to accept."""
    init: str = ""
    """The options of `planc init`, if the plan is recorded."""
    needs: str = ""
    """A command that builds the service or checks for its packages. If it fails, the test skips."""
    is_daily: bool = False

    @property
    def kind(self):
        return self.key.partition(":")[2]

    @property
    def has_twin(self):
        return bool(self.fix or not self.findings or self.kind)

    def project(self, folder, replacement):
        project = shutil.copytree(SERVICES / self.key.partition(":")[0], folder / "project")
        require_sandbox(project)
        if self.needs and subprocess.call(["sh", "-c", self.needs], cwd=project):
            pytest.skip(f"`{self.needs}` has failed")
        if self.init:
            status, output = planc(project, "init", *shlex.split(self.init))
            assert status == 0, output
        if replacement:
            replace_in_plans(project, *replacement)
        return project

    def run(self, project, scenarios):
        selection = (f"plans/{self.kind}.plan", "-k", scenarios) if self.kind else ()
        plans = () if (project / "plans").is_dir() else [e.name for e in project.glob("*.plan")]
        shutil.rmtree(project / "reports", ignore_errors=True)
        print(planc(project, "run", *plans, *selection, "--on", "local", "-n", "1")[1])
        [file] = project.glob("reports/*/scenarios/*/summary.json")
        return rechecked(file.parent)


_LISTED = tomllib.loads(Path(__file__).with_name("kept_findings.toml").read_text())
PAIRS = [Pair(key, **fields) for key, fields in _LISTED.items()]


def replace_in_plans(project, old, new):
    for plan in project.glob("plans/*.plan"):
        plan.write_text(plan.read_text().replace(old, new))


def lines_in(results):
    """Return what the lines name that would accept some results."""
    results = list(results)
    found = set(_LINE.findall("\n".join(t for e in results for t in (e.measured, *e.evidence))))
    return found | {each.symptom for each in results if each.symptom == "invariant"}


def pairs(is_wanted):
    return [
        pytest.param(pair, id=pair.key, marks=() if pair.is_daily else pytest.mark.nightly)
        for pair in filter(is_wanted, PAIRS)
    ]


@pytest.fixture(autouse=True)
def _services_use_this_python(monkeypatch):
    monkeypatch.setenv("PATH", str(Path(sys.executable).parent), prepend=os.pathsep)


@pytest.mark.parametrize("pair", pairs(lambda each: each.findings))
def test_a_bug_keeps_its_findings(pair, tmp_path):
    summary = pair.run(pair.project(tmp_path, pair.bug), "buggy")

    assert lines_in(e for e in summary.expectations if e.result != "passed") >= set(pair.findings)
    assert summary.verdict == pair.verdict


@pytest.mark.parametrize("stacks", [1, pytest.param(2, marks=pytest.mark.nightly)])
@pytest.mark.parametrize("pair", pairs(lambda each: each.has_twin))
def test_a_healthy_twin_passes(pair, stacks, tmp_path, monkeypatch):
    monkeypatch.setenv(COUNT_VARIABLE, str(stacks))
    project, block = pair.project(tmp_path, pair.fix), "explore together {"
    for allowed in pair.allows:
        replace_in_plans(project, block, f'{block}\n    allow {allowed} "it is harmless"')

    for _ in range(int(os.environ.get("PLANC_TWIN_RUNS", "1"))):
        assert pair.run(project, "not buggy").verdict == "passed"


@pytest.mark.nightly
@pytest.mark.parametrize("variant", [pytest.param(e, id=n) for n, e in load_variants().items()])
def test_an_application_keeps_the_races_and_bugs_of_its_manifest(variant, tmp_path):
    if not CACHE.is_dir():
        pytest.skip("the corpus is not installed; see tests/benchmarks/applications/README.md")
    require_engine()

    for row in measure(variant, tmp_path, CACHE):
        assert row.is_expected, row.cells
    for trials in sorted(tmp_path.glob("**/scenarios/*/trials.jsonl")):
        rechecked(trials.parent)
