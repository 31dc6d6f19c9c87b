"""The settings of pytest that can select, skip or repeat tests."""

import configparser
import re
import shlex
import tomllib
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from planc.tools.diff.files.file_trees import Tree, ancestors, joined

_SECTIONS = {
    "pytest.toml": "pytest",
    ".pytest.toml": "pytest",
    "pytest.ini": "pytest",
    ".pytest.ini": "pytest",
    "pyproject.toml": "tool.pytest",
    "tox.ini": "pytest",
    "setup.cfg": "tool:pytest",
}
"""The files in the order in which pytest tries them."""
_OUTPUT_SETTINGS = re.compile(
    r"markers|minversion|cache_dir|console_output_style|required_plugins|strict_(markers|config)"
    r"|(log|junit|verbosity|truncation|tmp_path)_\w+"
)
_OUTPUT_FLAGS = re.compile(
    r"-[qvsl]+|-r\w+|--(quiet|verbose|showlocals|no-header|no-summary|full-trace|disable-warnings"
    r"|strict-markers|strict-config|cov-branch|no-cov)"
)
_OUTPUT_OPTIONS = re.compile(
    r"-r|--(tb|color|capture|durations|durations-min|junit-?xml|html|log-[\w-]+|cov|cov-[\w-]+)"
)
"""Those that take a value."""


class PytestSettings(NamedTuple):
    path: str
    values: Mapping[str, list[str]]

    @property
    def plugins(self) -> list[str]:
        return re.findall(r"(?:^| )-p ?([\w.]+)", " ".join(self.values.get("addopts", ())))


def settings_for(tree: Tree, folder: str) -> PytestSettings:
    """Return the settings for the tests in a folder, without those that only shape the output."""
    for above in (folder, *ancestors(folder)):
        for name in _SECTIONS:
            if (path := joined(above, name)) in tree.paths:
                section = _section(name, tree.read(path).decode("utf-8-sig", "replace"))
                if section is not None or "pytest" in name:
                    return PytestSettings(path, dict(_relevant(section or {})))
    return PytestSettings("", {})


def _section(name: str, text: str) -> Mapping[str, Any] | None:
    try:
        if name.endswith(".toml"):
            table = tomllib.loads(text)
            for key in _SECTIONS[name].split("."):
                table = table[key]
            return dict(table.get("ini_options", table))
        parser = configparser.RawConfigParser(strict=False)
        parser.read_string(text)
        return dict(parser[_SECTIONS[name]])
    except KeyError:
        return None
    except ValueError, TypeError, AttributeError, configparser.Error:
        return {"unreadable": text}


def _relevant(section: Mapping[str, Any]) -> Iterator[tuple[str, list[str]]]:
    for key, value in sorted(section.items()):
        words = [str(each) for each in value] if isinstance(value, list) else split(str(value))
        words = list(_without_output_options(words)) if key == "addopts" else words
        if (words or key != "addopts") and not _OUTPUT_SETTINGS.fullmatch(key):
            yield key, words


def _without_output_options(words: list[str]) -> Iterator[str]:
    for previous, word in zip(["", *words], words, strict=False):
        takes_value = _OUTPUT_OPTIONS.fullmatch(previous) and not _OUTPUT_FLAGS.fullmatch(previous)
        if takes_value and not word.startswith("-"):
            continue
        if not (_OUTPUT_FLAGS.fullmatch(word) or _OUTPUT_OPTIONS.fullmatch(word.partition("=")[0])):
            yield word


def split(text: str) -> list[str]:
    try:
        return shlex.split(text)
    except ValueError:
        return text.split()
