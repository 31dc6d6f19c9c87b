"""What nodes written in Go have run, as Go's own tool tells it."""

from __future__ import annotations

import re
import shutil
import subprocess
import tempfile
from collections.abc import Mapping, Sequence
from pathlib import Path

from planc.errors import UsageError
from planc.impact.work_tree import WorkTree

_MODULE = re.compile(r"^module\s+\"?([^\s\"]+)", re.MULTILINE)
_BLOCK = re.compile(r"(.+):(\d+)\.\d+,(\d+)\.\d+ \d+ (\d+)")


def folders_in(plan: Path) -> list[Path]:
    """Return where programs in Go have left their counters, below a plan's reports."""
    return [each for each in sorted(plan.glob("scenarios/*/coverage/go")) if any(each.iterdir())]


def lines_of_go(tree: WorkTree, folders: Sequence[Path]) -> dict[str, dict[int, bool]]:
    """Return the lines of each file with whether they ran; raises UsageError without Go."""
    if not folders:
        return {}
    if shutil.which("go") is None:
        raise UsageError(
            "nodes in Go were measured, and `go` is not here to read it", "put `go` on the PATH"
        )
    with tempfile.TemporaryDirectory(prefix="planc-gaps-") as scratch:
        # Go takes them as one argument, with commas between them: short names, and none with one.
        for number, folder in enumerate(folders):
            Path(scratch, str(number)).symlink_to(folder)
        inputs = ",".join(map(str, range(len(folders))))
        command = ["go", "tool", "covdata", "textfmt", f"-i={inputs}", "-o=profile"]
        done = subprocess.run(command, cwd=scratch, capture_output=True, text=True)
        if done.returncode:
            raise UsageError(
                f"Go cannot read what it measured: {done.stderr.strip()}",
                "build all programs with the same -covermode, then: planc run --coverage",
            )
        return parse_profile(Path(scratch, "profile").read_text(encoding="utf-8"), _modules(tree))


def parse_profile(profile: str, modules: Mapping[str, Path]) -> dict[str, dict[int, bool]]:
    """Read a profile of Go; files of modules that are not in the project are left out."""
    found: dict[str, dict[int, bool]] = {}
    for line in profile.splitlines():
        block = _BLOCK.fullmatch(line)
        if block is None:
            continue
        name, first, last, count = block.groups()
        module = max((each for each in modules if name.startswith(f"{each}/")), key=len, default="")
        # Of `go build main.go` it names the file itself.
        if module or name.startswith("/"):
            file = str(modules[module] / name[len(module) + 1 :]) if module else name
            lines = found.setdefault(file, {})
            for number in range(int(first), int(last) + 1):
                lines[number] = lines.get(number, False) or count != "0"
    return found


def _modules(tree: WorkTree) -> dict[str, Path]:
    """Return the folders of the project's Go modules, by their names."""
    found = {}
    for path in (each for each in tree.paths if f"/{each}".endswith("/go.mod")):
        if name := _MODULE.search((tree.data(path) or b"").decode(errors="replace")):
            found[name[1]] = (tree.root / path).parent
    return found
