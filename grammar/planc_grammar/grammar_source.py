"""Grammar source for Lark: plan.lark plus the rules that are generated from the vocabulary.

The syntax template of a row in `planc_vocabulary.faults` defines the rule of each fault that
plan.lark omits. The rows of `planc_vocabulary.measures` define the alternatives of `measured`,
their examples in the reference, and the terminal PERCENTILE.
"""

import re
from pathlib import Path

from planc_vocabulary.faults import FAULTS
from planc_vocabulary.measures import (
    GENERATED_RULES,
    MEASURES,
    PERCENTILE,
    PERCENTILE_LOOKAHEAD,
    TARGET,
)

PATH = Path(__file__).with_name("plan.lark")
_LAST_DISK_FAULT = re.compile(r"^( +)\| .*-> flip_bits$", re.MULTILINE)
_ALIAS = re.compile(r"-> (\w+)$", re.MULTILINE)
_TOKEN = re.compile(r"\{(\w+)\}|([\[\]])|([^\s\[\]{}]+)")
_RULES = {
    "nodes": "targets",
    "links": "links",
    "signal": "name",
}
_MEASURE_RULE = "\nmeasured: "
_FIRST_METRIC_EXAMPLE = "//     expect increase of metric"
_MEASURE_SLOTS = {PERCENTILE: "PERCENTILE", TARGET: "measured_nodes"}


def grammar() -> str:
    """Return the complete grammar."""
    return _with_measures(_with_faults(PATH.read_text("utf-8")))


def _with_measures(text: str) -> str:
    assert _MEASURE_RULE in text, "the grammar has no rule for measures"
    assert _FIRST_METRIC_EXAMPLE in text, "the grammar has no example of a metric"
    alternatives = ""
    for rule, (_, words) in GENERATED_RULES.items():
        symbols = " ".join(_MEASURE_SLOTS.get(word, f'"{word}"') for word in words)
        alternatives += f"{symbols:<42} -> {rule}\n        | "
    examples = "".join(f"//     expect {e}\n" for row in MEASURES.values() for e in row.examples)
    text = text.replace(_MEASURE_RULE, _MEASURE_RULE + alternatives, 1)
    text = text.replace(_FIRST_METRIC_EXAMPLE, examples + _FIRST_METRIC_EXAMPLE, 1)
    return f"PERCENTILE: /p\\d+(\\.\\d+)?{PERCENTILE_LOOKAHEAD}/\n{text}"


def _with_faults(text: str) -> str:
    aliases = set(_ALIAS.findall(text))
    missing = [kind for kind in FAULTS if kind not in aliases]
    last = _LAST_DISK_FAULT.search(text)
    assert last is not None, "the grammar has no rule for flip_bits"
    lines = "".join(f"\n{last[1]}| {_rule(kind):<45} -> {kind}" for kind in missing)
    return text[: last.end()] + lines + text[last.end() :]


def _rule(kind: str) -> str:
    """Return a fault's alternative, with quoted keywords and a rule for each slot."""
    parts = []
    for slot, bracket, word in _TOKEN.findall(FAULTS[kind].sentence):
        parts.append(_RULES.get(slot, "expr") if slot else bracket or f'"{word}"')
    return " ".join(parts).replace("[ ", "[").replace(" ]", "]")
