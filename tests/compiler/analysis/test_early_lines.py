"""The error for a line that starts with its block, below a timed line."""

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
CALL = 'call kv.write("a", 1)'


def plan_with(block):
    lines = "".join(f"    {line}\n" for line in block.splitlines())
    return f"{HEAD}{lines}  }}\n}}\n"


@pytest.mark.parametrize(
    ("block", "is_refused"),
    [
        (f"{CRASH}\n{CHECK}", True),
        (f"{CRASH}\nexpect ready(store)", True),
        (f"{CRASH}\nstays for 500ms ready(store)", True),
        (f"{CRASH}\nis_ready()", True),
        (f"slow links of n1 by 1ms\n{CRASH}\n{CHECK}", True),
        (f"for node in nodes(store) {{\nat 1s crash node\n{CHECK}\n}}", True),
        (f"{CRASH}\n{CALL}", True),
        (f"at 1s {CALL}\nrestart n1", True),
        (f'{CRASH}\nmark "after"', True),
        (f"{CRASH}\nstays for 3s ready(n2)", True),
        (f"{CRASH}\nsurvives()", True),
        (f"{CRASH}\nlet term = n2.status.term\nat 3s expect term > 1", True),
        (f"{CRASH}\nfor node in [n2] {{\n{CALL}\nat 3s pause node\n}}", True),
        (f"crash n1\nat 1s heal\n{CHECK}", True),
        (f"{CHECK}\n{CHECK}", True),
        (f"{CHECK}\nat 0s {CHECK}", False),
        (f'crash n1 before it writes "log"\n{CHECK}', False),
        (f'{CRASH}\ncrash n2 before it writes "log"', False),
        (f"at 0s crash n1\n{CHECK}", False),
        (f"{CRASH}\nlet term = n2.status.term\nalways n2.status.term >= term", False),
        (f"{CRASH}\nfor node in [n2, n3] {{ always node.running }}", False),
        (f"when n1.running {{ {CRASH} }} else {{ {CHECK} }}", False),
        (f"{CHECK}\n{CRASH}", False),
        (f"{CRASH}\nat 0s {CHECK}", False),
        (f"{CRASH}\nstays for 9s ready(n2)", False),
        (f"{CRASH}\nalways ready(n2)", False),
        (f"{CRASH}\nrepeat every 1s {{ expect ready(n2) }}", False),
        (f"{CRASH}\nrepeat 3 times {{\nwait 2s\nexpect ready(n2)\n}}", False),
    ],
)
def test_the_error(codes, block, is_refused):
    assert [code for code, _ in codes(plan_with(block))] == ["PLC0589"] * is_refused


@pytest.mark.parametrize(
    ("block", "fixed"),
    [
        (
            f"{CRASH}  # down\n{CHECK}  # up\nat 8s heal",
            f"at 1s {{\n  crash n1 for 1s  # down\n  {CHECK}  # up\n}}\nat 8s heal",
        ),
        (f"at 1s crash n1\n{CALL}\n{CHECK}", f"at 1s {{\n  crash n1\n  {CALL}\n  {CHECK}\n}}"),
        (f"{CHECK}\n{CHECK}  # up", f"at 0s {{\n  {CHECK}\n  {CHECK}  # up\n}}"),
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
def test_the_fix_runs_the_lines_in_their_order(found, block, fixed):
    assert after_fix(found, plan_with(block)) == plan_with(fixed)


def test_the_fix_moves_a_call_after_the_end_of_its_fault(found):
    moved = plan_with(CRASH).removesuffix("}\n") + f"  {CALL}\n  {CHECK}\n}}\n"

    assert after_fix(found, plan_with(f"{CRASH}\n{CALL}\n{CHECK}")) == moved


def after_fix(found, text):
    [error] = [each for each in found(text) if each.fix]
    for edit in sorted(error.fix, key=lambda each: -each.span.start):
        text = text[: edit.span.start] + edit.replacement + text[edit.span.end :]
    assert not [each for each in found(text) if each.code == "PLC0589"]
    return text
