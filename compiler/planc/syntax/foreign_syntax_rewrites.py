"""Suggested rewrites for lines that use the syntax of another language.

The rules in `planc_grammar.foreign_syntax` are applied to an invalid line. The result is offered
only if the grammar accepts it in the same block, so a suggestion never has a syntax error.
"""

import re
from dataclasses import dataclass

from planc.diagnostics.diagnostic import Diagnostic, Edit
from planc.source.file import SourceFile
from planc.syntax.expected_tokens import DIALOGUE, FLOW, head_of, line_keywords
from planc.syntax.lalr import accepts_line
from planc.syntax.lexer import Lexer, TooDeep
from planc_grammar.foreign_syntax import RewriteRule, load_rewrite_rules

_TEXT = re.compile(r'"((?:[^"\\\n]|\\.)*)"')
_COMMENT = re.compile(r'((?:"(?:[^"\\\n]|\\.)*"|[^"#\n])*)(?:#.*)?')
_PLACEHOLDER = re.compile(r"\b(?:DURATION|NAME|SERVICE)\b")
"""What a rule writes in place of a value that the line does not give."""
_BODY = re.compile(r"(?:json|body):? *'(\{[^'\n]*\})'")
_OTHER_QUOTES = re.compile(r"'[^'\n]*'|`[^`\n]*`|[“”„«»‘’][^“”„«»‘’\n]*[“”„«»‘’]")
_UNMASKED_STRING = re.compile(r"[\d:]+|n\d+")
"""Strings that are not masked, because rules match them: `ports "8000:8000"`, `crash "n1"`."""
_BRACES = re.compile(r'"""(?s:.*?)"""|"(?:[^"\\\n]|\\.)*"|#[^\n]*|[{}]')
_INDENTED = re.compile(r"\n([ \t]*)([^\n]*)")
_OPENS_DIALOGUE = re.compile(r'\b(?:LISTEN|SEND) +".*\bflow *$')
_OPENS_FLOW = re.compile(r'\s*\w+ *\([^"]*\)[\w ]*\bflow *')
_FIRST_WORD = re.compile(r"[A-Za-z]+")
_Reason = tuple[str, str, str]
"""A message, its diagnostic code and the text that it refers to."""
_MASK_BASE = 0xF0000
"""The first of the private-use characters that mask the content of strings."""
MAX_LINE_LENGTH = 300


@dataclass(frozen=True, slots=True)
class Line:
    """A source line without its indentation and comment."""

    source: SourceFile
    start: int
    end: int

    @property
    def text(self) -> str:
        return self.source.text[self.start : self.end]


def indented_below(line: Line) -> str:
    """Return the more deeply indented lines that follow, which form a block without braces."""
    text = line.source.text
    left = line.start - text.rfind("\n", 0, line.start) - 1
    start = end = text.find("\n", line.end)
    while end >= 0:
        following = _INDENTED.match(text, end)
        if following is None or (following[2] and len(following[1]) <= left):
            break
        end = following.end()
    return text[start:end].rstrip()


@dataclass(frozen=True, slots=True)
class Rewrite:
    """A corrected line. `start` and `end` locate the first change in the original line."""

    sentence: str
    message: str
    code: str
    start: int
    end: int


def line_at(source: SourceFile, place: int) -> Line:
    """Return the line that contains the offset `place`."""
    start = source.text.rfind("\n", 0, place) + 1
    found = _COMMENT.match(source.text, start)
    text = found[1] if found else ""
    return Line(source, start + len(text) - len(text.lstrip()), start + len(text.rstrip()))


def block_kind_at(source: SourceFile, place: int) -> str:
    """Return the keyword of the innermost block at an offset, or "" at the top level."""
    opened: list[int] = []
    for found in _BRACES.finditer(source.text, 0, place):
        if found[0] == "{":
            opened.append(found.start())
        elif found[0] == "}" and opened:
            opened.pop()
    if opened and _OPENS_DIALOGUE.search(source.text[: opened[-1]].rpartition("\n")[2]):
        return DIALOGUE
    if is_in_flow(source, opened):
        return FLOW
    head = _FIRST_WORD.match(line_at(source, opened[-1]).text) if opened else None
    return head[0] if head else ""


def suggest_rewrite(line: Line, inside: str) -> Diagnostic | None:
    """Return a diagnostic with a rewrite that is valid in a block of kind `inside`, or None."""
    found = find_rewrite(line.text, inside)
    if found is None:
        return None
    span = line.source.span(line.start + found.start, line.start + found.end)
    if len(_PLACEHOLDER.findall(found.sentence)) > len(_PLACEHOLDER.findall(line.text)):
        return Diagnostic(found.code, found.message, span, help=f"the form is `{found.sentence}`")
    indent = line.source.text[line.source.text.rfind("\n", 0, line.start) + 1 : line.start]
    shown = found.sentence.replace("\n", "\n  ")
    return Diagnostic(
        found.code,
        found.message,
        span,
        help=f"write `{found.sentence}`" if "\n" not in shown else f"write\n  {shown}",
        fix=(
            Edit(
                line.source.span(line.start, line.end), found.sentence.replace("\n", f"\n{indent}")
            ),
        ),
    )


