"""A pytest plug-in that selects the groups of tests that the changes since a commit can affect.

A group is a folder such as tests/commands/init. Every test can reach the compiler and the runtime,
so a change there affects all groups. The manual, a test's helper, a command and a tool affect only
the groups that mention them. That is a shortcut for a developer, and CI never takes it.
"""

import re
import subprocess
from collections.abc import Iterable, Mapping
from pathlib import Path, PurePosixPath

import pytest

_COMMANDS_AND_TOOLS = [
    f"compiler/planc/{each}" for each in ("accept", "cli", "hunt", "init", "mutate", "tools")
]
_VERBS = PurePosixPath("compiler/planc/cli/verbs")
_MAIN = PurePosixPath("compiler/planc/cli/main.py")
_SUPPORT = PurePosixPath("tests/support")
_EVERYTHING = PurePosixPath("tests")
_MANUAL = PurePosixPath("tests/acceptance/docs")
"""Its tests run the commands that the pages have, and so need not mention them."""

_GROUPS = pytest.StashKey[set[PurePosixPath]]()


def affected_groups(
    changed: Iterable[PurePosixPath], sources: Mapping[PurePosixPath, str]
) -> set[PurePosixPath]:
    """Follow the mentions of the changed files through the sources, up to the tests."""
    groups: set[PurePosixPath] = set()
    reached = set(changed)
    pending = list(reached)
    while pending:
        path = pending.pop()
        mention = _mention_of(path)
        if mention is None:
            return {_EVERYTHING}
        is_test = path.is_relative_to(_EVERYTHING)
        groups.add(PurePosixPath(*path.parent.parts[:3]) if is_test else _MANUAL)
        # planc's own messages also name pages and verbs.
        is_imported = path.is_relative_to("compiler") and path.parent != _VERBS
        for user, text in sources.items():
            may_use = is_imported or user.is_relative_to(_EVERYTHING)
            if may_use and user not in reached and re.search(mention, text):
                reached.add(user)
                pending.append(user)
    return groups


def _mention_of(path: PurePosixPath) -> str | None:
    """Return a pattern for the code that uses a file, or None if any test can depend on it."""
    module = path.parent if path.name == "__init__.py" else path.with_suffix("")
    package, name = re.escape(module.parent.name), re.escape(module.name)
    imported = rf"{package}(?:[./]| import (?:\([^)]*|.*)\b){name}\b"
    if path.parent == _VERBS:
        return rf'{imported}|"{name}[" ]|planc {name}\b'
    if path.is_relative_to("docs") or (path.suffix == ".md" and len(path.parts) == 1):
        return rf"[\"']{re.escape(path.parts[0])}[\"'/]"
    if path.is_relative_to(_EVERYTHING) and path.parent != _EVERYTHING:
        if path.suffix != ".py" and path.is_relative_to(_SUPPORT):
            return None
        return imported if path.suffix == ".py" else re.escape(path.parent.name)
    if (
        path.suffix == ".py"
        and path != _MAIN
        and any(map(path.is_relative_to, _COMMANDS_AND_TOOLS))
    ):
        return imported
    return None


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--changed", metavar="REF", help="run what the changes since REF can affect")


def pytest_configure(config: pytest.Config) -> None:
    if (base := config.option.changed) is None:
        return
    root = config.rootpath
    new = _git(root, "ls-files", "--others", "--exclude-standard")
    changed = [*new, *_git(root, "diff", "--name-only", "--no-renames", base, "--")]
    sources = {
        path: (root / path).read_text("utf-8", errors="replace")
        for path in (*new, *_git(root, "ls-files", "compiler", "tests"))
        if path.suffix == ".py" and (root / path).exists()
    }
    config.stash[_GROUPS] = affected_groups(changed, sources)


def pytest_report_header(config: pytest.Config) -> list[str]:
    if _GROUPS not in config.stash:
        return []
    return [f"affected: {' '.join(sorted(map(str, config.stash[_GROUPS]))) or 'nothing'}"]


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    if _GROUPS not in config.stash or not collection_path.is_file():
        return None
    folders = (config.rootpath / group for group in config.stash[_GROUPS])
    return None if any(map(collection_path.is_relative_to, folders)) else True


def _git(root: Path, command: str, *arguments: str) -> list[PurePosixPath]:
    output = subprocess.check_output(["git", command, "-z", *arguments], cwd=root, text=True)
    return [PurePosixPath(name) for name in output.split("\0") if name]
