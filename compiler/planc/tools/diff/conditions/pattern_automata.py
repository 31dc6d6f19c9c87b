"""Finite automata of regular expressions, which find every way in which some of them can disagree.

A search of their product gives one string for each combination of matches that any string has.
A pattern with a lookaround, a backreference or a word boundary has no automaton here.
"""

import re
import sys
from collections.abc import Iterable, Iterator, Sequence
from functools import cache, lru_cache
from importlib import import_module
from typing import Any

lazy import regex

type Pattern = tuple[str, int]
"""The text and the flags of a regular expression."""
type _Ranges = tuple[tuple[int, int], ...]
"""The code points that a part of a pattern accepts. The end of a range is excluded."""
type _Thread = tuple[int, bool]
"""A node of an automaton, and whether the string must end there."""
type _State = frozenset[_Thread]

_MOST_NODES = 2_000
_MOST_STEPS = 100_000
"""A search that needs more steps of single automata is given up."""
_ALL_CHARACTERS = (0, sys.maxunicode + 1)
_START, _MATCH = 0, 1
_UNMATCHED: _State = frozenset()
_MATCHED: _State = frozenset({(_MATCH, False)})
_EDGE = ""
"""What stands before the first character and after the last one."""
_FLAGS = {re.IGNORECASE: "i", re.DOTALL: "s", re.ASCII: "a"}
_CATEGORIES = {
    "CATEGORY_DIGIT": r"\d",
    "CATEGORY_NOT_DIGIT": r"\D",
    "CATEGORY_SPACE": r"\s",
    "CATEGORY_NOT_SPACE": r"\S",
    "CATEGORY_WORD": r"\w",
    "CATEGORY_NOT_WORD": r"\W",
}


class _Unsupported(Exception):
    pass


def has_automaton(pattern: Pattern) -> bool:
    return _automaton(pattern) is not None


def matches(pattern: Pattern, text: str) -> bool:
    """Return whether a pattern with an automaton occurs in a string. It never backtracks."""
    automaton = _automaton(pattern)
    assert automaton is not None
    state, previous = _UNMATCHED, _EDGE
    for character in text:
        state, previous = automaton.step(state, previous, character), _as_previous(character)
    return automaton.accepts(state, previous)


def witnesses(patterns: Iterable[Pattern]) -> list[str] | None:
    """Return a string for each possible combination of matches, or None if that is too hard."""
    wanted = [_automaton(each) for each in dict.fromkeys(patterns)]
    automata = [each for each in wanted if each is not None]
    if len(automata) < len(wanted):
        return None
    alphabet = _alphabet({*each.classes for each in automata})
    start = tuple(_UNMATCHED for _ in automata), _EDGE
    texts, pending, found = {start: ""}, [start], dict[tuple[bool, ...], str]()
    for states, previous in pending:
        if len(pending) * len(alphabet) * len(automata) > _MOST_STEPS:
            return None
        text, pairs = texts[states, previous], list(zip(automata, states, strict=True))
        found.setdefault(tuple(each.accepts(state, previous) for each, state in pairs), text)
        for character in alphabet:
            following = tuple(each.step(state, previous, character) for each, state in pairs)
            if (key := (following, _as_previous(character))) not in texts:
                texts[key] = text + character
                pending.append(key)
    return list(found.values())


def _as_previous(character: str) -> str:
    """An anchor only asks whether a character is a line break."""
    return character if character == "\n" else " "


def _alphabet(classes: set[_Ranges]) -> list[str]:
    """Return one character of each group whose members no class tells apart."""
    line_break = ((ord("\n"), ord("\n") + 1),)
    changes: dict[int, int] = {0: 0}
    for number, ranges in enumerate(sorted({*classes, line_break})):
        for bound in (*each for each in ranges):
            changes[bound] = changes.get(bound, 0) ^ (1 << number)
    groups, membership = dict[int, str](), 0
    for code in sorted(changes.keys() - {_ALL_CHARACTERS[1]}):
        membership ^= changes[code]
        groups.setdefault(membership, chr(code))
    return list(groups.values())


@lru_cache(maxsize=512)
def _automaton(pattern: Pattern) -> _Automaton | None:
    # The engine of a run reads `[[:alpha:]]` as a class, which Python's parser does not.
    if "[:" in pattern[0]:
        return None
    try:
        return _Automaton(import_module("re._parser").parse(*pattern))
    except _Unsupported, re.error, RecursionError, OverflowError, ValueError:
        return None


