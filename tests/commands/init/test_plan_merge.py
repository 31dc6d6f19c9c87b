"""Recording again replaces and adds lines of a plan, and keeps the edits of its user."""

from __future__ import annotations

import itertools
import re
from pathlib import Path
from types import SimpleNamespace

import pytest

from planc.commands.init.printing.merging.load_merge import _percents
from planc.commands.init.printing.merging.plan_items import file_item
from planc.commands.init.printing.plan_files import PlanFiles
from planc.commands.init.project_files import StackProject, errors_in, project_settings
from planc.commands.init.recording_again import record_again
from planc.tools.format import format_source
from planc_runtime.results.summary import ExpectationSummary
from planc_runtime.results.verdict_rule import Result

PATH = "p.plan"
LEARNED = Path(__file__).parents[2] / "compatibility/seventh_release/learned"
COMPOSE = 'services: {api: {image: x, ports: ["80:80"]}, db: {image: postgres}, worker: {image: y}}'
NO_WRITE = 'expect reached "a checked write (record one: run `planc init` in a terminal)"'
ROWS = "in call tables.{}() on db within 5s"
ACCOUNT = """
client account over http on port 80 {
  sign_up() POST "/users" json { name: "tester" }
  log_in() POST "/login" json { name: "tester" } returns json.token
}
"""
CREATE = '(other n) POST "/orders" json { item: "tea{n}", size: 1 }'
PARTS = {
    "create": (
        [f"create_order{CREATE}"],
        "create_order",
        'every acknowledged shop.create_order by "tea{n}" appears exactly once',
        "orders",
    ),
    "tag": (
        ['create_tag(other n) POST "/tags" json { name: "red{n}" }'],
        "create_tag",
        'every acknowledged shop.create_tag by "red{n}" appears exactly once',
        "tags",
    ),
    "update": (
        [
            f"create_order{CREATE} returns json.id",
            'update_order(id, other n) PUT "/orders/{id}" json { item: "milk{n}" }',
            "update_flow(other m, other n) flow {\n"
            "let id = call create_order(m) as setup\ncall update_order(id, n)\n}",
        ],
        "update_flow",
        'every acknowledged shop.update_order by "milk{n}" appears exactly once',
        "orders",
    ),
    "delete": (
        [
            f"create_order{CREATE} returns json.id",
            'delete_order(id, n) DELETE "/orders/{id}"',
            "delete_flow(other n) flow {\n"
            "let id = call create_order(n) as setup\ncall delete_order(id, n)\n}",
        ],
        "delete_flow",
        'every acknowledged shop.delete_order by "tea{n}" appears at most once',
        "orders",
    ),
    "read": (['home() GET "/"'], "home", "", ""),
}
EXPLORED = {
    "create": "call shop.create_order(unique_number()) on api",
    "tag": "call shop.create_tag(unique_number()) on api",
    "update": "call shop.update_order(id, unique_number()) on api",
    "delete": "call shop.delete_order(id, none) on api",
}
RELEASED = """\
plan "The stack recovers from faults"

use "compose.yaml"

client api_client over http on port 80 {
  add(other n)    POST "/orders" json { item: "{n}" } returns json.id
  find_add(id, n) GET "/orders/{id}" returns if text contains "{n}" then n else none
  header Host "localhost"
  timeout 2s
}

workload api_writes on api {
  client  api_client
  clients 2
  think   400ms
  mix     add 100%
}

let patience = 60s

fault recovery {
  wait until ready(api) and ready(worker) within patience
}

scenario "2 of 2 known operations work after faults" {
  only on docker
  recovery()
  for target in [api, worker] {
    run api_writes for 400ms
    stop target
    run api_writes for 500ms
    start target
    recovery()
  }

  # Nothing that was acknowledged is lost, repeated or undone.
  expect every acknowledged api_client.add by n appears at least once in call api_client.find_add(result, n) on api within 18s

  # Services start while api is down.
  stop api
  restart worker
  start api
  recovery()
}
"""  # noqa: E501


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("compose.yaml").write_text(COMPOSE)


