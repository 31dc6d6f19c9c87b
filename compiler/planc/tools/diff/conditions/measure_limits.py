"""Queries about the limit that an expectation puts on a measure."""

from planc import model as m
from planc.analysis.expressions.constant_folding import number_of
from planc_vocabulary.measures import MEASURES


def demands_good_value(bound: m.ExpectMeasure) -> bool:
    """Return whether a limit is on the side on which a measure gets worse."""
    is_higher_better = MEASURES[bound.measure.name].better == "higher"
    if bound.form in ("baseline", "within") or is_perfect(bound):
        return bound.form != "within" or is_higher_better
    return bound.form in ((">", ">=") if is_higher_better else ("<", "<="))


def is_perfect(bound: m.ExpectMeasure) -> bool:
    """Return whether a limit allows no bad operation at all, so that nothing can dilute one."""
    row = MEASURES[bound.measure.name]
    if row.better == "higher":
        return row.type == "percent" and number_of(bound.value) == 1 and bound.form in ("==", ">=")
    return number_of(bound.value) == 0 and bound.form in ("==", "<=")
