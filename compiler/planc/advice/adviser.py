"""Selection of the advice for each invalid line, among the suggestions that compile."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from itertools import groupby
from math import inf
from time import thread_time

from planc.advice.fidelity import keeps_meaning
from planc.advice.follow_on_errors import without_follow_on_errors
from planc.advice.forms import related_forms
from planc.advice.trial import CheckedText, OutOfTrials, Trials
from planc.advice.unbraced_blocks import closing_brace, next_declaration
from planc.analysis import Analyzer
from planc.diagnostics import Diagnostic, Edit, Severity
from planc.diagnostics.codes import code_of
from planc.lint.fixes import apply
from planc.source import SourceFile
from planc.syntax.expected_tokens import line_keywords
from planc.syntax.foreign_syntax_rewrites import (
    MAX_LINE_LENGTH,
    Line,
    block_kind_at,
    indented_below,
    line_at,
    suggest_rewrite,
)

_MAX_SECONDS = 0.9
"""An editor asks at each keystroke. The rest of one second is for the lines without trials."""
_UNEXPLAINED = ("PLC0101", "PLC0102", "PLC0126")
"""The codes that may only say where the parser stopped."""
_SYNTAX = "PLC01"
_PARSER_STOPPED = ("PLC0152", "PLC0154")
_UNKNOWN = ("unknown-name", "unknown-fault", "unknown-function")
_MAY_BE_FOREIGN = (
    "not-a-condition", "missing-unit", "one-sided-partition", "not-comparable", "not-nodes",
    "wrong-type",
)  # fmt: skip
"""Errors other than `unknown-*` that another language's syntax causes when it happens to parse."""
_REQUEST = re.compile(r"\bcall +[\w.]+\(|\bhttp +[A-Z]+ +\"")
"""A line with a request is no guess at a fault or a measure."""


def advise(
    analyzer: Analyzer, found: Iterable[Diagnostic], *, has_deadline: bool = True
) -> list[Diagnostic]:
    """Return the diagnostics of an analysis, in which every suggested fix compiles in its place.

    A line with a fix has one error, and the errors that the fix removes elsewhere are omitted.
    """
    deadline = thread_time() + _MAX_SECONDS if has_deadline else inf
    advised = []
    errors = without_follow_on_errors(analyzer.project, found)
    for path, group in groupby(sorted(errors, key=lambda e: e.sort_key), lambda e: e.span.path):
        file = analyzer.project.files.get(path)
        source = file.tree.source if file and path in analyzer.files else None
        own = list(group)
        advised += _FileAdviser(analyzer, source, own, deadline).advise() if source else own
    return advised


@dataclass(frozen=True, slots=True)
class _Repair:
    text: str
    """The new text of the line."""
    outcome: CheckedText