def plan(*names: str, has_login: bool = False, clients: int = 2, has_overlaps: bool = False) -> str:
    """Return a plan in the shape that `planc init` prints. Release 0.8.0 added the overlaps."""
    parts = [PARTS[each] for each in names]
    lines = (line for each in parts for line in each[0])
    operations = "\n".join({e.partition("(")[0]: e for e in sorted(lines, key=len)}.values())
    mix = ", ".join(map("{} {}".format, [e[1] for e in parts], _percents([1] * len(parts))))
    checks = "\n".join(f"expect {e[2]} {ROWS.format(e[3])}" for e in parts if e[2])
    tables = dict.fromkeys(each[3] for each in parts if each[3])
    queries = "\n".join(f'{each}() query "select name from {each}"' for each in tables)
    reader = (
        f'client tables over sql "psycopg" on port 5432 {{\nconnect host node.ip\n{queries}\n}}'
    )
    probes = "".join(
        f"eventually within patience call shop.{e[1]}({'unique_number()' * bool(e[2])}) on api\n"
        for e in parts
        if not e[1].endswith("flow")
    )
    gap = f"# `planc init` did not see the following, so a run is inconclusive.\n{NO_WRITE}"
    set_up = "wait until call account.sign_up() on api has code < 500 within patience\n" * has_login
    calls = [line for name, line in EXPLORED.items() if name in names]
    if {"update", "delete"} & {*names}:
        calls = [f"let id = {EXPLORED['create']}", *calls["create" in names :]]
    overlaps = "\n".join([f'scenario "overlaps" {{\n{set_up}explore together {{', *calls, "}\n}\n"])
    scenarios = (
        f'scenario "{each} fails" {{\n{set_up}recovery()\nrun traffic for 1s\n'
        f"run traffic for 3s {{\nat 1s restart {each}\n}}\nrecovery()\nfinal_checks()\n}}\n"
        for each in ("api", "db")
    )
    return format_source(
        f'plan "Writes"\n\nuse "compose.yaml"\nuse "planc/incidents"\n{ACCOUNT * has_login}\n'
        "client shop over http on port 80 {\n"
        + "auth once call account.log_in()\n"
        * has_login
        + f"timeout 2s\n{operations}\n}}\n\n{reader * bool(tables)}\n\n"
        f"workload traffic on api {{\n  client shop\nclients {clients}\nmix {mix}\n}}\n\n"
        "let patience = 30s\n\nsteps recovery {\ntogether {\n"
        f"eventually within patience ready(api)\n{probes}}}\n}}\n\nsteps final_checks {{\n"
        + (f"together {{\n{checks}\n}}" if "\n" in checks else checks or gap)
        + "\n}\n\n"
        + "\n".join([*[overlaps] * has_overlaps, *scenarios])
    )


def squeezed(text: str) -> str:
    return re.sub(" +", " ", text)


def write(files: dict[str, str]) -> None:
    for path, text in files.items():
        Path(path).write_bytes(text.encode())


def learn(text: str) -> None:
    write(PlanFiles(Path.cwd(), PATH).fresh(text, is_recorded=True))


def saved() -> str:
    return squeezed("".join(each.read_text() for each in sorted(Path().glob("*.plan"))))


def edit(before: str, after: str) -> None:
    assert re.search(before, saved()), before
    for path in Path().glob("*.plan"):
        path.write_text(re.sub(before, after, re.sub(r"(?<=\S) +", " ", path.read_text())))


def record(learned: str, broken: str = "\0") -> str:
    """Record twice, and return the report. In a trial, an operation with `broken` in it fails."""
    root, reports, states = Path.cwd(), [], []

    def run(text_of):
        text = text_of(None)
        assert not errors_in(root, project, text)[0], text
        assert not re.search(r"\b(restart|stop) ", text)
        names = re.findall(rf"(?m)^ *(\w+)\(.*{broken}", text)
        results = [
            ExpectationSummary(
                line=f"survey.plan:{number}", text="", result=Result.INCONCLUSIVE, measured="gone"
            )
            for number, line in enumerate(text.splitlines(), 1)
            if any(f".{each}(" in line for each in names)
        ]
        return SimpleNamespace(results=results, has_passed=not results)

    for _ in range(2):
        project = StackProject(project_settings(root, "docker")[0], PATH, files={PATH: learned})
        project.plan = SimpleNamespace(draft=SimpleNamespace(variables={}))
        record_again(SimpleNamespace(root=root, run=run), project, lambda _: None)
        write(project.replaced)
        reports.append("\n".join(project.report))
        assert project.has_broken_lines == ("does not work" in reports[-1])
        states.append(saved())
    assert states[0] == states[1]
    return reports[0]


