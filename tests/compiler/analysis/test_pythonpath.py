"""The compiler finds modules on the `pythonpath` of each file in which pytest reads it."""

import pytest

from planc.analysis.loading.python_module_checks import pythonpath


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("pyproject.toml", '[tool.pytest]\npythonpath = ["src", "lib"]\n'),
        ("pyproject.toml", '[tool.pytest.ini_options]\npythonpath = "src lib"\n'),
        ("pytest.toml", '[pytest]\npythonpath = ["src", "lib"]\n'),
        ("pytest.ini", "[pytest]\npythonpath =\n  src\n  lib\n"),
        ("setup.cfg", "[tool:pytest]\npythonpath = src lib\n"),
    ],
)
def test_each_file_of_settings_is_read(tmp_path, name, text):
    (tmp_path / name).write_text(text)
    assert pythonpath(tmp_path) == [tmp_path / "src", tmp_path / "lib"]
