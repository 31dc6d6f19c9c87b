"""Facts about terminals that the parser, the formatter and the highlighters share."""


def kinds(names: str) -> frozenset[str]:
    """Return the set of terminals in a space-separated list."""
    return frozenset(names.split())


SOFT_NAMES = kinds(
    "CALL HTTP EXEC PYTHON HISTORY NO SOME MEAN MAX MIN ERROR SEND SHARE MEMORY OPEN INCREASE RATE"
    " RECOVERY REACHED CHILD"
)
"""Keywords that start an expectation or a target and are names elsewhere. See `soft_name`."""

REQUIREMENT_ID = r"\w+(?:[-./:]\w+)*(?:#\d+)?|#\d+(?![ \t]*\w)"
"""An ID that needs no quotes after `covers`. Before further words, `#1` starts a comment."""
