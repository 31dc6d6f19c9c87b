"""The state of each line of a plan in the report."""

from tests.runtime.report.conftest import summary

from planc_runtime.report.annotated_source import NOT_REACHED, NOT_TESTED, states
from planc_runtime.results.summary import ExpectationSummary, StatementSummary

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


def test_a_block_of_races_has_its_worst_result_and_an_untested_call_has_no_tick() -> None:
    source = [
        "explore together {",
        "call s.a()",
        "let b = call s.b()",
        "call s.c()",
        "}",
        "call s.b()",
    ]
    statements = [
        StatementSummary(line=f"a.plan:{number}", text=text)
        for number, text in enumerate(source, start=1)
        if text != "}"
    ]
    writes = {"writes": {"s.a": "tested", "s.b": "it has no time", "s.c": "tested"}}
    results = [
        ExpectationSummary(line="a.plan:2", text=source[1], result="failed"),
        ExpectationSummary(line="a.plan:1", text=source[0], result="passed", data=writes),
    ]

    found = states(summary(statements=statements, expectations=results), [], source)

    assert list(found.values()) == ["failed", "failed", NOT_TESTED, "passed", "passed"]
