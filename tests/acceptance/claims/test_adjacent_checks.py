"""Final reads change nothing that an adjacent check sees, and a stored run is judged alike."""

import json
import re
from pathlib import Path

import pytest
from tests.acceptance.ground_truth.runner import run_plan

from planc_runtime.recheck import command as recheck
from planc_runtime.results.summary import ScenarioSummary

pytestmark = pytest.mark.process

APP = (Path(__file__).parent / "read_repair/app.py").read_text()
PLAN = """plan "Writes are replicated"
service store {
  python "app:main"
  ports  http 8000
  param  broken = BROKEN
}
client kv {
  read(k)     GET "/{k}" returns json.value
  write(k, v) PUT "/{k}" json { value: v }
}
cluster stores { nodes 3 of store }
scenario "n3 has the write" {
  call kv.write("a", VALUE) on n1
  LINES
}
"""
KEPT = "expect no acknowledged write is lost"
ON_N3 = 'expect call kv.read("a") on n3 has value == "1"'


def run(project: Path, *lines: str, broken: bool = True, value: str = '"1"') -> ScenarioSummary:
    text = PLAN.replace("BROKEN", str(broken).lower()).replace("VALUE", value)
    return run_plan(
        project, text.replace("LINES", "\n  ".join(lines)), files={"app.py": APP}
    ).summary


def folder_of(project: Path) -> Path:
    return next(project.glob("reports/*/scenarios/*"))


@pytest.mark.parametrize("broken", [True, False])
@pytest.mark.parametrize(
    "check",
    [
        ON_N3,
        'eventually within 2s call kv.read("a") on n3 has value == "1"',
        'let found = call kv.read("a") on n3\n  expect found == "1"',
    ],
)
def test_a_final_read_repairs_nothing_for_the_next_line(
    check: str, broken: bool, tmp_path: Path
) -> None:
    summary = run(tmp_path, KEPT, check, broken=broken)

    assert summary.expectations[0].text == KEPT
    assert summary.expectations[1].result == ("failed" if broken else "passed")


def test_the_final_reads_precede_a_check_that_writes(tmp_path: Path) -> None:
    run(
        tmp_path,
        "expect history is replicas-equal",
        'expect call kv.write("a", "2") on n1 has status == 200',
        broken=False,
    )

    lines = (folder_of(tmp_path) / "history.jsonl").read_text().splitlines()
    assert {row["value"] for row in map(json.loads, lines) if row["f"] == "final_read"} == {"1"}


def test_a_claim_that_waits_gets_its_result_although_a_later_step_fails(tmp_path: Path) -> None:
    summary = run(tmp_path, KEPT, 'http GET "http://{n1.ip}:8001/a"', broken=False)

    assert [each.result for each in summary.expectations] == ["passed", "failed"]


def test_recheck_judges_the_stored_operations_and_not_the_stored_result(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    run(tmp_path, "expect history is replicas-equal", ON_N3, broken=False)
    folder = folder_of(tmp_path)
    assert recheck.main([str(folder)]) == 0
    assert capsys.readouterr().out.endswith("verdict: passed\n")

    rows = list(map(json.loads, (folder / "history.jsonl").read_text().splitlines()))
    for row in (each for each in rows if each["f"] == "final_read" and each["node"] == "n3"):
        row["value"] = "other"
    (folder / "history.jsonl").write_text("".join(f"{json.dumps(row)}\n" for row in rows))

    assert recheck.main([str(folder)]) == 2
    assert "lacks the evidence `repeats`" in capsys.readouterr().err


def test_a_masked_run_is_judged_alike(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("STORE_TOKEN", secret := "q7Zk2LmX9vTb4RwN")

    summary = run(tmp_path, KEPT, broken=False, value="env.STORE_TOKEN")

    record = (folder_of(tmp_path) / "record.jsonl").read_text()
    assert summary.verdict == "passed"
    assert secret not in record
    assert "*1*" in record
    assert recheck.main([str(folder_of(tmp_path))]) == 0


def test_a_secret_that_a_failure_quotes_has_one_number(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("STORE_TOKEN", "q7Zk2LmX9vTb4RwN")
    check = 'expect call kv.read("a") on n1 has value == "other"'

    run(tmp_path, check, "expect history is linearizable", broken=False, value="env.STORE_TOKEN")

    for name in ("history.jsonl", "record.jsonl"):
        text = (folder_of(tmp_path) / name).read_text()
        assert set(re.findall(r"\*(\d+)\*", text)) == {"1"}, name


def test_a_folder_of_a_release_without_records_is_checked_by_its_history(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    run(tmp_path, "expect history is linearizable", ON_N3, broken=False)
    (folder_of(tmp_path) / "record.jsonl").unlink()
    assert recheck.main([str(folder_of(tmp_path))]) == 2
    summary = json.loads((path := folder_of(tmp_path) / "summary.json").read_text())
    del summary["whole_lists"]
    path.write_text(json.dumps(summary))

    assert recheck.main([str(folder_of(tmp_path))]) == 0
    assert "has no record.jsonl" in capsys.readouterr().out
