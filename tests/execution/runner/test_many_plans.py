"""The shortcuts for projects with many plans give the answers of a full collection by pytest."""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from _pytest.mark import KeywordMatcher

from planc import pipeline
from planc.execution.runner.request import RunRequest
from planc.execution.runner.scenario_listing import index_of
from planc.project.project import compiled_plans
from planc_runtime.pytest_plugin.session import SESSION

STEPS = "\n  wait 1s\n  expect 1 < 2\n}\n"
PLANS = {
    "east/alpha": f'scenario "A leader: élu" {{\n  tags slow\n  severity high{STEPS}'
    f'scenario "{"long " * 30}tail" {{{STEPS}',
    "east/beta": f'use "../words.plan"\nscenario "a follower" {{\n  xfail "B-1"{STEPS}',
    "east/table": f'scenario "as {{who}}" for who in ["ann", "bob"] {{{STEPS}',
    "west/rows": f'scenario "rows" for who in ["eve"] {{{STEPS}',
    "west/titled": f'let city = "oslo"\nscenario "in {{city}}" {{{STEPS}',
}
CONFTESTS = {
    "keyword": "def pytest_itemcollected(item): item.extra_keyword_matches.add('added')",
    "mark": "def pytest_collection_modifyitems(items): items[0].add_marker('added')",
    "parent": "def pytest_collectstart(collector): collector.extra_keyword_matches.add('added')",
    "fixture": "@pytest.fixture(autouse=True, params=['added', 'other'])\ndef each(): pass",
    "cases": "def pytest_generate_tests(metafunc):\n"
    "  metafunc.fixturenames.append('x'); metafunc.parametrize('x', ['added'])",
    "option": "def pytest_configure(config): config.option.keyword = 'follower'",
}


@pytest.fixture
def root(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    (tmp_path / "planc.yaml").write_text("generated: built\n")
    (tmp_path / "pytest.ini").write_text("[pytest]\nmarkers = added\n")
    for name, text in PLANS.items():
        path = tmp_path / f"plans/{name}.plan"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f'plan "Of {name}" {{\n  tags {path.stem}_tag\n}}\n{text}', "utf-8")
    (tmp_path / "plans/words.plan").write_text('library "words"\nlet sizes = [1]\n')
    result = pipeline.compile(root=tmp_path)
    assert not result.has_errors, list(result.diagnostics)
    pipeline.write(result)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    monkeypatch.delenv("PYTEST_ADDOPTS", raising=False)
    yield tmp_path
    for name in [each for each in sys.modules if each.partition(".")[0] == "built"]:
        del sys.modules[name]


class Collection:
    """What a pytest session in this process has collected."""

    def __init__(self, *arguments: str) -> None:
        before = dict(sys.modules)
        options = ["--co", "--import-mode=importlib", "--strict-markers", "--assert=plain"]
        for name in ("unraisableexception", "cacheprovider", "faulthandler"):
            options += ["-p", f"no:{name}"]
        options += ["-p", "planc_runtime.pytest_plugin"]
        self.status = pytest.main([*options, *arguments], plugins=[self])
        self.imported = {
            Path(module.__file__).stem
            for name, module in list(sys.modules.items())
            if name.startswith("planc_generated.test_") and module is not before.get(name)
        }

    def pytest_collection_finish(self, session: pytest.Session) -> None:
        self.items = session.items
        self.ids = [item.nodeid for item in session.items]
        recorded = session.config.pluginmanager.get_plugin(SESSION)
        self.records = recorded._collected, recorded._choices


def as_planc(root: Path, *arguments: str, indexed: bool = True) -> Collection:
    compiled = compiled_plans(pipeline.compile(root=root))
    index = index_of(compiled, root) if indexed else None
    request = RunRequest(root=root, modules=compiled.modules, index=index, pytest_args=arguments)
    request.write(root / "request.json")
    return Collection(*request.arguments(root / "request.json"))


def compared(root: Path, *arguments: str) -> Collection:
    short, full = as_planc(root, *arguments), as_planc(root, *arguments, indexed=False)
    assert (short.status, short.ids, short.records) == (full.status, full.ids, full.records)
    return short


def test_a_module_without_a_match_is_listed_but_not_imported(root: Path) -> None:
    (root / "built/conftest.py").write_text("def pytest_runtest_setup(): pass")
    found = compared(root, "-k", "follower", "-m", "not slow")
    assert found.ids == ["built/east/test_beta.py::test_a_follower"]
    assert found.imported == {"test_beta", "test_table", "test_rows", "test_titled"}


def test_every_keyword_that_pytest_knows_selects_its_test(root: Path) -> None:
    for item in as_planc(root, indexed=False).items:
        words = re.findall(r"[\w.]+", " ".join(KeywordMatcher.from_item(item)._names))
        # One of these alone would turn the shortcut off, and so hide a missing name.
        own = [each for each in words if each.lower() not in "planc_scenario __signature__test__"]
        for chosen in (words, own):
            assert item.nodeid in as_planc(root, "-k", " and ".join(map(str.upper, chosen))).ids


@pytest.mark.parametrize(
    "arguments",
    [
        ["not (slow or beta.py)"],
        ["nothing"],
        ["scenario"],
        ["slow and"],
        ["slow(x=1)"],
        ["repeat1", "--planc-repeat=2"],
    ],
    ids=str,
)
def test_expressions(root: Path, arguments: list[str]) -> None:
    compared(root, "-k", *arguments)


@pytest.mark.parametrize("kind", CONFTESTS)
def test_what_a_conftest_adds_is_selected(root: Path, kind: str) -> None:
    # This hook also receives the tests of earlier folders.
    folder = "west" if kind == "mark" else "east"
    (root / f"built/{folder}/conftest.py").write_text(f"import pytest\n{CONFTESTS[kind]}\n")
    assert compared(root, "-k", "added").ids


def test_a_folder_is_listed_once(root: Path) -> None:
    hook = "seen = []\ndef pytest_collect_file(file_path): seen.append(file_path.name)"
    (root / "built/conftest.py").write_text(hook)
    as_planc(root, indexed=False)
    assert sys.modules["built.conftest"].seen.count("test_alpha.py") == 1


def test_a_plan_adds_the_tests_that_its_module_did_not(root: Path) -> None:
    one = "built/east/test_table.py::test_as[ann]"
    assert Collection(one, "plans/east/table.plan").ids == [
        one,
        "plans/east/table.plan::test_as[bob]",
    ]


def test_a_library_that_changes_during_the_collection_is_read_again(root: Path) -> None:
    plan = f'plan "Z"\nuse "words.plan"\nscenario "z" for size in sizes {{{STEPS}'
    (root / "plans/z.plan").write_text(plan)
    pipeline.write(pipeline.compile(root=root))
    edit = """Path("plans/words.plan").write_text('library "words"\\nlet sizes = [2]\\n')"""
    (root / "built/test_edit.py").write_text(f"from pathlib import Path\n{edit}\n")
    found = Collection("built/east", "built/test_edit.py", "built/test_z.py")
    assert found.ids[-1] == "built/test_z.py::test_z[2]"
