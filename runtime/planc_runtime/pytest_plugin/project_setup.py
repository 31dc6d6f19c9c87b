"""Detection of the fixtures and hooks around a scenario, which keep it from running ahead."""

from types import ModuleType

import pytest

from planc_runtime.pytest_plugin.collection import GeneratedModule

_KNOWN_PACKAGES = {
    "_hypothesis_pytestplugin", "_pytest", "anyio", "planc", "planc_runtime", "pytest_asyncio",
    "pytest_cov", "pytest_lsp", "pytest_rerunfailures", "pytest_timeout", "xdist",
}  # fmt: skip
"""Their hooks and automatic fixtures prepare nothing for a scenario."""
_HOOKS = (
    "runtest_protocol", "runtest_logstart", "runtest_setup", "runtest_call", "pyfunc_call",
    "runtest_teardown",
)  # fmt: skip


def setup_around(item: pytest.Function) -> str:
    """Return a clause on what the project or a plug-in does around a test, or ""."""
    if not isinstance(item.parent, GeneratedModule):
        return "a module is ejected or hand-written"
    for name in item.fixturenames:
        definitions = item._fixtureinfo.name2fixturedefs.get(name, ())
        if not all(_is_known(each.func) for each in definitions):
            return f"the pytest fixture `{name}` applies"
    for name in _HOOKS:
        for each in getattr(item.ihook, f"pytest_{name}").get_hookimpls():
            if not _is_known(each.function):
                plugin = each.plugin if isinstance(each.plugin, ModuleType) else type(each.plugin)
                return f"`{plugin.__name__}` has the hook `pytest_{name}`"
    return ""


def has_own_loop(config: pytest.Config) -> bool:
    """Return whether the project or a plug-in takes part in running the tests of the session."""
    return not all(_is_known(e.function) for e in config.hook.pytest_runtestloop.get_hookimpls())


def has_project_plugins(config: pytest.Config) -> bool:
    """Return whether a conftest.py or a plug-in may affect a scenario.

    An installed plug-in without hooks does not count, because it only offers fixtures.
    """
    plugins = config.pluginmanager
    installed = [plugin for plugin, _ in plugins.list_plugin_distinfo()]
    for plugin in plugins.get_plugins():
        if isinstance(plugin, ModuleType):
            name = plugin.__spec__.name if plugin.__spec__ else plugin.__name__
            is_passive = plugin in installed and not plugins.get_hookcallers(plugin)
            if name.partition(".")[0] not in _KNOWN_PACKAGES and not is_passive:
                return True
    return False


def _is_known(function: object) -> bool:
    return str(getattr(function, "__module__", "")).partition(".")[0] in _KNOWN_PACKAGES
