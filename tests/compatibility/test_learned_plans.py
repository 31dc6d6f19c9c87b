"""The plans that `planc init` of releases 0.7.0 (bd560315) and 0.8.0 learned keep their verdicts.

`seventh_release/learned` has two projects, each recorded with `--record 'python3 use.py'`. `notes`
is a JSON API with a build, a setup and a password from the environment, and passes. `guestbook` has
forms and cookies, and fails because it loses its entries. `stored/verdicts.json` has the verdict of
that release, and the line and result of each check.

`eighth_release/learned/notes` is the same API, learned again. Its plan has `steps`, aimed
incidents, `explore together`, a file of requests and a file of checksums. Its `verdicts.json` has
an entry for each test, and omits the checks of the bundled library, whose lines may move.
`eighth_release/learned/cluster` is the plan of `planc init --nodes 3` for etcd, with its TODO lines
filled in, and with the verdict of its first scenario.

`ninth_release/learned/ledger` is the plan of a recording of 0.9.0, with an incident in its block.
`tenth_release/learned/ledger` is the same recording with 0.9.5 (8e6c2b48), and has a `setup once`.
`eleventh_release/learned/ledger` is that of 0.10.0 (a5dba293), `twelfth_release/learned/ledger`
that of 0.11.0, and `thirteenth_release/learned/ledger` that of 0.12.0.
"""

import json
import shutil
from pathlib import Path

import pytest

from planc.cli.main import main
from planc.init.printing.merging.plan_index import PlanIndex
from planc.init.printing.merging.plan_items import Author
from planc.init.printing.plan_files import PlanFiles
from planc.project.host_capabilities import HostCapabilities
from support import launch

from .projects import STORED_MODULES

LEARNED = {
    "notes": "seventh_release/learned/notes",
    "guestbook": "seventh_release/learned/guestbook",
    "notes-0.8.0": "eighth_release/learned/notes",
    "cluster-0.8.0": "eighth_release/learned/cluster",
    "ledger-0.9.0": "ninth_release/learned/ledger",
    "ledger-0.9.5": "tenth_release/learned/ledger",
    "ledger-0.10.0": "eleventh_release/learned/ledger",
    "ledger-0.11.0": "twelfth_release/learned/ledger",
    "ledger-0.12.0": "thirteenth_release/learned/ledger",
}
COMMANDS = {
    "stored": ("pytest", "-q", *STORED_MODULES, "--planc-backend", "local", "generated"),
    "recompiled": ("planc", "run"),
}


@pytest.fixture
def project(name: str, tmp_path: Path) -> Path:
    return shutil.copytree(Path(__file__).parent / LEARNED[name], tmp_path / "project")


@pytest.mark.process
@pytest.mark.parametrize("name", LEARNED)
def test_a_learned_plan_compiles(project: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(project)

    assert main(["compile"]) == 0


@pytest.mark.parametrize("name", ["notes-0.8.0"])
def test_the_stored_checksums_tell_an_edit_from_a_learned_line(project: Path) -> None:
    files = PlanFiles(project, "plans/service.plan")
    requests = project / files.requests
    requests.write_text(requests.read_text("utf-8").replace(" 8s", " 9s"), "utf-8")
    plan = PlanIndex(files.existing())

    files.checksums().attribute(plan.declared())

    # The two lines that connect the files have no checksums.
    lines = (e for e in plan.items() if not e.words.startswith((files.use, "library ")))
    assert [each.words for each in lines if each.author is not Author.INIT] == ["timeout 9s"]


@pytest.mark.system
@pytest.mark.parametrize(
    ("name", "module"),
    [
        ("notes", "recompiled"),
        ("cluster-0.8.0", "recompiled"),
        ("ledger-0.9.0", "recompiled"),
        ("ledger-0.9.5", "recompiled"),
        ("ledger-0.10.0", "recompiled"),
        ("ledger-0.11.0", "stored"),
        ("ledger-0.12.0", "stored"),
        pytest.param("ledger-0.11.0", "recompiled", marks=pytest.mark.nightly),
        pytest.param("ledger-0.12.0", "recompiled", marks=pytest.mark.nightly),
        pytest.param("guestbook", "recompiled", marks=pytest.mark.nightly),
        pytest.param("notes-0.8.0", "recompiled", marks=pytest.mark.nightly),
    ],
)
def test_a_learned_plan_keeps_its_verdict(
    project: Path, monkeypatch: pytest.MonkeyPatch, module: str
) -> None:
    if reason := HostCapabilities(project).here("local", ["file_view"]).missing.get("file_view"):
        pytest.skip(reason)
    stored = json.loads((project / "stored/verdicts.json").read_text("utf-8"))
    monkeypatch.setenv("RECORDED_USERNAME", "ada")
    monkeypatch.setenv("APP_PASSWORD", "correct-horse-7")
    if module == "recompiled":
        shutil.rmtree(project / "generated", ignore_errors=True)

    selection = () if "verdict" in stored else ("-k", " or ".join(stored))
    done = launch.module(*COMMANDS[module], *selection, cwd=project)

    output = done.stdout + done.stderr
    paths = sorted(project.glob("reports/*/scenarios/*/summary.json"))
    summaries = [json.loads(path.read_text("utf-8")) for path in paths]
    expected = [stored] if "verdict" in stored else [stored[test] for test in sorted(stored)]
    assert [each["verdict"] for each in summaries] == [each["verdict"] for each in expected], output
    for summary, earlier in zip(summaries, expected, strict=True):
        checks = {(each["line"], each["result"]) for each in summary["expectations"]}
        assert checks >= set(map(tuple, earlier["checks"])), output
