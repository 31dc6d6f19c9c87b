"""Adapter between planc's lexer, Lark's interactive LALR parser and the tree builder.

Lark performs every shift and reduction and filters the children of each rule. This module feeds it
tokens, tracks the source range of each symbol, and exposes Lark's stacks to error recovery. The
stacks and callbacks are not a stable API of Lark, so pyproject.toml bounds its version.
"""

from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import cache
from operator import itemgetter
from typing import Any, NamedTuple, Protocol

from lark import Tree, UnexpectedToken
from lark.grammar import Rule
from lark.parsers.lalr_analysis import Shift
from lark.parsers.lalr_parser_state import ParseConf, ParserState

from planc.source.span import Span
from planc.syntax.lexer import END, Lexer
from planc.syntax.parser_cache import Row, load_parser, parse_table

MAX_ERRORS = 100
"""The number of syntax errors after which the parser stops reading a file."""
Method = Callable[[Span, list[Any]], Any]
ErrorHandler = Callable[["LalrParser", str], str]
_Callback = Callable[[list["Symbol"]], "Symbol"]

_LARK = load_parser()
# Lark annotates callbacks as keyed by name, although rules are the keys.
_LARK_CONF: Any = _LARK.parse_interactive("", start="file").parser_state.parse_conf
_ROWS = parse_table(_LARK)
_NO_CALLBACKS: Any = ParseConf(_LARK_CONF.parse_table, {}, "file")
_NO_TERMINAL = "$none"
_new_tuple = tuple.__new__


class Builder(Protocol):
    def method(self, name: str) -> Method: ...

    def span(self, start: int, end: int) -> Span: ...


class Symbol(NamedTuple):
    """Entry of Lark's value stack: a token or a reduced rule, with its offsets in the source.

    Lark reads only the `type` of a token. Creating a `lark.Token` takes several times as long.
    """

    value: Any
    start: int
    end: int
    type: str = ""


class LalrParser:
    """One parse of a start rule. `states` and `symbols` are Lark's stacks, of equal length."""

    def __init__(self, lexer: Lexer, builder: Builder, rule: str) -> None:
        self.lexer = lexer
        lexer.accepts = self.accepts
        lark_state: Any = _LARK.parse_interactive("", start=rule).parser_state
        self._lark = lark_state
        self.states: list[int] = self._lark.state_stack
        self.symbols: list[Symbol] = self._lark.value_stack
        self.symbols.append(Symbol(None, lexer.start, lexer.start))
        self._lark.parse_conf.callbacks = _Callbacks(builder, self.symbols)

    @property
    def row(self) -> Row:
        return _ROWS[self.states[-1]]

    def run(self, on_error: ErrorHandler) -> Any:
        """Parse to the end of the input and return the value of the start rule.

        `on_error(parser, kind)` repairs the stacks and returns the kind of the next token. It must
        make progress or raise.
        """
        lexer, feed_token = self.lexer, self._lark.feed_token
        kind = lexer.next(self.row)
        while True:
            token = _new_tuple(Symbol, (lexer.value, lexer.start, lexer.end, kind))
            try:
                result = feed_token(token, kind == END)
            except UnexpectedToken:
                pass
            else:
                if kind == END:
                    return result.value
                kind = _next_token(lexer, self._lark)
                continue
            # LALR merges similar states, so a row can list a keyword that only another context
            # accepts. The word is a name in that case.
            kind = "NAME" if self.accepts("NAME") and lexer.as_name() else on_error(self, kind)

    def feed(self, kind: str, value: Any, start: int, end: int) -> None:
        """Feed a token that the parser accepts."""
        self._lark.feed_token(Symbol(value, start, end, kind))

    def accepts(self, *kinds: str) -> bool:
        """Return whether the terminals `kinds` can come next, in this order."""
        return _advance(_recognizer(self.states), kinds)

    def expected(self, *, before_last: bool = False) -> frozenset[str]:
        """Return the terminals that can come next, or that could replace the last symbol."""
        return _expected(self.states[:-1] if before_last else self.states)

    def can_start_item(self, depth: int = -1) -> bool:
        """Return whether a statement, setting or declaration can start at a stack position."""
        action = _ROWS[self.states[depth]].get("BROKEN")
        return action is not None and action[0] is Shift

    @property
    def at_block_start(self) -> bool:
        """Whether the last symbol is the `{` of a block."""
        return self.states[-1] in _block_states()

    @property
    def open_blocks(self) -> int:
        """The number of blocks that are open."""
        block_states = _block_states()
        return sum(state in block_states for state in self.states)

    def pop(self) -> None:
        """Discard the last symbol."""
        self.states.pop()
        self.symbols.pop()

    def next_token(self) -> str:
        """Read the next token in the present state, and return its kind."""
        return _next_token(self.lexer, self._lark)

    def reduce_defaults(self) -> None:
        """Perform the reductions that apply to every lookahead, which closes complete rules."""

        def lookahead() -> str:
            actions = set(self.row.values())
            is_default = len(actions) == 1 and actions.pop()[0] is not Shift
            return next(iter(self.row)) if is_default else _NO_TERMINAL

        self._reduce(lookahead)

    def reduce_above(self, base: int, kind: str) -> None:
        """Perform the reductions for the lookahead `kind` that leave `base` symbols untouched."""

        def lookahead() -> str:
            action, rule = self.row[kind]
            fits = action is not Shift and len(rule.expansion) <= len(self.states) - base
            return kind if fits else _NO_TERMINAL

        self._reduce(lookahead)

    def _reduce(self, lookahead: Callable[[], str]) -> None:
        with suppress(UnexpectedToken):
            self._lark.feed_token(_Lookahead(lookahead))


