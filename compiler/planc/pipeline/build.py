"""Build driver that reads, parses and analyses plan files and generates their Python modules."""

import posixpath
from functools import partial
from pathlib import Path

from planc.analysis import Analyzer, Project
from planc.analysis.library_model_builder import model_of
from planc.cache import Cache, CacheEntry, Inputs
from planc.config import CONFIGS, Config
from planc.diagnostics import Diagnostic, Severity
from planc.model import Library, Plan
from planc.pipeline.module_paths import output_path
from planc.source import MAX_BYTES, SourceFile, load
from planc.source.load import decode
from planc.syntax import parse
from planc.syntax.nodes import File
from planc_host.bundled_libraries import is_bundled
lazy from planc.advice import advise
lazy from planc.emit.module_renderer import emit, emit_library
lazy from planc.emit.python_names import name_all
lazy from planc.emit.source_line_comments import quote_lines
lazy from planc.pipeline.cache_codec import row_of
lazy from planc.pipeline.scenario_index import index


class Build:
    """One compiler invocation, in which each file is read, parsed and analysed once."""

    def __init__(
        self, inputs: Inputs, plan_cache: Cache | None, config: Config | None = None
    ) -> None:
        self.inputs = inputs
        self.config = config or Config()
        """Determines the module paths. It is unused if no modules are generated."""
        self.plan_cache = plan_cache
        self.project = Project(Path(inputs.root), self.read, inputs.data, inputs.unsaved)
        self.analyzer = Analyzer(self.project)
        self._advised: dict[tuple[Diagnostic, ...], list[Diagnostic]] = {}
        """Many plans can share the errors of one library."""

    def read(self, path: str) -> tuple[File, list[Diagnostic]]:
        return parse(self.source(path))

    def source(self, path: str) -> SourceFile:
        """Decode the bytes that were hashed. If they are missing or too large, `load` reports
        it.
        """
        data = self.inputs.data(path)
        if data is None or len(data) > MAX_BYTES:
            return load(Path(self.inputs.root, path), Path(self.inputs.root))
        return decode(data, path)

    # --- one plan -------------------------------------------------------------------------------

    def diagnostics(self, path: str, *, has_deadline: bool = True) -> list[Diagnostic]:
        """Return the diagnostics of an analysed file and its libraries, with compiled advice."""
        file = self.project.load(path)
        found = tuple(each for each in self.project.problems.all() if file.is_affected_by(each))
        if all(each.severity is not Severity.ERROR for each in found):
            return list(found)
        if found not in self._advised:
            self._advised[found] = advise(self.analyzer, found, has_deadline=has_deadline)
        return self._advised[found]

    def plan(self, path: str, *, modules: bool) -> CacheEntry:
        """Build one plan or library and cache the result."""
        plan = model_of(self.analyzer, path)
        file = self.project.load(path)
        reachable_paths = [path, *(each.path for each in file.reach())]
        found = self.diagnostics(path)
        failed = any(each.severity is Severity.ERROR for each in found)

        value: dict[str, object] = {
            "diagnostics": [row_of(each) for each in found],
            "module": None,
            "index": None,
            "uses": list(plan.uses) if plan is not None else [],
        }
        if plan is not None and not failed:
            value |= self.outputs_of(plan, modules)
        state = " ".join(
            flag
            for flag, is_set in (
                ("clean", not found),
                ("whole", modules or plan is None),
                ("library", isinstance(plan, Library)),
            )
            if is_set
        )
        if self.plan_cache is not None and not failed:
            tried = {*each.tried for each in file.reach()}
            # The configuration is an input, because it determines the modules' relative paths.
            files = sorted({*reachable_paths, *tried, *CONFIGS})
            self.plan_cache.put(path, files, value, state=state)
        return FreshEntry(value, state)

    def outputs_of(self, plan: Plan | Library, modules: bool) -> dict[str, object]:
        """Return the index of a valid plan, and its module if `modules` is true."""
        if isinstance(plan, Library):
            return {"module": self.library_module(plan)} if modules else {}
        if not modules:
            return {"index": index(plan, name_all(plan)[1])}
        module = emit(plan, partial(self.place, output_path(self.config, plan.path)))
        return {"module": self.quoted(module.text, plan.path), "index": index(plan, module.tests)}

    def library_module(self, library: Library) -> str:
        module_path = output_path(self.config, library.path, library=True)
        return self.quoted(emit_library(library, partial(self.place, module_path)), library.path)

    def quoted(self, module: str, path: str) -> str:
        return quote_lines(module, self.source(path).text)

    def place(self, module: str, library: str) -> str:
        """Return the path of a library's module relative to another module, or "" for a plan."""
        if is_bundled(library):
            return library
        header = self.project.load(library).tree.header
        if header is not None and header.kind == "plan":
            return ""
        found = output_path(self.config, library, library=True)
        return posixpath.relpath(found, posixpath.dirname(module))

    def model(self, path: str) -> Plan | None:
        """Return the model of a plan, or None for a library or a plan with errors."""
        plan = self.analyzer.plan(path)
        file = self.project.load(path)
        invalid = (
            each.severity is Severity.ERROR and file.is_affected_by(each)
            for each in self.project.problems.all()
        )
        return None if any(invalid) else plan


class FreshEntry(CacheEntry):
    """A newly built entry, which needs no decoding."""

    def __init__(self, value: dict[str, object], state: str) -> None:
        super().__init__(state, "")
        self._made = value

    def value(self) -> dict[str, object]:
        return self._made
