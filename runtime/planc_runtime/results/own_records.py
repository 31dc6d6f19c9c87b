"""Redaction of planc's own records, in which only the user's values may change.

The keys, numbers and words that planc has chosen stay as they are, whatever a secret equals.
Any other text may quote a response, so a field that is not listed here is masked.
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from planc_formats.migrations import upgrade_error
from planc_runtime.results.redaction import Mask, Redactor, stars
from planc_runtime.results.word_search import LONG
from planc_vocabulary.operation_verbs import STEPS, VERBS, canonical_verb

WORD_FIELDS = frozenset((
    "backend", "change", "checked", "concern", "connective", "control", "ending", "error_class",
    "finding", "hold", "holding", "kind", "language", "means", "origin", "over", "phase", "prop",
    "reply_class", "result", "roles", "run", "severity", "skip", "stat", "strengths", "symbol",
    "symptom", "topic", "trouble", "type", "units", "verb", "verdict",
))  # fmt: skip
"""Fields that have only planc's words. A test compares them with the types of the records."""
NAME_FIELDS = frozenset((
    "address", "at_follower", "attempts", "catches", "claims_errors", "claims_outage", "client",
    "cluster", "clusters", "condition", "covers", "f", "first_claims", "folder", "from", "id",
    "invariants", "key_name", "killed_nodes", "leaders", "line", "log", "measure", "mode", "model",
    "name", "names", "node", "nodes", "of", "other_names", "outage_of", "outages", "outcome",
    "pairs", "passed_on", "plan", "planted", "probe_of", "reports", "service", "short_names",
    "source", "state", "statements", "suite", "tags", "targets", "test", "to", "unflushed_clusters",
    "workload",
))  # fmt: skip
"""Fields by which records refer to each other and to files. Some also hold a sentence."""
_PLAN_FIELDS = frozenset(("text", "promise", "name", "subject_text", "wanted"))
"""Fields that often repeat a part of a line of the plan."""
_TITLE_FIELDS = frozenset(("title", "plan_title", "about", "part", "known_bug"))
_DATA_FIELDS = frozenset(("args", "value", "fields"))
"""Fields that have the user's data in any shape."""
_OPEN_FIELDS = frozenset(("data", "extra"))
"""Fields with keys of planc's. A record below such a key may be the user's."""
_NOT_FINITE = ("inf", "-inf", "nan", "Infinity", "-Infinity", "NaN")
_OWN_KEY = re.compile(r"[a-z_ -]+\d{0,3}")
_WRITTEN = re.compile(r'"""[\s\S]*?"""|"(?:[^"\\\n]|\\.)*"|#.*')
_ARITHMETIC = frozenset(("increment", "decrement", "transfer", "read_all", "acquire", "renew"))
"""The verbs whose checkers add or order numbers. The others only compare values."""
_STEPS = frozenset(each.encode() for each in STEPS.values())
"""The words of planc in the arguments of a transaction."""
_DIGITS_OF_LOAD = 7
"""A load counts its values up from one."""


def literals_of(plan: str) -> str:
    """Return the strings and the comments of a plan. The rest are keywords and names."""
    return "\n".join(_WRITTEN.findall(plan))


