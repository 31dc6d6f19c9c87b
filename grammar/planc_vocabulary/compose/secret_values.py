"""Selection of the values of a stack that must not appear in reports."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from planc_vocabulary.compose.documents import Read
from planc_vocabulary.compose.stack import Stack

MIN_SECRET_LENGTH = 4
MIN_OTHER_LENGTH = 8
_MAX_FILE_BYTES = 64 * 1024
_SECRET_NAME = re.compile(r"pass|pwd?\b|secret|token|key|credential|salt|auth|private", re.I)
_URL_PASSWORD = re.compile(r"://[^/:@\s]*:([^@\s]+)@")
_ORDINARY = re.compile(
    r"true|false|none|null|(en|dis)abled|production|development|localhost|standalone|"
    r"[\d.]{1,7}|\d{1,3}(\.\d{1,3}){3}",
    re.IGNORECASE,
)
"""Values that logs are full of, and that tell a reader nothing."""


def secret_values(stack: Stack, read: Read, public: Sequence[str]) -> set[str]:
    """Return the values to redact. A value that occurs in a `public` text is known anyway."""
    known = "\n".join((*stack.texts.values(), *public))
    found = set()
    for value, is_secret in _candidates(stack, read):
        # Logs and messages split a text at its line ends.
        for part in filter(None, map(str.strip, value.splitlines())):
            is_long = len(part) >= (MIN_SECRET_LENGTH if is_secret else MIN_OTHER_LENGTH)
            if is_long and (is_secret or not part.isdecimal()):
                found.add(part)
            found.update(e for e in _URL_PASSWORD.findall(part) if len(e) >= MIN_SECRET_LENGTH)
    return {
        value
        for value in found
        if value not in known and (value.isdecimal() or not _ORDINARY.fullmatch(value))
    }


def _candidates(stack: Stack, read: Read) -> Iterator[tuple[str, bool]]:
    """Yield each value, and whether its name or its place says that it is a secret."""

    def is_secret(name: str, value: str) -> bool:
        # A name such as TOKEN_TTL has a short number as its value.
        is_amount = value.isdecimal() and len(value) < 6 and "pass" not in name.lower()
        return bool(_SECRET_NAME.search(name.replace("_", " "))) and not is_amount

    for variables in stack.env_files.values():
        yield from ((value, is_secret(name, value)) for name, value in variables.items())
    yield from ((value, True) for name, value in stack.variables.items() if is_secret(name, value))
    for value in stack.variables.values():
        yield from ((password, True) for password in _URL_PASSWORD.findall(value))
    for secret in stack.resources.get("secrets", {}).values():
        text = secret.get("content") or _file_text(secret.get("file"), read)
        lines = text.strip().splitlines()
        yield from ((line, len(lines) == 1) for line in lines)
        if len(lines) > 1 or text.lstrip().startswith("{"):
            # The file has a structure, and a program logs one value of it.
            for name, value in re.findall(r"""(\w+)["']?\s*[=:]\s*["']?([^\s"',]+)""", text):
                yield value, is_secret(name, value)


def _file_text(path: str | None, read: Read) -> str:
    try:
        data = (path and read(path)) or b""
    except PermissionError:
        return ""
    return data[:_MAX_FILE_BYTES].decode("utf-8-sig", "ignore")
