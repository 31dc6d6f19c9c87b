"""Tolerant reading of a repository's files, where whatever cannot be read counts as empty."""

import itertools
import json
import re
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

from planc.init.recording.survey.api_discovery import project_files
from planc_formats.compose.loader import read_file
from planc_host.text_files import decode_text

_MAX_BYTES, _MAX_SOURCES = 2**19, 2000
_ASIDE = re.compile(
    r"(^|/)(\.[^/]*|_?examples?|docs?|tests?|e2e|tools|scripts|hack|plans|generated|node_modules)/"
    r"|(^|/)test_|[._](test|spec|min)\."
)


def text_of(path: Path) -> str:
    """Return the start of a file, with `\\n` as its line ends."""
    try:
        data = (read_file(str(path)) or b"")[:_MAX_BYTES]
    except PermissionError:
        return ""
    return decode_text(data, "replace")


def is_aside(path: str) -> bool:
    """Return whether a relative path is that of a test, an example or a tool."""
    return _ASIDE.search(path) is not None


def sources(root: Path, *suffixes: str) -> Iterator[Path]:
    """Yield the first source files that are not aside."""
    found = (
        path
        for path in project_files(root)
        if path.suffix in suffixes and not is_aside(path.relative_to(root).as_posix())
    )
    return itertools.islice(found, _MAX_SOURCES)


def package_section(root: Path, section: str) -> dict[str, Any]:
    """Return an object of package.json, such as `scripts`."""
    with suppress(ValueError, RecursionError, AttributeError):
        if isinstance(found := json.loads(text_of(root / "package.json")).get(section), dict):
            return found
    return {}
