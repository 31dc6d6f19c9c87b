"""The forms of the language that share words with a line: faults, measures, properties and more.

A form has placeholders, and takes nothing from the line, so it cannot misplace a node or an amount.
"""

import re
from dataclasses import dataclass
from functools import cache
from typing import Any

from planc.advice.words import Thesaurus, is_filler, table
from planc.vocabulary import FAULTS, HISTORY_PROPERTIES, MEASURES
from planc.vocabulary.functions import FunctionDefinition, observations
from planc_vocabulary.fault_definition import FaultDefinition
from planc_vocabulary.measures import METRIC, TARGET, MeasureDefinition
from planc_vocabulary.phrases import backquoted, first_few

_SLOT = re.compile(r"\{(\w+)\}")
_OPTIONAL = re.compile(r" ?\[[^\]]*\]")
_NO_WORD = re.compile(r'"[^"]*"|^(?:at|weight) \S+|(?<=[\w)])\.\w+|\b\d+(?!xx|\d)[\w./%]*')
"""Strings, a time in a block, fields and amounts."""
_PERCENTILE = re.compile(r"\bp\(?\d+")
_SUBJECTS = {"node": {"pod"}, "link": {"links"}, "clock": {"clock"}, "disk": {"disk"}}
"""The words that a line may add to a fault of each category, as in `network partition`."""
_IMPLIED = frozenset({"writes"})
_CHECKS = ("expect", "always", "eventually", "stays")
_AMOUNTS = ("number", "size", "percent")
_REQUESTS = "`WORKLOAD.requests` lists each request, with its `outcome` and `code`"
_AS_VALUE = "`let` keeps a measure, to compare it with that of a later run"
_MAX_SHOWN = 4


@dataclass(frozen=True, slots=True)
class Form:
    outline: str
    words: frozenset[str]
    """The words that a line must have, or have synonyms of."""
    also: frozenset[str] = frozenset()
    help: str = ""
    """What to do instead, if the language has no such statement."""
    is_check: bool = False
    remark: str = ""
    """How to say what the outline leaves out."""


def related_forms(line: str) -> str:
    """Describe the forms that cover the most words of a line, or return an empty string."""
    words = re.findall(r"[^\W_]+", _PERCENTILE.sub("percentile", _NO_WORD.sub(" ", line)))
    checks = any(word in _CHECKS for word in words[:1])
    phrases = list(thesaurus(checks=checks).meanings(words))
    covered = {
        form: sum(bool(phrase & (form.words | form.also)) for phrase in phrases)
        for form in _forms(checks=checks)
        if form.words <= frozenset().union(*phrases)
    }
    most = max(covered.values(), default=0)
    best = [form for form, count in covered.items() if count == most]
    if not best or best[0].help:
        return best[0].help if best else ""
    outlines = backquoted(dict.fromkeys(each.outline for each in best if each.outline))
    note = f"with similar words, the language has {first_few(outlines, _MAX_SHOWN)}"
    return f"{note}; {best[0].remark}" if best[0].remark else note


@cache
def thesaurus(*, checks: bool) -> Thesaurus:
    words = (word for form in _forms(checks=checks) for word in form.words | form.also)
    return Thesaurus("checks" if checks else "actions", words)


@cache
def _forms(*, checks: bool) -> tuple[Form, ...]:
    """Return the expectations or the other statements."""
    found = [
        *(
            _fault(row)
            for row in FAULTS.values()
            if row.kind not in ("upgrade", "inject_hook", "move_name")
        ),
        *(_measure(row) for row in MEASURES.values() if row.name != METRIC),
        *(
            _observation(row)
            for row in observations.DEFINITIONS
            if row.parameters == ("nodes",) and row.returns in _AMOUNTS
        ),
        *map(_property, HISTORY_PROPERTIES),
        *map(_listed, table()["form"]),
    ]
    return tuple(each for each in found if each.is_check == checks)


def _listed(row: dict[str, Any]) -> Form:
    outline = row.get("write", "")
    is_check = row.get("check", outline.startswith(("expect", "eventually")))
    words, also = frozenset(row["words"]), frozenset(row.get("also", ()))
    return Form(outline, words, also, row.get("help", ""), is_check)


def _fault(row: FaultDefinition) -> Form:
    placeholders = {
        "nodes": "NODES",
        "links": "links of NODES",
        "pattern": '"PATTERN"',
        "status": "NUMBER",
        "period": "DURATION",
    }
    amount = (row.amount or "value").upper()
    required = _OPTIONAL.sub("", row.sentence)
    outline = _SLOT.sub(lambda slot: placeholders.get(slot[1], amount), required)
    words = {word for word in _SLOT.sub("", required).split() if word.isalpha()}
    words = {word for word in words if not is_filler(word)}
    also = _SUBJECTS.get(row.category, set()) | (words & _IMPLIED)
    return Form(outline, frozenset(words - _IMPLIED), frozenset(also))


def _measure(row: MeasureDefinition) -> Form:
    subject = f"p99 {row.name}" if row.has_percentiles else row.form.replace(TARGET, "NODES")
    outline = f"expect {subject} {'>=' if row.better == 'higher' else '<'} {row.type.upper()}"
    also = {"request", "amount", "all"} | ({"rate"} if row.type != "duration" else set())
    also |= {"latency"} if row.has_percentiles else set()
    remark = _REQUESTS if row.type == "percent" and row.per_operation else _AS_VALUE
    return Form(outline, frozenset({row.name}), frozenset(also), is_check=True, remark=remark)


def _observation(row: FunctionDefinition) -> Form:
    outline = f"expect {row.name}(NODES) < {row.returns.upper()}"
    return Form(outline, frozenset(row.name.split("_")), frozenset({"amount"}), is_check=True)


def _property(name: str) -> Form:
    also = frozenset({"history", "request", "write", "all", "amount"})
    return Form(f"expect history is {name}", frozenset({name}), also, is_check=True)
