"""Runners for self-contained blocks: plan fragments, Python, settings and data."""

import ast
import json
import tomllib
from collections.abc import Callable

import yaml

from planc.config.schema import File
from planc.config.validation import read
from planc.source.load import from_text
from planc.syntax import parse
from support.documents.blocks import Block
from support.example_plans import CONTEXTS

_DECLARATIONS = (
    "allow", "client", "cluster", "fault", "let", "machine", "mock", "scenario", "service", "use",
    "steps", "workload",
)  # fmt: skip
_SERVICE = ("command", "cwd", "env", "file", "hook", "needs", "param", "plant", "ports", "python",
            "ready", "role", "setup", "status", "stop")  # fmt: skip


def plan(block: Block) -> None:
    """Parse a plan, or a fragment in the context that its first word implies."""
    _, found = parse(from_text(CONTEXTS[_context(block.text)].format(block.text)))

    assert found == [], f"{block.place}: {found}"


def _context(text: str) -> str:
    lines = [line for line in text.splitlines() if line and not line.startswith("#")]
    word = lines[0].split()[0]
    if word in ("plan", "library"):
        return "file"
    if word in _SERVICE:
        return "service"
    # `allow` and `let` also occur in scenarios, so the first other line decides.
    words = (line.split()[0] for line in lines if not line.startswith(" "))
    word = next((each for each in words if each not in ("allow", "let", "}", "]")), word)
    return "declaration" if word in _DECLARATIONS else "statement"


def python(block: Block) -> None:
    """Execute a script. A file of the page's project is only parsed here, and runs with its
    page.
    """
    code = compile(ast.parse(block.text), block.place, "exec")
    if not block.title:
        exec(code, {"__name__": "documentation"})


def data(block: Block) -> None:
    """Parse data. A block that uses keys of planc.yaml must be a valid configuration."""
    found = _READERS[block.language](block.text)
    ours = block.title in ("", "planc.yaml")
    if ours and isinstance(found, dict) and found.keys() & set(File.model_fields):
        read(block.text)


_READERS: dict[str, Callable[[str], object]] = {
    "json": json.loads,
    "toml": tomllib.loads,
    "yaml": yaml.safe_load,
}

RUNNERS: dict[str, Callable[[Block], None]] = {
    "plan": plan,
    "python": python,
    **dict.fromkeys(_READERS, data),
}
"""The runner for each language."""
