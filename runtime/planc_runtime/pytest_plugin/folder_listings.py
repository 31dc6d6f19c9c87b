"""Pytest plug-in that lists each folder once in a session that a planc command started.

The command names every module, and pytest collects the whole folder again for each file that is
named. That is 250,000 collectors for a folder with 500 plans.
"""

from collections.abc import Generator

import pytest


class FolderListings:
    def __init__(self) -> None:
        self._reports: dict[pytest.Collector, pytest.CollectReport] = {}

    @pytest.hookimpl(tryfirst=True)
    def pytest_make_collect_report(
        self, collector: pytest.Collector
    ) -> pytest.CollectReport | None:
        return self._reports.get(collector)

    @pytest.hookimpl(specname="pytest_make_collect_report", wrapper=True)
    def pytest_keep_collect_report(
        self, collector: pytest.Collector
    ) -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
        report = yield
        if report.passed and isinstance(collector, pytest.Directory):
            self._reports[collector] = report
        return report
