"""A module has loops for the loops of a block, and quotes all lines of a statement."""

from pathlib import Path

import pytest

from planc import pipeline
from planc_runtime.plan.expressions.expr import let, value_of
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.sourcemap import locate
from planc_runtime.plan.statements.actions import do_mark
from planc_runtime.plan.statements.loop_syntax import do_for, rounds_of
from planc_runtime.plan.values.scope import Scope

PLAN = """plan "Loops"
service member { command "server" }
cluster store { nodes 2 of member }
scenario "marks" {
  over 5s {
    at 1s for n in store { crash n for 1s }
    for action, pause in [
      ["a", 1s],  # The first.

      ["b", 2s]
    ] {
      wait pause
      mark action
    }
  }
  expect [
    n1.running,
    n2.running
  ] == [true, true]
}
"""


@pytest.fixture
def module(tmp_path: Path) -> Path:
    (tmp_path / "plans").mkdir()
    (tmp_path / "planc.yaml").touch()
    (tmp_path / "plans/loops.plan").write_text(PLAN)
    compiled = pipeline.compile(root=tmp_path, cache=False)
    assert compiled.modules[0].text, compiled.diagnostics
    (path := tmp_path / "test_loops.py").write_text(compiled.modules[0].text)
    return path


def test_a_loop_of_a_block_is_no_lambda(module: Path) -> None:
    text = module.read_text()
    assert "lambda" not in text
    assert 'for n in planc.rounds_of("n", store)' in text
    assert text.index("for action, pause in planc.rounds_of(") < text.index("do_wait(pause)")


def test_each_line_of_a_statement_is_quoted_once(module: Path) -> None:
    lines = [each.strip() for each in module.read_text().splitlines()]
    assert [each.removeprefix("# | ") for each in lines if each.startswith("# | ")] == [
        *('["a", 1s],', '["b", 2s]', "] {"),
        *("n1.running,", "n2.running", "] == [true, true]"),
    ]
    number = next(at for at, each in enumerate(lines, 1) if each.startswith("await s.expect("))
    assert locate(SourceLocation(str(module), number), "plans/loops.plan").number == 16


def test_each_round_keeps_its_own_value() -> None:
    nested = do_for(do_for(do_mark(a + b) for b in rounds_of("b", [])) for a in rounds_of("a", []))
    inner = [nested.body(let("a", each))[0] for each in (10, 20)]
    marks = [each.body(let("b", 1))[0] for each in inner]
    assert [value_of(each.arguments[0], Scope()) for each in marks] == [11, 21]
