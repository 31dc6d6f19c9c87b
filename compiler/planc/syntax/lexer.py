"""Contextual lexer for plans.

The lexer receives the parse table row of the current state and treats a word as a keyword only if
that state accepts it, so `rate` and `client` remain valid names. It also decides which newlines end
a statement, which `{` opens a record, and where a string with nested interpolations ends.
"""

import re
from collections.abc import Callable

from planc.diagnostics.diagnostic import Diagnostic
from planc.source.file import SourceFile
from planc.syntax.nodes import Comment
from planc.syntax.parser_cache import Row, load_parser
from planc.syntax.string_scanner import scan_string
from planc_grammar.terminal_sets import REQUIREMENT_ID, kinds
from planc_vocabulary.measures import WORD_MEASURES

END = "$END"
UNCLOSED = "_UNCLOSED"
"""The end of the file, or an unindented declaration, while a bracket is still open."""
OPEN_TEXT = "_OPEN_TEXT"
"""An unterminated string."""
BAD = "_BAD"
"""A symbol that is not part of the language."""

_TERMINALS = load_parser().terminals
_PATTERNS = {each.name: each.pattern.value for each in _TERMINALS if each.pattern.type == "re"}
LITERALS = {each.pattern.value: each.name for each in _TERMINALS if each.pattern.type == "str"}
"""The name of each fixed terminal by its text: "crash" is "CRASH", and "(" is "LPAR"."""
_KEYWORDS = frozenset(kind for word, kind in LITERALS.items() if word[0].isalpha())
_NAMES_WHEN_CALLED = frozenset(
    {
        "PLAY",
        "CONNECT",
        "ISOLATION",
        "COOKIES",
        "UPGRADE",
        "ROLL",
        "INVARIANT",
        "ABORT",
        "DRAIN",
        "EVICT",
        "MOVE",
        "INJECT",
        "STRESS",
        "EVERY",
    }
)
"""Keywords that are names before `(`, so that older plans with such faults or operations parse."""
_DEADLINE_FOLLOWS = re.compile(r"[ \t]*(?!(?:within|and|or|in|contains|matches)\b)[\w(]")
"""What distinguishes `wait until within 5s X` from a condition on a variable named `within`."""
_NAME_FOLLOWS = re.compile(r"[ \t]+\w")
"""What distinguishes `set total = 1` and `-> to provider` from the names `set` and `to`."""
_PATTERN_FOLLOWS = re.compile(r"[ \t]+\([\w, \t()]*=(?!=)")
"""What distinguishes `set (a, b), c = ...` from a call of `set`."""
_OPERAND_FOLLOWS = re.compile(r'[ \t]*["\w{]')
"""What distinguishes a part or a clean-up from the use of `steps` named `steps` or `after`."""
_MARK_FOLLOWS = re.compile(r'[ \t]*"|[ \t]+(?!(?:and|or|in|contains|matches)(?![\w-]))\w')
"""What distinguishes the mark of a row from a cell that begins with the name `tags` or `xfail`."""
_COUNT_ENDS = re.compile(r"[ \t]*(?:times[ \t]*\{|[+*/.]|-[ \t])")
"""What distinguishes `repeat until times { }`, with a variable named `until`, from a condition."""
_VALUE_FOLLOWS = re.compile(r"[ \t]*=(?!=)")
"""What distinguishes the name of an argument, as in `f(all = true)`, from a keyword."""
_COLON_FOLLOWS = re.compile(r"[ \t]*:")
"""What distinguishes the name of a field, as in `{ not: 1 }`, from a keyword."""
SETTINGS_OF_RUN = kinds(
    "CLIENT CLIENTS COMMAND ENV KEYS MIX NODES OPERATIONS PROCESSES RATE STEPS SUBSCRIBERS THINK "
    "TIMEOUT VALUES"
)
_SETTING_FOLLOWS = re.compile(r'[ \t]+(?!(?:for|at|until|xfail)\b)[\w"(\[]')
"""What distinguishes the setting in `nodes n1, clients 2` from a cluster named `clients`."""
_SHARE_FOLLOWS = re.compile(r"[ \t]+[\d.]+%")
"""What distinguishes the operation `keys` in `mix read 50%, keys 50%` from the setting."""
_SELECTION_FOLLOWS = re.compile(r"[ \t]+(?!(?:for|if|in|and|or|not|else)\b)\w")
"""What distinguishes `each of` and `zone east of` from items named `each` and `zone`."""
_MEASURE_WORDS = frozenset(word.upper() for word in (*WORD_MEASURES, "recovery"))
_MEASURE_CONTINUES = re.compile(
    r"[ \t]+(?:in[ \t]+bytes\b|over[ \t]+time\b|of[ \t]+[\w\"(]|on\b(?![ \t]+(?:port|links)\b)"
    r"|(?:during|outside|between)\b|(?:before|after)\b"
    r"(?![^\n\"#]*\b(?:sends|answers|creates|writes|syncs|truncates|renames|removes)[ \t]))"
)
"""What distinguishes a measure from a name, as in `crash n1 for downtime after it sends "x"`."""
_IS_SEARCHED = re.compile(r"[ \t]+in\b(?![ \t]+bytes\b)")
_STATISTIC_AS_NAME = re.compile(r"[ \t]+of\b(?![ \t]+(?:metric|requests)\b)")
"""What distinguishes `pick max of { }` from `max of metric` and `share of requests`."""
_AFFIX = re.compile(_PATTERNS["AFFIX"])
_VALUE_CONTINUES = re.compile(r"[(\[]|[ \t]*-")
"""What distinguishes `reached[0]` and `exec - 1`, with variables of these names, from a string."""
_SET_APART = re.compile(r"[ \t]+(?:[(\[{]|-[^\s>])")
_DASHED = re.compile(_PATTERNS["DASHED"])
_REQUIREMENT = re.compile(rf"[ \t]*({REQUIREMENT_ID})")
_LINE_BREAK = re.compile(r"\s*")

