"""What pytest finds in a test module or a conftest.py without any code naming it."""

import ast
import copy
import re
from collections.abc import Iterable, Iterator, Sequence

from planc.tools.diff.check_code.python_modules import Function, Import, Module, Modules, is_inert
from planc.tools.diff.check_code.python_slice import Slice

_BY_NAME = re.compile(
    r"pytest_\w+|pytestmark|collect_ignore(_glob)?|__test__|load_tests|planc_repeat"
    r"|(setup|teardown)_(module|function)|(setUp|tearDown)Module"
)
_WITHOUT_VERDICT = ("pytest_report_header", "pytest_terminal_summary")


def plugins_of(modules: Modules, paths: Iterable[str], names: Iterable[str]) -> list[Module]:
    """Return some conftest.py files and named plug-ins, and the plug-ins that those name."""

    def named(name: str, importer: str) -> list[Module]:
        return modules.find(Import(0, tuple(name.split("."))), importer, ("",))[0][-1:]

    found = [modules.at(path) for path in paths if path in modules.tree.paths]
    found += [*named(name, "") for name in names]
    for module in found:
        for statement in _statements(module, "pytest_plugins"):
            listed = (e for name in _strings(statement) for e in named(name, module.path))
            found += [each for each in listed if each not in found]
    return found


def add_hooks(code: Slice, plugins: Sequence[Module]) -> None:
    """Add what applies to every test: hooks, marks of modules and autouse fixtures."""
    for module in plugins:
        code.load(module)
        for source in code.sources(module):
            for name in sorted(source.bindings):
                if _is_hook(source, name):
                    code.add_global(source, name)
    # An imported fixture applies as well.
    for _, module in sorted(code.loaded.items()):
        for statement in filter(_is_autouse, module.body):
            code.add(module, statement)


def add_fixtures(code: Slice, plugins: Sequence[Module], wanted: Iterable[str] = ()) -> None:
    """Add the fixtures that the statements so far request, by a parameter or by a string."""
    seen: set[str] = set()
    while True:
        requested = (name for _, each in code.statements for name in _requested(each))
        names = [name for name in dict.fromkeys((*wanted, *requested)) if name not in seen]
        if not names:
            return
        seen.update(names)
        for name in names:
            for module in plugins:
                for source in code.sources(module):
                    if name in source.bindings:
                        code.add_global(source, name)
                for statement in module.body:
                    if name in _fixture_option(statement, "name"):
                        code.add(module, statement, name)


def tests_of(module: Module) -> Iterator[tuple[str, ast.stmt]]:
    """Yield each test with its name. A method comes in its class, without the other tests."""
    for name in module.bindings:
        # A later definition of the same name replaces a test.
        for statement in _statements(module, name)[-1:]:
            if name.startswith("test"):
                yield name, statement
            elif isinstance(statement, ast.ClassDef):
                yield from _methods(statement)


def _methods(owner: ast.ClassDef) -> Iterator[tuple[str, ast.stmt]]:
    tests = [e for e in owner.body if isinstance(e, Function) and e.name.startswith("test")]
    for name, test in {each.name: each for each in tests}.items():
        single, unnamed = copy.copy(owner), copy.copy(test)
        unnamed.name = "test"
        single.body = [*(each for each in owner.body if each not in tests), unnamed]
        yield name, single
    if not tests and owner.name.startswith("Test"):
        yield owner.name, owner


def _is_hook(module: Module, name: str) -> bool:
    if not _BY_NAME.fullmatch(name) or name in _WITHOUT_VERDICT:
        return False
    match module.bindings[name]:
        case [Import(parts=(_,))]:
            return False  # It is a package, such as `pytest_asyncio`.
        case [ast.FunctionDef(name="pytest_configure", body=body)]:
            return not all(map(_declares_marker, body))
    return True


def _declares_marker(statement: ast.stmt) -> bool:
    match statement:
        case ast.Expr(ast.Call(ast.Attribute(attr="addinivalue_line"), [ast.Constant(key), _])):
            return bool(key == "markers")
    return is_inert(statement)


def _is_autouse(statement: ast.stmt) -> bool:
    return any(_fixture_option(statement, "autouse"))


def _fixture_option(statement: ast.stmt, option: str) -> list[object]:
    decorators = statement.decorator_list if isinstance(statement, Function) else []
    keywords = (e for call in decorators if isinstance(call, ast.Call) for e in call.keywords)
    return [getattr(each.value, "value", True) for each in keywords if each.arg == option]


def _requested(statement: ast.stmt) -> Iterator[str]:
    for node in ast.walk(statement):
        match node:
            case ast.arg():
                yield node.arg
            case ast.Call(func=ast.Attribute(attr="usefixtures" | "getfixturevalue")):
                yield from _strings(node)


def _statements(module: Module, name: str) -> list[ast.stmt]:
    return [each for each in module.bindings.get(name, ()) if isinstance(each, ast.stmt)]


def _strings(node: ast.AST) -> Iterator[str]:
    constants = (each.value for each in ast.walk(node) if isinstance(each, ast.Constant))
    return (each for each in constants if isinstance(each, str))
