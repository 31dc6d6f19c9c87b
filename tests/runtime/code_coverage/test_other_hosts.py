"""Coverage in a runner container, and of programs from older toolchains."""

from pathlib import Path
from types import SimpleNamespace

from planc_runtime.code_coverage.conversion import convert
from planc_runtime.code_coverage.node_folder import Journal
from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.linux.coverage_snapshot import go_counters


def test_a_runner_leaves_the_data_of_node_js_to_the_host(tmp_path: Path) -> None:
    (data := tmp_path / "coverage/nodes/web/v8").mkdir(parents=True)
    (data / "1.json").write_text('{"result": []}')
    Journal("web", has_image=True).write(data.parent)
    assert convert(tmp_path, SourceTree(tmp_path), [], may_defer=True).awaited_nodes == ["web"]


def test_go_before_1_23_is_recognized_by_its_hook() -> None:
    for function, expected in ((b"initHook", True), (b"WriteCountersDir", False)):
        names = b"main.main\0runtime/coverage.%s\0" % function
        program = SimpleNamespace(data=names, content=lambda _: b"")
        assert go_counters.is_instrumented(program) is expected
