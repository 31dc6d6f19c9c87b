"""Suppression of lint findings with `allow RULE "reason"`.

An `allow` in a scenario applies to that scenario, and one at the top level applies to the whole
file. Accepted changes belong to `planc diff`, and a scenario's `allow idle-faults` to its verdict,
so both are ignored here. One that names an advisory of `planc hunt` only needs a reason.
Suppressed findings are never fixed.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field

from planc.diagnostics import Diagnostic
from planc.lint.rule_inputs import File
from planc.model.plan import ACCEPTED_CHANGE, OF_SCENARIOS
from planc.source import Span
from planc.syntax import nodes as n


@dataclass
class Suppression:
    """One `allow`, and the number of findings that it suppressed."""

    rule: str
    reason: str
    span: Span
    name_span: Span
    within: Span | None
    """The span of its scenario, or None if it applies to the whole file."""
    used: int = 0


@dataclass
class Suppressions:
    """The suppressions in all linted files."""

    entries: list[Suppression] = field(default_factory=list)

    @classmethod
    def of(cls, files: Iterable[File]) -> Suppressions:
        found = cls()
        for file in files:
            for node, within in _lines(file.tree):
                is_of_diff = ACCEPTED_CHANGE.fullmatch(node.rule.id)
                if not is_of_diff and not (within and node.rule.id in OF_SCENARIOS):
                    reason = "".join(part for part in node.reason.parts if isinstance(part, str))
                    found.entries.append(
                        Suppression(node.rule.id, reason.strip(), node.span, node.rule.span, within)
                    )
        return found

    def accept(self, diagnostic: Diagnostic) -> bool:
        """Return whether a finding is suppressed, and count it for the innermost `allow`."""
        matching = [each for each in self.entries if _applies(each, diagnostic)]
        for each in sorted(matching, key=lambda each: each.within is None)[:1]:
            each.used += 1
        return bool(matching)


def _lines(tree: n.File) -> Iterator[tuple[n.Allow, Span | None]]:
    for node in tree.declarations:
        if isinstance(node, n.Allow):
            yield node, None
        elif isinstance(node, n.Scenario):
            yield from ((each, node.span) for each in node.body if isinstance(each, n.Allow))


def _applies(suppression: Suppression, diagnostic: Diagnostic) -> bool:
    if suppression.rule != diagnostic.code or suppression.span.path != diagnostic.span.path:
        return False
    return suppression.within is None or _inside(diagnostic.span, suppression.within)


def _inside(span: Span, outer: Span) -> bool:
    return outer.start <= span.start <= outer.end


def unused(entries: Sequence[Suppression], ran: Iterable[str]) -> list[Suppression]:
    """Return the suppressions whose rule ran without producing a finding for them."""
    rules = set(ran)
    return [each for each in entries if not each.used and each.rule in rules]
