"""The code coverage of a plan or of a run, from which every report and gate takes its figures."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from planc_runtime.results.scenario_coverage import FileCoverage, Omission, OmissionKind
from planc_vocabulary.phrases import first_few
lazy from planc_host.path_containment import is_below
lazy from planc_runtime.results.percentages import percent

REST = "."
"""The component of the files that belong to no other."""
_MAX_NODES = 5
_MAX_COMPONENTS = 12


@dataclass(frozen=True)
class Share:
    hit: int
    total: int

    @property
    def percent(self) -> str:
        return percent(self.hit / self.total) if self.total else "–"

    def __str__(self) -> str:
        return f"{self.percent} of {self.total:,} lines" if self.total else "not measured"


def line_share(files: Iterable[FileCoverage]) -> Share:
    counts = [(len(each.hit), len(each.lines)) for each in files]
    return Share(sum(hit for hit, _ in counts), sum(lines for _, lines in counts))


def branch_share(files: Iterable[FileCoverage]) -> Share:
    taken = [*line.values() for file in files for line in file.branches.values()]
    return Share(sum(taken), len(taken))


@dataclass(frozen=True)
class Coverage:
    root: Path = Path()
    files: Mapping[str, FileCoverage] = field(default_factory=dict)
    """The whole denominator, by paths relative to `root`."""
    unloaded: Collection[str] = ()
    """The files that no node of the run loaded."""
    unmeasured: Collection[str] = ()
    """The source files of nodes that could not be measured. They are not in `files`."""
    only_with_faults: Mapping[str, set[int]] | None = None
    """The lines that no scenario without faults ran. It is None unless both kinds were measured."""
    omissions: Sequence[Omission] = ()
    uninstrumented: Mapping[str, int] = field(default_factory=dict)
    """The number of lines of each unmeasured file that a program contains without counters."""

    @property
    def lines(self) -> Share:
        return line_share(self.files.values())

    @property
    def branches(self) -> Share:
        return branch_share(self.files.values())

    @property
    def fault_only_lines(self) -> int:
        return sum(map(len, (self.only_with_faults or {}).values()))

    @property
    def notes(self) -> list[str]:
        """One sentence for each cause of missing data, with the nodes that it affects."""
        nodes: dict[tuple[OmissionKind, str], dict[str, None]] = {}
        for each in self.omissions:
            nodes.setdefault((each.kind, each.text), {})[each.node] = None
        return [
            ": ".join(filter(None, (kind.value, first_few(filter(None, names), _MAX_NODES), text)))
            for (kind, text), names in nodes.items()
        ]

    def by_component(self, components: Collection[str]) -> dict[str, Coverage]:
        """Divide the files among folders. Each file belongs to the innermost that contains it."""
        owner = {path: _component_of(path, components) for path in (*self.files, *self.unmeasured)}
        faults = self.only_with_faults
        return {
            name: Coverage(
                self.root,
                {path: file for path, file in self.files.items() if owner[path] == name},
                [path for path in self.unloaded if owner[path] == name],
                [path for path in self.unmeasured if owner[path] == name],
                faults and {path: lines for path, lines in faults.items() if owner[path] == name},
                self.omissions,
                {path: n for path, n in self.uninstrumented.items() if owner[path] == name},
            )
            for name in dict.fromkeys((*components, REST))
        }

    def default_components(self) -> list[str]:
        """Return the deepest level of folders that still makes a short table."""
        folders = {tuple(path.split("/")[:-1]) for path in self.files}
        levels = [
            {"/".join(each[: each.count("..") + depth]) or REST for each in folders}
            for depth in range(1, max(map(len, folders), default=0) + 2)
        ]
        fitting = [each for each in levels if len(each) <= _MAX_COMPONENTS]
        return sorted(fitting[-1] if fitting else levels[0])


def _component_of(path: str, components: Iterable[str]) -> str:
    containing = (each for each in components if is_below(path, each, or_same=True))
    return max(containing, key=len, default=REST)
