"""Tests of `tags exclusive`: such a scenario runs alone, and all others still run in parallel."""

import pytest

from planc_runtime.pytest_plugin.exclusive_lock import host_lock

pytestmark = [pytest.mark.process, pytest.mark.realtime]

NOTE = """
from pathlib import Path

def note(word):
    with Path(__file__).with_name("order").open("a") as file:
        file.write(word)
"""


def scenario(number, tag, signs):
    return f"""scenario "number {number}" {{
      tags {tag}
      python "notes:note"("{signs[0]}")
      wait 500ms
      python "notes:note"("{signs[1]}")
    }}
    """


@pytest.mark.nightly
def test_an_exclusive_scenario_has_no_neighbour(project, planc):
    kinds = [("exclusive", "[]"), ("other", "()")] * 2
    (project / "plans/notes.py").write_text(NOTE)
    text = "".join(scenario(n, *kind) for n, kind in enumerate(kinds))
    (project / "plans/small.plan").write_text(f'plan "Turns"\n{text}')
    done = planc("run", "--on", "local", "-n", "3")
    assert done.status == 0, done.out + done.err
    between = (project / "plans/order").read_text().split("[]")
    assert len(between) == 3
    assert all(each.count("(") == each.count(")") for each in between)


def test_others_do_not_wait_for_each_other(tmp_path):
    with host_lock(tmp_path, exclusive=False), host_lock(tmp_path, exclusive=False):
        assert (tmp_path / ".planc/turns/room").exists()


@pytest.mark.parametrize(("given", "taken"), [((), 1), (("--maxschedchunk=5",), 5)])
def test_workers_on_real_processes_get_one_test_at_a_time(given, taken, tmp_path):
    seen = []

    class Looking:
        def pytest_sessionstart(self, session):
            seen.append(session.config.getoption("maxschedchunk"))

    options = ["--planc-backend=local", f"--planc-reports={tmp_path}", "--collect-only", *given]
    pytest.main([*options, "--tx=popen", str(tmp_path)], plugins=[Looking()])
    assert seen == [taken]
