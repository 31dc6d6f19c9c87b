"""Pygments lexer for syntax highlighting of plans.

Documentation shows fragments that the parser would reject, so this lexer matches patterns, like the
TextMate grammar. It guesses whether a word is a keyword from its role, its position in the line and
the punctuation that follows it.
"""

from typing import Any, ClassVar

from pygments.lexer import RegexLexer, bygroups, default, include, words
from pygments.token import (
    Comment,
    Keyword,
    Literal,
    Name,
    Number,
    Operator,
    Punctuation,
    String,
    Whitespace,
)

from planc_grammar.keywords import load_keywords
from planc_grammar.terminal_sets import REQUIREMENT_ID
from planc_vocabulary.measures import PERCENTILE_LOOKAHEAD

_KEYWORDS = load_keywords()
_groups: Any = bygroups  # Pygments has no annotations for this function.
_WORD_START = r"(?<![\w.-])"
_NO_NAME_FOLLOWS = r"(?![\w(.-])(?!\s*[=:,)])"
_NOT_A_NAME = r"(?![\w(-])(?!\s*(?:=(?!=)|[:,).\]}]))"


def _at_line_start(*roles: str) -> str:
    """Match a keyword at the start of a line, unless the word is assigned or called."""
    listed = "|".join(word for role in roles for word in _KEYWORDS[role])
    return rf"^([ \t]*)({listed}){_NO_NAME_FOLLOWS}"


def _mid_line(*roles: str) -> words:
    listed = [*_KEYWORDS[role] for role in roles]
    return words(listed, prefix=_WORD_START, suffix=_NOT_A_NAME)


def _anywhere(role: str) -> words:
    return words(_KEYWORDS[role], prefix=_WORD_START, suffix=r"(?![\w-])")


class PlanLexer(RegexLexer):
    """Lexer for .plan files. See https://pygments.org/docs/lexerdevelopment/."""

    name = "planc test plan"
    aliases: ClassVar[list[str]] = ["plan", "planc"]
    filenames: ClassVar[list[str]] = ["*.plan"]
    mimetypes: ClassVar[list[str]] = ["text/x-plan"]
    url = ""

    tokens: ClassVar[dict[str, list[Any]]] = {
        "root": [
            (
                r"^([ \t]*)(service|cluster|client|workload|fault|mock|machine)"
                r"([ \t]+)([A-Za-z_]\w*)(?=[ \t]*(?:$|[{(#]|on\b|of\b|over\b))",
                _groups(Whitespace, Keyword.Declaration, Whitespace, Name.Class),
            ),
            (
                r"^([ \t]*)(let)([ \t]+)([A-Za-z_]\w*)(?=[ \t]*=)",
                _groups(Whitespace, Keyword.Declaration, Whitespace, Name.Variable),
            ),
            (r"^([ \t]*)(covers|catches|tags)([ \t]+)(?=[\w#\"])",
             _groups(Whitespace, Keyword.Reserved, Whitespace), "ids"),
            (
                r"^([ \t]*)(mix|ports)([ \t]+)(?=[A-Za-z_])",
                _groups(Whitespace, Keyword.Reserved, Whitespace),
                "names",
            ),
            (
                r"^([ \t]*)(hook)([ \t]+)([A-Za-z_]\w*)",
                _groups(Whitespace, Keyword.Reserved, Whitespace, Name.Variable),
            ),
            (_at_line_start("declarations"), _groups(Whitespace, Keyword.Declaration)),
            (_at_line_start("faults"), _groups(Whitespace, Keyword.Pseudo)),
            (_at_line_start("statements"), _groups(Whitespace, Keyword)),
            (_at_line_start("settings"), _groups(Whitespace, Keyword.Reserved)),
            include("values"),
        ],
        "ids": [
            (REQUIREMENT_ID, Name.Label),
            (r'"(?!"")', String, "text"),
            (r",[ \t]*\n?", Punctuation),
            (r"[ \t]+", Whitespace),
            default("#pop"),
        ],
        "names": [
            (r"\n", Whitespace, "#pop"),
            (r",[ \t]*\n?", Punctuation),
            (r"(?<![\w.])[A-Za-z_]\w*", Name),
            include("values"),
        ],
        "values": [
            (r"\n", Whitespace),
            (r"[ \t\r]+", Whitespace),
            (r"#[^\n]*", Comment.Single),
            (r'"""', String, "lines"),
            (r'"', String, "text"),
            (r"p\d+(?:\.\d+)?" + PERCENTILE_LOOKAHEAD, Number),
            (r"(\d[\d_]*(?:\.\d+)?)([A-Za-zµμ][A-Za-z0-9µμ]*(?:/[a-z]+)?|/[a-z]+\b|%)",
             _groups(Number, Literal.Unit)),
            (r"\d[\d_]*(?:\.\d+)?", Number),
            (r"(for)([ \t]+)([A-Za-z_]\w*)([ \t]+)(in)\b",
             _groups(Keyword, Whitespace, Name.Variable, Whitespace, Operator.Word)),
            (
                r"\b(over)([ \t]+)([A-Za-z_]\w*)(?=[ \t]+(?:on\b|[{\"]))",
                _groups(Keyword, Whitespace, Name),
            ),
            (
                r"\b(on)([ \t]+)(?!links\b|port\b)([A-Za-z_]\w*)(?![\w(])",
                _groups(Keyword, Whitespace, Name),
            ),
            (
                r"\b(port|returns)([ \t]+)([A-Za-z_]\w*)(?![\w(])",
                _groups(Keyword, Whitespace, Name),
            ),
            (
                r"\b(is|each)([ \t]+)(lost|refused|fault)\b(?![\w.(-])",
                _groups(Keyword, Whitespace, Keyword),
            ),
            (_anywhere("constants"), Keyword.Constant),
            (r"\b(?:starts|ends)[ \t]+with\b", Operator.Word),
            (_anywhere("operators"), Operator.Word),
            (r"(?:GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS)\b|SIG[A-Z]+\d*\b", Name.Constant),
            (_mid_line("faults"), Keyword.Pseudo),
            (_mid_line("statements", "settings", "connectives"), Keyword),
            (r"[A-Za-z_]\w*(?=\()", Name.Function),
            (r"(?<=\.)[A-Za-z_]\w*", Name.Attribute),
            (r"[A-Za-z_]\w*", Name),
            (r"->|\.\.|\+/-|==|!=|<=|>=|[<>+*/%=|^&-]", Operator),
            (r"[{}()\[\],;:.]", Punctuation),
        ],
        "text": [
            (r'"|(?=\n)', String, "#pop"),
            include("inside"),
            (r'[^"\\{}\n]+', String),
        ],
        "lines": [
            (r'"""', String, "#pop"),
            include("inside"),
            (r'[^"\\{}]+|"', String),
        ],
        "inside": [
            (r"\\(?:u[0-9A-Fa-f]{4}|U[0-9A-Fa-f]{8}|x[0-9A-Fa-f]{2}|.)|\{\{|\}\}", String.Escape),
            (r"\{", String.Interpol, "interpolation"),
            (r"\}", String),
        ],
        "interpolation": [
            (r"\}", String.Interpol, "#pop"),
            (r"\{", Punctuation, "record"),
            include("values"),
        ],
        "record": [
            (r"\}", Punctuation, "#pop"),
            (r"\{", Punctuation, "#push"),
            include("values"),
        ],
    }  # fmt: skip
