"""The process that holds the cluster of a fixture.

It reads lines of `[id, method, arguments]`, and writes lines of `[id, value, problems]`. Its last
line has no id. The end of its input stops the cluster.
"""

import itertools
import json
import os
import shutil
import signal
import sys
from argparse import Namespace
from collections import defaultdict
from contextlib import suppress
from pathlib import Path
from typing import Any

from planc.cli.engine_options import place_of
from planc.cli.output.progress import NoticeDisplay
from planc.errors import UsageError
from planc.execution.runner.report_dir import scratch_dir
from planc.execution.runner.request import RunRequest
from planc.live.held_cluster import HeldCluster, Unresponsive
from planc.live.input_lines import InputLines
from planc.live.statement_compiler import CompileError
from planc.live.up_session import BACKENDS, UpSession
from planc_runtime.remote.tunnel import Contact

_ATTACHED_LINES = 200
Answer = tuple[Any, list[str]]


class Methods:
    def __init__(self, cluster: HeldCluster) -> None:
        self._cluster = cluster
        self._numbers = itertools.count()
        self._statements: list[int] = []
        self._before_test = 0
        """The number of statements of other fixtures, whose faults outlast a test."""
        self._logs = defaultdict[str, list[str]](list)
        self._is_in_test = False

    def wait_ready(self) -> Answer:
        return None, []

    def begin_test(self) -> Answer:
        if self._is_in_test:
            self.end_test()  # A timeout has failed the last test before its faults were undone.
        self._is_in_test = True
        self._before_test = len(self._statements)
        return None, []

    def end_test(self) -> Answer:
        """Return the warnings, and the hints for a failure."""
        self._is_in_test = False
        problems = self._cluster.check(self._statements[self._before_test :])
        del self._statements[self._before_test :]
        exits, self._cluster.exits = self._cluster.exits, []
        allowed = [f"{text} ({cause})" for text, cause in exits if cause]
        remarks = [*allowed, *self._cluster.warnings], self._cluster.hints
        self._cluster.warnings, self._cluster.hints = [], []
        return remarks, [*(text for text, cause in exits if not cause), *problems]

    def end_fixture(self) -> Answer:
        self._before_test = 0
        return self.end_test()

    def url(self, node: str, port: str | None) -> Answer:
        return self._cluster.url(self._cluster.find(node), port), []

    def run(self, text: str, *, is_block: bool = False) -> Answer:
        self._statements.append(number := next(self._numbers))
        return number, self._cluster.execute(number, text, is_block=is_block)

    def inject(self, text: str) -> Answer:
        number, problems = self.run(text, is_block=True)
        if problems:
            self.undo(number, is_judged=False)
        return number, problems

    def undo(self, number: int, *, is_judged: bool) -> Answer:
        return None, self._cluster.leave(number, is_judged=is_judged)

    def connecting(self) -> Answer:
        self._cluster.report(Contact.CERTAIN)
        return None, []

    def log(self, node: str) -> Answer:
        self._cluster.report(Contact.POSSIBLE)  # The test may wait for a line about the fault.
        return self._log(node)

    def _log(self, node: str) -> Answer:
        problems = self._cluster.flush()
        for host, text in self._cluster.logs:
            self._logs[host].append(text)
        self._cluster.logs.clear()
        return "".join(self._logs[self._cluster.find(node)["host"]]), problems

    def log_tails(self) -> Answer:
        labels = map(self._cluster.label, self._cluster.nodes)
        return {e: "\n".join(self._log(e)[0].splitlines()[-_ATTACHED_LINES:]) for e in labels}, []


class ClusterServer:
    def __init__(self) -> None:
        # Whatever else is printed, such as the progress of a build, must not look like a response.
        self._responses = os.dup(1)
        os.dup2(2, 1)
        self._was_asked_to_stop = False
        self._input = InputLines(lambda: signal.raise_signal(signal.SIGINT))

    def main(self, settings: dict[str, Any]) -> None:
        # A background job inherits that the signal is ignored.
        signal.signal(signal.SIGINT, signal.default_int_handler)
        self._input.start()
        answer: Answer
        try:
            answer = self._run(**settings), []
        except (UsageError, CompileError) as error:
            answer = None, [_text_of(error)]
        signal.signal(signal.SIGINT, signal.SIG_IGN)
        self._respond(None, answer)

    def _run(
        self,
        plan: str,
        on: str | None,
        default: str | None,
        clusters: list[str],
        reports: str | None,
        coverage: str | None,
        request: dict[str, Any],
    ) -> dict[str, str]:
        """Hold the cluster. Its files are copied to the folder `coverage`, if there is one."""
        if on not in (None, *BACKENDS):
            raise UsageError(
                f"a test cannot reach nodes on {on}", 'write on="local" or on="docker"'
            )
        session = UpSession(plan, clusters, self._serve)
        backend = session.backend(on or (default if default in BACKENDS else None))
        project, place = session.project, place_of(Namespace(allow_remote_engine=False), [backend])
        shared = project.reports(Path(reports) if reports else None)
        with scratch_dir(shared, ".fixture-") as scratch:
            scratch.chmod(0o755)  # A node may run as another user.
            run = RunRequest(root=project.root, backend=backend, reports=scratch, **request)
            folder = session.run(run, place.sessions, NoticeDisplay())
            if not self._was_asked_to_stop:
                raise UsageError("the cluster was stopped from outside")
            if coverage:
                with suppress(shutil.Error):  # A node may have left files that are not readable.
                    shutil.copytree(folder, coverage, symlinks=True, dirs_exist_ok=True)
        key = folder.parents[1].relative_to(scratch).as_posix()
        return {"root": str(project.root), "reports": str(shared), "key": key}

    def _serve(self, cluster: HeldCluster) -> None:
        methods = Methods(cluster)
        while True:
            id, method, arguments = json.loads(self._input.next(cluster))
            if method == "stop":
                self._was_asked_to_stop = True
                return
            try:
                self._respond(id, getattr(methods, method)(**arguments))
            except Unresponsive:
                raise
            except UsageError as error:
                self._respond(id, (None, [_text_of(error)]))

    def _respond(self, id: int | None, answer: Answer) -> None:
        with suppress(OSError), open(self._responses, "wb", closefd=False) as file:
            file.write(json.dumps([id, *answer]).encode() + b"\n")


def _text_of(error: Exception) -> str:
    help = isinstance(error, UsageError) and error.help
    return f"{error}\nhelp: {help}" if help else str(error)


if __name__ == "__main__":
    with suppress(KeyboardInterrupt):
        ClusterServer().main(json.loads(sys.argv[1]))
