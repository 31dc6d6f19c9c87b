"""Tests that code asks the table of faults for their traits, instead of listing kinds by hand."""

import re
from pathlib import Path

from planc_vocabulary.faults import FAULTS, HEALING_FAULTS

ROOT = Path(__file__).parents[3]
KIND = f'"(?:{"|".join(FAULTS)})"'
LIST_OF_KINDS = re.compile(rf"[(\[{{]\s*{KIND}(?:,\s*{KIND})+")
MAY_LIST = (
    # The table, and what a backend supports or implements.
    "grammar/planc_vocabulary/faults.py",
    "compiler/planc/execution/remote/kubernetes/",
    "compiler/planc/vocabulary/backends/",
    "runtime/planc_runtime/api.py",
    "runtime/planc_runtime/backends/",
    "runtime/planc_runtime/faults/host_faults.py",
    "runtime/planc_runtime/kubernetes_api/",
    "runtime/planc_runtime/linux/",
    "runtime/planc_runtime/testing/conformance/",
    # The faults that a hunt generates, in their order and with their weights.
    "compiler/planc/hunt/schedules/",
    "compiler/planc/vocabulary/incidents.py",
    "runtime/planc_runtime/hunt/trial_planning.py",
    # The order of faults by severity.
    "compiler/planc/hunt/findings/finding_history.py",
    # Policies that only one module has.
    "compiler/planc/advice/forms.py",
    "compiler/planc/hunt/findings/trade_offs.py",
)


def test_no_other_module_lists_kinds_of_faults() -> None:
    """Use a set of `planc_vocabulary.faults`, or add a trait, before you extend `MAY_LIST`."""
    found = []
    for folder in ("compiler", "grammar", "runtime"):
        for path in (ROOT / folder).rglob("*.py"):
            name = path.relative_to(ROOT).as_posix()
            if name.startswith(MAY_LIST):
                continue
            for listed in LIST_OF_KINDS.findall(path.read_text("utf-8")):
                kinds = set(re.findall(r"\w+", listed))
                # Two names are often a pair, such as a fault and a milder one.
                if len(kinds) > 2 or kinds == HEALING_FAULTS:
                    found.append(f"{name}: {listed}")

    assert found == []


def test_no_two_rows_call_each_other_milder() -> None:
    pairs = {(kind, other) for kind, row in FAULTS.items() for other in row.milder.split()}

    assert {other for _, other in pairs} <= FAULTS.keys()
    assert not pairs & {(other, kind) for kind, other in pairs}
