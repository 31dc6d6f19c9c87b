"""`planc diff` compares the `stress` setting that is in effect for each scenario."""

import re
from pathlib import Path

import pytest
from tests.tools.diff.test_weaker_edits import PLAN, verdicts

from planc.tools.diff import Verdict


def plan(header: str, own: str) -> str:
    header, own = (each and f"stress {each}" for each in (header, own))
    text = re.sub(r'(?m)^(plan ".*")$', rf"\1 {{ {header} }}", PLAN)
    return re.sub(r"(?m)^(scenario .*\{)$", rf"\1\n  {own}", text)


@pytest.mark.parametrize(
    ("old", "new", "found"),
    [
        (("", ""), ("off", ""), {Verdict.WEAKER}),
        (("on", ""), ("on", "off"), {Verdict.WEAKER}),
        (("", "on"), ("", ""), {Verdict.WEAKER}),
        (("", "off"), ("", ""), {Verdict.STRONGER}),
        (("", ""), ("on", ""), {Verdict.STRONGER}),
        (("", "off"), ("off", ""), set()),
    ],
)
def test_an_edit_of_the_setting(
    old: tuple[str, str], new: tuple[str, str], found: set[Verdict], tmp_path: Path
) -> None:
    assert verdicts(tmp_path, plan(*old), plan(*new)) == found


@pytest.mark.parametrize(
    ("old", "new", "found"),
    [
        (("", ""), ("", "expect n1.running"), Verdict.DIFFERENT),
        (("", ""), ("expect store.n1.running", ""), Verdict.DIFFERENT),
        (("", "stress off\nexpect n1.running"), ("", "expect n1.running"), Verdict.DIFFERENT),
        (("", "stress off"), ("", "stress off\nexpect n1.running"), Verdict.STRONGER),
        (("", ""), ("", "expect error rate < 1%"), Verdict.STRONGER),
        (("", "expect n1.running"), ("", "expect n1.running\nexpect n2.running"), Verdict.STRONGER),
    ],
)
def test_an_edit_is_stopped_if_it_ends_the_declared_run(
    old: tuple[str, str], new: tuple[str, str], found: Verdict, tmp_path: Path
) -> None:
    declarations = PLAN.partition("scenario ")[0].replace("%", "%%")
    text = re.sub(r"  (role|status) .*\n", "", declarations) + "steps last() {\nwait 1s\n%s\n}\n"
    text += 'scenario "loaded" {\nrun load for 5s\nlast()\n%s\n}\n'

    labels = verdicts(tmp_path, text % old, text % new)

    assert found in labels
    assert labels <= {found, Verdict.STRONGER}


def test_an_added_search_is_not_stronger_because_it_ends_the_stress_run(tmp_path: Path) -> None:
    base = (
        PLAN + '\nscenario "searched" {\n  run LOAD for 5s\n  expect history is linearizable\n%s}\n'
    )
    search = (
        "for r in [5/s, 9/s] find largest {\nrun LOAD for 1s at r\nexpect max latency < 1s\n}\n"
    )
    load = re.findall(r"workload (\w+)", PLAN)[0]
    old, new = ((base.replace("%s", each)).replace("LOAD", load) for each in ("", search))

    assert verdicts(tmp_path, old, new) == {Verdict.DIFFERENT}
