"""A result says what its disk faults could not do, and which files they spared."""

import pytest

from .conftest import Project

WRITER = """
service app {{ python "programs:writer"; ports line 7000
  ready tcp on line within 20s; env SIZE = "{}" }}
cluster store {{ nodes 1 of app }}"""
CUT = 'lose unsynced writes of n1 with "{}" for 100ms'
WRITE = 'call dns.resolve("x")'
SHORT = f'fill disk of n1 with "short write" before it writes "journal"; {WRITE}'


@pytest.mark.parametrize(
    ("fault", "size", "caveat"),
    [
        (CUT.format("torn write"), 20, "tore no write"),
        (CUT.format("torn write"), 2000, None),
        (CUT.format("reordered writes"), 20, "reordered no writes"),
        (CUT.format("zeros"), 0, "left no zeros"),
        (CUT.format("zeros"), 20, None),
        (CUT.format("zeroed tail"), 0, "left no zeroed tail"),
        (CUT.format("no data"), 0, "lost no data"),
        (CUT.format("no data"), 20, None),
        (CUT.format("no names"), 20, "lost no names"),
        (CUT.format("random"), 0, "lost no unsynced change"),
        ("lose unsynced writes of n1 for 100ms", 0, None),
        ('truncate "journal" of n1', 0, "removed nothing"),
        ('truncate "journal" of n1', 20, None),
        (SHORT, 1, "no write was short"),
        (SHORT, 20, None),
    ],
)
def test_an_outcome_that_did_not_happen_is_named(
    project: Project, fault: str, size: int, caveat: str | None
) -> None:
    summary = project.run(WRITER.format(size), f"{WRITE}; {fault}; expect n1.index == 1")
    assert summary.verdict == "passed", summary.because
    assert [caveat in each for each in summary.caveats] == ([True] if caveat else [])


def test_one_torn_write_of_a_statement_is_enough(project: Project) -> None:
    cut = CUT.format("torn write")
    rounds = f"repeat 2 times {{ {cut}; wait until ready(n1) within 20s; {WRITE} }}"
    summary = project.run(WRITER.format(2000), f"{rounds}; expect n1.running")
    assert [bool(each.shortfall) for each in summary.faults] == [True, False]
    assert not summary.caveats


@pytest.mark.system
def test_a_power_cut_spares_installed_code_but_not_the_data_beside_it(project: Project) -> None:
    summary = project.run(
        WRITER.format(2000).replace("programs:writer", "programs:installer"),
        f'{WRITE}; lose unsynced writes of n1 with "torn write"; '
        'expect len(file(n1, "app/table.py")) > 2000 and len(file(n1, "app/journal")) == 1024',
        "local",
    )
    assert summary.verdict == "passed", summary.because
    assert [each.path for each in summary.faults[0].rolled_back] == ["app/journal", "app/state.py"]
    assert summary.caveats == ["disk faults spared installed code and its caches: 2 files in app"]
