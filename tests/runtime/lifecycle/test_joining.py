"""How the nodes of a cluster bootstrap and join: `first`, `peers`, `args` and their order."""

import pytest

from planc.cli.main import main

from .conftest import Project, service

CLUSTER = "cluster store { nodes 3 of app; spare 1 of app }"


@pytest.mark.parametrize(("line", "starts"), [("start one by one", [0, 2, 4]), ("", [0, 0, 0])])
def test_a_node_waits_for_those_before_it(project: Project, line: str, starts: list[int]) -> None:
    summary = project.run(service("app", line, START=2) + CLUSTER, "expect ready(store)")

    assert summary.verdict == "passed", summary.because
    times = [time for index in (1, 2, 3, 4) for time in project.times(f"n{index}")]
    assert times == pytest.approx(starts, abs=0.2)


def test_a_first_node_that_is_never_ready_points_at_the_order(project: Project) -> None:
    app = service("app", "start one by one", START=60)
    summary = project.run(app + CLUSTER, "expect ready(store)")

    assert summary.verdict == "error"
    assert "remove `start one by one`" in summary.because


@pytest.mark.system
def test_a_wrong_port_is_not_blamed_on_the_order(project: Project) -> None:
    app = service("app", "start one by one").replace("7000", "7001").replace("20s", "4s")
    summary = project.run(app + CLUSTER, "expect ready(store)", "local")

    assert ":7000, but is probed at" in summary.because
    assert "one by one" not in summary.because


@pytest.mark.parametrize(
    ("top", "template", "expected"),
    [
        ("", "{first.name} {first.ip}:{first.port.line}", "n1 {n1.ip}:7000"),
        ("", '{peers "{name}" join "," when name != node.name}', "n1,n3,n4"),
        ("", '{peers "{name}" join "," when not spare}', "n1,n2,n3"),
        ('let first = "mine"\n', "{first} {first([7])}", "mine 7"),
    ],
)
def test_a_service_names_its_peers(
    project: Project, top: str, template: str, expected: str
) -> None:
    app = service("app", f'file "seen" = "{template}"')
    summary = project.run(top + app + CLUSTER, f'expect file(n2, "seen") == "{expected}"')

    assert summary.verdict == "passed", summary.because


@pytest.mark.system
def test_args_keep_their_order_and_some_end_with_the_start_up(project: Project) -> None:
    app = """service app {
      command "sh -c 'echo \\"<$*>\\";test -e tried || exec touch tried;echo up;exec sleep 99' sh"
      args once "-new" when node.index == 1
      args once "-join {first.name}" when node.index > 1
      args "data"
      restart always
      ready log "up" within 20s
    }
    cluster store { nodes 2 of app }"""
    summary = project.run(
        app,
        'crash n1; start n1; eventually within 20s captures(log(n1), "<(.*)>") == '
        '["-new data", "-new data", "data"]; '
        'expect captures(log(n2), "<(.*)>") == ["-join n1 data", "-join n1 data"]',
        on="local",
    )

    assert summary.verdict == "passed", summary.because


@pytest.mark.parametrize("is_cluster_first", [False, True])
@pytest.mark.parametrize(
    ("line", "label", "help"),
    [
        ('env SEED = "{n1.ip}"', "", "{first.ip}"),
        ('env SEED = "{store.n1.ip}"', "", "{first.ip}"),
        ('env SEED = "{kv1.ip}"', "as kv", "{first.ip}"),
        ('args "--join"', "", "`args` extends a command"),
    ],
)
def test_a_mistake_gets_one_error_with_a_fix(
    project: Project,
    capsys: pytest.CaptureFixture[str],
    line: str,
    label: str,
    help: str,
    is_cluster_first: bool,
) -> None:
    parts = [service("app", line), f"cluster store {{ nodes 3 of app {label} }}"]
    if is_cluster_first:
        parts.reverse()
    text = "\n".join(['plan "Join"', *parts, 'scenario "it" { expect ready(store) }'])
    (project.root / "plans/join.plan").write_text(text)

    assert main(["check"]) != 0
    output = "".join(capsys.readouterr())
    assert help in output
    assert output.count("error[") == 1, output


def test_a_service_can_name_a_node_without_its_cluster(project: Project) -> None:
    parts = [service("app", 'env SEED = "{db.ip}"'), "cluster store { nodes 3 of app }"]
    parts += [service("data"), "cluster other { nodes 1 of data as db }"]

    summary = project.run("\n".join(parts), "expect ready(store)")

    assert summary.verdict == "passed", summary.because


@pytest.mark.system
def test_args_pass_each_peer_as_an_argument(project: Project) -> None:
    app = """service app {
      command "sh -c 'echo got $#;exec sleep 99' sh"
      args "{peers "{ip}" join " " when name != node.name}"
      ready log "got" within 20s
    }
    cluster store { nodes 3 of app }"""
    summary = project.run(app, 'expect first(captures(log(n1), "got.+")) == "got 2"', on="local")

    assert summary.verdict == "passed", summary.because
