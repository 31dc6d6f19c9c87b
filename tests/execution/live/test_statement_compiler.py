"""Typed statements get the compiler's diagnostics, located in the typed text."""

import pytest

from planc.errors import UsageError
from planc.live.statement_compiler import CompileError, PlanSnapshot

LIBRARY = """library "two clusters"
service web {
  command "true"
  ports http 80
}
cluster front { nodes 1 of web }
cluster back { nodes 1 of web }
fault outage { crash front }
steps guard { abort when count(running(front)) == 0 }
steps guarded { guard() }
steps watched { always count(running(front)) == 1 }
client shop over http on port http {
  buy() POST "/orders"
}
steps races {
  explore together {
    call shop.buy() on front.n1
  }
}
"""


@pytest.fixture
def snapshot(tmp_path):
    (tmp_path / "two.plan").write_text(LIBRARY)
    return PlanSnapshot(tmp_path, "two.plan")


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("crsh n1", "crash"),
        ("crash n7", "n7"),
        ("crash back", "`back` was not started"),
        ("over 2s { at 1s abort when count(running(front)) == 0 }", "`abort when` is not allowed"),
        ("guarded()", "`abort when` is not allowed"),
        ("for i in 1..2 { races() }", "`explore together` is not allowed"),
        ("timeout 5s", "already up"),
        ('}\nscenario "other" {\nheal', "already up"),
        ("together {", "error"),
        ('mark "open', "error"),
    ],
)
def test_an_error_is_shown_in_the_typed_text(snapshot, text, message):
    with pytest.raises(CompileError, match=message) as raised:
        snapshot.starting(["front"]).compile(text)
    assert "<statement>:" in str(raised.value)
    assert "two.plan" not in str(raised.value)


def test_a_declaration_is_sent_once_and_later_edits_are_ignored(snapshot, tmp_path):
    compiler = snapshot.starting([])
    (tmp_path / "two.plan").write_text("broken")
    assert ["def outage" in compiler.compile("outage()")[0] for _ in range(2)] == [True, False]


def test_an_unknown_cluster_gets_a_suggestion(snapshot):
    with pytest.raises(UsageError) as raised:
        snapshot.starting(["frnt"])
    assert raised.value.help == "did you mean `front`?"


def test_an_invariant_in_steps_is_noticed(snapshot):
    assert snapshot.starting([]).compile("watched()").has_invariant
