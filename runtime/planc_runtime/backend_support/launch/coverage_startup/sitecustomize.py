"""Python start-up hook that measures code coverage in each Python process of a node.

Python imports the first `sitecustomize` on its path. This one shadows the environment's own and
therefore also runs it. It must work in any interpreter that a node uses, so it does not import
planc.

The data is kept in memory and published by an atomic rename. A process that dies at any moment
leaves the data of the previous second, never a partial file, and a marker of its loss.

A running program must not notice the saves, so a thread makes them and no signal is sent to it.
linux/coverage_snapshot/hooks.py describes how planc asks for a save.
"""

from __future__ import annotations

import _thread
import atexit
import contextlib
import copy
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
import warnings
from collections.abc import Callable
from pathlib import Path
from typing import Any

_CRASH_SIGNAL = signal.SIGRTMIN + 13
"""A real-time signal that few programs use. Only a process that is stopped for good gets it."""

_ENDING_SIGNALS = (signal.SIGTERM, signal.SIGKILL, signal.SIGHUP, signal.SIGQUIT, signal.SIGABRT)

_PERIOD = float(os.environ.get("PLANC_COVERAGE_EVERY", "1"))
"""Seconds between periodic saves, for processes that are killed by another process."""

_SHARE = 0.02
"""The maximum fraction of a node's time that periodic saves may take."""

_POLL, _END = 0.02, 1.0
"""The seconds between two looks for a request, and those in which an announced end comes."""

# gevent replaces these functions with ones that switch between the service's coroutines.
_start_thread, _sleep = _thread.start_new_thread, time.sleep
_lock, _reentrant_lock = _thread.allocate_lock, _thread.RLock
_kill = os.kill


class _Preceded:
    """A built-in function with a step before it. Like the original, it is never a method."""

    def __init__(self, function: Any, step: Callable[..., None]) -> None:
        self.__wrapped__, self._step, self.__doc__ = function, step, function.__doc__

    def __call__(self, *args: Any, **kwargs: Any) -> Any:
        # The function itself reports wrong arguments.
        with contextlib.suppress(OSError, TypeError, ValueError):
            self._step(*args)
        return self.__wrapped__(*args, **kwargs)

    def __getattr__(self, name: str) -> Any:
        return getattr(self.__wrapped__, name)

    def __eq__(self, other: object) -> bool:
        return other is self or other is self.__wrapped__

    def __hash__(self) -> int:
        return hash(self.__wrapped__)

    def __reduce__(self) -> str:
        return str(self.__wrapped__.__name__)


