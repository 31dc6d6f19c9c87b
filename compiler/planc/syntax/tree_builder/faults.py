"""Parser callbacks that build the syntax tree nodes of fault injection statements."""

from __future__ import annotations

from collections.abc import Callable

from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.tree_builder.base import Children, Option
from planc.syntax.tree_builder.calls import Calls
from planc.syntax.tree_builder.plain_rules import constant, node
from planc.vocabulary.faults import FAULTS
from planc_vocabulary.faults import VERSION_CHANGES
from planc_vocabulary.io_steps import Moment, Verb

_TRIGGER = "before` or `after"
"""The name of the option, as the message about a repeated one quotes it."""


class Faults(Calls):
    one_by_one = constant(False)
    all_at_once = constant(True)
    links_of = node(n.Links, "of")
    links_to = node(n.Links, "to")
    links_between = node(n.Links, "between")

    def fault(self, span: Span, children: Children) -> n.Fault:
        fault, *options = children
        values = self.options(options)
        duration, every = values.get("duration"), values.get("every", fault.every)
        return n.Fault(
            span,
            fault.kind,
            fault.targets,
            fault.links,
            fault.amount,
            fault.pattern,
            duration,
            every,
            port=values.get("port"),
            trigger=values.get(_TRIGGER),
        )

    def option_step(self, span: Span, children: Children) -> Option:
        moment, *subject, verb, label, peer, occurrence = children
        trigger = n.Trigger(span, moment, next(iter(subject), None), verb, label, peer, occurrence)
        return Option(_TRIGGER, span, trigger)

    def upgrade(self, span: Span, children: Children) -> n.Fault:
        target, *parts, name, at_once, every = children
        service = parts[0] if isinstance(parts[0], n.Name | n.Attribute) else None
        settings = tuple(each for each in parts if isinstance(each, n.Setting))
        written = [each.span for each in (*parts, name) if each is not None] or [span]
        version = n.Version(written[0].to(written[-1]), service, settings, name)
        return n.Fault(
            span, "upgrade", (target,), every=every, version=version, at_once=bool(at_once)
        )

    def roll_back(self, span: Span, children: Children) -> n.Fault:
        target, at_once, every = children
        return n.Fault(span, "roll_back", (target,), every=every, at_once=bool(at_once))

    def fault_call(self, span: Span, children: Children) -> n.FaultCall:
        return n.FaultCall(span, children[0], children[1] or (), children[2])

    def bare_call(self, span: Span, children: Children) -> n.FaultCall:
        return n.FaultCall(span, children[0], (), None)


_FIELD_BY_SLOT = {"links": "links", "pattern": "pattern", "nodes": "target"}
"""The node field for each slot in a fault's syntax. All other slots map to `amount`."""


def _fault(kind: str) -> Callable[..., n.Fault]:
    slots = FAULTS[kind].slots
    names = tuple(_FIELD_BY_SLOT.get(slot, "amount") for slot in slots)

    def build(self: Faults, span: Span, children: Children) -> n.Fault:
        if {*slots} == {"nodes"}:
            return n.Fault(span, kind, tuple(each for each in children if each is not None))
        parts = dict(zip(names, children, strict=True))
        if "signal" in slots or "hook" in slots:
            parts["amount"] = n.Text(parts["amount"].span, (parts["amount"].id,))
        target = parts.pop("target", None)
        return n.Fault(span, kind, (target,) if target is not None else (), **parts)

    return build


for _step_word in (*Moment, *Verb):
    setattr(Faults, f"step_{_step_word}", constant(_step_word.value))
for _kind in FAULTS:
    if not hasattr(Faults, _kind) or _kind not in VERSION_CHANGES:
        setattr(Faults, _kind, _fault(_kind))
