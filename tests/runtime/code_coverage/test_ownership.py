"""The report of a plan counts the files of its own services, and the merged one counts all."""

import pytest

from planc_runtime.code_coverage.run_coverage import MeasuredScenario, merge
from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.results.scenario_coverage import FileCoverage, ScenarioCoverage
from planc_vocabulary.source_languages import language_of
from support import launch
from support.coverage_projects import planc, reported, write

A, B = {"a": "a/main.js"}, {"b": "b/main.js"}


@pytest.fixture
def divide(tmp_path):
    def run(plans, unloaded, declared="a b", config=""):
        """Return the files and notes of the first plan. Each maps its services to their files."""
        services = "".join(f"service {each} {{}}\n" for each in declared.split())
        write(tmp_path, {"plans/all.plan": services, "planc.yaml": config})
        scenarios, sources = [], set(unloaded.split())
        for index, plan in enumerate(plans):
            loaded = {name: set(paths.split()) for name, paths in plan.items()}
            paths = set().union(*loaded.values())
            files = {e: FileCoverage(lines={1}, hit={1}, language=language_of(e)) for e in paths}
            record = ScenarioCoverage(root="", files=files, by_service=loaded)
            scenarios.append(MeasuredScenario(str(index), "plans/all.plan", "s", False, record))
            sources |= paths
        in_c = [each for each in sources if each.endswith(".c")]
        write(tmp_path, dict.fromkeys(sources, "x = 1\n") | dict.fromkeys(in_c, "int f() { x; }"))
        total, by_plan = merge(SourceTree(tmp_path), scenarios)
        assert set(total.files) == set(filter(language_of, sources))
        assert not total.notes
        return " ".join(by_plan["0"].files), " ".join(by_plan["0"].notes)

    return run


@pytest.mark.parametrize(
    ("plans", "unloaded", "counted", "note"),
    [
        ([A, B], "a/x/dead.js b/dead.js", "a/main.js a/x/dead.js", ""),
        ([A | B, B], "lib/dead.js", "a/main.js b/main.js", "leaves out lib/dead.js"),
        ([A, {"a": "a/main.js lib/lazy.js"} | B], "", "a/main.js lib/lazy.js", ""),
        ([A, {"b": "b/main.py"}], "a/tool.py", "a/main.js", ""),
        ([{"a": ""}, B], "", "", ""),
        ([{"a": "a.js"}, {"b": "b.js"}], "", "a.js", ""),
        ([{"a": "a.js"}, {"b": "b.js"}], "dead.js", "a.js dead.js", "counts dead.js"),
        ([A], "b/main.js", "a/main.js", "leaves out b/main.js"),
        ([A], "b/main.js b/package.json", "a/main.js", ""),
        ([{"a": "a/bin/m.js"}, B], "a/package.json a/lib/x.js", "a/bin/m.js a/lib/x.js", ""),
    ],
)
def test_a_file_goes_with_its_service(divide, plans, unloaded, counted, note):
    files, notes = divide(plans, unloaded)

    assert files == counted
    assert note in notes
    assert ("sources: {a: [FOLDER]}" in notes) == bool(note)


def test_one_name_can_stand_for_two_programs(divide):
    plans = [{"app": "a/main.js lib/log.js"}, {"app": "b/main.js lib/log.js"}]

    assert divide(plans, "b/dead.js", "app app") == ("a/main.js lib/log.js", "")


def test_a_compiled_program_lists_its_own_files(divide):
    plans = [{"a": "a/main.c"}, {"a": "a/main.c a/next.c"}]

    assert divide(plans, "a/tool.c admin/main.c", "a") == ("a/main.c", "")


def test_a_service_that_each_plan_declares_again_has_the_files_of_all(divide):
    plans = [A, {"a": "a/main.js a/lazy.js"}]

    assert divide(plans, "a/dead.js", "a a") == ("a/dead.js a/lazy.js a/main.js", "")


def test_the_innermost_declaration_decides(divide):
    config = "sources: {a: [./lib/], b: [lib/b.js]}"

    assert divide([A], "lib/a.js lib/b.js c/x.js", config=config) == ("a/main.js lib/a.js", "")


def test_a_misspelt_declaration_is_reported(divide):
    _, notes = divide([A], "", config="sources: {aa: [lbi]}")

    assert "`sources.aa` of planc.yaml names no service" in notes
    assert "`lbi` of `sources.aa` does not exist" in notes


PLAN = """plan "NAME"
service NAME { python "NAME.app:main" }
cluster one { nodes 1 of NAME }
scenario "it starts" {
  stays for 1s n1.running
}
"""
APP = "import asyncio\nasync def main(node):\n    await asyncio.Event().wait()\n"


@pytest.mark.process
def test_the_advice_works_and_the_gate_and_the_gaps_count_every_file(tmp_path):
    for name in ("orders", "billing"):
        write(tmp_path, {f"plans/{name}.plan": PLAN.replace("NAME", name), f"{name}/app.py": APP})
    write(tmp_path, {"orders/dead.py": "x = 1\n", "money/dead.py": "x = 1\n"})
    write(tmp_path, {"planc.yaml": "gates: {code-coverage: 80%}\n"})

    status, output = planc(tmp_path, "run")

    assert status == 1, output
    assert "orders/coverage.xml (75 % of 4 lines)" in output
    assert "billing/coverage.xml (100 % of 3 lines)" in output
    assert "_coverage/coverage.xml (75 % of 8 lines)" in output
    assert "leaves out money/dead.py" in output
    assert "of 8 lines" in planc(tmp_path, "gaps")[1]

    write(tmp_path, {"planc.yaml": "sources: {billing: [billing, money]}\n"})
    assert planc(tmp_path, "check")[0] == 0
    launch.pytest("--planc-coverage", cwd=tmp_path)

    assert {path for path, _ in reported(tmp_path, "billing")} == {
        "billing/app.py",
        "money/dead.py",
    }
