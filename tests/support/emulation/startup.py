"""The `sitecustomize` module that makes a Python on Linux look like one on macOS or Windows.

On both, /proc and /sys do not exist, nor do the functions that only Linux's C library has.

macOS is emulated for all code. Unix sockets have neither packets nor abstract names, /dev/fd does
not reopen a file, and `fcntl` knows F_GETPATH and F_FULLFSYNC.

Windows is emulated only for planc and the project, because the standard library and other packages
would call the Windows API. Text files get CRLF and cp1252 by default, `msvcrt` locks files, child
processes inherit no descriptors, and only sockets can be polled. Paths remain those of Linux.
"""

import builtins
import ctypes
import errno
import importlib
import io
import json
import os
import stat
import sys
import sysconfig
import types
lazy import fcntl
lazy import gc
lazy import resource
lazy import select
lazy import selectors
lazy import subprocess

with open(os.path.join(os.path.dirname(__file__), "settings.json"), encoding="utf-8") as _file:
    SETTINGS = json.load(_file)

_LINUX_FUNCTIONS = {
    *("timerfd_create", "timerfd_settime", "prctl", "unshare", "setns", "syncfs", "signalfd"),
    *("epoll_create1", "eventfd", "memfd_create", "process_vm_readv", "gettid", "malloc_trim"),
    *("sync_file_range", "renameat2", "fallocate", "inotify_init1", "__errno_location"),
}
_MACOS_ERRORS = {
    "EAGAIN": (35, "Resource temporarily unavailable"),
    "EWOULDBLOCK": (35, "Resource temporarily unavailable"),
    "EINPROGRESS": (36, "Operation now in progress"),
    "EALREADY": (37, "Operation already in progress"),
    "EDESTADDRREQ": (39, "Destination address required"),
    "EMSGSIZE": (40, "Message too long"),
    "EADDRINUSE": (48, "Address already in use"),
    "EADDRNOTAVAIL": (49, "Can't assign requested address"),
    "ENETUNREACH": (51, "Network is unreachable"),
    "ECONNABORTED": (53, "Software caused connection abort"),
    "ECONNRESET": (54, "Connection reset by peer"),
    "EISCONN": (56, "Socket is already connected"),
    "ENOTCONN": (57, "Socket is not connected"),
    "ETIMEDOUT": (60, "Operation timed out"),
    "ECONNREFUSED": (61, "Connection refused"),
    "EHOSTUNREACH": (65, "No route to host"),
    "EOPNOTSUPP": (102, "Operation not supported on socket"),
}
"""From intro(2) and <sys/errno.h>."""
_F_GETPATH, _F_FULLFSYNC = 50, 51
_UNIX, _SEQPACKET, _LONGEST_SOCKET_PATH = 1, 5, 103
_readlink = os.readlink


def _error(number, path=None):
    return OSError(number, os.strerror(number), path)


def _refuse_linux_path(path):
    if isinstance(path, (str, bytes, os.PathLike)):
        text = os.fsdecode(path)
        if text.startswith(("/proc/", "/sys/")) or text in ("/proc", "/sys"):
            raise _error(errno.ENOENT, text)


def _hide_linux(applies):
    def audit(event, arguments):
        if event in ("open", "os.listdir", "os.scandir") and applies():
            _refuse_linux_path(arguments[0])
        elif event == "ctypes.dlsym" and arguments[1] in _LINUX_FUNCTIONS and applies():
            raise AttributeError(f"dlsym(RTLD_DEFAULT, {arguments[1]}): symbol not found")

    def hiding(function):
        def call(path, *arguments, **options):
            if applies():
                _refuse_linux_path(path)
            return function(path, *arguments, **options)

        call.__name__ = call.__qualname__ = function.__name__
        # Like a built-in function, this does not become a method when a class stores it.
        replacement = staticmethod(call)
        for supported in (os.supports_fd, os.supports_dir_fd, os.supports_follow_symlinks):
            if function in supported:
                supported.add(replacement)
        return replacement

    sys.addaudithook(audit)
    os.stat, os.readlink = hiding(os.stat), hiding(os.readlink)


