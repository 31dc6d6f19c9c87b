"""Per-user cache of the serialized Lark parser.

Building the parser takes about a second, and loading it takes a few hundredths. The first process
that needs the parser saves it in `$XDG_CACHE_HOME/planc/parser`. The file name is a hash of the
Lark version and the grammar, so no other version ever opens the file.

The file holds JSON instead of Lark's pickle, because CI jobs often place the cache directory inside
the checkout, and loading a pickle can execute code. A file that is corrupt, or that another user
could have written, is ignored. If the cache is not writable, each process builds its own parser.
"""

import json
from contextlib import suppress
from functools import cache
from pathlib import Path
from typing import Any

import lark
from lark import Lark
from lark.grammar import NonTerminal, Rule, RuleOptions, Terminal
from lark.lexer import TerminalDef
from lark.parsers.lalr_analysis import Reduce, Shift

from planc_grammar.build import build_parser, parser_inputs
from planc_host.cache_files import content_hash, read_cached, user_cache, write_cached
from planc_host.startup_tuning import CollectionsPaused

Row = dict[str, tuple[Any, Any]]
"""One state of Lark's parse table: the action and its argument for each symbol."""

_FORMAT = "planc-parser-4"
_MAX_FILES = 16
"""Number of saved parsers to keep. Each installed version of planc or Lark needs its own."""


@cache
def load_parser() -> Lark:
    """Return the parser of this process. Build and save it if the cache has no valid copy."""
    path = cache_path()
    text = read_cached(path, path.name, only_private=True) if path else None
    if text is not None:
        # Lark raises arbitrary exceptions for data that it did not serialize.
        with suppress(Exception):
            return _deserialize(text)
    text = _serialize(build_parser())
    if path:
        write_cached(path, path.name, text, mode=0o644)
        _remove_oldest(path.parent)
    # Deserialize a new parser too, so that the first run behaves like every later run.
    return _deserialize(text)


def parse_table(parser: Lark) -> dict[int, Row]:
    """Return the rows of a parser's table by state number."""
    frontend: Any = parser.parser
    states: dict[int, Row] = frontend.parser.parser.parse_table.states
    return states


def cache_path() -> Path | None:
    """Return the cache file for this Lark version and grammar, or None without a home directory."""
    folder = Path(user_cache("parser"))
    if not folder.is_absolute():
        return None
    key = content_hash("\0".join([_FORMAT, lark.__version__, *parser_inputs()]).encode())
    return folder / f"{key}.json"


def _remove_oldest(folder: Path) -> None:
    with suppress(OSError):
        saved = sorted(folder.glob("*.json"), key=lambda file: file.stat().st_mtime_ns)
        for old in saved[:-_MAX_FILES]:
            old.unlink()


def _serialize(parser: Lark) -> str:
    """Return the data of `Lark.save` as JSON, with the parse table in a compact form.

    Lark stores each of the table's 26,000 cells as an object, and restoring those would take most
    of the loading time. Here a row is two lists of indices into shared symbols and actions.
    """
    data, memo = parser.memo_serialize([TerminalDef, Rule])
    data["parser"]["parser"] |= {"states": {}, "tokens": {}}
    rules = {rule: number for number, rule in enumerate(parser.rules)}
    symbols: dict[str, int] = {}
    rows = []
    for _, row in sorted(parse_table(parser).items()):
        columns = [symbols.setdefault(symbol, len(symbols)) for symbol in row]
        actions = [target if action is Shift else ~rules[target] for action, target in row.values()]
        rows.append([columns, actions])
    saved = {"data": data, "symbols": list(symbols), "rows": rows, **_compact_rules(memo)}
    return json.dumps(saved, separators=(",", ":"))


def _compact_rules(memo: dict[int, dict[str, Any]]) -> dict[str, Any]:
    """Take the rules out of Lark's memo, and store each of their symbols and options only once."""
    parts: dict[str, int] = {}

    def index(part: object) -> int:
        return parts.setdefault(json.dumps(part), len(parts))

    rules = {
        number: [
            index(each["origin"]), [*map(index, each["expansion"])],
            each["order"], each["alias"], index(each["options"]),
        ]
        for number, each in memo.items()
        if each["__type__"] == Rule.__name__
    }  # fmt: skip
    others = {number: each for number, each in memo.items() if number not in rules}
    return {"memo": others, "rules": rules, "parts": [*map(json.loads, parts)]}


def _memo_of(saved: dict[str, Any]) -> dict[int, Any]:
    """Undo `_compact_rules`. Lark leaves the entries that are already objects as they are."""
    kinds: dict[str, Any] = {each.__name__: each for each in (NonTerminal, RuleOptions, Terminal)}
    parts = [kinds[each["__type__"]].deserialize(each, {}) for each in saved["parts"]]
    rules = {
        number: Rule(parts[origin], [parts[each] for each in symbols], order, alias, parts[options])
        for number, (origin, symbols, order, alias, options) in saved["rules"].items()
    }
    # JSON has converted the integer keys to strings.
    return {int(number): value for number, value in (saved["memo"] | rules).items()}


def _deserialize(text: str) -> Lark:
    # Loading allocates many objects and frees none, so garbage collection would only add time.
    with CollectionsPaused():
        saved = json.loads(text)
        parser = Lark.load({"data": saved["data"], "memo": _memo_of(saved)})
        # A reduction is stored as ~rule number, which indexes this list from its end.
        actions: list[Any] = [(Shift, state) for state in range(len(saved["rows"]))]
        actions += [(Reduce, rule) for rule in reversed(parser.rules)]
        symbol, action = saved["symbols"].__getitem__, actions.__getitem__
        table = parse_table(parser)
        for state, (columns, cells) in enumerate(saved["rows"]):
            table[state] = dict(zip(map(symbol, columns), map(action, cells), strict=True))
        return parser
