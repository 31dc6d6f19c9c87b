"""Shared writer of the mutation testing reports matrix.json, matrix.md and junit.xml."""

import json
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

from junit_xml import TestSuite

from planc_host.atomic_files import write_atomically
from planc_host.written_files.changes import remove_listed
from planc_runtime.results import junit_xml_serializer

_FILES = ("matrix.json", "matrix.md", junit_xml_serializer.FILE_NAME)


def write_matrix(
    folder: Path, document: Mapping[str, Any], markdown: str, suites: Iterable[TestSuite]
) -> list[Path]:
    """Write matrix.json, matrix.md and junit.xml, and return their paths."""
    folder.mkdir(parents=True, exist_ok=True)
    junit = junit_xml_serializer.junit_document(map(junit_xml_serializer.suite_element, suites))
    texts = (json.dumps(document, indent=2) + "\n", markdown, junit)
    for name, text in zip(_FILES, texts, strict=True):
        write_atomically(folder / name, text)
    return [folder / name for name in _FILES]


def remove_matrix(folder: Path) -> None:
    """Remove the reports of an earlier run, which must not outlast a run that is cut off."""
    for name in _FILES:
        remove_listed(folder / name)


def findings_and_notes(findings: Iterable[str], notes: Iterable[str]) -> Iterator[str]:
    """Yield the closing sections of matrix.md. The items must already be escaped."""
    for title, items in (("Problems", findings), ("Notes", notes)):
        if bullets := [f"- {item}" for item in items]:
            yield from ("", f"## {title}", *bullets)


def remove_run_junit(folder: Path, keep: Path | None = None) -> None:
    """Remove the JUnit files of the single runs below a folder, except the one in `keep`.

    CI servers collect every JUnit file, and these are full of intended failures.
    """
    for path in folder.glob(f"*/**/{junit_xml_serializer.FILE_NAME}"):
        if path.parent != keep:
            remove_listed(path)
