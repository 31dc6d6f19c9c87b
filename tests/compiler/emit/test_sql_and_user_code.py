"""Tests for the SQL parameters and the `user_code` list of generated modules."""

from pathlib import Path

import pytest

from planc.emit.module_renderer import emit
from planc.pipeline import models

PLAN = """plan "x"
client db over sql "sqlite3" {
  connect database "x"
  read(k) query "select {"v"} from t where k = {k} and n < {k + 1}" returns rows
}
scenario "a" {
  python "steps:second"()
  python "steps:first"()
}
"""


def generate(folder: Path, plan: str = PLAN) -> str:
    (folder / "x.plan").write_text(plan)
    resolved, _ = models([folder / "x.plan"], root=folder)
    return " ".join(emit(resolved["x.plan"]).text.split())


def test_every_bound_value_of_a_query_is_a_parameter(tmp_path: Path) -> None:
    assert (
        'planc.sql( "select ", "v", " from t where k = ", planc.param("k"), " and n < ", '
        'planc.param(planc.var("k") + 1), )'
    ) in generate(tmp_path)


def test_user_code_is_sorted(tmp_path: Path) -> None:
    assert 'user_code=["steps:first", "steps:second"]' in generate(tmp_path)


@pytest.mark.parametrize(
    ("step", "is_listed"),
    [("crash n1", False), ('call registers.read("k")', True), ('python "steps:first"()', True)],
)
def test_the_set_up_of_postgres_alone_needs_no_worker(
    tmp_path: Path, step: str, is_listed: bool
) -> None:
    plan = f'plan "x"\nuse "planc/postgres"\nscenario "a" {{\n{step}\nexpect n1.running\n}}\n'
    assert ("user_code=" in generate(tmp_path, plan)) == is_listed
