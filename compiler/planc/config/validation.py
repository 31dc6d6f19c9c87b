"""Parser and validator for planc.yaml, which reports each error with its line and a fix."""

import re
import unicodedata
from collections import Counter
from collections.abc import Iterator, Mapping
from itertools import islice
from typing import Any

import yaml
from pydantic import BaseModel, ValidationError

from planc.config import CONFIG, FOLDERS, PLAIN, ConfigError
from planc.config.schema import (
    BudgetSettings,
    ComposeSettings,
    File,
    Gates,
    HuntSettings,
    Lint,
    Profile,
    RunSettings,
)
lazy from planc.diagnostics.spelling import did_you_mean

Path = tuple[str | int, ...]

_PLAIN_CHARACTERS = {
    **dict.fromkeys("\u200b\u2060\ufeff", ""),
    **dict.fromkeys("\u201c\u201d\u201e", '"'),
    **dict.fromkeys("\u2018\u2019", "'"),
    **dict.fromkeys("\u2013\u2014", "-"),
    "\uff1a": ":",
}
_LOOK_ALIKE = re.compile(f"[\t\xa0\u2000-\u200a\u202f\u3000{''.join(_PLAIN_CHARACTERS)}]")
"""Unusual spaces, and the punctuation of text that was copied from a web page or a document."""
_MAX_LOOK_ALIKES = 50
_NUMBER = re.compile(r"[-+]?\d+(\.\d+)?")

_UNKNOWN_KEY_MESSAGES: Mapping[type[BaseModel], str] = {
    File: "is not a setting",
    Profile: "is not a profile setting",
    Gates: "is not a gate",
    Lint: "is not a `planc lint` setting",
    ComposeSettings: "is not a Compose setting",
    BudgetSettings: "is not a budget setting",
    HuntSettings: "is not a `planc hunt` setting",
}


def read(text: str) -> dict[str, Any]:
    """Return the arguments for Config, or raise ConfigError with all errors in file order."""
    try:
        return _read(text)
    except ConfigError as error:
        raise ConfigError(_look_alikes(text, str(error)) or str(error)) from error


def _read(text: str) -> dict[str, Any]:
    try:
        node = yaml.compose(text, Loader=yaml.SafeLoader)
        data = yaml.safe_load(text)
    except yaml.YAMLError as error:
        raise ConfigError(_format_yaml_error(error)) from error
    except RecursionError as error:
        raise ConfigError(f"{CONFIG} is not valid YAML: it is nested too deeply") from error
    if data is None or node is None:
        return {}
    if not isinstance(data, dict):
        raise ConfigError(f"{CONFIG}:1: must contain settings such as `backend: sim`")
    lines = dict(key_lines(node))
    again = "appears twice; keep only one"
    errors = [(line, f"`{name}`: {again}") for line, name in _duplicate_keys(node)]
    try:
        validated = File.model_validate(data)
    except ValidationError as error:
        errors += [_format_error(each, data, lines) for each in error.errors()]
    if errors:
        raise ConfigError(
            "\n".join(f"{CONFIG}:{line}: {message}" for line, message in sorted(errors))
        )
    return _settings(validated, data, lines)


def _settings(
    validated: File, data: Mapping[str, Any], lines: Mapping[Path, int]
) -> dict[str, Any]:
    """Return the settings that the file sets. Run settings keep their original form."""
    settings: dict[str, Any] = {name: getattr(validated, name) for name in PLAIN if name in data}
    if "pytest" in data:
        settings["pytest"] = validated.pytest
    if validated.backends:
        settings["backends"] = validated.backends
    if "lint" in data:
        settings["lint"] = validated.lint.model_dump()
    if "hunt" in data:
        settings["hunt"] = validated.hunt.model_dump()
    if "budget" in data:
        settings["budget"] = validated.budget.model_dump(by_alias=True, exclude_unset=True)
    if validated.removed:
        settings["removed"] = {
            path: [lines["removed", values], reason]
            for (path, reason), values in zip(
                validated.removed.items(), data["removed"], strict=True
            )
        }
    running = {name: data[name] for name in RunSettings.model_fields if data.get(name) is not None}
    if "catalogue" in running:
        running["catalogue"] = validated.catalogue
    if running:
        settings["running"] = running
    return settings


