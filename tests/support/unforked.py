"""Simulations in the test's own process, for a test that spies on them or counts their calls.

Such a simulation has no private files, so its nodes must write only below their data directories.
"""

from unittest import mock


def simulating_in_this_process():
    return mock.patch(
        "planc_runtime.engine.single_run.run_isolated",
        lambda execute, config, settings, backend: execute(config, settings),
    )
