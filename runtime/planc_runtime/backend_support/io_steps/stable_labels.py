"""Derivation of labels that stay the same from one operation, and one run, to the next."""

import re

_VARIABLE = re.compile(
    r"""
      [0-9a-fA-F]{8}(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}  # a UUID
    | (?<=[^A-Za-z]tmp)\w{6,} | (?<=^tmp)\w{6,}  # mkstemp
    | (?<![A-Za-z0-9])(?:
          [0-9a-f]{8,} | [0-9a-f]{2}(?=/[0-9a-f]{2})  # a hash, and its directory
        | (?=[A-Za-z0-9]*\d[A-Za-z])[A-Za-z0-9]{6,}  # letters and digits at random
      )(?![A-Za-z0-9])
    | (?<!/v)(?<!sqlite)\d+
    | [{}"\\\x00-\x1f\x7f\ud800-\udfff\ufffd]+  # what a plan cannot simply quote
    """,
    re.VERBOSE,
)


def stable_label(text: str, marker: str = "") -> str:
    """Replace the numbers, ids and the marker in a name by `*`. The result matches the name."""
    if marker and "/" not in marker:
        text = text.replace(marker, "*")
    return re.sub(r"\*+", "*", _VARIABLE.sub("*", text))
