"""The tests and results that planc reads from the reports of real runners, and from variants."""

from pathlib import Path

import pytest

from planc_runtime.suites.junit import tally
from planc_runtime.suites.junit_cases import InvalidReport, parse_cases

pytestmark = pytest.mark.unit
FAILS, SKIPS = '<failure message="no"/>', "<skipped/>"
PYTEST_FAILURES = "fails", "always", "setup", "teardown", "both", "sub"


def read(*texts, has_succeeded=False):
    return tally([parse_cases(e.encode()) for e in texts], has_succeeded=has_succeeded)


def real(name, **options):
    return read((Path(__file__).parent / f"real_reports/{name}.xml").read_text("utf-8"), **options)


def case(content="", attributes='name="t"'):
    return f"<testcase {attributes}>{content}</testcase>"


def suite(*cases, name=""):
    return f'<testsuite name="{name}">{"".join(cases)}</testsuite>'


@pytest.mark.parametrize(
    ("name", "passed", "skipped", "failed"),
    [
        ("pytest", 2, 3, [f"test_api.test_{e}" for e in PYTEST_FAILURES]),
        ("pytest-collection", 0, 0, ["broken_test"]),
        ("newman", 4, 0, ["dropped", "script", "twice"]),
        ("newman-iterations", 1, 0, ["page"]),
        ("jest", 7, 1, ["orders fails", "orders > twice"]),
        (
            "vitest",
            4,
            2,
            ["api.test.mjs > orders > fails", "api.test.mjs.twice", "broken.test.mjs"],
        ),
        ("node", 3, 4, ["orders > old > lists", "twice", "broken.test.mjs"]),
        ("node-todo", 1, 1, []),
        ("node-parent", 1, 0, ["the JUnit report"]),
        ("gotestsum-rerun", 6, 1, []),
        ("gotestsum-rerun-fails", 5, 1, ["shop.TestAlways"]),
        ("gotestsum-count", 3, 1, ["shop.TestFlaky", "shop.TestTable/flaky", "shop.TestTable"]),
        ("gotestsum-build", 0, 0, ["shop > TestMain"]),
        ("surefire", 2, 1, ["shop.ApiTest.fails"]),
        ("k6", 0, 0, ["k6 > checks rate==1", "k6 > http_req_failed rate==0"]),
    ],
)
def test_a_real_report_needs_no_status(name, passed, skipped, failed):
    report = real(name)
    assert (len(report.passed), len(report.skipped), [*report.failed]) == (passed, skipped, failed)


def test_files_that_did_not_load_are_no_tests_that_ran():
    for name in ("pytest-collection", "gotestsum-build"):
        assert real(name).unloaded == {*real(name).failed}
    assert real("vitest").unloaded == {"broken.test.mjs"}
    assert not any(real(name).unloaded for name in ("pytest", "newman", "surefire", "jest"))


def test_suites_tell_tests_of_one_name_apart():
    report = real("node")
    assert "orders > lists" in report.passed
    assert "users > lists" in report.skipped


@pytest.mark.parametrize(
    "written",
    [
        lambda a, b: [suite(case(a), case(b))],
        lambda a, b: [suite(case(a)), suite(case(b))],
        lambda a, b: [suite(case(a), name="pytest"), suite(case(b), name="pytest")],
        lambda a, b: [suite(suite(case(a), name="s"), suite(case(b), name="s"))],
        lambda a, b: [suite(suite(case(a), name="s"), suite(suite(case(b), name="s"), name="s"))],
        lambda a, b: [suite(case(a, 'name="t" file="a"'), case(b, 'name="t" file="b"'))],
    ],
)
def test_a_namesake_hides_no_skipped_test(written):
    for other in ("", SKIPS):
        assert read(*written("", other)).passed & read(*written(SKIPS, other)).skipped
        assert read(*written(other, "")).passed & read(*written(other, SKIPS)).skipped


def test_names_depend_on_neither_the_time_nor_the_order_of_suites():
    a, b = suite(case(), case("", 'name="a"')), suite(case(SKIPS), case("", 'name="b"'))
    first = read(suite(a, b, name="run 2026-01-02T03:04:05Z"))
    assert first == read(suite(b, a, name="run 2026-01-02T03:04:09Z"))


@pytest.mark.parametrize(
    ("text", "is_excused"),
    [
        (suite(case(FAILS), case(FAILS), case()), True),
        (suite(case(SKIPS + FAILS)), True),
        (suite(case(), case(FAILS)), False),
        (suite(case(FAILS), case(SKIPS)), False),
        (suite(suite(case(FAILS), name="s"), suite(case(), name="s")), False),
        (suite(case(FAILS, 'name="t" line="1"'), case("", 'name="t" line="9"')), False),
        (suite(case(), '<error message="no"/>'), False),
    ],
)
def test_only_the_runners_own_status_excuses_a_failure(text, is_excused):
    assert read(text).failed
    assert bool(read(text, has_succeeded=True).failed) != is_excused


def test_a_todo_explains_no_other_failure():
    todo = case(f'<skipped type="todo"/>{FAILS}')
    assert read(f"<testsuites>{todo}<!-- fail 1 --></testsuites>").failed


def test_documents_may_follow_one_another():
    one = f'<?xml version="1.0"?>{suite(case())}\n'
    assert read(one * 2).passed == {"t", "t (2)"}
    for broken in ("", "text", one + one[:-9]):
        with pytest.raises(InvalidReport):
            read(broken)


def test_names_and_messages_are_redacted():
    failed = case('<failure message="got token=abc123"/>', 'name="logs in[password=abc123]"')
    assert read(suite(failed)).failed == {"logs in[password=***]": "got token=***"}