class _Measurement:
    def __init__(self, coverage: Any, settings: dict[str, Any]) -> None:
        self._new_data = coverage.CoverageData
        self._collector = _start_tracer(coverage, settings)._collector
        self._settings = settings
        self._savers = Path(os.environ["PLANC_COVERAGE_SAVERS"])
        self._took = 0.0
        self._has_warned = False

    def start(self) -> None:
        atexit.register(self._exit)
        # These end a process without `atexit`. The other `exec` functions call the two here.
        self._precede(os, ("_exit", "abort", "execv", "execve"), lambda *_: self._save_for_end())
        self._precede(os, ("kill",), self._before_signal)
        self._precede(os, ("killpg",), lambda group, number: self._before_signal(-group, number))
        self._precede(signal, ("raise_signal",), lambda e: self._before_signal(os.getpid(), e))
        # A child must not inherit the locks of SQLite from a save in progress.
        os.register_at_fork(
            before=lambda: self._saving.acquire(),
            after_in_parent=lambda: self._saving.release(),
            after_in_child=self._begin_process,
        )
        if sys.version_info >= (3, 12):
            warnings.filterwarnings("ignore", "This process .* is multi-threaded")
        signal.signal(_CRASH_SIGNAL, self._on_crash)
        self._begin_process()

    @staticmethod
    def _precede(module: Any, names: tuple[str, ...], step: Callable[..., None]) -> None:
        for name in filter(vars(module).get, names):
            preceded = _Preceded(getattr(module, name), step)
            preceded.__module__ = module.__name__  # pickle finds it there.
            setattr(module, name, preceded)

    def _begin_process(self) -> None:
        name = f"{uuid.uuid4().hex}.{os.getpid()}"
        self._target = Path(f"{self._settings['data']}.{name}")
        self._marker = self._savers.with_name("unsaved") / f"Python.{name}"
        self._announcement = self._savers / str(os.getpid())
        self._saving = _reentrant_lock()
        self._saved_size, self._is_marked, self._unmarked_until = 0, False, 0.0
        self._has_exited = False
        (started := _lock()).acquire()
        # The thread inherits this mask, so that it takes none of the program's signals.
        mask = signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
        try:
            _start_thread(self._serve, (started,))
            started.acquire()
        finally:
            signal.pthread_sigmask(signal.SIG_SETMASK, mask)

    # --- the thread

    def _serve(self, started: Any) -> None:
        try:
            self._thread = os.readlink("/proc/thread-self").rpartition("/")[2]
            self._announce()
        except OSError:
            return
        finally:
            started.release()
        saved_at = time.monotonic()
        while not self._has_exited:
            _sleep(_POLL)
            try:
                if not self._announcement.exists():
                    self._save_for_end()
                    self._announce()
                elif time.monotonic() > saved_at + max(_PERIOD, self._took / _SHARE):
                    self._save()
                    saved_at = time.monotonic()
                self._mark()
            except OSError:
                _sleep(_END)  # A fault of the node, such as a full disk, may end.

    def _announce(self) -> None:
        # A crash that came between the opening and the write would find an empty file.
        partial = self._announcement.with_suffix(".partial")
        partial.write_text(f"Python {_CRASH_SIGNAL} {os.getpid()} + {self._thread}")
        partial.replace(self._announcement)

    def _mark(self) -> None:
        """Leave the marker that tells of a loss, unless a save before the end removes it."""
        with self._saving:
            is_due = time.monotonic() > self._unmarked_until and not self._has_exited
            if is_due and not self._is_marked and self._size():
                self._marker.touch()
                self._is_marked = True

    # --- the ends of a process

    def _exit(self) -> None:
        with self._saving:
            self._save_for_end()
            self._has_exited = True

    def _on_crash(self, number: int, frame: types.FrameType | None) -> None:
        """Save on the main thread, which may have been stopped with the interpreter's lock."""
        with self._saving, contextlib.suppress(OSError):
            self._save_for_end()
            self._announce()
        if (self._savers / "freeze").exists():
            _kill(os.getpid(), signal.SIGSTOP)

    def _before_signal(self, target: int, number: int) -> None:
        """Let the measured receivers save first, as the workers of a pool that is terminated."""
        if number not in _ENDING_SIGNALS:
            return
        pids = [target]
        if target <= 0:
            announced = (int(each) for each in os.listdir(self._savers) if each.isdecimal())
            pids = [each for each in announced if _group_of(each) == (-target or os.getpgrp())]
        for pid in pids:
            if pid == os.getpid():
                self._save_for_end()
            else:
                with contextlib.suppress(OSError):
                    _request_save(self._savers / str(pid))

    def _save_for_end(self) -> None:
        with self._saving, contextlib.suppress(OSError):
            if self._save():
                self._is_marked, self._unmarked_until = False, time.monotonic() + _END
                self._marker.unlink()

    # --- saving

    def _size(self) -> int:
        return sum(map(len, self._collector.data.copy().values()))

    def _save(self) -> bool:
        """Publish all data so far, and return whether that succeeded."""
        with self._saving:
            try:
                if (size := self._size()) != self._saved_size and not self._has_exited:
                    self._publish()
                    self._saved_size = size
            except Exception as error:
                # A full disk must not crash the node, which does not know that it is measured.
                if not self._has_warned:
                    self._has_warned = True
                    print(f"planc: coverage was not saved: {error!r}", file=sys.stderr)
                return False
        return True

    def _publish(self) -> None:
        start_time = time.thread_time()
        # A signal handler can begin a save in the middle of another.
        partial = self._target.with_name(f".partial.{uuid.uuid4().hex}")
        data = self._new_data(basename=str(partial))
        # A flush empties its collector, and would lose what other threads record meanwhile.
        collector = copy.copy(self._collector)
        collector.data = {name: own.copy() for name, own in collector.data.copy().items()}
        collector.tracers, collector.data_lock, collector._activity = [], _lock(), lambda: True
        collector.use_data(data, self._settings["context"])
        collector.flush_data()
        # The project's own coverage.py may be older than 7.10, and then closes after each write.
        if hasattr(data, "close"):
            data.close(force=True)
        partial.replace(self._target)
        self._took = time.thread_time() - start_time


def _group_of(pid: int) -> int | None:
    try:
        return os.getpgid(pid)
    except OSError:
        return None


def _request_save(announcement: Path) -> None:
    """Ask another Python process to save, and wait for that. Raises OSError."""
    language, *_, thread = announcement.read_text().split()
    # The thread is gone after an exit or an `exec`.
    task = Path("/proc", announcement.name, "task", thread)
    if language == "Python" and task.exists():
        announcement.unlink()
        deadline = time.monotonic() + _END
        while task.exists() and not announcement.exists() and time.monotonic() < deadline:
            _sleep(_POLL / 10)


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
        # The service's Python may lack it, and most of its programs are not measured.
        import coverage  # noqa: PLC0415

        _Measurement(coverage, settings).start()
    except Exception as error:
        print(f"planc: {sys.executable} has no coverage; not measured ({error!r})", file=sys.stderr)


_run_shadowed_sitecustomize()
if "PLANC_COVERAGE" in os.environ:
    _measure(os.environ["PLANC_COVERAGE"])
