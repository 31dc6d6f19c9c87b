"""Scenarios as tests of pytest: options, parameters, markers, verdicts, progress, reports.

pytest loads this package in every session of an environment in which planc is installed; whatever
is not needed before a scenario runs is therefore imported when it is. pytest finds its hooks here,
under the names that it gives them.
"""

from __future__ import annotations

import argparse
from argparse import ArgumentTypeError
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from planc_runtime.pytest_plugin.collection import planc_repeat as planc_repeat
from planc_runtime.pytest_plugin.collection import (
    pytest_collection_modifyitems as pytest_collection_modifyitems,
)
from planc_runtime.pytest_plugin.collection import pytest_generate_tests as pytest_generate_tests
from planc_runtime.pytest_plugin.collection import pytest_itemcollected as pytest_itemcollected
from planc_runtime.pytest_plugin.collection import (
    pytest_pycollect_makemodule as pytest_pycollect_makemodule,
)
from planc_runtime.pytest_plugin.execution import pytest_pyfunc_call as pytest_pyfunc_call
from planc_runtime.pytest_plugin.execution import (
    pytest_runtest_makereport as pytest_runtest_makereport,
)
from planc_runtime.pytest_plugin.session import SESSION, Session, request_of
from planc_runtime.request import REQUEST_OPTION, SessionRequest
from planc_vocabulary.limits import RUNS, STRETCH, Limit
from planc_vocabulary.plant_option import AddPlant
from planc_vocabulary.simulator_versions import VERSIONS


def _within(limit: Limit, kind: Callable[[str], float]) -> Callable[[str], float]:
    """Return an argparse type: a number inside its limit."""

    def number(text: str) -> float:
        if message := limit.violation(value := kind(text)):
            raise ArgumentTypeError(f"{message}; {limit.fix}")
        return value

    return number


class _LoadRequest(argparse.Action):
    """Expands a request file in place, so that later options override it as usual."""

    def __call__(self, parser: Any, namespace: Any, value: Any, flag: str | None = None) -> None:
        try:
            SessionRequest.load_into(namespace, Path(value))
        except (OSError, ValueError) as error:
            raise argparse.ArgumentError(self, f"cannot read the request: {error}") from None


def pytest_addoption(parser: pytest.Parser) -> None:
    group = parser.getgroup("planc", "planc: scenarios of distributed systems")
    option = group.addoption
    option("--planc-backend", default="sim", metavar="NAME", help="sim (default), local, ...")
    option("--planc-seed", type=int, default=None, metavar="N", help="seed of every scenario")
    option(
        "--planc-simulator", type=int, choices=VERSIONS, default=None, metavar="N",
        help="version of the simulator's behaviour",
    )  # fmt: skip
    option("--planc-reports", default="reports", metavar="DIR", help="where reports are written")
    option(
        "--planc-plant", action=AddPlant, metavar="BUG", help="switch a planted bug on; repeatable"
    )
    option(
        "--planc-only", action="append", metavar="PLAN::TEST", help="of this plan, run this test"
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
        help="blocks last F times as long",
    )
    option("--planc-new-baseline", action="store_true", help="forget the runs kept as a baseline")
    option("--planc-coverage", action="store_true", help="measure the coverage of the nodes' code")
    option(
        "--planc-phase", type=int, default=0, metavar="N",
        help="this is the Nth part of a run, whose reports are made when all have ended",
    )  # fmt: skip
    option(
        "--planc-phase-tags", default=None, metavar="EXPR",
        help="of what is chosen, this part runs the scenarios with these tags",
    )  # fmt: skip
    option(
        REQUEST_OPTION, action=_LoadRequest, metavar="FILE",
        help="read the other options from a file that the planc command wrote",
    )  # fmt: skip
    option("--planc-progress", default=None, metavar="FILE", help="write progress lines (- : out)")


def _control(text: str) -> str:
    from planc_vocabulary.controls.settings import SURVEY, parse_control

    try:
        return text if text == SURVEY else str(parse_control(text))
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error)) from None


def pytest_configure(config: pytest.Config) -> None:
    config.pluginmanager.register(Session(config), SESSION)
    if request_of(config).backend != "sim" and config.getoption("maxschedchunk", 1) is None:
        # A worker of pytest-xdist that still has a pile when the exclusive scenarios begin would
        # take turns with them, and run its pile alone.
        config.option.maxschedchunk = 1
