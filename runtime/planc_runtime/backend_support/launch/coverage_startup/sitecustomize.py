"""Python start-up hook that measures code coverage in each Python process of a node.

Python imports the first `sitecustomize` on its path. This one shadows the environment's own and
therefore also runs it. It must work in any interpreter that a node uses, so it does not import
planc.

The data is kept in memory and published by an atomic rename. A process that dies at any moment
leaves the data of the previous second and never a partial file.
linux/coverage_snapshot/hooks.py describes how planc asks for a save.
"""

from __future__ import annotations

import _thread
import atexit
import contextlib
import importlib.machinery
import importlib.util
import json
import os
import signal
import site
import sys
import time
import types
import uuid
from pathlib import Path
from typing import Any, NoReturn

_SAVE_SIGNAL = signal.SIGRTMIN + 13
"""A real-time signal that few programs use."""

_PERIOD = float(os.environ.get("PLANC_COVERAGE_EVERY", "1"))
"""Seconds between periodic saves, for processes that are killed by another process."""

_SHARE = 0.02
"""The maximum fraction of a node's time that periodic saves may take."""

# gevent replaces these functions with ones that switch between the service's coroutines.
_start_thread, _thread_id, _sleep = _thread.start_new_thread, _thread.get_ident, time.sleep
_reentrant_lock = _thread.RLock


class _Measurement:
    def __init__(self, coverage: Any, settings: dict[str, Any]) -> None:
        self._new_data = coverage.CoverageData
        self._measured = _start_tracer(coverage, settings)
        self._target = Path(f"{settings['data']}.{uuid.uuid4().hex}")
        self._savers = Path(os.environ["PLANC_COVERAGE_SAVERS"])
        self._exit = os._exit
        self._saving = False
        self._save_requested = False
        self._took = 0.0

    def start(self) -> None:
        atexit.register(self.save)
        # Workers of `multiprocessing` and of many servers leave without running `atexit`.
        os._exit = self._save_and_exit
        os.register_at_fork(after_in_child=self._begin_process)
        signal.signal(_SAVE_SIGNAL, self._on_save)
        if signal.getsignal(signal.SIGTERM) is signal.SIG_DFL:
            signal.signal(signal.SIGTERM, self._on_terminate)
        self._begin_process()

    def _begin_process(self) -> None:
        self._saving = False
        # A save is a signal handler, and can interrupt the tracer while that holds this lock. With
        # coverage.py's own lock, which is not reentrant, the process would then hang for good.
        with contextlib.suppress(AttributeError):
            self._measured._collector.data_lock = _reentrant_lock()
        self._announce()
        _start_thread(self._request_periodic_saves, (_thread_id(),))

    def _save_and_exit(self, status: int) -> NoReturn:
        self.save()
        self._exit(status)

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
        # The project's own coverage.py may be older than 7.10, and then closes after each write.
        if hasattr(data, "close"):
            data.close(force=True)
        partial.replace(target)
        self._took = time.monotonic() - start_time

    def _request_periodic_saves(self, main_thread: int) -> None:
        """Periodically make the main thread save, because only it can be interrupted safely."""
        while True:
            _sleep(max(_PERIOD, self._took / _SHARE))
            # A program may have reset its signals, and this one would then terminate it.
            if signal.getsignal(_SAVE_SIGNAL) == self._on_save:
                signal.pthread_kill(main_thread, _SAVE_SIGNAL)

    def _on_save(self, number: int, frame: types.FrameType | None) -> None:
        is_nested = self._saving
        self.save()
        # The interrupted save repeats itself, and then gets here too.
        if not is_nested:
            self._announce()
            if (self._savers / "freeze").exists():
                os.kill(os.getpid(), signal.SIGSTOP)

    def _announce(self) -> None:
        pid = os.getpid()
        # A crash that came between the opening and the write would find an empty file.
        partial = self._savers / f"{pid}.partial"
        with contextlib.suppress(OSError):
            partial.write_text(f"Python {_SAVE_SIGNAL} {pid}")
            partial.replace(self._savers / str(pid))

    def _on_terminate(self, number: int, frame: types.FrameType | None) -> None:
        """Save, and then take the signal's default action as the program would have."""
        self.save()
        signal.signal(number, signal.SIG_DFL)
        os.kill(os.getpid(), number)


def _start_tracer(coverage: Any, settings: dict[str, Any]) -> Any:
    options = {
        "data_file": None,
        "config_file": False,
        "branch": True,
        "omit": settings["omit"],
        "context": settings["context"],
    }
    # coverage.py skips installed packages unless it is given the files to measure.
    folders = [*site.getsitepackages(), site.getusersitepackages()]
    if any(Path(folder, name).is_dir() for folder in folders for name in settings["packages"]):
        options["include"] = settings["include"]
    # The tracer must not unload what another thread imports; see engine/coverage_measurement.py.
    with contextlib.suppress(AttributeError):
        coverage.inorout.sys_modules_saved = contextlib.nullcontext

    def start(concurrency: list[str] | None) -> Any:
        measured = coverage.Coverage(concurrency=concurrency, **options)
        measured.set_option("run:disable_warnings", ["no-data-collected"])
        measured.start()
        return measured

    try:
        return start(settings["concurrency"] or None)
    except coverage.CoverageException:
        return start(None)  # This interpreter lacks the project's coroutine library.


def _run_shadowed_sitecustomize() -> None:
    here = Path(__file__).parent
    others = [entry for entry in sys.path if entry and Path(entry) != here]
    spec = importlib.machinery.PathFinder.find_spec("sitecustomize", others)
    if spec is not None and spec.loader is not None:
        spec.loader.exec_module(importlib.util.module_from_spec(spec))


def _measure(file: str) -> None:
    try:
        settings = json.loads(Path(file).read_text(encoding="utf-8"))
        if importlib.util.find_spec("coverage") is None:
            sys.path.append(settings["fallback"])
        import coverage

        _Measurement(coverage, settings).start()
    except Exception as error:
        print(f"planc: {sys.executable} has no coverage; not measured ({error!r})", file=sys.stderr)


_run_shadowed_sitecustomize()
if "PLANC_COVERAGE" in os.environ:
    _measure(os.environ["PLANC_COVERAGE"])
