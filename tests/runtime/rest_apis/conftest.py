"""A project whose only service is `notes`."""

import shutil
from pathlib import Path

import pytest


def plan(
    operations: str, mix: str, *checks: str, ready: str = "", crash: str = "1600ms", **env: object
) -> str:
    """Return a plan with a scenario for each check. `; ` is a line break."""
    settings = "".join(f'; env {name} = "{value}"' for name, value in env.items())
    scenarios = "".join(
        f'scenario "{number}" {{; run load for 4s {{; at {crash} crash n1 for 300ms; }}'
        f"; {check}; }}\n"
        for number, check in enumerate(checks)
    )
    return (
        'plan "Notes"\n'
        f'service notes {{; python "notes:main"; ports http 8000; {ready}{settings}; }}\n'
        "cluster app { nodes 1 of notes }\n"
        f"client api over http on port http {{; {operations}; }}\n"
        f"workload load on app {{; client api; clients 2; rate 20/s; mix {mix}; }}\n{scenarios}"
    ).replace("; ", "\n  ")


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "plans").mkdir()
    (tmp_path / "planc.yaml").write_text("plans: plans\n")
    shutil.copy(Path(__file__).with_name("notes.py"), tmp_path / "plans")
    return tmp_path
