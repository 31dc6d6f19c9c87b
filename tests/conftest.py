"""Settings for every test session."""

import os
import signal
import sys
import warnings
from collections.abc import Iterator
from pathlib import Path

import pytest
from hypothesis import HealthCheck, settings
from hypothesis.internal.conjecture import providers
from hypothesis.internal.constants_ast import Constants

from planc_host.platform_support import host_system
from planc_host.startup_tuning import postpone_collections, resume_collections
from support import cpu_waits, host_overload, portable_tests, selection, shared_modules, timeouts
from support.launch import plugin as launch_plugin
lazy from planc_runtime.report.html import compile_templates

# The duration of an example depends more on the host's other work than on the code.
settings.register_profile("planc", deadline=None, suppress_health_check=[HealthCheck.too_slow])
# CI uses fixed examples, so that a change does not fail for an old bug that a new example happens
# to find. `python -m tests.acceptance.soak.properties` searches for those.
settings.register_profile("same", settings.get_profile("planc"), derandomize=True, database=None)

SAME = os.environ.get("PLANC_SAME_EXAMPLES") == "1"
settings.load_profile("same" if SAME else "planc")
if SAME:
    # Hypothesis also draws the constants of our loaded modules, which depend on the earlier tests.
    providers._get_local_constants = Constants
FEWER = 4
"""Divisor for the number of fixed examples, which find nothing new when they are repeated."""

_SETTINGS = "_hypothesis_internal_use_settings"
"""Where Hypothesis keeps the settings of a test."""

# These plug-ins serve only planc's own tests, and would double the time of each nested pytest.
OURS_ALONE = (
    "pytest-lsp",
    "anyio",
    "asyncio",
    "hypothesispytest",
    "rerunfailures",
    "pytest_cov",
    "timeout",
)


def pytest_addoption(pluginmanager: pytest.PytestPluginManager) -> None:
    pluginmanager.register(selection)
    pluginmanager.register(launch_plugin)
    pluginmanager.register(cpu_waits)


@pytest.hookimpl(tryfirst=True)
def pytest_configure(config: pytest.Config) -> None:
    """Silence pytest-asyncio's request for a setting. It is installed as a dependency of
    pytest-lsp.

    The warning comes before pytest's filters apply. The setting cannot be in pyproject.toml,
    because unknown options are errors there and users who only run plans do not have
    pytest-asyncio.
    """
    warnings.filterwarnings("ignore", message=".*asyncio_default_fixture_loop_scope")
    if signal.getsignal(signal.SIGINT) is signal.SIG_IGN:
        # A shell ignores SIGINT in background jobs, so tests that send Ctrl-C would hang.
        signal.signal(signal.SIGINT, signal.default_int_handler)
    # Users have bytecode caches, and a fault or a stale cache can show a bug only if they exist.
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
    # JUnit reports have more attributes on these services.
    for name in ("GITHUB_ACTIONS", "GITLAB_CI", "CIRCLECI"):
        os.environ.pop(name, None)
    # The number of clusters that a test starts must not depend on the load of the host.
    os.environ["PLANC_STACKS"] = "1"
    # Child processes import the same modules, so write their bytecode during collection.
    sys.dont_write_bytecode = False
    # Each worker would compile all of planc again, as pytest does for the package of a plug-in.
    rewritten = getattr(config.pluginmanager.rewrite_hook, "_must_rewrite", set())
    rewritten -= {"planc", "planc_runtime"}
    rewritten.add("planc_runtime.testing")
    # .ci/interpreters runs some tests without the extra `test`.
    if config.pluginmanager.hasplugin("rerunfailures"):
        config.pluginmanager.register(host_overload)
    if config.pluginmanager.hasplugin("timeout"):
        config.pluginmanager.register(timeouts)


def pytest_collectstart(collector: pytest.Collector) -> None:
    """A full garbage collection scans every test and module, so tune it as planc's sessions do."""
    if isinstance(collector, pytest.Session):
        postpone_collections()


def pytest_ignore_collect(collection_path: Path) -> bool | None:
    return portable_tests.is_left_out(collection_path) or None


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Assign the tiers before `-m` selects by them, and try fewer examples if they are fixed."""
    for item in items:
        if not any(map(item.get_closest_marker, ("process", "system"))):
            item.add_marker(pytest.mark.unit)
        if portable_tests.needs_linux(item.nodeid):
            item.add_marker(pytest.mark.only_on("Linux"))
        if (only := item.get_closest_marker("only_on")) and host_system() not in only.args:
            item.add_marker(pytest.mark.skip(f"it needs {' or '.join(only.args)}"))
    tests = {getattr(item, "function", None) for item in items} if SAME else set()
    for test in tests:
        if own := getattr(test, _SETTINGS, None):
            fewer = max(1, own.max_examples // FEWER)
            setattr(test, _SETTINGS, settings(own, max_examples=fewer))


def pytest_collection_finish() -> None:
    """Stop writing bytecode in this process, because tests write modules and import them here.

    If a module is rewritten within a second and keeps its length, Python would use the stale
    bytecode. The programs that a test starts do write bytecode.
    """
    compile_templates()
    shared_modules.share_with_nodes()
    resume_collections()
    sys.dont_write_bytecode = True


@pytest.fixture(autouse=True)
def without_earlier_secrets() -> None:
    """The secrets of a scenario outlast it, and those of a test may be any word."""
    module = sys.modules.get("planc_runtime.results.known_secrets")
    if module and (module.SECRETS.logins or module.SECRETS.of_scenario):
        module.SECRETS.logins.clear()
        module.SECRETS.begin_scenario(())


@pytest.fixture(scope="session", autouse=True)
def processes_of_tests(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Speed up child processes: they load fewer plug-ins. Keep their secrets out of the home."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("PYTEST_ADDOPTS", " ".join(f"-p no:{name}" for name in OURS_ALONE))
        patch.setenv("XDG_STATE_HOME", str(tmp_path_factory.mktemp("state")))
        yield
