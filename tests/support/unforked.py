"""Simulations in the test's own process, for tests that spy on them, or that need many.

A fork of a worker that has collected all tests costs more than a small simulation.
Such a simulation has no private files, so its nodes must write only below their data directories.
"""

from unittest import mock

lazy from planc_runtime.engine import run


def simulating_in_this_process():
    return mock.patch(
        "planc_runtime.engine.single_run.run_isolated",
        lambda execute, config, settings, backend: execute(config, settings),
    )


def run_scenario(*arguments):
    with simulating_in_this_process():
        return run.run_scenario(*arguments)