# --- error messages ---


def _look_alikes(text: str, message: str) -> str:
    """Describe the look-alikes of YAML's syntax that are a cause of an error's message, or "".

    Such a character is valid in a comment or a string, so a trial without it has to decide.
    """
    found = list(islice(_LOOK_ALIKE.finditer(text), _MAX_LOOK_ALIKES))
    repaired = _error_of(_with_plain_characters(text)) if found else message
    if repaired == message:
        return ""
    causes = []
    for each in found:
        before, after = map(_with_plain_characters, (text[: each.start()], text[each.end() :]))
        if _error_of(before + each[0] + after) != repaired:
            line, plain = before.count("\n") + 1, _with_plain_characters(each[0])
            name = unicodedata.name(each[0], "tab").lower()
            fix = {"": "remove it", " ": "write a plain space"}.get(plain, f"write `{plain}`")
            causes.append(
                f"{CONFIG}:{line}: has the character U+{ord(each[0]):04X} ({name}); {fix}"
            )
    return "\n".join(dict.fromkeys(causes))


def _with_plain_characters(text: str) -> str:
    return _LOOK_ALIKE.sub(lambda found: _PLAIN_CHARACTERS.get(found[0], " "), text)


def _error_of(text: str) -> str:
    try:
        _read(text)
    except ConfigError as error:
        return str(error)
    return ""


def _format_error(error: Any, data: Any, lines: Mapping[Path, int]) -> tuple[int, str]:
    # pydantic marks an error in a mapping key with "[key]".
    path: Path = tuple(part for part in error["loc"] if part != "[key]")
    name = ".".join(str(part) for part in path) or CONFIG
    line = next(lines[path[:end]] for end in range(len(path), -1, -1) if path[:end] in lines)
    return line, f"`{name}`: {_error_text(error, path)}"


def _error_text(error: Any, path: Path) -> str:
    kind, given = error["type"], error["input"]
    if kind in ("extra_forbidden", "invalid_key"):
        return _unknown_key_message(path)
    if kind == "value_error":
        return str(error["ctx"]["error"])
    if given is None:
        return "has no value; add one or remove the line"
    if kind == "list_type":
        return f"must be a list such as `[a, b]`, but is {_format_value(given)}"
    if kind in ("dict_type", "model_type"):
        return _mapping_expected(path, given)
    if kind == "string_type":
        folder = path[-1] in FOLDERS
        return f"must be a {'directory' if folder else 'string'}, but is {_format_value(given)}" + (
            f'; write "{given}" if that is its name' if isinstance(given, int | float) else ""
        )
    if kind == "bool_type" and given in ("true", "false"):
        return f"must be true or false, but is text; write {given} without quotes"
    if kind == "bool_type":
        return f"must be true or false, but is {_format_value(given)}"
    if kind.startswith(("int", "float")):
        qualifier = "whole " if kind.startswith("int") else ""
        if isinstance(given, str) and _NUMBER.fullmatch(given):
            return f"must be a {qualifier}number, but is text; write {given} without quotes"
        return f"must be a {qualifier}number, but is {_format_value(given)}"
    limit = {"greater_than_equal": ("at least", "ge"), "less_than_equal": ("at most", "le")}
    if kind in limit:
        phrase, key = limit[kind]
        return f"must be {phrase} {error['ctx'][key]:g}, but is {given}"
    return f"{error['msg']}, but is {_format_value(given)}"


