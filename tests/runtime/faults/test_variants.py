"""Each variant of a disk fault, a load or a mock fails a broken store and passes its twin."""

import shutil
from collections.abc import Callable
from pathlib import Path

import pytest

from planc_runtime.results.summary import ScenarioSummary
from support.running import ran

PLAN = """plan "Variants"
mock provider {
  GET "/pay/{id}" -> 503 then 200 per id
  GET "/search?q=a%26b" -> 200
}
service app {
  python "twin_store:main"
  ports http 8000
  env BUG = "<bug>"
  env PROVIDER = provider.url
}
client api {
  ask(path) GET "/{path}" returns text
  work()    GET "/work"
}
cluster store { nodes 1 of app }
workload growing on store {
  client api
  clients 1 to 8 over 500ms
  mix work 100%
}
scenario "it" {
  <body>
}
"""
BESIDE = """slow {0}s of n1 by 1500ms
  over 3s {{
    at 0s    expect call api.ask("{0}")
    at 500ms expect call api.ask("state") has value == "busy"
  }}"""
TWINS = {
    "a share": (
        "ignores its threshold",
        """fill disk of n1 to 80%
        expect call api.ask("put")
        fill disk of n1 to 99%
        expect call api.ask("used") has value == "99%"
        expect call api.ask("put") has code == 507""",
    ),
    "read-only": (
        "knows only ENOSPC",
        """fail writes of n1
        expect call api.ask("put") has code == 507
        expect call api.ask("insert") has code == 507
        heal
        expect call api.ask("put")
        expect call api.ask("insert")""",
    ),
    "slow reads": ("blocks its loop", BESIDE.format("read")),
    "slow writes": ("blocks its loop", BESIDE.format("write")),
    "a ramp": ("has a small pool", "stress off\nrun growing for 1s\nexpect error rate == 0%"),
    "per id": ("retries only once", 'expect call api.ask("pay/1")\nexpect call api.ask("pay/2")'),
    "a query": ("does not quote", 'expect http GET "{url(n1, http)}/search/a&b"'),
}
REFUSED = {
    "fill disk": "hole:ENOSPC edge:ENOSPC allocate:ENOSPC",
    "fail writes": "flag "
    + " ".join(
        f"{name}:EROFS"
        for name in "patch reserved hole edge allocate writable create truncate rename sync".split()  # noqa: SIM905
    ),
}
BACKENDS = pytest.mark.parametrize(
    "on",
    [
        pytest.param("sim", marks=pytest.mark.process),
        pytest.param("local", marks=pytest.mark.system),
    ],
)
pytestmark = pytest.mark.only_on("Linux")

type Run = Callable[[str, str, str], ScenarioSummary]


@pytest.fixture
def run(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Run:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "plans").mkdir()
    (tmp_path / "planc.yaml").write_text("plans: plans\n")
    shutil.copy(Path(__file__).with_name("twin_store.py"), tmp_path / "plans")

    def run(bug: str, body: str, on: str) -> ScenarioSummary:
        [summary] = ran(tmp_path, PLAN.replace("<bug>", bug).replace("<body>", body), on)
        return summary

    return run


@BACKENDS
@pytest.mark.parametrize(("bug", "body"), TWINS.values(), ids=TWINS)
def test_a_variant_tells_a_broken_store_from_its_twin(
    run: Run, bug: str, body: str, on: str
) -> None:
    healthy = run("", body, on)

    assert healthy.verdict == "passed", healthy.because
    assert run(bug, body, on).verdict == "failed"


@BACKENDS
@pytest.mark.parametrize(("fault", "refused"), REFUSED.items(), ids=REFUSED)
def test_a_fault_refuses_exactly_its_calls(run: Run, fault: str, refused: str, on: str) -> None:
    check = 'expect call api.ask("refused") has value == "{}"'
    summary = run("", f"{fault} of n1\n{check.format(refused)}\nheal\n{check.format('')}", on)

    assert summary.verdict == "passed", summary.because


@pytest.mark.process
@pytest.mark.parametrize(
    "fault",
    [
        "fill disk of n1 to 99%",
        "fail writes of n1",
        "slow reads of n1 by 1s",
        "slow writes of n1 by 1s",
    ],
)
def test_a_fault_that_meets_no_call_is_inconclusive(run: Run, fault: str) -> None:
    summary = run("", f'{fault}\nexpect call api.ask("state")', "sim")

    assert (summary.verdict, summary.faults[0].met) == ("inconclusive", 0)


@pytest.mark.system
@pytest.mark.parametrize(
    ("bug", "is_named"), [("prefers io_uring", True), ("needs io_uring", True), ("", False)]
)
def test_the_result_names_a_node_that_was_refused_io_uring(
    run: Run, bug: str, is_named: bool
) -> None:
    summary = run(bug, 'slow disk of n1 by 1ms\nexpect call api.ask("put")', "local")

    assert any("refused io_uring to n1" in each for each in summary.remarks) is is_named


@pytest.mark.process
@pytest.mark.parametrize(
    ("ramp", "verdict"),
    [("1 to 8 over 1s", "failed"), ("1 to 8 over 1h", "passed"), ("4 to 1 over 1s", "passed")],
)
def test_the_stress_run_keeps_to_the_ramp(run: Run, ramp: str, verdict: str) -> None:
    body = f"stress on\nrun growing for 2s with clients {ramp}\nexpect error rate == 0%"

    assert run("has a small pool", body, "sim").verdict == verdict
