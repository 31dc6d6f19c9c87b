"""Resolution of path arguments to plan files, with suggestions for paths that do not exist."""

from collections.abc import Iterator, Sequence
from pathlib import Path

from planc.errors import UsageError, suggestion
from planc.pipeline.plan_discovery import SUFFIX as SUFFIX
from planc.pipeline.plan_discovery import plans_below
lazy from planc.diagnostics.spelling import nearest

DEFAULT = "plans"
MAX_CANDIDATES = 10_000
"""The maximum number of plan files that are considered for a suggestion."""


def plan_files(arguments: Sequence[str]) -> list[Path]:
    """Return each named plan file once. Folders are searched recursively and in sorted order."""
    if not arguments and not Path(DEFAULT).is_dir():
        raise UsageError(
            f"there is no folder `{DEFAULT}` here",
            "name plan files or folders, or start with `planc init`",
        )
    found = [*_plans_under(argument) for argument in arguments or [DEFAULT]]
    return list(dict.fromkeys(found))


def _plans_under(argument: str) -> Iterator[Path]:
    path = Path(argument)
    if path.is_dir():
        files = sorted(_walk(path))
        if not files:
            raise UsageError(f"there is no plan in `{argument}`", "plans are files named *.plan")
        yield from files
    elif path.suffix == SUFFIX and path.exists():
        yield path
    elif path.exists():
        raise UsageError(f"`{argument}` is not a plan", "plans are files named *.plan")
    else:
        raise UsageError(f"there is no `{argument}`", _suggest_path(argument))


def _walk(folder: Path) -> Iterator[Path]:
    return map(Path, plans_below(folder))


def _suggest_path(argument: str) -> str:
    known: set[str] = set()
    for count, path in enumerate(_walk(Path("."))):
        if count >= MAX_CANDIDATES:
            break
        known |= {path.as_posix(), path.parent.as_posix()}
    hint = suggestion(argument.rstrip("/"), known)
    if hint:
        return hint
    by_name = {Path(name).name: name for name in sorted(known)}
    found = nearest(Path(argument).name, by_name)
    return f"did you mean `{by_name[found]}`?" if found else ""
