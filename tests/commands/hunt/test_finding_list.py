"""The list of a hunt's findings, their ids, and their cases in JUnit."""

import re
from dataclasses import replace
from pathlib import Path

import pytest
from tests.commands.hunt.test_advisories import LOST
from tests.commands.hunt.test_opening import folder, hunt, place
from tests.commands.hunt.test_outcomes import PASSED
from tests.runtime.report.test_junit import parse

from planc.hunt.junit import junit_report
from planc.hunt.stats import HuntStats
from planc.hunt.summary import markdown_report
from planc.hunt.trials.trial_result import TrialResult
from planc_runtime.results.damage import Damage

__all__ = ["folder"]

LOSS = replace(LOST, damage=Damage.LOST_DATA)
COPY = replace(LOST, symptom="duplicated", damage=Damage.DOUBLED_DATA)


def hunt_with(violations):
    def rule(trial):
        found = violations.get(place(trial))
        return TrialResult("failed", (found,)) if found else PASSED

    stats, _, summary = hunt(rule, 3)
    return stats, summary


def listed(summary):
    return re.findall(r"(?m)^  \d\. (\w+)  ([a-z ]+): ", summary)


def cases(stats):
    found = parse(junit_report(stats)).iter("testcase")
    return {e.get("name"): [mark.tag for mark in e if mark.tag != "system-out"] for e in found}


@pytest.mark.parametrize("order", [(LOSS, COPY), (COPY, LOSS)])
def test_every_output_begins_with_the_same_ranked_list(order):
    stats, summary = hunt_with(dict(zip(("db restarts", "db stalls"), order, strict=True)))

    ids, damages = zip(*listed(summary), strict=True)
    assert summary.startswith("2 findings, the most harmful first:\n")
    assert damages == ("lost data", "doubled data")
    report = markdown_report(stats, stats.coverage, [], "planc hunt")
    assert tuple(re.findall(r"(?m)^- \w+ data: .* `(\w+)`$", report)) == ids
    names = ["the hunt finds nothing", *(f"finding {each}" for each in ids)]
    assert cases(stats) == {name: ["failure"] for name in names}


def test_an_id_depends_neither_on_the_fault_nor_on_the_other_findings_nor_on_being_saved():
    _, first = hunt_with({"db restarts": COPY, "db stalls": LOSS})
    _, again = hunt_with({"db restarts": COPY, "db stalls": LOSS})
    for each in Path("plans").rglob("*.plan"):
        each.unlink()
    _, alone = hunt_with({"db restarts": LOSS})

    assert "(found before)" in again
    assert listed(first) == listed(again)
    assert listed(alone) == listed(first)[:1] != []


def test_an_advisory_fails_its_case_only_in_a_strict_hunt():
    stats, summary = hunt_with({"db forgets its connections": LOSS})

    assert listed(summary) == []
    assert list(cases(stats).values()) == [[], ["skipped"]]
    assert list(cases(replace(stats, is_strict=True)).values()) == [["failure"], ["failure"]]


def test_a_hunt_without_a_verdict_does_not_pass_in_junit():
    [failure] = parse(junit_report(HuntStats())).iter("failure")

    assert failure.get("type") == "inconclusive"
