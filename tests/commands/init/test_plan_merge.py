"""Recording again replaces and adds lines of a plan, and keeps the edits of its user."""

import itertools
import re
import shutil
from pathlib import Path
from types import SimpleNamespace

import pytest

from planc.init.printing.merging.plan_index import PlanIndex
from planc.init.printing.merging.plan_items import file_item
from planc.init.printing.merging.topics import checksums_of
from planc.init.printing.plan_files import PlanFiles
from planc.init.project_files import StackProject, errors_in, project_settings
from planc.init.recording_again import record_again
from planc.tools.format import format_source
from planc_runtime.results.summary import ExpectationSummary
from planc_runtime.results.verdict_rule import Result

PATH, SECOND = "p.plan", "p_2.plan"
RELEASES = Path(__file__).parents[2] / "compatibility"
LEARNED = RELEASES / "seventh_release/learned"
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


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("compose.yaml").write_text(COMPOSE)


def plan(*names: str, has_login: bool = False, has_overlaps: bool = False) -> str:
    """Return a plan in the shape that `planc init` prints. Release 0.8.0 added the overlaps."""
    parts = [PARTS[each] for each in names]
    lines = (line for each in parts for line in each[0])
    operations = "\n".join({e.partition("(")[0]: e for e in sorted(lines, key=len)}.values())
    shares = [100 // len(parts)] * len(parts)
    shares[0] += 100 - sum(shares)
    mix = ", ".join(f"{part[1]} {share}%" for part, share in zip(parts, shares, strict=True))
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
        f"workload traffic on api {{\n  client shop\nclients 2\nmix {mix}\n}}\n\n"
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


def learn(text: str, path: str = PATH) -> None:
    write(PlanFiles(Path.cwd(), path).fresh(text, is_recorded=True))


def files() -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in Path().glob("*.plan*")}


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
        for path, text in project.files.items():
            learn(text, path)
        reports.append("\n".join(project.report))
        assert project.has_broken_lines == ("does not work" in reports[-1])
        states.append(files())
    assert states[0] == states[1]
    return reports[0]


def steps(text: str) -> list[str]:
    kinds = r"expect|eventually|run|call|let|wait|\w+\(.*\) (GET|POST|PUT|DELETE|query|flow)"
    return sorted(e.strip() for e in squeezed(text).splitlines() if re.match(rf" ?({kinds})", e))


def migrated(text: str) -> str:
    return text.replace("select name", "select title")


def assert_second_plan(learned: str, reason: str) -> None:
    """The files stay untouched, and the second recording creates no third plan."""
    before = files()
    report = record(learned)
    assert re.search(f"{PATH} is unchanged, because .*{reason}", report), report
    assert f"the recording is in {SECOND}" in report
    assert before.items() <= files().items()
    assert files().keys() - before.keys() == {SECOND, f"{SECOND}.sum", "p_2_requests.plan"}


@pytest.mark.sampled(6)
@pytest.mark.parametrize(("first", "second"), [*itertools.permutations(PARTS, 2)])
def test_a_recording_with_a_further_request_gives_its_steps(first: str, second: str) -> None:
    learn(plan(first))
    report = record(plan(first, second))
    assert steps(saved()) == steps(plan(first, second)), report
    assert f"mix {PARTS[first][1]} 50%, {PARTS[second][1]} 50%" in saved()
    assert "planc init" not in saved()
    assert "warning" not in report


def test_the_same_recording_changes_no_file() -> None:
    learn(text := plan("create", "update", "tag", has_login=True))
    before = files()
    assert record(text) == f"{PATH} is unchanged"
    assert files() == before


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


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ("select name", "select title"),
        ("from orders", "from sales"),
        ('"/orders"', '"/v2/orders"'),
        ("size: 1 }", "size: 1, unit: 2 }"),
    ],
)
def test_a_change_of_the_application_replaces_its_lines(before: str, after: str) -> None:
    learn(plan("create", "update", has_overlaps=True))
    edit("(create_order by.*)", r'\1 xfail "T-1" # Ours.')
    edit(r"(call shop.update_order\(id, u.*)", r'\1\n xfail lost-update by shop.update_order "T-2"')
    expected = saved().replace(before, after)
    report = record(plan("create", "update").replace(before, after), broken=before)
    assert "does not work" not in report
    assert saved() == expected


@pytest.mark.parametrize("field", ["name:", "label:"])
def test_an_edited_check_still_finds_the_text_of_its_write(field: str) -> None:
    learn(plan("tag"))
    edit("within 5s", "within 9s")
    expected = saved().replace("name:", field)
    record(plan("tag").replace("name:", field).replace("red{n}", "blue{n}"))
    assert saved() == expected


