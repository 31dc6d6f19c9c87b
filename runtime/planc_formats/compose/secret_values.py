"""Selection of the values of a stack that must not appear in reports."""

import re
from collections.abc import Iterator, Sequence

from planc_formats.compose.documents import Read
from planc_formats.compose.stack import Stack
from planc_host.secret_variables import (
    Candidate,
    candidates_in_file,
    credentials_of_variables,
    has_secret_name,
    secrets_among,
    secrets_of_variable,
)

_MAX_FILE_BYTES = 64 * 1024


def secret_values(stack: Stack, read: Read, public: Sequence[str] = ()) -> set[str]:
    """Return the values to redact. A value that occurs in a `public` text is known anyway."""
    known = "\n".join((*stack.texts.values(), *public))
    named = map(credentials_of_variables, (*stack.env_files.values(), stack.variables))
    credentials = {each for values in named for each in values if each not in known}
    return credentials | secrets_among(_candidates(stack, read), [known])


def _candidates(stack: Stack, read: Read) -> Iterator[Candidate]:
    for variables in stack.env_files.values():
        yield from candidates_in_file(variables)
    for name, value in stack.variables.items():
        yield from ((each, True) for each in secrets_of_variable(name, value))
    for secret in stack.resources.get("secrets", {}).values():
        text = secret.get("content") or _file_text(secret.get("file"), read)
        lines = text.strip().splitlines()
        yield from ((line, len(lines) == 1) for line in lines)
        if len(lines) > 1 or text.lstrip().startswith("{"):
            # The file has a structure, and a program logs one value of it.
            for name, value in re.findall(r"""(\w+)["']?\s*[=:]\s*["']?([^\s"',]+)""", text):
                yield value, has_secret_name(name, value)


def _file_text(path: str | None, read: Read) -> str:
    try:
        data = (path and read(path)) or b""
    except PermissionError:
        return ""
    return data[:_MAX_FILE_BYTES].decode("utf-8-sig", "ignore")
