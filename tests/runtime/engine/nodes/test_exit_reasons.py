"""The reason for an exit is found in the output of real programs, behind their backtraces."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from planc_runtime.engine.nodes.log_tail import TAIL, read_end
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.results.fault_selection import before_exit
from planc_runtime.results.fault_summary import FaultSummary

REASON = "the index is missing"
GO = """package main
import ("fmt"; "os"; "runtime"; "time")
func main() {
    for i := 0; i < 900; i++ { go time.Sleep(time.Hour) }
    if os.Args[1] == "panic" { panic("REASON") }
    stacks := make([]byte, 1<<22)
    fmt.Fprintf(os.Stderr, "F0102 volume.go:7] REASON\\n%s", stacks[:runtime.Stack(stacks, true)])
    os.Exit(255)
}"""
NODE = """const error = Object.assign(new Error("REASON"), { code: "E", errno: 2, path: "/data/x" })
function open(depth) { if (depth) open(depth - 1); else throw error }
setTimeout(() => open(20))"""
NODE_EVENT = """const socket = new (require("net").Socket)()
setTimeout(() => socket.destroy(Object.assign(new Error("REASON"), { code: "E" })))"""
JAVA = """class Main {
    static void open(int depth) { if (depth > 0) open(depth - 1); throw new Error("REASON"); }
    public static void main(String[] arguments) {
        try { open(40); } catch (Error e) { new Exception("start", e).printStackTrace(); }
        System.exit(1);
    }
}"""
RUST = """fn main() {
    let _ = std::thread::spawn(|| panic!("REASON")).join();
    std::process::exit(1);
}"""
C = """#include <execinfo.h>
#include <stdio.h>
int open_index(int depth) {
    void *frames[64];
    if (depth) return open_index(depth - 1);
    fputs("fatal: REASON\\n", stderr);
    backtrace_symbols_fd(frames, backtrace(frames, 64), 2);
    return 1;
}
int main(void) { return open_index(30); }"""
PYTHON = """import sys, traceback
print("fatal: REASON", flush=True)
(lambda: (lambda: (lambda: traceback.print_stack())())())()
sys.exit(1)"""
SLOW = pytest.mark.nightly


@pytest.mark.system
@pytest.mark.parametrize(
    ("file", "source", "command"),
    [
        ("main.py", PYTHON, f"{sys.executable} main.py"),
        ("main.py", "raise OSError('REASON')", f"{sys.executable} main.py"),
        ("main.js", NODE, "node main.js"),
        ("main.js", NODE_EVENT, "node main.js"),
        ("main.c", C, "gcc main.c && ./a.out"),
        pytest.param("main.go", GO, "go run main.go fatal", marks=SLOW),
        pytest.param("main.go", GO, "go run main.go panic", marks=SLOW),
        pytest.param("Main.java", JAVA, "java Main.java", marks=SLOW),
        pytest.param("main.rs", RUST, "rustc main.rs && RUST_BACKTRACE=full ./main", marks=SLOW),
        pytest.param("main.rs", RUST, "rustc main.rs && RUST_BACKTRACE=0 ./main", marks=SLOW),
    ],
    ids=lambda value: value[-14:] if "\n" not in value else "",
)
def test_the_reason_is_found(tmp_path: Path, file: str, source: str, command: str) -> None:
    if shutil.which(command.split()[0]) is None:
        pytest.skip(f"needs {command.split()[0]}")
    (tmp_path / file).write_text(source.replace("REASON", REASON))
    log = tmp_path / "log"
    log.write_text("loaded a volume\n" * 30)
    with log.open("ab") as output:
        env = {**os.environ, "GOTRACEBACK": "all"}
        subprocess.run(["sh", "-c", command], cwd=tmp_path, env=env, stdout=output, stderr=output)
    end = read_end(log, tmp_path)
    assert REASON in (end.exception or end.message), log.read_text()[-3000:]
    assert any(REASON in line for line in end.lines)
    assert len(end.lines) == TAIL


def test_the_report_of_a_package_manager_is_not_the_reason(tmp_path: Path) -> None:
    log = tmp_path / "log"
    log.write_text(f"{REASON}\nnpm ERR! code ELIFECYCLE\nnpm ERR!\nnpm error command failed\n")
    assert read_end(log, tmp_path).message == REASON


def test_a_message_after_a_handled_exception_is_the_reason(tmp_path: Path) -> None:
    log = tmp_path / "log"
    log.write_text(f"Error: retrying\n    at open (main.js:1:1)\n\x1b[31m{REASON}\x1b[0m\n\n")
    assert read_end(log, tmp_path)[:2] == ("", REASON)


SURVIVED = (
    "WARN no channel to 2\njava.net.ConnectException: refused\n\tat demo.Net.open(Net.java:1)\n"
)
SHUTDOWN = "INFO auditing is off\nERROR leaving with code 1\n"


@pytest.mark.parametrize(
    ("text", "found"),
    [
        (
            f"{SURVIVED}ERROR cannot load\njava.io.IOException: no image\n\tat demo.A.b(A.java:1)\n"
            "Caused by: java.io.EOFException\n\t... 4 more\njava.lang.RuntimeException: no start\n",
            "java.io.IOException: no image; Caused by: java.io.EOFException",
        ),
        ("ERROR slow\nPANIC:  no checkpoint\nFATAL:  startup failed\n", "PANIC:  no checkpoint"),
        ("[ERROR] InnoDB: bad page\n[ERROR] Aborting\n", "[ERROR] InnoDB: bad page"),
        ("FATAL: wrong password\n" + "INFO served\n" * 100, ""),
        ("INFO will exit on a FATAL error\n[ERROR] bad page\n", "[ERROR] bad page"),
    ],
    ids=["Java", "a fatal line", "only errors", "long ago", "a routine line"],
)
def test_the_cause_precedes_the_shutdown(tmp_path: Path, text: str, found: str) -> None:
    log = tmp_path / "log"
    log.write_text(text + SHUTDOWN)
    assert read_end(log, tmp_path).fatal_line == found


def test_an_exit_names_the_last_fault_of_its_own_node() -> None:
    def fault(kind: str, node: str, start: float, end: float) -> FaultSummary:
        hold = InjectionStatus.INSTALLED
        return FaultSummary(name=kind, kind=kind, targets=[node], start=start, end=end, hold=hold)

    earlier, own = fault("pause", "n1", 0, 1), fault("crash", "n1", 2, 3)
    other, later = fault("partition", "n3", 3, 20), fault("crash", "n1", 11, 12)
    assert before_exit([earlier, own, other, later], "n1", 10) == [own, other]
