"""Comparison of the settings of coverage.py, which decide what the gate `code-coverage` counts.

coverage.py's own reader needs files on disk, and substitutes variables that may be secret.
"""

import configparser
import posixpath
import re
import tomllib
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from planc.source.span import Span
from planc.tools.diff.change import DIFFERENT, Change
from planc.tools.diff.digests import digest
from planc.tools.diff.files.file_trees import Tree, ancestors
from planc_vocabulary.coverage_settings import APPLIED_OPTIONS, CONFIG_FILES


class CoverageConfig(NamedTuple):
    path: str
    values: Mapping[str, list[str]]


CoverageConfigs = Mapping[str, CoverageConfig]
"""The configuration of each folder that has its own."""


def read_coverage_configs(tree: Tree) -> CoverageConfigs:
    found: dict[str, CoverageConfig] = {}
    for name in CONFIG_FILES:
        for path in tree.ending_with(name):
            values = _values(name, tree.read(path).decode("utf-8-sig", "replace"))
            if values is not None:
                found.setdefault(posixpath.dirname(path), CoverageConfig(path, values))
    return found


def compare_coverage(old: CoverageConfigs, new: CoverageConfigs) -> Iterator[Change]:
    """Each change is *different*, because counting more files can raise a share too."""
    for folder in sorted({*old, *new}):
        path = (new.get(folder) or old[folder]).path
        before, after = _effective(old, folder), _effective(new, folder)
        for option in sorted({*before, *after}):
            was, now = before.get(option, ""), after.get(option, "")
            if was != now:
                subject, span = f"`{option}` of coverage.py", Span(path, 0, 0, 1, 1, 1, 1)
                yield Change(DIFFERENT, "coverage", subject, was, now, None, span, path)


def _effective(configs: CoverageConfigs, folder: str) -> dict[str, str]:
    """Describe the options of the nearest configuration, which replaces all those above it."""
    for above in (folder, *ancestors(folder)):
        if config := configs.get(above):
            origin = "" if above == folder else f" from {config.path}"
            return {option: f"{items}{origin}" for option, items in config.values.items()}
    return {}


def _values(name: str, text: str) -> dict[str, list[str]] | None:
    """Return None if coverage.py passes over the file."""
    try:
        sections = _sections(name, text)
        if name != ".coveragerc" and not any(sections.values()):
            return None
        return {
            f"[{section}] {option}": _items(option, value)
            for section, applied in APPLIED_OPTIONS.items()
            for option, value in sections.get(section, {}).items()
            if option in applied
        }
    except ValueError, TypeError, AttributeError, RecursionError, configparser.Error:
        return {"unreadable": [digest(text)]} if "coverage" in name + text else None


def _sections(name: str, text: str) -> dict[str, Any]:
    is_own = name.startswith(".coveragerc")
    if name.endswith(".toml"):
        table = tomllib.loads(text)
        prefixed = dict(table.pop("tool", {}).get("coverage", {}))
    else:
        parser = configparser.RawConfigParser()
        parser.read_string(text)
        table = {each: dict(parser[each]) for each in parser.sections()}
        names = (each for each in table if each.startswith("coverage:"))
        prefixed = {each.removeprefix("coverage:"): table[each] for each in names}
    return table | prefixed if is_own else prefixed


def _items(option: str, value: Any) -> list[str]:
    if isinstance(value, str):
        has_regexes = option.startswith(("exclude_", "partial_"))
        value = filter(None, map(str.strip, re.split(r"\n" if has_regexes else r"[\n,]", value)))
    return sorted(set(map(str, value)))
