"""A measure gets the same treatment however it is written: stress run, excuses and recheck."""

from pathlib import Path

import pytest
from tests.acceptance.ground_truth.runner import run_plan

pytestmark = pytest.mark.process

APP = """
import asyncio, json, threading

def spin():
    while True:
        pass

async def main(node):
    seen, leads = 0, node.name == "n1"

    async def serve(reader, writer):
        nonlocal seen, leads
        try:
            while head := await reader.readuntil(b"\\r\\n\\r\\n"):
                path = head.split()[1].decode()
                seen += path == "/conflict" and node.name == "n2"
                leads = path == "/lead" or (leads and path != "/resign")
                if path == "/spin":
                    threading.Thread(target=spin, daemon=True).start()
                body = {
                    "/metrics": f'hits_total{{code="200",kind="2xx"}} 5\\n'
                    f'hits_total{{code="503",kind="5xx"}} {seen}\\n',
                    "/status": json.dumps({"leads": leads}),
                }.get(path, "{}").encode()
                status = {"/conflict": b"409", "/made?n=1": b"201"}.get(path, b"200")
                writer.write(b"HTTP/1.1 %b -\\r\\nContent-Length: %d\\r\\n" % (status, len(body)))
                writer.write(b"\\r\\n" + body)
                await writer.drain()
        except (asyncio.IncompleteReadError, ConnectionError):
            writer.close()

    await (await asyncio.start_server(serve, node.ip, node.ports["http"])).serve_forever()
"""
PLAN = """plan "Measures"
service app {
  python "app:main"
  ports  http 8000
  status GET "/status" on http returns json
  role   leader when status.leads
}
cluster web { nodes 2 of app }
client api {
  ping()     GET "/ping"
  conflict() GET "/conflict"
  make()     POST "/made" query { n: 1 } body ""
  both() flow {
    call ping()
    call make()
  }
  note(v)    POST "/note" json { share: v }
  lead()     GET "/lead"
  resign()   GET "/resign"
  spin()     GET "/spin"
}
client other { make() GET "/other" }
workload traffic on web {
  client  api
  clients 4
  rate    40/s
  mix     ping 50%, conflict 50%
}
scenario "it holds" {
  BODY
}
"""
RUN = "run traffic for 3s\n"
HITS = 'increase of metric "hits_total"'


def summary_of(body: str, folder: Path):
    return run_plan(folder, PLAN.replace("BODY", body), files={"app.py": APP}).summary


@pytest.mark.parametrize(
    ("check", "verdict"),
    [
        (f"expect {HITS} with {{ code: 500..599 }} of web == 0", "failed"),
        (f"expect {HITS} with {{ code: [400..499, 502] }} of web == 0", "passed"),
        (f'expect {HITS} with {{ code: ["502", "503"] }} of web == 0', "failed"),
        (f"expect {HITS} with {{ kind: 500..599 }} of web == 0", "inconclusive"),
        (f"expect 2 * {HITS} of web < 5", "failed"),
        (f"expect not ({HITS} of web > 5)", "failed"),
        (f"expect all({HITS} of n < 5 for n in web)", "failed"),
        ("expect throughput on n1 + throughput on n2 within 5% of throughput", "passed"),
        ("expect throughput on n1 > 90% * throughput", "failed"),
        ("expect leader_changes(web) == 0", "passed"),
    ],
)
def test_verdict(check: str, verdict: str, tmp_path: Path) -> None:
    summary = summary_of(RUN + check, tmp_path)

    assert summary.verdict == verdict, summary.because


@pytest.mark.parametrize(
    "check",
    [
        "let served = availability\n expect served >= 99%",
        "expect 1 - error rate >= 0.99",
        "expect all(availability on n >= 99% for n in web)",
    ],
)
def test_a_pass_names_its_excuse(check: str, tmp_path: Path) -> None:
    summary = summary_of(RUN + check, tmp_path)

    assert summary.verdict == "passed", summary.because
    assert "declined request" in summary.model_dump_json()


