"""The warning for a check that starts with its block, below a later fault."""

import pytest

HEAD = """plan "P"
use "store.plan"
steps is_ready() { eventually within 2s ready(store) }
steps survives() {
  crash n2 for 1s
  eventually within 2s ready(store)
}
scenario "s" {
  over 9s {
"""
CRASH, CHECK = "at 1s crash n1 for 1s", "eventually within 4s ready(store)"


def plan_with(block):
    lines = "".join(f"    {line}\n" for line in block.splitlines())
    return f"{HEAD}{lines}  }}\n}}\n"


@pytest.mark.parametrize(
    ("block", "warns"),
    [
        (f"{CRASH}\n{CHECK}", True),
        (f"{CRASH}\nexpect ready(store)", True),
        (f"{CRASH}\nstays for 500ms ready(store)", True),
        (f"{CRASH}\nis_ready()", True),
        (f"slow links of n1 by 1ms\n{CRASH}\n{CHECK}", True),
        (f"for node in nodes(store) {{\nat 1s crash node\n{CHECK}\n}}", True),
        (f'crash n1 before it writes "log"\n{CHECK}', True),
        (f"{CHECK}\n{CRASH}", False),
        (f"{CRASH}\nat 0s {CHECK}", False),
        (f"{CRASH}\nstays for 3s ready(n2)", False),
        (f"{CRASH}\nalways ready(n2)", False),
        (f"{CRASH}\nrepeat every 1s {{ expect ready(n2) }}", False),
        (f"{CRASH}\nrepeat 3 times {{\nexpect ready(n2)\nwait 1s\n}}", False),
        (f"{CRASH}\nsurvives()", False),
        (f"crash n1\nat 1s heal\n{CHECK}", False),
    ],
)
def test_the_warning(codes, block, warns):
    assert [code for code, _ in codes(plan_with(block))] == ["PLC0589"] * warns


@pytest.mark.parametrize(
    ("block", "fixed"),
    [
        (
            f"{CRASH}  # down\nat 8s heal\n{CHECK}  # up",
            f"at 1s {{\n  crash n1 for 1s  # down\n  {CHECK}  # up\n}}\nat 8s heal",
        ),
        (f"at 1s {{ crash n1 }}\n{CHECK}", f"at 1s {{\n  crash n1\n  {CHECK}\n}}"),
        (
            f"at 1s {{\n  crash n1  # down\n}}\n{CHECK}",
            f"at 1s {{\n  crash n1  # down\n  {CHECK}\n}}",
        ),
        (
            f"{CRASH}\nwhen true {{\n  {CHECK}\n}}",
            f"at 1s {{\n  crash n1 for 1s\n  when true {{\n    {CHECK}\n  }}\n}}",
        ),
    ],
)
def test_the_fix_moves_the_check_below_its_fault(found, block, fixed):
    assert after_fix(found, plan_with(block)) == plan_with(fixed)


def test_the_fix_moves_the_check_after_the_block_if_the_fault_has_no_time(found):
    fault = 'crash n1 before it writes "log"'
    moved = plan_with(fault).removesuffix("}\n") + f"  {CHECK}\n}}\n"

    assert after_fix(found, plan_with(f"{fault}\n{CHECK}")) == moved


def after_fix(found, text):
    [warning] = [each for each in found(text) if each.code == "PLC0589"]
    for edit in sorted(warning.fix, key=lambda each: -each.span.start):
        text = text[: edit.span.start] + edit.replacement + text[edit.span.end :]
    assert not [each for each in found(text) if each.code == "PLC0589"]
    return text
