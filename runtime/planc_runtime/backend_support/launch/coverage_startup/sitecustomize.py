"""Python start-up hook that measures code coverage in each Python process of a node.

Python imports the first `sitecustomize` on its path. This one shadows the environment's own and
therefore also runs it. It must work in any interpreter that a node uses, so it does not import
planc.

The data is kept in memory and published by an atomic rename. A process that dies at any moment
leaves the data of the previous second and never a partial file.
"""

import atexit
import contextlib
import importlib.machinery
import importlib.util
import os
import signal
import socket
import sys
import threading
import time
import types
import uuid
from pathlib import Path
from typing import Any

_SAVE_SIGNAL = signal.SIGRTMIN + 13
"""Must match linux/supervisor/coverage_flush.py."""

_PERIOD = float(os.environ.get("PLANC_COVERAGE_EVERY", "1"))
"""Seconds between periodic saves, for processes that are killed by another process."""

_SHARE = 0.02
"""The maximum fraction of a node's time that periodic saves may take."""


class _Measurement:
    def __init__(self, coverage: Any, settings: Path) -> None:
        self._new_data = coverage.CoverageData
        self._measured = coverage.Coverage(data_file=None, config_file=str(settings))
        self._target = settings.with_name(f".coverage.{settings.stem}.{uuid.uuid4().hex}")
        self._saving = False
        self._save_requested = False
        self._took = 0.0

    def start(self) -> None:
        self._measured.start()
        atexit.register(self.save)
        signal.signal(_SAVE_SIGNAL, self._on_save)
        if signal.getsignal(signal.SIGTERM) is signal.SIG_DFL:
            signal.signal(signal.SIGTERM, self._on_terminate)
        _notify_supervisor("hello")
        threading.Thread(
            target=self._request_periodic_saves, name="planc coverage", daemon=True
        ).start()

    def save(self) -> None:
        """Publish all data so far. A signal can request another save while one is in progress."""
        self._save_requested = True
        if self._saving:
            return
        self._saving = True
        try:
            while self._save_requested:
                self._save_requested = False
                self._publish()
        except Exception as error:
            # A full disk must not crash the node, which does not know that it is measured.
            print(f"planc: coverage was not saved: {error!r}", file=sys.stderr)
        finally:
            self._saving = False

    def _publish(self) -> None:
        start_time = time.monotonic()
        target = self._target.with_name(f"{self._target.name}.{os.getpid()}")
        partial = target.with_name(f".partial{target.name}")
        partial.unlink(missing_ok=True)
        data = self._new_data(basename=str(partial))
        data.update(self._measured.get_data())
        data.close(force=True)
        partial.replace(target)
        self._took = time.monotonic() - start_time

    def _request_periodic_saves(self) -> None:
        """Periodically make the main thread save, because only it can be interrupted safely."""
        pause = threading.Event()
        while not pause.wait(max(_PERIOD, self._took / _SHARE)):
            signal.pthread_kill(threading.main_thread().ident or 0, _SAVE_SIGNAL)

    def _on_save(self, number: int, frame: types.FrameType | None) -> None:
        self.save()
        _notify_supervisor("saved")

    def _on_terminate(self, number: int, frame: types.FrameType | None) -> None:
        """Save, and then take the signal's default action as the program would have."""
        self.save()
        signal.signal(number, signal.SIG_DFL)
        os.kill(os.getpid(), number)


def _notify_supervisor(message: str) -> None:
    """Send a message to the node supervisor, without ever blocking the node."""
    node_supervisor = os.environ.get("PLANC_SAVER")
    if node_supervisor:
        with (
            contextlib.suppress(OSError),
            socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as connection,
        ):
            connection.setblocking(False)
            connection.sendto(f"{message} {os.getpid()}".encode(), "\0" + node_supervisor)


def _run_shadowed_sitecustomize() -> None:
    here = Path(__file__).parent
    others = [entry for entry in sys.path if entry and Path(entry) != here]
    spec = importlib.machinery.PathFinder.find_spec("sitecustomize", others)
    if spec is not None and spec.loader is not None:
        spec.loader.exec_module(importlib.util.module_from_spec(spec))


def _measure(settings: str) -> None:
    try:
        import coverage
    except ImportError:
        print(f"planc: {sys.executable} has no coverage; not measured", file=sys.stderr)
        return
    _Measurement(coverage, Path(settings)).start()


_run_shadowed_sitecustomize()
if "PLANC_COVERAGE" in os.environ:
    _measure(os.environ["PLANC_COVERAGE"])
