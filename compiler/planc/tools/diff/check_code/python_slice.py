"""The part of a project's Python that some entry points can reach.

Definitions are numbered in the order in which they are reached, so renaming a helper or moving it
to another module leaves the slice as it is. A constant counts as its literal.
"""

import ast
import posixpath
from collections import deque
from collections.abc import Collection

from planc.tools.diff.check_code.python_forms import Form, Summary, Use, summary_of
from planc.tools.diff.check_code.python_modules import (
    Import,
    Module,
    Modules,
    imports_of,
    is_main,
)

_REFLECTION = ("globals", "eval", "exec")


class Slice:
    """`folders` are searched for modules. Of the modules in `tested`, which services run, only
    the definitions that the slice names belong to it.
    """

    def __init__(self, modules: Modules, folders: tuple[str, ...], tested: Collection[str]) -> None:
        self._modules = modules
        self._folders = folders
        self._tested = tested
        self.statements: list[tuple[Module, ast.stmt]] = []
        self.loaded: dict[str, Module] = {}
        self._numbers: dict[ast.stmt, int] = {}
        self._pending: deque[tuple[Module, ast.stmt]] = deque()
        self._resolving: set[tuple[str, str]] = set()
        self._forms: list[Form] = []
        self._summaries: list[Summary] = []
        self._literals: list[str] = []
        """For each use of a literal, the name of its constant if it has one."""
        self._wholes: list[Module] = []
        self._is_script = False

    # --- entry points ---

    def add_name(self, dotted: str) -> None:
        name = Import(0, tuple(dotted.split(".")))
        found, _ = self._modules.find(name, "", self._folders)
        # A file that holds both a service and a check counts as a check.
        self._tested = {*self._tested} - {each.path for each in found[-1:]}
        self._forms.append(self.of_import("", name))

    def add_script(self, module: Module) -> None:
        self._tested = {*self._tested} - {module.path}
        self._is_script = True
        self.load(module)
        for statement in filter(is_main, module.body):
            self.add(module, statement)

    def add_global(self, module: Module, name: str) -> None:
        self._forms.append((name, self.of_module(module, (name,))))

    def add(self, module: Module, statement: ast.stmt, name: str = "") -> None:
        """Add a statement, which the caller finds under a name."""
        self._forms.append((name, self._number(module, statement)))

    def load(self, module: Module) -> None:
        """Note that a module is imported, so that its effects count."""
        if module.path not in self.loaded:
            self.loaded[module.path] = module
            if module.path not in self._tested:
                for statement in module.body:
                    self._load_imports(module, imports_of(statement))

    def form(self, *, with_effects: bool = True) -> Form:
        self._convert_pending()
        done = set(self._tested)
        while with_effects and (left := self.loaded.keys() - done):
            path = min(left, key=lambda each: (posixpath.basename(each), each))
            done.add(path)
            module = self.loaded[path]
            for statement in module.effects:
                self.add(module, statement)
            self._convert_pending()
        return self._forms, self._named_parameters(), self._patched_constants()

    # --- names ---

    def of_import(self, importer: str, name: Import) -> Form:
        found, rest = self._modules.find(name, importer, self._folders)
        for module in found:
            self.load(module)
        if not found:
            return "installed", name.parts
        return self.of_module(found[-1], rest) if rest else self._whole(found[-1])

    def sources(self, module: Module) -> list[Module]:
        """Return a module and those from which it imports every name, also indirectly."""
        found = [module]
        for importer in found:
            for star in importer.bindings.get("*", ()):
                assert isinstance(star, Import)
                imported, _ = self._modules.find(star, importer.path, self._folders)
                found += [each for each in imported[-1:] if each not in found]
        return found

    def of_module(self, module: Module, parts: tuple[str, ...]) -> Form:
        name = parts[0]
        if (module.path, name) in self._resolving:
            return "cycle"
        self._resolving.add((module.path, name))
        forms = [
            self.of_import(source.path, Import(each.level, each.parts + parts[1:]))
            if isinstance(each, Import)
            else self._of_definition(source, each, parts)
            for source in self.sources(module)
            for each in dict.fromkeys(source.bindings.get(name, ()))
        ]
        if (name in _REFLECTION and not forms) or parts[:2] == ("sys", "modules"):
            forms.append(self._whole(module))
        self._resolving.remove((module.path, name))
        return forms[0] if len(forms) == 1 else forms or parts

    def _of_definition(self, module: Module, statement: ast.stmt, parts: tuple[str, ...]) -> Form:
        if parts[1:] or statement not in module.constants:
            return self._number(module, statement), parts[1:]
        self.statements.append((module, statement))
        self._literals.append(parts[0])
        return module.constants[statement]

    def _whole(self, module: Module) -> Form:
        if module not in self._wholes:
            self._wholes.append(module)
            names = {*each.bindings for each in self.sources(module)}
            for name in sorted(names - {"*"}):
                self.add_global(module, name)
        return "module", self._wholes.index(module)

    # --- statements ---

    def summary(self, module: Module, statement: ast.stmt) -> Summary:
        return summary_of(module, statement, reads_output=self._is_script)

    def _number(self, module: Module, statement: ast.stmt) -> int:
        if statement not in self._numbers:
            self._numbers[statement] = len(self._numbers)
            self.statements.append((module, statement))
            self._pending.append((module, statement))
        return self._numbers[statement]

    def _convert_pending(self) -> None:
        while self._pending:
            module, statement = self._pending.popleft()
            summary = self.summary(module, statement)
            self._summaries.append(summary)
            self._forms.append((summary.digest, [self._of_use(module, e) for e in summary.uses]))
            self._load_imports(module, summary.imports)

    def _of_use(self, module: Module, use: Use) -> Form:
        if isinstance(use, str):
            self._literals.append("")
            return use
        if isinstance(use, Import):
            return self.of_import(module.path, use)
        return self.of_module(module, use)

    def _load_imports(self, module: Module, names: list[Import]) -> None:
        for name in names:
            for each in self._modules.find(name, module.path, self._folders)[0]:
                self.load(each)

    def _named_parameters(self) -> Form:
        """Return the parameters whose names matter, because some call has such a keyword."""
        keywords = {*each.keywords for each in self._summaries}
        names = (name for each in self._summaries for name in each.parameters)
        return [name if name in keywords or None in keywords else "" for name in names]

    def _patched_constants(self) -> Form:
        """Return the constants whose names matter, because some statement may assign them."""
        patched = {*each.patched for each in self._summaries}
        return [name if name in patched else "" for name in self._literals]
