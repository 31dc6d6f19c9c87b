"""Parser callbacks that build the syntax tree nodes of fault injection statements."""

from collections.abc import Callable

from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.traversal import with_fields
from planc.syntax.tree_builder.base import Children, Option
from planc.syntax.tree_builder.calls import Calls
from planc.syntax.tree_builder.plain_rules import constant, node
from planc.vocabulary.faults import FAULTS
from planc_vocabulary.io_steps import Moment, Verb

_TRIGGER = "before` or `after"
"""The name of the option, as the message about a repeated one quotes it."""
_PACE = "one by one` or `all at once"


class Faults(Calls):
    links_of = node(n.Links, "of")
    links_to = node(n.Links, "to")
    links_between = node(n.Links, "between")

    def fault(self, span: Span, children: Children) -> n.Fault:
        fault, *options = children
        values = self.options(options)
        found: n.Fault = with_fields(
            fault,
            span=span,
            duration=values.get("duration"),
            every=values.get("every"),
            port=values.get("port"),
            trigger=values.get(_TRIGGER),
            at_once=values.get(_PACE) is True,
            one_by_one=values.get(_PACE) is False,
        )
        return found

    def one_by_one(self, span: Span, children: Children) -> Option:
        return Option(_PACE, span, False)

    def all_at_once(self, span: Span, children: Children) -> Option:
        return Option(_PACE, span, True)

    def isolate(self, span: Span, children: Children) -> n.Fault:
        """Build `isolate A`, or the partition that `isolate A from B` means."""
        if children[1] is None:
            return n.Fault(span, "isolate", (children[0],))
        return n.Fault(span, "partition", tuple(children))

    def refuse_requests(self, span: Span, children: Children) -> n.Fault:
        share, word, target, status = children
        # The word is a name to the parser, so that a plan can still name a workload `requests`.
        self.known_word(word, ("requests",), "kind of traffic of which a share can be refused")
        return n.Fault(span, "refuse_requests", (target,), amount=share, pattern=status)

    def option_step(self, span: Span, children: Children) -> Option:
        moment, *subject, verb, label, peer, occurrence = children
        trigger = n.Trigger(span, moment, next(iter(subject), None), verb, label, peer, occurrence)
        return Option(_TRIGGER, span, trigger)

    def upgrade(self, span: Span, children: Children) -> n.Fault:
        options = [each for each in children if isinstance(each, Option)]
        target, *parts, name = children[: len(children) - len(options)]
        service = parts[0] if isinstance(parts[0], n.Name | n.Attribute) else None
        settings = tuple(each for each in parts if isinstance(each, n.Setting))
        written = [each.span for each in (*parts, name) if each is not None] or [span]
        version = n.Version(written[0].to(written[-1]), service, settings, name)
        return self.fault(span, [n.Fault(span, "upgrade", (target,), version=version), *options])

    def roll_back(self, span: Span, children: Children) -> n.Fault:
        target, *options = children
        return self.fault(span, [n.Fault(span, "roll_back", (target,)), *options])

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
        if FAULTS[kind].category == "clock":
            # The word is a name to the parser, so that a plan can still name a cluster `clock`.
            part, *children = children
            if part is not None:
                self.known_word(part, ("clock",), f"part of a node that can {kind}")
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
    if _kind not in vars(Faults):
        setattr(Faults, _kind, _fault(_kind))
