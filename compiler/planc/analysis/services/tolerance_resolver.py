"""Semantic analysis of `tolerates`, which declares the faults that `planc hunt` may inject."""

from planc import model as m
from planc.analysis.names.scope import Scope
from planc.analysis.settings_reader import SettingsBlock
from planc.syntax import nodes as n
from planc_vocabulary.hunt_faults import DELAY_KINDS, DELAYS
from planc_vocabulary.spellings import KINDS_BY_NAME, kind_named


def tolerance(body: SettingsBlock, scope: Scope) -> m.Tolerance | None:
    line = body.only(n.Tolerates)
    if line is None:
        return None
    body.unique(line.faults, "`tolerates` lists")
    kinds: set[str] = set()
    for name in line.faults:
        if name.id == DELAYS:
            kinds |= DELAY_KINDS
        elif kind := kind_named(name.id):
            kinds.add(kind)
        else:
            message = f"a hunt cannot inject the fault `{name.id}`"
            known = (DELAYS, *KINDS_BY_NAME)
            body.problems.unknown("unknown-choice", name.span, message, name.id, known)
    down = None
    if line.down is not None:
        what = "the number of nodes that may be down"
        count = body.resolver.number(line.down, scope, "number", what, least=0) or 0
        down = int(count)
        if down != count:
            body.problems.report("not-whole", line.down.span, f"{what} must be a whole number")
    return m.Tolerance(span=line.span, kinds=tuple(sorted(kinds)), down=down)
