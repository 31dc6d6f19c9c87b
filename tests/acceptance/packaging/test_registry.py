"""The type checker cannot follow the registry, so these tests compare it with its targets."""

import ast
import inspect
from importlib.util import find_spec
from pathlib import Path

from planc_host import optional_parts

ROOT = Path(__file__).parents[3]
PACKAGES = [
    each for top in ("compiler", "grammar", "runtime") for each in ROOT.glob(f"{top}/planc*")
]
ENTRIES = {
    name: each
    for name, each in vars(optional_parts).items()
    if isinstance(each, optional_parts.Entry)
}


def test_the_core_uses_each_entry_and_its_calls_fit_the_targets():
    used = set()
    for path in (each for package in PACKAGES for each in package.rglob("*.py")):
        if "optional_parts" not in (text := path.read_text("utf-8")):
            continue
        for node in ast.walk(ast.parse(text)):
            match node:
                case ast.Attribute(ast.Name("optional_parts"), name):
                    used.add(name)
                case ast.Call(ast.Attribute(ast.Name("optional_parts"), name), arguments, keywords):
                    signature = inspect.signature(ENTRIES[name].load())
                    signature.bind(*arguments, **{each.arg: each for each in keywords})
    assert ENTRIES.keys() - used == set()


def test_everything_in_the_registry_exists():
    programs = (
        optional_parts.DOCTOR,
        optional_parts.PORTABLE_DOCTOR,
        optional_parts.FIXTURE_PROCESS,
    )
    for module in (*optional_parts.VERBS.values(), *programs):
        assert find_spec(module), module
    for entry in (*ENTRIES.values(), *optional_parts.BACKENDS.values()):
        assert callable(entry.load()), entry.target
