"""Generator of random plans from the grammar, for properties that must hold for every plan.

`plan_texts()` generates text that parses without a diagnostic. It uses every rule of plan.lark,
with meaningless names and hostile strings.
"""

from functools import cache

from hypothesis import strategies as st
from hypothesis.strategies import DrawFn, SearchStrategy

from planc.syntax.parser_cache import load_parser
from planc.vocabulary import HISTORY_PROPERTIES
from planc.vocabulary.expectations import MODELS
from planc.vocabulary.keywords import (
    CLIENT_PROTOCOLS,
    DISTRIBUTIONS,
    RESTART_POLICIES,
    START_CONDITIONS,
)
from planc_vocabulary.tls_file_names import CLIENT_CERTIFICATES, VERSIONS

NASTY = [*"'\"\\{}#\n\r\0é\u202e", "{%", "%}", "{#", '"""', "'''", "\\N{DASH}"]


def quoted(value: str) -> str:
    """Return the string literal whose value is `value`."""
    parts = []
    for character in value:
        if character in '"\\':
            parts.append("\\" + character)
        elif character in "{}":
            parts.append(character * 2)
        elif character.isprintable() and character.isascii():
            parts.append(character)
        else:
            parts.append(f"\\U{ord(character):08x}")
    return '"' + "".join(parts) + '"'


def nasty_values() -> SearchStrategy[str]:
    """Draw a string with characters that end strings, comments or templates in other languages."""
    no_surrogates = st.characters(exclude_categories=["Cs"])
    return st.lists(st.one_of(st.sampled_from(NASTY), no_surrogates), max_size=6).map("".join)


def literals() -> SearchStrategy[str]:
    """Draw a string literal, which sometimes has an interpolation or triple quotes."""
    return st.one_of(
        nasty_values().map(quoted),
        st.sampled_from(['"{foo}"', '"a {bar.baz} b"', '"""two\n   lines "quoted" {foo}"""', '""']),
    )


_SAMPLES: dict[str, list[str]] = {
    "NAME": ["foo", "bar", "baz2", "store_x", "Camel", "_under", "n1"],
    "REQUIREMENT": ["PROJ-123", "4.1.2", "#12", "team/shop#12"],
    "DASHED": ["con-linear", "foo", "a-b-c2"],
    "NUMBER": ["0", "3", "2.5", "1_000"],
    "QUANTITY": ["5s", "50ms", "95%", "100/s", "64KiB", "1Mbit/s", "1.5h"],
    "PERCENTILE": ["p99", "p99.9"],
    "COMPARE": ["==", "!=", "<", "<=", ">", ">="],
    "AFFIX": ["starts with", "ends  with"],
    "_NL": ["\n", "\n\n\n", "\n  # a comment\n", " # trailing\n"],
    "operand": ["5s", "limit", "2 * lib.limit - 1s", "max(a, b[0])", "(a or b)"],
    "_ROW": ["\n|"],
    "_RECORD": ["{"],
    "UNION": ["|"],
}

_FIXED: dict[tuple[str, str, str], list[str]] = {
    ("expect_history", "id", "IS"): list(HISTORY_PROPERTIES),
    ("expect_history", "id", "NOT"): list(HISTORY_PROPERTIES),
    ("model", "id", ""): list(MODELS),
    ("client", "name", "OVER"): list(CLIENT_PROTOCOLS),
    ("keys", "name", ""): list(DISTRIBUTIONS),
    ("client_tls", "name", ""): list(CLIENT_CERTIFICATES),
    ("client_tls", "NUMBER", ""): list(VERSIONS),
    ("client_token", "plain", "CALL"): ["session.enter"],
    ("client_token_once", "plain", "CALL"): ["session.enter"],
    ("status_call", "plain", "CALL"): ["admin.info"],
    ("http_request", "expr", "NAME"): ['"/"', '"/foo/{bar}"', 'base + "/a"'],
    ("http_action", "expr", "NAME"): ['"/"', '"/foo/{bar}"', 'base + "/a"'],
    ("port_number", "number", ""): ["80", "8_000"],
    ("client_call", "plain", "CALL"): ["kv.read", "lib.kv.write"],
    ("selection", "plain", ""): ["kv.write", "lib.kv.write"],
    ("known_harm", "plain", "BY"): ["kv.write"],
    ("allowed_harm", "plain", "BY"): ["kv.write"],
    ("no_advisory", "plain", "BY"): ["kv.write"],
    ("declared_job", "plain", "BY"): ["kv.write"],
    ("function_call", "postfix", ""): ["foo", "lib.foo"],
    ("count_group", "arguments", ""): ["limit - 1", "2"],
    ("stop_policy", "NAME", "THEN"): ["SIGKILL"],
    ("restart_policy", "id", "RESTART"): list(RESTART_POLICIES),
    ("_from_nodes", "run_setting", ""): ["clients 2", "rate 5/s", "mix read 100%"],
    ("dependency", "name", ""): list(START_CONDITIONS),
}
"""The only allowed tokens, by rule, symbol and preceding word."""


