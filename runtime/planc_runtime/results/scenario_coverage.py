"""Schema of `coverage/lines.json`, which holds the code coverage of one scenario in any language.

Paths are relative to the project's root, so results from several hosts can be merged.
"""

from collections.abc import Iterator
from enum import StrEnum
from pathlib import Path

from pydantic import Field

from planc_host.atomic_files import write_atomically
from planc_host.output_folders import COVERAGE
from planc_runtime.results.json_record import Record, find_record
from planc_vocabulary.source_languages import Language

FOLDER = COVERAGE
"""The folder of a scenario that holds its coverage data, and that of a plan for its pages."""
_FILE_NAME = "lines.json"
_VERSION = 1


class FileCoverage(Record):
    """The lines and branches of one source file, as its language's tool counts them."""

    lines: set[int] = Field(default_factory=set)
    """The executable lines."""
    hit: set[int] = Field(default_factory=set)
    branches: dict[int, dict[str, bool]] = Field(default_factory=dict)
    """Whether each branch of a line was taken. Its name is the same in every measurement."""
    language: Language | None = None
    """A script without a suffix shows its language only by being run."""
    blob: str = ""
    """The git blob id of the file at the time of the measurement."""

    def add(self, other: FileCoverage) -> None:
        """Merge another measurement of the same file."""
        # V8 lists a block only if it ran a different number of times than the code around it.
        self.language = self.language or other.language
        implied = self.language is Language.JAVASCRIPT
        for line in self.branches.keys() | other.branches.keys():
            own, added = self.branches.get(line, {}), other.branches.get(line, {})
            self.branches[line] = {
                name: own.get(name, implied and line in self.hit)
                or added.get(name, implied and line in other.hit)
                for name in own.keys() | added.keys()
            }
        self.lines |= other.lines
        self.hit |= other.hit
        self.blob = self.blob or other.blob


class OmissionKind(StrEnum):
    NOT_MEASURED = "not measured"
    LOST = "partly lost"
    OUTDATED = "outdated"
    APPROXIMATE = "approximate"
    UNASSIGNED = "unassigned"
    """It concerns the report of a plan, which `node` then names, and is never stored."""


class Omission(Record):
    """A reason why the coverage of a node is incomplete."""

    kind: OmissionKind
    node: str = ""
    text: str
    """The cause and its remedy."""
    own_language: Language | None = None
    """The language of the node's program, if that is built from the project's source."""
    paths: list[str] = Field(default_factory=list)
    """The files whose data is invalid."""


class ScenarioCoverage(Record):
    version: int = _VERSION
    root: str
    """The project's root on the host that ran the scenario."""
    service_folders: list[str] = Field(default_factory=list)
    awaited_nodes: list[str] = Field(default_factory=list)
    """The folders of the nodes whose data a runner left to the tools of the command's host."""
    shares_process: bool = False
    """True if the plan's own clients and checks were measured together with the nodes."""
    files: dict[str, FileCoverage] = Field(default_factory=dict)
    """Every file of the project that the nodes or the commands contain or loaded."""
    by_commands: set[str] = Field(default_factory=set)
    """The files that commands loaded, such as those of `exec` steps, and no node did."""
    by_service: dict[str, set[str]] = Field(default_factory=dict)
    """The files of each service. It is empty if no data names its service."""
    go_packages: list[str] = Field(default_factory=list)
    """The main packages of the nodes' Go programs, with or without counters."""
    omissions: list[Omission] = Field(default_factory=list)

    @staticmethod
    def find(scenario: Path) -> ScenarioCoverage | None:
        return find_record(scenario / FOLDER / _FILE_NAME, ScenarioCoverage, _VERSION)

    def write(self, scenario: Path) -> None:
        """Raises OSError."""
        write_atomically(scenario / FOLDER / _FILE_NAME, self.model_dump_json() + "\n")


def read_executed_lines(plan: Path) -> dict[str, set[int]]:
    """Return the lines that a plan ran, including files that the project omits from reports."""
    found: dict[str, set[int]] = {}
    for record in _records(plan):
        for path, file in record.files.items():
            if file.hit:
                found.setdefault(path, set()).update(file.hit)
    return found


def _records(plan: Path) -> Iterator[ScenarioCoverage]:
    return filter(None, map(ScenarioCoverage.find, sorted(plan.glob("scenarios/*"))))
