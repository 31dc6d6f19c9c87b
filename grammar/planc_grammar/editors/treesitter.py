"""Generator of the tree-sitter grammar, which translates plan.lark rule by rule.

Both parsers accept a grammar with one token of lookahead, so no rule is written twice.
src/scanner.c reimplements the decisions of planc's lexer, such as which newline ends a statement
and where a unit starts. Strings have their own rules here, because editors highlight their
interpolations.
"""

import json
from collections import Counter
from collections.abc import Iterable
from dataclasses import replace

from planc_grammar.editors.grammar_model import (
    Choice,
    Items,
    Literal,
    Named,
    Part,
    Reference,
    Repeat,
    Rule,
    Sequence,
    Terminal,
    keyword_terminals,
    literals,
    read_rules,
)
from planc_grammar.editors.keyword_roles import words
from planc_vocabulary.measures import WORD_MEASURES

_TERMINALS = {
    "NAME": "$.name",
    "DASHED": "$.id",
    "REQUIREMENT": "$._requirement_token",
    "NUMBER": "$.number",
    "QUANTITY": "$.quantity",
    "PERCENTILE": "$.percentile",
    "TEXT": "$.text",
    "COMPARE": "$.comparison",
    "AFFIX": "$.affix",
    "_NL": "$._newline",
    "_ROW": "$._row",
    "_RECORD": "'{'",
    "UNION": "'|'",
}
_HANDWRITTEN = frozenset({"name", "id", "number", "quantity", "text", "interpolation"})
"""Single-token rules and string content, which `_TAIL` defines by hand."""
_NAMES_BY_LOOKAHEAD = ("each", "zone")
"""Keywords that planc's lexer takes for names if no selection of nodes follows."""
_FIELD_KEYWORDS = ("all", "any", "if", "not")
"""Keywords that start an expression, and that planc's lexer takes for names before a colon."""

_HEAD = """\
// The grammar of .plan files for editors, generated from grammar/planc_grammar/plan.lark:
//   python -m planc_grammar.editors

/** Entries separated by newlines. src/scanner.c decides which newlines separate. */
const items = ($, entry) => optional(seq(entry, repeat(seq($._newline, entry))));

const list = (entry) => seq(entry, repeat(seq(',', entry)));

/** The content of a string. */
const inside = ($, content, quote) =>
  seq(repeat(choice(content, $.escape, $.interpolation)), token.immediate(quote));

module.exports = grammar({
  name: 'plan',

  word: $ => $._word,

  extras: $ => [/\\s/, $.comment],

  // '{' is listed only so that the scanner knows where a block can start, and _after_keyword so
  // that it knows when the last word may be a keyword instead of a name.
  externals: $ => [
    $._newline, $._row, $.quantity, $.percentile, '{',
    $._measure_end, $._node_comma, $._after_keyword, $._error_sentinel,
  ],

  // Where two expressions adjoin, a space tells planc whether a bracket or a sign continues the
  // first. This parser tries both, and keeps the reading with which the line is complete.
  conflicts: $ => [
    [$.exec_call, $.soft_name],
    [$.keys],
    [$._rate_load_setting, $.soft_name],
    [$.python_call, $.soft_name],
    [$.client_token, $.soft_name],
    [$._intersection, $._binary_sum],
    [$._binary_intersection, $._binary_sum],
    [$._signed, $._function_call_postfix],
    [$._signed, $._index_postfix, $.slice],
    [$.expect_reached, $.soft_name],
    [$._population, $._function_call_postfix],
    [$._population, $._index_postfix, $.slice],
    [$.range_of, $._binary_sum],
    [$.spread, $._binary_sum],
    [$.forwarding, $.status_word],
    [$.each_of, $.soft_name],
    [$.zone_of, $.soft_name],
    [$.count_group, $.quantifier_call],
    [$.operation, $._atom],
    // So does the word after the first one of a measure.
    [$.measured, $.soft_name],
  ],

  rules: {
"""

_TAIL = """
    // --- tokens ---

    _word: $ => /[A-Za-z_][A-Za-z0-9_]*/,

    name: $ => $._word,

    // An ID such as con-failover.
    id: $ => seq($._word, repeat(seq(token.immediate('-'), token.immediate(/[A-Za-z0-9_]+/)))),

    // The precedence keeps #12 from starting a comment.
    _requirement_token: $ => choice(
      seq(
        choice($._word, /\\d\\w*/),
        optional(token.immediate(prec(1, /([-.\\/:]\\w+|#\\d+)+/))),
      ),
      token(prec(1, /#\\d+/)),
    ),

    number: $ => /\\d[\\d_]*(\\.\\d+)?/,

    comparison: $ => choice('==', '!=', '<=', '>=', '<', '>'),

    affix: $ => token(seq(choice('starts', 'ends'), /[ \\t]+/, 'with')),

    text: $ => choice(
      seq('"', inside($, $.content, '"')),
      seq('\"""', inside($, choice($.content_lines, alias($._quote, $.content_lines)), '\"""')),
    ),

    content: $ => token.immediate(prec(1, /[^"\\\\{}\\n]+/)),

    content_lines: $ => token.immediate(prec(1, /[^"\\\\{}]+/)),

    _quote: $ => token.immediate('"'),

    escape: $ => token.immediate(choice(
      /\\\\(u[0-9A-Fa-f]{4}|U[0-9A-Fa-f]{8}|x[0-9A-Fa-f]{2}|[^uUx])/, '{{', '}}',
    )),

    interpolation: $ => seq(token.immediate('{'), choice(%s), optional($.format), '}'),

    format: $ => seq(':', repeat1(choice(token.immediate(/[^{}"\\n]+/), $.interpolation))),

    comment: $ => /#[^\\n]*/,
  },
});
"""


