"""The sentence that was meant by somebody who writes as another language does.

`planc_grammar.foreign_syntax` lists how things are said elsewhere. They are applied to a line that is
wrong, and what comes of it is offered only if the grammar takes it where the line stands: a message
never proposes what would be wrong again.
"""

from __future__ import annotations

import re
from dataclasses import dataclass

from planc.diagnostics.diagnostic import Diagnostic, Edit
from planc.source.file import SourceFile
from planc.syntax.expected_tokens import head_of, line_keywords
from planc.syntax.lalr import accepts_line
from planc.syntax.lexer import Lexer, TooDeep
from planc_grammar.foreign_syntax import RewriteRule, load_rewrite_rules

_TEXT = re.compile(r'"((?:[^"\\\n]|\\.)*)"')
_COMMENT = re.compile(r'((?:"(?:[^"\\\n]|\\.)*"|[^"#\n])*)(?:#.*)?')
_NAMES = {
    "CLUSTER": re.compile(r"^[ \t]*cluster[ \t]+(\w+)", re.MULTILINE),
    "REPLY": re.compile(r"^[ \t]*let[ \t]+(\w+)[ \t]*=[ \t]*http\b", re.MULTILINE),
    "SERVICE": re.compile(r"^[ \t]*(?:service[ \t]+|nodes[ \t].*\bof[ \t]+)(\w+)", re.MULTILINE),
}
"""What stands in habits for a name of the file, and where the first such name is found."""
_BODY = re.compile(r"(?:json|body|data):? *'(\{[^'\n]*\})'")
_OTHER_QUOTES = re.compile(r"'[^'\n]*'|`[^`\n]*`|[“”„«»‘’][^“”„«»‘’\n]*[“”„«»‘’]")
_OPEN = re.compile(r"[\d:]+|n\d+")
"""Texts that are better seen: `ports "8000:8000"`, `crash "n1"`."""
_BRACES = re.compile(r'"""(?s:.*?)"""|"(?:[^"\\\n]|\\.)*"|#[^\n]*|[{}]')
_INDENTED = re.compile(r"\n([ \t]*)([^\n]*)")
_FIRST = re.compile(r"[A-Za-z]+")
_Reason = tuple[str, str, str]
"""A reason, the code of its diagnostic, and the words it is about."""
_MASK_BASE = 0xF0000
"""Texts are kept out of the way as characters that nobody types."""
_MAX_LINE_LENGTH = 300


@dataclass(frozen=True, slots=True)
class Line:
    """A line of a file without its indentation and comment."""

    source: SourceFile
    start: int
    end: int

    @property
    def text(self) -> str:
        return self.source.text[self.start : self.end]


def indented_below(line: Line) -> str:
    """Return the lines below that stand further right, as people write blocks without braces."""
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
    """What a line means; `start` and `end` are where it first says something otherwise."""

    sentence: str
    message: str
    code: str
    start: int
    end: int


def line_at(source: SourceFile, place: int) -> Line:
    """Return the line in which `place` lies."""
    start = source.text.rfind("\n", 0, place) + 1
    found = _COMMENT.match(source.text, start)
    text = found[1] if found else ""
    return Line(source, start + len(text) - len(text.lstrip()), start + len(text.rstrip()))


def block_kind_at(source: SourceFile, place: int) -> str:
    """Return the word that begins the innermost block at a place; "" at the top of a file."""
    opened: list[int] = []
    for found in _BRACES.finditer(source.text, 0, place):
        if found[0] == "{":
            opened.append(found.start())
        elif found[0] == "}" and opened:
            opened.pop()
    head = _FIRST.match(line_at(source, opened[-1]).text) if opened else None
    return head[0] if head else ""


def suggest_rewrite(line: Line, inside: str) -> Diagnostic | None:
    """Offer the sentence that a line means in a block of the kind `inside`; None if it is none."""
    found = find_rewrite(line.text, inside, line.source.text)
    if found is None:
        return None
    span = line.source.span(line.start + found.start, line.start + found.end)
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


