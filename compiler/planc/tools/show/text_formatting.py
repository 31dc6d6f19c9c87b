"""Text helpers for plan diagrams and descriptions: one-line source excerpts, and formatting of
durations, percentages and lists.
"""

from collections.abc import Mapping

from planc.source import SourceFile, Span
from planc_vocabulary.phrases import shorten


class SourceText:
    """The source text of a plan and its libraries."""

    def __init__(self, sources: Mapping[str, SourceFile]) -> None:
        self.sources = sources

    def of(self, span: Span | None, longest: int = 80) -> str:
        """Return the first line of a span, with normalized whitespace and a limited length."""
        source = self.sources.get(span.path) if span else None
        if span is None or source is None:
            return ""
        first, *more = source.text[span.start : span.end].splitlines() or [""]
        words = " ".join(first.split())
        if more:
            words = words.removesuffix("{").rstrip() + " ..."
        return shorten(words, longest, "...")

    def of_rate(self, span: Span) -> str:
        """Return a rate without its keyword, which is `rate` in a workload and `at` in a `run`."""
        return self.of(span).removeprefix("rate ").removeprefix("at ")


def seconds(value: float) -> str:
    """Format a duration in plan syntax."""
    if value < 0:
        return f"-{seconds(-value)}"
    for unit, size in (("h", 3600.0), ("min", 60.0), ("s", 1.0), ("ms", 1e-3), ("us", 1e-6)):
        if value >= size:
            amount = value / size
            is_fractional = unit in ("h", "min") and amount != int(amount)
            if not is_fractional:
                return f"{amount:.6g}{unit}"
    return "0s"


def share(value: float) -> str:
    return f"{value * 100:.6g}%"
