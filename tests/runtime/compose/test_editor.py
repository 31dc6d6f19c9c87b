"""Tests of the language server's knowledge of Compose files."""

from pathlib import Path

import pytest
from tests.support.compose_oracle import write_files

from planc.tools.lsp.diagnostics_process import ProjectChecker
from planc.tools.lsp.navigation import definition
from planc.tools.lsp.project_index import Project
from planc.tools.lsp.rename_symbol import RenameError, prepare

PLAN = 'plan "a"\nuse "stack.plan"\nextend my_db { mortal }\nscenario "s" { crash my_db }\n'
FILES = {
    "compose.yaml": "services:\n  api: {image: a}\n\n  my-db: {image: b}\n",
    "plans/stack.plan": 'library "s"\nuse "compose.yaml"\n',
    "plans/a.plan": PLAN,
}


@pytest.mark.parametrize("offset", [PLAN.index("my_db"), PLAN.rindex("my_db")])
def test_a_service_leads_to_its_line_and_is_not_renamed(offset: int, tmp_path: Path) -> None:
    write_files(tmp_path, FILES)
    project = Project(str(tmp_path))
    (found,) = definition(project, "plans/a.plan", offset)
    assert found.path == "compose.yaml"
    assert project.document(found.path).source.line_and_column(found.start)[0] == 4
    with pytest.raises(RenameError, match="rename it there"):
        prepare(project, "plans/a.plan", offset)


def test_a_changed_file_changes_names_and_diagnostics(tmp_path: Path) -> None:
    write_files(tmp_path, FILES)
    project, checker = Project(str(tmp_path)), ProjectChecker(str(tmp_path))

    def state() -> tuple[list[str], list[tuple[str, int]]]:
        names = [name for name, *_ in project.declared(project.document("plans/a.plan"))]
        found = checker.check({}, ["plans/a.plan"]).found.get("compose.yaml", [])
        return names, [(each.code, each.span.line) for each in found]

    assert state() == (["api", "my_db"], [])
    write_files(tmp_path, {"compose.yaml": FILES["compose.yaml"] + "  new: {image: c, dns: d}\n"})
    assert state() == (["api", "my_db", "new"], [("PLC0909", 5)])
