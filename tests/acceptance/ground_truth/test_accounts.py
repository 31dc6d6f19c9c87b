"""The account of a loss that was planted during one of five faults names that fault."""

from pathlib import Path

import pytest

from planc_runtime.history import History
from support.planted_losses import run_trial


@pytest.mark.parametrize("seed", range(8))
def test_the_account_names_the_planted_fault(
    seed: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)

    trial = run_trial(seed, tmp_path)

    assert trial.start in trial.named
    assert trial.has_right_words


def test_the_reads_of_the_replicas_are_stored_beside_the_history(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)

    trial = run_trial(13, tmp_path)

    [witness] = [each.witness for each in trial.summary.expectations if each.witness]
    [file] = tmp_path.glob("reports/*/scenarios/*/replica-reads.jsonl")
    reads = History.read_jsonl(file)
    stored = {e.display_node: "nothing" if e.value is None else str(e.value) for e in reads}
    assert stored == {each.node: each.value for each in witness.replicas}
    assert len(set(stored.values())) == 2
    checked = History.read_jsonl(file.with_name("history.jsonl"))
    assert {each.process for each in checked}.isdisjoint(each.process for each in reads)
