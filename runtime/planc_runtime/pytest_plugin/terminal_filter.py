"""Plug-in that keeps pytest's own terminal output from being a command to a CI server.

pytest prints and wraps the names, failures and captured output of planc's tests. A session without
such tests is left alone, and so are other plug-ins' summaries, which may be meant as commands.
"""

from collections.abc import Generator
from typing import Any

import pytest

from planc_host.ci_commands import DisarmedStream


class TerminalFilter:
    def __init__(self, config: pytest.Config) -> None:
        self._writer: Any = config.get_terminal_writer()
        self._stream = self._writer._file = DisarmedStream(self._writer._file)

    @pytest.hookimpl(wrapper=True, trylast=True)
    def pytest_terminal_summary(self) -> Generator[None]:
        """pytest prints its own summaries around this hook."""
        self._writer._file = self._stream.stream
        try:
            return (yield)
        finally:
            self._writer._file = self._stream
