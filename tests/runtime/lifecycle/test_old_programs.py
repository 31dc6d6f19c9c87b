"""A program is old after an edit of any package that it was built from, and of no other."""

import os
import shutil
import subprocess
import sys
import time

import pytest

from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.engine.startup.stale_programs import newer_source

from .test_own_programs import SERVER, TS, app, edited, write

pytestmark = [pytest.mark.system, pytest.mark.only_on("Linux")]

# The files whose names begin with `+` are sources of the program.
GO = {
    "go.mod": "module x.org/m\ngo 1.20\nrequire x.org/lib v0.0.0\nreplace x.org/lib => ../lib\n",
    "+cmd/api/main.go": 'package main\nimport (\n c "x.org/m/test/conf"\n // "x.org/m/old"\n)\n'
    "func main() { print(c.A, c.Page) }",
    "cmd/api/a_gen.go": "//go:build ignore\n\npackage tool",
    "+test/conf/a.go": 'package conf\nimport "x.org/lib"\nimport _ "embed"\nconst A = lib.B\n'
    "//go:embed page.html\nvar Page string",
    "+test/conf/page.html": "a",
    "test/conf/a_test.go": "package conf",
    "test/conf/a_windows.go": "package conf\nfunc F() {}",
    "old/a.go": "package old",
    "cmd/other/main.go": "package main",
    "../lib/go.mod": "module x.org/lib\ngo 1.20\n",
    "+../lib/b.go": "package lib\nconst B = 1",
}
PACKAGE = '[package]\nname = "{}"\nversion = "0.1.0"\nedition = "2021"\n[dependencies]\n'
RUST = {
    "Cargo.toml": '[workspace]\nresolver = "2"\nmembers = ["api", "other"]\n'
    '[workspace.dependencies]\nstore = { path = "store" }',
    "api/Cargo.toml": PACKAGE.format("api") + "store.workspace = true",
    "+api/src/main.rs": "fn main() { store::a::b::f() }",
    "api/src/bin/tool.rs": "fn main() {}",
    "store/Cargo.toml": PACKAGE.format("store") + 'base = { path = "../../base" }',
    "+store/src/lib.rs": "pub mod a;\n#[cfg(test)]\nmod checks;",
    "+store/src/a.rs": "pub mod b;",
    "+store/src/a/b.rs": "pub fn f() {}",
    "store/src/checks.rs": "",
    "../base/Cargo.toml": PACKAGE.format("base"),
    "+../base/src/lib.rs": "",
    "other/Cargo.toml": PACKAGE.format("other"),
    "other/src/main.rs": "fn main() {}",
}
C = {
    "+srv/main.c": '#include "net/a.h" // see doc/net\nint serve() { return 0; }\nint main() {}',
    "+include/net/a.h": '#include "table.def"',
    "+include/net/table.def": "",
    "include/disk/a.h": "",
    "cli/main.c": "int parse_flags() { return 0; }\nint main() {}",
}
JAVA = {
    "+api/shop/Api.java": "package shop; public class Api { store.Rows rows; }",
    "+store/store/Rows.java": "package store; public class Rows {}",
    "tool/tool/Tool.java": "package tool; class Tool {}",
}
JAVAC = "javac -d classes api/shop/Api.java store/store/Rows.java"
NESTED = "jar cf rows.jar -C classes store && jar cf api.jar rows.jar -C classes shop"
WORKSPACE = {
    "+api/src/main.ts": 'import "@shop/store"\nimport type { A } from "@shop/types"',
    "+store/src/index.ts": 'import "./rows.js"',
    "+store/src/rows.ts": "",
    "store/package.json": '{"exports": {".": {"require": "./dist/index.js"}}}',
    "types/index.ts": "",
    "types/package.json": "{}",
    "ui/src/main.ts": "",
}
LINK = (
    "mkdir -p node_modules/@shop api/dist store/dist && ln -s ../../store ../../types "
    "node_modules/@shop && touch store/dist/rows.js && cp store/src/index.ts store/dist/index.js"
)
MAPPED = {
    "+src/main.js": "",
    "+../store/rows.js": "",
    "src/tool.js": "",
    "dist/all.js": "",
    "dist/all.js.map": '{"sources": ["../src/main.js", "../../store/rows.js"]}',
}
CARGO = "cargo build -q --offline --target-dir target -p api --bin api"


