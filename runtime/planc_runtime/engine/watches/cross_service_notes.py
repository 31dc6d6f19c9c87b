"""What the invariants across services of one scenario learn from each other."""

from collections.abc import Hashable, Iterable, Sequence
from dataclasses import dataclass, field
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.cross_service.remarks import Effect, partial_writes
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.history.verdict import FaultWindow


@dataclass(slots=True)
class CrossServiceNotes:
    recorder: Recorder
    rows: dict[Hashable, dict[Hashable, Sequence[Any]]] = field(default_factory=dict)
    """The rows that each query returned to each check, when it last had any."""
    _effects: dict[str, dict[Hashable, dict[Hashable, Effect]]] = field(default_factory=dict)

    def remark(self, topic: Hashable, text: str) -> None:
        """Replace the scenario's remark on a topic, because a later check knows more."""
        self.recorder.run_results.revise_remark(str(topic), text)

    def add_effects(
        self, name: str, place: Hashable, effects: Iterable[Effect], faults: Sequence[FaultWindow]
    ) -> None:
        """Record what a check saw of the operations with a name. It replaces its place's past."""
        known = self._effects.setdefault(name, {})
        for each in effects:
            operation = each.operation
            identity = operation.index, operation.invoked, canonical(operation.args)
            known.setdefault(identity, {})[place] = each
        self.remark(("partial writes", name), partial_writes(name, known, faults))