def find_rewrite(line: str, inside: str, file: str) -> Rewrite | None:
    """Return what a line means, which may name things of its `file`."""
    if len(line) > _MAX_LINE_LENGTH:
        return None
    current, first = _normalize_quotes(_collapse_spaces(line))
    texts = _TEXT.findall(current)
    current, small = _lowercase_keyword(_mask_strings(current), inside)
    if small and is_valid_in(_unmask_strings(current, texts), inside):
        first = first or small
    steps = [current] if first else []
    for rule in load_rewrite_rules():
        if rule.fits(current, inside):
            current, reason = _apply_rule(rule, current)
            if reason is not None:
                first = first or reason
                steps.append(current)
    for step in reversed(steps):
        tidy = "\n".join(" ".join(each.split()) for each in step.split("\n"))
        sentence = _fill_placeholders(_unmask_strings(tidy, texts), file)
        if first and "REPLY" not in sentence and is_valid_in(sentence, inside):
            message, code, matched = first
            start, end = _place(_unmask_strings(matched, texts), line)
            return Rewrite(
                sentence,
                _fill_placeholders(_unmask_strings(message, texts), file),
                code,
                start,
                end,
            )
    return None


def is_valid_in(text: str, inside: str) -> bool:
    """Say whether these lines could stand in a block of the kind `inside`."""
    text += " }" * (text.count("{") - text.count("}"))
    try:
        return accepts_line(head_of(inside), Lexer(SourceFile("", text), 0, len(text)))
    except TooDeep:
        return False


def _collapse_spaces(line: str) -> str:
    """Return a line without the blanks that only put its words under others."""
    hidden = _mask_strings(line)
    return _unmask_strings(re.sub(r"\s+", " ", hidden), _TEXT.findall(line))


def _place(matched: str, line: str) -> tuple[int, int]:
    """Return where in a line some words of it stand, however many blanks are between them."""
    found = re.search(r"\s+".join(map(re.escape, matched.split())), line)
    return found.span() if found else (0, len(line))


def _normalize_quotes(line: str) -> tuple[str, _Reason | None]:
    """Write texts as the language does, so that nothing in them is taken for words of it."""
    if body := _BODY.search(line):
        reason = ("a body in JSON is a record, without quotes", "PLC0107", body[0])
        return _BODY.sub(r"json \1", line), reason
    rest = _TEXT.sub(lambda text: " " * len(text[0]), line)
    found = _OTHER_QUOTES.search(rest)
    if found is None:
        return line, None
    reason = ("texts stand in double quotes", "PLC0107", line[found.start() : found.end()])
    for each in reversed(list(_OTHER_QUOTES.finditer(rest))):
        inner = line[each.start() + 1 : each.end() - 1]
        if '"' in inner:  # JSON, most likely: its quotes and braces belong to the text.
            inner = inner.replace('"', '\\"').replace("{", "{{").replace("}", "}}")
        line = f'{line[: each.start()]}"{inner}"{line[each.end() :]}'
    return line, reason


def _lowercase_keyword(line: str, inside: str) -> tuple[str, _Reason | None]:
    """Write the word that begins a line as the language does."""
    found = _FIRST.match(line)
    word = found[0].lower() if found else ""
    if found is None or word == found[0] or word not in line_keywords(inside):
        return line, None
    if is_valid_in(line.lower(), inside):
        return line.lower(), (
            "the words of the language are written in small letters",
            "PLC0146",
            line,
        )
    message = f"the words of the language are written in small letters: `{word}`"
    return word + line[len(word) :], (message, "PLC0146", found[0])


def _apply_rule(rule: RewriteRule, current: str) -> tuple[str, _Reason | None]:
    """Apply a habit; tell its reason, code and place if it changes anything."""
    reason = None
    for pattern, written in rule.pairs:
        found = pattern.search(current)
        changed = pattern.sub(written, current)
        if found is None or changed.split() == current.split():
            continue
        if reason is None:
            matched = found[0].strip()
            message = rule.message.replace("{said}", matched)
            message = message.replace("{meant}", found.expand(written).strip())
            reason = (message, rule.code, matched)
        current = changed
    return current, reason


def _mask_strings(line: str) -> str:
    """Put one character that nobody types for each of a text, so that places stay the same."""
    count = iter(range(len(line)))

    def kept(text: re.Match[str]) -> str:
        sign = chr(_MASK_BASE + next(count))
        return text[0] if _OPEN.fullmatch(text[1]) else f'"{sign * len(text[1])}"'

    return _TEXT.sub(kept, line)


def _unmask_strings(line: str, texts: list[str]) -> str:
    for number, text in enumerate(texts):
        if text:
            line = line.replace(chr(_MASK_BASE + number) * len(text), text)
    return line


def _fill_placeholders(line: str, file: str) -> str:
    for word, pattern in _NAMES.items():
        if word in line and (found := pattern.search(file)):
            line = re.sub(rf"\b{word}\b", found[1], line)
    return line
