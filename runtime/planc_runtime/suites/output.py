"""The redacted log of the output of a test command."""

from pathlib import Path

from planc_runtime.plan.values.excerpts import redacted
from planc_runtime.results.story import EVIDENCE_LINES

_MAX_LOG = 4 << 20


def keep_output(output: Path, log: Path, start: float) -> tuple[str, ...]:
    """Append the output of an execution to the workload's log, and return its last lines."""
    text = redacted(output.read_text("utf-8", "replace"))
    is_full = log.exists() and log.stat().st_size > _MAX_LOG
    with log.open("w" if is_full else "a", encoding="utf-8") as file:
        file.write("[earlier output was dropped]\n" * is_full)
        file.write(f"[planc started the command at {start:.1f} s]\n{text.rstrip()}\n")
    return tuple(line for line in text.splitlines() if line.strip())[-EVIDENCE_LINES:]
