"""Every test has a timeout, which it can neither catch nor lose in a rerun."""

from pathlib import Path

import pytest

from support import launch
from support.timeouts import LIMITS

TESTS = """
import contextlib, signal, pytest

pytestmark = pytest.mark.timeout(0.5)
attempts = []

def test_hangs_again():
    with contextlib.suppress(BaseException):
        signal.pause()
    signal.pause()

def test_catches():
    with contextlib.suppress(BaseException):
        signal.pause()

@pytest.mark.flaky(reruns=1)
def test_hangs_in_the_rerun():
    attempts.append(None)
    assert len(attempts) > 1
    signal.pause()
"""


def test_a_test_has_the_limit_of_its_tier(request: pytest.FixtureRequest) -> None:
    if request.config.getoption("timeout") is not None:
        pytest.skip("`--timeout` replaces the limits")
    assert request.node.get_closest_marker("timeout").args == (LIMITS["unit"],)


@pytest.mark.process
@pytest.mark.only_on("Linux")
def test_a_hang_always_fails(tmp_path: Path) -> None:
    (tmp_path / "test_sample.py").write_text(TESTS)
    plugins = ["-p", "pytest_rerunfailures", "-p", "pytest_timeout", "-p", "support.timeouts"]

    done = launch.pytest(
        *plugins,
        "-q",
        "--tb=line",
        cwd=tmp_path,
        env={"PYTHONPATH": str(Path(__file__).parents[1]), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"},
    )

    assert "3 failed" in done.stdout, done.stdout + done.stderr