def steps(text: str) -> list[str]:
    kinds = r"expect|eventually|run|call|let|wait|\w+\(.*\) (GET|POST|PUT|DELETE|query|flow)"
    return sorted(e.strip() for e in squeezed(text).splitlines() if re.match(rf" ?({kinds})", e))


def migrated(text: str) -> str:
    return text.replace("select name", "select title")


@pytest.mark.sampled(6)
@pytest.mark.parametrize(("first", "second"), [*itertools.permutations(PARTS, 2)])
def test_two_recordings_give_the_steps_of_one_with_both(first: str, second: str) -> None:
    learn(plan(first))
    report = record(plan(second))
    assert steps(saved()) == steps(plan(first, second)), report
    assert f"mix {PARTS[first][1]} 50%, {PARTS[second][1]} 50%" in saved()
    assert "planc init" not in saved()


def test_the_requests_are_in_a_second_file_which_a_renamed_plan_keeps() -> None:
    learn(plan("create"))
    assert "POST" not in Path(PATH).read_text()
    files = PlanFiles(Path.cwd(), PATH)
    Path(PATH).rename("old.plan")
    assert files.requests not in files.fresh(plan("tag"), is_recorded=True)
    Path("old.plan").unlink()
    assert files.requests in files.fresh(plan("tag"), is_recorded=True)
    edit("size: 1", "size: 2")
    assert files.requests not in files.fresh(plan("tag"), is_recorded=True)


@pytest.mark.parametrize("has_checksums", [True, False])
@pytest.mark.parametrize(
    ("before", "after"),
    [
        ("select name", "select title"),
        ("from orders", "from sales"),
        ('"/orders"', '"/v2/orders"'),
        ("size: 1 }", "size: 1, unit: 2 }"),
    ],
)
@pytest.mark.sampled(4)
def test_a_change_of_the_application_replaces_its_lines(
    before: str, after: str, has_checksums: bool
) -> None:
    text, earlier = plan("create", "update"), plan("create", "update", has_overlaps=True)
    learn(earlier) if has_checksums else write({PATH: earlier})
    edit("(create_order by.*)", r'\1 xfail "T-1" # Ours.')
    edit(r"(update_order\(id, u.*)", r'\1\n xfail lost-update by shop.update_order "T-2"')
    expected = saved().replace(before, after)
    assert "warning" not in record(text.replace(before, after), broken=before)
    assert saved() == expected


def test_a_renamed_field_keeps_the_text_that_its_check_looks_for() -> None:
    write({PATH: plan("tag")})
    record(plan("tag").replace("name:", "label:").replace("red{n}", "blue{n}"), broken="name:")
    assert saved() == squeezed(plan("tag").replace("name:", "label:"))


def test_a_mark_follows_its_check_to_another_query() -> None:
    learn(plan("create"))
    edit("within 5s", 'within 5s xfail "T-1"')
    record(re.sub(r"(?<!/)orders", "sales", plan("create")))
    assert 'tables.sales() on db within 5s xfail "T-1"' in saved()
    assert "from orders" not in saved()


@pytest.mark.parametrize("has_checksums", [True, False])
def test_an_edited_line_that_no_longer_works_stays_and_is_named(has_checksums: bool) -> None:
    text = plan("create", "tag")
    learn(text) if has_checksums else write({PATH: text})
    edit("from orders", "from orders where live")
    report = record(migrated(text), broken="select name")
    assert "select title from tags" in saved()
    path, line = re.search(r"(\S+):(\d+) (?:has|may have) your edits.*where live", report).groups()
    assert "name from orders where live" in Path(path).read_text().splitlines()[int(line) - 1]


def test_a_write_that_is_gone_leaves_the_plan_with_a_warning() -> None:
    learn(plan("create", "tag"))
    assert "shop.create_tag is no longer tested" in record(plan("create"), broken="/tags")
    assert steps(saved()) == steps(plan("create"))


def test_the_overlaps_of_an_earlier_release_stay() -> None:
    learn(plan("create", "update", has_overlaps=True))
    assert record(plan("create", "update")) == f"{PATH} is unchanged"


def test_the_flows_of_new_users_from_an_earlier_release_stay() -> None:
    learn(plan("tag", has_overlaps=True).replace("shop", "newcomer").replace("traffic", "joins"))
    before = [line for line in saved().splitlines() if "newcomer" in line]
    assert "removed" not in record(plan("create"))
    assert [line for line in saved().splitlines() if "newcomer" in line] == before
    assert "run joins, traffic for" in saved()


