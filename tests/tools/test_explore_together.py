"""The compiler and the tools on `explore together`."""

import re
from pathlib import Path

import pytest
from tests.commands.cli.conftest import Planc, planc, project
from tests.tools.diff.test_weaker_edits import verdicts

from planc.live.statement_compiler import CompileError, PlanSnapshot
from planc.tools.diff import Verdict

__all__ = ["planc", "project"]

MARK = '    xfail lost-update by shop.edit in "jars" "ticket 12"\n'
ALLOWANCE = '    allow untested by shop.create "it only fills a cache"\n'
INVARIANT = "    expect call shop.show(jar) has json.grams >= 0\n"
STRICTNESS = "    expect no advisory by shop.edit\n"
JOB = '    expect job by shop.edit in "labels" within 30s\n'
INCIDENT = "    crash app\n"
BLOCK = f"""  explore together {{
    let id = unique_number()
    let jar = call shop.create(id)
    call shop.edit(jar, "top") on app
    call shop.show(jar)
{INVARIANT}{STRICTNESS}{JOB}{INCIDENT}{MARK}  }}
"""
PLAN = f"""plan "Jars"

service web {{
  command "python3 app.py"
  ports   http 8000
}}

cluster app {{
  nodes 2 of web
}}

client shop over http on port http {{
  create(n)   POST "/jars" json n returns json.id
  edit(j, at) POST "/jars/{{j}}" json at
  show(j)     GET "/jars/{{j}}" returns json
}}

scenario "overlaps" {{
  call shop.create(1) on app
{BLOCK}}}
"""


def test_the_tools_accept_and_describe_it(project: Path, planc: Planc) -> None:
    text = PLAN.replace(BLOCK, f"  restart n1\n{BLOCK}")
    (plan := project / "plans/small.plan").write_text(text.replace("    xfail ", "xfail   "))

    assert planc("fmt").status == 0
    assert plan.read_text() == text
    assert "nothing to report" in planc("lint").out
    shown = " ".join(planc("show", str(plan)).out.split())
    assert "explore together" in shown
    assert "expect job by shop.edit" in shown
    done = planc("check", "--on", "sim")
    assert "`sim` cannot run `explore together`" in done.out + done.err


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        (MARK, "wait 1s\n", "only `call`, `let`, `expect`, `allow`, `xfail` and faults"),
        (MARK, "cut connections of n1\n", "cannot meet this fault"),
        (MARK, "pause n1\n", "cannot meet this fault"),
        (MARK, "crash n1 for 1s\n", "cannot meet this fault"),
        (MARK, "expect error rate < 1%\n", "can only check the state after a trial"),
        ("xfail lost-update", "xfail untested", "there is no harm"),
        (MARK, 'let x = exec "true" on n1\n', "declare it as an operation"),
        (BLOCK, f"together {{\n{BLOCK}}}\n", "not allowed inside `together`"),
        (BLOCK, f"over 5s {{\n{BLOCK}}}\n", "not allowed inside `over`"),
        (BLOCK, "explore together {\n}\n", "no call to explore"),
        (BLOCK, f"{BLOCK}call shop.show(jar)\n", "`jar`"),
        ('"top") on app', '"top") on all of [n1, n2]', "must go to one node"),
        ('"top") on app', '"top") on each of app', "must go to one node"),
        ("ticket 12", "", "needs a reason"),
        ("expect job", "expect jobs", "only a job can be expected"),
        ("within 30s", "within 30", "must be a duration"),
        ("job by shop.edit", "job by shop.melt", "does not call `shop.melt`"),
        ("update by shop.edit", "update by edit", "does not name a client"),
        ("together {", "together for 5 {", "must be a duration"),
        ("call shop.create(1) on app", "expect error rate < 1%", "records no operations"),
    ],
)
def test_a_mistake_is_one_error(
    old: str, new: str, message: str, project: Path, planc: Planc
) -> None:
    (project / "plans/small.plan").write_text(PLAN.replace(old, new))
    done = planc("check")
    assert message in done.out + done.err
    assert (done.out + done.err).count("error[") == 1


def test_a_result_may_still_be_named_job(project: Path, planc: Planc) -> None:
    lines = "let job = call shop.show(jar)\nexpect job.grams > 0\nexpect job != none\n"
    (project / "plans/small.plan").write_text(PLAN.replace(MARK, lines))

    assert planc("compile").status == 0

    module = (project / "generated/test_small.py").read_text()
    assert 'declared_job(shop, "edit", table="labels", seconds=30' in module


def test_a_machine_may_still_be_named_together(project: Path, planc: Planc) -> None:
    machine = "machine together on app {\n  client shop\n  initial a\n  a -> b by create\n}\n"
    text = PLAN.replace(BLOCK, "explore together for 5 steps\n") + machine
    (project / "plans/small.plan").write_text(text)
    assert planc("compile").status == 0
    assert "s.explore(together, steps=5)" in (project / "generated/test_small.py").read_text()


@pytest.mark.parametrize(
    ("old", "new"),
    [
        (BLOCK, ""),
        ("    call shop.show(jar)\n", ""),
        ("call shop.show(jar)\n", "call shop.create(jar)\n"),
        ("together {", "together for 10s {"),
        ("together {", "together for 0s {"),
        (MARK, MARK + MARK.replace("lost-update", "duplicate")),
        (' in "jars"', ""),
        (MARK, MARK + ALLOWANCE),
        ("xfail lost-update", "allow lost-update"),
        (INVARIANT, ""),
        (INCIDENT, ""),
        (MARK, MARK + ALLOWANCE.replace("untested", "skipped")),
        (">= 0", ">= -5"),
        (STRICTNESS, ""),
        (JOB, ""),
        ("within 30s", "within 1min"),
    ],
)
def test_a_weaker_edit(old: str, new: str, tmp_path: Path) -> None:
    assert Verdict.WEAKER in verdicts(tmp_path, PLAN, PLAN.replace(old, new))


