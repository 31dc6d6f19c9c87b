"""Reader for the `coverage.xml` of plans."""

import json
import os
import xml.etree.ElementTree as ET
from collections.abc import Iterable
from pathlib import Path

SOURCE_VERSIONS = "sources.json"
"""The file among a plan's coverage pages that has the git blob id of each measured file."""
OTHER_FILES = "others.xml"
"""The file beside it with the lines of the run's other source files, for `planc gaps`."""


def read_line_coverage(files: Iterable[Path]) -> dict[str, dict[int, bool]]:
    """Return whether each line of each file ran. Missing and unreadable reports are ignored."""
    covered: dict[str, dict[int, bool]] = {}
    for path in files:
        try:
            root = ET.parse(path).getroot()
        except OSError, ET.ParseError:
            continue
        sources = [each.text for each in root.iterfind("sources/source") if each.text] or [""]
        for file in root.iter("class"):
            # The format does not record which source folder contains a file.
            names = [os.path.join(source, file.get("filename", "")) for source in sources]
            name = next(filter(os.path.exists, names), names[0])
            known = covered.setdefault(name, {})
            for line in file.iter("line"):
                number = int(line.get("number", 0))
                known[number] = known.get(number, False) or line.get("hits") != "0"
    return covered


def read_source_versions(plan_folder: Path) -> dict[str, str]:
    """Return the git object ID of each measured file, or nothing if the record is unreadable."""
    try:
        text = (plan_folder / "coverage" / SOURCE_VERSIONS).read_text(encoding="utf-8")
        return dict(json.loads(text))
    except OSError, ValueError, TypeError:
        return {}
