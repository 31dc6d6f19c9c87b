"""Only the project's own programs get advice on how to measure them."""

import shutil

import pytest

from planc_runtime.code_coverage import omissions
from planc_runtime.code_coverage.node_folder import Journal, NodeFolder, Program
from planc_runtime.code_coverage.source_tree import SourceTree
from planc_vocabulary.source_languages import Language
from support.coverage_projects import planc, write


@pytest.mark.parametrize("is_bundled", [True, False])
@pytest.mark.parametrize("sources", [[], ["a.c", "a.go", "a.rs"]])
@pytest.mark.parametrize(
    "program",
    [
        Program("/usr/lib/postgresql/bin/postgres", Language.C),
        Program("/usr/bin/etcd", Language.GO, go_module="go.etcd.io/etcd"),
        Program("/usr/bin/java", Language.JAVA),
    ],
)
def test_a_third_party_server_gets_no_advice(program, sources, is_bundled, tmp_path):
    write(tmp_path, dict.fromkeys([*sources, *["A.java"] * is_bundled], ""))
    node = NodeFolder(tmp_path, Journal("db", programs=[program], is_bundled=is_bundled))

    (note,) = omissions.of_node(node, SourceTree(tmp_path), {}, ())

    assert note.text.endswith("third-party code never counts")
    assert note.own_language is None


@pytest.mark.system
def test_a_bundled_library_is_recognized(tmp_path):
    if shutil.which("redis-server") is None:
        pytest.skip("redis-server is missing")
    plan = """plan "cache"
use "planc/redis"
cluster one { nodes 1 of redis }
scenario "up" { expect ready(n1) }
"""
    write(tmp_path, {"plans/cache.plan": plan})

    status, output = planc(tmp_path, "run", "--on", "local", "--coverage")

    assert status == 0, output
    assert "is the server of a bundled library" in output
    assert "gcc" not in output