_DECLARATIONS = (
    "scenario",
    "scenario",
    "let",
    "use",
    "service",
    "cluster",
    "client",
    "workload",
    "fault_declaration",
    "steps_declaration",
    "mock",
    "machine",
)


_CLAUSES_OF_ACTIONS = {
    "http_action": {"request_header", "time_limit", "content", "dialogue"},
    "grpc_call": {"request_header", "until_clause"},
    "tcp_line": {"until_clause"},
    "exec_request": {"time_limit"},
}
_CLAUSES = {"route", "probe_port"}.union(*_CLAUSES_OF_ACTIONS.values())


_BEFORE_BRACKETS = ("postfix", "name", "count_factor", "operation_name")

_CLEAR_WINDOWS = {"after faults": "after heal"}
"""The windows that could mean two moments, each with one that cannot."""

_DEEPEST = 60
"""The maximum nesting of rules. A parenthesized expression takes thirteen levels."""


class Grammar:
    """The rules of the grammar, and the minimum number of steps that each needs to terminate."""

    def __init__(self) -> None:
        lark = load_parser()
        self.words = {
            each.name: each.pattern.value for each in lark.terminals if each.pattern.type == "str"
        }
        self.rules: dict[str, list[tuple[str, list[str]]]] = {}
        for rule in lark.rules:
            symbols = [symbol.name for symbol in rule.expansion]
            if "BROKEN" not in symbols:
                name = str(rule.origin.name)
                self.rules.setdefault(name, []).append((rule.alias or name, symbols))
        self.rules["item"] = [each for each in self.rules["item"] if each[1] != ["header"]]
        self.depths: dict[str, int] = {}
        while len(self.depths) < len(self.rules):
            for name, expansions in self.rules.items():
                depths = [
                    depth for _, each in expansions if (depth := self.depth(each)) is not None
                ]
                if depths:
                    self.depths[name] = min(depths)
        if strangers := self.strangers():
            raise LookupError(f"plan.lark has nothing like {strangers}: was it renamed there?")

    def strangers(self) -> list[object]:
        """Return the entries of these tables that match no rule of the grammar."""
        places = {
            (method, symbol, word)
            for each in self.rules.values()
            for method, symbols in each
            for before, symbol in zip(["", *symbols], symbols, strict=False)
            for word in (before, "")
        }
        spoken_of = [*_SAMPLES, "field", "cases", *_DECLARATIONS]
        known = {word for place in places for word in place} | self.rules.keys()
        return [*(_FIXED.keys() - places), *(each for each in spoken_of if each not in known)]

    def depth(self, symbols: list[str]) -> int | None:
        depths = [self.depths.get(symbol) for symbol in symbols if symbol in self.rules]
        return None if None in depths else 1 + max((each or 0 for each in depths), default=0)


@cache
def grammar() -> Grammar:
    return Grammar()