class _Lookahead:
    """Token that makes Lark reduce without shifting, for which Lark has no method.

    Lark reads `type` before each step and stops with `UnexpectedToken` at `_NO_TERMINAL`.
    """

    def __init__(self, choose: Callable[[], str]) -> None:
        self._choose = choose

    @property
    def type(self) -> str:
        return self._choose()


def _next_token(lexer: Lexer, lark: Any) -> str:
    """Read a token. Where two expressions adjoin, a space before a bracket or a sign parts them.

    `eventually within limit (a or b)` thus has a condition, and `within max(a, b) c` has a call.
    """
    states = lark.state_stack
    row = _ROWS[states[-1]]
    has_ended = "DOT" in row and "NUMBER" in row and lexer.is_next_apart()
    if has_ended and _advance(_recognizer(states), ["NUMBER"]):

        def lookahead() -> str:
            return _NO_TERMINAL if _ROWS[states[-1]]["NUMBER"][0] is Shift else "NUMBER"

        with suppress(UnexpectedToken):
            lark.feed_token(_Lookahead(lookahead))
        lexer.operand_end, row = lexer.end, _ROWS[states[-1]]
    return lexer.next(row)


def _is_unit_rule(rule: Rule) -> bool:
    """Return whether a rule passes its only symbol through, as in `?sum: product`."""
    options, expansion = rule.options, rule.expansion
    if rule.alias or not options.expand1 or options.empty_indices or len(expansion) != 1:
        return False
    return not expansion[0].is_term and not expansion[0].name.startswith("_")


# Two thirds of all reductions are unit rules, so their callback avoids a Python call.
_UNIT_CALLBACKS: dict[Rule, _Callback] = {
    rule: itemgetter(0) for rule in _LARK.rules if _is_unit_rule(rule)
}


class _Callbacks(dict[Rule, _Callback]):
    """Reduction callbacks of one parse, each created when Lark first reduces its rule."""

    def __init__(self, builder: Builder, stack: list[Symbol]) -> None:
        super().__init__(_UNIT_CALLBACKS)
        self._builder = builder
        self._stack = stack

    def __missing__(self, rule: Rule) -> _Callback:
        # Lark's callback drops keywords, splices inline rules and adds None for absent options.
        make_tree = _LARK_CONF.callbacks[rule]
        name = builder_method(rule)
        build = self._builder.method(name) if name else None
        span, stack = self._builder.span, self._stack

        def reduce(children: list[Symbol]) -> Symbol:
            if children:
                start, end = children[0][1], children[-1][2]
            else:
                start = end = stack[-1].end
            value = make_tree([child[0] for child in children])
            if build is not None:
                value = build(span(start, end), value.children)
            return _new_tuple(Symbol, (value, start, end, ""))

        self[rule] = reduce
        return reduce


def builder_method(rule: Rule) -> str | None:
    """Return the name of the builder method for a rule, or None if Lark inlines the rule."""
    if rule.origin.name.startswith("_") or (rule.options.expand1 and not rule.alias):
        return None
    return str(rule.alias or rule.origin.name)


def map_inlined(value: Any, function: Callable[[Any], Any]) -> Any:
    """Apply `function` to a stack value, or to each child if Lark has yet to inline the value."""
    if isinstance(value, Tree):
        return Tree(value.data, [function(child) for child in value.children])
    return function(value)


@cache
def _block_states() -> frozenset[int]:
    """Return the states that follow the `{` of a block."""
    actions = (row["LBRACE"] for row in _ROWS.values() if "LBRACE" in row)
    return frozenset(target for action, target in actions if action is Shift)


def _recognizer(states: Iterable[int] = ()) -> Any:
    """Return a Lark parser state that builds no tree, at `states` or at the start of a file."""
    no_lexer: Any = None
    return ParserState(_NO_CALLBACKS, no_lexer, list(states))


def _advance(recognizer: Any, kinds: Iterable[str]) -> bool:
    """Feed terminals to a recognizer and return whether it accepted all of them."""
    try:
        for kind in kinds:
            recognizer.feed_token(Symbol("", 0, 0, kind))
    except UnexpectedToken:
        return False
    return True


def _expected(states: list[int]) -> frozenset[str]:
    """Return the terminals that can be shifted. An LALR row alone can list too many."""
    terminals = filter(str.isupper, _ROWS[states[-1]])
    return frozenset(kind for kind in terminals if _advance(_recognizer(states), [kind]))


def expected_after(head: list[str]) -> frozenset[str]:
    """Return the terminals that can follow the terminals `head` at the start of a file."""
    recognizer = _recognizer()
    if not _advance(recognizer, head):
        raise ValueError(f"the grammar does not accept {' '.join(head)}")
    return _expected(recognizer.state_stack)


def accepts_line(head: list[str], lexer: Lexer) -> bool:
    """Return whether the tokens of `lexer` and a newline can follow `head` in a file."""
    recognizer = _recognizer()
    _advance(recognizer, head)
    while (kind := _next_token(lexer, recognizer)) != END:
        if not _advance(recognizer, [kind]):
            return False
    return _advance(recognizer, ["_NL"])
