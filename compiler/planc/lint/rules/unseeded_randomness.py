"""Lint rule for user code that uses unseeded randomness.

All of planc's random choices derive from the scenario's seed, so that a failure can be replayed. A
Python check, step, client or model that uses `random`, `uuid4`, `secrets` or `os.urandom` directly
gets different values each time, so a replay differs from the original run.

Use `random.Random(seed)` with a seed that the plan passes in, or pass in the random values
themselves. The rule parses the file and never imports it. It does not examine the nodes' own code,
whose randomness is simulated on `sim`.
"""

import ast
from collections.abc import Iterator
from functools import lru_cache
from pathlib import Path, PurePosixPath

from planc import model as m
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.source import Span

MAX_MODULE_BYTES = 1024 * 1024
"""The size in bytes of the largest module that is parsed."""
_RANDOM_FUNCTIONS = frozenset({
    "random", "randint", "randrange", "choice", "choices", "shuffle", "sample", "uniform", "gauss",
    "expovariate", "betavariate", "normalvariate", "getrandbits", "randbytes", "triangular",
})  # fmt: skip
_ALWAYS_UNSEEDED = frozenset({
    "uuid.uuid1", "uuid.uuid4", "os.urandom", "secrets.token_hex", "secrets.token_bytes",
    "secrets.token_urlsafe", "secrets.choice", "secrets.randbelow", "secrets.randbits",
    "random.SystemRandom",
})  # fmt: skip
_SEEDED_BY_ARGUMENT = frozenset({
    "random.Random", "numpy.random.default_rng", "numpy.random.RandomState",
})  # fmt: skip


@rule(
    "unseeded-randomness",
    "User code that uses randomness without a seed",
    bad="""
    scenario "some key is there" {
      run registers for 10s
      expect python "drawing:some_key_is_there"(history)
    }
    """,
    good="""
    scenario "some key is there" {
      run registers for 10s
      expect python "checking:every_key_is_there"(history)
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for reference, span in _references(plan):
        path = _find_module(plan, reference, span)
        if path is not None:
            for line, function in _unseeded_calls(path):
                shown = path.relative_to(plan.root).as_posix() if path is not None else ""
                yield Finding(
                    span,
                    f"`{function}` in {shown}:{line} is not seeded, so a replay will differ",
                    help="use `random.Random(seed)`, and pass the seed in from the plan",
                )
                break


def _references(plan: Subject) -> Iterator[tuple[str, Span]]:
    for scenario in plan.plan.scenarios:
        for part in m.walk(scenario):
            if isinstance(part, m.PythonCall):
                yield part.reference, part.span
            elif isinstance(part, m.ExpectHistory) and ":" in (part.model or ""):
                yield part.model or "", part.span
    for declared in plan.plan.declarations:
        if isinstance(declared, m.Client) and declared.python:
            yield declared.python, declared.span


def _find_module(plan: Subject, reference: str, span: Span) -> Path | None:
    """Return the module's file in the directories that the runtime searches first, or None."""
    parts = reference.partition(":")[0].split(".")
    folders = [PurePosixPath(span.path).parent, PurePosixPath(plan.plan.path).parent]
    folders += [folder / "systems" for folder in folders]
    root = plan.root.resolve()
    for folder in (*folders, PurePosixPath(".")):
        base = root.joinpath(folder, *parts)
        for path in (base.with_suffix(".py"), base / "__init__.py"):
            if path.is_file() and path.resolve().is_relative_to(root):
                return plan.root.joinpath(path.relative_to(root))
    return None


@lru_cache(maxsize=256)
def _unseeded_calls(path: Path) -> tuple[tuple[int, str], ...]:
    """Return the line and name of each unseeded random call in a module."""
    try:
        if path.stat().st_size > MAX_MODULE_BYTES:
            return ()
        tree = ast.parse(path.read_bytes())
    except OSError, SyntaxError, ValueError, RecursionError, MemoryError:
        return ()
    names = _imported(tree)
    calls = [
        (node.lineno, _dotted(node.func, names), bool(node.args or node.keywords))
        for node in ast.walk(tree)
        if isinstance(node, ast.Call)
    ]
    if any(
        name in ("random.seed", "numpy.random.seed") and has_args for _, name, has_args in calls
    ):
        return ()
    return tuple(
        sorted((line, name) for line, name, has_args in calls if _is_unseeded(name, has_args))
    )


def _imported(tree: ast.Module) -> dict[str, str]:
    """Return the qualified name of each name that a module imports."""
    found: dict[str, str] = {}
    for node in ast.walk(tree):
        if isinstance(node, ast.Import):
            for each in node.names:
                first = each.name.partition(".")[0]
                found[each.asname or first] = each.name if each.asname else first
        elif isinstance(node, ast.ImportFrom) and node.module and not node.level:
            for each in node.names:
                found[each.asname or each.name] = f"{node.module}.{each.name}"
    return found


def _dotted(node: ast.expr, names: dict[str, str]) -> str:
    """Return the qualified name of a called function if it is imported, or ""."""
    parts: list[str] = []
    while isinstance(node, ast.Attribute):
        parts.append(node.attr)
        node = node.value
    if not isinstance(node, ast.Name) or node.id not in names:
        return ""
    return ".".join([names[node.id], *reversed(parts)])


def _is_unseeded(name: str, has_args: bool) -> bool:
    module, _, function = name.rpartition(".")
    if name in _SEEDED_BY_ARGUMENT:
        return not has_args
    uses_global_rng = module in ("random", "numpy.random") and function in _RANDOM_FUNCTIONS
    return uses_global_rng or name in _ALWAYS_UNSEEDED
