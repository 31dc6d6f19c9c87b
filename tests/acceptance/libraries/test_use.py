"""Resolution of `use "planc/NAME"`, and what the tools see of a bundled library."""

import os
from pathlib import Path

import pytest

from planc import pipeline
from planc.cli.main import main
from planc.init.system_project import starters
from planc.pipeline.bundled_modules import modules
from planc.pipeline.diff_snapshots import snapshots
from planc.tools.diff import compare
from planc.tools.lsp.hover import hover
from planc.tools.lsp.navigation import definition
from planc.tools.lsp.project_index import Project
from planc.tools.lsp.rename_symbol import RenameError, prepare
from planc_host import bundled_libraries, program_lookup

PLAN = """plan "p"
use "planc/etcd"
workload load on etcd_nodes {
  client kv
  mix read 50%, write 50%
}
scenario "s" {
  run load for 1s
  expect history is linearizable
}
"""


def write(root: Path, files: dict[str, str]) -> Path:
    for name, text in {"planc.yaml": "backend: local\n", **files}.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    return root


def test_modules_hold_no_installation_path_and_are_not_orphans(tmp_path: Path) -> None:
    result = pipeline.compile(root=write(tmp_path, {"plans/a.plan": PLAN}))
    pipeline.write(result)
    assert [each.output for each in result.modules] == [
        "generated/test_a.py",
    ]
    assert not any(bundled_libraries.directory() in (each.text or "") for each in result.modules)
    write(tmp_path, {"plans/b.plan": 'plan "b"\nscenario "s" { wait 1s }\n'})
    other = pipeline.compile([tmp_path / "plans/b.plan"], root=tmp_path)
    assert [each.kind for each in pipeline.drift(other)] == ["missing"]


@pytest.mark.parametrize("path", ["planc/etcd", "plans/planc/etcd"])
def test_a_file_of_the_project_wins_also_after_caching(tmp_path: Path, path: str) -> None:
    write(tmp_path, {"plans/a.plan": 'plan "p"\nuse "planc/etcd"\nscenario "s" { wait 1s }\n'})
    assert pipeline.check(root=tmp_path).plans[0].uses == ["@planc/etcd.plan"]
    write(tmp_path, {path: 'library "ours"\n'})
    assert pipeline.check(root=tmp_path).plans[0].uses == [path]


@pytest.mark.parametrize(
    ("text", "help"),
    [
        (
            "planc/postgress",
            "did you mean `planc/postgres`? the bundled libraries are `planc/etcd`",
        ),
        ("planc/starters/redis", "`planc/redis`"),
        ("redis", "did you mean the bundled library `planc/redis`?"),
    ],
)
def test_an_unknown_library_gets_the_known_ones(tmp_path: Path, text: str, help: str) -> None:
    write(tmp_path, {"plans/a.plan": PLAN.replace("planc/etcd", text)})
    [found] = pipeline.check(root=tmp_path).diagnostics
    assert (found.code, found.span.line) == ("PLC0230", 2)
    assert help in found.help


def test_a_plans_only_cluster_stays_its_default(tmp_path: Path) -> None:
    plan = 'plan "p"\nuse "planc/etcd"\ncluster own { nodes 5 of etcd }\n'
    plan += 'scenario "s" { crash n5 }\n'
    plans, diagnostics = pipeline.models(root=write(tmp_path, {"plans/a.plan": plan}))
    assert not diagnostics.has_errors
    assert plans["plans/a.plan"].scenarios[0].clusters == ("plans/a.plan#own",)


def test_the_language_server_sees_into_a_library(tmp_path: Path) -> None:
    project = Project(str(write(tmp_path, {"plans/a.plan": PLAN})))
    at = PLAN.index("kv")
    [place] = definition(project, "plans/a.plan", at)
    text = Path(bundled_libraries.locate(tmp_path, place.path)).read_text()
    assert text[place.start :].startswith("kv over http")
    described = hover(project, "plans/a.plan", at)
    assert described
    assert "Linearizable registers" in described[0]
    with pytest.raises(RenameError, match="bundled library `planc/etcd`"):
        prepare(project, "plans/a.plan", at)