def test_the_overlaps_get_the_set_up_of_a_new_login() -> None:
    learn(plan("create", has_overlaps=True))
    record(plan("create", has_login=True))
    assert steps(saved()) == steps(plan("create", has_login=True, has_overlaps=True))


def test_a_write_that_is_gone_leaves_the_overlaps() -> None:
    learn(plan("create", "tag", has_overlaps=True))
    record(plan("create"), broken="/tags")
    assert steps(saved()) == steps(plan("create", has_overlaps=True))


def test_the_overlaps_go_with_their_last_call() -> None:
    learn(plan("tag", has_overlaps=True))
    record(plan("create"), broken="/tags")
    assert "overlaps" not in saved()


def test_a_broken_check_of_an_earlier_recording_is_named() -> None:
    learn(plan("create", "tag"))
    report = record(migrated(plan("create")), broken="select name")
    assert re.search(r"does not work.*create_tag.*\n.*\n  record its request again", report)


@pytest.mark.parametrize("has_checksums", [True, False])
def test_the_users_edits_stay(has_checksums: bool) -> None:
    text = plan("create", "update", has_overlaps=True)
    learn(text) if has_checksums else write({PATH: text})
    edit(r".*update_order by.*\n", "")
    for before, after in [
        ("create_order", "buy"),
        ("shop", "store"),
        ("traffic", "load"),
        ("final_checks", "audit"),
        ("recovery", "healed"),
        ("patience", "limit"),
        ("db fails", "our database fails"),
        ("size: 1", "size: 9, gift: true"),
        ("timeout 2s", "timeout 7s # Ours is slow."),
        ("buy 50%, update_flow 50%", "buy 90%, update_flow 10% # As in production."),
    ]:
        edit(before, after)
    before = saved().splitlines()
    report = record(plan("create", "update", "tag"))
    after = saved().splitlines()
    assert [each for each in before if each not in after and "mix" not in each] == []
    assert [e for e in after if e and "tag" not in e and after.count(e) > before.count(e)] == [
        "let patience = 30s"
    ], report
    assert "mix buy 60%, update_flow 7%, create_tag 33% # As in production." in saved()
    assert re.search(r"steps audit \{\n together \{\n.*\n.*store\.create_tag", saved())


@pytest.mark.parametrize(
    "deleted",
    [r'(?s)scenario "db fails".*?\n}\n', r".*shop.create_tag\(u.*\n", r".*update_order by.*\n"],
)
def test_what_the_user_has_deleted_stays_away(deleted: str) -> None:
    learn(text := plan("create", "update", "tag"))
    edit(deleted, "")
    expected = migrated(saved())
    record(migrated(text))
    assert saved() == expected


def test_a_new_check_looks_for_the_text_that_the_plan_sends() -> None:
    learn(plan("update").replace("tea{n}", "coffee {n}!"))
    record(plan("delete"))
    assert 'delete_order by "coffee {n}!"' in saved()
    assert "tea" not in saved()


def test_taken_names_are_avoided() -> None:
    learn(plan("create").replace("create_order", "create_tag").replace("orders()", "tags()"))
    record(plan("tag"))
    assert re.search(r'create_tag_again by "red\{n}".*tables.tags_after_create_tag\(', saved())
    assert 'tags() query "select name from orders"' in saved()


@pytest.mark.parametrize("has_checksums", [True, False])
def test_a_login_comes_with_its_set_up(has_checksums: bool) -> None:
    learn(plan("create")) if has_checksums else write({PATH: plan("create")})
    record(plan("tag", has_login=True))
    record(plan("update"))
    assert "auth once call account.log_in()" in saved()
    assert steps(saved()) == steps(plan("create", "tag", "update", has_login=True))


def test_the_load_keeps_enough_clients_for_each_recording() -> None:
    learn(plan("create"))
    record(plan("update", clients=7))
    record(plan("tag"))
    assert "clients 7" in saved()


def test_another_service_gets_a_load_wherever_checks_follow() -> None:
    own = '\nscenario "mine" {\n  run traffic for 9s\n  expect availability > 99%\n}\n'
    learn(plan("create"))
    write({PATH: Path(PATH).read_text() + own})
    other = plan("create").replace("on api", "on worker").replace("shop", "depot")
    record(other.replace("traffic", "jobs"))
    assert saved().count("run traffic, jobs for") == 4
    assert squeezed(own) in saved()


