"""The settings of pytest that can select, skip or repeat tests."""

import re
from collections.abc import Iterator, Mapping

from planc.config.pytest_settings import PytestSettings, read_pytest_settings
from planc.tools.diff.files.file_trees import Tree, ancestors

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


def named_plugins(settings: PytestSettings) -> list[str]:
    return re.findall(r"(?:^| )-p ?([\w.]+)", " ".join(settings.values.get("addopts", ())))


def settings_for(tree: Tree, folder: str) -> PytestSettings:
    """Return the settings for the tests in a folder, without those that only shape the output."""
    found = read_pytest_settings(
        (folder, *ancestors(folder)), lambda path: tree.read(path) if path in tree.paths else None
    )
    return PytestSettings(found.path, dict(_relevant(found.values)))


def _relevant(values: Mapping[str, list[str]]) -> Iterator[tuple[str, list[str]]]:
    for key, given in sorted(values.items()):
        words = list(_without_output_options(given)) if key == "addopts" else given
        if (words or key != "addopts") and not _OUTPUT_SETTINGS.fullmatch(key):
            yield key, words


def _without_output_options(words: list[str]) -> Iterator[str]:
    for previous, word in zip(["", *words], words, strict=False):
        takes_value = _OUTPUT_OPTIONS.fullmatch(previous) and not _OUTPUT_FLAGS.fullmatch(previous)
        if takes_value and not word.startswith("-"):
            continue
        if not (_OUTPUT_FLAGS.fullmatch(word) or _OUTPUT_OPTIONS.fullmatch(word.partition("=")[0])):
            yield word
