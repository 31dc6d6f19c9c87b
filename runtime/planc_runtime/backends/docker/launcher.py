"""Builder of the launcher, a static program that starts a node's program under the netns server.

Only a process itself can install a seccomp filter, and a clock must be set before a program's first
instruction. In scenarios with such faults, the launcher therefore runs between the engine and the
program. It passes the filter's listener to the server (`launcher_server`), waits until the server
has applied the active faults, and executes the program.
"""

import os
import socket
import struct
from dataclasses import replace
from pathlib import Path

from planc_runtime.backends.docker import host_image_builder
from planc_runtime.backends.docker.container import ContainerSpec
from planc_runtime.backends.docker.launcher_server import SOCKET
from planc_runtime.backends.docker.ownership_labels import NODE
from planc_runtime.backends.docker.static_program import StaticProgram
from planc_runtime.linux.syscalls import seccomp, syscall_sets
from planc_runtime.linux.syscalls.syscall_sets import SyscallRule

FOLDER = "/.planc"
"""The mount point of the directory with the programs and the server's socket."""
FAILED = "planc: cannot start the program under fault injection\n"
DEFAULT_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
"""The engine's PATH for an image that sets none."""
_INITS = (b"/sbin/docker-init", b"/dev/init")
_CONNECTION = 9
"""The descriptor of the connection to the server. A new process has only the first three."""


def build(
    key: str,
    program: str,
    path: str,
    calls: tuple[SyscallRule, ...],
    *,
    use_init: bool,
    defers_signals: bool = False,
) -> bytes:
    """Return a launcher that identifies itself by `key` and executes its arguments.

    `program` is the first of them, which is looked up on `path`. With `use_init`, the engine's init
    gets a program that the kernel rejects: it runs a script without `#!`, or reports the reason.
    """
    code = StaticProgram()
    kind = socket.SOCK_SEQPACKET | socket.SOCK_CLOEXEC
    code.call("socket", socket.AF_UNIX, kind, result=code.next_argument())
    code.call("dup3", 0, _CONNECTION, os.O_CLOEXEC)
    address = struct.pack("=H", socket.AF_UNIX) + f"{FOLDER}/{SOCKET}".encode()
    code.call("connect", _CONNECTION, code.data(address), len(address))
    rights = struct.pack("=Qiii", 20, socket.SOL_SOCKET, socket.SCM_RIGHTS, 0)
    control = code.data(rights)
    if calls:
        rules = seccomp.filter_program(syscall_sets.architecture(), calls)
        header = code.data(struct.pack("=H6xQ", len(rules) // 8, code.data(rules)))
        code.call("prctl", seccomp.NO_NEW_PRIVS, 1)
        flags = seccomp.filter_flags(defers_signals)
        code.call("seccomp", seccomp.SET_FILTER, flags, header, result=control + 16)
    vector = code.data(struct.pack("=QQ", code.data(key.encode()), len(key.encode())))
    message = struct.pack("=8Q", 0, 0, vector, 1, control, len(rights) if calls else 0, 0, 0)
    # The filter may intercept sendmsg, and nobody has its listener yet.
    code.call("sendmmsg", _CONNECTION, code.data(message), 1)
    code.call("read", _CONNECTION, code.data(b""), 1)
    for folder in [""] if "/" in program else path.split(":"):
        code.try_execute(os.fsencode(os.path.join(folder, program)), skipped=1)
    if use_init:
        for init in _INITS:
            code.try_execute(init, skipped=0)
    return code.finish(FAILED, 127)


def idle(spec: ContainerSpec, names: Path) -> ContainerSpec:
    """Return the settings of a container like `spec`, whose program waits until it is killed."""
    argv = (idle_program(names),)
    labels = {**spec.labels, NODE: f"command of {spec.name}"}
    return replace(with_programs(spec, names), argv=argv, labels=labels)


def idle_program(names: Path) -> str:
    """Install a program that waits until it is killed, and return its path in a container."""
    code = StaticProgram()
    code.call("ppoll")
    return install(names, "idle", code.finish("", 0))


def with_programs(spec: ContainerSpec, names: Path) -> ContainerSpec:
    """Return the settings of a container that has the programs mounted."""
    mount = host_image_builder.bind_mount(names, target=FOLDER)
    return spec if mount in spec.mounts else replace(spec, mounts=(*spec.mounts, mount))


def install(names: Path, name: str, content: bytes) -> str:
    """Write a program that any user can execute, and return its path in a container."""
    file, new = names / f"{name}.program", names / f"{name}.new"
    if not file.exists() or file.read_bytes() != content:
        new.write_bytes(content)
        new.chmod(0o755)
        names.chmod(0o755)
        new.replace(file)
    return f"{FOLDER}/{file.name}"
