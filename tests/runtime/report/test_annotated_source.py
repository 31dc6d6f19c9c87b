"""The state of each line of a plan in the report."""

from tests.runtime.report.conftest import summary

from planc_runtime.report.annotated_source import NOT_REACHED, states
from planc_runtime.results.summary import StatementSummary

SOURCE = """\
run traffic for 9s {
  at 4s {
    crash n1
  }
  at 8s {
    crash n2
  }
  at 9s crash n3
}
when n1.running {
  start n2
} else {
  start n1
}
""".splitlines()


def test_a_block_is_reached_if_one_of_its_lines_is() -> None:
    statements = [
        StatementSummary(line=f"a.plan:{number}", text=text.strip())
        for number, text in enumerate(SOURCE, start=1)
        if "}" not in text
    ]

    found = states(summary(statements=statements), ["a.plan:3", "a.plan:11"], SOURCE)

    assert {int(line.partition(":")[2]): state for line, state in found.items()} == {
        **dict.fromkeys((1, 2, 3, 10, 11), "passed"),
        **dict.fromkeys((5, 8), NOT_REACHED),
    }
