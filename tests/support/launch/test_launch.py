"""A forked program behaves as a new interpreter does."""

import json
import os
import subprocess

import pytest

from support import launch

pytestmark = [pytest.mark.process, pytest.mark.only_on("Linux")]

PROBE = """
import json, os, sys, tempfile
print(json.dumps({
    "forked": "pytest" in sys.modules,
    "argv": sys.argv, "path": sys.path, "input": sys.stdin.read(), "umask": os.umask(0),
    "temporary": tempfile.gettempdir(), "bytecode": sys.dont_write_bytecode,
    "random hashes": sys.flags.hash_randomization,
}))
sys.exit("the end")
"""


def is_forked(folder, **variables):
    """Also compare what the program sees with what it sees in a new interpreter."""
    (folder / "probe.py").write_text(PROBE)
    environment = os.environ | variables | {"TMPDIR": str(folder)}
    options = {"cwd": folder, "input": "typed", "env": environment}
    done = launch.module("probe", "a b", **options)
    expected = subprocess.run(list(done.args), capture_output=True, text=True, **options)
    seen = json.loads(done.stdout)
    assert (done.returncode, done.stderr) == (1, "the end\n")
    assert seen | {"forked": False} == json.loads(expected.stdout)
    return seen["forked"]


def test_a_program_is_forked(tmp_path):
    assert is_forked(tmp_path)


def test_a_variable_that_python_reads_at_its_start_needs_a_new_interpreter(tmp_path):
    assert not is_forked(tmp_path, PYTHONPATH="elsewhere")


def test_a_changed_process_needs_a_new_interpreter(tmp_path):
    before = os.umask(0o057)
    try:
        assert not is_forked(tmp_path)
    finally:
        os.umask(before)


@pytest.mark.cold
def test_a_cold_test_forks_nothing(tmp_path):
    assert not is_forked(tmp_path)


def test_a_timeout_ends_the_program(tmp_path):
    (tmp_path / "endless.py").write_text("import signal\nsignal.pause()\n")

    with pytest.raises(subprocess.TimeoutExpired):
        launch.module("endless", cwd=tmp_path, timeout=0.1)
