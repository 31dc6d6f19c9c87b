"""Data types that state which deliberate defect (negative control) an expectation must detect."""

from dataclasses import dataclass

from planc_runtime.history.windows import Intervals, Timeline, Window, WindowKind
from planc_runtime.mutate.defects.base import Effect
from planc_vocabulary.controls.argument_parser import ControlSettings


@dataclass(frozen=True, slots=True)
class CheckedPart:
    """The part of a run that an expectation checks. An empty field selects everything."""

    workloads: frozenset[str] = frozenset()
    operation: str = ""
    window: Window | None = None
    lines: frozenset[int] = frozenset()
    """The lines of the calls whose responses it examines."""

    def reached_by(self, effects: list[Effect], timeline: Timeline) -> bool:
        """Return whether a control has changed anything in this part."""
        matching = [effect for effect in effects if self._matches(effect)]
        if self.window is None or self.window.kind is WindowKind.ALL:
            return bool(matching)
        try:
            spans = timeline.intervals(self.window)
        except KeyError:
            return False
        return any(_is_inside(effect, spans, self.window.kind) for effect in matching)

    def _matches(self, effect: Effect) -> bool:
        origin = effect.origin
        return origin is None or (
            (not self.workloads or origin.workload in self.workloads)
            and (not self.lines or origin.line in self.lines)
            and self.operation in ("", effect.operation)
        )


def _is_inside(effect: Effect, spans: Intervals, kind: WindowKind) -> bool:
    """Apply the rules by which `history.windows` assigns an operation to a window."""
    if effect.origin is None or kind is WindowKind.DURING_FAULTS:
        return spans.touches(effect.start, effect.end)
    by_start = kind in (WindowKind.AFTER_HEAL, WindowKind.BETWEEN)
    return spans.contains(effect.start) and (by_start or spans.contains(effect.end))


@dataclass(frozen=True, slots=True)
class Requirement:
    settings: ControlSettings
    subject: CheckedPart = CheckedPart()
    shared: bool = False
    """True if it is enough that any check of the scenario detects the control."""
    obstacle: str = ""
    """The reason why the control cannot be applied to this scenario."""
    relevant: bool = True
    """True if this run made the requests that the control acts on. It is valid for healthy runs."""
    only_conditional: bool = False
    """True if the control is tried only under one of the expectation's conditions."""
    provoked: bool = True
    """False if the scenario calls for the control's condition, but its load never produced it."""

    @property
    def control(self) -> str:
        return self.settings.label


@dataclass(frozen=True, slots=True)
class Requirements:
    """The requirements of one expectation."""

    items: tuple[Requirement, ...] = ()
    exempt: str = "no built-in control changes what it checks"
    """The reason why no control applies, if none of the items is relevant."""
    conditions: tuple[str, ...] = ()
    """The conditions under which it must still detect one of the items."""
