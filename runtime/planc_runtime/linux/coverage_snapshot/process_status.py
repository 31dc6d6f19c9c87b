"""The facts about a process that decide how its coverage can be saved, read from /proc."""

import os
import platform
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

_SIGWAIT = {"x86_64": "128", "aarch64": "137"}.get(platform.machine())
"""The number of `rt_sigtimedwait`."""


@dataclass(frozen=True)
class ProcessStatus:
    pid: int
    inner_pid: int
    """The pid that the process sees, which differs in a container."""
    caught: int
    blocked: int
    """Masks of signals. The second includes the ignored ones."""

    @staticmethod
    def read(pid: int) -> ProcessStatus | None:
        try:
            lines = Path(f"/proc/{pid}/status").read_text(errors="replace").splitlines()
        except OSError:
            return None
        fields = {name: value for name, _, value in (line.partition(":") for line in lines)}
        caught, blocked, ignored = (
            int(fields[each], 16) for each in ("SigCgt", "SigBlk", "SigIgn")
        )
        inner = int(fields.get("NSpid", str(pid)).split()[-1])
        return ProcessStatus(pid, inner, caught, blocked | ignored)

    def thread_ids(self) -> dict[int, int]:
        """Return the id of each thread by the id that the process sees. Raises OSError."""
        threads = (ProcessStatus.read(int(each)) for each in os.listdir(f"/proc/{self.pid}/task"))
        return {each.inner_pid: each.pid for each in threads if each is not None}

    def catches(self, number: int) -> bool:
        return bool(self.caught >> number - 1 & 1)

    def handles(self, number: int) -> bool:
        """Return whether the main thread would run a handler for a signal."""
        return self.catches(number) and not self.blocked >> number - 1 & 1

    def dies_of(self, number: int) -> bool:
        """Return whether a signal would end the process without running any of its code."""
        if (self.caught | self.blocked) >> number - 1 & 1:
            return False
        # While a thread waits for a signal, the kernel shows that signal as unblocked.
        with suppress(OSError):
            return Path(f"/proc/{self.pid}/syscall").read_text().split()[0] != _SIGWAIT
        return True

    def mapped_files(self) -> dict[str, int]:
        """Return the address of the first mapping of each file that has code. Raises OSError."""
        first: dict[str, int] = {}
        code = set()
        for line in Path(f"/proc/{self.pid}/maps").read_bytes().splitlines():
            addresses, mode, offset, _, _, *name = os.fsdecode(line).split(None, 5)
            if name and name[0].startswith("/"):
                if not int(offset, 16):
                    first.setdefault(name[0], int(addresses.partition("-")[0], 16))
                if "x" in mode:
                    code.add(name[0])
        return {name: address for name, address in first.items() if name in code}

    def strings(self, file: str) -> list[str]:
        """Return the entries of `cmdline` or `environ`. Raises OSError."""
        return os.fsdecode(Path(f"/proc/{self.pid}/{file}").read_bytes()).split("\0")