def test_diff_sees_into_a_library(tmp_path: Path) -> None:
    def changes(plan: str) -> list[str]:
        old = write(tmp_path / "old", {"plans/a.plan": PLAN})
        new = write(tmp_path / "new", {"plans/a.plan": plan})
        found = compare(*snapshots(str(old), str(new))).changes
        return [repr(each) for each in found]

    assert changes(PLAN + "# A comment.\n") == []
    assert "serializable" in "".join(changes(PLAN.replace("client kv", "client serializable_kv")))
    assert "fsync" in "".join(changes(PLAN + "extend etcd_nodes { param fsync = false }\n"))


def test_every_starter_is_short_and_clean(tmp_path: Path) -> None:
    files = {f"plans/{name}.plan": path.read_text() for name, path in starters().items()}
    assert set(bundled_libraries.names()) - set(starters()) == {"incidents", "stores"}
    assert max(len(text.splitlines()) for text in files.values()) <= 20
    assert list(pipeline.check(root=write(tmp_path, files)).diagnostics) == []


@pytest.fixture
def bare_host(monkeypatch: pytest.MonkeyPatch) -> None:
    """Hide the servers and the SQL driver."""
    find = program_lookup.find_module
    monkeypatch.setattr(program_lookup, "on_path", lambda *_: None)
    monkeypatch.setattr(program_lookup, "in_project", lambda *_: None)
    monkeypatch.setattr(
        program_lookup, "find_module", lambda *a: None if a[0] == "psycopg" else find(*a)
    )


@pytest.mark.process
@pytest.mark.usefixtures("bare_host")
def test_init_and_check_name_what_is_missing(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["init", str(tmp_path), "--system", "PostgreSQL"]) == 0
    out = capsys.readouterr().out
    assert "`postgres`, which is not installed: `apt install postgresql`\n" in out
    assert f"`psycopg`, which is not installed: `{program_lookup.install_extra('sql')}`\n" in out
    assert main(["init", str(tmp_path), "--system", "valkey"]) == 0
    assert "`micromamba install conda-forge::valkey-server`" in capsys.readouterr().out
    assert main(["init", str(tmp_path), "--system", "kafka"]) == 0
    assert "python -m planc_libraries.kafka_install`" in capsys.readouterr().out
    main(["check", str(tmp_path / "plans/postgres.plan"), "--on", "local"])
    out = capsys.readouterr().out
    assert "--> plans/postgres.plan:" in out
    assert "apt install postgresql" in out


def test_init_refuses_an_unknown_system_and_an_existing_plan(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["init", str(tmp_path), "--system", "reddis"]) == 2
    assert "did you mean `redis`? the systems are etcd," in capsys.readouterr().err
    assert os.listdir(tmp_path) == []
    write(tmp_path, {"plans/redis.plan": "ours"})
    assert main(["init", str(tmp_path), "--system", "redis"]) == 2
    assert (tmp_path / "plans/redis.plan").read_text() == "ours"


def test_a_star_in_a_path_selects_the_highest_version(tmp_path: Path) -> None:
    write(tmp_path, {"pg/9.6/bin/server": "", "pg/15/bin/server": "", "pg/16/bin/client": ""})
    found = program_lookup.in_project("server", f"{tmp_path}/pg/*/bin", [Path("/elsewhere")])
    assert found == tmp_path / "pg/15/bin/server"


def test_the_installed_modules_of_the_libraries_are_current() -> None:
    assert [path for path, text in modules().items() if path.read_text("utf-8") != text] == []


def test_the_advice_removes_an_earlier_copy_of_a_library(tmp_path, monkeypatch, capsys) -> None:
    copy = "generated/_planc/etcd.py"
    header = "# Code generated by planc from @planc/etcd.plan. DO NOT EDIT.\n"
    monkeypatch.chdir(write(tmp_path, {"plans/a.plan": PLAN, copy: header}))

    assert main(["compile", "--check"]) == 1
    assert "`planc compile` removes it" in "".join(capsys.readouterr())
    assert (main(["compile"]), main(["compile", "--check"]), Path(copy).exists()) == (0, 0, False)


def test_a_call_starts_the_only_cluster_with_its_port(tmp_path: Path) -> None:
    plan = """plan "p"
        use "planc/redis"
        service site {
          command "./site"
          ports http 8000
        }
        cluster web { nodes 1 of site }
        client front over http on port http { ping() GET "/" }
        scenario "s" {
          restart redis_nodes
          eventually within 5s call front.ping()
        }
    """
    [compiled] = pipeline.compile(root=write(tmp_path, {"plans/a.plan": plan})).plans
    assert "clusters=[redis.redis_nodes, web]" in compiled.text
