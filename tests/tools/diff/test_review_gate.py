"""`--fail-on unproven` stops what may weaken a test, and lets everyday edits through."""

import pytest

from planc.cli.main import main

LOOP = """for i in [1, 2] {
    let cart = call api.fill("cart-{i}")
    expect cart.size > 1.5 * (i + 1)
  }"""
UNROLLED = """let one = call api.fill("cart-1")
  expect one.size > 1.5 * 2
  let two = call api.fill("cart-2")
  expect two.size > 1.5 * 3"""
CRASHES = "for n in [n1, n2] { crash n for 1s }"
FILES = {
    "planc.yaml": "backend: sim\n",
    "app.py": "PRICE = 1\ndef main(node): ...\n",
    "plans/checks.py": "import app\ndef is_right(): return True\n",
    "plans/a.plan": f"""plan "Carts"
service shop {{
  python "app:main"
  ports http 8000
}}
cluster web {{ nodes 2 of shop }}
client api over http on port http {{
  write(k, v) PUT "/{{k}}" body "{{v}}"
  fill(cart) POST "/carts/{{cart}}" returns json
  twice(cart) flow {{
    call fill(cart)
    call fill(cart)
  }}
}}
workload users on web {{
  client api
  mix fill 50%, twice 40%, write 10%
}}
scenario "it holds" {{
  {LOOP}
  run users for 5s {{
    {CRASHES}
  }}
  repeat 2 times {{ restart n1 }}
  expect p99 latency of fill < 1s
  expect n1.restarts > 2.5 * n2.restarts
  expect python "checks:is_right"()
}}
""",
}
HARMLESS = {
    "the service": [("PRICE = 1", "PRICE = 2")],
    "renamed operations": [("fill", "stock"), ("twice", "again")],
    "a renamed client too": [("fill", "stock"), ("api", "carts")],
    "a new operation": [("  twice(cart) flow", '  health() GET "/"\n  twice(cart) flow')],
    "an unrolled loop": [(LOOP, UNROLLED)],
    "an unrolled repeat": [("repeat 2 times { restart n1 }", "restart n1\n  restart n1")],
    "unrolled and tighter": [(LOOP, UNROLLED), ("< 1s", "< 500ms")],
}
SUSPECT = {
    "a looser factor": [("2.5 *", "0.5 *")],
    "a looser limit": [("< 1s", "< 2s")],
    "the code of a check": [("return True", "return 1")],
    "another mix": [("50%, twice 40%", "10%, twice 80%")],
    "a name with a meaning": [("write", "note")],
    "renamed and redirected": [("fill", "stock"), ("/carts/", "/other/")],
    "unrolled and looser": [(LOOP, UNROLLED.replace("* 3", "* 2"))],
    "unrolled and moved": [(LOOP, ""), ("  expect p99", f"{UNROLLED}\n  expect p99")],
    "unrolled into overlaps": [(CRASHES, "crash n1 for 1s\n    crash n2 for 1s")],
}
ACCEPT = ("--accept", "agreed")


@pytest.fixture
def gate(tmp_path, capsys):
    def run(edits, value="unproven", options=()):
        assert all(any(old in text for text in FILES.values()) for old, _ in edits)
        for side, applied in (("old", ()), ("new", edits)):
            (tmp_path / side / "plans").mkdir(parents=True, exist_ok=True)
            for name, text in FILES.items():
                for old, new in applied:
                    text = text.replace(old, new)
                (tmp_path / side / name).write_text(text)
        status = main(
            ["diff", str(tmp_path / "old"), str(tmp_path / "new"), "--fail-on", value, *options]
        )
        output = capsys.readouterr().out
        assert "not compared" not in output, output
        return status, output

    return run


@pytest.mark.parametrize("edits", HARMLESS.values(), ids=HARMLESS)
def test_a_harmless_edit_passes(gate, edits):
    status, output = gate(edits)
    assert status == 0, output


@pytest.mark.parametrize("edits", SUSPECT.values(), ids=SUSPECT)
def test_any_other_edit_needs_one_line(gate, edits):
    status, output = gate(edits)
    assert (status, "--accept" in output) == (1, True), output
    assert gate(edits, options=ACCEPT)[0] == 0


def test_the_earlier_values_keep_their_meaning(gate):
    assert gate(SUSPECT["a looser factor"], "weaker")[0] == 0
    assert gate(SUSPECT["a looser factor"], "weaker,different", ACCEPT)[0] == 1
    status, output = gate(HARMLESS["the service"], "different")
    assert (status, "1 code against" in output) == (1, True)
