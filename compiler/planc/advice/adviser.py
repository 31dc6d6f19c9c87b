"""Selection of the advice for each invalid line, among the suggestions that compile."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from itertools import groupby, islice
from math import inf
from time import thread_time

from planc.advice.fidelity import is_respelling, keeps_meaning, keeps_values
from planc.advice.forms import SLOT, Form
from planc.advice.plan_names import names_at
from planc.advice.ranking import Candidate, rank
from planc.advice.trial import Outcome, OutOfTrials, Trials
from planc.advice.unbraced_blocks import closing_brace, indent_of, next_declaration
from planc.analysis import Analyzer
from planc.analysis.diagnostic_sink import CAUSED_BY_FOREIGN_SYNTAX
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
from planc_vocabulary.phrases import backquoted, join_words

_MAX_SECONDS = 0.9
"""An editor asks at each keystroke. The rest of one second is for the lines without trials."""
_MAX_CANDIDATES = 3
_TIE = 0.05
_REWRITES = ("PLC0115", "PLC0156")
"""The codes whose message describes the suggestion, and is wrong without it."""
_UNEXPECTED = "PLC0101"
_SPELLING = (_UNEXPECTED, "PLC0102")
"""The codes whose fix is a similar or expected keyword, whatever it means."""
_UNEXPLAINED = (*_SPELLING, "PLC0126", *_REWRITES)
"""The codes that only say where the parser stopped."""
_SYNTAX = "PLC01"
_UNKNOWN_NAME = "PLC0201"
_PARSER_STOPPED = ("PLC0152", "PLC0154")
_MISSING_UNIT = "PLC0301"
_REQUEST = re.compile(r"\bcall +[\w.]+\(|\bhttp +[A-Z]+ +\"")
"""A line with a request is no guess at a fault or a measure, which are the only ranked forms."""


def advise(
    analyzer: Analyzer, found: Iterable[Diagnostic], *, has_deadline: bool = True
) -> list[Diagnostic]:
    """Return the diagnostics of an analysis, in which every suggested fix compiles in its place.

    A line with a fix has one error, and the errors that the fix removes elsewhere are omitted.
    """
    deadline = thread_time() + _MAX_SECONDS if has_deadline else inf
    advised = []
    for path, group in groupby(sorted(found, key=lambda e: e.sort_key), lambda e: e.span.path):
        file = analyzer.project.files.get(path)
        source = file.tree.source if file and path in analyzer.files else None
        own = list(group)
        advised += _FileAdviser(analyzer, source, own, deadline).advise() if source else own
    return advised


@dataclass(frozen=True, slots=True)
class _Repair:
    text: str
    """The new text of the line."""
    outcome: Outcome
    is_amended: bool = False
    """Whether it also includes the fix of an error that the first suggestion had."""


class _FileAdviser:
    def __init__(
        self, analyzer: Analyzer, source: SourceFile, found: list[Diagnostic], deadline: float
    ) -> None:
        self.source = source
        self.symbols = analyzer.files[source.path]
        self.trials = Trials(analyzer.project, source, deadline)
        self.found = found
        self.accepted: list[Edit] = []
        """The fixes of earlier lines. Trials include them, since later lines may depend on them."""
        self.obstacles: dict[str, Diagnostic] = {}
        """Why each rejected text of the current line did not compile."""

    def advise(self) -> list[Diagnostic]:
        advised: list[tuple[Line, list[Diagnostic], _Repair | None]] = []
        errors = [each for each in self.found if each.severity is Severity.ERROR]
        latest: Outcome | None = None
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
            each
            for line, chosen, repair in advised
            if repair or not self._is_follow_on(line, latest)
            for each in chosen
        ]

    def _is_follow_on(self, line: Line, latest: Outcome | None) -> bool:
        """Return whether the fixes of other lines have removed the errors of this one."""
        return latest is not None and not self._errors_at(line, line.text, latest)

    def _advise_line(
        self, line: Line, inside: str, own: list[Diagnostic]
    ) -> tuple[list[Diagnostic], _Repair | None]:
        self.trials.require_budget()
        is_statement = "expect" in line_keywords(inside) and len(line.text) <= MAX_LINE_LENGTH
        is_guess = is_statement and any(map(_shows_a_guess, own)) and not _REQUEST.search(line.text)
        ranked = rank(line.text, names_at(line, self.symbols), inside) if is_guess else []
        self.obstacles.clear()
        given = self._given(line, own, ranked)
        if given is None and own[0].fix and (rewrite := suggest_rewrite(line, inside)):
            is_new = rewrite.fix != own[0].fix
            if is_new and (given := self._given(line, [rewrite], ranked)):
                own = [rewrite]
        if own[0].code == _UNEXPECTED:
            self.obstacles.clear()  # Inserting any expected keyword does not find a form.
        if given and is_respelling(line.text, given.text):
            return self._keep(line, own, given), given
        compiled = list(self._compiled(line, ranked))
        is_trusted = given is not None and own[0].code not in _SPELLING
        if compiled and (not is_trusted or compiled[0][0].is_exact):
            best, repair = compiled[0]
            rivals = compiled[1:]
            if given and given.text == repair.text:
                return self._keep(line, own, given, has_rival=bool(rivals)), given
            alternative = rivals[0][1].text if rivals else ""
            return [self._suggest(line, own[0], best, repair, alternative)], repair
        if given:
            return self._keep(line, own, given, has_rival=bool(compiled)), given
        bare = [each if self._works_elsewhere(each, line) else _without_fix(each) for each in own]
        if (own[0].code in _UNEXPLAINED or bare[0] != own[0]) and (help := self._obstacle(ranked)):
            return [replace(bare[0], help=help)], None
        clear = (e for e in ranked if not e.is_partial and (e.form.help or not e.ignored))
        closest = next((each.form for each in clear), None)
        if closest and (closest.help or own[0].code in _UNEXPLAINED):
            return [replace(bare[0], help=closest.help or _outline(closest))], None
        return bare, None

    def _obstacle(self, ranked: list[Candidate]) -> str:
        """Describe a form that is right, but needs something that the plan lacks."""
        guesses = {each.text for each in ranked if each.ignored or each.is_partial}
        for text, error in self.obstacles.items():
            if text not in guesses:
                return f"the form is {_shown(text)}, but {error.message}"
        return ""

    # --- trials ---------------------------------------------------------------------------------

    def _given(self, line: Line, own: list[Diagnostic], ranked: list[Candidate]) -> _Repair | None:
        """Try the fixes that the parser and the analysis have attached to a line's errors."""
        edits = list(dict.fromkeys(edit for each in own for edit in each.fix))
        text = _edited(line.text, line.start, edits)
        if text is None:
            return None
        if own[0].code in _REWRITES and ranked and not keeps_values(line.text, text):
            return None
        return self._try(line, text, allowed=[each for each in own if not each.fix])

    def _works_elsewhere(self, error: Diagnostic, line: Line) -> bool:
        """Return whether a fix that reaches beyond its line removes its error."""
        if not error.fix or _edited(line.text, line.start, error.fix) is not None:
            return False
        return len(self.trials.run(error.fix).errors) < len(self.trials.run(()).errors)

    def _compiled(self, line: Line, ranked: list[Candidate]) -> Iterator[tuple[Candidate, _Repair]]:
        """Yield the best candidate that compiles, and those that tie with it."""
        seen, best = {" ".join(line.text.split())}, None
        for each in islice((each for each in ranked if each.text), _MAX_CANDIDATES):
            if each.text in seen or (best is not None and each.score < best - _TIE):
                if best is None:
                    return  # The line has the right form, so its error lies elsewhere.
                continue
            seen.add(each.text)
            if repair := self._try(line, each.text.replace("\n", f"\n{indent_of(line)}")):
                best = each.score if best is None else best
                yield each, repair

    def _try(
        self, line: Line, text: str, allowed: Iterable[Diagnostic] = (), *, amend: bool = True
    ) -> _Repair | None:
        """Compile the file with a new text for a line. Return None if that text has errors."""
        outcome = self.trials.run([*self.accepted, *self._edits(line, text)])
        known = {(each.code, each.message) for each in allowed}
        errors = [e for e in self._errors_at(line, text, outcome) if (e.code, e.message) not in known]  # fmt: skip  # noqa: E501
        if not errors:
            return _Repair(text, outcome, not amend)
        subject = outcome.text[errors[0].span.start : errors[0].span.end]
        # An ordinary word that is an undefined name shows that the form is wrong.
        is_wrong = errors[0].code == _UNKNOWN_NAME and subject.isalpha()
        if not errors[0].code.startswith(_SYNTAX) and not is_wrong:
            self.obstacles[text] = errors[0]
        amended = _edited(text, self._moved(line.start), errors[0].fix) if amend else None
        if amended is None or not (errors[0].code == _MISSING_UNIT or is_respelling(text, amended)):
            return None
        return self._try(line, amended, amend=False)

    def _moved(self, offset: int) -> int:
        earlier = (each for each in self.accepted if each.span.start < offset)
        return offset + sum(len(e.replacement) - (e.span.end - e.span.start) for e in earlier)

    def _errors_at(self, line: Line, text: str, outcome: Outcome) -> list[Diagnostic]:
        start = self._moved(line.start)
        first = outcome.text.rfind("\n", 0, start) + 1
        last = outcome.text.find("\n", start + len(text))
        last = len(outcome.text) if last < 0 else last
        return [each for each in outcome.errors if first <= each.span.start <= last]

    def _edits(self, line: Line, text: str) -> tuple[Edit, ...]:
        return (Edit(self.source.span(line.start, line.end), text), *closing_brace(line, text))

    # --- diagnostics ----------------------------------------------------------------------------

    def _keep(
        self, line: Line, own: list[Diagnostic], repair: _Repair, *, has_rival: bool = False
    ) -> list[Diagnostic]:
        if repair.is_amended:
            fix = self._edits(line, repair.text)
            return [replace(own[0], help=f"write {_shown(repair.text)}", fix=fix)]
        closing = closing_brace(line, repair.text)
        certain = not has_rival and _is_certain(line, repair)
        remaining = {each.code for each in self._errors_at(line, repair.text, repair.outcome)}
        return [
            replace(each, fix=each.fix + closing, is_certain=certain) if each.fix else each
            for each in own
            if each.fix or each.code in remaining
        ]

    def _suggest(
        self, line: Line, error: Diagnostic, best: Candidate, repair: _Repair, alternative: str
    ) -> Diagnostic:
        help = f"write {_shown(repair.text)}"
        help += f", or {_shown(alternative)}" if alternative else ""
        remarks = {"the line does not give": best.invented, "this leaves out": best.ignored}
        notes = [
            f"{remark} {join_words(backquoted(dict.fromkeys(words)))}"
            for remark, words in remarks.items()
            if words
        ]
        fix = self._edits(line, repair.text)
        bare = _without_fix(error)
        certain = best.is_exact and not alternative and _is_certain(line, repair)
        return replace(bare, help=help, notes=tuple(notes), fix=fix, is_certain=certain)


