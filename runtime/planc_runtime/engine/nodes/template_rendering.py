"""Rendering of a plan's templates: commands, environment variables, files and paths."""

import shlex
from collections.abc import Mapping
from dataclasses import replace
from itertools import product
from typing import Any

from planc_runtime.errors import CannotRun
from planc_runtime.plan.expressions.compound_expr import Text, deep_value, distinct_names
from planc_runtime.plan.expressions.expr import describe, value_of
from planc_runtime.plan.expressions.written_cells import inserted_text
from planc_runtime.plan.functions.builtin_functions import Peers
from planc_runtime.plan.statements.expectations import settled
from planc_runtime.plan.values.ranges import require_single
from planc_runtime.plan.values.scope import Scope
lazy from planc_runtime.plan.expressions.command_arguments import EachArgument

_FIRST_PLACEHOLDER = 0xF0000
"""Private-use characters replace values while a command is split into arguments."""


def render_template(thing: Any, scope: Scope) -> str:
    """Return a template with its values substituted."""
    return inserted_text(thing, scope)


def render_templates(things: Mapping[str, Any], scope: Scope) -> dict[str, str]:
    return {name: render_template(thing, scope) for name, thing in things.items()}


def render_headers(headers: Mapping[Any, Any], scope: Scope) -> dict[str, str]:
    """Render headers, whose names may be templates too."""
    values = [render_template(value, scope) for value in headers.values()]
    return dict(zip(distinct_names(headers, scope, str.lower), values, strict=True))


def commands_in(setting: Any) -> list[Any]:
    """Return the commands of a setting that can be repeated, such as `setup`."""
    if setting is None:
        return []
    return list(setting) if isinstance(setting, list | tuple) else [setting]


def render_argv(command: Any, scope: Scope) -> tuple[str, ...]:
    """Return the program and the arguments of a command. See `render_arguments`."""
    argv = render_arguments(command, scope)
    if not argv and isinstance(command, Text):
        help = "write the program before the list"
        raise CannotRun(f"the command {describe(command)} has only empty lists", help=help)
    return argv


def render_arguments(command: Any, scope: Scope) -> tuple[str, ...]:
    """Split a command as a shell would, and substitute its values afterwards.

    A value that contains spaces or quotes therefore stays one argument. A command that is not
    written as one string, such as a name, is computed first and then split.
    """
    if not isinstance(command, str | Text):
        command = render_template(command, scope)
    values: list[tuple[Any, Scope]] = []
    words = shlex.split(_with_placeholders(command, values, scope))
    return tuple(argument for word in words for argument in _fill_placeholders(word, values))


def with_split_peers(template: Any) -> Any:
    """Return a template in which peers that are joined by a space become separate arguments."""
    if isinstance(template, Text):
        return replace(template, pieces=tuple(map(with_split_peers, template.pieces)))
    return replace(template, split=True) if isinstance(template, Peers) else template


def _with_placeholders(thing: Any, values: list[tuple[Any, Scope]], scope: Scope) -> str:
    if isinstance(thing, str):
        return thing
    if isinstance(thing, Text):
        return "".join(_with_placeholders(piece, values, scope) for piece in thing.pieces)
    if isinstance(thing, Peers) and thing.gives_options:
        each_node = (
            _with_placeholders(thing.template, values, names) for names in thing.scopes(scope)
        )
        return str(thing.separator).join(each_node)
    values.append((thing, scope))
    return chr(_FIRST_PLACEHOLDER + len(values) - 1)


def _fill_placeholders(word: str, values: list[tuple[Any, Scope]]) -> list[str]:
    """Return the argument that a word stands for, or one for each item of its `each of`."""
    choices: list[list[str]] = []
    for character in word:
        position = ord(character) - _FIRST_PLACEHOLDER
        if not 0 <= position < len(values):
            choices.append([character])
            continue
        thing, scope = values[position]
        is_list = isinstance(thing, EachArgument)
        choices.append(thing.value(scope) if is_list else [render_template(thing, scope)])
    return ["".join(pieces) for pieces in product(*choices)]


def plain(thing: Any, scope: Scope) -> Any:
    """Return a literal of the plan as JSON-like data, expressions evaluated."""
    return settled(deep_value(thing, scope))


def number(thing: Any, scope: Scope | None = None) -> float:
    """Evaluate a numeric expression."""
    require_single(found := value_of(thing, scope or Scope()))
    return float(found)
