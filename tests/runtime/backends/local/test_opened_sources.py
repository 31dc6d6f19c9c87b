"""Which of a project's sources a program has opened."""

import py_compile
import subprocess
import sys

import pytest

from planc_runtime.backends.local.setups.opened_sources import opened_sources

pytestmark = [pytest.mark.process, pytest.mark.only_on("Linux")]


def test_a_module_counts_as_opened_if_its_bytecode_is(tmp_path):
    names = ["migration.py", "views.py", "schema.sql"]
    for name in names:
        (tmp_path / name).write_text("")
    for module in names[:2]:
        bytecode = f"__pycache__/{module[:-3]}.{sys.implementation.cache_tag}.pyc"
        py_compile.compile(tmp_path / module, tmp_path / bytecode)
    program = "import migration; open('schema.sql')"

    with opened_sources(tmp_path, [*names, "deleted.py", "__pycache__"]) as opened:
        subprocess.run([sys.executable, "-E", "-c", program], cwd=tmp_path, check=True)

    assert opened == {"migration.py", "schema.sql"}
