"""Defaults of parameters, a scenario's own mocks, other HTTP methods and a mock's requests."""

from pathlib import Path

import pytest
from tests.support.running import ran
from tests.tools.test_small_plans import changes

from planc.cli.main import main

pytestmark = pytest.mark.process

SERVICE = '''
"""A node that passes each request on to its provider."""
import asyncio
from urllib.parse import urlsplit


async def main(node):
    provider = urlsplit(node.params["provider"])

    async def serve(reader, writer):
        if request := await reader.read(4096):
            answers, requests = await asyncio.open_connection(provider.hostname, provider.port)
            requests.write(request.partition(b" HTTP")[0] + b" HTTP/1.0\\r\\n\\r\\n")
            writer.write(await answers.read())
            requests.close()
        writer.close()

    await (await asyncio.start_server(serve, node.address, 8000)).serve_forever()
'''
HEAD = """plan "Drafts"
let usual = 10
mock bank {
  port 9000
  GET "/items" -> 200 json { query: query }
  MKCALENDAR "/items" -> 201
}
service app {
  python "relay_app:main"
  ports  http 8000
  param  provider = ""
}
cluster web {
  nodes 1 of app as w
  set   provider = bank.url
}
client api {
  search(q, page = 1, size = usual) GET "/items?{q},{page},{size}" returns json.query
  make() MKCALENDAR "/items"
  browse() flow {
    let found = call search("f", 2)
  } returns found
}
"""
DECLINES = 'mock bank { GET "/items" -> 402 }'
DECLINED = 'expect call api.search("a") has code == 402'


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("planc.yaml").touch()
    Path("plans/relay_app.py").write_text(SERVICE)
    return tmp_path


def plan(*bodies, head=HEAD):
    scenarios = (f'scenario "s{i}" {{; {body}\n}}\n' for i, body in enumerate(bodies))
    return head + "".join(scenarios).replace("; ", "\n  ")


def verdicts(project, *bodies):
    return [each.verdict for each in ran(project, plan(*bodies))]


def output(capsys, text, *command):
    Path("plans/small.plan").write_text(text)
    main([*command, "plans/small.plan"])
    return "".join(capsys.readouterr())


def test_a_call_gets_the_defaults_that_it_leaves_out(project):
    assert verdicts(
        project,
        'expect call api.search("a") has value == "a,1,10"',
        'expect call api.search("a", 2, 3) has value == "a,2,3"',
        'expect call api.browse() has value == "f,2,10"',
        'expect call api.search("a", 2) has value == "a,1,10"',
    ) == ["passed", "passed", "passed", "failed"]


def test_a_mock_replaces_the_plans_for_one_scenario(project):
    assert verdicts(
        project,
        f'{DECLINES}; {DECLINED}; expect count(bank.requests) == 1 and bank.url contains ":9000"',
        DECLINED,
        f"{DECLINES}; expect call api.make() has code == 404",
        f"{DECLINES}; cluster web {{ nodes 2 of app as w; set provider = bank.url }}; {DECLINED}",
        'mock mail { GET "/" -> 204 }; expect http GET "{mail.url}/" has code == 204',
    ) == ["passed", "failed", "passed", "passed", "passed"]


def test_any_method_in_capitals_is_sent(project):
    sent = (
        'expect call api.make() has code == 201; expect last(bank.requests).method == "MKCALENDAR"'
    )

    assert verdicts(project, sent) == ["passed"]


def test_the_nodes_of_a_scenarios_cluster_have_bare_names(project):
    head = HEAD + "cluster other { nodes 1 of app as o\nset provider = bank.url }\n"
    text = plan(
        "cluster spares {; nodes 1 of app as x; set provider = bank.url; }; expect x.running",
        head=head,
    )

    assert [each.verdict for each in ran(project, text)] == ["passed"]


@pytest.mark.parametrize(
    ("declaration", "line", "said"),
    [
        ("", "call api.search()", "takes 1 to 3 arguments, not 0"),
        ("workload load on web { client api\nmix search 100% }", "run load for 1s", "makes up"),
        ('client c { get(k) GET "/{k}"\nall(n = 1) GET "/{n}" }', "run c for 1s", "makes up"),
        ('client c { get(k = web.url) GET "/{k}" }', "call c.get()", "known at compile time"),
        ('client c { get(k) DELET "/{k}" }', "call c.get(1)", "did you mean `DELETE`?"),
        ("", 'mock web { GET "/" -> 200 }; wait 1s', "already the name of a cluster"),
        ("", f"{DECLINES}; {DECLINES}; wait 1s", "the scenario declares"),
        ("", "expect bank.requests.length == 1", "write `count(bank.requests)`"),
        ("", 'expect bank.requests[0].body == ""', "has no field `body`"),
        ("", 'expect first(bank.requests).query.base == "USD"', '.query contains "base=VALUE"'),
    ],
)
def test_a_mistake_is_refused(capsys, declaration, line, said):
    assert said in output(capsys, plan(line, head=f"{HEAD}{declaration}\n"), "check")


def test_diff_compares_defaults_and_mocks():
    old = plan(f"{DECLINES}; {DECLINED}")

    assert changes(old, old.replace('search("a")', 'search("a", 1, 10)')) == []
    assert changes(old, old.replace("page = 1", "page = 2"))
    assert changes(old, old.replace("-> 402", "-> 403"))
    assert changes(old, plan(DECLINED))
    earlier = 'scenario "new" { expect call api.make() }\nscenario "s0"'
    assert len(changes(old, old.replace('scenario "s0"', earlier))) == 1


def test_the_tools_know_the_forms(capsys):
    text = plan(f"{DECLINES}; {DECLINED}", f"{DECLINES.replace('402', '403')}; {DECLINED}")

    assert 'it answers `GET "/items" -> 402`' in " ".join(output(capsys, text, "explain").split())
    assert "the same steps" not in output(capsys, text, "lint")
    output(capsys, text.replace("page = 1", "page=1"), "fmt")
    assert "search(q, page = 1, size = usual)" in Path("plans/small.plan").read_text()
