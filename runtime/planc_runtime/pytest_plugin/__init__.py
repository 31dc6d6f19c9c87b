"""The pytest plug-in that runs scenarios as tests: its options and its hooks.

pytest loads this package in every session of an environment with planc, so everything that only a
scenario needs is imported lazily. The hooks of the submodules are re-exported here for pytest.
"""

import argparse
from argparse import ArgumentTypeError
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from importlib.util import find_spec
from pathlib import Path
from typing import Any

import pytest

from planc_host.lazy_imports import loaded_names
from planc_host.planted_bug_option import AddPlant
from planc_host.system_calls.paths import absolute_path
from planc_runtime.pytest_plugin.collection import planc_repeat as planc_repeat
from planc_runtime.pytest_plugin.collection import pytest_collect_file as pytest_collect_file
from planc_runtime.pytest_plugin.collection import (
    pytest_collection_modifyitems as pytest_collection_modifyitems,
)
from planc_runtime.pytest_plugin.collection import pytest_generate_tests as pytest_generate_tests
from planc_runtime.pytest_plugin.collection import pytest_ignore_collect as pytest_ignore_collect
from planc_runtime.pytest_plugin.collection import pytest_itemcollected as pytest_itemcollected
from planc_runtime.pytest_plugin.collection import (
    pytest_make_collect_report as pytest_make_collect_report,
)
from planc_runtime.pytest_plugin.collection import (
    pytest_pycollect_makeitem as pytest_pycollect_makeitem,
)
from planc_runtime.pytest_plugin.collection import (
    pytest_pycollect_makemodule as pytest_pycollect_makemodule,
)
from planc_runtime.pytest_plugin.execution import pytest_fixture_setup as pytest_fixture_setup
from planc_runtime.pytest_plugin.execution import pytest_pyfunc_call as pytest_pyfunc_call
from planc_runtime.pytest_plugin.execution import (
    pytest_runtest_makereport as pytest_runtest_makereport,
)
from planc_runtime.pytest_plugin.execution import pytest_runtest_setup as pytest_runtest_setup
from planc_runtime.pytest_plugin.folder_listings import FolderListings
from planc_runtime.pytest_plugin.project_outputs import is_started_by_planc, turn_off_junit
from planc_runtime.pytest_plugin.project_outputs import (
    pytest_load_initial_conftests as pytest_load_initial_conftests,
)
from planc_runtime.pytest_plugin.session import SESSION, SessionReporter, request_of
from planc_runtime.session.request import REQUEST_OPTION, SessionRequest
from planc_vocabulary.limits import RUNS, STRETCH, Limit
from planc_vocabulary.simulator_versions import VERSIONS
lazy from planc_runtime.pytest_plugin.keyword_shortcut import KeywordShortcut
lazy from planc_runtime.pytest_plugin.side_by_side import SideBySide
lazy from planc_vocabulary.controls.argument_parser import SURVEY, parse_control

_COMPILER_PLUGIN = ("planc_files", "planc.pytest_collector")
"""Its names as an entry point and as a module."""


def __dir__() -> list[str]:
    """Keep pytest from loading the lazy imports while it searches this plug-in for fixtures."""
    return loaded_names(globals())


def _within(limit: Limit, kind: Callable[[str], float]) -> Callable[[str], float]:
    """Return an argparse type for a number within a limit."""

    def number(text: str) -> float:
        if message := limit.violation(value := kind(text)):
            raise ArgumentTypeError(f"{message}; {limit.fix}")
        return value

    return number


class _LoadRequest(argparse.Action):
    """Expands a request file in place, so that later options override it as usual."""

    def __call__(self, parser: Any, namespace: Any, value: Any, flag: str | None = None) -> None:
        setattr(namespace, self.dest, value)
        try:
            SessionRequest.load_into(namespace, Path(value))
        except (OSError, ValueError) as error:
            raise argparse.ArgumentError(self, f"cannot read the request: {error}") from None
        if getattr(namespace, "planc_hold_fd", None) is not None:
            # The project's settings for pytest-xdist and pytest-timeout would prevent a hold.
            namespace.numprocesses = namespace.timeout = 0


