"""Process that computes diagnostics for the language server.

A check runs the compiler on a snapshot of the open buffers while the server keeps handling
requests. Syntax trees of unchanged files are reused between checks.

    python -m planc.tools.lsp.diagnostics_process

The process reads requests from standard input until it closes, and writes responses to standard
output. Messages are pickles, and both processes run the same planc version.
"""

import os
import pickle
import signal
import sys
from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from queue import SimpleQueue
from threading import Thread
from typing import IO

from planc.advice import advise
from planc.analysis import Analyzer
from planc.analysis import Project as Analysed
from planc.diagnostics import Diagnostic, Diagnostics
from planc.source import SourceFile, load
from planc.source.load import from_text
from planc.syntax import parse
from planc.syntax.nodes import File
from planc.tools.lsp.lint_diagnostics import lint

Parsed = tuple[SourceFile, File, list[Diagnostic]]


@dataclass(frozen=True)
class CheckResult:
    """Diagnostics by file, and the sources of the files that have any."""

    found: Mapping[str, list[Diagnostic]]
    sources: Mapping[str, SourceFile]


@dataclass
class ProjectChecker:
    """Checks one project and caches its syntax trees. It is not thread-safe."""

    root: str
    _parsed_files: dict[str, Parsed] = field(default_factory=dict)

    def check(self, texts: Mapping[str, str], paths: Iterable[str]) -> CheckResult:
        """Analyse files and their libraries. `texts` holds the content of the open files."""
        parsed: dict[str, Parsed] = {}

        def read(path: str) -> tuple[File, list[Diagnostic]]:
            parsed[path] = self._parse(path, texts.get(path))
            return parsed[path][1], list(parsed[path][2])

        project = Analysed(Path(self.root), read)
        analyzer = Analyzer(project)
        plans = {path: analyzer.plan(path) for path in sorted(paths)}
        found: dict[str, list[Diagnostic]] = {path: [] for path in parsed}
        linted = lint(analyzer, plans, {path: each[0] for path, each in parsed.items()})
        for each in Diagnostics([*advise(analyzer, project.problems.all()), *linted]):
            found.setdefault(each.span.path, []).append(each)
        self._parsed_files = parsed
        sources = {path: each[0] for path, each in parsed.items() if found.get(path)}
        for path in found.keys() - parsed.keys():
            sources[path] = load(Path(self.root, path), Path(self.root))
        return CheckResult(found, sources)

    def _parse(self, path: str, text: str | None) -> Parsed:
        root = Path(self.root)
        source = from_text(text, path) if text is not None else load(root / path, root)
        cached = self._parsed_files.get(path)
        if cached and cached[0].text == source.text and cached[0].problems == source.problems:
            return cached
        return (source, *parse(source))


@dataclass(frozen=True)
class CheckRequest:
    """The arguments of `ProjectChecker.check`, and the project root."""

    root: str
    texts: Mapping[str, str]
    paths: tuple[str, ...]


def serve() -> None:
    """Handle requests until the pipe closes, which happens at the latest when the server exits."""
    queue: SimpleQueue[CheckRequest] = SimpleQueue()
    Thread(target=_read, args=(sys.stdin.buffer, queue), daemon=True).start()
    responses = os.fdopen(os.dup(1), "wb")
    # Redirect stdout so that output from libraries cannot corrupt the responses.
    os.dup2(2, 1)
    # Ctrl-C is meant for the server. This process exits when its pipe closes.
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    checkers: dict[str, ProjectChecker] = {}
    while True:
        request = queue.get()
        checker = checkers.setdefault(request.root, ProjectChecker(request.root))
        response: CheckResult | Exception
        try:
            response = checker.check(request.texts, request.paths)
        except Exception as error:
            response = error
        responses.write(pickle.dumps(response))
        responses.flush()


def _read(requests: IO[bytes], queue: SimpleQueue[CheckRequest]) -> None:
    """Queue requests, and exit the process when the pipe closes, even if a check is stuck."""
    with suppress(EOFError, pickle.UnpicklingError):
        while True:
            queue.put(pickle.load(requests))
    os._exit(0)


if __name__ == "__main__":
    # Import the module under its real name, which pickle records for its classes.
    from planc.tools.lsp import diagnostics_process

    diagnostics_process.serve()
