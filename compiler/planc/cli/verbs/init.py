"""The command `planc init`: creates a starter project with a working example plan."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from importlib import resources
from importlib.resources.abc import Traversable
from pathlib import Path

from planc.cli.arguments import Parser
from planc.errors import UsageError
from planc.exit_status import CLEAN


def main(arguments: Sequence[str]) -> int:
    parser = Parser(
        "init",
        "Create a small working project: a plan, a service, a library and planc.yaml.",
        examples=["planc init demo"],
    )
    parser.add_argument(
        "folder",
        nargs="?",
        default=".",
        metavar="DIR",
        help="the folder of the project (default: the working directory)",
    )
    folder = Path(parser.read(arguments).folder)
    files = [(name, data) for name, data in starter_files() if not _is_preserved(folder / name)]
    refuse_to_overwrite(folder, [name for name, _ in files])
    for name, data in files:
        path = folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(data)
        print(f"wrote {path}")
    _next_steps(folder)
    return CLEAN


def starter_files() -> Iterator[tuple[str, bytes]]:
    """Yield the names and the contents of the project's files."""
    yield from _walk_files(resources.files("planc.cli") / "starter", "")


def _is_preserved(path: Path) -> bool:
    """Return whether an existing file is left unchanged. Most projects have their own
    .gitignore.
    """
    return path.name == ".gitignore" and path.exists()


def refuse_to_overwrite(folder: Path, names: Sequence[str]) -> None:
    if folder.exists() and not folder.is_dir():
        raise UsageError(f"`{folder}` is a file", "name a folder: planc init DIR")
    existing = [name for name in names if (folder / name).exists()]
    if existing:
        raise UsageError(
            f"`{folder / existing[0]}` already exists; nothing was written",
            "name another folder: planc init DIR",
        )


def _walk_files(folder: Traversable, prefix: str) -> Iterator[tuple[str, bytes]]:
    for entry in sorted(folder.iterdir(), key=lambda each: each.name):
        if entry.is_dir() and entry.name != "__pycache__":
            yield from _walk_files(entry, f"{prefix}{entry.name}/")
        elif entry.is_file():
            yield f"{prefix}{entry.name}", entry.read_bytes()


def _next_steps(folder: Path) -> None:
    cd_prefix = "" if folder == Path(".") else f"cd {folder} && "
    print("\ntry it:")
    for command, description in (
        ("planc check", "reports errors"),
        ("planc run", "runs the plan on the simulator"),
        ("planc run --on local", "runs it on real processes"),
        ("planc mutate", "shows that the scenarios catch the planted bug"),
        ("planc mutate --controls", "shows that each expectation can fail"),
    ):
        print(f"  {cd_prefix}{command:<23} # {description}")
