"""A code host finds the files that planc names, if the project is in a folder of its repository."""

from pathlib import Path

import pytest
from tests.commands.cli.conftest import Planc
from tests.runtime.report.conftest import summary

from planc_runtime.report import assemble


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    (tmp_path / ".git").mkdir()
    root = tmp_path / "services/shop"
    (root / "plans").mkdir(parents=True)
    (root / "planc.yaml").write_text("backend: sim\n")
    (root / "plans/a.plan").write_text('plan "A"\nscenario "b" {\n  wait 10\n}\n')
    monkeypatch.chdir(root)
    return root


@pytest.mark.usefixtures("project")
@pytest.mark.parametrize("verb", ["check", "lint", "fmt --check"])
def test_annotations(planc: Planc, verb: str) -> None:
    for output_format in ("github", "gitlab", "sarif"):
        printed = planc(*verb.split(), "--output-format", output_format).out
        assert printed.count("services/shop/plans/a.plan") > 0, output_format
    assert "services" not in planc(*verb.split(), "--output-format", "concise").out


def test_sources_that_a_job_has_unpacked_without_git(
    project: Path, planc: Planc, monkeypatch: pytest.MonkeyPatch
) -> None:
    (project.parents[1] / ".git").rmdir()
    monkeypatch.setenv("GITHUB_WORKSPACE", str(project.parent))
    assert "file=shop/plans/a.plan," in planc("check", "--output-format", "github").out


def test_junit(project: Path) -> None:
    summary(plan="a").write(project / "reports/a/scenarios/test_kept")
    assemble(project / "reports")
    assert 'file="services/shop/plans/a.plan"' in (project / "reports/a/junit.xml").read_text()
