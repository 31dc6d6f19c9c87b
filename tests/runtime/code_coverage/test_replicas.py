"""The data of nodes that run the same programs is converted at once."""

from pathlib import Path

import pytest

from planc_runtime.code_coverage.conversion import convert
from planc_runtime.code_coverage.node_folder import Journal
from planc_runtime.code_coverage.readers import go
from planc_runtime.code_coverage.readers.tools import Unreadable
from planc_runtime.code_coverage.source_tree import SourceTree
from support.coverage_projects import write

pytestmark = pytest.mark.only_on("Linux")


def converted(root, monkeypatch, nodes):
    """Convert nodes whose counters are the number of a line. Return the record and the calls."""
    calls = []

    def covdata(command, folder, *_):
        inputs = command[-2].removeprefix("-i=").split(",")
        calls.append(len(inputs))
        lines = [Path(folder, each, "covcounters.a").read_text() for each in inputs]
        if "damaged" in lines:
            raise Unreadable("damaged")
        (folder / "profile").write_text("".join(f"m/a.go:{e}.1,{e}.9 1 1\n" for e in lines))

    monkeypatch.setattr(go, "run_tool", covdata)
    monkeypatch.setattr(go, "require_tool", lambda *_: Path("go"))
    write(root, {"go.mod": "module m\n", "a.go": ""})
    for name, (service, counters) in nodes.items():
        write(root, {f"coverage/nodes/{name}/go/covcounters.a": counters})
        Journal(name, service=service).write(root / "coverage/nodes" / name)
    return convert(root, SourceTree(root), ()), calls


def test_the_tool_runs_once_for_each_service(tmp_path, monkeypatch):
    nodes = {"n1": ("db", "1"), "n2": ("db", "2"), "n3": ("db", "3"), "w1": ("web", "4")}
    record, calls = converted(tmp_path, monkeypatch, nodes)
    assert calls == [3, 1]
    assert record.files["a.go"].hit == {1, 2, 3, 4}
    assert record.by_service == {"db": {"a.go"}, "web": {"a.go"}}
    assert not record.omissions


def test_damaged_data_costs_only_its_own_node(tmp_path, monkeypatch):
    record, _ = converted(tmp_path, monkeypatch, {"n1": ("db", "damaged"), "n2": ("db", "2")})
    assert record.files["a.go"].hit == {2}
    assert [(each.node, each.text) for each in record.omissions] == [("n1", "damaged")]