@pytest.mark.deterministic
@pytest.mark.parametrize(
    ("files", "build", "program"),
    [
        pytest.param(GO, "go build -buildvcs=false -trimpath ./cmd/api", "api", id="go"),
        pytest.param(RUST, CARGO, "target/debug/api", id="cargo", marks=pytest.mark.nightly),
        pytest.param(RUST, f"{CARGO} && cp target/debug/api server", "server", id="cargo-copy"),
        pytest.param(C, "cc -Iinclude srv/main.c -o api", "api", id="c"),
        pytest.param(JAVA, JAVAC, "classes", id="classes", marks=pytest.mark.nightly),
        pytest.param(JAVA, f"{JAVAC} && {NESTED}", "api.jar", id="nested-jar"),
        pytest.param(
            WORKSPACE,
            f"{LINK} && echo 'require(\"@shop/store\")' >api/dist/main.js",
            "api/dist/main.js",
            id="workspace",
        ),
        pytest.param(
            WORKSPACE, f"{LINK} && touch api/dist/main.js", "api/dist/main.js", id="bundle"
        ),
        pytest.param(MAPPED, "touch dist/all.js", "dist/all.js", id="source-map"),
    ],
)
def test_exactly_its_sources_make_a_program_old(tmp_path, monkeypatch, files, build, program):
    if shutil.which(build.split()[0]) is None:
        pytest.skip(f"cannot run {build}")
    (root := tmp_path / "project").mkdir()
    monkeypatch.chdir(root)
    write({name.lstrip("+"): text for name, text in files.items()})
    subprocess.run(build, shell=True, check=True)
    found = []
    for name in (each.lstrip("+") for each in files if not each.startswith("dist/")):
        assert newer_source(program, SourceTree(root)) is None
        edited(name)
        found.append(newer_source(program, SourceTree(root)))
        os.utime(name, (time.time() - 60,) * 2)
    assert [*filter(None, found)] == [each[1:] for each in files if each.startswith("+")]


@pytest.mark.parametrize(
    ("build", "command", "remark"),
    [
        (
            "cc -shared -fPIC rows.c -o librows.so && "
            "cc main.c -o server -L. -lrows '-Wl,-rpath,$ORIGIN'",
            "./server",
            "librows.so is older than rows.c",
        ),
        (JAVAC, "java -cp classes", "classes is older than store/store/Rows.java"),
        (
            f"{JAVAC} && mkdir lib && jar cf lib/rows.jar -C classes store",
            "java -cp lib/*",
            "lib/rows.jar is older than store/store/Rows.java",
        ),
        (
            f"{JAVAC} && jar cf rows.jar -C classes store && jar cfm api.jar MF -C classes shop",
            "java -jar api.jar",
            "rows.jar is older than store/store/Rows.java",
        ),
    ],
    ids=["shared-library", "classes", "wildcard", "manifest"],
)
@pytest.mark.sampled(1)
def test_an_old_library_gets_a_remark(project, build, command, remark):
    if shutil.which(build.split()[0]) is None:
        pytest.skip(f"cannot run {build}")
    write({name.lstrip("+"): text for name, text in JAVA.items()})
    write({"MF": "Class-Path: rows.jar\n", "serve.sh": SERVER})
    write({"rows.c": "int f() { return 0; }", "main.c": "int f(); int main() { return f(); }"})
    subprocess.run(build, shell=True, check=True)
    edited(remark.split()[-1])
    service = app(f'command "./serve.sh {command}"', 'cwd "{project}"')
    [found] = project.run(service, "expect n1.running", "local").old_programs
    assert found.startswith(remark)


FIXTURE = """from planc.fixture import cluster_fixture
cluster = cluster_fixture("plans/p.plan")
def test_it(cluster): pass
"""


def test_plain_pytest_and_the_fixture_print_the_remark(project):
    scenario = 'scenario "it" { expect n1.running }\n'
    write({**TS, "dist/api.js": SERVER, "test_mine.py": FIXTURE})
    write({"plans/p.plan": 'plan "p"\n' + app('command "{project}/dist/api.js"') + scenario})
    edited("src/a.ts")
    env = {k: v for k, v in os.environ.items() if not k.startswith("PYTEST_")}
    command = [
        sys.executable,
        "-m",
        "pytest",
        "-q",
        "--planc-backend=local",
        "plans",
        "test_mine.py",
    ]

    output = subprocess.run(command, env=env, capture_output=True, text=True).stdout

    assert "2 passed" in output
    for source in ("planc", "PytestWarning"):
        assert f"{source}: dist/api.js is older than src/a.ts" in output
