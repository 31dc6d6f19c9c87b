"""Real programs that deadlock on their second start, and the stacks that planc shows of them."""

import asyncio
import re
import runpy
import sys
from types import SimpleNamespace

import pytest

from planc_runtime.checkers.log_backtraces import last_message
from planc_runtime.checkers.stack_dump_parser import Frame, StackTrace
from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.engine.explain.hang_traces import describe_hangs, grouped_stack_traces
from planc_runtime.interfaces.stack_dumps import StackDump
from planc_vocabulary.source_languages import Language
from support.coverage_projects import planc, reported, require_tools, shell, write
from support.docker import require_engine

PYTHON = """import os, threading
def replay():
    lock.acquire()
lock = threading.Lock()
lock.acquire()
if os.path.exists("journal"):
    for _ in range(3):
        threading.Thread(target=replay).start()
    os.rmdir("journal")
else:
    os.mkdir("journal")
threading.Event().wait()
"""
GO = """package main
import ("os"; "os/signal"; "sync"; "syscall"; "time")
func replay(lock *sync.Mutex) { lock.Lock() }
func main() {
    signal.Notify(make(chan os.Signal, 1), syscall.SIGQUIT)
    var lock sync.Mutex
    lock.Lock()
    if os.Mkdir("journal", 0o755) != nil {
        for i := 0; i < 3; i++ { go replay(&lock) }
        os.Remove("journal")
    }
    time.Sleep(time.Hour)
}
"""
JAVA = """package shop;
public class Store {
    static synchronized void replay() {}
    public static synchronized void main(String[] args) throws Exception {
        java.io.File journal = new java.io.File("journal");
        if (!journal.mkdir()) {
            for (int i = 0; i < 3; i++) new Thread(Store::replay).start();
            journal.delete();
        }
        Thread.sleep(3600000);
    }
}
"""
PROGRAMS = {
    "python": ("store.py", PYTHON, "true", f"{sys.executable} {{project}}/store.py"),
    "go": ("main.go", GO, "go build -buildvcs=false -cover -o store", "{project}/store"),
    "java": (
        "src/shop/Store.java",
        JAVA,
        "javac -d out src/*/*",
        "java -cp {project}/out shop.Store",
    ),
}
PLAN = """plan "p"
service store {
  command "sh -c '%s; echo ended'"
  ready exec "test -d journal" within 1min
}
cluster c { nodes 1 of store }
scenario "s" {
  crash n1
  start n1
  wait until not ready(n1) within 1min
  wait 1s
  expect ready(n1)
}
"""


def nightly(*values):
    return pytest.param(*values, marks=pytest.mark.nightly)


@pytest.mark.system
@pytest.mark.only_on("Linux")
@pytest.mark.parametrize(
    ("language", "redirection", "options"),
    [
        ("python", "2>&1 | cat", "local --coverage"),
        ("go", "", "local --coverage"),
        ("java", ">own.log", "local"),
        nightly("java", "", "local --coverage"),
        nightly("python", "", "docker"),
        nightly("go", "", "docker --coverage"),
    ],
)
def test_a_hung_restart_shows_the_frames_of_the_project(tmp_path, language, redirection, options):
    require_tools(language)
    if "docker" in options:
        require_engine()
    file, source, build, command = PROGRAMS[language]
    plan = PLAN % f"{command} {redirection}"
    write(tmp_path, {file: source, "go.mod": "module s\n", "planc.yaml": "", "plans/p.plan": plan})
    shell(build, tmp_path)

    status, output = planc(tmp_path, "run", "--on", *options.split())

    assert status == 1, output
    reports = tmp_path / "reports/p"
    for text in (
        output,
        *(e.read_text() for e in (reports / "junit.xml", reports / "index.html")),
    ):
        assert re.search(rf"3 threads.*\s+{file}:[3?] +\S*replay", text), output
    [folder] = reports.glob("scenarios/*")
    assert "replay" in (folder / "stacks/n1.txt").read_text()
    assert "replay" not in (folder / "logs/n1.log").read_text()
    assert "exited" not in output
    assert "sitecustomize" not in output
    if "--coverage" in options:
        assert reported(tmp_path)[file, 9 if language == "go" else 7]


@pytest.mark.system
@pytest.mark.only_on("Linux")
def test_a_missing_stack_is_mentioned(project):
    text = """service app {
      command "sh -c 'mkdir journal && echo up\\nsleep 600'"
      ready log "up" within 1min
    }
    cluster c { nodes 1 of app }"""
    summary = project.run(text, "crash n1; start n1; expect ready(n1)", "local")
    assert summary.stacks == [
        "no stack trace of n1 could be taken: it has no Go, Java or Python process"
    ]


def test_a_library_file_of_the_same_name_is_not_the_project(tmp_path):
    write(tmp_path, {"server.go": "package main\n\n"})
    own = Frame("main.put", "/image/server.go", 2)
    stacks = [
        StackTrace("select", (Frame("http.serve", "net/http/server.go", e), own)) for e in (1, 2)
    ]
    lines = list(grouped_stack_traces(stacks, SourceTree(tmp_path)))
    assert lines == ["2 threads (select):", "  server.go:2  main.put"]


def test_the_stacks_of_a_crashed_python_do_not_hide_its_message():
    lines = ["Fatal Python error: Aborted", "", "Current thread 0x7f (most recent call first):"]
    lines += ['  File "a.py", line 1 in <module>', "", "Extension modules: a (total: 1)"]
    assert last_message(lines) == lines[0]


def account_of(dump, folder):
    class Process:
        async def kill_with_stack_traces(self):
            return [dump]

    node = SimpleNamespace(display_name="n1", external=False, running=True, node=Process())
    config = SimpleNamespace(root=folder, folder=folder)
    return "\n".join(asyncio.run(describe_hangs([node], config)))


@pytest.mark.parametrize("name", ["café", "仓库", "𠮷"])
def test_python_names_need_not_be_ascii(tmp_path, name):
    source = tmp_path / f"{name}.py"
    code = f"import faulthandler\ndef {name}(): faulthandler.dump_traceback(log)\n{name}()\n"
    source.write_text(code, encoding="utf-8")
    with (tmp_path / "log").open("w") as log:
        runpy.run_path(str(source), {"log": log})
    dump = StackDump(Language.PYTHON, (tmp_path / "log").read_text())
    assert f"{name}.py:2  {name}" in account_of(dump, tmp_path)


@pytest.mark.parametrize("thread", ["VirtualThread-unblocker", "VirtualThread-unparker", "main"])
def test_omitted_virtual_threads_are_mentioned(tmp_path, thread):
    text = f'"{thread}" #30\n   java.lang.Thread.State: RUNNABLE\n\tat a.B.run(B.java:1)\n'
    account = account_of(StackDump(Language.JAVA, text), tmp_path)
    assert ("virtual threads" in account) == (thread != "main")
