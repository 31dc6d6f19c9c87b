"""The general rule of advice: rank the forms of the language by the words that a line shares.

A form is a candidate only if it explains every known word of the line and takes all of its values.
No advice is better than advice that compiles and means something else.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from planc.advice.clues import Clue, read_clues
from planc.advice.forms import Form, forms, thesaurus
from planc.advice.plan_names import PlanNames
from planc.advice.slots import AMOUNTS, Slots
from planc.advice.words import is_filler, stem
from planc.diagnostics import nearest
from planc.syntax.foreign_syntax_rewrites import normalize
from planc_vocabulary.disk_outcomes import DiskOutcome

_PREFIX = re.compile(r"(?:(?:at|weight) (?!least|most)\S+ |invariant )?")
_BARE_OUTCOME = re.compile(rf"(?<=\bwith )({'|'.join(DiskOutcome)})( \d+)?(?=$| for )")
_JITTER = re.compile(
    r"\b(\d[\d.]*[a-z]+),? (?:(?:with|and) )?(?:jitter(?: of)? (\d[\w.]*)|(\d[\w.]*) jitter)"
)
_UNDONE = re.compile(
    r"(?:restart|start|resume|heal)(?: (?P<target>it|them|\w+))?(?: again)? after (?P<time>\d\S*)"
)
_PRONOUN = re.compile(r"\b(?:it|them)\b")
_MAX_IGNORED = 2


@dataclass(frozen=True, slots=True)
class Phrase:
    text: str
    meanings: frozenset[str]
    before: str


@dataclass(frozen=True, slots=True)
class Candidate:
    form: Form
    text: str
    """The statement. It is empty if the line's words fit the form, but its values do not."""
    score: float
    invented: tuple[str, ...] = ()
    ignored: tuple[str, ...] = ()
    """The words of the line that have no known meaning."""
    is_partial: bool = False
    """Whether the line lacks a word of the form."""

    @property
    def is_exact(self) -> bool:
        return not (self.invented or self.ignored or self.is_partial)


def rank(line: str, names: PlanNames, inside: str) -> list[Candidate]:
    """Return the candidates for a line, best first. None of them has been compiled."""
    first, *others = normalize(line, inside).split("\n")
    clues = read_clues(first, names, checks=False)
    targets = ", ".join(each.text for each in clues if each.kind == "nodes")
    undone = _UNDONE.fullmatch(others[0]) if others else None
    if undone and undone["target"] in (None, "it", "them", targets):
        first, others = f"{first} for {undone['time']}", others[1:]
    found = _rank_statement(first, names, inside)
    for other in others:
        other = _PRONOUN.sub(targets, other)
        best = next((each for each in _rank_statement(other, names, inside) if each.text), None)
        if best is None:
            return []
        found = [_joined(each, best) for each in found if each.text]
    return found


def _joined(first: Candidate, second: Candidate) -> Candidate:
    return replace(
        first,
        text=f"{first.text}\n{second.text}",
        invented=first.invented + second.invented,
        ignored=first.ignored + second.ignored,
    )


def _rank_statement(line: str, names: PlanNames, inside: str) -> list[Candidate]:
    prefix = found[0] if (found := _PREFIX.match(line)) else ""
    rest = line[len(prefix) :]
    readings = [(normalize(f"expect {rest.removeprefix('expect ')}", inside), True)]
    if not rest.startswith("expect"):
        rest = _BARE_OUTCOME.sub(r'"\g<0>"', rest)
        readings.insert(0, (_JITTER.sub(r"\1 +/- \2\3", rest), False))
    candidates = []
    for text, checks in readings:
        clues = read_clues(text, names, checks=checks)
        phrases = list(_phrases([each for each in clues if each.kind == "word"], names, checks))
        values = [each for each in clues if each.kind != "word"]
        for form in forms(checks=checks):
            fits = (_fit(form, phrases, values, names, take) for take in (True, False))
            if fit := max(filter(None, fits), key=lambda each: bool(each[0].text), default=None):
                candidates.append(_scheduled(*fit, prefix, inside))
        if checks and len(readings) > 1:
            # Without `expect`, only a line that is entirely understood is an expectation.
            return _ranked(
                each
                for each in candidates
                if not each.form.is_check or (each.text and not each.ignored)
            )
        if any(each.text for each in candidates):
            break
    return _ranked(candidates)


