"""Reader of the JUnit reports that test commands write."""

from __future__ import annotations

from dataclasses import dataclass, field
from pathlib import Path
from xml.etree import ElementTree


@dataclass(slots=True)
class Report:
    """The names of tests. Of several tests with one name, the worst result counts."""

    passed: set[str] = field(default_factory=set)
    skipped: set[str] = field(default_factory=set)
    failed: dict[str, str] = field(default_factory=dict)
    """Each with the first line of its message."""


def read_report(path: Path) -> Report | None:
    """Read a file, or those of a folder. Return None if there is no JUnit report."""
    report, is_found = Report(), False
    for file in sorted(path.rglob("*.xml")) if path.is_dir() else [path]:
        try:
            root = ElementTree.parse(file).getroot()
        except OSError:
            continue
        except (ElementTree.ParseError, LookupError, ValueError) as error:
            is_found, report.failed["the JUnit report"] = True, f"it is not valid XML: {error}"
            continue
        is_found |= root.tag in ("testsuites", "testsuite")
        for case in root.iter("testcase"):
            name = ".".join(filter(None, (case.get("classname"), case.get("name")))) or "unnamed"
            if problems := [each for each in case if each.tag in ("failure", "error")]:
                message = problems[0].get("message") or problems[0].text or ""
                report.failed[name] = message.strip().partition("\n")[0]
            else:
                (report.passed if case.find("skipped") is None else report.skipped).add(name)
    report.skipped -= report.failed.keys()
    report.passed -= {*report.failed, *report.skipped}
    return report if is_found else None