def grammar_js() -> str:
    """Return grammar.js."""
    return _HEAD + "\n".join(_Printer(_rules()).lines()) + _tail()


def _rules() -> dict[str, Rule]:
    """Return the rules, with one node for all measures, because each node widens the whole table.

    A measure of one word can also be a name, which planc's lexer decides from what follows.
    """
    rules = dict(read_rules())
    measured, names = rules["measured"], rules["soft_name"]
    words_of_measures = map(Literal, sorted(WORD_MEASURES))
    rules["measured"] = Rule("measured", False, tuple(map(_without_alias, measured.alternatives)))
    rules["soft_name"] = replace(names, alternatives=(*names.alternatives, *words_of_measures))
    return rules


def _tail() -> str:
    printer = _Printer(_rules())
    inside = read_rules()["interpolation"].alternatives
    return _TAIL % ", ".join(printer.text(printer.resolved(each)) for each in inside)


class _Printer:
    """Prints rules. Each aliased alternative becomes a rule with the name of its alias.

    If alternatives with the same alias differ, as the precedence levels of `binary` do, each gets a
    hidden rule that is aliased to the common name.
    """

    def __init__(self, rules: dict[str, Rule]) -> None:
        self.rules = rules
        self.bodies: dict[str, dict[Part, str]] = {}
        """For each alias, its distinct bodies and the first rule that contains each."""
        for rule in rules.values():
            for each in rule.alternatives:
                if isinstance(each, Named):
                    self.bodies.setdefault(each.name, {}).setdefault(each.part, rule.name)

    def lines(self) -> Iterable[str]:
        emitted: set[str] = set()
        for rule in self.rules.values():
            if rule.name in _HANDWRITTEN:
                continue
            if not self.is_only_named(rule):
                yield _definition(self.rule_name(rule.name), self.body(rule))
            for each in rule.alternatives:
                name = self.name_of(each, rule) if isinstance(each, Named) else ""
                if name and name not in emitted and name not in _HANDWRITTEN:
                    emitted.add(name)
                    yield _definition(name, self.forms(name, rule))

    def forms(self, name: str, rule: Rule) -> str:
        """Return the alternatives of a rule that share a name, as the two of `any_of` do."""
        named = (each for each in rule.alternatives if isinstance(each, Named))
        parts = tuple(each.part for each in named if self.name_of(each, rule) == name)
        return self.text(parts[0] if len(parts) == 1 else Choice(parts))

    def is_only_named(self, rule: Rule) -> bool:
        """Return whether a rule has one alternative, aliased to its own name (`fault`)."""
        first = rule.alternatives[0]
        return len(rule.alternatives) == 1 and isinstance(first, Named) and first.name == rule.name

    def is_hidden(self, rule: Rule) -> bool:
        return rule.transparent or all(isinstance(each, Named) for each in rule.alternatives)

    def rule_name(self, name: str) -> str:
        rule = self.rules[name]
        hidden = self.is_hidden(rule) and not self.is_only_named(rule)
        return f"_{name}" if hidden else name

    def name_of(self, named: Named, rule: Rule) -> str:
        """Return the name of the rule for an aliased alternative."""
        bodies = self.bodies[named.name]
        if len(bodies) == 1 or named.name in _HANDWRITTEN:
            return named.name
        return f"_{named.name}_{bodies[named.part]}"

    def body(self, rule: Rule) -> str:
        parts = [self.named(each, rule) if isinstance(each, Named) else self.text(each)
                 for each in self.present(rule)]  # fmt: skip
        if rule.name == "soft_name":
            parts += map(_quoted, _NAMES_BY_LOOKAHEAD)
        return parts[0] if len(parts) == 1 else f"choice(\n      {self.joined(parts)},\n    )"

    @staticmethod
    def joined(parts: list[str]) -> str:
        return ",\n      ".join(dict.fromkeys(parts))

    @staticmethod
    def present(rule: Rule) -> Iterable[Part]:
        """Yield the alternatives. A rule that can be empty becomes optional at its uses."""
        for each in rule.alternatives:
            empty = isinstance(each, Repeat) and each.sign == "?" and rule.name != "file"
            yield each.part if empty and isinstance(each, Repeat) else each

    def named(self, named: Named, rule: Rule) -> str:
        name = self.name_of(named, rule)
        return f"$.{name}" if name == named.name else f"alias($.{name}, $.{named.name})"

    def resolved(self, part: Part) -> Part:
        """Return the body of an aliased alternative of `interpolation`."""
        return _without_alias(part)

    def text(self, part: Part) -> str:
        match part:
            case Literal(text):
                return _quoted(text)
            case Terminal(name):
                return _TERMINALS.get(name) or _quoted(self.literal(name))
            case Reference(rule):
                return self.reference(rule)
            case Items(entry):
                return f"items($, {self.reference(entry)})"
            case Repeat(inner, sign):
                function = {"?": "optional", "*": "repeat", "+": "repeat1"}[sign]
                return f"{function}({self.text(inner)})"
            case Choice(parts):
                return f"choice({', '.join(map(self.text, parts))})"
            case Sequence(parts):
                return self.sequence(parts)
            case Named(inner, _):
                return self.text(inner)

    def sequence(self, parts: tuple[Part, ...]) -> str:
        texts: list[str] = []
        for before, part in zip((None, *parts), parts, strict=False):
            if before and part == Repeat(Sequence((Literal(","), before)), "*"):
                texts[-1] = f"list({texts[-1]})"
            else:
                texts.append(self.text(part))
        return texts[0] if len(texts) == 1 else f"seq({', '.join(texts)})"

    def reference(self, name: str) -> str:
        text = f"$.{self.rule_name(name)}" if name not in _HANDWRITTEN else f"$.{name}"
        first = self.rules[name].alternatives[0]
        empty = isinstance(first, Repeat) and first.sign == "?"
        return f"optional({text})" if empty else text

    def literal(self, terminal: str) -> str:
        return keyword_terminals()[terminal]


