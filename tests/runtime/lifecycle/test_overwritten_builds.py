"""Tests of builds that write to one path."""

from contextlib import closing
from pathlib import Path

import pytest

from planc_host.system_calls import locks
from planc_runtime.engine.builds.build_commands import provide_builds
from planc_runtime.engine.options import Options
from planc_runtime.engine.scenario_config import BuildUse
from planc_runtime.plan.declarations.entities import Service

from .test_own_programs import SERVER, write

pytestmark = [pytest.mark.process, pytest.mark.only_on("Linux")]


class Scenarios:
    """Builds for one scenario of a run after another."""

    def __init__(self) -> None:
        self.lines: list[str] = []
        self.root, self.options, self.builds = Path.cwd(), Options(run_id="run"), BuildUse()
        self.announce, self.line, self.close = self.lines.append, str, self.builds.release

    def start(self, *commands: str) -> None:
        self.close()
        provide_builds([Service("app", ".", build_command=list(commands))], self)


@pytest.fixture
def scenarios(project):
    write({"release": "release", "debug": "debug"})
    with closing(Scenarios()) as run:
        yield run


@pytest.mark.parametrize(
    "commands",
    [
        ["cp KIND out"],
        ["sh -c 'touch KIND.log; cmp KIND out || cp KIND out'"],
        ["cp KIND config", "cp config out"],
        ["rm -f out", "cp -n KIND out"],
        ["ln -sf KIND out"],
    ],
)
def test_each_scenario_gets_its_own_build(scenarios, commands):
    write({"out": "release"})
    for kind in ("release", "debug") * 2:
        scenarios.start(*(each.replace("KIND", kind) for each in commands))
        assert Path("out").read_text() == kind


def test_an_output_that_planc_cannot_see_is_built_again(scenarios, tmp_path_factory):
    out = tmp_path_factory.mktemp("elsewhere") / "out"
    write({"build.sh": f"cp $1 {out}"})
    for kind in ("release", "debug") * 2:
        scenarios.start(f"sh build.sh {kind}")
        assert out.read_text() == kind


@pytest.mark.parametrize(("earlier", "count"), [((), 2), (("release.out", "debug.out"), 3)])
def test_independent_builds_do_not_alternate(scenarios, earlier, count):
    write(dict.fromkeys(earlier, "old"))
    for kind in ("release", "debug") * 3:
        scenarios.start(f"cp {kind} {kind}.out")
    assert sum(line.startswith("building") for line in scenarios.lines) == count


def test_a_build_waits_for_a_running_scenario(scenarios, monkeypatch):
    scenarios.start("cp release out")
    lock, seen = locks.lock, []

    def end_scenario_if_blocked(descriptor, shared):
        try:
            lock(descriptor, shared=shared, wait=False)
        except BlockingIOError:
            seen.append(Path("out").read_text())
            scenarios.close()

    monkeypatch.setattr(locks, "lock", end_scenario_if_blocked)
    with closing(Scenarios()) as other:
        other.start("cp release out")
        assert not seen
        other.start("cp debug out")
    assert seen == ["release"]


@pytest.mark.system
@pytest.mark.parametrize(("difference", "verdict"), [("", "passed"), ("#", "error")])
def test_two_services_cannot_have_different_programs_at_one_path(project, difference, verdict):
    write({"a": SERVER, "b": SERVER + difference})
    text = "".join(
        f'service {e} {{ build command "cp {e} out"; command "{{project}}/out" }}\n' for e in "ab"
    )
    text += "cluster c { nodes 1 of a; nodes 1 of b }"
    summary = project.run(text, "expect n1.running", "local")
    assert summary.verdict == verdict, summary.because
    assert ("the build of service 'b' has replaced" in summary.because) == bool(difference)
