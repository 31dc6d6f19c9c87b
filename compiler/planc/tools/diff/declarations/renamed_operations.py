"""Recognition of the operations of a client that have only got another name.

The previous revision is rewritten with the current names, so that no comparison knows of renaming.
"""

from dataclasses import replace
from typing import Any

from planc import model as m
from planc.analysis.clients.flow_call_resolver import AS_SETUP
from planc.analysis.names.operation_meaning import meaning_of
from planc.tools.diff.declarations.entity_matching import Matches
from planc.tools.diff.normalization.canonical_form import Canonicalizer, Form
from planc.tools.diff.revisions.revision_snapshot import Revision, Snapshot
from planc_vocabulary.measures import MEASURES
from planc_vocabulary.operation_verbs import VERBS

_OF_VERBS = {name for name, e in MEASURES.items() if e.needs_shared_history and not e.of_outages}
"""The measures that relate reads to writes."""


def with_current_names(old: Revision, new: Revision, matches: Matches) -> Snapshot | None:
    """Return the previous snapshot with the current names, or None if none has changed."""
    renaming = _Renaming(old)
    for before, after in matches.declarations:
        if isinstance(before, m.Client) and isinstance(after, m.Client):
            # A renamed flow may call a renamed operation.
            for _ in range(2):
                renaming.add(before, after, new)
    if not renaming.current:
        return None
    plans = {path: renaming.applied(plan) for path, plan in old.snapshot.plans.items()}
    return replace(old.snapshot, plans=plans)


class _Renaming:
    def __init__(self, old: Revision) -> None:
        self._old = old
        self._clients: list[m.Client] = []
        """Those of the plan that is being rewritten."""
        self.current: dict[tuple[str, str], m.Operation] = {}
        """Each renamed operation, by the key of its previous client and its previous name."""

    def add(self, before: m.Client, after: m.Client, new: Revision) -> None:
        if all(after.operation(each.name) for each in before.operations):
            return
        if _shows_names_to_python(after, new):
            return
        before = self.applied(before)
        added = [each for each in after.operations if not before.operation(each.name)]
        has_verbs = _uses_verbs(before, self._old) or _uses_verbs(after, new)
        sent = _sent_operations(before, self._old), _sent_operations(after, new)
        by_form = {
            _form(each, new, with_meaning=has_verbs or each.name in sent[1]): each for each in added
        }
        for operation in before.operations:
            # Without a request, the name selects a method of the user's client.
            is_candidate = operation.action is not None and not after.operation(operation.name)
            form = _form(operation, self._old, with_meaning=has_verbs or operation.name in sent[0])
            if is_candidate and (same := by_form.pop(form, None)):
                self.current[before.key, operation.name] = same

    def applied(self, part: Any, client: str = "") -> Any:
        """Return a part with the current names. `client` owns the names that the part has bare."""
        if type(part) is tuple:
            return tuple(self.applied(each, client) for each in part)
        if not isinstance(part, m.Part):
            return part
        if isinstance(part, m.Plan):
            self._clients = [each for each in part.declarations if isinstance(each, m.Client)]
        elif isinstance(part, m.Client):
            client = part.key
        elif isinstance(reference := getattr(part, "client", None), m.Reference):
            client = reference.key
        fields = {name: self.applied(value, client) for name, value in vars(part).items()}
        return part.changed(**fields | self._renamed_fields(part, client))

    def _renamed_fields(self, part: m.Part, client: str) -> dict[str, Any]:
        match part:
            case m.Operation() if current := self.current.get((client, part.name)):
                return {"name": current.name, "means": current.means}
            case (
                m.ClientCall()
                | m.FlowCall()
                | m.KnownHarm()
                | m.OperationSelection()
                | m.Subscribers()
            ):
                return {"operation": self._name(client, part.operation)}
            # A flow knows the response of a checked call by a name such as `show(...)`.
            case m.Reference(means="word"):
                return {"name": self._name_of_response(client, part.name)}
            case m.CallOutcome(result_name=str() as name):
                return {"result_name": self._name_of_response(client, name)}
            case m.Transition():
                return {"event": self._name(client, part.event)}
            case m.SqlTransaction():
                return {"operations": tuple(self._name(client, each) for each in part.operations)}
            case m.Workload():
                return {"mix": tuple((self._name(client, name), share) for name, share in part.mix)}
            case m.Measure(of=str() as name):
                return {"of": self._name_in_any_client(name)}
            case m.Operator(op="==" | "!=" | "in") if any(map(_is_operation, part.operands)):
                return {"operands": tuple(map(self._with_current_texts, part.operands))}
        return {}

    def _name_of_response(self, client: str, name: str) -> str:
        operation, bracket, rest = name.partition("(")
        return f"{self._name(client, operation)}({rest}" if bracket else name

    def _with_current_texts(self, value: m.Expression) -> m.Expression:
        match value:
            case m.Constant(value=str() as name):
                return value.changed(value=self._name_in_any_client(name))
            case m.ListOf():
                return value.changed(items=tuple(map(self._with_current_texts, value.items)))
        return value

    def _name_in_any_client(self, name: str) -> str:
        """A measure or a filter selects the operations of that name of all clients."""
        names = {self._name(each.key, name) for each in self._clients if each.operation(name)}
        return names.pop() if len(names) == 1 else name

    def _name(self, client: str, name: str) -> str:
        current = self.current.get((client, name))
        return name if current is None else current.name


def _is_operation(value: m.Expression) -> bool:
    """Return whether a value is the `operation` of an item of a workload's `requests`."""
    return (
        isinstance(value, m.Member) and value.field == "operation" and value.value.kind != "member"
    )


def _form(operation: m.Operation, side: Revision, *, with_meaning: bool) -> Form:
    """A name such as `write` tells loads and checkers what an operation does."""
    meaning = meaning_of(operation)
    verb = meaning.verb if meaning.verb in VERBS else ""
    request = Canonicalizer(side).plain(operation, {}, "name", "means")
    is_copy = operation.name.endswith(AS_SETUP)
    return request, is_copy, (verb, meaning.roles) if with_meaning else None


def _plans_of(client: m.Client, side: Revision) -> tuple[m.Plan, ...]:
    return tuple(plan for plan in side.snapshot.plans.values() if plan.find(client.key))


def _uses_verbs(client: m.Client, side: Revision) -> bool:
    """Return whether a check may send or judge the operations of a client by their verbs."""
    return any(
        isinstance(part, m.ExpectHistory | m.Explore | m.ExploreTogether | m.CrossServiceCheck)
        or (isinstance(part, m.Measure) and part.name in _OF_VERBS)
        or (isinstance(part, m.Apply) and part.function == "majority_serves")
        for part in m.walk(_plans_of(client, side))
    )


def _sent_operations(client: m.Client, side: Revision) -> set[str]:
    """Return the operations that a load may send by themselves, and not only in a flow."""
    runs = (each for each in m.walk(_plans_of(client, side)) if isinstance(each, m.Run))
    loads = (side.declarations.get(load.key) for run in runs for load in run.workloads)
    names = {each.name for each in client.operations}
    return {*(dict(each.mix) or names) for each in loads if isinstance(each, m.Workload)}


def _shows_names_to_python(client: m.Client, side: Revision) -> bool:
    """A check or a model of the user may select the operations of a history by their names."""
    return any(
        (isinstance(part, m.Reference) and part.means == "history")
        or (isinstance(part, m.ExpectHistory) and ":" in (part.model or ""))
        for part in m.walk(_plans_of(client, side))
    )
