"""A pytest session in a runner, with the methods of a local process.

It writes the session's progress lines and files where a local session would write them.
"""

import itertools
import json
import os
import posixpath
import shlex
import signal
import socket
import subprocess
import threading
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import fields
from pathlib import Path, PurePosixPath
from typing import Any, Protocol

from planc.execution.runner.pytest_supervisor import PYTEST
from planc.execution.runner.request import RunRequest
from planc_host.platform_support import WINDOWS, host_system
from planc_host.system_calls.processes import KILL
from planc_host.written_files.listing import announce
from planc_runtime.remote import protocol
from planc_runtime.report import analyze, render
from planc_runtime.results import manifest, progress_messages
from planc_runtime.session.request import SessionRequest

_LOCAL_FIELDS = ("reports", "progress", "watchdog_fd", "lock_fd", "render_reports", "direct")
_FILES_WITH_PATHS = ("summary.json", "events.jsonl", "pytest.log", "lines.json", "journal.json")
_NUMBERS = itertools.count(1)


class Site(Protocol):
    """What differs between the places in which a runner can be."""

    @property
    def arguments(self) -> Sequence[str]:
        """The options that a replay command needs to get there."""

    @property
    def variables(self) -> Sequence[str]:
        """The environment variables whose values the runner redacts."""

    def folders(self, request: RunRequest) -> tuple[PurePosixPath, PurePosixPath]:
        """Return the runner's paths of the project and of the reports."""

    def environment(self, request: RunRequest) -> dict[str, str]:
        """Return the variables that a session gets in addition to the runner's."""

    def pytest_arguments(self, request: RunRequest) -> Sequence[str]: ...