def pytest_addoption(parser: pytest.Parser) -> None:
    group = parser.getgroup("planc", "planc: scenarios of distributed systems")
    option = group.addoption
    option(
        "--planc-backend",
        default=None,
        metavar="NAME",
        help="the backend (default: the first of sim, local and docker that can run a scenario)",
    )
    option("--planc-seed", type=int, default=None, metavar="N", help="the seed for every scenario")
    option(
        "--planc-simulator", type=int, choices=VERSIONS, default=None, metavar="N",
        help="the simulator version that the seed was found with",
    )  # fmt: skip
    option(
        "--planc-reports",
        default=None,
        metavar="DIR",
        help="the report directory (default: that of each plan's project)",
    )
    option("--planc-plant", action=AddPlant, metavar="BUG", help="enable a planted bug; repeatable")
    option(
        "--planc-allow-host", dest="planc_allow_hosts", action="extend", metavar="HOST,...",
        type=lambda text: text.split(","), help="the hosts that the backend `external` may reach",
    )  # fmt: skip
    option(
        "--planc-only",
        action="append",
        metavar="PLAN::TEST",
        help="run only this test of its plan; repeatable",
    )
    option(
        "--planc-control", type=_control, default=None, metavar="NAME",
        help="apply a built-in defect",
    )  # fmt: skip
    option(
        "--planc-control-of", action="append", metavar="PLAN::TEST=NAME",
        help="the control of one test, with its settings",
    )  # fmt: skip
    option(
        "--planc-repeat",
        type=_within(RUNS, int),
        default=1,
        metavar="N",
        help="run each scenario N times",
    )
    option(
        "--planc-stretch",
        type=_within(replace(STRETCH, least=None), float),
        default=1.0,
        metavar="F",
        help="make `run` and `over` blocks last F times as long",
    )
    option(
        "--planc-new-baseline", action="store_true", help="discard the stored baselines and trends"
    )
    option("--planc-calls", metavar="A[,B]", help="limit `explore together` to these calls")
    option("--planc-coverage", action="store_true", help="measure the coverage of the nodes' code")
    option(
        "--planc-phase", type=int, default=0, metavar="N",
        help="the number of this phase of a run; the caller renders the reports after the "
        "last one",
    )  # fmt: skip
    option(
        "--planc-phase-tags", default=None, metavar="EXPR",
        help="run only the selected scenarios that match this tag expression",
    )  # fmt: skip
    option(
        REQUEST_OPTION, action=_LoadRequest, metavar="FILE",
        help="read the other options from a file that the planc command wrote",
    )  # fmt: skip
    option(
        "--planc-progress",
        default=None,
        metavar="FILE",
        help="write progress lines to this file, or to standard output for -",
    )


def _control(text: str) -> str:
    try:
        return text if text == SURVEY else str(parse_control(text))
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error)) from None


def pytest_configure(config: pytest.Config) -> None:
    if (reports := config.option.planc_reports) is not None:
        config.option.planc_reports = absolute_path(reports, config.invocation_params.dir)
    config.pluginmanager.register(session := SessionReporter(config), SESSION)
    if index := request_of(config).index:
        config.pluginmanager.register(KeywordShortcut(config, index, session.add_deselected))
    if request_of(config).side_by_side:
        config.pluginmanager.register(SideBySide(session))
    turn_off_junit(config)
    if is_started_by_planc(config):
        config.pluginmanager.register(FolderListings())
    else:
        _load_compiler_plugin(config.pluginmanager)
    has_queues = config.getoption("tx", None) and config.getoption("maxschedchunk", 1) is None
    if has_queues and request_of(config, config.rootpath).backend != "sim":
        # Hand out tests one at a time. A pytest-xdist worker that still had a queue when the
        # exclusive scenarios begin would alternate with them and run its queue alone.
        config.option.maxschedchunk = 1


def _load_compiler_plugin(plugins: pytest.PytestPluginManager) -> None:
    """Load the plug-in that detects stale modules, in a session that loads plug-ins by name."""
    if any(plugins.has_plugin(name) or plugins.is_blocked(name) for name in _COMPILER_PLUGIN):
        return
    with suppress(ImportError):
        if find_spec(_COMPILER_PLUGIN[1]) is not None:
            plugins.import_plugin(_COMPILER_PLUGIN[1])
