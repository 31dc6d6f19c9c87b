"""Pytest plug-in that does not import the modules of which `planc run -k` can select nothing.

pytest still makes the selection. A module is left out only if the compiler's index has all names
of its tests. It does not if a plan has parameters, or if a conftest.py or another plug-in can add
tests, keywords or marks.
"""

from collections.abc import Callable, Mapping
from functools import cache
from typing import Any

import pytest
lazy from _pytest.mark import KeywordMatcher
lazy from _pytest.mark.expression import Expression

from planc_runtime.pytest_plugin.collection import GeneratedModule, register_tag, title_keywords
from planc_runtime.pytest_plugin.scenario_items import DECLARATION, CollectedTest, PlanInProject
from planc_runtime.session.request import IndexedTest

_COLLECTION_HOOKS = (
    "collect_directory", "collect_file", "collection", "collection_modifyitems", "collectreport",
    "collectstart", "deselected", "generate_tests", "itemcollected", "make_collect_report",
    "pycollect_makeitem", "pycollect_makemodule",
)  # fmt: skip
"""The hooks that can change a test before `-k` applies, or that see the deselected ones."""
_KNOWN_PACKAGES = {"_pytest", "anyio", "planc", "planc_runtime", "xdist"}
"""These come with planc, and add no further name to a scenario."""
_POSSIBLE_NAMES = (DECLARATION, "__signature__", "__test__", "timeout")
"""Whether every scenario has these keywords depends on pytest's version and on its plug-ins."""


class KeywordShortcut:
    def __init__(
        self,
        config: pytest.Config,
        index: Mapping[str, list[IndexedTest]],
        deselect: Callable[[CollectedTest], object],
    ) -> None:
        self._config = config
        self._root = config.invocation_params.dir
        self._index = {self._root / module: tests for module, tests in index.items()}
        self._deselect = deselect
        self._is_plain = cache(_is_plain)
        # pluggy would evaluate a property when it registers the plug-in, which is too early.
        self._expression = cache(self._decidable_expression)
        self._other_paths = [each for each in config.args if each not in index]
        # The command line has only one module of each folder.
        config.args[:] = [*index, *self._other_paths]

    @pytest.hookimpl(tryfirst=True)
    def pytest_make_collect_report(
        self, collector: pytest.Collector
    ) -> pytest.CollectReport | None:
        tests = self._index.get(collector.path) if type(collector) is GeneratedModule else None
        if not tests or self._expression() is None or not self._is_plain(collector.parent):
            return None
        if self._may_select(collector, tests):
            return None
        for test in tests:
            name, fields = test["name"], test["fields"]
            plan = PlanInProject(self._root, fields["source"], fields["plan"])
            self._deselect(CollectedTest(f"{collector.nodeid}::{name}", plan, name, 0, fields))
            for tag in test["tags"]:
                register_tag(self._config, tag)
        return pytest.CollectReport(collector.nodeid, "passed", None, [])

    def _decidable_expression(self) -> Any:
        """Return the expression of `-k`, or None if the index cannot decide it.

        pytest has loaded the conftest.py files of all named modules before it imports the first.
        """
        option, hooks = self._config.option, self._config.pluginmanager.hook
        packages = {
            str(getattr(each.function, "__module__", "")).partition(".")[0]
            for name in _COLLECTION_HOOKS
            for each in getattr(hooks, f"pytest_{name}").get_hookimpls()
        }
        if packages - _KNOWN_PACKAGES or self._other_paths or option.planc_repeat > 1:
            return None
        try:
            return Expression.compile(text) if (text := option.keyword.lstrip()) else None
        except Exception:
            # pytest reports the mistake. The type of the error depends on its version.
            return None

    def _may_select(self, module: Any, tests: list[IndexedTest]) -> bool:
        of_module = KeywordMatcher.from_item(module)
        possibly = KeywordMatcher(set(_POSSIBLE_NAMES))
        is_certain = True

        def matches(word: str, /, **arguments: object) -> bool:
            nonlocal is_certain
            is_certain &= not (arguments or possibly(word))
            return of_module(word) or of_test(word)

        for test in tests:
            titles = title_keywords(test["fields"]["title"], *test["parts"])
            names = {test["name"], *test["tags"], *titles}
            of_test = KeywordMatcher(names)
            if self._expression().evaluate(matches) or not is_certain:
                return True
        return False


def _is_plain(folder: Any) -> bool:
    """Return whether a folder's tests get no parameters from fixtures or from inherited marks."""
    info = folder.session._fixturemanager.getfixtureinfo(folder, None, None)
    fixtures = (each for named in info.name2fixturedefs.values() for each in named)
    return all(each.params is None for each in fixtures) and not any(folder.iter_markers())
