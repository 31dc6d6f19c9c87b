"""The process that runs one command in a sandbox, and exits with its status.

It stays outside, where it relays the command's connections and keeps the outputs of a build.
"""

import json
import os
import resource
import signal
import sys
import tempfile
from collections.abc import Sequence
from contextlib import ExitStack, suppress
from functools import partial
from pathlib import Path
from typing import NoReturn

from planc_host.atomic_files import discard
from planc_host.confinement import Confinement
from planc_host.file_view import builder
from planc_host.file_view.changes import ChangeReader
from planc_host.file_view.mount_table import MountTable
from planc_host.network_mode_variable import USERNS
from planc_host.output_folders import BUILD_OUTPUTS, BUILD_RECORDS
from planc_host.system_calls import namespaces
from planc_host.system_calls.parent_death import die_with_parent
from planc_runtime.backend_support.sandbox_request import VARIABLE, Gaps, SandboxRequest
from planc_runtime.errors import CannotRun
from planc_runtime.linux.detection import network_mode
from planc_runtime.linux.netns import sandbox_holder
from planc_runtime.linux.netns.localhost_forwarding import LOCALHOST
from planc_runtime.linux.process import libc, process_tree_signals
from planc_runtime.linux.sandboxed_command import (
    confined_command,
    copied_build,
    download_policy,
)
from planc_runtime.linux.sandboxed_command.build_outputs import BuildOutputs
from planc_runtime.linux.sandboxed_command.gateway import Gateway
from planc_runtime.linux.supervisor.spawn import restore_signals

_ON_DISK = "/var/tmp"
"""/tmp is often in memory, and a build can write gigabytes."""
_HOSTS = "/etc/hosts"
_SSH_AGENT = "SSH_AUTH_SOCK"


def main() -> None:
    request = SandboxRequest(**json.loads(os.environ.pop(VARIABLE)))
    _detach()
    try:
        if request.confinement is not None:
            sys.exit(_run_confined(request, Confinement(*request.confinement)))
        if request.in_copy:
            sys.exit(copied_build.build(request, _end_processes))
        if request.holder is None:
            sys.exit(_in_new_sandbox(request))
        namespaces.join(request.holder, "user")
        sys.exit(_run(request, request.holder, Gateway()))
    except OSError as error:
        sys.exit(f"the sandbox failed: {error.filename or 'its network'}: {error.strerror}")
    except CannotRun as error:
        sys.exit(error.message)


def _detach() -> None:
    """Continue in a child, which can still clean up when the caller kills the process group."""
    parent = os.getpid()
    if child := os.fork():
        os._exit(libc.shell_status(os.waitpid(child, 0)[1]))
    os.setsid()
    libc.become_subreaper()
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    die_with_parent(signal.SIGTERM)
    if os.getppid() != parent:
        sys.exit(1)


def _run_confined(request: SandboxRequest, confinement: Confinement) -> int:
    report = partial(confined_command.report_refusal, file=request.refusals)
    try:
        return confined_command.run(request.argv, os.getcwd(), os.environ, confinement, report)
    finally:
        _end_processes()


def _in_new_sandbox(request: SandboxRequest) -> int:
    mode, project = network_mode.select(), os.getcwd()
    if reason := mode.missing.get(network_mode.FILE_VIEW):
        raise CannotRun(reason)
    if mode.name == USERNS:
        namespaces.enter_user_namespace()
    with ExitStack() as cleanup:
        parent = _ON_DISK if "TMPDIR" not in os.environ and os.access(_ON_DISK, os.W_OK) else None
        scratch = os.path.realpath(tempfile.mkdtemp(prefix="planc-sandbox-", dir=parent))
        cleanup.callback(discard, scratch)
        cleanup.callback(_end_processes)
        view = builder.create(f"{scratch}/view", scratch, project, redirects=False)
        layers = {point: f"/proc/self/fd/{view.store}/{e}" for point, e in view.layers.items()}
        own = (os.path.join(project, each) for each in (BUILD_RECORDS, BUILD_OUTPUTS))
        ignored = {scratch, *own, *MountTable().kinds}
        changes, outputs = (
            ChangeReader(layers, ignored),
            BuildOutputs(project, request.withholds_in),
        )
        holder = sandbox_holder.start(view, project, scratch, request.begins_with)
        gateway = Gateway()
        if not request.argv:
            print(json.dumps(Gaps(processes=holder.gap)))
            return 0
        if request.build_report is None:
            return _run(request, holder.pid, gateway)
        _allow_downloads(gateway, scratch)
        if (status := _run(request, holder.pid, gateway)) == 0:
            _end_processes()
            protected = outputs.keep(changes.read())
            Path(request.build_report).write_text(json.dumps(protected), encoding="utf-8")
        return status


def _end_processes() -> None:
    # What follows must finish: a stamp without its output would look like a complete build.
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    process_tree_signals.kill_everything(lambda pid, status: None)


def _allow_downloads(gateway: Gateway, scratch: str) -> None:
    for port in download_policy.PORTS:
        gateway.open_port(port, download_policy.is_other_host)
    # An entry may be malformed, or need IPv6 on a kernel that has none.
    for each in download_policy.name_servers():
        with suppress(OSError, ValueError):
            gateway.open_name_server(each)
    for each in download_policy.named_servers(os.environ):
        with suppress(OSError):
            gateway.forward(each, each)
    # Private packages often come from Git.
    if agent := os.environ.get(_SSH_AGENT):
        with suppress(OSError):
            gateway.forward_path(path := f"{scratch}/agent", agent)
            os.environ[_SSH_AGENT] = path


def _run(request: SandboxRequest, holder: int, gateway: Gateway) -> int:
    for inside, outside in request.ports:
        gateway.forward((LOCALHOST, inside), (LOCALHOST, outside))
        with suppress(OSError):  # There is no IPv6.
            gateway.forward(("::1", inside), (LOCALHOST, outside))
    if not (child := os.fork()):
        _execute(request, holder, gateway.network)
    # Each connection of the command takes two descriptors here.
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    gateway.start()
    return libc.shell_status(os.waitpid(child, 0)[1])


def _execute(request: SandboxRequest, holder: int, network: int) -> NoReturn:
    try:
        die_with_parent()
        restore_signals()
        project = os.getcwd()
        namespaces.enter(network, os.CLONE_NEWNET)
        sandbox_holder.enter(holder)
        # A process group reaches across PID namespaces, and `kill 0` would signal all of it.
        os.setsid()
        os.chdir(project)
        _name_localhost(request.names)
        os.execv(request.argv[0], [*request.argv])
    except OSError as error:
        print(f"{error.filename or request.argv[0]}: {error.strerror}", file=sys.stderr, flush=True)
    finally:
        os._exit(confined_command.CANNOT_EXECUTE)


def _name_localhost(names: Sequence[str]) -> None:
    if names and os.path.exists(_HOSTS):
        with tempfile.NamedTemporaryFile(buffering=0) as hosts:
            hosts.write(f"{LOCALHOST} localhost {' '.join(names)}\n".encode())
            hosts.write(Path(_HOSTS).read_bytes())
            os.chmod(hosts.name, 0o644)
            namespaces.bind(hosts.name, _HOSTS)
