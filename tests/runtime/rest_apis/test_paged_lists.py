"""Every check that reads a list tells a page from a loss."""

from pathlib import Path

import pytest

from support.running import ran

from .conftest import plan

CLIENT = (
    'add(v) POST "/notes" json { text: v } returns json.id; '
    'read() GET "/notes" returns json.items.text; table() GET "/all" returns json.items.text'
)
LOST = "expect no acknowledged write is lost"
APPEARS = "expect every acknowledged api.add appears exactly once in call api.read() within 1s"
AGREES = "expect call api.read() agrees with call api.table() within 1s"
PROPERTIES = [f"expect history is {e}" for e in ("set-total", "exactly-once", "linearizable")]
WITH_READS, ONLY_WRITES = "add 80%, read 20%", "add 100%"


@pytest.mark.parametrize("mix", [WITH_READS, ONLY_WRITES])
@pytest.mark.parametrize(
    ("order", "size"), [("oldest", 20), ("newest", 20), ("newest", 7), ("text", 10), ("hash", 25)]
)
@pytest.mark.sampled(5)
def test_a_page_is_inconclusive(project: Path, mix: str, order: str, size: int) -> None:
    checks = [LOST, APPEARS, AGREES, *(PROPERTIES if size == 20 and mix == WITH_READS else ())]

    for each in ran(project, plan(CLIENT, mix, *checks, PAGE=size, ORDER=order)):
        assert each.verdict == "inconclusive", each.because
        assert f"never returned more than {size} rows" in each.because


@pytest.mark.parametrize(
    ("bug", "order", "size", "mix"),
    [
        ("loses the tail", "oldest", 100, ONLY_WRITES),
        ("loses all", "oldest", 0, ONLY_WRITES),
        ("loses all", "oldest", 20, ONLY_WRITES),
        ("loses all", "newest", 10, WITH_READS),
        ("loses one", "oldest", 20, ONLY_WRITES),
        ("loses one", "oldest", 10, WITH_READS),
        ("stops storing", "oldest", 0, WITH_READS),
        ("stops storing", "newest", 10, ONLY_WRITES),
    ],
)
def test_a_loss_that_no_page_explains_fails(
    project: Path, bug: str, order: str, size: int, mix: str
) -> None:
    text = plan(CLIENT, mix, LOST, APPEARS, PAGE=size, ORDER=order, BUG=bug)

    assert [each.verdict for each in ran(project, text)] == ["failed", "failed"]


def test_a_list_below_its_limit_passes(project: Path) -> None:
    text = plan(CLIENT, WITH_READS, LOST, APPEARS, AGREES, PAGE=100)

    assert {each.verdict for each in ran(project, text)} == {"passed"}


@pytest.mark.parametrize(("size", "verdict"), [(0, "failed"), (20, "inconclusive")])
def test_a_page_does_not_show_that_a_row_is_gone(project: Path, size: int, verdict: str) -> None:
    client = CLIENT + '; drop(id) DELETE "/notes/{id}"; ids() GET "/notes" returns json.items.id'
    check = "call api.drop(40); expect no acknowledged api.drop appears in call api.ids() within 1s"

    [summary] = ran(project, plan(client, ONLY_WRITES, check, PAGE=size, BUG="keeps deleted"))

    assert summary.verdict == verdict, summary.because


def test_a_short_list_is_a_loss_if_another_node_returns_more(project: Path) -> None:
    load = "workload load on app {"
    text = plan(CLIENT, ONLY_WRITES, PAGE="{(node.index - 1) * 5}").replace("nodes 1", "nodes 2")
    calls = "".join(
        f'  call api.add("v{n}") on n1\n  call api.add("v{n}") on n2\n' for n in range(9)
    )
    check = (
        "expect every acknowledged api.add per v appears at least once in call api.read() within 1s"
    )

    [summary] = ran(project, f'{text.partition(load)[0]}scenario "it" {{\n{calls}  {check}\n}}\n')

    assert summary.verdict == "failed", summary.because
