"""The two revisions of each case in cases/, expanded from the shared files in base/.

A case is a folder with these files:

- `previous.diff`, optional, turns `store.plan` and `systems/kv.plan` of base/ into the previous
  revision.
- `current.diff` turns the previous revision into the current one.
- `changes` is the expected output of `planc diff`.

A diff has a section for each file, which starts with one of these lines:

    edit PATH
    add PATH
    delete PATH
    move PATH to PATH
    copy PATH to PATH
    include PATH-IN-BASE as PATH

The hunks that follow are separated by `@@`, and their lines start with `-`, `+` or a space, as in
a unified diff. They have no line numbers, so the old lines of a hunk must occur exactly once.
"""

import re
from pathlib import Path

BASE = Path(__file__).parent / "base"
CASES = Path(__file__).parent / "cases"
NAMES = sorted(path.name for path in CASES.iterdir() if path.is_dir())
SIDES = ("previous", "current")

Files = dict[str, str]
"""The text of each file of a revision, by its relative path."""


def base(path: str) -> str:
    return (BASE / path).read_text("utf-8")


def revision(name: str, side: str) -> Files:
    files = {path: base(path) for path in ("store.plan", "systems/kv.plan")}
    for each in SIDES[: SIDES.index(side) + 1]:
        diff = CASES / name / f"{each}.diff"
        if each == "current" or diff.exists():
            _apply(diff.read_text("utf-8"), files)
    return files


def write(files: Files, folder: Path) -> None:
    for path, text in files.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_bytes(text.encode())


def _apply(diff: str, files: Files) -> None:
    for section in filter(None, re.split(r"^(?=[a-z])", diff, flags=re.MULTILINE)):
        header, _, body = section.partition("\n")
        match header.split():
            case ["edit", path]:
                text = files[path]
            case ["add", path]:
                text = ""
            case ["delete", path]:
                del files[path]
                continue
            case ["move", source, "to", path]:
                text = files.pop(source)
            case ["copy", source, "to", path]:
                text = files[source]
            case ["include", source, "as", path]:
                text = base(source)
            case _:
                raise ValueError(f"`{header}` does not start a section")
        for hunk in filter(None, re.split(r"^@@\n", body, flags=re.MULTILINE)):
            text = _patched(text, hunk)
        files[path] = text


def _patched(text: str, hunk: str) -> str:
    # Editors strip the space from a blank line of context.
    lines = [line or " " for line in hunk.splitlines()]
    old, new = ("".join(f"{line[1:]}\n" for line in lines if line[0] != sign) for sign in "+-")
    starts = [each.start() for each in re.finditer(f"^(?={re.escape(old)})", text, re.MULTILINE)]
    if len(starts) != 1:
        raise ValueError(f"the old lines of this hunk occur {len(starts)} times:\n{hunk}")
    return text[: starts[0]] + new + text[starts[0] + len(old) :]
