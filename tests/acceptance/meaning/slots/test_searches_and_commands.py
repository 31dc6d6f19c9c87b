"""What computed strings mean where more than their value matters."""

import pytest

from planc.tools.diff.change import STRONGER, WEAKER
from planc.tools.diff.conditions.strictness import compare_amounts

from ..comparison import describe
from ..compiled import HEADER, Project

pytestmark = pytest.mark.process

TALKER = """
service talker {
  python "talker:main"
  param  secret = secret
  param  count = 2 + 3
  ports  http 8000
}
let secret = "whsec+1"
"""
PROGRAM = """
import asyncio

async def main(node):
    print(f"key {node.params['secret']} of {node.params['count']}")
    server = await asyncio.start_server(lambda *_: None, node.ip, node.ports["http"])
    await server.serve_forever()
"""


def verdict(project: Project, declarations: str, *lines: str) -> tuple[str, str]:
    plan = HEADER + declarations + 'scenario "case" {\n' + "\n".join(lines) + "\n}\n"
    (observed,) = project.run([plan])
    return observed.verdict, describe(plan, observed, observed.verdict)


@pytest.mark.parametrize(
    ("search", "wanted"),
    [
        ("contains secret", "failed"),
        ("contains upper(secret)", "passed"),
        ("contains upper(secret) ignoring case", "failed"),
        ('contains "whsec.1"', "passed"),
        ('matches "whsec.1"', "failed"),
        ('starts with "key " + secret', "failed"),
        ("starts with secret", "passed"),
        ('ends with secret + " of 5"', "failed"),
        ("ends with secret", "passed"),
        ('contains secret + "\\nmore"', "inconclusive"),
        ("contains ({ a: 1 }.b or none)", "inconclusive"),
        ("contains [secret]", "refused"),
    ],
)
def test_only_matches_takes_a_pattern(project: Project, search: str, wanted: str) -> None:
    (project.root / "plans/talker.py").write_text(PROGRAM)

    found, shown = verdict(project, TALKER, "expect ready(talker)", f"expect no log line {search}")

    assert found == wanted, shown


@pytest.mark.parametrize(("name", "wanted"), [("X-API-Key", "failed"), ("X-Other", "passed")])
def test_a_mock_has_a_header_in_any_case(project: Project, name: str, wanted: str) -> None:
    found, shown = verdict(
        project,
        'mock provider { GET "/" -> 200 }\n',
        'http GET provider.url + "/" header x-api-KEY 7',
        "let sent = provider.requests[0]",
        f'expect "{name}" not in sent.headers',
    )

    assert found == wanted, shown


@pytest.mark.parametrize(
    "line",
    [
        "eventually n1.running within 1s..2s",
        "let limit = 1s +/- 100ms\nstays for limit n1.running",
        "call api.total() on n1 from any 2 of store",
    ],
)
def test_several_values_are_refused_where_one_is_needed(project: Project, line: str) -> None:
    found, shown = verdict(project, "", line, "expect n1.running")

    assert found == "refused", shown


@pytest.mark.realtime
def test_a_computed_command_is_split(local_project: Project) -> None:
    found, shown = verdict(
        local_project,
        "",
        'let words = "printf %s-%s a {n1.name}"',
        'expect exec words on n1 has output == "a-n1"',
        'expect exec "printf %s {words}" on n1 has output == words',
    )

    assert found == "passed", shown


@pytest.mark.parametrize(
    ("op", "wanted"), [("+", WEAKER), ("*", WEAKER), ("-", STRONGER), ("/", STRONGER)]
)
def test_diff_ranks_a_deadline_by_its_changed_operand(op: str, wanted: object) -> None:
    before, after = ((op, ("name", "base"), ("=", "number", each)) for each in (1, 2))

    assert compare_amounts(before, after, WEAKER) is wanted
