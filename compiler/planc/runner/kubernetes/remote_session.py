"""A pytest session in the runner pod, with the methods of a local process.

It writes the session's progress lines and files where a local session would write them.
"""

from __future__ import annotations

import json
import os
import shlex
import signal
import subprocess
import threading
from collections.abc import Callable
from contextlib import suppress
from dataclasses import fields
from pathlib import Path, PurePosixPath
from typing import Any

from planc.runner.kubernetes.target import BACKEND, Target
from planc.runner.pytest_supervisor import PYTEST
from planc.runner.request import RunRequest
from planc_runtime.kubernetes.runner import protocol
from planc_runtime.report import analyze, render
from planc_runtime.results import manifest, progress_messages
from planc_runtime.session_request import SessionRequest
from planc_vocabulary.system_calls.processes import KILL

_INHERITED = ("PYTHONHASHSEED", "PYTHONUNBUFFERED", "PYTEST_DISABLE_PLUGIN_AUTOLOAD")
_LOCAL_FIELDS = ("reports", "progress", "watchdog_fd", "lock_fd", "render_reports", "direct")
_FILES_WITH_PATHS = ("summary.json", "events.jsonl")


class RemoteSession:
    pid = 0

    def __init__(self, request: RunRequest, target: Target, progress: int) -> None:
        self.request = request
        self.returncode: int | None = None
        self.signals: list[int] = []
        """The signals that were requested and not yet sent."""
        self.on_signal: Callable[[], object] = lambda: None
        self._target = target
        self._progress = os.dup(progress)
        self._exited = threading.Event()
        self._begun = False

    def start_fields(self) -> dict[str, Any]:
        request, variables = self.request, self._target.variables
        request_file, environment = protocol.WORK / "request.json", request.environment()
        names = (each.name for each in fields(SessionRequest) if each.name not in _LOCAL_FIELDS)
        # Scenarios share the namespace, so a `-n` in the project's `addopts` must not apply.
        serial = () if request.isolated else ("-n", "0")
        return {
            "request": {name: getattr(request, name) for name in names} | {"render_reports": False},
            "request_file": str(request_file),
            "arguments": [*PYTEST[1:], *request.arguments(Path(request_file)), *serial],
            "environment": {k: v for k, v in environment.items() if k in (*_INHERITED, *variables)},
            "secret_variables": list(variables),
        }

    # --- messages from the pod

    def store(self, message: protocol.Message) -> None:
        """Store a part of a file. The pod runs the plan's code, so its paths are not trusted."""
        path = PurePosixPath(message.fields["path"])
        baselines = PurePosixPath(protocol.PROJECT, protocol.BASELINES)
        if path.parent == baselines and path.suffix == ".json":
            target = self.request.root / protocol.BASELINES / path.name
        elif path.parts[:1] == (protocol.REPORTS,) and path.parts[1:] and ".." not in path.parts:
            target = self.request.reports.joinpath(*path.parts[1:])
            if not target.parent.resolve().is_relative_to(self.request.reports.resolve()):
                return
        else:
            return
        if target == self.request.reports / manifest.FILE_NAME and not self._begun:
            self._begin(target, message)
            return
        protocol.store_chunk(message, target)
        if message.fields["last"] and target.name in _FILES_WITH_PATHS:
            text = target.read_text(encoding="utf-8", errors="surrogateescape")
            target.write_text(self._localized(text), encoding="utf-8", errors="surrogateescape")

    def _begin(self, target: Path, message: protocol.Message) -> None:
        """Remove the earlier results of the session's plans, when its manifest has arrived."""
        request = self.request
        protocol.store_chunk(message, received := target.with_name(".received.json"))
        if message.fields["last"]:
            plans = json.loads(received.read_bytes())["plans"]
            prepare = manifest.continue_run if request.phase > 1 else manifest.begin_run
            prepare(request.reports, plans, new_baseline=request.new_baseline)
            received.replace(target)
            self._begun = True

    def _localized(self, text: str) -> str:
        """Rewrite JSON text, so that its paths and replay commands work on this host."""
        options = f" --on {BACKEND} {shlex.join(self._target.arguments)} --seed "
        for remote, local in (
            (protocol.WORK / protocol.REPORTS, self.request.reports.absolute()),
            (protocol.WORK / protocol.PROJECT, self.request.root.absolute()),
            (f" --on {BACKEND} --seed ", options),
        ):
            text = text.replace(str(remote), json.dumps(str(local))[1:-1])
        return text

    def progress(self, line: str) -> None:
        data = self._localized(line).encode() + b"\n"
        with suppress(BrokenPipeError):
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
