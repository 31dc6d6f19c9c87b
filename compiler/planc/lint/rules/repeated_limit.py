"""Lint rule that flags a threshold that is repeated in several scenarios and should be a named
constant.

A limit that several scenarios share is a single decision, such as a latency target. If it is
written out each time, a later change can miss a copy. A `let` defines it once without changing the
plan's meaning.
"""

from collections.abc import Iterator
from typing import Any

from planc import model as m
from planc.diagnostics import Edit, Related
from planc.lint.name_usage import used_names
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import File, Subject
from planc.lint.static_values import shape
from planc.syntax import nodes as n

MIN_SCENARIOS = 4
"""The number of scenarios with the same limit at which the rule reports it."""


@rule(
    "repeated-limit",
    "The same limit written out in four or more scenarios",
    fixable=True,
    bad="""
    scenario "one" {
      run registers for 10s
      expect p99 latency < 250ms
    }

    scenario "two" {
      run registers for 11s
      expect p99 latency < 250ms
    }

    scenario "three" {
      run registers for 12s
      expect p99 latency < 250ms
    }

    scenario "four" {
      run registers for 13s
      expect p99 latency < 250ms
    }
    """,
    good="""
    let p99_latency_limit = 250ms

    scenario "one" {
      run registers for 10s
      expect p99 latency < p99_latency_limit
    }

    scenario "two" {
      run registers for 11s
      expect p99 latency < p99_latency_limit
    }

    scenario "three" {
      run registers for 12s
      expect p99 latency < p99_latency_limit
    }

    scenario "four" {
      run registers for 13s
      expect p99 latency < p99_latency_limit
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    groups: dict[Any, list[tuple[str, m.Measure, m.Constant]]] = {}
    for timeline in plan.timelines:
        for _, expectation, _ in timeline.expectations(m.ExpectMeasure):
            value = expectation.value
            if not isinstance(value, m.Constant) or not value.written or not plan.own(value):
                continue
            if value.value in (0, 1) or value.type == "number":
                continue
            measure = expectation.measure
            if measure.metric is not None:
                continue
            of = measure.of or shape(measure.operation)
            key = (measure.name, measure.stat, of, expectation.form, shape(value))
            groups.setdefault(key, []).append((timeline.scenario.name, measure, value))
    for occurrences in groups.values():
        if len({name for name, _, _ in occurrences}) >= MIN_SCENARIOS:
            yield _finding(plan.file, occurrences)


def _finding(file: File, occurrences: list[tuple[str, m.Measure, m.Constant]]) -> Finding:
    _, measure, value = occurrences[0]
    name = _new_name(file, measure)
    others = tuple(Related(each.span, "the same limit") for _, _, each in occurrences[1:4])
    return Finding(
        value.span,
        f"`{file.text(value.span)}` is the limit of `{measure.stat or ''}"
        f"{' ' if measure.stat else ''}{measure.name}` in {len(occurrences)} places",
        help=f"give it a name: let {name} = {file.text(value.span)}",
        related=others,
        fix=(_let(file, name, file.text(value.span)),
             *(Edit(each.span, name) for _, _, each in occurrences)),
    )  # fmt: skip


def _new_name(file: File, measure: m.Measure) -> str:
    words = [measure.stat or "", measure.name, "limit"]
    base = "_".join(word for word in words if word).replace(" ", "_").replace(".", "_")
    taken = used_names(file.tree.declarations) | {
        each.name.id for each in file.tree.declarations if isinstance(each, n.Let)
    }
    name, count = base, 1
    while name in taken:
        count += 1
        name = f"{base}{count}"
    return name


def _let(file: File, name: str, text: str) -> Edit:
    """Insert the `let` after the leading `use`, `let` and `allow` lines of the file."""
    head: list[n.Node] = [file.tree.header] if file.tree.header else []
    for node in file.tree.declarations:
        if not isinstance(node, n.Use | n.Let | n.Allow):
            break
        head.append(node)
    last = head[-1].span.end if head else 0
    newline = file.source.text.find("\n", last)
    place = file.source.span(newline, newline)
    gap = "\n" if head and isinstance(head[-1], n.Let) else "\n\n"
    return Edit(place, f"{gap}let {name} = {text}")