@pytest.mark.parametrize(
    "body",
    [
        f"{RUN} let usual = throughput\n {RUN} expect usual < 45/s and throughput in usual +/- 2/s",
        f"{RUN} expect count(traffic.requests) == 120",
        f"{RUN} expect count(traffic.requests + traffic.requests) == 240",
        f"{RUN} expect count([1] + traffic.requests) == 121",
        f"{RUN} expect traffic.requests != []",
        f"{RUN} expect count(reversed(traffic.requests)) == 120",
        f"{RUN} let sent = count(traffic.requests)\n expect sent == 120",
        f"{RUN} when throughput > 45/s {{ expect false }}",
        "run traffic for 8s { always throughput < 50/s }",
        "run traffic for 8s { eventually within 5s throughput in 35/s..45/s }",
        "run traffic until throughput in 35/s..45/s within 8s",
        "run traffic for 3s { abort when throughput > 90/s or error rate > 50% }",
    ],
)
def test_only_the_declared_load_is_measured(body: str, tmp_path: Path) -> None:
    summary = summary_of(f'{body}\n expect no log line matches "panic"', tmp_path)

    assert summary.verdict == "passed", summary.because


def codes(operation: str, code: int) -> str:
    own = f'r.code for r in traffic.requests if r.operation == "{operation}"'
    return f"expect min({own}) == {code} and max({own}) == {code}"


@pytest.mark.parametrize("mix", ["ping 40%, make 40%, conflict 20%", "both 80%, conflict 20%"])
def test_each_request_has_its_code_and_what_it_sent(mix: str, tmp_path: Path) -> None:
    lines = [
        f"run traffic for 1s with mix {mix}",
        codes("ping", 200),
        codes("make", 201),
        codes("conflict", 409),
        "let made = first([r for r in traffic.requests if r.status == 201])",
        'expect [made.method, made.path, made.query, made.text] == ["POST", "/made", "n=1", ""]',
        'expect "/ping" in traffic.requests.path',
    ]
    summary = summary_of("\n".join(lines), tmp_path)

    assert summary.verdict == "passed", summary.because


@pytest.mark.parametrize("check", ["r.code != 201", 'r.path != "/made"', 'r.headers != "a"'])
def test_a_wrong_claim_about_requests_fails(check: str, tmp_path: Path) -> None:
    body = f"run traffic for 1s with mix make 100%\n expect all({check} for r in traffic.requests)"

    assert summary_of(body, tmp_path).verdict == "failed"


@pytest.mark.parametrize(("most", "verdict"), [(2, "passed"), (1, "failed")])
def test_changes_of_the_leader_are_counted(most: int, verdict: str, tmp_path: Path) -> None:
    hand_over = "call api.resign() on {0}\n call api.lead() on {1}\n"
    hand_over += "wait until leader(web) == {1} within 5s\n"
    body = "wait until leader(web) == n1 within 5s\n"
    body += hand_over.format("n1", "n2") + hand_over.format("n2", "n1")
    body += f"expect leader_changes(n2) == 1\n expect leader_changes(web) <= {most}"

    summary = summary_of(body, tmp_path)

    assert summary.verdict == verdict, summary.because
    assert summary.expectations[0].result == "passed"


def test_a_path_is_that_of_the_client_of_the_run(tmp_path: Path) -> None:
    body = "run traffic for 1s with client other, mix make 100%\n"
    summary = summary_of(body + 'expect traffic.requests[0].path == "/other"', tmp_path)

    assert summary.verdict == "passed", summary.because


@pytest.mark.system
def test_cpu_tells_a_spinning_node_from_an_idle_one(tmp_path: Path) -> None:
    lines = [
        "call api.spin() on n1",
        "eventually within 20s cpu(n1) > 5%",
        "eventually within 20s cpu(n2) < 5%",
        "expect max(cpu(web)) == 0%",
    ]
    plan = PLAN.replace("BODY", "\n".join(lines))

    summary = run_plan(tmp_path, plan, backend="local", files={"app.py": APP}).summary

    assert [each.result for each in summary.expectations][:3] == ["passed", "passed", "failed"]


@pytest.mark.parametrize(
    "use",
    [
        "crash n2 for 100 * max latency",
        "let slowest = max latency\n slow links of n2 by slowest..2 * slowest for 1s",
        "call api.note(availability)",
        "let shares = [availability]\n call api.note({ all: shares })",
    ],
)
def test_a_fault_or_a_request_gets_a_plain_number(use: str, tmp_path: Path) -> None:
    allowed = 'allow idle-faults "only the statement is tested"\n'
    summary = summary_of(f"{allowed}{RUN}{use}\n expect n1.running", tmp_path)

    assert summary.verdict == "passed", summary.because