def _unknown_key_message(path: Path) -> str:
    model: type[BaseModel] = File
    if "gates" in path[:-1]:
        model = Gates
    elif len(path) > 1:
        sections: Mapping[Any, type[BaseModel]] = {
            "profiles": Profile,
            "lint": Lint,
            "hunt": HuntSettings,
            "budget": BudgetSettings,
        }
        model = sections.get(path[0], File)
    known = [field.alias or name for name, field in model.model_fields.items()]
    listed = f"the choices are {', '.join(known)}"
    return f"{_UNKNOWN_KEY_MESSAGES[model]}; {did_you_mean(str(path[-1]), known) or listed}"


def _mapping_expected(path: Path, given: Any) -> str:
    known: dict[Path, str] = {
        ("backends",): "must map backend names to their settings",
        ("profiles",): "must map profile names to their settings, such as `ci: {repeat: 5}`",
        ("lint",): "must contain lists of rules, such as `ignore: [RULE]`",
        ("hunt",): "must contain `planc hunt` settings, such as `without: [skew]`",
        ("budget",): "must contain limits, such as `cpu-seconds: 60`",
        ("sources",): "must map services to their folders, such as `orders: [src/orders]`",
        ("removed",): "must map deleted plans to reasons, such as `plans/old.plan: REASON`",
        ("weaker",): "must map weakened settings to reasons, such as `lint.ignore: REASON`",
    }
    wanted = known.get(path)
    if wanted is None and path[0] == "backends":
        wanted = "must contain settings of this backend, such as `image: NAME`"
    if wanted is None and path[-1] == "gates":
        wanted = "must contain gates, such as `success-rate: 98%`"
    wanted = wanted or "must contain settings, such as `backend: sim`"
    return f"{wanted}, but is {_format_value(given)}"


def _format_value(value: Any) -> str:
    match value:
        case bool():
            return str(value).lower()
        case str():
            return f"`{value}`"
        case list():
            return "a list"
        case dict():
            return "a mapping"
    return str(value)


def _format_yaml_error(error: yaml.YAMLError) -> str:
    mark = getattr(error, "problem_mark", None)
    place = f"{CONFIG}:{mark.line + 1}" if mark is not None else CONFIG
    problem = getattr(error, "problem", None) or str(error)
    # A missing colon or an open quote is noticed only on a later line.
    start = getattr(error, "context_mark", None)
    if isinstance(error, yaml.scanner.ScannerError) and start is not None:
        place, problem = f"{CONFIG}:{start.line + 1}", f"{problem} {error.context}"
    return f"{place}: is not valid YAML: {problem}"


# --- line numbers ---


def key_lines(root: yaml.Node) -> Iterator[tuple[Path, int]]:
    """Yield the line of every key and list item. Content that a YAML alias repeats is not
    revisited.
    """
    yield (), root.start_mark.line + 1
    pending: list[tuple[Path, yaml.Node]] = [((), root)]
    seen: set[int] = set()
    while pending:
        path, node = pending.pop()
        if id(node) in seen:
            continue
        seen.add(id(node))
        for part, key_node, value in _children(node):
            yield (*path, part), key_node.start_mark.line + 1
            pending.append(((*path, part), value))


def _children(node: yaml.Node) -> Iterator[tuple[str | int, yaml.Node, yaml.Node]]:
    if isinstance(node, yaml.MappingNode):
        yield from ((str(key.value), key, value) for key, value in node.value)
    elif isinstance(node, yaml.SequenceNode):
        yield from ((number, item, item) for number, item in enumerate(node.value))


def _duplicate_keys(root: yaml.Node) -> list[tuple[int, str]]:
    """Return the duplicate keys, which YAML would silently resolve to the last value."""
    counted = Counter(
        (path, line) for path, line in key_lines(root) if path and isinstance(path[-1], str)
    )
    first: dict[Path, int] = {}
    again = []
    for path, line in sorted(counted, key=lambda each: each[1]):
        if path in first:
            again.append((line, str(path[-1])))
        first.setdefault(path, line)
    return again
