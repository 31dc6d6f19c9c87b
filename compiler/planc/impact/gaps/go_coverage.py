"""Reader for the line coverage of Go services, which uses `go tool covdata`."""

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
    """Return the folders in a plan's reports that contain Go coverage counters."""
    return [each for each in sorted(plan.glob("scenarios/*/coverage/go")) if any(each.iterdir())]


def lines_of_go(tree: WorkTree, folders: Sequence[Path]) -> dict[str, dict[int, bool]]:
    """Return, for each file, whether each line ran. Raise UsageError if Go is not installed."""
    if not folders:
        return {}
    if shutil.which("go") is None:
        raise UsageError(
            "the reports contain Go coverage data, but `go` is not installed",
            "put `go` on the PATH",
        )
    with tempfile.TemporaryDirectory(prefix="planc-gaps-") as scratch:
        # Go takes the folders as one comma-separated argument, so the names must be short and have
        # no commas.
        for number, folder in enumerate(folders):
            Path(scratch, str(number)).symlink_to(folder)
        inputs = ",".join(map(str, range(len(folders))))
        command = ["go", "tool", "covdata", "textfmt", f"-i={inputs}", "-o=profile"]
        process = subprocess.run(command, cwd=scratch, capture_output=True, text=True)
        if process.returncode:
            raise UsageError(
                f"Go cannot read the coverage data: {process.stderr.strip()}",
                "build all programs with the same -covermode, then: planc run --coverage",
            )
        return parse_profile(Path(scratch, "profile").read_text(encoding="utf-8"), _modules(tree))


def parse_profile(profile: str, modules: Mapping[str, Path]) -> dict[str, dict[int, bool]]:
    """Parse a Go coverage profile, ignoring the files of modules outside the project."""
    found: dict[str, dict[int, bool]] = {}
    for line in profile.splitlines():
        block = _BLOCK.fullmatch(line)
        if block is None:
            continue
        name, first, last, count = block.groups()
        module = max((each for each in modules if name.startswith(f"{each}/")), key=len, default="")
        # After `go build main.go`, the profile contains absolute paths.
        if module or name.startswith("/"):
            file = str(modules[module] / name[len(module) + 1 :]) if module else name
            lines = found.setdefault(file, {})
            for number in range(int(first), int(last) + 1):
                lines[number] = lines.get(number, False) or count != "0"
    return found


def _modules(tree: WorkTree) -> dict[str, Path]:
    """Return the folders of the project's Go modules, by module name."""
    found = {}
    for path in (each for each in tree.paths if f"/{each}".endswith("/go.mod")):
        if name := _MODULE.search((tree.data(path) or b"").decode(errors="replace")):
            found[name[1]] = (tree.root / path).parent
    return found
