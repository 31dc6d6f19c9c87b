"""The positions at which the grammar takes a value, and their occurrences in a plan."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache

from planc.source.load import from_text
from planc.syntax import nodes as n
from planc.syntax.complete_tree_builder import TreeBuilder
from planc.syntax.lalr import LalrParser
from planc.syntax.lexer import Lexer
from planc.syntax.parser_cache import load_parser

LITERALS = {"text", "number", "record", "list", "NUMBER", "QUANTITY"}
_VALUES = {"expr", "operand", "range", "targets", "target", "mark_name", "moment", *LITERALS}
_WRAPPERS = {"interpolation", "observed"}
"""Rules that only pass an expression on, which the parser does without a callback."""


@dataclass(frozen=True, order=True)
class Position:
    """A value in a rule, such as the `expr` after `within` in `wait_until`."""

    rule: str
    form: str
    after: str
    symbol: str

    def __str__(self) -> str:
        rule = ".".join(filter(None, dict.fromkeys([self.rule, self.form])))
        return f"{rule}({self.after} {self.symbol})".replace("( ", "(")


@dataclass(frozen=True)
class Occurrence:
    position: Position
    start: int
    end: int
    value: n.Node


@cache
def _rules_of_values() -> frozenset[str]:
    """Return the rules that values consist of. The test against CPython covers their parts."""
    found, pending = set(), list(_VALUES)
    while pending:
        if (name := pending.pop()) not in found:
            found.add(name)
            own = (rule for rule in load_parser().rules if rule.origin.name == name)
            pending += [symbol.name for rule in own for symbol in rule.expansion]
    return frozenset(found)


@cache
def _words() -> dict[str, str]:
    terminals = load_parser().terminals
    return {each.name: each.pattern.value for each in terminals if each.pattern.type == "str"}


def _positions_in(rule) -> Iterator[tuple[int, Position]]:
    origin = str(rule.origin.name)
    if origin in _rules_of_values() or origin in _WRAPPERS:
        return
    # Lark makes a rule such as `__texts_star_1` of each repetition.
    name = re.sub(r"^__|_(star|plus)_\d+$", "", origin)
    for index, symbol in enumerate(rule.expansion):
        if symbol.name in _VALUES:
            before = rule.expansion[index - 1]
            after = _words().get(before.name, "") if index else ""
            yield index, Position(name, str(rule.alias or ""), after, str(symbol.name))


def all_positions() -> set[Position]:
    return {position for rule in load_parser().rules for _, position in _positions_in(rule)}


def occurrences(plan: str) -> list[Occurrence]:
    """Parse a valid plan, and return the values that it has at each position."""
    source, found = from_text(plan), []
    parser = LalrParser(Lexer(source, 0, len(plan)), TreeBuilder(source, []), "file")
    configuration = parser._lark.parse_conf
    callbacks = configuration.callbacks

    class Recorder(dict):
        def __missing__(self, rule):
            def reduce(children):
                for index, position in _positions_in(rule):
                    value, start, end, _ = children[index]
                    found.append(Occurrence(position, start, end, value))
                return callbacks[rule](children)

            return reduce

    def refuse(parser, kind):
        raise SyntaxError(f"{plan[parser.lexer.start :][:40]!r} in\n{plan}")

    configuration.callbacks = Recorder(callbacks)
    parser.run(refuse)
    return found
