"""Pytest plug-in for a trial of `planc hunt`, which sees the project as `planc run` does.

The project's plug-ins, fixtures and settings apply, but they do not choose what runs or how often.
With `addopts = -p team -m smoke -n 4`, `team` is loaded, and the trial runs once in this process.
"""

import os
from collections.abc import Generator
from pathlib import Path

import pytest

from planc_runtime.pytest_plugin.project_setup import has_project_plugins, setup_around
from planc_runtime.pytest_plugin.session import SESSION, SessionReporter
from planc_runtime.results.progress_messages import PytestUnneeded, encode
from planc_runtime.session.request import SessionRequest

_ONCE_AND_HERE = {
    "keyword": "", "markexpr": "", "deselect": None, "numprocesses": 0, "reruns": 0,
    "usepdb": False, "trace": False,
}  # fmt: skip
_SETTINGS = ("pythonpath", "filterwarnings")
"""The settings of pytest itself that a scenario can notice."""


def _variables() -> dict[str, str]:
    return {name: value for name, value in os.environ.items() if not name.startswith("PYTEST_")}


_BEFORE_PLUGINS = _variables()
"""pytest imports this module before the installed plug-ins."""


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_cmdline_main(config: pytest.Config) -> Generator[None, object, object]:
    vars(config.option).update(_ONCE_AND_HERE)
    SessionRequest.reset(config.option)
    SessionRequest.load_into(config.option, Path(config.option.planc_request))
    config.args = [each for each in config.args if each in config.invocation_params.args]
    return (yield)


def pytest_runtest_call(item: pytest.Item) -> None:
    """Tell the hunt if its next trials can do without pytest, which halves their time."""
    config = item.config
    if not isinstance(item, pytest.Function) or setup_around(item) or has_project_plugins(config):
        return
    if any(map(config.getini, _SETTINGS)) or config.getoption("pythonwarnings"):
        return
    if _variables() == _BEFORE_PLUGINS:
        session = config.pluginmanager.get_plugin(SESSION)
        assert isinstance(session, SessionReporter)
        session.write_line(encode(PytestUnneeded()))