def _definition(name: str, body: str) -> str:
    """Return the line of a rule. Those of measures leave it to the scanner where a measure ends.

    With a token of its own at its end, the states of a measure are built once. Otherwise they are
    built for each place of an expression, and the generator needs many minutes.
    """
    if name == "measure":
        body = f"prec.dynamic(1, seq({body}, $._measure_end))"
    elif name == "_range":
        body = body.replace("$._union", "prec(1, $._union)", 1)  # In a table, `|` ends the cell.
    elif name == "client_token":
        body = f"prec.dynamic(1, {body})"  # Otherwise `call` is read as the name of a user.
    elif name in ("python_call", "zone_of"):
        body = body.replace("', ", "', optional($._after_keyword), ", 1)
    elif name == "field":
        keywords = ", ".join(map(_quoted, _FIELD_KEYWORDS))
        body = body.replace("$._expr", f"choice($._expr, alias(choice({keywords}), $.name))", 1)
    elif name == "measured_nodes":
        body = "seq($._population, repeat(seq(alias($._node_comma, ','), $._population)))"
    return f"    {name}: $ => {body},\n"


def _without_alias(part: Part) -> Part:
    return part.part if isinstance(part, Named) else part


def _quoted(text: str) -> str:
    return f"'{text}'"


# --- highlight queries ---

_CAPTURES = {
    "declarations": "keyword",
    "settings": "property",
    "statements": "keyword",
    "faults": "keyword.exception",
    "connectives": "keyword",
    "operators": "keyword.operator",
}

_QUERIES = """
(comment) @comment
(content) @string
(content_lines) @string
(text ["\\"" "\\"\\"\\""] @string)
(escape) @string.escape
(format) @string.special
(interpolation ["{" "}"] @punctuation.special)
(number) @number
(quantity) @number
(percentile) @number
[(true) (false) (none) (others)] @constant.builtin
(comparison) @operator
(affix) @keyword.operator
["=" "->" "+" "-" "*" "/" "//" "%" "**" ".." "+/-" "|" "^" "&"] @operator
["," ";" ":" "."] @punctuation.delimiter
["(" ")" "[" "]" "{" "}"] @punctuation.bracket
[(id) (requirement_id)] @constant
"""


def highlights_scm() -> str:
    """Return the content of queries/highlights.scm."""
    parts = ["; Made from grammar/planc_grammar/plan.lark: python -m planc_grammar.editors", ""]
    parts.append("(name) @variable")
    nodes = _nodes_of_one_word()
    for role, capture in _CAPTURES.items():
        listed = " ".join(nodes.get(word) or json.dumps(word) for word in words()[role])
        parts.append(f"[{listed}] @{capture}")
    return "\n".join(parts) + _QUERIES


def _nodes_of_one_word() -> dict[str, str]:
    """Return the node for each keyword that always forms a whole alternative with one alias.

    tree-sitter exposes such a keyword only under the name of that node.
    """
    parts = [*rule.alternatives for rule in _rules().values()]
    used = Counter(text for part in parts for text in literals(part))
    sole_uses = Counter(
        (each.part.text, each.name)
        for each in parts
        if isinstance(each, Named) and isinstance(each.part, Literal)
    )
    return {word: f"({name})" for (word, name), times in sole_uses.items() if used[word] == times}