class RecordRedactor:
    def __init__(self, redactor: Redactor, mask: Mask = stars, plan: str = "") -> None:
        self._redactor, self._mask, self._plan = redactor, mask, plan
        self.computed: set[bytes] = set()
        """The numbers that must stay in the operations that a checker reads."""

    def record(self, value: Any, field: str = "") -> Any:
        """Redact the JSON-like form of a record, which is the value of a `field`."""
        if not self._redactor:
            return value
        if isinstance(value, str):
            return self._text(value, field)
        if isinstance(value, list | tuple):
            return [self.record(each, field) for each in value]
        if not isinstance(value, dict):
            return value
        if _is_operation(value):
            return self._operation(value)
        if field == "params":
            return {name: self._redactor.data(each, self._mask) for name, each in value.items()}
        if field == "units":
            return value
        if field == "rolled_back":
            # Its `source` is the former name of a node's file, and not the plan's.
            return {
                key: self.record(each, "path" if key == "source" else key)
                for key, each in value.items()
            }
        if field in _OPEN_FIELDS:
            return dict(self._open_item(key, each) for key, each in value.items())
        return dict(self._item(key, each, self._mask) for key, each in value.items())

    def strings(self, value: Any) -> Any:
        """Redact a record whose keys are planc's, and which has the user's values as strings."""
        if isinstance(value, dict):
            return {key: self.strings(each) for key, each in value.items()}
        if isinstance(value, list):
            return list(map(self.strings, value))
        return self._redactor.text(value, self._mask) if isinstance(value, str) else value

    def plan_text(self, text: str) -> str:
        """A mask in the place of a keyword or of a word in a title would give the secret away."""

        def mask(secret: bytes) -> bytes:
            return secret if len(secret) < LONG else self._mask(secret)

        return _WRITTEN.sub(lambda found: self._redactor.text(found[0], mask), text)

    def _item(self, key: Any, value: Any, mask: Mask) -> tuple[Any, Any]:
        if key in _DATA_FIELDS:
            return key, self._redactor.data(value, mask)
        is_own = not isinstance(key, str) or _OWN_KEY.fullmatch(key)
        return key if is_own else self._redactor.text(key, mask), self.record(value, key)

    def _open_item(self, key: Any, value: Any) -> tuple[Any, Any]:
        if isinstance(value, dict | list | tuple) and key not in NAME_FIELDS:
            return key, self._texts_in(value)
        return self._item(key, value, self._mask)

    def _texts_in(self, value: Any) -> Any:
        if isinstance(value, dict):
            return {self._texts_in(key): self._texts_in(each) for key, each in value.items()}
        if isinstance(value, list | tuple):
            return list(map(self._texts_in, value))
        return self._redactor.text(value, self._mask) if isinstance(value, str) else value

    def _text(self, text: str, field: str) -> str:
        if field in WORD_FIELDS or (field in NAME_FIELDS and " " not in text):
            return text
        if text in _NOT_FINITE or (field, text) == ("outcome", "left out"):
            return text
        if field in _TITLE_FIELDS and f'"{text}"' in self._plan:
            return self.plan_text(f'"{text}"')[1:-1]
        if field in _PLAN_FIELDS and " " in text and text in self._plan:
            return self.plan_text(text)
        return self._redactor.text(text, self._mask)

    def _operation(self, row: dict[str, Any]) -> dict[str, Any]:
        mask = self._sparing_computed if _verb_of(row) in VERBS else self._mask
        masked = dict(self._item(key, each, mask) for key, each in row.items())
        if masked["error"] != row["error"] and not row.get("error_class"):
            # A reader would derive the class from the text.
            _, masked["error_class"] = upgrade_error(row["outcome"], row["error"], None)
        return masked

    def _sparing_computed(self, secret: bytes) -> bytes:
        return secret if secret in self.computed or secret in _STEPS else self._mask(secret)


def computed_numbers(records: Iterable[Any]) -> set[str]:
    """Return the numbers that a load has made up, or that a checker adds or orders.

    They are a counter's values or fencing tokens, under whatever name a response has them.
    """
    found, of_loads, verbs = set[str](), set[str](), set[str]()
    for row in (row for each in records for row in _operations_in(each)):
        if (verb := _verb_of(row)) in VERBS:
            verbs.add("increment" if verb == "read" and _is_sum(row, verbs) else verb)
            found.update(_numbers_in([row["args"], row["value"]]))
            if row["workload"]:
                of_loads.update(_numbers_in(row["args"]))
    if verbs & _ARITHMETIC:
        return found
    return {each for each in of_loads if len(each) <= _DIGITS_OF_LOAD}


def _is_sum(read: Mapping[str, Any], verbs: set[str]) -> bool:
    """`add` counts as an increment if the reads return numbers."""
    return "add" in verbs and type(read["value"]) is int


def _is_operation(row: Mapping[str, Any]) -> bool:
    return "f" in row and row.keys() >= {"args", "value", "outcome", "error", "workload"}


def _verb_of(row: Mapping[str, Any]) -> str:
    name = str(row.get("means") or row["f"]).partition("(")[0]
    return "read" if name == "final_read" else canonical_verb(name)


def _operations_in(value: Any) -> Iterator[Mapping[str, Any]]:
    if isinstance(value, dict) and _is_operation(value):
        yield value
    elif isinstance(value, dict | list):
        for each in value.values() if isinstance(value, dict) else value:
            yield from _operations_in(each)


def _numbers_in(value: Any) -> Iterator[str]:
    if isinstance(value, dict | list):
        for each in value.values() if isinstance(value, dict) else value:
            yield from _numbers_in(each)
    elif isinstance(value, str) and value.isdecimal():
        yield value
    elif type(value) is int and value.bit_length() < 4096:
        yield str(abs(value))