class _Automaton:
    """Thompson's construction from the tree of Python's own parser, for a match anywhere."""

    def __init__(self, tree: Any) -> None:
        self._moves: list[list[tuple[_Ranges, int]]] = [[], [((_ALL_CHARACTERS,), _MATCH)]]
        self._jumps: list[list[tuple[str, int]]] = [[], []]
        """The edges that take no character, each with its anchor or ""."""
        self._steps: dict[tuple[_State, str, str], _State] = {}
        self._jump(self._sequence(tree, _START, tree.state.flags), _MATCH)

    @property
    def classes(self) -> set[_Ranges]:
        return {ranges for moves in self._moves for ranges, _ in moves}

    def accepts(self, state: _State, previous: str) -> bool:
        return any(node == _MATCH for node, _ in self._reachable(state, previous, _EDGE))

    def step(self, state: _State, previous: str, character: str) -> _State:
        if (key := (state, previous, character)) not in self._steps:
            following = frozenset(
                (target, is_last)
                for node, is_last in self._reachable(state, previous, character)
                for ranges, target in self._moves[node]
                if any(low <= ord(character) < high for low, high in ranges)
            )
            self._steps[key] = _MATCHED if following >= _MATCHED else following
        return self._steps[key]

    def _reachable(self, state: _State, previous: str, character: str) -> set[_Thread]:
        """Return the nodes before a character, each with whether that must be the last one."""
        alive = (node for node, must_end in state if not must_end or character == _EDGE)
        found = {(node, False) for node in (_START, *alive)}
        pending = list(found)
        for node, is_last in pending:
            for anchor, target in self._jumps[node]:
                for must_be_last in _passages(anchor, previous, character):
                    if (thread := (target, is_last or must_be_last)) not in found:
                        found.add(thread)
                        pending.append(thread)
        return found

    # --- construction ---

    def _node(self) -> int:
        if len(self._moves) > _MOST_NODES:
            raise _Unsupported
        self._moves.append([])
        self._jumps.append([])
        return len(self._moves) - 1

    def _jump(self, source: int, target: int, anchor: str = "") -> int:
        self._jumps[source].append((anchor, target))
        return target

    def _sequence(self, items: Iterable[Any], node: int, flags: int) -> int:
        """Add some parts of a pattern after a node, and return the node after them."""
        for op, argument in items:
            node = self._part(op, argument, node, flags)
        return node

    def _part(self, op: Any, argument: Any, node: int, flags: int) -> int:
        end = self._node()
        match str(op):
            case "LITERAL" | "NOT_LITERAL" | "ANY" | "IN":
                members = tuple(argument) if isinstance(argument, list) else argument
                self._moves[node].append((_ranges_of(op, members, flags), end))
            case "AT" if "BOUNDARY" not in str(argument):
                is_of_line = flags & re.MULTILINE and not str(argument).endswith("_STRING")
                self._jump(node, end, f"{argument}_LINE" if is_of_line else str(argument))
            case "BRANCH":
                for each in argument[1]:
                    self._jump(self._sequence(each, node, flags), end)
            # In `regex`, the `a` or `u` of a group does not apply to the case of its letters.
            case "SUBPATTERN" if not argument[1] & (re.ASCII | re.UNICODE):
                _, added, removed, inner = argument
                self._jump(self._sequence(inner, node, (flags | added) & ~removed), end)
            case "MAX_REPEAT" | "MIN_REPEAT":
                self._repeat(argument, node, end, flags)
            case _:
                raise _Unsupported
        return end

    def _repeat(self, argument: Sequence[Any], node: int, end: int, flags: int) -> None:
        least, most, inner = argument
        is_endless = str(most) == "MAXREPEAT"
        for count in range(least if is_endless else most):
            if count >= least:
                self._jump(node, end)
            node = self._sequence(inner, self._jump(node, self._node()), flags)
        if is_endless:
            node = self._jump(node, self._node())
            self._jump(self._sequence(inner, node, flags), node)
        self._jump(node, end)


def _passages(anchor: str, previous: str, character: str) -> Iterator[bool]:
    """Yield once if an anchor can hold, with whether the character must then be the last one."""
    beside = previous if anchor.startswith("AT_BEGINNING") else character
    if not anchor or beside == _EDGE or (beside == "\n" and anchor.endswith("_LINE")):
        yield False
    elif beside == "\n" and anchor == "AT_END":
        yield True


@cache
def _ranges_of(op: Any, argument: Any, flags: int) -> _Ranges:
    """Ask the engine of a run which characters a part accepts. Its classes differ from `re`'s."""
    if str(op) == "LITERAL" and not flags & re.IGNORECASE:
        return ((argument, argument + 1),)
    letters = "".join(letter for flag, letter in _FLAGS.items() if flags & flag)
    repeated = regex.compile(f"(?{letters}V0){_written(op, argument)}+")
    return tuple(each.span() for each in repeated.finditer(_every_character()))


def _written(op: Any, argument: Any) -> str:
    """Return the pattern of a part that takes one character, or of a member of a class."""
    match str(op):
        case "ANY":
            return "."
        case "LITERAL":
            return f"\\U{argument:08x}"
        case "NOT_LITERAL":
            return f"[^\\U{argument:08x}]"
        case "IN":
            return f"[{''.join(_written(*each) for each in argument)}]"
        case "NEGATE":
            return "^"
        case "RANGE":
            return "-".join(_written("LITERAL", each) for each in argument)
        case "CATEGORY" if str(argument) in _CATEGORIES:
            return _CATEGORIES[str(argument)]
    raise _Unsupported


@cache
def _every_character() -> str:
    return "".join(map(chr, range(*_ALL_CHARACTERS)))