def _become_macos():
    sysconfig.get_config_vars()
    sys.platform = "darwin"
    for name, missing in SETTINGS["missing"].items():
        if missing:
            module = importlib.import_module(name)
            for each in missing:
                vars(module).pop(each, None)
            if "__all__" in vars(module):
                module.__all__ = [each for each in module.__all__ if each not in missing]
    os.process_cpu_count = os.cpu_count
    selectors.DefaultSelector = selectors.PollSelector
    proxies = sys.modules["_scproxy"] = types.ModuleType("_scproxy")
    proxies._get_proxies = dict
    proxies._get_proxy_settings = lambda: {"exclude_simple": False, "exceptions": ()}

    control = fcntl.fcntl

    def macos_fcntl(file, command, argument=0, /):
        number = file if isinstance(file, int) else file.fileno()
        if command == _F_FULLFSYNC:
            return _fsync(number) or 0
        if command == _F_GETPATH:
            control(number, fcntl.F_GETFD)
            path = _readlink(b"/proc/self/fd/%d" % number)
            if not path.startswith(b"/"):
                raise _error(errno.EBADF)
            return path.removesuffix(b" (deleted)").ljust(len(argument), b"\0")
        return control(file, command, argument)

    _fsync, _fstat = os.fsync, os.fstat
    fcntl.fcntl, fcntl.F_GETPATH, fcntl.F_FULLFSYNC = macos_fcntl, _F_GETPATH, _F_FULLFSYNC

    def audit(event, arguments):
        if event == "socket.__new__" and arguments[1:3] == (_UNIX, _SEQPACKET):
            raise _error(errno.EPROTONOSUPPORT)
        if event in ("socket.bind", "socket.connect") and isinstance(arguments[1], (str, bytes)):
            address = os.fsencode(arguments[1])
            _refuse_linux_path(address)
            if address.startswith(b"\0"):
                raise _error(errno.ENOENT)
            if len(address) > _LONGEST_SOCKET_PATH:
                raise OSError("AF_UNIX path too long")
        if event == "open" and str(arguments[0]).startswith("/dev/fd/"):
            # macOS duplicates the descriptor, with its offset and mode. That is no second reader.
            number = int(str(arguments[0]).split("/")[3])
            if not stat.S_ISFIFO(_fstat(number).st_mode):
                raise _error(errno.EACCES, arguments[0])

    def usage_in_bytes(who):
        fields = list(usage(who))
        fields[2] *= 1024
        return resource.struct_rusage(fields)

    usage, resource.getrusage = resource.getrusage, usage_in_bytes
    sys.addaudithook(audit)
    # This is the name of the same function on macOS.
    ctypes.CDLL.__error = ctypes.PyDLL(None)["__errno_location"]
    _hide_linux(lambda: True)
    if SETTINGS["error_numbers"]:
        _renumber_errors()


def _renumber_errors():
    # The interpreter's own table selects the subclass of OSError.
    tables = (each for each in gc.get_referrers(ConnectionRefusedError) if isinstance(each, dict))
    classes = next(each for each in tables if errno.ECONNREFUSED in each)
    texts, describe = dict(_MACOS_ERRORS.values()), os.strerror
    for name, (number, _) in _MACOS_ERRORS.items():
        if getattr(errno, name) in classes:
            classes[number] = classes[getattr(errno, name)]
        setattr(errno, name, number)
        errno.errorcode[number] = name.replace("EWOULDBLOCK", "EAGAIN")
    os.strerror = lambda number: texts.get(number) or describe(number)


_LIBRARIES = tuple({sysconfig.get_path(each) for each in ("stdlib", "purelib", "platlib")})
_PASSED_THROUGH = ("pathlib.py", "pathlib/_local.py", "pathlib/__init__.py", "tempfile.py")


def _is_own(frame):
    """Return whether a frame runs code of planc or of the project."""
    path = frame.f_code.co_filename
    if frame.f_globals.get("__name__", "").startswith("planc"):
        return True
    return not path.startswith((*_LIBRARIES, "<frozen", __file__))


def _caller_is_own():
    """Like `_is_own` for the nearest caller that does more than pass its arguments on."""
    frame = sys._getframe(1)
    while frame and (
        frame.f_code.co_filename == __file__ or frame.f_code.co_filename.endswith(_PASSED_THROUGH)
    ):
        frame = frame.f_back
    return frame is not None and _is_own(frame)


