"""Other spellings keep their meaning, and are rewritten only on request."""

import re
import shutil
from pathlib import Path

import pytest
from tests.compiler.lint.test_cases import CASES

from planc.cli.main import main
from planc.config.flatten import flatten_config
from planc.pipeline.diff_snapshots import snapshot
from planc.tools.diff import compare
from planc.tools.format import format_source
from planc_runtime.clients.spec import Endpoint, MovingEndpoint
from planc_runtime.interfaces.node import Peer
from planc_vocabulary.address_variables import NodeAddress, address_variables

BAD = (CASES / "other-spelling/bad.plan").read_text("utf-8")
FIXED = CASES / "other-spelling/fixed.plan"
REWRITE = ["lint", "--select", "other-spelling", "--fix"]
FIX = ["lint", "--ignore", "unused-declaration", "--fix"]
TESTS = Path(__file__).parents[2]


@pytest.fixture
def plan(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "planc.yaml").write_text("plans: plans\n")
    (tmp_path / "plans").mkdir()
    (tmp_path / "plans/a.plan").write_text(BAD)
    return tmp_path / "plans/a.plan"


def test_only_the_selected_rule_rewrites(plan: Path) -> None:
    assert [main(each) for each in (["check"], ["fmt"], FIX)] == [0, 0, 0]
    assert main(REWRITE[:-1]) == 1
    assert plan.read_text() == BAD

    assert main(REWRITE) == 0
    assert plan.read_text() == FIXED.read_text("utf-8") == format_source(plan.read_text())


def test_a_library_that_no_plan_uses_is_rewritten(plan: Path) -> None:
    extension = 'extend shop {\n  ready GET "/" on http has status == 204 within 1s\n}\n'
    library = BAD.partition("scenario")[0].replace("plan ", "library ", 1) + extension
    plan.write_text(library)

    assert main(REWRITE) == 0
    assert re.findall(r".*\bstatus\b[ )][=<)].*", plan.read_text()) == []


def modules(folder: Path) -> dict[Path, str]:
    """Return the code of the modules, with one name for a status and without the quoted lines."""
    assert main(["compile"]) == 0
    found = {path: path.read_text("utf-8") for path in folder.glob("generated/**/*.py")}
    code = {path: "".join(re.sub(r"(?m)^ *#.*", "", text).split()) for path, text in found.items()}
    return {
        path: re.sub(r",(?=[)\]])", "", e).replace("status", "code") for path, e in code.items()
    }


@pytest.mark.parametrize(
    "project",
    [
        "compiler/lint/cases/other-spelling",
        "compatibility/first_release",
        "compiler/golden/cases/everything",
    ],
)
@pytest.mark.sampled(1)
def test_a_rewrite_changes_neither_the_modules_nor_the_diff(
    project: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    source = TESTS / project
    shutil.copytree(source / "plans" if (source / "plans").is_dir() else source, tmp_path / "plans")
    (tmp_path / "planc.yaml").write_text("plans: plans\n")
    monkeypatch.chdir(tmp_path)
    paths = sorted(each.as_posix() for each in Path("plans").rglob("*.plan"))
    texts = [Path(each).read_text("utf-8") for each in paths]
    before, model = modules(tmp_path), snapshot(str(tmp_path), paths)

    assert main(REWRITE) == 0

    rewritten = [Path(each).read_text("utf-8") for each in paths]
    assert rewritten != texts
    assert re.findall("# .*", "".join(rewritten)) == re.findall("# .*", "".join(texts))
    assert modules(tmp_path) == before
    assert [each.text for each in compare(model, snapshot(str(tmp_path), paths)).changes] == []


def test_both_names_of_a_fault_are_one_setting(tmp_path: Path) -> None:
    found = []
    for names in ("hang up, move name", "cut mid request, move alias"):
        (tmp_path / "planc.yaml").write_text(f"hunt:\n  without: [{names}]\n")
        found.append(flatten_config(tmp_path).values)

    assert found == [{"hunt.without": ["cut mid request", "move alias"]}] * 2


def test_an_address_is_called_ip_in_python_and_in_test_commands(tmp_path: Path) -> None:
    (tmp_path / "link").symlink_to("10.0.0.2")
    moving = MovingEndpoint("n1", "10.0.0.1", 80, address_link=str(tmp_path / "link"))
    peer = Peer("n1", "10.0.0.1", {}, address6="fd00::1")
    variables = address_variables([NodeAddress("db", "n1", "10.0.0.1", {}, ())])

    assert (peer.ip, peer.ip6) == ("10.0.0.1", "fd00::1")
    assert (Endpoint("n1", "10.0.0.1", 80).ip, moving.ip) == ("10.0.0.1", "10.0.0.2")
    assert {variables[f"PLANC_DB_{each}"] for each in ("IP", "N1_IP", "HOST")} == {"10.0.0.1"}