def find_rewrite(line: str, inside: str) -> Rewrite | None:
    """Return a valid rewrite of a line, or None."""
    if len(line) > MAX_LINE_LENGTH:
        return None
    current, first = _normalize_quotes(_collapse_spaces(line))
    texts = _TEXT.findall(current)
    current, case_reason = _lowercase_keyword(_mask_strings(current), inside)
    if case_reason and is_valid_in(_unmask_strings(current, texts), inside):
        first = first or case_reason
    steps = [current] if first else []
    for rule in load_rewrite_rules():
        if rule.fits(current, inside):
            current, reason = _apply_rule(rule, current)
            if reason is not None:
                first = first or reason
                steps.append(current)
    for step in reversed(steps):
        normalized = "\n".join(" ".join(each.split()) for each in step.split("\n"))
        sentence = _unmask_strings(normalized, texts)
        if first and is_valid_in(sentence, inside):
            message, code, matched = first
            start, end = _phrase_range(_unmask_strings(matched, texts), line)
            return Rewrite(sentence, _unmask_strings(message, texts), code, start, end)
    return None


def is_in_flow(source: SourceFile, braces: list[int]) -> bool:
    """Return whether one of these open braces begins the flow of an operation."""
    text = source.text
    return any(_OPENS_FLOW.fullmatch(text, text.rfind("\n", 0, at) + 1, at) for at in braces)


def is_valid_in(text: str, inside: str) -> bool:
    """Return whether the grammar accepts `text` in a block of kind `inside`."""
    text += " }" * (text.count("{") - text.count("}"))
    try:
        return accepts_line(head_of(inside), Lexer(SourceFile("", text), 0, len(text)))
    except TooDeep:
        return False


def _collapse_spaces(line: str) -> str:
    """Collapse alignment whitespace outside strings."""
    masked = _mask_strings(line)
    return _unmask_strings(re.sub(r"\s+", " ", masked), _TEXT.findall(line))


def _phrase_range(matched: str, line: str) -> tuple[int, int]:
    """Return the range of a phrase in a line, ignoring differences in whitespace."""
    found = re.search(r"\s+".join(map(re.escape, matched.split())), line)
    return found.span() if found else (0, len(line))


def _normalize_quotes(line: str) -> tuple[str, _Reason | None]:
    """Convert other quotes to double quotes, so that string content is not mistaken for
    keywords.
    """
    if body := _BODY.search(line):
        reason = ("a JSON body is a record without quotes", "PLC0107", body[0])
        return _BODY.sub(r"json \1", line), reason
    rest = _TEXT.sub(lambda text: " " * len(text[0]), line)
    found = _OTHER_QUOTES.search(rest)
    if found is None:
        return line, None
    written = line
    reason = ("strings use double quotes", "PLC0107", line[found.start() : found.end()])
    for each in reversed(list(_OTHER_QUOTES.finditer(rest))):
        inner = line[each.start() + 1 : each.end() - 1]
        if '"' in inner:  # Probably JSON, whose quotes and braces must be escaped.
            inner = inner.replace('"', '\\"').replace("{", "{{").replace("}", "}}")
        elif "{" in inner:  # Nothing says whether the braces are text or insert a value.
            return written, None
        line = f'{line[: each.start()]}"{inner}"{line[each.end() :]}'
    return line, reason


def _lowercase_keyword(line: str, inside: str) -> tuple[str, _Reason | None]:
    """Convert the first keyword of a line to lowercase."""
    found = _FIRST_WORD.match(line)
    word = found[0].lower() if found else ""
    if found is None or word == found[0] or word not in line_keywords(inside):
        return line, None
    # The other words may be fields or IDs, whose case matters.
    is_enough = not line.isupper() and is_valid_in(word + line[len(word) :], inside)
    if not is_enough and is_valid_in(line.lower(), inside):
        return line.lower(), (
            "keywords are lowercase",
            "PLC0146",
            line,
        )
    message = f"keywords are lowercase: `{word}`"
    return word + line[len(word) :], (message, "PLC0146", found[0])


def _apply_rule(rule: RewriteRule, current: str) -> tuple[str, _Reason | None]:
    """Apply a rewrite rule. Return the new line, and the reason if the line changed."""
    reason = None
    for pattern, replacement in rule.pairs * rule.rounds:
        found = pattern.search(current)
        changed = pattern.sub(replacement, current)
        if found is None or changed.split() == current.split():
            continue
        if reason is None:
            matched = found[0].strip()
            message = rule.message.replace("{found}", matched)
            message = message.replace("{replacement}", found.expand(replacement).strip())
            reason = (message, rule.code, matched)
        current = changed
    return current, reason


def _mask_strings(line: str) -> str:
    """Replace the content of strings with private-use characters, preserving offsets."""
    count = iter(range(len(line)))

    def mask(text: re.Match[str]) -> str:
        mask_character = chr(_MASK_BASE + next(count))
        return (
            text[0] if _UNMASKED_STRING.fullmatch(text[1]) else f'"{mask_character * len(text[1])}"'
        )

    return _TEXT.sub(mask, line)


def _unmask_strings(line: str, texts: list[str]) -> str:
    for number, text in enumerate(texts):
        if text:
            line = line.replace(chr(_MASK_BASE + number) * len(text), text)
    return line
