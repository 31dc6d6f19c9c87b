"""Readers of the stored files of one run."""

import json
import re
from copy import deepcopy
from dataclasses import dataclass
from functools import cached_property, reduce
from math import inf
from operator import getitem
from pathlib import Path

from .plan_text import PlanText

_SUBSCRIBER_KINDS = {"connect", "delivery", "end"}
_STORING_VERBS = {"write", "add", "append", "increment", "decrement"}
_CATCH_UP = 2.0
_SYNONYMS = {
    "read": "get final_read",
    "write": "put set",
    "cas": "compare_and_set compare_and_swap",
    "enqueue": "send publish",
    "dequeue": "receive consume poll",
}
_VERBS = {name: verb for verb, names in _SYNONYMS.items() for name in names.split()}


class Operation:
    """A line of history.jsonl."""

    def __init__(self, fields):
        self.index, self.process, self.name = fields["index"], fields["process"], fields["f"]
        self.arguments, self.value = fields["args"], fields["value"]
        self.intended, self.invoked = fields["intended"], fields["invoked"]
        self.completed = inf if fields["completed"] is None else fields["completed"]
        self.is_ok, self.is_failed = fields["outcome"] == "ok", fields["outcome"] == "fail"
        self.reply_class = "ok" if self.is_ok else fields.get("error_class", "error")
        self.workload, self.node = fields["workload"], fields["node"]
        self.cluster, self.extra = fields.get("cluster"), fields.get("extra", {})
        self.kind = self.extra.get("kind")
        if self.extra.get("repeated"):
            # A service may acknowledge a change that it has seen before without applying it again.
            self.is_ok = self.is_failed = False
        verb, _, roles = fields.get("means", self.name).removesuffix(")").partition("(")
        self.verb = _VERBS.get(verb, verb)
        is_indirect = self.kind == "flow" or self.verb in ("dequeue", "pop")
        self.names_something = bool(self.arguments) or is_indirect
        """Only such a request can find something absent."""
        self.needed_retry = "rejected_session" in self.extra or "refused_by_all" in self.extra
        self.is_forgotten = "forgotten" in self.extra
        """Whether it found no key, although that had been written."""
        self._roles = roles.split(", ") if "means" in fields else None

    def __str__(self):
        result = repr(self.value) if self.is_ok else self.reply_class
        call = f"{self.name}{self.arguments!s:.60}"
        return f"#{self.index} {call} at {self.invoked:.3f} s ({result:.60})"

    @property
    def is_of_subscriber(self):
        return self.kind in _SUBSCRIBER_KINDS

    @property
    def key(self):
        """The cluster and the key. A collection without a key has None in its place."""
        if self._roles is not None:
            return self.cluster, _comparable(self._argument("key"))
        has_key = len(self.arguments) >= (1 if self.verb in ("read", "delete", "dequeue") else 2)
        return self.cluster, _comparable(self.arguments[0]) if has_key else None

    @property
    def written(self):
        """The value that a change stores, in the form of `returned`."""
        if self._roles is not None:
            return _comparable(self._argument("value", "number", "new"))
        position = min({"cas": 2}.get(self.verb, 1), len(self.arguments) - 1)
        return _comparable(self.arguments[position]) if self.arguments else None

    @property
    def returned(self):
        return _comparable(self.value)

    @property
    def returned_elements(self):
        values = self.value if isinstance(self.value, list) else [self.value]
        return [_comparable(each) for each in values if each is not None]

    def _argument(self, *roles):
        pairs = zip(self._roles, self.arguments, strict=False)
        return next((argument for role, argument in pairs if role in roles), None)


def _comparable(value):
    """A service may return the number 7 for "7", and the history shortens the padding of values."""
    if isinstance(value, str):
        return value.rstrip("x") if ".x" in value else value
    return None if value is None else json.dumps(value, sort_keys=True)


def _mark_forgotten_keys(operations, faults):
    """A single node has no replica to wait for, so a key that nothing deletes must stay."""
    if any(each.verb not in ("read", "write") for each in operations):
        return
    written = {}
    for each in operations:
        if each.verb == "write" and each.is_ok and each.written is not None:
            written.setdefault(each.key, each.completed)
        elif each.reply_class == "not_found" and each.key in written:
            since = written[each.key]
            met = [e for e in faults if since < e.end and e.start <= each.completed]
            is_restarted = any(e.kind == "crash" and since <= e.start for e in met)
            each.is_forgotten |= is_restarted or (not met and each.invoked > since + _CATCH_UP)


@dataclass(frozen=True)
class Fault:
    kind: str
    text: str
    line: str
    targets: list[str]
    start: float
    end: float


class Record:
    """The files of one run. Large files are read only if a rule needs them."""

    def __init__(self, folder: Path):
        self.folder = folder
        self.summary = json.loads((folder / "summary.json").read_bytes())

    @cached_property
    def plan(self):
        path = self.folder / "source.plan"
        text = path.read_text("utf-8") if path.exists() else ""
        return PlanText(Path(self.summary["source"]).name, text, self.summary["params"])

    @cached_property
    def history(self):
        operations = [Operation(each) for each in self._lines("history.jsonl")]
        # A client that stores data without a key has one object, which its reads need not name.
        if any(each.verb in _STORING_VERBS and each.key[1] is None for each in operations):
            for each in operations:
                each.names_something |= each.verb in ("read", "delete")
        if len(self.summary["nodes"]) == 1 and not self._has_other_steps():
            _mark_forgotten_keys(operations, self.faults)
        return operations

    def _has_other_steps(self):
        """Return whether a step may have deleted data without an entry in the history."""
        texts = (each["text"] for each in self.events_of("step"))
        return any(re.search(r"\b(call|http|exec|python)\b", each) for each in texts)

    @cached_property
    def events(self):
        events, statuses = self._lines("events.jsonl"), {}
        for event in events:
            if event["kind"] == "status":
                if "changed" in event:
                    event["fields"] = _next_status(statuses[event["node"]], event)
                statuses[event["node"]] = event["fields"]
        return events

    @cached_property
    def faults(self):
        """The faults that were applied."""
        return [
            Fault(
                each["kind"],
                each["name"],
                each["line"],
                each["targets"],
                each["start"],
                inf if each["end"] is None else each["end"],
            )
            for each in self.summary["faults"]
            if each["hold"] != "skipped"
        ]

    def events_of(self, kind, **fields):
        wanted = {"kind": kind, **fields}.items()
        return [each for each in self.events if wanted <= each.items()]

    def nodes_of(self, name):
        """Return the nodes of a cluster, or the node of that name."""
        nodes = [each["name"] for each in self.summary["nodes"]]
        if own := [each for each in nodes if name in (each, *each.split("."))]:
            return own
        # Only a scenario with several clusters puts them into the names of its nodes.
        return [] if any("." in each for each in nodes) else nodes

    def _lines(self, name):
        path = self.folder / name
        return (
            [json.loads(line) for line in path.read_bytes().splitlines()] if path.exists() else []
        )


def _next_status(previous, difference):
    status = deepcopy(previous)
    for *parents, name in difference.get("removed", ()):
        del reduce(getitem, parents, status)[name]
    pending = [(status, difference["changed"])]
    while pending:
        record, changed = pending.pop()
        for name, value in changed.items():
            if isinstance(record.get(name), dict):
                pending.append((record[name], value))
            else:
                record[name] = value
    return status
