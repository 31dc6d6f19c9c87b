"""Tests of when a copy of its result replaces a `setup` command, and when it must not."""

import asyncio
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from planc.cli.main import main
from planc_runtime.backends.local.setups import judgement, packed_tree, store
from planc_runtime.backends.local.setups.store import Record, Store
from planc_runtime.backends.local.setups.write_back import write_back

from .conftest import Project

on_local = pytest.mark.system
COPIED, KEPT = "copied the result", "later runs get a copy"
PROGRAM = "command \"sh -c 'cat out && echo up && exec sleep 1000'\""


@pytest.fixture(autouse=True)
def cache(tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch) -> Path:
    folder = tmp_path_factory.mktemp("cache") / "setups"
    folder.mkdir()
    monkeypatch.setattr(Store, "of_user", classmethod(lambda cls: cls(folder)))
    monkeypatch.setattr(judgement, "SHORTEST", 0)
    monkeypatch.setattr(judgement, "TICK", 0)
    monkeypatch.setattr(judgement, "_dates", lambda moment: ())
    return folder


def services(project: Project, word: str, **scripts: str) -> str:
    """Return a cluster for each script, which its node runs as its `setup`."""
    text = ""
    for name, script in scripts.items():
        file = project.root / f"{name}.sh"
        if not file.exists():
            file.write_text(f"set -e\n{script}\n")
        text += f"""service {name}_service {{
          {PROGRAM}
          setup {word} "sh {file} {{node.data}}"
          ready log "up" within 60s
        }}
        cluster {name} {{ nodes 1 of {name}_service }}
        """
    return text


def run(project: Project, text: str, body: str = "") -> dict[str, tuple[str, str]]:
    """Return for each node the sentence about its `setup`, and the file `out` that it found."""
    shutil.rmtree(project.root / "reports", ignore_errors=True)
    names = [line.split()[1] for line in text.splitlines() if line.strip().startswith("cluster")]
    checks = "; ".join(f'eventually within 60s log({name}.n1) contains "up"' for name in names)
    summary = project.run(text, f"{body}; {checks}", "local")
    assert summary.verdict.value == "passed", summary.because
    [folder] = (each.parent for each in project.root.glob("reports/**/events.jsonl"))
    log = folder / "setups.log"
    lines = log.read_text().splitlines() if log.exists() else []
    said = dict(line.removeprefix("setup 1 of ").split(": ", 1) for line in lines)
    found = {}
    for file in (folder / "logs").glob("*n?.log"):
        node = file.stem.replace("-", ".") if "-" in file.stem else f"{names[0]}.{file.stem}"
        found[node.removesuffix(".n1")] = said.get(node, ""), file.read_text().partition("up\n")[0]
    return found


@on_local
def test_only_a_result_that_repeats_is_reused_unasked(project):
    text = services(
        project,
        "",
        fixed="t=$(mktemp); echo seed > $t; cat $t > out; rm $t",
        clock="date +%s%N > out",
        identity="cat /proc/sys/kernel/random/uuid > out",
    )
    first, second, third = (run(project, text) for _ in range(3))
    assert "if a later run leaves the same" in first["fixed"][0]
    assert KEPT in second["fixed"][0]
    assert COPIED in third["fixed"][0]
    assert third["fixed"][1] == "seed\n"
    for name in ("clock", "identity"):
        assert "`setup once`" in third[name][0]
        assert len({each[name][1] for each in (first, second, third)}) == 3
    [summary] = project.root.glob("reports/**/summary.json")
    remarks = json.loads(summary.read_text())["remarks"]
    assert sum("write `setup once`" in each for each in remarks) == 2


@on_local
def test_even_once_runs_a_command_whose_effect_no_copy_has(project):
    connect = "import socket; socket.socket().connect_ex(('127.0.0.1', 9))"
    cases = {
        "talks": (f'{sys.executable} -IS -c "{connect}"', "uses the network"),
        "appends": (f"echo x >> {project.root}/count", "outside the node's directory"),
        "escapes": (f"ln -s {project.root}/count l; echo x >> l", "outside the node's directory"),
        "removes": (f"rm {project.root}/flag", "outside the node's directory"),
        "stays": ("sleep 1000 &", "leaves a process"),
        "bakes": ('echo "$1" > conf', "the path of this run's directory"),
        "peeks": ("ls ../talks.n1 || true", "differs from run to run"),
        "pipes": ("mkfifo pipe", "special file"),
    }
    scripts = {name: f"echo > out\n{script}" for name, (script, _) in cases.items()}
    text = services(project, "once", **scripts)
    (project.root / "flag").touch()
    for _ in range(2):
        found = run(project, text)
        assert {
            name: found[name][0] for name in cases if cases[name][1] not in found[name][0]
        } == {}
    assert not (project.root / "count").exists()


