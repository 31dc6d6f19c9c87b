"""The settings that a project's source implies for the measurement of its nodes.

The engine writes them into the scenario's folder, because backends do not know the project.
"""

from pathlib import Path

from pydantic import Field

from planc_runtime.results.json_record import Record, find_record, write_record

_FILE_NAME = "settings.json"
_VERSION = 1


class MeasurementSettings(Record):
    python_packages: list[str] = Field(default_factory=list)
    """The project's top-level packages, which nodes may import from site-packages."""
    python_patterns: list[str] = Field(default_factory=list)
    """Patterns that match the project's Python files wherever a node has them."""
    python_concurrency: list[str] = Field(default_factory=list)
    jvm_agents: list[str] = Field(default_factory=list)
    """The jar of JaCoCo's agent, followed by that of planc's hook if it could be built."""
    jvm_classes: list[str] = Field(default_factory=list)

    @staticmethod
    def of(coverage: Path) -> MeasurementSettings:
        found = find_record(coverage / _FILE_NAME, MeasurementSettings, _VERSION)
        return found or MeasurementSettings()

    def write(self, coverage: Path) -> None:
        write_record(coverage / _FILE_NAME, self)
