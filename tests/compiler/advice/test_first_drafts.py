"""The message about a newcomer's line leads to the fix, and a fix that it offers compiles."""

import pytest

from planc.diagnostics import Severity
from planc.lint.fixes import apply
from planc.pipeline import check

PLAN = """plan "x"
use "other.plan" as other
service app {
  command "app {param.lifetime}"
  ports   http 8000
  param   lifetime = 60
  # service
}
cluster web {
  nodes 2 of app
  # cluster
}
mock billing {
  POST "/charge" -> 200
  # mock
}
client shop over http on port http {
  show(id) GET "/items/{id}" returns json
  drop(id) DELETE "/items/{id}"
  visit(v) flow {
    call show(v)
    # flow
  }
  # client
}
workload load on web {
  client shop
  # workload
}
scenario "s" {
  let found = call shop.show(1)
  # scenario
}
"""
LIBRARIES = {
    "other.plan": 'library "other"\nlet patience = 5s\n',
    "unused.plan": 'library "unused"\nsteps warm_up { wait 1s }\n',
}
FIXES = """
scenario: expect n1.metrics.requests_total > 0 => expect metric(n1, "requests_total") > 0
scenario: expect length(found) == 1 => expect count(found) == 1
scenario: expect found.id == 1, "it is the first" => expect found.id == 1 # it is the first
scenario: expect found.headers.Retry-After == "1" => expect found.headers["Retry-After"] == "1"
scenario: expect call shop.show(1) fails on n1 => expect call shop.show(1) on n1 fails
scenario: expect shop.show(1) has code == 404 => expect call shop.show(1) has code == 404
scenario: shop.drop(1) => call shop.drop(1)
scenario: let r = shop.show(1) => let r = call shop.show(1)
scenario: eventually within 5s { expect n1.running } => eventually within 5s n1.running
scenario: http GET "http://a/" headers { A: found.id, B: "c" } => header A found.id header B "c"
scenario: repeat 5 times call shop.drop(1) => repeat 5 times { call shop.drop(1) }
scenario: wait patience => wait other.patience
scenario: warm_up() => use "unused.plan"
scenario: steps "a" { let t = 1 }; steps "b" { call shop.drop(t) } => let t = none; steps "a" { set
service: env TTL = "{lifetime}" => env TTL = "{param.lifetime}"
service: env PORT = "{http}" => env PORT = "{port.http}"
cluster: depends on postgres_nodes => use "planc/postgres"
client: headers { A: "b", "X-Y": "z" } => header A "b"; header "X-Y" "z"
workload: mix show => mix show 100%
workload: mix shop.show 100% => mix show 100%
scenario: expect found has code == 200 => expect found.code == 200
scenario: never within 2s n1.running => stays for 2s not (n1.running)
mock: GET "/a" -> 429 2 times header A "1" then 200 => -> 429 header A "1" 2 times then 200
mock: GET "/a" -> reset => GET "/a" -> none
mock: GET "/a" returns 200 { a: 1 } => GET "/a" -> 200 json { a: 1 }
mock: GET "/a" -> 503, 503, 200 delay 1s => GET "/a" -> 503 then 503 then 200 after 1s
"""
HELPS = """
scenario: expect call shop.show(1) has body.id == 1 => the body of the response is `json`
scenario: expect call shop.show(1) has name == "a" => write `value.name`
scenario: expect call shop.drop(1) has value == 1 => only an operation with `returns`
scenario: expect shop.show(1).id == 1 => after `let NAME =`
scenario: expect all(1 == 1) => name a list
scenario: expect n1.metrics["a"] > 1 => `metric(n1, "NAME")`
scenario: call show(1) => `call CLIENT.show(...)`
workload: mix show("noisy") 100% => `noisy() flow {
flow: expect call show(v) has v == 1 => use one of its fields
cluster: depends on billing => remove it
client: headers {; A: "b"; } => `header Authorization
"""


def rows(table):
    lines = (each.replace("; ", "\n  ").split(": ", 1) for each in table.strip().splitlines())
    return [(place, *rest.split(" => ")) for place, rest in lines]


def diagnose(text, folder):
    for name, content in {**LIBRARIES, "a.plan": text}.items():
        (folder / name).write_text(content)
    return list(check([folder / "a.plan"], root=folder, cache=False).diagnostics)


@pytest.mark.parametrize(("place", "line", "corrected"), rows(FIXES))
def test_the_fix_is_the_corrected_line(place, line, corrected, tmp_path):
    text = PLAN.replace(f"# {place}", line)

    (error,) = diagnose(text, tmp_path)
    fixed = apply(text, error.fix)

    assert corrected in fixed, error.help
    assert [each for each in diagnose(fixed, tmp_path) if each.severity is Severity.ERROR] == []


@pytest.mark.parametrize(("place", "line", "words"), rows(HELPS))
def test_the_help_names_what_was_meant(place, line, words, tmp_path):
    (error,) = diagnose(PLAN.replace(f"# {place}", line), tmp_path)

    assert words in error.help


def test_a_node_needs_its_cluster_only_if_another_cluster_has_its_name(tmp_path):
    clusters = "cluster a { nodes 2 of app as w }\ncluster b { nodes 2 of app as %s }\n"
    text = PLAN.replace("# scenario", "crash w1") + clusters

    (error,) = diagnose(text % "w", tmp_path)

    assert error.help == "qualify it with a cluster: `a.w1`"
    assert diagnose(text % "v", tmp_path) == []


@pytest.mark.parametrize(
    ("last_run", "codes"), [("run crowd on web for 1s", []), ("run crowd for 1s", ["PLC0485"])]
)
def test_a_workload_needs_no_cluster_if_each_run_names_one(last_run, codes, tmp_path):
    text = PLAN.replace("# scenario", f"run crowd on large for 1s\n{last_run}")
    text = text.replace("shop.show(1)", "shop.show(1) on web")
    text += "cluster large { nodes 4 of app as l }\nworkload crowd { client shop }\n"

    assert [each.code for each in diagnose(text, tmp_path)] == codes


@pytest.mark.parametrize(("last_mix", "errors"), [("with mix show 100%", 0), ("", 1)])
def test_the_mix_of_each_run_leaves_out_an_operation_with_a_default(last_mix, errors, tmp_path):
    runs = f"run pages for 1s with mix show 100%\nrun pages for 1s {last_mix}"
    client = 'client pages {\nshow(id) GET "/{id}"\npage(after = 0) GET "/?after={after}"\n}\n'

    assert len(diagnose(PLAN.replace("# scenario", runs) + client, tmp_path)) == errors


def test_an_aggregate_of_observations_keeps_their_unit(tmp_path):
    line = "expect max(cpu(web)) < 90% and sum(memory([n1, n2])) < 1GB"

    assert diagnose(PLAN.replace("# scenario", line), tmp_path) == []
