"""The account of a loss that was planted during one of five faults names that fault."""

from pathlib import Path

import pytest

from support.planted_losses import run_trial


@pytest.mark.parametrize("seed", range(8))
def test_the_account_names_the_planted_fault(
    seed: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)

    trial = run_trial(seed, tmp_path)

    assert trial.start in trial.named
    assert trial.has_right_words