def test_operations_at_one_path_are_distinguished() -> None:
    def mutation(name: str, query: str) -> str:
        return re.sub(
            r'"/(orders|tags)" json {', f'"/graphql" json {{ query: "{query}",', plan(name)
        )

    learn(mutation("create", "mutation {{ order(item: $item) }}"))
    assert "added" in record(mutation("tag", "mutation {{ tag(name: $name) }}"))
    assert "added" not in record(mutation("create", "mutation M {{ order(size: 2) }}"))


def test_a_write_that_nothing_checked_gets_its_checks() -> None:
    write({PATH: re.sub("expect every.*", NO_WRITE, plan("create"))})
    record(plan("create"))
    assert steps(saved()) == steps(plan("create"))


def test_a_gap_is_added_unless_the_user_has_accepted_it() -> None:
    def with_gaps(text: str, *paths: str) -> str:
        gaps = (f'  expect reached "{each} passes (not seen by planc init)"\n' for each in paths)
        return text.replace("checks {\n", "checks {\n" + "".join(gaps))

    learn(with_gaps(plan("create"), "/orders"))
    edit(".*/orders passes.*\n", "")
    record(with_gaps(plan("create", "tag"), "/orders", "/tags"))
    assert re.findall(r"(\w+) passes", saved()) == ["tags"]


def test_waits_for_jobs_precede_the_checks() -> None:
    wait = 'expect every acknowledged shop.create_tag by "red{n}" appears at least once '
    wait += ROWS.format("tags").replace("5s", "90s")
    learn(plan("create", "update"))
    record(plan("create", "tag").replace("checks {\n", f"checks {{\n  {wait}\n"))
    assert re.search(r"at least once.*\n together \{\n(.*\n){2}.*create_tag.*exactly once", saved())


def test_new_incidents_replace_the_unedited_ones_and_never_run_beside_others() -> None:
    learn(text := plan("create"))
    edit("at 1s restart db", "at 2s restart db")
    record(re.sub(r"at 1s +restart (\w+)", r"pause \1 for 1s", text))
    assert re.findall(r"at .*|pause.*", saved()) == ["pause api for 1s", "at 2s restart db"]


def test_a_plan_of_an_earlier_release_gets_the_new_writes() -> None:
    write({PATH: RELEASED})
    assert "keeps its own incidents" in record(plan("create", "delete", "tag"))
    assert "mix add 34%, delete_flow 33%, create_tag 33%" in saved()
    assert "let id = call add(n) as setup" in saved()
    assert 'delete_order by "{n}"' in saved()
    assert "planc/incidents" not in saved()


@pytest.mark.parametrize("path", sorted(LEARNED.glob("*/plans/*.plan")))
def test_a_plan_prints_back_unchanged(path: Path) -> None:
    assert str(file_item(PATH, path.read_text())) == path.read_text()


def test_the_files_own_style_stays() -> None:
    existing = plan("create").replace("steps final_checks {\n ", "steps final_checks {")
    write({PATH: "\ufeff" + existing.replace("5s\n}", "5s }").replace("\n", "\r\n")})
    assert "added" in record(plan("tag"))
    text = Path(PATH).read_bytes().decode()
    assert text.startswith("\ufeff")
    assert "\n" not in text.replace("\r\n", "")


@pytest.mark.parametrize(
    ("before", "after", "reason"),
    [
        ("steps recovery {", "steps {", "has an error"),
        ("run traffic for", "over", "runs no workload"),
        ('"compose.yaml"', '"compose.yaml" without db', "would have an error"),
        ('"compose.yaml"', '"compose.yaml" as stack', "would have an error"),
        ("", "", "the new requests fail beside its own"),
    ],
)
def test_a_plan_that_cannot_take_the_recording_says_why(
    before: str, after: str, reason: str
) -> None:
    existing = plan("read").replace("run traffic for 1s", "wait 1s").replace(before, after)
    write({PATH: existing})
    assert reason in record(plan("tag"), broken="/tags")
    assert Path(PATH).read_text() == existing


@pytest.mark.parametrize("weights", [[1] * 3, [99, 1, 50], [1] * 150, [1000, 0.5, 3]])
def test_shares_add_up(weights: list[float]) -> None:
    shares = [float(each.rstrip("%")) for each in _percents(weights)]
    assert (sum(shares), min(shares) > 0) == (100, True)
