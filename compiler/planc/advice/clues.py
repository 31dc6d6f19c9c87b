"""Reader of a guessed line, which finds its targets, amounts and words in any order."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import lru_cache

from planc.advice.plan_names import PlanNames
from planc.vocabulary import UNITS

_NUMBERS = {"one": "1", "a": "1", "two": "2", "three": "3", "four": "4", "five": "5"}
_COUNT = r"\d+|two|three|four|five"
_NODE = r"(?:node|server|replica|instance|member|pod|container|host|machine)s?"
_FAULT = r"(?:(?:the|a|any|each|every) )?(?:network )?(?:fault|partition|crash|failure|outage|chaos|restart)(?:e?s)?"  # noqa: E501
_QUANTITY = r"[-+]?\d[\d_]*(?:\.\d+)?(?:[a-zA-Zµ]+(?:/s)?|/[a-z]+|%)"
_ROLES = {
    "primary": "leader", "master": "leader", "secondaries": "followers", "most": "majority",
    "quorum": "majority", "half": "minority",
}  # fmt: skip
_STATISTICS = {
    "median": "p50", "mean": "mean", "average": "mean", "avg": "mean", "max": "max",
    "maximum": "max", "worst": "max", "slowest": "max", "med": "p50",
}  # fmt: skip
_BEFORE_AMOUNT = frozenset({"by", "for", "within", "every", "<compare>"})


@dataclass(frozen=True, slots=True)
class Clue:
    kind: str
    """`word`, `nodes`, the type of an amount, or the name of the slot that takes it."""
    text: str
    before: str = ""
    """The previous word, symbol or `mark`, which gives a value its role."""
    is_whole: bool = False
    """Whether a target is a whole cluster, which a check of the whole run need not name."""
    is_guess: bool = False
    """Whether it names a cluster that the line left open."""

    @property
    def mark(self) -> str:
        """The kind, in a form that no word of a line can have."""
        return f"<{self.kind}>"


def read_clues(line: str, names: PlanNames, *, checks: bool) -> list[Clue]:
    clues, before = [], ""
    for found in _pattern(names, checks).finditer(line):
        for clue in _clues_of(found, names, before):
            if clue.kind != "symbol":
                clues.append(replace(clue, before=before))
            if checks and clue.kind == "rate":
                clues.append(Clue("word", "rate"))
            if clue.text.lower() not in ("the", "a"):
                before = clue.text.lower() if clue.kind in ("word", "symbol") else clue.mark
    return clues


@lru_cache(maxsize=8)
def _pattern(names: PlanNames, checks: bool) -> re.Pattern[str]:
    group = "|".join(map(re.escape, sorted(names.groups, key=len, reverse=True))) or "(?!)"
    group = rf"(?:{group})\b(?![.-])"
    subset = rf"(?:followers|running|nodes|leaders|spares)\({group}\)|{group}"
    of = rf"(?: (?:(?:of|in|from) )?(?:the )?(?:{subset})|\({group}\))"
    kind = rf"(?:{_NODE}|followers?)\b"
    parts = {
        "text": r'"(?:[^"\\]|\\.)*"',
        "window": rf'(?:during|under|while|outside(?: of)?|before|after) {_FAULT}\b|after heal\w*'
                  r'|after recovery|between "[^"]*" and "[^"]*"' if checks else "(?!)",
        "zero": r"(?:(?<![<>!])(?:==|<=|=) ?|(?<=[a-z] ))0(?:%|m?s)?$" if checks else "(?!)",
        "statistic": r"p\(?\d+(?:\.\d+)?\)?(?![\w.])|\d+(?:\.\d+)?(?:th|%?[ -]?(?=percentile))"
                     rf"|(?:{'|'.join(_STATISTICS)})\b" if checks else "(?!)",
        "status": r"(?<=no )[45]\d\ds?\b" if checks else "(?!)",
        "port": r"on port \w+",
        "good": r"for good|forever|permanently",
        "signal": r"(?:SIG)?(?:HUP|USR1|USR2|WINCH)\b",
        "flag": r"(?<=kill )-\d+\b",
        "exact": rf"zone \w+ of {group}|(?:nodes|running|spares)\({group}\)",
        "others": rf"(?:all )?(?:others|other {_NODE}|rest|every(?:one|thing|body) else)\b",
        "some": rf"(?:(?:a|one) )?(?:any|random(?:ly)?)\b(?: (?:{_COUNT}|one)\b)?(?: {kind})?{of}?"
                rf"|(?:{_COUNT}|a|one|some)(?: random)?(?: {kind}(?! n\d){of}?| of (?:{subset}))"
                rf"|follower\b{of}?",
        "all": rf"(?:all|every|each)(?: of)?(?: the)?(?: {kind}{of}?| (?:{subset}))"
               + r"|(?:all|everything)(?= for |$)" * (not checks),
        "role": rf"(?<!at )(?:leaders?|followers|majority|minority|{'|'.join(_ROLES)})\b(?: {_NODE}\b)?{of}?",  # noqa: E501
        "numbered": r"(?:(?:node|server|replica)[ #_-]?|[a-z]+-)\d+(?![\w%./])",
        "quantity": rf"{_QUANTITY}(?:(?: ?\+/- ?|\.\.){_QUANTITY})?",
        "number": r"\d[\d_]*(?:\.\d+)?",
        "symbol": r"<->|->|[\])}] ?,? ?[\[({]|[|,]",
        "compare": r"[<>!=]=|[<>]",
        "name": r"[^\W\d]\w*(?:\.\w+)*(?:'t)?",
        "other": r"[^\s()\[\]{}:=;.'_/&-]",
    }  # fmt: skip
    known = "|".join(map(re.escape, {*names.groups, *names.nodes, *names.variables})) or "(?!)"
    parts = {"known": rf"(?-i:{known})(?![\w.(-])", **parts}
    return re.compile("|".join(f"(?P<{k}>{v})" for k, v in parts.items()), re.IGNORECASE)


def _clues_of(found: re.Match[str], names: PlanNames, before: str) -> Iterator[Clue]:
    kind, text = found.lastgroup or "", found[0]
    match kind:
        case "some" | "all" | "role":
            yield _selection(kind, text, names)
        case "exact" | "others":
            yield Clue("nodes", text if kind == "exact" else kind)
        case "numbered":
            yield Clue("nodes", "n" + re.findall(r"\d+", text)[-1])
        case "window":
            yield Clue(kind, _window(text))
        case "zero":
            yield Clue("word", "no")
        case "status":
            yield Clue("word", f"{text[0]}xx")
        case "flag":
            yield Clue("word", f"sig{text[1:]}")
        case "statistic":
            digits = re.search(r"\d+(?:\.\d+)?", text)
            yield Clue(kind, f"p{digits[0]}" if digits else _STATISTICS[text.lower()])
            yield Clue("word", "percentile")
        case "signal":
            yield Clue(kind, text)
            yield Clue("word", "signal")
        case "text" if _is_node(text[1:-1], names):
            yield Clue("nodes", text[1:-1])
        case "port":
            yield Clue(kind, text.split()[-1])
        case "good":
            yield Clue("for", "good")
        case "quantity":
            unit = UNITS.get(re.findall(r"[a-zA-Zµ/%]+", text)[-1])
            plain = Clue("word" if text.endswith("xx") else "other", text)
            yield Clue(unit.type, text.removeprefix("+")) if unit else plain
        case "name" | "known":
            yield from _name(text, names, before)
        case _:
            yield Clue(kind, text)


def _window(text: str) -> str:
    first = text.split()[0].lower()
    named = {"between": text, "after": "after heal", "before": "before faults"}
    return named.get(first, "outside faults" if first == "outside" else "during faults")


def _selection(kind: str, text: str, names: PlanNames) -> Clue:
    """Translate a phrase such as `two random followers of store`."""
    words = re.findall(r"[\w.]+", text)
    named = words[-1] if words[-1] in names.groups else ""
    cluster = named or next(iter(names.clusters), "CLUSTER")
    is_guess = not named and len(names.clusters) != 1
    first = words[0].lower()
    if kind == "role":
        is_guess = is_guess or first == "half"
        return Clue("nodes", f"{_ROLES.get(first, first)}({cluster})", is_guess=is_guess)
    subset = re.search(r"\b(follower|(?:running|leader|spare)(?=s?\())", text)
    among = f"{subset[1]}{'s' * (subset[1] != 'running')}({cluster})" if subset else cluster
    if kind == "all":
        selected = f"{'each' if first == 'each' else 'all'} of {among}"
        return Clue("nodes", selected, is_whole=not subset, is_guess=is_guess)
    counts = [each for word in words if (each := word if word.isdecimal() else _NUMBERS.get(word))]
    return Clue("nodes", f"any {counts[-1] if counts else 1} of {among}", is_guess=is_guess)


def _name(text: str, names: PlanNames, before: str) -> Iterator[Clue]:
    owner, _, last = text.rpartition(".")
    if text in names.variables:
        yield Clue("variable" if before in _BEFORE_AMOUNT else "nodes", text)
    elif text in names.groups:
        yield Clue("nodes", text, is_whole=True)
    elif _is_node(last, names) and (not owner or owner in names.groups):
        yield Clue("nodes", text)
    elif text in names.workloads or text in names.operations:
        yield Clue("word", text)
    elif owner and (_is_node(owner, names) or owner in names.groups):
        yield from _name(owner, names, before)
        yield from _name(last, names, "")
    elif owner and not re.fullmatch(r"p\d+|avg|mean|max|rate", last):
        yield Clue("other", text)  # A field of a variable, which no form can replace.
    else:
        for word in re.findall(r"[A-Z]?[a-z\d]+|[A-Z\d]+|[^\W_]+", text.replace("'", "")):
            statistic = word if re.fullmatch(r"p\d+", word) else _STATISTICS.get(word)
            yield Clue("statistic", statistic) if statistic else Clue("word", word)


def _is_node(word: str, names: PlanNames) -> bool:
    return word in names.nodes or re.fullmatch(r"n\d+", word) is not None
