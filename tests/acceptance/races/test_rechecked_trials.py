"""`planc recheck` derives the results of a race from its trials, and refuses a damaged record."""

import random
import shutil

import pytest

from planc_runtime.races.judge import serial_comparison
from planc_runtime.recheck import command as recheck
from planc_runtime.results.redaction import RECORD, TRIALS

from .test_outside_view import calls, explore

pytestmark = pytest.mark.system
FINDING = "an acknowledged change of reading_sessions.minutes is lost"


@pytest.fixture(scope="module")
def failed_run(tmp_path_factory):
    project = tmp_path_factory.mktemp("project")
    assert FINDING in explore(project, "buggy", calls("prolong")).because
    return project / "reports/office/scenarios/test_overlaps"


@pytest.fixture
def folder(failed_run, tmp_path):
    return shutil.copytree(failed_run, tmp_path / "scenario")


def test_the_finding_is_derived_and_not_stored(folder, capfd, monkeypatch):
    assert recheck.main([str(folder)]) == 1
    assert FINDING in capfd.readouterr().out
    assert FINDING not in (folder / TRIALS).read_text() + (folder / RECORD).read_text()

    monkeypatch.setattr(serial_comparison, "judge_overlap", lambda *_: None)

    assert recheck.main([str(folder)]) != 1
    assert FINDING not in capfd.readouterr().out


def test_each_cut_is_refused(folder, capfd):
    path, draw = folder / TRIALS, random.Random(0)
    whole = path.read_bytes()
    ends = [position + 1 for position, byte in enumerate(whole[:-1]) if byte == ord("\n")]
    sizes = (0, ends[-1], len(whole) - 1, *draw.sample(ends, 5), *draw.sample(range(len(whole)), 5))

    for size in sizes:
        path.write_bytes(whole[:size])
        assert recheck.main([str(folder)]) == 2, size
    path.unlink()

    assert recheck.main([str(folder)]) == 2
    assert capfd.readouterr().err.count("the stored run is incomplete") == len(sizes) + 1


@pytest.mark.parametrize("damage", ["", "null", '{"entry":7}', '{"value":{"@":9999}}', "{"])
def test_a_damaged_line_gives_a_message_or_the_same_verdict(folder, capfd, damage):
    path = folder / TRIALS
    lines = path.read_text().splitlines()

    for number in range(0, len(lines), 3):
        path.write_text("\n".join([*lines[:number], damage, *lines[number + 1 :], ""]))
        assert recheck.main([str(folder)]) in (1, 2), number
    assert "Traceback" not in capfd.readouterr().err


def test_a_record_of_a_later_release_is_refused(folder, capfd):
    path = folder / TRIALS
    path.write_text(path.read_text().replace('{"version": 1}', '{"version": 99}', 1))

    assert recheck.main([str(folder)]) == 2
    assert "version 99" in capfd.readouterr().err