_CONTINUES = frozenset(
    {"COMMA", "SEMICOLON", "LBRACE", "AND", "OR", "PLUS", "MINUS", "STAR", "SLASH", "BAR", "THEN"}
    | {"UNION", "CARET", "AMPERSAND"}
)
"""Tokens after which a statement continues on the next line. A `|` that ends a table row does
not.
"""

_NEXT_LINE_CONTINUES = re.compile(r"(?:and|or|else)\b")
_REQUEST_CLAUSE = re.compile(
    r"(header|json|body|form|multipart|query|timeout|on|from|has|fails|times|returns|resume|until"
    r"|within|(?:unknown|only)(?=[ \t]+when\b))(?![\w(.])"
)
"""The words with which a request continues on a line that is indented further."""
_MOCK_FALLBACK = re.compile(
    r"else[ \t]+to[ \t]+\w+(?:[ \t]*\.[ \t]*\w+)*[ \t]*(?:[\r\n#}]|on[ \t]+port\b)"
)
"""`else to provider` is a line of its own, and no branch of an `if` with a variable `to`."""
_DECLARATION = re.compile(
    r"(?:plan|library|use|scenario|service|cluster|client|workload|fault|machine|mock|schedule)"
    r'[ \t]+["\w]'
)
_MAX_DEPTH = 32
"""The bracket nesting limit, which bounds recursion in later passes."""
_LONG = 150
"""A statement with fewer characters cannot exceed the tree depth limit."""

_FOREIGN_OPERATORS = r"&&|\|\||===|!==|=>|:=|/\*|\+\+|--"
_OTHER_SYMBOLS = r"[^\x00-\x7f“”„«»‘’]\w*|'[^'\n]*'?|`[^`\n]*`?|."


