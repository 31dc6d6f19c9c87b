"""Names that resolve to one node, as `getaddrinfo` on another node sees them."""

import pytest

from planc.cli.main import main

from .conftest import Project, service

SYSTEM = (
    service("app")
    + """
service store {
  python "programs:claimant"; ports http 8000; status GET "/" on http
  role leader when status.role == "lead"
}
client admin over http on port http { become(role) POST "/{role}" }
cluster db { nodes 3 of store as db; alias "Writer" to db3; alias "primary" to leader }
cluster web { nodes 1 of app as front; depends on db }
fault move(target) { crash target }"""
)


def resolves(name: str, node: str, how: str = "expect") -> str:
    return f'{how} call dns.resolve("{name}") on front has value == {node}.ip'


@pytest.mark.parametrize("on", ["sim", pytest.param("local", marks=pytest.mark.system)])
def test_names_move_by_statement_and_with_a_role(project: Project, on: str) -> None:
    soon = "eventually within 20s"
    steps = [
        "expect ready(web) and ready(db)",
        resolves("writer", "db3"),
        'move alias "writer" to db1',
        resolves("writer", "db1"),
        'move alias "WRITER" to db2; heal db1',
        resolves("writer", "db2"),
        "heal",
        resolves("writer", "db3"),
        resolves("primary", "db2", soon),
        # The former leader goes on claiming the role.
        'call admin.become("lead") on db3',
        resolves("primary", "db3", soon),
        "repeat 5 times { wait 70ms; " + resolves("primary", "db3") + " }",
        "move(db3)",
        resolves("primary", "db2", soon),
    ]
    summary = project.run(SYSTEM, "; ".join(steps), on)
    assert summary.verdict == "passed", summary.because


def test_a_move_that_no_node_notices_has_no_effect(project: Project) -> None:
    own = 'cluster db { nodes 2 of store as db; alias "writer" to db2 }'
    summary = project.run(SYSTEM, own + '; move alias "writer" to db1 for 1s; expect ready(db)')
    assert summary.verdict == "inconclusive", summary.because
    assert "no node looked writer up" in summary.because


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ('move alias "writter" to db1', "has an alias `writter` that can move"),
        ('move alias "writer" to front', "only to one node of `db`"),
        ('move alias "writer" to db', "only to one node of `db`"),
        ('cluster c { nodes 1 of app; alias "x" to leader }', "neither a node nor a role"),
        ('cluster c { nodes 1 of app; alias "db1" to n1 }', "is already the name"),
    ],
)
def test_mistakes_are_reported(
    project: Project, capsys: pytest.CaptureFixture[str], line: str, message: str
) -> None:
    text = f'plan "p"\n{SYSTEM}\nscenario "s" {{ {line}; expect ready(web) }}\n'
    (project.root / "plans/p.plan").write_text(text.replace("; ", "\n"))
    assert main(["check"]) == 1
    assert message in "".join(capsys.readouterr())
