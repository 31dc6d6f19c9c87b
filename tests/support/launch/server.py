"""planc's fork server, with children that run any module as `python -m` does.

    python -m support.launch.server REQUESTS CONNECTIONS [MODULE ...]

CONNECTIONS has the servers from which the children fork their own programs, as JSON. The modules
are imported in addition to those of a session.
"""

import atexit
import gc
import importlib
import json
import os
import resource
import runpy
import select
import signal
import socket
import sys
import tempfile

lazy from _pytest.assertion.rewrite import AssertionRewritingHook

from planc_runtime.forkserver import server as forkserver
from support.launch import forking
from support.launch.client import Connection, Program


def _preload(modules: list[str]) -> None:
    gc.disable()
    forkserver.prepare()
    for name in modules:
        importlib.import_module(name)
    # pytest would warn that it is too late to rewrite the assertions of the plug-ins.
    AssertionRewritingHook._warn_already_imported = lambda *_: None
    gc.freeze()
    gc.enable()
    # A program would otherwise scan its objects once more before it exits.
    atexit.register(gc.freeze)


def _run(program: Program, limits: list[tuple[int, list[int]]]) -> None:
    os.chdir(program.folder)
    for kind, limit in limits:
        resource.setrlimit(kind, limit)
    sys.path[:1] = [] if program.has_safe_path else [os.getcwd()]
    sys.argv[1:] = program.arguments
    sys.dont_write_bytecode = False
    tempfile.tempdir = None
    # A project may have its own module `support`, and runpy warns about a module that is loaded.
    for name in list(sys.modules):
        is_program = name == program.module and not hasattr(sys.modules[name], "__path__")
        if is_program or name.partition(".")[0] == "support":
            del sys.modules[name]
    runpy.run_module(program.module, run_name="__main__", alter_sys=True)


def main() -> None:
    descriptor, connections, *modules = sys.argv[1:]
    requests = socket.socket(fileno=int(descriptor))
    signal.signal(signal.SIGINT, signal.default_int_handler)
    forking.servers += [Connection(*each) for each in json.loads(connections)]
    forking.install()
    # Many test sessions start no program, so the imports wait for the first request.
    select.select([requests], [], [])
    _preload(modules)
    if arguments := forkserver.ForkServer(requests).serve():
        program, limits = map(json.loads, arguments)
        _run(Program(*program), limits)


if __name__ == "__main__":
    main()