def _master_pattern() -> re.Pattern[str]:
    symbols = [symbol for symbol in LITERALS if not symbol[0].isalpha()]
    symbols.sort(key=len, reverse=True)
    parts = [
        r"(?P<NEWLINE>\n)",
        *(f"(?P<{name}>{_PATTERNS[name]})" for name in ("QUANTITY", "NUMBER")),
        *(f"(?P<{name}>{_PATTERNS[name]})" for name in ("PERCENTILE", "NAME")),
        r'(?P<TEXT>")',
        r"(?P<COMMENT>\#[^\n]*)",
        f"(?P<BAD>{_FOREIGN_OPERATORS})",
        f"(?P<COMPARE>{_PATTERNS['COMPARE']})",
        f"(?P<SIGN>{'|'.join(map(re.escape, symbols))})",
        f"(?P<OTHER>{_OTHER_SYMBOLS})",
    ]
    return re.compile(r"[ \t]*(?:" + "|".join(parts) + ")")


_MASTER = _master_pattern()


class TooDeep(Exception):
    """The brackets at `position` exceed the nesting limit."""

    def __init__(self, position: int) -> None:
        super().__init__(position)
        self.position = position


class MissingOpenBrace(Exception):
    """A line lacks its `{`, so the lines after it were parsed in the wrong block."""

    def __init__(self, line_end: int, diagnostic: Diagnostic) -> None:
        super().__init__(line_end, diagnostic)
        self.line_end = line_end
        self.diagnostic = diagnostic


