"""The pytest plug-ins that decide which tests `.ci/run` and `make test` run."""

import pytest

from support.selection import changes, fast_selection, journal, phases, rotation, sampling, shards


def pytest_addoption(pluginmanager: pytest.PytestPluginManager) -> None:
    for plugin in (sampling, rotation, phases, shards, changes, fast_selection, journal):
        pluginmanager.register(plugin)
