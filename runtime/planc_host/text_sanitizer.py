"""Sanitizing of untrusted text for terminals and CI logs.

A node's log, a response or a value may contain commands for a terminal or a CI server: colours, a
window title, `::error ::` at the start of a line, or `##[group]` anywhere in a line.
"""

import re

lazy from planc_host.ci_commands import disarm

_SEQUENCES = re.compile(
    r"(?:\x1b\[|\x9b)[0-?]*[ -/]*[@-~]"  # colours, cursor movement, screen control
    r"|(?:\x1b[\]PX^_]|[\x90\x98\x9d-\x9f])[^\x07\x1b\x9c\n]*(?:\x07|\x1b\\|\x9c)?"  # titles, links
    r"|\x1b[ -/]*[0-~]"
)
"""Complete ECMA-48 escape sequences."""
_CONTROLS = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f\u2028\u2029\u202a-\u202e\u2066-\u2069]")
"""Control characters other than tab and newline, and bidirectional formatting characters."""


def strip_escapes(text: str) -> str:
    """Remove terminal escape sequences, and replace other control characters with code points."""
    return name_controls(_SEQUENCES.sub("", text))


def name_controls(text: str, form: str = "<{}>") -> str:
    """Replace control characters with their code points."""
    lines = text.replace("\r\n", "\n")
    return _CONTROLS.sub(lambda found: form.format(f"U+{ord(found[0]):04X}"), lines)


def sanitize(text: str) -> str:
    """Return text that is safe to print to a terminal or a CI log. It may have several lines."""
    return disarm(strip_escapes(text))