@on_local
def test_no_copy_hides_that_an_earlier_command_has_changed_an_input(project):
    seed = project.root / "seed"
    seed.write_text("real\n")
    text = services(project, "once", db=f"cat {seed} > out")
    changing = text.replace("setup once", f"setup always \"sh -c 'echo own >{seed}'\"\nsetup once")

    def found(plan: str) -> str:
        project.run(plan, "expect db.n1.running", "local")
        return next(project.root.glob("reports/**/n1.log")).read_text().split()[1]

    assert [found(each) for each in (changing, text, changing)] == ["own", "real", "own"]


@on_local
def test_a_change_to_anything_that_it_read_runs_the_command_again(project):
    root = project.root
    for folder in ("early", "late", "steps"):
        (root / folder).mkdir()
    for name, content in {"seed": "a", "one": "a", "two": "b", "late/tool": "echo a"}.items():
        (root / name).write_text(f"{content}\n")
    (root / "late/tool").chmod(0o755)
    (root / "current").symlink_to("one")
    (root / "chosen").symlink_to("one")
    scripts = {
        "script": "echo a > out",
        "content": f"cat {root}/seed > out",
        "link": f"cat {root}/current > out",
        "through": f"ln -s {root}/chosen l; cat l > out",
        "mounts": f"cat /etc/mtab > /dev/null || true; cat {root}/seed > out",
        "absent": f"if [ -e {root}/extra ]; then echo b; else echo a; fi > out",
        "listed": f"ls {root}/steps > out",
        "program": f"PATH={root}/early:{root}/late tool > out",
        "variable": "echo $FLAVOUR > out",
        "same": "echo b > out",
    }
    text = services(project, "once", **scripts)
    text = text.replace("variable_service {", 'variable_service {\n env FLAVOUR = "a"')
    assert [said for said, _ in run(project, text).values() if KEPT not in said] == []
    assert [said for said, _ in run(project, text).values() if COPIED not in said] == []

    before = (root / "seed").stat()
    (root / "seed").write_text("b\n")
    os.utime(root / "seed", ns=(before.st_atime_ns, before.st_mtime_ns))
    (root / "script.sh").write_text("echo b > out\n")
    for link in ("current", "chosen"):
        (root / link).unlink()
        (root / link).symlink_to("two")
    (root / "extra").touch()
    (root / "steps/b").touch()
    (root / "early/tool").write_text("echo b\n")
    (root / "early/tool").chmod(0o755)
    found = run(project, text.replace('FLAVOUR = "a"', 'FLAVOUR = "b"'))
    assert {name: out for name, (_, out) in found.items()} == dict.fromkeys(scripts, "b\n")
    assert [name for name, (said, _) in found.items() if COPIED in said] == ["same"]