class _FileAdviser:
    def __init__(
        self, analyzer: Analyzer, source: SourceFile, found: list[Diagnostic], deadline: float
    ) -> None:
        self.source = source
        self.trials = Trials(analyzer.project, source, deadline)
        self.found = found
        self.accepted: list[Edit] = []
        """The fixes of earlier lines. Trials include them, since later lines may depend on them."""

    def advise(self) -> list[Diagnostic]:
        advised: list[tuple[Line, list[Diagnostic], _Repair | None]] = []
        errors = [each for each in self.found if each.severity is Severity.ERROR]
        latest: CheckedText | None = None
        stray_until = 0
        for _, group in groupby(errors, lambda each: each.span.line):
            own = list(group)
            line = line_at(self.source, own[0].span.start)
            inside = block_kind_at(self.source, line.start)
            is_stray = not inside and line.start < stray_until
            if own[-1].code not in _PARSER_STOPPED and is_stray:
                continue
            if self._is_follow_on(line, latest):
                continue
            if not inside and own[0].code.startswith(_SYNTAX):
                # The next lines were probably meant as the body of this one.
                stray_until = next_declaration(line)
            try:
                chosen, repair = self._advise_line(line, inside, own)
            except OutOfTrials:
                chosen, repair = [_without_fix(each) for each in own], None
            advised.append((line, chosen, repair))
            if repair:
                latest = repair.outcome
                self.accepted += self._edits(line, repair.text)
        return [each for each in self.found if each.severity is not Severity.ERROR] + [
            *chosen
            for line, chosen, repair in advised
            if repair or not self._is_follow_on(line, latest)
        ]

    def _is_follow_on(self, line: Line, latest: CheckedText | None) -> bool:
        """Return whether the fixes of other lines have removed the errors of this one."""
        return latest is not None and not self._errors_at(line, line.text, latest)

    def _advise_line(
        self, line: Line, inside: str, own: list[Diagnostic]
    ) -> tuple[list[Diagnostic], _Repair | None]:
        self.trials.require_budget()
        for errors in _readings(line, inside, own):
            if repair := self._given(line, errors):
                return self._keep(line, errors, repair), repair
        first, *others = (
            each if self._works_elsewhere(each, line) else _without_fix(each) for each in own
        )
        return [_with_related_forms(first, line, inside), *others], None

    # --- trials ---------------------------------------------------------------------------------

    def _given(self, line: Line, own: list[Diagnostic]) -> _Repair | None:
        """Compile the file with the fixes of a line's errors. Return None if they do not work."""
        edits = list(dict.fromkeys(edit for each in own for edit in each.fix))
        text = _edited(line.text, line.start, edits)
        if text is None:
            return None
        outcome = self.trials.run([*self.accepted, *self._edits(line, text)])
        known = {(each.code, each.message) for each in own if not each.fix}
        remaining = {(each.code, each.message) for each in self._errors_at(line, text, outcome)}
        return _Repair(text, outcome) if remaining <= known else None

    def _works_elsewhere(self, error: Diagnostic, line: Line) -> bool:
        """Return whether a fix that reaches beyond its line removes its error."""
        if not error.fix or _edited(line.text, line.start, error.fix) is not None:
            return False
        return len(self.trials.run(error.fix).errors) < len(self.trials.run(()).errors)

    def _moved(self, offset: int) -> int:
        earlier = (each for each in self.accepted if each.span.start < offset)
        return offset + sum(len(e.replacement) - (e.span.end - e.span.start) for e in earlier)

    def _errors_at(self, line: Line, text: str, outcome: CheckedText) -> list[Diagnostic]:
        start = self._moved(line.start)
        first = outcome.text.rfind("\n", 0, start) + 1
        last = outcome.text.find("\n", start + len(text))
        last = len(outcome.text) if last < 0 else last
        return [each for each in outcome.errors if first <= each.span.start <= last]

    def _edits(self, line: Line, text: str) -> tuple[Edit, ...]:
        return (Edit(self.source.span(line.start, line.end), text), *closing_brace(line, text))

    # --- diagnostics ----------------------------------------------------------------------------

    def _keep(self, line: Line, own: list[Diagnostic], repair: _Repair) -> list[Diagnostic]:
        closing = closing_brace(line, repair.text)
        certain = _is_certain(line, repair)
        remaining = {each.code for each in self._errors_at(line, repair.text, repair.outcome)}
        return [
            replace(each, fix=each.fix + closing, is_certain=certain) if each.fix else each
            for each in own
            if each.fix or each.code in remaining
        ]


def _readings(line: Line, inside: str, own: list[Diagnostic]) -> Iterator[list[Diagnostic]]:
    """Yield the ways to report a line whose fixes are worth a trial, best first."""
    names = [_name_of(each) for each in own]
    may_be_foreign = any(each.startswith("unknown-") or each in _MAY_BE_FOREIGN for each in names)
    is_syntax = own[0].code.startswith(_SYNTAX)
    rewrite = suggest_rewrite(line, inside) if may_be_foreign or is_syntax else None
    rewritten = [[rewrite]] if rewrite and rewrite.fix != own[0].fix else []
    # The analysis sees one word, and would take `True` for a misspelt name.
    yield from [own, *rewritten] if is_syntax else [*rewritten, own]
    if own[0].fix and own[0].replaces:
        yield [own[0].replaces]


def _name_of(error: Diagnostic) -> str:
    code = code_of(error.code)
    return code.name if code else ""


def _with_related_forms(error: Diagnostic, line: Line, inside: str) -> Diagnostic:
    """Add the forms that a statement in other words may have been meant as."""
    is_statement = "expect" in line_keywords(inside) and len(line.text) <= MAX_LINE_LENGTH
    is_guess = error.code in _UNEXPLAINED or _name_of(error) in _UNKNOWN
    if not is_statement or not is_guess or error.fix or _REQUEST.search(line.text):
        return error
    note = related_forms(line.text)
    return replace(error, notes=(*error.notes, note)) if note else error


def _is_certain(line: Line, repair: _Repair) -> bool:
    # Only indentation says where a block without braces ends.
    guesses_end = closing_brace(line, repair.text) and not indented_below(line)
    return not guesses_end and keeps_meaning(line.text, repair.text)


def _edited(text: str, start: int, edits: Iterable[Edit]) -> str | None:
    """Apply edits to a line's text, which begins at `start`. Return None if they lie elsewhere."""
    local = [
        Edit(e.span._replace(start=e.span.start - start, end=e.span.end - start), e.replacement)
        for e in edits
    ]
    if not local or not all(0 <= e.span.start <= e.span.end <= len(text) for e in local):
        return None
    return apply(text, local)


def _without_fix(error: Diagnostic) -> Diagnostic:
    """Withdraw a suggestion that did not compile."""
    if not error.fix:
        return error
    if error.replaces:
        return _without_fix(error.replaces)
    return replace(error, fix=(), help="`planc explain language` shows the forms")