def test_an_unedited_plan_takes_the_texts_that_were_tried() -> None:
    learn(plan("tag"))
    record(plan("tag").replace("red{n}", "{n}@example.com"))
    assert saved().count('"{n}@example.com"') == 2


def test_a_new_check_looks_for_the_text_that_an_edited_write_sends() -> None:
    learn(plan("update"))
    edit("tea{n}", "coffee {n}!")
    record(plan("update", "delete"))
    assert 'delete_order by "coffee {n}!"' in saved()
    assert "tea" not in saved()


def test_an_edited_check_is_not_left_with_a_text_that_nothing_sends() -> None:
    learn(plan("delete"))
    edit("within 5s", "within 9s")
    assert_second_plan(plan("delete").replace("tea{n}", "{n}"), "no longer sends")


@pytest.mark.parametrize("ending", ['within 5s xfail "T-1"', "within 9s"])
def test_an_edit_follows_its_check_to_another_query(ending: str) -> None:
    learn(plan("create"))
    edit("within 5s", ending)
    record(re.sub(r"(?<!/)orders", "sales", plan("create")))
    assert f"tables.sales() on db {ending}" in saved()
    assert "from orders" not in saved()


def test_an_edited_query_that_goes_out_of_use_is_named() -> None:
    learn(plan("create"))
    edit("from orders", "from orders where live")
    report = record(re.sub(r"(?<!/)orders", "sales", plan("create")))
    assert "tables.orders has your edits, but the plan no longer uses it" in report
    assert "where live" in saved()


def test_an_edited_line_that_no_longer_works_stays_and_is_named() -> None:
    learn(text := plan("create", "tag"))
    edit("from orders", "from orders where live")
    report = record(migrated(text), broken="select name")
    assert "select title from tags" in saved()
    path, line = re.search(r"(\S+):(\d+) has your edits.*where live", report).groups()
    assert "name from orders where live" in Path(path).read_text().splitlines()[int(line) - 1]


@pytest.mark.parametrize("change", ["/tags", "/labels"], ids=["unedited", "edited"])
def test_a_recording_that_lacks_a_write_gets_a_second_plan(change: str) -> None:
    learn(plan("create", "tag"))
    edit("/tags", change)
    assert_second_plan(plan("create"), "lacks shop.create_tag")


def test_a_further_recording_updates_the_second_plan() -> None:
    learn(plan("tag"))
    record(plan("create"))
    assert "added the operation update_order" in record(plan("create", "update"))
    assert "update_order" in Path(SECOND).read_text()
    assert not Path("p_3.plan").exists()


def test_updates_of_different_fields_are_two_writes() -> None:
    price = 'update_price(id) PUT "/orders/{id}" json { price: 2 }'
    learn(plan("update").replace("  update_order(", f"  {price}\n  update_order("))
    assert_second_plan(plan("update"), "lacks shop.update_price")


def test_operations_at_one_path_are_distinguished() -> None:
    def mutation(name: str, query: str) -> str:
        return re.sub(
            r'"/(orders|tags)" json {', f'"/graphql" json {{ query: "{query}",', plan(name)
        )

    learn(mutation("create", "mutation {{ order(item: $item) }}"))
    assert "added" not in record(mutation("create", "mutation M {{ order(size: 2) }}"))
    assert_second_plan(
        mutation("tag", "mutation {{ tag(name: $name) }}"), "lacks shop.create_order"
    )


def test_another_route_under_the_same_name_is_named() -> None:
    learn(plan("create"))
    report = record(plan("create").replace("/orders", "/admin/orders"))
    assert "shop.create_order now sends another request" in report


def test_unedited_lines_take_the_new_name_of_a_write() -> None:
    learn(plan("create"))
    record(renamed := plan("create").replace("create_order", "place_order"))
    assert steps(saved()) == steps(renamed)


@pytest.mark.parametrize(
    ("before", "after"),
    [("within 5s", "within 9s"), ("within 5s", 'within 5s xfail "T-1"'), ("size: 1", "size: 2")],
)
def test_an_edit_does_not_stay_behind_with_the_former_name(before: str, after: str) -> None:
    learn(plan("create"))
    edit(before, after)
    renamed = plan("create").replace("create_order", "place_order")
    assert_second_plan(renamed, "shop.create_order, which the recording calls shop.place_order")


def test_the_unedited_overlaps_of_an_earlier_release_go_to_the_recorded_plan() -> None:
    learn(plan("create", "update", has_overlaps=True))
    assert 'removed scenario "overlaps"' in record(plan("create", "update"))
    assert steps(saved()) == steps(plan("create", "update"))


