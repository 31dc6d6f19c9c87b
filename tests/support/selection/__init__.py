"""The pytest plug-ins that decide which tests `.ci/run` and `make test` run."""

import pytest

from support.selection import (
    changes,
    fast_selection,
    journal,
    phases,
    quarters,
    rotation,
    sampling,
    shards,
)


def pytest_addoption(pluginmanager: pytest.PytestPluginManager) -> None:
    # pytest calls the later plug-ins first, so `quarters` divides the tests of one phase.
    for plugin in (sampling, rotation, quarters, phases, shards, changes, fast_selection, journal):
        pluginmanager.register(plugin)
