"""An evicted run whose repetition lacks the write passes only if another run has made it."""

from dataclasses import replace

import pytest

from planc_host.shared_folder import SharedFolder, new_shared_folder
from planc_runtime import api
from planc_runtime.backend_support.tenancy import Tenancy
from planc_runtime.engine.options import Options, Test
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.pytest_plugin.shared_host import _GuardedRun
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from planc_vocabulary.scenario_facts import Facts


class WritesOnce(_GuardedRun):
    """A passing scenario whose node writes a file in the first run."""

    def __init__(self, node, file, reports, shared):
        plan = api.plan(node, source=f"plans/{node}.plan")
        declaration = ScenarioDeclaration(plan, node, None, stated_facts=Facts())
        super().__init__(declaration, {}, Options("local", reports=reports), Test(node), shared)
        self.node, self.files = node, [file]

    def _run(self, tenancy):
        if self.files:
            file = self.files.pop()
            Tenancy(tenancy).ask_for_host(f"{self.node} writes {file}", file=file)
        summary = ScenarioSummary(plan="", source="", title="", test="", verdict="passed")
        self.folder.mkdir(parents=True, exist_ok=True)
        summary.write(self.folder)
        return summary


@pytest.mark.parametrize(
    ("file", "verdict"), [("cache", ScenarioVerdict.PASSED), ("core", ScenarioVerdict.INCONCLUSIVE)]
)
def test_only_the_same_file_explains_it(file, verdict, tmp_path):
    with new_shared_folder(2) as path:
        shared = SharedFolder(path)
        WritesOnce("n1", "cache", tmp_path, shared).execute(tmp_path, exclusive=False)
        assert Tenancy.take(path, "neighbour")
        summary = WritesOnce("n2", file, tmp_path, shared).execute(tmp_path, exclusive=False)
    assert (summary.verdict, len(summary.discarded_runs)) == (verdict, 1)


@pytest.mark.parametrize("workers", [1, 2])
def test_an_ejected_module_says_that_it_ran_beside_others_without_the_guard(workers, tmp_path):
    with new_shared_folder(workers) as path:
        run = WritesOnce("n1", "", tmp_path, SharedFolder(path))
        run.files, run._declaration = [], replace(run._declaration, stated_facts=None)
        summary = run.execute(tmp_path, exclusive=False)
    assert any("ejected" in each for each in summary.remarks) == (workers > 1)