def _disguise(module, missing, replaced=None):
    """Hide or replace attributes of a module, only for planc and the project."""

    def attribute(name):
        def get(_):
            own = _is_own(sys._getframe(1))
            if own and replaced and name in replaced and vars(module)[name] == originals[name]:
                return replaced[name]
            if name not in vars(module) or (own and name in missing):
                raise AttributeError(name)
            return vars(module)[name]

        def put(_, value):
            vars(module)[name] = value

        return property(get, put, lambda _: vars(module).pop(name))

    def refuse(_, name):
        raise AttributeError(f"module {module.__name__!r} has no attribute {name!r}")

    originals = {name: vars(module)[name] for name in replaced or ()}
    names = {name: attribute(name) for name in (*missing, *originals)}
    # The import system creates each new module with `type(sys)`.
    names["__new__"] = lambda _, *arguments: types.ModuleType(*arguments)
    # Without this hook, the interpreter soon reads the module's dictionary past the properties.
    names["__getattr__"] = refuse
    module.__class__ = type("module", (types.ModuleType,), names)


def _windows_modules():
    def locking(number, mode, _length):
        try:
            fcntl.flock(number, fcntl.LOCK_EX | fcntl.LOCK_NB if mode else fcntl.LOCK_UN)
        except BlockingIOError:
            raise _error(errno.EACCES) from None

    def peek(number):
        return len(select.select([number], [], [], 0)[0]), 0

    modes = {"LK_UNLCK": 0, "LK_LOCK": 1, "LK_NBLCK": 2}
    return {
        "msvcrt": types.SimpleNamespace(locking=locking, get_osfhandle=int, **modes),
        "_winapi": types.SimpleNamespace(PeekNamedPipe=peek),
    }


def _become_windows():
    absent = {name for name, missing in SETTINGS["missing"].items() if missing is None}
    for name, missing in SETTINGS["missing"].items():
        if missing:
            _disguise(importlib.import_module(name), set(missing))
    _disguise(sys, (), {"platform": "win32"})
    load, added = builtins.__import__, _windows_modules()

    def import_on_windows(name, globals=None, locals=None, fromlist=(), level=0):
        if not level and (name in absent or name in added) and _is_own(sys._getframe(1)):
            if name in added:
                return added[name]
            raise ModuleNotFoundError(f"No module named {name!r}", name=name)
        module = load(name, globals, locals, fromlist, level)
        hidden = {*(SETTINGS["missing"].get(name) or ())} & {*(fromlist or ())}
        if hidden and not level and _is_own(sys._getframe(1)):
            raise ImportError(f"cannot import name {min(hidden)!r} from {name!r}")
        return module

    builtins.__import__ = import_on_windows
    open_file = io.open

    def open_on_windows(file, mode="r", buffering=-1, encoding=None, errors=None, newline=None,
                        *rest, **options):  # fmt: skip
        if "b" not in mode and _caller_is_own():
            encoding = "cp1252" if encoding in (None, "locale") else encoding
            if newline is None and not {"r", "+"} & set(mode):
                newline = "\r\n"
        return open_file(file, mode, buffering, encoding, errors, newline, *rest, **options)

    builtins.open = io.open = staticmethod(open_on_windows)
    start = subprocess.Popen.__init__

    def start_on_windows(self, *arguments, **options):
        frame = sys._getframe(1)
        if _is_own(frame.f_back if frame.f_code.co_name == "run" and not _is_own(frame) else frame):
            for name in ("pass_fds", "preexec_fn", "user", "group"):
                if options.get(name):
                    raise ValueError(f"{name} is not supported on Windows")
            options.pop("creationflags", None)
        start(self, *arguments, **options)

    subprocess.Popen.__init__ = start_on_windows
    subprocess.CREATE_NEW_PROCESS_GROUP = 0x200
    register = selectors.DefaultSelector.register

    def register_on_windows(self, file, *arguments, **options):
        number = file if isinstance(file, int) else file.fileno()
        if _is_own(sys._getframe(1)) and not stat.S_ISSOCK(os.fstat(number).st_mode):
            raise _error(errno.ENOTSOCK)
        return register(self, file, *arguments, **options)

    selectors.DefaultSelector.register = register_on_windows
    _hide_linux(_caller_is_own)


{"darwin": _become_macos, "win32": _become_windows}[SETTINGS["system"]]()
