"""Data types for a snapshot of a project's analyzed plans and sources at one revision, which `planc
diff` compares with another.

Matched declarations have the same number in both revisions, regardless of name and location.
Renaming a declaration is therefore not a change, but replacing it with another one is.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cached_property

from planc import model as m
from planc.diagnostics import Diagnostic
from planc.source import SourceFile, Span
from planc.tools.diff.check_code.reader import CheckCode, PytestSetup
from planc.tools.diff.check_code.references import CheckReference
from planc.tools.diff.files.command_files import CommandFiles
from planc.tools.diff.files.config_comparison import Settings
from planc.tools.diff.files.coverage_comparison import CoverageConfigs
from planc.tools.diff.files.referenced_code_discovery import Code
from planc_vocabulary.phrases import shorten

_MAX_TEXT_LENGTH = 90


@dataclass(frozen=True)
class Snapshot:
    """The plans of a project at one point in time. Plans with errors are in `broken`."""

    plans: Mapping[str, m.Plan]
    sources: Mapping[str, SourceFile] = field(default_factory=dict)
    libraries: Mapping[str, tuple[m.Suppression, ...]] = field(default_factory=dict)
    """The `allow` annotations of each library, by path."""
    broken: Mapping[str, tuple[Diagnostic, ...]] = field(default_factory=dict)
    """The plans with errors, and their diagnostics."""
    removed: Mapping[str, m.Suppression] = field(default_factory=dict)
    """The plans and folders that `removed:` in planc.yaml lists, with the reasons."""
    code: Code = field(default_factory=dict)
    """The files that services may run or read."""
    files: CommandFiles | None = None
    """All files of the project, which are read on demand."""
    checks: Mapping[CheckReference, CheckCode] = field(default_factory=dict)
    """What the checks, the clients and the test commands run and read."""
    pytest: PytestSetup | None = None
    """None if runs ignore the project's pytest settings."""
    coverage: CoverageConfigs = field(default_factory=dict)
    """The settings of coverage.py, if both revisions have a gate that depends on them."""
    settings: Settings = field(default_factory=Settings)
    """The other settings of planc.yaml."""


class Revision:
    """A snapshot with the identities of its declarations."""

    def __init__(self, snapshot: Snapshot) -> None:
        self.snapshot = snapshot
        self.declarations: dict[str, m.AnyDeclaration] = {}
        self.ids: dict[str, int] = {}
        self.settled = False
        """Whether all identities are known, so that forms can be cached."""
        self.nodes: dict[tuple[str, str], str] = {}
        """The name that both revisions use for a node, by cluster key and node name."""
        self.plants: dict[tuple[str, str], str] = {}
        """The name that both revisions use for a planted bug, by service key and bug name."""
        for plan in snapshot.plans.values():
            for each in plan.declarations:
                self.declarations.setdefault(each.key, each)
            for scenario in plan.scenarios:
                for own in scenario.own_clusters:
                    self.declarations.setdefault(own.key, own)

    @cached_property
    def sizes(self) -> dict[object, int]:
        """The number of nodes of each cluster, by identity. Read it only after `identify`."""
        return {
            self.identity(key): len(each.node_names)
            for key, each in self.declarations.items()
            if isinstance(each, m.Cluster) and each.counted
        }

    @cached_property
    def replaced_mocks(self) -> dict[str, str]:
        """For the key of a scenario's own mock, that of its plan's mock with the same name."""
        found: dict[str, str] = {}
        for plan in self.snapshot.plans.values():
            own = {e.key: e.name for scenario in plan.scenarios for e in scenario.own_mocks}
            mocks = (each for each in plan.declarations if isinstance(each, m.Mock))
            shared = {each.name: each.key for each in mocks if each.key not in own}
            found |= {key: shared[name] for key, name in own.items() if name in shared}
        return found

    @cached_property
    def variables(self) -> set[str]:
        """The local names that a `set` changes, in any block."""
        parts = m.walk(tuple(self.snapshot.plans.values()))
        return {e.name for e in parts if isinstance(e, m.Bind) and (e.is_mutable or e.is_update)}

    @cached_property
    def keys(self) -> dict[int, str]:
        """The key of each declaration by its number. Read it after `identify`."""
        return {number: key for key, number in self.ids.items()}

    def identity(self, key: str) -> str:
        """Return a declaration's identity in both revisions, as a string that no plan can
        contain.
        """
        return f"\0{self.ids[key]}" if key in self.ids else key

    def plant(self, service: str, name: str) -> str:
        """Return the name that both revisions use for a planted bug."""
        return self.plants.get((service, name), name)

    def let(self, key: str) -> m.Let | None:
        found = self.declarations.get(key)
        return found if isinstance(found, m.Let) else None

    def spelling(self, span: Span | None) -> list[str]:
        """Return the words of a span in full."""
        source = self.snapshot.sources.get(span.path) if span else None
        return source.text[span.start : span.end].split() if source and span else []

    def text(self, span: Span | None) -> str:
        """Return the source text of a span, shortened to one line."""
        source = self.snapshot.sources.get(span.path) if span else None
        if span is None or source is None:
            return ""
        lines = source.text[span.start : span.end].splitlines()
        excerpt = " ".join((lines or [""])[0].split())
        if len(lines) > 1:
            excerpt += " ... }" if excerpt.endswith("{") else " ..."
        return shorten(excerpt, _MAX_TEXT_LENGTH, "...")
