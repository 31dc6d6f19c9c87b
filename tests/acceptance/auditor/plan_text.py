"""A reader of the few parts of a plan's text that the rules need: blocks and constants."""

import re

from .outcomes import CannotAudit

_STRING_OR_COMMENT = re.compile(r'"""(?s:.*?)"""|"(?:\\.|[^"\\\n])*"|#.*')
_QUANTITY = re.compile(r"(\d[\d_]*(?:\.\d+)?)(us|ms|s|m|min|h|%|/s|)")
_UNITS = {"us": 1e-6, "ms": 1e-3, "m": 60, "min": 60, "h": 3600, "%": 0.01}


class PlanText:
    def __init__(self, name, text, parameters):
        self.name, self.parameters = name, parameters
        self.code = _STRING_OR_COMMENT.sub(lambda found: "\n" * found[0].count("\n"), text)
        """The text without its strings and comments, in the same lines."""

    def blocks_around(self, location):
        """Return the number and the first word of each line whose block contains a location.

        The innermost comes last. A line of a library has none.
        """
        name, _, number = location.rpartition(":")
        if name.rpartition("/")[2] != self.name:
            return []
        blocks = []
        for position, line in enumerate(self.code.split("\n")[: int(number) - 1], 1):
            for brace in re.findall("[{}]", line):
                if brace == "{":
                    blocks.append((position, line.split()[0]))
                elif blocks:
                    blocks.pop()
        return blocks

    def declarations(self, keyword):
        """Return the body of each declaration of a kind, by its name."""
        pattern = rf"^{keyword} (\w+)[^{{\n]*\{{(.*\}} *$|(?s:.*?)^\}})"
        return dict(re.findall(pattern, self.code, re.MULTILINE))

    def number(self, text):
        """Return a literal, a parameter or a constant in seconds, as a ratio or as a count."""
        if found := _QUANTITY.fullmatch(text):
            return float(found[1]) * _UNITS.get(found[2], 1)
        if isinstance(self.parameters.get(text), int | float):
            return self.parameters[text]
        values = re.findall(rf"^\s*(?:let|set) +{re.escape(text)} *= *(.*?) *$", self.code, re.M)
        if len(values) == 1 and _QUANTITY.fullmatch(values[0]):
            return self.number(values[0])
        raise CannotAudit("its bound is computed")