@on_local
def test_nodes_share_no_identity_and_runs_share_no_data(project, cache):
    text = services(project, "once", db="cat /proc/sys/kernel/random/uuid > out")
    text = text.replace("nodes 1", "nodes 2")
    spoil = "exec \"sh -c 'echo spoiled >> out'\" on db.n1"
    first, second, third = (run(project, text, spoil) for _ in range(3))
    assert first["db"][1] != first["db.n2"][1]
    assert first["db"][1] == second["db"][1] == third["db"][1]

    for file in cache.iterdir():
        os.truncate(file, file.stat().st_size // 2)
    assert KEPT in run(project, text)["db"][0]
    for file in cache.iterdir():
        file.write_bytes(b"?" + file.read_bytes()[1:])
    assert KEPT in run(project, text)["db"][0]
    shutil.rmtree(cache)
    assert KEPT in run(project, text)["db"][0]
    assert run(project, text.replace("setup once", "setup always"))["db"][0] == ""


@on_local
def test_a_scenario_with_a_fault_in_the_first_start_runs_the_command(project):
    text = services(project, "once", db="cat /proc/sys/kernel/random/uuid > out")
    text = text.replace("cat out &&", "cat out && echo x > state &&")
    prepared = run(project, text)["db"][1]
    fault = 'together {; start db.n1; crash db.n1 before it writes "state" for 10ms; }'
    said, out = run(project, text, fault)["db"]
    assert said == ""
    assert prepared not in out


@on_local
def test_a_spare_node_is_set_up_when_it_starts(project):
    text = services(project, "once", db="cat /proc/sys/kernel/random/uuid > out")
    text = text.replace("of db_service }", "of db_service; spare 1 of db_service }")
    body = 'start db.n2; eventually within 60s log(db.n2) contains "up"'
    first, second = (run(project, text, body) for _ in range(2))
    assert COPIED in second["db.n2"][0]
    assert first["db"][1] != first["db.n2"][1] == second["db.n2"][1]


IS_OBSERVED = """import ctypes, sys
libc = ctypes.CDLL(None, use_errno=True)
libc.syscall(425, 0, None)  # io_uring_setup
is_observed = ctypes.get_errno() == 38
"""
INTERRUPTED = """import os, signal
open("out", "a").write("begun\\n")
signal.signal(signal.SIGALRM, lambda *_: None)
signal.setitimer(signal.ITIMER_REAL, 5e-5, 5e-5)
has_found = all(os.path.exists("/etc") for _ in range(5000))
# Any other call could be interrupted too, and then the command would fail.
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGALRM])
signal.setitimer(signal.ITIMER_REAL, 0)
if not has_found:
    open("out", "a").write("missed\\n")
"""


@on_local
def test_a_command_that_the_observer_has_disturbed_begins_again(project):
    (project.root / "signals.py").write_text(INTERRUPTED)
    text = services(project, "once", signals=f"{sys.executable} -IS {project.root}/signals.py")
    first, second = (run(project, text)["signals"] for _ in range(2))
    assert first[1] == second[1] == "begun\n"
    assert COPIED in second[0]


@on_local
def test_a_command_that_needs_io_uring_runs_unobserved(project):
    file = project.root / "ring.py"
    file.write_text(f"{IS_OBSERVED}sys.exit(is_observed)")
    if subprocess.run([sys.executable, "-IS", file], check=False).returncode:
        pytest.skip("this kernel has no io_uring")
    text = services(project, "once", ring=f"echo begun >> out; {sys.executable} -IS {file}")
    for _ in range(2):
        assert run(project, text)["ring"] == (
            "ran, because it fails while planc observes it",
            "begun\n",
        )


@on_local
def test_no_copy_takes_the_directory_from_the_process_of_an_earlier_command(project):
    text = services(project, "once", db="echo a > out")
    helper = "setup always \"sh -c 'sleep 1000 &'\"\n setup once"
    project.run(text.replace("setup once", helper), "expect db.n1.running", "local")
    [log] = project.root.glob("reports/**/setups.log")
    assert "an earlier command has left a process" in log.read_text()


@on_local
def test_a_folder_that_appears_meanwhile_keeps_the_result_from_being_used(project):
    new, wait = project.root / "new", "for _ in $(seq 600); do {} && break; sleep 0.05; done"
    text = services(
        project,
        "once",
        waits=f"[ -d {new} ] || echo > looked; {wait.format(f'[ -d {new} ]')}; echo > out",
        makes=f"{wait.format('find ../.. -name looked | grep -q .')}; mkdir {new}; echo > out",
    )
    assert "changed meanwhile" in run(project, text)["waits"][0]


@on_local
@pytest.mark.parametrize(("word", "runs"), [("", 2), ("once", 1)])
def test_a_remark_names_a_copy_that_is_unasked_or_precedes_a_failure(project, word, runs):
    text = services(project, word, db="echo a > out")

    def has_remark(body: str) -> bool:
        return any("`setup` of db_service" in e for e in project.run(text, body, "local").remarks)

    assert not any(has_remark("expect not db.n1.running") for _ in range(runs))
    assert has_remark("expect not db.n1.running")
    assert has_remark("expect db.n1.running") == (word == "")


def test_an_extension_replaces_the_words_with_the_commands(project):
    Path("plans/p.plan").write_text(
        f'plan "p"\nservice s {{\n{PROGRAM}\nsetup once "a"\nsetup always "b"\n}}\n'
        'cluster c { nodes 1 of s }\nextend c { setup "c" }\n'
        'scenario "it" { expect c.n1.running }\n'
    )
    assert main(["compile", "plans/p.plan"]) == 0
    assert Path("generated/test_p.py").read_text().count("setup_reuse") == 1


@pytest.mark.process
def test_a_copy_equals_its_original(tmp_path):
    original = tmp_path / "original"
    (original / "closed").mkdir(parents=True)
    (original / "closed/file").write_bytes(os.urandom(70_001))
    (original / "empty").touch(0o750)
    (original / os.fsdecode(b"\xff")).symlink_to("nowhere")
    os.link(original / "closed/file", original / "twin")
    with (original / "sparse").open("wb") as file:
        file.seek(1 << 24)
        file.write(b"x")
        file.truncate(1 << 25)
    with (original / "reserved").open("wb") as file:
        os.posix_fallocate(file.fileno(), 0, 1 << 20)
    if os.geteuid() == 0:
        os.chown(original / "empty", 12, 34)
    (original / "closed").chmod(0o500)

    with (tmp_path / "pack").open("w+b") as pack:
        tree = packed_tree.scan(original, 1 << 22, pack=pack.fileno())
        packed_tree.unpack(tree.entries, pack.fileno(), tmp_path / "copy")

    def listing(root: Path) -> list[bytes]:
        form = "%p %M %U %G %n %s %l %T@\n"
        return sorted(subprocess.check_output(["find", "-printf", form], cwd=root).splitlines())

    copy = tmp_path / "copy"
    assert listing(copy) == listing(original)
    subprocess.run(["diff", "-r", "--no-dereference", original, copy], check=True)
    assert (copy / "sparse").stat().st_blocks * 512 < 1 << 20
    assert (copy / "reserved").stat().st_blocks * 512 >= 1 << 20


@pytest.mark.parametrize(
    ("fault", "sizes"), [("pause", [1 << 20]), ("crash", [1, 1 << 20]), ("fill_disk", [1, 1 << 20])]
)
def test_small_files_are_synced_only_before_a_recovery(tmp_path, monkeypatch, fault, sizes):
    (tmp_path / "small").write_bytes(b"x")
    (tmp_path / "large").write_bytes(bytes(1 << 20))
    os.mkfifo(tmp_path / "pipe")
    synced = []
    monkeypatch.setattr(os, "fsync", lambda file: synced.append(os.fstat(file).st_size))
    write_back(tmp_path, frozenset({fault}))
    assert sorted(synced) == sizes


def test_a_text_is_found_across_the_parts_of_a_file(tmp_path):
    (tmp_path / "file").write_bytes(b"x" * (65536 - 3) + b"/the/path" + b"x" * 65536)
    assert packed_tree.scan(tmp_path, 1 << 20, ["/the/path", "/other"]).mentions == {"/the/path"}


def test_the_cache_is_bounded_and_drops_what_a_killed_run_left(cache, monkeypatch):
    monkeypatch.setattr(store, "MAX_FILES", 2)
    for name in ("killed.part", "killed.lock"):
        (cache / name).touch()
        os.utime(cache / name, (0, 0))
    (cache / "new.part").touch()
    for number, key in enumerate("abc"):
        with Store(cache).drafting() as draft:
            draft.publish(key, Record(0, 0, {}, {}, {}))
            os.utime(cache / key, (number, number))
    assert sorted(os.listdir(cache)) == ["b", "c", "new.part"]


def test_one_run_prepares_and_the_others_wait_or_are_cancelled(cache):
    order = []

    async def prepare(name: str) -> None:
        async with Store(cache).turn("key"):
            order.append(name)

    async def all_three() -> None:
        async with Store(cache).turn("key"):
            waiting, cancelled = (asyncio.create_task(prepare(e)) for e in ("waiting", "cancelled"))
            await asyncio.sleep(0)
            cancelled.cancel()
            order.append("first")
        await waiting

    asyncio.run(all_three())
    assert order == ["first", "waiting"]
    assert os.listdir(cache) == []
