"""Writer of the logs with times and fault markers: one for each node, and one for all nodes.

The nodes' own logs stay as they were written, because probes and expectations match their lines.
Lines are ordered by time, and lines with equal times in the order of writing. On the simulator this
is also a causal order.
"""

import json
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from planc_runtime.history.log_timestamps import LINE_TIMES, POLLED_TIMES, has_exact_times
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.results.fault_summary import FaultSummary

NAME = "log.txt"
NODE_FOLDER = "timed-logs"
MAX_POLLED_BYTES = 4 << 20
"""The number of bytes that are copied from the end of a real server's log."""


class _Piece(NamedTuple):
    time: float
    host: str
    """Empty for a fault marker."""
    text: str


def fault_markers(faults: Iterable[FaultSummary]) -> list[tuple[float, str]]:
    """Return the time and the text of the start and the end of each fault, in time order."""
    markers = []
    for fault in faults:
        if fault.hold is not InjectionStatus.SKIPPED:
            name = " ".join(fault.name.split())
            name += f" [{', '.join(fault.targets)}]" if fault.targets else ""
            markers.append((fault.start, f">>> fault: {name}"))
            if fault.end is not None and fault.end > fault.start:
                markers.append((fault.end, f"<<< healed: {name}"))
    return sorted(markers, key=lambda each: each[0])


def write_merged_log(
    folder: Path, faults: Sequence[FaultSummary], names: Mapping[str, str]
) -> None:
    """Write the timed logs in a scenario's folder, using the times at which the logs grew.

    `names` has the display name of the node on each host. Files are named after hosts.
    """
    output = list(_pieces(folder, LINE_TIMES if has_exact_times(folder) else POLLED_TIMES))
    if not output:
        return
    hosts = dict.fromkeys(piece.host for piece in output)
    markers = [_Piece(round(time, 6), "", text) for time, text in fault_markers(faults)]
    found = sorted(markers + output, key=lambda each: each.time)
    _write(folder / NAME, found, {host: names.get(host, host) for host in hosts})
    (folder / NODE_FOLDER).mkdir(exist_ok=True)
    for host in hosts:
        own = (piece for piece in found if piece.host in ("", host))
        _write(folder / NODE_FOLDER / f"{host}.log", own, {})


def _write(path: Path, pieces: Iterable[_Piece], names: Mapping[str, str]) -> None:
    width = max(map(len, names.values()), default=0)
    with path.open("w", encoding="utf-8", newline="\n") as file:
        for time, host, text in pieces:
            prefix = f"{time:12.6f}  " + (f"{names.get(host, ''):<{width}}  " if width else "")
            file.writelines(f"{prefix}{line}\n" for line in text.splitlines())


def _pieces(folder: Path, times: str) -> Iterator[_Piece]:
    """Yield each piece of output in the order in which it was recorded."""
    contents: dict[str, bytes] = {}
    begins: dict[str, int] = {}
    try:
        for row in map(json.loads, (folder / times).read_text("utf-8").splitlines()):
            name, size, host = row["log"], row["size"], row["log"].removesuffix(".log")
            if name not in contents:
                content = contents[name] = (folder / "logs" / name).read_bytes()
                if times == POLLED_TIMES and len(content) > MAX_POLLED_BYTES:
                    begins[name] = content.find(b"\n", len(content) - MAX_POLLED_BYTES) + 1
                    yield _Piece(row["t"], host, f"planc: the earlier lines are in logs/{name}")
            begin = begins.get(name, 0)
            # A recorded size may be in the middle of a line.
            end = begins[name] = max(begin, contents[name].rfind(b"\n", begin, size) + 1)
            if end > begin:
                yield _Piece(row["t"], host, contents[name][begin:end].decode("utf-8", "replace"))
    except OSError:
        return
