"""The deadline of `eventually` and `wait until` on either side, and its canonical place."""

import pytest

from planc.source.load import from_text
from planc.syntax import parse
from planc.tools.format import format_source


def plan(line: str) -> str:
    return f'plan "x"\n\nscenario "s" {{\n  {line}\n  heal\n}}\n'


@pytest.mark.parametrize(
    ("written", "canonical"),
    [
        ("eventually n1.running within 5s", "eventually within 5s n1.running"),
        ("eventually a within 2 * b # c", "eventually within 2 * b a # c"),
        ("eventually (a or b) within lib.patience", "eventually within lib.patience (a or b)"),
        ("eventually a within (b) + (c)", "eventually within (b) + (c) a"),
        ("eventually a\n      and b within 5s", "eventually within 5s a\n      and b"),
        ("invariant eventually a within 5s", "invariant eventually within 5s a"),
        ("wait until within 5s n1.running", "wait until n1.running within 5s"),
        ("wait until within (a + 1s) (b or c)", "wait until (b or c) within (a + 1s)"),
        ('wait until within a.b call kv.get("a") fails', 'wait until call kv.get("a") fails within a.b'),  # noqa: E501
        ("wait until within > 1 within 5s", "wait until within > 1 within 5s"),
        ("wait until within within 5s", "wait until within within 5s"),
        ("wait until within and a within 5s", "wait until within and a within 5s"),
    ],
)  # fmt: skip
def test_the_formatter_moves_the_deadline(written: str, canonical: str) -> None:
    before, after = (format_source(plan(each)) for each in (written, canonical))
    assert before == after
    assert after.split() == plan(canonical).split()
    assert parse(from_text(plan(written)))[0] == parse(from_text(after))[0]


def test_a_comment_inside_the_statement_stays_in_place() -> None:
    text = format_source(plan("wait until within (1s # why\n + 2s) a"))
    assert parse(from_text(text))[1] == []
    assert "(1s" in text.partition("# why")[0]