def test_the_users_edits_stay() -> None:
    learn(plan("create", "update"))
    edit(r".*update_order by.*\n", "")
    for before, after in [
        ("= 30s", "= 90s"),
        ("within 5s", "within 9s"),
        ("db fails", "our database fails"),
        ("size: 1", "size: 9, gift: true"),
        ("timeout 2s", 'timeout 7s # Ours is slow.\n health() GET "/health"'),
        ("(at 1s restart api)", r"# Ours.\n \1"),
        ("(let patience)", r'scenario "mine" {\n call shop.health() on api\n}\n\n\1'),
        ("50%, update_flow 50%", "90%, update_flow 10% # As in production."),
    ]:
        edit(before, after)
    before = saved().splitlines()
    report = record(plan("create", "update", "tag"))
    after = [line for line in saved().splitlines() if "tag" not in line]
    assert after == [line for line in before if "mix" not in line], report
    assert "mix create_order 60.3%, update_flow 6.7%, create_tag 33% # As in production." in saved()
    assert re.search(r"steps final_checks \{\n together \{\n.*\n.*shop\.create_tag", saved())


@pytest.mark.parametrize(
    "deleted",
    [
        r'(?s)scenario "db fails".*?\n}\n',
        r".*shop.create_tag\(u.*\n",
        r".*update_order by.*\n",
        r".*run traffic for 1s\n",
        r".*recovery\(\)\n(?= *run)",
    ],
)
def test_what_the_user_has_deleted_stays_away(deleted: str) -> None:
    learn(text := plan("create", "update", "tag"))
    edit(deleted, "")
    expected = migrated(saved())
    record(migrated(text))
    assert saved() == expected


def test_a_deleted_line_stays_away_after_a_recording_without_it() -> None:
    learn(text := plan("create"))
    edit(r'(?s)scenario "db fails".*?\n}\n', "")
    record(re.sub(r'(?s)scenario "db fails".*?\n}\n', "", text))
    record(text)
    assert "db fails" not in saved()


def test_moved_lines_stay_where_they_are() -> None:
    learn(text := plan("create", "tag"))
    edit(r"(.*create_order by.*\n)(.*create_tag by.*\n)", r"\2\1")
    expected = migrated(saved())
    record(migrated(text))
    assert saved() == expected


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        (r" *hit\(api\)\n *recovery\(\)\n", "", "db"),
        (r"hit\(api\)", "hit(worker)", "worker db"),
    ],
)
def test_each_incident_keeps_its_check_of_the_recovery(
    before: str, after: str, expected: str
) -> None:
    def with_incidents(*services: str) -> str:
        lines = "".join(f"  hit({service})\n  recovery()\n" for service in services)
        hit = "steps hit(target) {\n  pause target for 1s\n}\n"
        return f"{plan('create')}\nsteps incidents {{\n{lines}}}\n\n{hit}"

    learn(with_incidents("api", "db"))
    edit(before, after)
    record(with_incidents("api", "db"))
    assert re.findall(r"hit\((\w+)\)\n recovery", saved()) == expected.split()


def test_a_login_comes_with_its_set_up() -> None:
    learn(plan("create"))
    record(plan("create", has_login=True))
    assert "auth once call account.log_in()" in saved()
    assert steps(saved()) == steps(plan("create", has_login=True))
    assert saved().count("within patience\n recovery()\n run") == 2


def test_a_load_that_checks_no_write_gives_way_to_a_recording() -> None:
    guessed = re.sub("expect every.*", NO_WRITE, plan("tag"))
    write(PlanFiles(Path.cwd(), PATH).fresh(guessed, is_recorded=False))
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


def test_waits_for_jobs_precede_the_checks_whatever_their_bound() -> None:
    wait = 'expect every acknowledged shop.create_tag by "red{n}" appears at least once '
    wait += ROWS.format("tags").replace("5s", "90s")
    learn(plan("create", "update"))
    text = plan("create", "update", "tag").replace("checks {\n", f"checks {{\n  {wait}\n")
    record(text)
    assert re.search(r"at least once.*\n together \{\n(.*\n){2}.*create_tag.*exactly once", saved())
    edit("within 90s", "within 3min")
    assert record(text) == f"{PATH} is unchanged"


def test_the_report_omits_a_line_that_only_follows_a_changed_one() -> None:
    def with_outage(seconds: int) -> str:
        hit = "steps hit(time) {\n  pause db for time\n}\n"
        lines = f"  recovery()\n  hit({seconds}s)\n  recovery()\n  hit(9s)\n"
        return f"{plan('create')}\nsteps incidents {{\n{lines}}}\n\n{hit}"

    learn(with_outage(2))

    assert record(with_outage(3)).splitlines() == ["removed hit(2s)", "added hit(3s)"]


