"""Reader of a project's pytest settings, from the file in which pytest would find them."""

import configparser
import posixpath
import shlex
import tomllib
from collections.abc import Callable, Iterable, Mapping
from typing import Any, NamedTuple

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


class PytestSettings(NamedTuple):
    path: str
    """Empty if no file has settings."""
    values: Mapping[str, list[str]]
    """The words of each setting."""


def read_pytest_settings(
    folders: Iterable[str], read: Callable[[str], bytes | None]
) -> PytestSettings:
    """Return the settings of the first folder that has any. `read` gives None for no file."""
    for folder in folders:
        for name in _SECTIONS:
            path = posixpath.join(folder, name)
            if (data := read(path)) is not None:
                section = _section(name, data.decode("utf-8-sig", "replace"))
                if section is not None or "pytest" in name:
                    values = {key: _words(value) for key, value in (section or {}).items()}
                    return PytestSettings(path, values)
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


def _words(value: object) -> list[str]:
    return [str(each) for each in value] if isinstance(value, list) else _split(str(value))


def _split(text: str) -> list[str]:
    """Split a command line as a shell would, or at its spaces if a quote is left open."""
    try:
        return shlex.split(text)
    except ValueError:
        return text.split()