class _Sentence:
    """One derivation; `budget` bounds how long it grows."""

    def __init__(self, draw: DrawFn, text: SearchStrategy[str], budget: int) -> None:
        self.draw = draw
        self.text = text
        self.budget = budget
        self.fields = 0
        self.level = 0
        self.has_default = False
        self.action = ""
        self.grammar = grammar()

    def rule(self, name: str) -> str:
        if name == "field":
            return self._field()
        self.level += 1
        sentence = self._derived(name)
        self.level -= 1
        return sentence

    def _derived(self, name: str) -> str:
        expansions = self.grammar.rules[name]
        self.budget -= 1
        if name == "client_item":
            self.action = ""
        elif name == "operation_option" or name.startswith("__client_item"):
            foreign = _CLAUSES - _CLAUSES_OF_ACTIONS.get(self.action, set())
            expansions = [each for each in expansions if foreign.isdisjoint(each[1])]
        if name == "meant" and self.has_default:
            # The parameters with defaults come last.
            expansions = [each for each in expansions if "EQUAL" in each[1]]
        elif self.budget <= 0 or self.level > _DEEPEST:
            depth = min(self.grammar.depth(each[1]) for each in expansions)
            expansions = [each for each in expansions if self.grammar.depth(each[1]) == depth]
        method, symbols = self.draw(st.sampled_from(expansions))
        self.has_default |= name == "meant" and "EQUAL" in symbols
        if method == "cases":
            return self._cases()
        if name == "action":
            self.action = method
        if method == "exec_call" and symbols[2].startswith("__"):
            symbols = symbols[:4]  # A second `timeout` would be an error.
        options = [each for each in symbols if each.endswith("_option") or each in _CLAUSES]
        if name.startswith("__") and options:
            symbols = options[:1]
        if "bare_tuple" in symbols:
            return f"let foo , bar = {self.rule('bare_tuple')}"
        if name.startswith(("___run_settings", "___from_nodes")) and "mix_part" in symbols:
            symbols = [*symbols[:-1], "MIX", "mix_part"]  # A share cannot follow another setting.
        sentence = self.symbols(method, symbols)
        sentence = _CLEAR_WINDOWS.get(sentence, sentence)
        # Before an operator of arithmetic, `any(...)` starts `any (N) * 2 of`. In a table, `|`
        # ends a cell.
        return f"({sentence})" if method == "quantifier_call" or "UNION" in symbols else sentence

    def symbols(self, method: str, symbols: list[str]) -> str:
        parts = []
        before = ""
        for symbol in symbols:
            for key in ((method, symbol, before), (method, symbol, "")):
                if key in _FIXED:
                    parts.append(self.draw(st.sampled_from(_FIXED[key])))
                    break
            else:
                parts.append(self.symbol(symbol))
            # Where two expressions adjoin, a space says which of them a bracket or a sign is in.
            if before in _BEFORE_BRACKETS and symbol in ("LPAR", "LSQB"):
                parts[-2:] = ["".join(parts[-2:])]
            elif before == "operand" and parts[-1].startswith("-"):
                parts[-1] = f"({parts[-1]})"
            before = symbol
        return " ".join(parts)

    def symbol(self, name: str) -> str:
        if name in self.grammar.rules and name not in _SAMPLES:
            return self.rule(name)
        if name == "TEXT":
            return self.draw(self.text)
        if name in _SAMPLES:
            return self.draw(st.sampled_from(_SAMPLES[name]))
        return str(self.grammar.words[name])

    def _field(self) -> str:
        self.fields += 1
        key = self.draw(st.sampled_from(["f{}", '"f {}"']))
        return f"{key.format(self.fields)} : {self.rule('expr')}"

    def _cases(self) -> str:
        columns = self.draw(st.integers(1, 3))
        rows = [" | ".join(f"c{number}" for number in range(columns))]
        for _ in range(self.draw(st.integers(0, 2))):
            rows.append(" | ".join(self.rule("expr") for _ in range(columns)))
        return "cases\n" + "\n".join(f"| {row} |" for row in rows)

    def let_value(self) -> str:
        return f"let {self.symbol('NAME')} = {self.rule('expr')}"


@st.composite
def sentences(
    draw: DrawFn, rule: str, text: SearchStrategy[str] | None = None, budget: int = 60
) -> str:
    """Draw source text that the grammar's `rule` derives. `text` generates its string literals."""
    return _Sentence(draw, text or literals(), budget).rule(rule)


@st.composite
def plan_texts(draw: DrawFn, text: SearchStrategy[str] | None = None) -> str:
    """Draw a whole file that parses without a diagnostic."""
    sentence = _Sentence(draw, text or literals(), draw(st.integers(10, 150)))
    parts = [sentence.rule("header")]
    for _ in range(draw(st.integers(1, 4))):
        name = draw(st.sampled_from(_DECLARATIONS))
        parts.append(sentence.let_value() if name == "let" else sentence.rule(name))
    return draw(st.sampled_from(_SAMPLES["_NL"])).join(parts)