class RemoteSession:
    pid = 0

    def __init__(self, request: RunRequest, site: Site, progress: int) -> None:
        self.request = request
        self.number = next(_NUMBERS)
        self.returncode: int | None = None
        self.signals: list[int] = []
        """The signals that were requested and not yet sent."""
        self.on_signal: Callable[[], object] = lambda: None
        self._site = site
        self._root, self._reports = site.folders(request)
        self._exchanged = [*request.exchanged, *([Path(request.points)] if request.points else [])]
        self._progress = os.dup(progress)
        held = request.hold_fd
        self.channel = None if held is None else socket.socket(fileno=socket.dup(held))
        self._exited = threading.Event()
        self._begun = False

    def own_files(self) -> Iterator[bytes]:
        """Yield the messages with the files that the session changes."""
        files = {self._remote(path): path for path in self._exchanged}
        if self.request.phase > 1:
            files[str(self._reports / manifest.FILE_NAME)] = (
                self.request.reports / manifest.FILE_NAME
            )
        for name, path in files.items():
            yield from protocol.file_messages(name, path)

    def start_fields(self) -> dict[str, Any]:
        request = self.request
        request_file = protocol.WORK / f"request-{self.number}.json"
        names = (each.name for each in fields(SessionRequest) if each.name not in _LOCAL_FIELDS)
        changed = {
            "render_reports": False,
            "points": request.points and self._remote(Path(request.points)),
        }
        # These arguments are spelled differently on Windows.
        modules = (os.path.relpath(each, request.root) for each in request.modules)
        spellings = {os.devnull: "/dev/null", **{each: Path(each).as_posix() for each in modules}}
        arguments = [spellings.get(each, each) for each in request.arguments(request_file)]
        return {
            "session": self.number,
            "root": str(self._root),
            "reports": str(self._reports),
            "exchanged": [*map(self._remote, self._exchanged)],
            "request": {name: getattr(request, name) for name in names} | changed,
            "request_file": str(request_file),
            "arguments": [*PYTEST[1:], *arguments, *self._site.pytest_arguments(request)],
            "environment": self._site.environment(request),
            "secret_variables": list(self._site.variables),
        }

    def _remote(self, path: Path) -> str:
        relative = Path(os.path.relpath(path, self.request.root)).as_posix()
        return posixpath.normpath(self._root / relative)

    # --- messages from the runner

    def _target_of(self, path: PurePosixPath) -> Path | None:
        """Return where a file belongs. The runner runs the plan's code, so it is not trusted."""
        exchanged = {f"{protocol.EXCHANGED}/{n}": each for n, each in enumerate(self._exchanged)}
        if str(path) in exchanged:
            return exchanged[str(path)]
        if ".." in path.parts or not all(map(_is_valid_name, path.parts)):
            return None
        if path.parent == PurePosixPath(protocol.PROJECT, protocol.BASELINES):
            is_baseline = path.suffix == ".json"
            return self.request.root / protocol.BASELINES / path.name if is_baseline else None
        if path.parts[:1] != (protocol.REPORTS,) or not path.parts[1:]:
            return None
        target = self.request.reports.joinpath(*path.parts[1:])
        is_inside = target.parent.resolve().is_relative_to(self.request.reports.resolve())
        return target if is_inside else None

    def store(self, message: protocol.Message) -> None:
        """Store a part of a file."""
        if (target := self._target_of(PurePosixPath(message.fields["path"]))) is None:
            return
        if message.fields["first"]:
            announce(target)
        if target == self.request.reports / manifest.FILE_NAME and not self._begun:
            self._begin(target, message)
            return
        protocol.store_chunk(message, target)
        if message.fields["last"] and target.name in _FILES_WITH_PATHS:
            text = self._localized(target.read_bytes().decode(errors="surrogateescape"))
            target.write_bytes(text.encode(errors="surrogateescape"))

    def _begin(self, target: Path, message: protocol.Message) -> None:
        """Remove the earlier results of the session's plans, when its manifest has arrived."""
        request = self.request
        protocol.store_chunk(message, received := target.with_name(".planc-received.json"))
        if message.fields["last"]:
            plans = json.loads(received.read_bytes())["plans"]
            prepare = manifest.continue_run if request.phase > 1 else manifest.begin_run
            prepare(request.reports, plans, new_baseline=request.new_baseline)
            received.replace(target)
            self._begun = True

    def _localized(self, text: str) -> str:
        """Rewrite JSON text, so that its paths and replay commands work on this host."""
        request = self.request
        replacements = {
            str(self._reports): str(request.reports.absolute()),
            str(self._root): str(request.root.absolute()),
        }
        # Where the runner mirrors this host below one folder, that applies to every other path.
        if (mirror := str(self._root).removesuffix(str(request.root.absolute()))) != str(
            self._root
        ):
            replacements[f"{mirror}/"] = "/"
        for backend in request.backends:
            options = shlex.join(["--on", backend, *self._site.arguments, "--seed"])
            replacements[f" --on {backend} --seed "] = f" {options} "
        for remote, local in replacements.items():
            # JSON may or may not escape the letters beyond ASCII.
            for spelling in {json.dumps(remote, ensure_ascii=each)[1:-1] for each in (True, False)}:
                text = text.replace(spelling, json.dumps(local)[1:-1])
        return text

    def progress(self, line: str) -> None:
        data = self._localized(line).encode() + b"\n"
        with suppress(OSError):  # The reader has gone.
            while data:
                data = data[os.write(self._progress, data) :]

    def fail(self, text: str, help: str) -> None:
        self.progress(progress_messages.encode(progress_messages.SessionError(text, help)))

    def render(self) -> None:
        if self.request.render_reports and self._begun and not self.request.phase:
            render(analyze(self.request.reports))

    def exit(self, status: int) -> None:
        self.returncode = status
        os.close(self._progress)
        if self.channel is not None:
            self.channel.close()
        self._exited.set()

    # --- the methods of a process

    def poll(self) -> int | None:
        return self.returncode

    def wait(self, timeout: float | None = None) -> int:
        if not self._exited.wait(timeout):
            raise subprocess.TimeoutExpired("pytest", timeout or 0.0)
        assert self.returncode is not None
        return self.returncode

    def send_signal(self, number: int) -> None:
        if self.returncode is None:
            self.signals.append(number)
            self.on_signal()

    def terminate(self) -> None:
        self.send_signal(signal.SIGINT)

    def kill(self) -> None:
        self.send_signal(KILL)


def _is_valid_name(name: str) -> bool:
    """Return whether this host can have a file of that name. Nodes may use any name of Linux."""
    return host_system() != WINDOWS or not set(name) & set('<>:"\\|?*')
