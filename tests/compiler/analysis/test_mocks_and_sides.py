"""What `planc check` says about the routes of a mock, the side `clients` and `latency`."""

from itertools import product

import pytest

from planc import model as m
from planc_vocabulary.route_paths import covers, may_overlap, parameters_in

HEAD = """plan "P"
service app {
  command "app"
  ports http 80, admin 81
}
cluster real { nodes 2 of app }
client api over http on port http { get() GET "/" }
"""
UNREACHABLE, SEQUENCE = "never matches", "part of a sequence"


@pytest.mark.parametrize(
    ("lines", "message"),
    [
        ('GET "/{a}" -> 200\nGET "/{b}" -> 500', UNREACHABLE),
        ('GET "/*" -> 200\nGET "/a/{b}" -> 500', UNREACHABLE),
        ('GET "/a#b" -> 200', UNREACHABLE),
        ('GET "/a" -> 200\nGET "/a?b=1" -> 500', UNREACHABLE),
        ('GET "/a?b={b}" -> 200\nGET "/a?c=2&b=1" -> 500', UNREACHABLE),
        ('GET "/a?b=1" -> 200\nGET "/a?b={b}" -> 500\nGET "/a?b" -> 500\nGET "/a" -> 400', None),
        ('GET "/{id}" -> 503 then 200 per id', None),
        ('GET "/{id}" -> 503 per id', "has none"),
        ('GET "/{a}" -> 200\nGET "/*" -> 500\nHEAD "/a" -> 500', None),
        ('GET "/" -> 503 2 times', "afterwards"),
        ('GET "/" -> 503 1.5 times then 200', "whole number"),
        ('GET "/" -> 503 0 times then 200', "number of responses"),
        ('GET "/" -> 5% -> 503 then 200', SEQUENCE),
        ('GET "/" -> 503 then 5% -> 200', SEQUENCE),
        ('GET "/" -> 503 json {} 2 times then\n200; 5% -> none', None),
        ('GET "/" -> if path == "/" then 200\nelse to\nPUT "/" -> to body "a"', None),
        ("else to real on port http", None),
        ("else to real", "no port is specified"),
        ("else to real on port web", "no port `web`"),
        ("else to api", "not a cluster"),
        ("else to real on port http\nelse to real on port http", "else to"),
        ("else to far on port http", "test network"),
    ],
)
def test_a_mock(found, lines, message):
    far = 'cluster far {\nnodes 1 of app\naddresses "far.invalid"\n}\nlet to = 404\n'
    scenario = 'scenario "s" { expect http GET "{fake.url}/" }'
    messages = [each.message for each in found(f"{HEAD}{far}mock fake {{\n{lines}\n}}\n{scenario}")]

    assert [message in each for each in messages] == [True] if message else not messages, messages


def test_the_relations_of_routes_agree_with_the_paths_that_they_match():
    paths = ["/" + "".join(each) for size in range(6) for each in product("ab/", repeat=size)]
    parts = ("", "\\a", "/", ":x", "*")
    routes = {"/" + "".join(each) for each in product(parts, repeat=3)}
    matches = {r: {path for path in paths if parameters_in(r, path) is not None} for r in routes}

    for first, second in product(routes, repeat=2):
        assert not covers(first, second) or matches[first] >= matches[second]
        assert may_overlap(first, second) or matches[first].isdisjoint(matches[second])


@pytest.mark.parametrize(
    "fault",
    [
        "isolate clients",
        "crash clients",
        "slow links of clients by 1s",
        "partition clients | others",
        "partition clients -> clients",
        "refuse connections to clients from n1",
        'partition clients -> n1 before it sends "*"',
    ],
)
def test_clients_are_only_the_other_side_of_nodes(found, fault):
    [problem] = found(f'{HEAD}scenario "s" {{\n{fault}\nexpect ready(real)\n}}')

    assert "clients" in problem.message


@pytest.mark.parametrize(
    ("declared", "meaning"),
    [("cluster clients { nodes 1 of app }", m.Reference), ("let clients = 4", m.Apply)],
)
def test_only_nodes_hide_the_clients(plan, declared, meaning):
    [scenario] = plan(f'{HEAD}{declared}\nscenario "s" {{ partition clients | real }}').scenarios

    assert isinstance(scenario.body[0].targets[0], meaning)


def test_a_name_of_the_plan_cannot_hide_the_latency(found):
    body = "let latency = 5\nexpect call api.get() has json == latency"
    [error] = found(f'{HEAD}scenario "s" {{\n{body}\n}}')

    assert (error.severity.name, "is the plan's name here" in error.message) == ("ERROR", True)
