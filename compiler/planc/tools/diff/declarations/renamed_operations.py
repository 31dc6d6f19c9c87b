"""Recognition of the operations of a client that have only got another name.

The previous revision is rewritten with the current names, so that no comparison knows of renaming.
"""

from dataclasses import replace
from typing import Any

from planc import model as m
from planc.analysis.names.operation_meaning import meaning_of
from planc.tools.diff.declarations.entity_matching import Matches
from planc.tools.diff.normalization.canonical_form import Canonicalizer, Form
from planc.tools.diff.revisions.revision_snapshot import Revision, Snapshot
from planc_vocabulary.operation_verbs import VERBS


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
        by_form = {_form(operation, new): operation for operation in added}
        for operation in before.operations:
            # Without a request, the name selects a method of the user's client.
            is_candidate = operation.action is not None and not after.operation(operation.name)
            if is_candidate and (same := by_form.pop(_form(operation, self._old), None)):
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
            case m.Transition():
                return {"event": self._name(client, part.event)}
            case m.SqlTransaction():
                return {"operations": tuple(self._name(client, each) for each in part.operations)}
            case m.Workload():
                return {"mix": tuple((self._name(client, name), share) for name, share in part.mix)}
            case m.Measure(of=str() as name):
                # It counts the operations of that name of all clients.
                names = {self._name(e.key, name) for e in self._clients if e.operation(name)}
                return {"of": names.pop() if len(names) == 1 else name}
        return {}

    def _name(self, client: str, name: str) -> str:
        current = self.current.get((client, name))
        return name if current is None else current.name


def _form(operation: m.Operation, side: Revision) -> Form:
    """A name such as `write` tells the checkers what an operation does, so that part stays."""
    meaning = meaning_of(operation)
    verb = meaning.verb if meaning.verb in VERBS else ""
    return Canonicalizer(side).plain(operation, {}, "name", "means"), verb, meaning.roles


def _shows_names_to_python(client: m.Client, side: Revision) -> bool:
    """A check or a model of the user may select the operations of a history by their names."""
    plans = tuple(plan for plan in side.snapshot.plans.values() if plan.find(client.key))
    return any(
        (isinstance(part, m.Reference) and part.means == "history")
        or (isinstance(part, m.ExpectHistory) and ":" in (part.model or ""))
        for part in m.walk(plans)
    )
