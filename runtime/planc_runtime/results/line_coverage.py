"""Reader for `coverage.xml` that merges the line coverage of several plans.

Several plans run the same code, so a line counts once and is covered if any plan covered it.
Branches cannot be merged, because the format records how many branches of a line were taken but not
which ones.
"""

from __future__ import annotations

import json
import os
import xml.etree.ElementTree as ET
from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path

_WORST = 5


@dataclass(slots=True)
class LineCoverage:
    files: dict[str, dict[int, bool]] = field(default_factory=dict)

    @property
    def lines(self) -> int:
        return sum(map(len, self.files.values()))

    @property
    def hit(self) -> int:
        return sum(sum(lines.values()) for lines in self.files.values())

    @property
    def worst(self) -> list[tuple[str, int, int]]:
        """The files with the most uncovered lines, as (name, covered lines, lines)."""
        rows = [(name, sum(lines.values()), len(lines)) for name, lines in self.files.items()]
        left = [row for row in rows if row[1] < row[2]]
        return sorted(left, key=lambda row: (row[1] - row[2], row[0]))[:_WORST]


def read_line_coverage(files: Iterable[Path]) -> LineCoverage:
    """Merge coverage.xml files. Missing and unreadable files are ignored."""
    covered = LineCoverage()
    for path in files:
        try:
            root = ET.parse(path).getroot()
        except (OSError, ET.ParseError):
            continue
        sources = [each.text for each in root.iterfind("sources/source") if each.text] or [""]
        for file in root.iter("class"):
            # The format does not record which source folder contains a file.
            names = [os.path.join(source, file.get("filename", "")) for source in sources]
            name = next(filter(os.path.exists, names), names[0])
            known = covered.files.setdefault(name, {})
            for line in file.iter("line"):
                number = int(line.get("number", 0))
                known[number] = known.get(number, False) or line.get("hits") != "0"
    return covered


def read_source_versions(plan_folder: Path) -> dict[str, str]:
    """Return the git object ID of each measured file, or nothing if the record is unreadable."""
    try:
        return dict(json.loads((plan_folder / "coverage/sources.json").read_text(encoding="utf-8")))
    except (OSError, ValueError, TypeError):
        return {}