@pytest.mark.parametrize(
    ("old", "new", "found"),
    [
        ("together {", "together for 45s {", set()),
        ("together {", "together for 2min {", {Verdict.STRONGER}),
        (MARK, "", {Verdict.STRONGER}),
        ("ticket 12", "ticket 13", {Verdict.NEUTRAL}),
        ('"top"', '"low"', {Verdict.DIFFERENT}),
        # The trials of a new call take time from the others.
        (MARK, f"call shop.create(2)\n{MARK}", {Verdict.DIFFERENT}),
    ],
)
def test_another_edit(old: str, new: str, found: set[Verdict], tmp_path: Path) -> None:
    assert verdicts(tmp_path, PLAN, PLAN.replace(old, new)) == found


def test_a_cluster_that_is_up_refuses_it(tmp_path: Path) -> None:
    (tmp_path / "jars.plan").write_text(PLAN)
    compiler = PlanSnapshot(tmp_path, "jars.plan").starting(["app"])
    compiler.compile("call shop.show(1)")
    with pytest.raises(CompileError, match="already up"):
        compiler.compile(BLOCK)


WORKERS = """
service consumer { command "python3 worker.py" }
""" + "".join(
    f"cluster {name} {{\n nodes 1 of {service} as {name}\n depends on {needed}\n}}\n"
    for name, service, needed in [
        ("mailer", "consumer", "app"),
        ("indexer", "consumer", "app"),
        ("front", "web", "app"),
        ("crawler", "consumer", "front"),
    ]
)


@pytest.mark.parametrize(
    ("steps", "clusters"),
    [
        (BLOCK, {"app", "mailer", "indexer"}),
        (f"expect ready(mailer)\n{BLOCK}", {"app", "mailer"}),
        ("", {"app", "mailer", "indexer"}),
    ],
)
def test_a_block_starts_the_workers_of_its_service(project, planc, steps, clusters):
    (project / "plans/small.plan").write_text(PLAN.replace(BLOCK, steps) + WORKERS)

    assert planc("compile").status == 0

    module = (project / "generated/test_small.py").read_text()
    assert set(re.search(r"clusters=\[(.*?)\]", module)[1].split(", ")) == clusters


def library_with(clusters):
    text = """library "Start"
service store { command "store"\n ports sql 5432 }
service site { sandbox\n command "site"\n ports http 8000 }
service consumer { command "consumer" }
"""
    for name, (service, *needed) in ({"db": ["store"], "web": ["site", "db"]} | clusters).items():
        depends = f"depends on {', '.join(needed)}\n" if needed else ""
        text += f"cluster {name} {{\n nodes 1 of {service} as {name}\n{depends}}}\n"
    return text


@pytest.mark.parametrize("alias", ["", "start"])
@pytest.mark.parametrize(
    ("clusters", "are_started"),
    [
        pytest.param({"jobs": ["consumer", "db"]}, True, id="plain"),
        pytest.param({"jobs": ["site", "db", "web"]}, True, id="with a port"),
        pytest.param({"index": ["store"], "jobs": ["consumer", "db", "index"]}, True, id="index"),
        pytest.param({"jobs": ["consumer", "db"], "beat": ["consumer", "jobs"]}, True, id="chain"),
        pytest.param({"web2": ["site", "db"], "jobs": ["consumer", "web2"]}, False, id="variant"),
        pytest.param({"web2": ["site", "db"]}, False, id="second version"),
        pytest.param({"db2": ["store"], "jobs": ["consumer", "db2"]}, False, id="unrelated"),
    ],
)
def test_a_block_starts_the_workers_of_a_library(project, planc, clusters, are_started, alias):
    use, web = (f" as {alias}", f"{alias}.web") if alias else ("", "web")
    (project / "plans/start.plan").write_text(library_with(clusters))
    (project / "plans/small.plan").write_text(
        f'plan "Small"\nuse "start.plan"{use}\n'
        'client shop over http on port http { buy() POST "/orders" }\n'
        f'scenario "s" {{\n explore together {{\n call shop.buy() on {web}\n}}\n}}\n'
    )

    assert planc("compile").status == 0

    module = (project / "generated/test_small.py").read_text()
    started = re.search(r"clusters=\[(.*?)\]", module, re.DOTALL)[1].split(",")
    names = {each.strip().rpartition(".")[2] for each in started} - {""}
    assert names == {"db", "web", *(clusters if are_started else ())}


def test_a_worker_starts_although_an_unused_service_needs_it(project, planc):
    admin = "cluster admin {\n nodes 1 of web as admin\n depends on mailer\n}\n"
    (project / "plans/small.plan").write_text(PLAN + WORKERS + admin)

    assert planc("compile").status == 0

    assert "clusters=[app, mailer, indexer]" in (project / "generated/test_small.py").read_text()


@pytest.mark.parametrize(("needed", "is_refused"), [("index", True), ("admin", False)])
def test_a_worker_that_needs_the_store_of_another_service_is_named(
    project, planc, needed, is_refused
):
    clusters = {"index": ["store"], "admin": ["site", "db", "index"]}
    clusters["jobs"] = ["consumer", "db", needed]
    (project / "plans/start.plan").write_text(library_with(clusters))
    (project / "plans/small.plan").write_text(
        'plan "Small"\nuse "start.plan"\n'
        'client shop over http on port http { buy() POST "/orders" }\n'
        'scenario "s" {\n explore together {\n call shop.buy() on web\n}\n}\n'
    )

    result = planc("compile")

    assert result.status == int(is_refused)
    assert ("does not start `jobs`" in result.out) == is_refused
