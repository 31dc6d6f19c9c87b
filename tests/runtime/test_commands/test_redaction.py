"""No file of a report has a credential that a command or a build has printed."""

import pytest
from tests.support.running import ran

pytestmark = [pytest.mark.system, pytest.mark.only_on("Linux")]
LEAK = (
    r"""printf 'it broke: {"password": \033[1m"MADE0UP"} %0150d token=MADE0UPMADE0UP\n' 0; exit 1"""
)


@pytest.mark.parametrize(
    ("setting", "body"),
    [
        ("", "run tests"),
        ('build command "sh leak.sh"', ""),
        ("setup \"sh '{project}/leak.sh'\"", ""),
        ("ready exec \"sh '{project}/leak.sh'\" within 2s", ""),
    ],
)
def test_output_is_redacted(project, setting, body):
    (project / "leak.sh").write_text(LEAK)
    text = f"""plan "p"
service app {{
  command "sleep 600"
  {setting}
}}
cluster c {{ nodes 1 of app }}
workload tests on c {{ command "sh leak.sh" }}
scenario "s" {{
  {body}
  expect ready(n1)
}}
"""
    [summary] = ran(project, text, "local")
    assert "it broke" in summary.model_dump_json()
    assert "MADE0" not in summary.model_dump_json()
    files = [e for name in ("reports", ".planc") for e in (project / name).rglob("*")]
    assert [each for each in files if each.is_file() and b"MADE0" in each.read_bytes()] == []


def test_an_inherited_token_is_redacted(project, monkeypatch):
    monkeypatch.setenv("CI_JOB_TOKEN", "MADE0UPMADE0UP")
    text = """plan "p"
use "shop.plan"
workload tests on api { command "sh -c 'echo it sent $CI_JOB_TOKEN; exit 1'" }
scenario "s" { run tests }
"""
    [summary] = ran(project, text, "local")
    assert "it sent ***" in summary.model_dump_json()
