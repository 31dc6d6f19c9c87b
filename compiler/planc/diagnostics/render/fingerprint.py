"""Fingerprints that identify a diagnostic across runs.

Line numbers change when the file is edited, so a fingerprint hashes the code, path, message and
source line instead. Diagnostics that share all four are numbered.
"""

from collections.abc import Iterable, Mapping
from hashlib import sha256

from planc.diagnostics.diagnostic import Diagnostic
from planc.source.file import SourceFile


def fingerprints(
    diagnostics: Iterable[Diagnostic], sources: Mapping[str, SourceFile]
) -> list[tuple[Diagnostic, str]]:
    """Pair each diagnostic with a unique fingerprint."""
    seen: dict[tuple[str, ...], int] = {}
    found = []
    for item in diagnostics:
        source = sources.get(item.span.path)
        line = source.line(item.span.line).strip() if source else ""
        key = (item.code, item.span.path, item.message, line)
        seen[key] = seen.get(key, 0) + 1
        text = "\0".join((*key, str(seen[key])))
        found.append((item, sha256(text.encode("utf-8", "backslashreplace")).hexdigest()[:32]))
    return found
