"""Conditions to which an injected defect can be restricted, as real bugs are.

A scenario that detects `dropped-writes` may still miss a lost update, which needs two requests at
once. `dropped-writes:when=overlap` tests that.
"""

from dataclasses import dataclass, replace

from planc_vocabulary.controls.catalog import CONTROLS, Control

OVERLAP, RESTART, RETRY, SOMETIMES = "overlap", "restart", "retry", "sometimes"


@dataclass(frozen=True, slots=True)
class Condition:
    name: str
    only: str
    """The words that restrict the description of a defect."""
    absent: str
    """The reason to report if it never held."""
    advice: str
    controls: tuple[str, ...]
    """The controls that it can restrict. An expectation gets the first one that must break it."""


CONDITIONS: dict[str, Condition] = {
    condition.name: condition
    for condition in (
        Condition(
            OVERLAP,
            "only while conflicting operations on one key overlap",
            "no conflicting operations on one key overlapped",
            "make operations overlap: use more `clients`, fewer `keys` and a higher `rate`",
            (
                "wrong-values", "dropped-writes", "double-grants", "repeated-ids",
                "false-failures", "torn-reads", "split-transactions", "stale-reads",
            ),
        ),
        # The node is known only from the response, so these controls send the request first.
        Condition(
            RESTART,
            "only on a restarted or upgraded node",
            "no restarted or upgraded node was asked",
            "let the load continue after the restart, with at least one client for each node",
            (
                "wrong-values", "stale-reads", "missed-deliveries", "duplicated-deliveries",
                "double-grants", "repeated-ids", "false-failures", "torn-reads",
                "duplicated-requests", "error-responses",
            ),
        ),
        Condition(
            RETRY,
            "only on a retry",
            "no client repeated an operation after an error, and no subscriber reconnected",
            "let the load continue after the errors",
            (
                "wrong-values", "duplicated-deliveries", "stale-reads", "double-grants",
                "repeated-ids", "dropped-writes", "false-failures", "torn-reads",
            ),
        ),
        Condition(
            SOMETIMES,
            "only in one response out of five",
            "it had fewer than five occasions",
            "send more requests",
            (
                "wrong-values", "stale-reads", "dropped-writes", "double-grants", "repeated-ids",
                "false-failures", "torn-reads", "diverged-reads",
            ),
        ),
    )
}  # fmt: skip


def conditions_of(control: str) -> list[str]:
    return [name for name, each in CONDITIONS.items() if control in each.controls]


def label_of(control: str, condition: str) -> str:
    """Return the name of a control in results, which is also an argument of `--control`."""
    return f"{control}:when={condition}" if condition else control


def control_labelled(label: str) -> Control:
    name, _, when = label.partition(":when=")
    control = CONTROLS[name]
    if not when:
        return control
    condition = CONDITIONS[when]
    defect, advice = f"{control.defect}, {condition.only}", f"{condition.advice}; {control.advice}"
    return replace(control, name=label, defect=defect, advice=advice)