def _ranked(candidates: Iterable[Candidate]) -> list[Candidate]:
    return sorted(candidates, key=lambda each: (not each.text, -each.score))


def _scheduled(candidate: Candidate, start: str, prefix: str, inside: str) -> Candidate:
    if start:
        if prefix:
            return replace(candidate, text="")
        prefix = f"at {start} " if inside in ("run", "over") else f"wait {start}\n"
    return replace(candidate, text=candidate.text and prefix + candidate.text)


def _phrases(words: list[Clue], names: PlanNames, checks: bool) -> Iterator[Phrase]:
    while words:
        indexes, meanings = thesaurus(checks=checks).longest([each.text for each in words])
        text = " ".join(words[index].text for index in indexes)
        if meanings or not is_filler(text) or text in names.workloads:
            yield Phrase(text, meanings, words[0].before)
        words = words[indexes[-1] + 1 :]


def _fit(
    form: Form, phrases: Sequence[Phrase], values: Sequence[Clue], names: PlanNames, take: bool
) -> tuple[Candidate, str] | None:
    """Return the candidate of a form and its start time, or None if the words do not fit.

    With `take`, a word that could be a name or a pattern is one, whatever else it means.
    """
    values, provided, ignored, literal = list(values), set[str](), [], 0
    for phrase in phrases:
        if take and (value := _as_value(phrase, form, values, names)):
            values.append(value)
        elif shared := phrase.meanings & (form.words | form.also):
            if "no" in shared & provided:
                return None
            provided |= shared
            literal += any(stem(word) == stem(phrase.text) for word in form.words)
        elif phrase.meanings or _may_be_name(phrase, names):
            return None
        else:
            ignored.append(phrase.text)
    missing = form.words - provided
    # An amount that few faults take can replace one word: `throttle n1 to 20%`.
    distinctive = (
        {each.kind for each in values} & AMOUNTS & set(form.slots) - {"duration", "number"}
    )
    is_excused = form.is_fault and distinctive and len(missing) == 1 and provided
    if (missing and not is_excused) or len(ignored) > _MAX_IGNORED:
        return None
    slots = Slots(form, values, names)
    text = "" if form.help else slots.fill() or ""
    is_open = any(each.kind == "number" or (form.is_fault and each.is_whole) for each in values)
    if ignored and (slots.invents_target or is_open):
        # The unknown word is probably the target, a part of the cluster, or what the number counts.
        text = ""
    # A synonym has other senses, as `times` has in `retry 3 times`. Without one of the form's own
    # words, the rest of the line must bear the form out.
    if not literal and ignored and (not text or slots.invented or phrases[0].text in ignored):
        return None
    if not literal and not text and form.is_fault:
        return None
    score = 0.3 * literal + 0.1 * len(form.words) - len(missing) - 0.4 * len(slots.invented)
    score -= 0.2 * len(ignored)
    found = Candidate(form, text, score, tuple(slots.invented), tuple(ignored), bool(missing))
    return found, slots.start


def _as_value(phrase: Phrase, form: Form, values: list[Clue], names: PlanNames) -> Clue | None:
    free = set(form.slots) - {each.kind for each in values}
    if "workload" in free and phrase.text in names.workloads:
        return Clue("workload", phrase.text)
    operation = next((e for e in sorted(names.operations) if stem(e) == stem(phrase.text)), None)
    if "operation" in free and operation:
        return Clue("operation", operation)
    is_pattern = free & {"pattern", "escaped"} and all(each.kind != "text" for each in values)
    if is_pattern and not phrase.meanings & (
        form.words | form.also | {"no", "qualifier", "matches"}
    ):
        return Clue("text", f'"{phrase.text.removesuffix("s")}"', is_guess=True)
    return None


def _may_be_name(phrase: Phrase, names: PlanNames) -> bool:
    """Return whether an unknown word may be a misspelt name, which advice must not drop."""
    known = (*names.nodes, *names.groups, *names.workloads, *names.operations, *names.variables)
    return (
        phrase.before in (",", "|", "->", "and")
        or any(map(str.isdigit, phrase.text))
        or nearest(phrase.text, known) not in (None, phrase.text)
    )