class Lexer:
    """Lexer over `source.text[start:end]`. The current token is `text[self.start:self.end]`."""

    def __init__(
        self, source: SourceFile, start: int, end: int, *, inside_text: bool = False
    ) -> None:
        self.source = source
        self.text = source.text
        self.limit = end
        self.inside_text = inside_text
        self.position = start
        self.start = self.end = start
        self.kind = "LBRACE"
        """The kind of the current token. A file starts as if a block had just been opened."""
        self.previous_end = start
        self.brackets: list[tuple[str, int]] = []
        """The kind and offset of each open bracket."""
        self.statement_start = start
        self.long = False
        """True if some statement has more than `_LONG` characters."""
        self.closed: tuple[str, int] | None = None
        """The bracket that the current token closed."""
        self.comments: list[Comment] = []
        self.operand_end = -1
        """The last offset at which a space has ended an expression before another one."""
        self.unopened: set[int] = set()
        """The line ends at which the lexer inserts a missing `{`."""
        self.accepts: Callable[[str], bool] = lambda _: False
        """Says whether the parser can take a terminal next. A row alone can list too many."""
        self._first_tokens: dict[int, int] = {}
        """The offset of the current statement at each depth of brackets."""

    @property
    def value(self) -> str:
        return self.text[self.start : self.end]

    def next(self, row: Row) -> str:
        """Read the next token in the context of the parser state `row`, and return its kind."""
        self.previous_end = self.end
        self.closed = None
        match = _MASTER.match(self.text, self.position, self.limit)
        while match is not None:
            if "REQUIREMENT" in row and (id := self._requirement_at(self.position)):
                return self._take("REQUIREMENT", *id.span(1))
            kind = match.lastgroup
            if kind == "NAME":
                return self._word(match, row)
            if kind == "COMMENT":
                self._comment(match)
            elif kind == "NEWLINE":
                if found := self._newline(match, row):
                    return found
            else:
                return self._other(match, kind or "", row)
            match = _MASTER.match(self.text, self.position, self.limit)
        return self._at_end()

    def is_next_apart(self) -> bool:
        """Return whether a space and then a bracket or a sign follow, as in `5s (a or b)`."""
        return _SET_APART.match(self.text, self.position, self.limit) is not None

    def as_name(self) -> bool:
        """Reclassify the current keyword as a name. Return False if the token is not a keyword."""
        keyword = self.kind in _KEYWORDS
        if keyword:
            self.kind = "NAME"
        return keyword

    def _take(self, kind: str, start: int, end: int) -> str:
        if self.kind in ("_NL", "LBRACE") and kind != "RBRACE":
            self._first_tokens[len(self.brackets)] = start
        self.start = start
        self.position = self.end = end
        self.kind = kind
        return kind

    def _requirement_at(self, position: int) -> re.Match[str] | None:
        return _REQUIREMENT.match(self.text, position, self.limit)

    def _word(self, match: re.Match[str], row: Row) -> str:
        start, end = match.span("NAME")
        kind = LITERALS.get(self.text[start:end], "NAME")
        if "AFFIX" in row and (affix := _AFFIX.match(self.text, start, self.limit)):
            kind, end = "AFFIX", affix.end()
        elif kind in _NAMES_WHEN_CALLED and self.text.startswith(("(", "."), end) and "NAME" in row:
            kind = "NAME"
        elif kind == "WITHIN" and self.kind == "UNTIL":
            kind = kind if kind in row and _DEADLINE_FOLLOWS.match(self.text, end) else "NAME"
        elif "NAME" in row and self._is_used_as_name(kind, end, row):
            kind = "NAME"
        elif kind not in row:
            kind = "NAME"
            if "NAME" not in row and "DASHED" in row:
                kind = "DASHED"
                if found := _DASHED.match(self.text, start, self.limit):
                    end = found.end()
        return self._take(kind, start, end)

    def _is_used_as_name(self, kind: str, end: int, row: Row) -> bool:
        """Return whether a keyword is a name here, which the text after it decides."""
        is_in_record = bool(self.brackets) and self.brackets[-1][0] == "_RECORD"
        if is_in_record and self.kind in ("_RECORD", "COMMA"):
            if _COLON_FOLLOWS.match(self.text, end):
                return True
        elif self.kind == "COMMA" and "MIX" in row and "CLIENTS" in row:
            if "NUMBER" not in row:
                return bool(_SHARE_FOLLOWS.match(self.text, end))
            if kind in SETTINGS_OF_RUN:
                return not _SETTING_FOLLOWS.match(self.text, end)
        if self.kind in ("LPAR", "COMMA") and _VALUE_FOLLOWS.match(self.text, end):
            return bool(self.brackets) and self.brackets[-1][0] == "LPAR"
        if kind in ("EACH", "ZONE") and {"EACH", "ZONE"} <= row.keys():
            return not _SELECTION_FOLLOWS.match(self.text, end)
        if kind in ("STEPS", "AFTER") and self.kind in ("_NL", "LBRACE") and "TOGETHER" in row:
            return not _OPERAND_FOLLOWS.match(self.text, end)
        if kind in _MEASURE_WORDS and not _MEASURE_CONTINUES.match(self.text, end):
            # Elsewhere, the resolver takes a bare word as the measure unless it is declared.
            is_subject = "SOME" in row and "EVERY" in row and self.kind in ("EXPECT", "WHEN")
            return not is_subject or bool(_IS_SEARCHED.match(self.text, end))
        if kind in ("INCREASE", "RATE", "MAX", "MIN", "MEAN", "SHARE") and self.kind != "ERROR":
            return bool(_STATISTIC_AS_NAME.match(self.text, end))
        if kind in ("EXEC", "REACHED"):
            return bool(_VALUE_CONTINUES.match(self.text, end))
        if kind in ("TAGS", "XFAIL") and self.kind == "BAR":
            return not _MARK_FOLLOWS.match(self.text, end)
        if kind == "SET" and _PATTERN_FOLLOWS.match(self.text, end):
            return False
        if kind == "SET" or (kind == "TO" and self.text[self.start : self.end] == "->"):
            return not _NAME_FOLLOWS.match(self.text, end)
        return kind == "UNTIL" and self.kind == "REPEAT" and bool(_COUNT_ENDS.match(self.text, end))

    def _other(self, match: re.Match[str], kind: str, row: Row) -> str:
        start, end = match.span(kind)
        if kind == "TEXT":
            shape = scan_string(self.text, start, self.limit)
            return self._take("TEXT" if shape.closed else OPEN_TEXT, start, shape.end)
        if kind == "SIGN":
            kind = self._sign(self.text[start:end], start, row)
        elif kind in ("BAD", "OTHER"):
            kind = BAD
        elif kind == "PERCENTILE" and "PERCENTILE" not in row:
            kind, end = "NAME", start + len(match.group("PERCENTILE").partition(".")[0])
        return self._take(kind, start, end)

    def _sign(self, symbol: str, start: int, row: Row) -> str:
        kind = LITERALS[symbol]
        if kind == "LBRACE" and kind not in row:
            kind = "_RECORD"
        elif kind in ("FLOOR", "MODULO", "POWER", "CARET", "AMPERSAND") and kind not in row:
            kind = BAD
        elif kind == "BAR" and "UNION" in row and not self.accepts(kind) and self.accepts("UNION"):
            kind = "UNION"
        if kind in ("LBRACE", "_RECORD", "LPAR", "LSQB"):
            self.brackets.append((kind, start))
            if len(self.brackets) > _MAX_DEPTH:
                raise TooDeep(start)
        elif kind in ("RBRACE", "RPAR", "RSQB") and self.brackets:
            self.closed = self.brackets.pop()
        return kind

    def undo_bracket(self) -> None:
        """Undo the current token's effect on `brackets`, because it will be read again."""
        if self.closed:
            self.brackets.append(self.closed)
            self.closed = None
        elif self.brackets and self.brackets[-1][1] == self.start:
            self.brackets.pop()

    def _comment(self, match: re.Match[str]) -> None:
        start, end = match.span("COMMENT")
        own_line = not self.text[self.text.rfind("\n", 0, start) + 1 : start].strip()
        span = self.source.span(start, end)
        if not self.comments or self.comments[-1].span.start < start:
            self.comments.append(Comment(span, self.text[start:end], own_line))
        self.position = end

    def _newline(self, match: re.Match[str], row: Row) -> str | None:
        """Return the token for a newline, or skip it and any blank lines if the statement
        continues.
        """
        start = match.start("NEWLINE")
        text, limit = self.text, self.limit
        following = match.end()
        while True:
            blank = _LINE_BREAK.match(text, following, limit)
            following = blank.end() if blank else following
            if following >= limit or text[following] != "#":
                break
            if "REQUIREMENT" in row and self._requirement_at(following):
                break
            end = text.find("\n", following, limit)
            end = limit if end < 0 else end
            self.position = following
            if comment := _MASTER.match(text, following, end):
                self._comment(comment)
            following = end
        if start - self.statement_start > _LONG:
            self.long = True
        if following >= limit:
            self.position = self.statement_start = limit
            return None
        if start in self.unopened and "LBRACE" in row:
            self.brackets.append(("LBRACE", start))
            return self._take("LBRACE", start, start)
        if self.kind == "LBRACE":
            self.statement_start = following
        if self.brackets and text[following - 1] == "\n" and _DECLARATION.match(text, following):
            self._take(UNCLOSED, start, start)
            self.position = following
            return UNCLOSED
        if "_ROW" in row and text[following] == "|":
            return self._take("_ROW", following, following + 1)
        if self._continues(row, following):
            self.position = following
            return None
        self._take("_NL", start, start + 1)
        self.statement_start = following
        self.position = following
        return "_NL"

    def _continues(self, row: Row, following: int) -> bool:
        return bool(
            self.inside_text
            or (self.brackets and self.brackets[-1][0] != "LBRACE")
            or (self.kind in _CONTINUES and not (self.kind == "BAR" and "_NL" in row))
            or self.text[following] == "}"
            or (self.text[following] == "{" and "LBRACE" in row)
            or (
                _NEXT_LINE_CONTINUES.match(self.text, following)
                and not _MOCK_FALLBACK.match(self.text, following)
            )
            or self._continues_request(following)
        )

    def _continues_request(self, following: int) -> bool:
        """Only the indentation tells the `header` of an operation from that of its client."""
        clause = _REQUEST_CLAUSE.match(self.text, following)
        first = self._first_tokens.get(len(self.brackets), following)
        if clause is None or self._column(following) <= self._column(first):
            return False
        return self.accepts(LITERALS[clause[1]])

    def _column(self, offset: int) -> int:
        return len(self.text[self.text.rfind("\n", 0, offset) + 1 : offset].expandtabs())

    def _at_end(self) -> str:
        self.long |= self.limit - self.statement_start > _LONG
        if self.brackets:
            return self._take(UNCLOSED, self.limit, self.limit)
        return self._take(END, self.limit, self.limit)
