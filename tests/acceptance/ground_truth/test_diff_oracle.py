"""Oracle test that compares `planc diff` with real runs.

If a defect fails the old plan and passes the new one, the change must not be omitted or reported as
stronger or neutral.

Each group is one plan with one clause in several variants. Every variant runs against the group's
defects, and every ordered pair of variants is compared. PLANC_DIFF_ORACLE=all runs every behaviour
of the service in every group.
"""

import os
from dataclasses import dataclass
from itertools import permutations
from pathlib import Path
from string import Template

import pytest

from planc.pipeline.diff_snapshots import snapshots
from planc.tools.diff import Verdict, compare

from .families.plans import REGISTER, plan
from .families.registers import CRASHES, REPLICATED
from .runner import run_plan

pytestmark = pytest.mark.process

CRASH = "run traffic for 4s { at 2s crash n1 for 200ms }"
RESTARTED = "restart n1\n wait until ready(n1) within 2s\n"


@dataclass(frozen=True)
class Group:
    body: str
    """The statements of the scenario. `$x` stands for the variant, here or in the other parts."""
    variants: tuple[str, ...]
    defects: str
    workload: str = "clients 20\n rate 25/s"
    client: str = "timeout 1s"
    module: str = "register"
    nodes: int = 1

    def text(self, variant: str, behaviour: str) -> str:
        client = REGISTER + self.client
        whole = plan(self.module, client, self.workload, self.body, nodes=self.nodes)
        return Template(whole).substitute(x=variant, behaviour=behaviour, expectations="")

    def behaviours(self) -> list[str]:
        family = CRASHES if self.module == "register" else REPLICATED
        everything = os.environ.get("PLANC_DIFF_ORACLE") == "all"
        return list(family.behaviours) if everything else self.defects.split()


GROUPS = {
    "length of the run": Group(
        "run traffic for $x { at 1s crash n1 for 1s }\n expect availability >= 80%",
        ("3s", "12s"),
        "starts_slowly",
    ),
    "end of the run": Group(
        'call api.write("a", 1)\n run traffic $x { at 1s call api.write("b", 1) }\n'
        ' expect call api.read("a") has value == 1',
        ("for 3s", 'until call api.read("b") has value == 1 within 3s'),
        "expires",
    ),
    "moment of the fault": Group(
        "run traffic for 4s { at $x crash n1 for 2s }\n expect availability >= 60%",
        ("1s", "3500ms"),
        "starts_slowly",
    ),
    "rate": Group(
        f"{RESTARTED} run traffic for 3s at $x\n expect goodput >= 18/s",
        ("20/s", "40/s"),
        "some_errors",
    ),
    "mix": Group(
        f"{RESTARTED} run traffic for 3s\n expect availability >= 70%",
        ("write 100%", "read 90%, write 10%", "read 100%, write 0%"),
        "writes_fail",
        workload="rate 25/s\n mix $x",
    ),
    "operation": Group(
        # The node is left down, since the check of recovery would find the defect in any variant.
        # So would the check that each operation works at first, if no write preceded the restart.
        'call api.write("a", 1)\n'
        f"{RESTARTED} run traffic for 3s {{ at 2900ms crash n1 for good }}\n"
        "expect availability $x >= 60%",
        ("of write", "of read", ""),
        "writes_fail",
    ),
    "window": Group(
        f"{CRASH}\n expect p25 latency $x < 100ms",
        ("after heal", "outside faults", "before faults", ""),
        "slow",
    ),
    "statistic": Group(
        f"{CRASH}\n expect $x latency < 250ms", ("max", "p90", "mean", "p25"), "slow"
    ),
    "timeout": Group(
        f"{RESTARTED} run traffic for 3s\n expect availability >= 90%",
        ("200ms", "1s"),
        "slow",
        client="timeout $x",
    ),
    "property": Group(
        f"{CRASH}\n expect $x",
        ("history is linearizable", "no acknowledged write is lost", "availability >= 50%"),
        "loses_data",
    ),
    "ending": Group(
        f'{RESTARTED} expect call api.write("a", 1) $x',
        ("has code == 429", "has code >= 400", "fails", "times out"),
        "errors hangs",
    ),
    "grace": Group(
        f'{RESTARTED} call api.write("a", 1)\n $x\n expect call api.read("a") has value == 1',
        ("", "wait 10ms", "wait 2s", "stays for 2s n1.running"),
        "stale_reads",
    ),
    "search": Group(
        f"{RESTARTED} for r in $x find largest {{\n run traffic for 3s at r\n"
        " expect max latency < 500ms\n }",
        ("[10/s, 20/s]", "[2/s, 10/s, 20/s]"),
        "slow",
        workload="clients 1",
    ),
    "nodes that are asked": Group(
        'call api.write("a", 1) on n1\n wait 2s\n $x',
        (
            'expect call api.read("a") on all of store has value == 1',
            'expect call api.read("a") on n1 has value == 1',
            'for n in nodes(store) { expect call api.read("a") on n has value == 1 }',
            'for n in [n1] { expect call api.read("a") on n has value == 1 }',
        ),
        "never_replicates",
        module="replicated",
        nodes=3,
    ),
}


def reported(folder: Path, old: str, new: str) -> set[Verdict]:
    for name, text in (("old", old), ("new", new)):
        (folder / name / "plans").mkdir(parents=True, exist_ok=True)
        (folder / name / "plans/cell.plan").write_text(text)
    comparison = compare(*snapshots(str(folder / "old"), str(folder / "new")))
    assert not comparison.broken
    return {each.verdict for each in comparison.changes}


@pytest.mark.parametrize("name", GROUPS)
@pytest.mark.sampled(7)
def test_an_edit_that_lets_a_defect_pass_is_not_stronger(name: str, tmp_path: Path) -> None:
    group = GROUPS[name]
    verdicts = {
        (variant, defect): run_plan(tmp_path / "run", group.text(variant, defect)).summary.verdict
        for variant in group.variants
        for defect in group.behaviours()
    }
    hiding = [
        (old, new, defect)
        for old, new in permutations(group.variants, 2)
        for defect in group.behaviours()
        if (verdicts[old, defect].value, verdicts[new, defect].value) == ("failed", "passed")
    ]

    assert hiding, f"no variant hides a defect, so this group tests nothing: {verdicts}"
    for old, new, defect in hiding:
        found = reported(tmp_path, group.text(old, defect), group.text(new, defect))
        assert found & {Verdict.WEAKER, Verdict.DIFFERENT}, f"`{old}` -> `{new}` hides {defect}"
