"""The rules for imports that `make lint` adds to those of ruff."""

import pytest

from support.import_rules import violations

SUPPRESSED = "# noqa: " + "PLC0415"
FIELD = "lazy from a import B\n{}\nclass C{}:\n    b: list[B] | None\n"


@pytest.mark.parametrize(
    ("text", "lines"),
    [
        (f"def f():\n    import a  {SUPPRESSED}\n", [2]),
        (f"def f():\n    # Why.\n    import a  {SUPPRESSED}\n\n    import b  {SUPPRESSED}\n", []),
        (f"def f():\n    # Why.\n    g()\n    import a  {SUPPRESSED}\n", [4]),
        (FIELD.format("@dataclass(frozen=True)", ""), [4]),
        (FIELD.format("", "(NamedTuple)"), [4]),
        (FIELD.format("", ""), []),
        (FIELD.format("@dataclass", "").removeprefix("lazy "), []),
    ],
)
def test_violations(text, lines):
    assert [line for line, _ in violations(text)] == lines
