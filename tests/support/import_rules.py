"""The rules for imports that ruff cannot express. `make lint` runs this file.

An import inside a function needs a comment that says why. A lazy name must not be the type of a
field, because the creation of the class would load it.
"""

import ast
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).parents[2]
_SUPPRESSION = re.compile(r"# noqa: .*PLC0415")
_READS_ANNOTATIONS = re.compile(r"\b(dataclass|NamedTuple|TypedDict|Protocol|BaseModel|Record)\b")
_IMPORT = ast.Import | ast.ImportFrom


def violations(text: str) -> list[tuple[int, str]]:
    """Return the line and the message of each violation in a module."""
    tree = ast.parse(text)
    return sorted((*_unexplained(tree, text.split("\n")), *_lazy_fields(tree)))


def _unexplained(tree: ast.Module, lines: list[str]) -> Iterator[tuple[int, str]]:
    """One comment explains all the imports that follow it."""
    imports = [each for each in ast.walk(tree) if isinstance(each, _IMPORT)]
    import_lines = {row for each in imports for row in range(each.lineno - 1, each.end_lineno)}
    for each in imports:
        row = each.lineno - 1
        if not _SUPPRESSION.search(lines[row]):
            continue
        while row in import_lines or not lines[row].strip():
            row -= 1
        if not lines[row].lstrip().startswith("#"):
            yield each.lineno, "say in a comment above this import why it cannot be a lazy one"


def _lazy_fields(tree: ast.Module) -> Iterator[tuple[int, str]]:
    lazy = {
        alias.asname or alias.name.partition(".")[0]
        for each in tree.body
        if isinstance(each, _IMPORT) and each.is_lazy
        for alias in each.names
    }
    for annotation in _evaluated_annotations(tree):
        for name in ast.walk(annotation):
            if isinstance(name, ast.Name) and name.id in lazy:
                fix = "import it plainly, or under `if TYPE_CHECKING`"
                yield name.lineno, f"this field loads the lazy name `{name.id}`; {fix}"


def _evaluated_annotations(tree: ast.Module) -> Iterator[ast.expr]:
    for class_ in tree.body:
        if not isinstance(class_, ast.ClassDef):
            continue
        kinds = map(ast.unparse, (*class_.decorator_list, *class_.bases))
        if any(map(_READS_ANNOTATIONS.search, kinds)):
            yield from (each.annotation for each in class_.body if isinstance(each, ast.AnnAssign))


def main() -> int:
    search = ["git", "grep", "--untracked", "-lzE", "^lazy |noqa: .*PLC0415", "--", "*.py"]
    names = subprocess.check_output(search, cwd=ROOT, text=True).split("\0")[:-1]
    found = [
        f"{name}:{line}: {message}"
        for name in names
        for line, message in violations((ROOT / name).read_text("utf-8"))
    ]
    print(*found, sep="\n", end="\n" if found else "")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