def test_new_incidents_replace_the_unedited_ones_and_never_run_beside_others() -> None:
    learn(text := plan("create"))
    edit("at 1s restart db", "at 2s restart db")
    record(re.sub(r"at 1s +restart (\w+)", r"pause \1 for 1s", text))
    assert re.findall(r"at .*|pause.*", saved()) == ["pause api for 1s", "at 2s restart db"]


@pytest.mark.parametrize(
    "folder", ["eighth_release/learned/notes/plans", "ninth_release/learned/ledger/plans"]
)
def test_the_topics_are_those_of_the_released_checksums(folder: str) -> None:
    released = PlanFiles(RELEASES / folder, "service.plan")
    # A load of 0.8.0 has no topics for the two lines that connect its files.
    assert checksums_of(PlanIndex(released.existing())).offered >= released.checksums().offered


def test_a_load_of_release_0_8_0_follows_a_migration_and_keeps_its_edits() -> None:
    folder = RELEASES / "eighth_release/learned/notes/plans"
    for name in ("start.plan", "service_requests.plan"):
        shutil.copy(folder / name, name)
    text, requests = (
        (folder / "service.plan").read_text(),
        Path("service_requests.plan").read_text(),
    )
    Path("service_requests.plan").rename("p_requests.plan")
    write({PATH: text.replace("service_requests", "p_requests")})
    shutil.copy(folder / "service.plan.sum", f"{PATH}.sum")
    learned = re.sub(r'(?s)use "service_r.*?\n|scenario "requests.*?\n}\n\n', "", text)
    learned += re.sub("library.*|.*get_note.*\n", "", requests).replace("Ritiv fir vudovi", "Gido")
    edit(r".*agrees with.*\n| *restart_mid_write.*\n.*\n", "")
    edit("within 5s", "within 9s")
    edit("(get_note.note_id. on web)", r'\1\n xfail duplicate by web_client.create_note "T-1"')
    expected = saved().replace("select text", "select body")

    record(learned.replace("select text", "select body"))

    assert saved() == expected


@pytest.mark.parametrize("path", sorted(LEARNED.glob("*/plans/*.plan")))
def test_a_plan_prints_back_unchanged(path: Path) -> None:
    assert str(file_item(PATH, path.read_text())) == path.read_text()


def test_the_files_own_style_stays() -> None:
    learn(plan("create"))
    existing = Path(PATH).read_text().replace("steps final_checks {\n ", "steps final_checks {")
    existing = existing.replace("5s\n}", "5s }").replace("let patience =", "\n\nlet  patience =")
    write({PATH: "\ufeff" + existing.replace("\n", "\r\n")})
    assert "added" in record(plan("create", "tag"))
    text = Path(PATH).read_bytes().decode()
    assert text.startswith("\ufeff")
    assert "\r\n\r\n\r\nlet  patience" in text
    assert "\n" not in text.replace("\r\n", "")


@pytest.mark.parametrize(
    ("before", "after", "reason"),
    [
        ("steps recovery {", "steps {", "has an error"),
        ("run traffic for", "over", "no workload would send shop.create_tag"),
        ("traffic", "load", "no workload would send shop.create_tag"),
        ("final_checks", "audit", "lacks the block for the new checks of shop.create_tag"),
        ("patience", "limit", "your edits do not fit"),
        ('"compose.yaml"', '"compose.yaml" without db', "your edits do not fit"),
        ('"compose.yaml"', '"compose.yaml" as stack', "your edits do not fit"),
    ],
)
def test_a_plan_that_cannot_take_the_recording_says_why(
    before: str, after: str, reason: str
) -> None:
    learn(plan("create"))
    edit("run traffic for 1s", "wait 1s")
    edit(before, after)
    assert_second_plan(plan("create", "tag"), reason)


def test_a_renamed_operation_does_not_fit_new_lines_that_call_it() -> None:
    learn(plan("create"))
    edit("create_order", "buy")
    assert_second_plan(plan("create", "update"), "your edits do not fit")


@pytest.mark.parametrize("sums", [None, "init 04ec2410\nunknown 0bde9ace\noffered 0459cc57\n"])
def test_a_plan_of_release_0_7_0_stays_as_it_is(sums: str | None) -> None:
    """An earlier release may have given it checksums for the lines that it added."""
    write({PATH: plan("create"), f"{PATH}.sum": sums} if sums else {PATH: plan("create")})
    assert_second_plan(plan("create", "tag"), "no checksums")