def _is_certain(line: Line, repair: _Repair) -> bool:
    # Only indentation says where a block without braces ends.
    guesses_end = closing_brace(line, repair.text) and not indented_below(line)
    return not guesses_end and keeps_meaning(line.text, repair.text)


def _shows_a_guess(error: Diagnostic) -> bool:
    """Return whether an error can result from guessing a form, rather than from misusing one."""
    code = code_of(error.code)
    names = ("unknown-name", "unknown-fault", "unknown-function", *CAUSED_BY_FOREIGN_SYNTAX)
    return error.code.startswith(_SYNTAX) or (code is not None and code.name in names)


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
    message = "this line is not valid here" if error.code in _REWRITES else error.message
    return replace(error, message=message, fix=(), help="`planc explain language` shows the forms")


def _outline(form: Form) -> str:
    required = form.template
    while "[" in required:
        required = required[: required.index("[")] + required[required.index("]") + 1 :]
    placeholders = {
        "links": "links of NODES",
        "sides": "NODES | NODES",
        "for": "DURATION",
        "escaped": "PATTERN",
    }
    text = SLOT.sub(lambda slot: slot[2] or placeholders.get(slot[1], slot[1].upper()), required)
    return f"the closest form is `{text}`"


def _shown(text: str) -> str:
    return " and then ".join(f"`{each.strip()}`" for each in text.split("\n"))
