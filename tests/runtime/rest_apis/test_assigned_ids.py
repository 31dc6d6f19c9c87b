"""The line that `planc check` prints for an API that assigns ids gives true verdicts."""

import re
from pathlib import Path

import pytest

from planc.diagnostics import Severity
from planc.pipeline import check
from support.running import ran

from .conftest import plan

LOST = "expect no acknowledged write is lost"
POST = 'POST "/notes" json { text: v }'
GET = 'GET "/notes/{id}"'
CLIENTS = {
    "plain": f"create(v) {POST} returns json.id; fetch(id) {GET} returns json.text",
    "verbs": f"add(v) {POST} returns json.id; get(id) {GET} returns json.text",
    "only a read": f"post_note(v) {POST} returns json.id; read(id) {GET} returns json",
    "nested id": f"create(v) {POST} returns json.data.id; show(id) {GET}",
    "whole reply": f'create(v) {POST} returns json; show(id) GET "/wrapped/{{id}}" returns json',
    "envelope": f"create(v) {POST} returns json.data; show(id) {GET} returns json",
    "location": f"create(v) {POST} returns headers.location; show(id) {GET} returns json.text",
    "whole location": f'create(v) {POST} returns headers["Location"]; show(url) GET "{{url}}"',
    "a guessed key": (
        'add(title, v) POST "/notes" json { title: title, text: v } returns json.id; '
        f"read(id) {GET}"
    ),
    "no GET": f"create(v) {POST} returns json.id",
    "only a list": f'create(v) {POST}; notes() GET "/notes" returns json.items',
    "list of texts": f'create(v) {POST}; notes() GET "/notes" returns json.items.text',
    "two fields": (
        'create(name, title) POST "/notes" json { name: name, text: title } returns json.id; '
        f"show(id) {GET}"
    ),
}


def advice(project: Path, text: str) -> str:
    (project / "plans/small.plan").write_text(text)
    [warning] = check(root=project, cache=False).diagnostics
    assert (warning.code, warning.severity) == ("PLC0583", Severity.WARNING)
    return warning.help


@pytest.mark.parametrize("client", CLIENTS.values(), ids=CLIENTS)
@pytest.mark.sampled(3)
def test_the_printed_line_tells_a_healthy_service_from_one_that_reuses_ids(
    project: Path, client: str
) -> None:
    mix = f"{client.partition('(')[0]} 100%"
    *added, line = re.findall("`([^`]+)`", advice(project, plan(client, mix, LOST)))
    client = "; ".join([client, *added])

    [healthy] = ran(project, plan(client, mix, line))
    [broken] = ran(project, plan(client, mix, line, BUG="reuses ids"))

    assert (healthy.verdict, broken.verdict) == ("passed", "failed"), (
        healthy.because,
        broken.because,
    )
    assert "4 missing" in broken.because


@pytest.mark.parametrize("bug", ["loses all", "loses one", "stops storing"])
def test_the_printed_line_finds_lost_writes(project: Path, bug: str) -> None:
    client = CLIENTS["whole reply"]
    [line] = re.findall("`([^`]+)`", advice(project, plan(client, "create 100%", LOST)))

    assert ran(project, plan(client, "create 100%", line, BUG=bug))[0].verdict == "failed"


@pytest.mark.parametrize(
    ("client", "expected"),
    [
        (f"create(v) {POST}; fetch(id) {GET}", "as with `returns json.id`; then replace"),
        ('create(name) POST "/notes" json { text: name } returns json.id', "write `value name`"),
        ('create(k, v) PUT "/notes/{k}" json { text: v }', "write `as write`"),
        (f"create(v) as enqueue {POST}", "at-least-once"),
    ],
)
def test_the_advice_names_what_the_client_lacks(project: Path, client: str, expected: str) -> None:
    assert expected in advice(project, plan(client, "create 100%", LOST))


@pytest.mark.parametrize(
    "prop",
    [
        "linearizable", "sequential", "read-your-writes", "serializable", "at-least-once",
        "queue-total", "set-total", "counter-total", "bank-total", "mutually-exclusive", "fenced",
        "watch-ordered", "replicas-equal",
    ],
)  # fmt: skip
@pytest.mark.sampled(5)
def test_check_predicts_that_a_checker_lacks_its_operations(project: Path, prop: str) -> None:
    text = plan(CLIENTS["plain"], "create 100%", f"expect history is {prop}")

    assert "write `as " in advice(project, text)
    assert ran(project, text)[0].verdict == "inconclusive"
