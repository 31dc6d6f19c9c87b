"""The sentence that was meant by somebody who writes as another language does.

`planc_grammar.habits` lists how things are said elsewhere. They are applied to a line that is
wrong, and what comes of it is offered only if the grammar takes it where the line stands: a message
never proposes what would be wrong again.
"""

from __future__ import annotations

import re
from dataclasses import dataclass

from planc.diagnostics.diagnostic import Diagnostic, Edit
from planc.source.file import SourceFile
from planc.syntax.expected import head_of, words_of
from planc.syntax.lalr import accepts_line
from planc.syntax.lexer import Lexer, TooDeep
from planc_grammar.habits import Habit, load_habits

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
_Told = tuple[str, str, str]
"""A reason, the code of its diagnostic, and the words it is about."""
_KEPT = 0xF0000
"""Texts are kept out of the way as characters that nobody types."""
_LONGEST = 300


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
class Meaning:
    """What a line means; `start` and `end` are where it first says something otherwise."""

    sentence: str
    why: str
    code: str
    start: int
    end: int


def line_at(source: SourceFile, place: int) -> Line:
    """Return the line in which `place` lies."""
    start = source.text.rfind("\n", 0, place) + 1
    found = _COMMENT.match(source.text, start)
    text = found[1] if found else ""
    return Line(source, start + len(text) - len(text.lstrip()), start + len(text.rstrip()))


def inside_at(source: SourceFile, place: int) -> str:
    """Return the word that begins the innermost block at a place; "" at the top of a file."""
    opened: list[int] = []
    for found in _BRACES.finditer(source.text, 0, place):
        if found[0] == "{":
            opened.append(found.start())
        elif found[0] == "}" and opened:
            opened.pop()
    head = _FIRST.match(line_at(source, opened[-1]).text) if opened else None
    return head[0] if head else ""


def said_otherwise(line: Line, inside: str) -> Diagnostic | None:
    """Offer the sentence that a line means in a block of the kind `inside`; None if it is none."""
    found = meaning(line.text, inside, line.source.text)
    if found is None:
        return None
    span = line.source.span(line.start + found.start, line.start + found.end)
    indent = line.source.text[line.source.text.rfind("\n", 0, line.start) + 1 : line.start]
    shown = found.sentence.replace("\n", "\n  ")
    return Diagnostic(
        found.code,
        found.why,
        span,
        help=f"write `{found.sentence}`" if "\n" not in shown else f"write\n  {shown}",
        fix=(
            Edit(
                line.source.span(line.start, line.end), found.sentence.replace("\n", f"\n{indent}")
            ),
        ),
    )


def meaning(line: str, inside: str, file: str) -> Meaning | None:
    """Return what a line means, which may name things of its `file`."""
    if len(line) > _LONGEST:
        return None
    now, first = _in_plain_quotes(_single_blanks(line))
    texts = _TEXT.findall(now)
    now, small = _in_small_letters(_hidden(now), inside)
    if small and stands(_shown(now, texts), inside):
        first = first or small
    steps = [now] if first else []
    for habit in load_habits():
        if habit.fits(now, inside):
            now, told = _applied(habit, now)
            if told is not None:
                first = first or told
                steps.append(now)
    for step in reversed(steps):
        tidy = "\n".join(" ".join(each.split()) for each in step.split("\n"))
        sentence = _named(_shown(tidy, texts), file)
        if first and "REPLY" not in sentence and stands(sentence, inside):
            why, code, said = first
            start, end = _place(_shown(said, texts), line)
            return Meaning(sentence, _named(_shown(why, texts), file), code, start, end)
    return None


def stands(text: str, inside: str) -> bool:
    """Say whether these lines could stand in a block of the kind `inside`."""
    text += " }" * (text.count("{") - text.count("}"))
    try:
        return accepts_line(head_of(inside), Lexer(SourceFile("", text), 0, len(text)))
    except TooDeep:
        return False


def _single_blanks(line: str) -> str:
    """Return a line without the blanks that only put its words under others."""
    hidden = _hidden(line)
    return _shown(re.sub(r"\s+", " ", hidden), _TEXT.findall(line))


def _place(said: str, line: str) -> tuple[int, int]:
    """Return where in a line some words of it stand, however many blanks are between them."""
    found = re.search(r"\s+".join(map(re.escape, said.split())), line)
    return found.span() if found else (0, len(line))


def _in_plain_quotes(line: str) -> tuple[str, _Told | None]:
    """Write texts as the language does, so that nothing in them is taken for words of it."""
    if body := _BODY.search(line):
        told = ("a body in JSON is a record, without quotes", "PLC0107", body[0])
        return _BODY.sub(r"json \1", line), told
    rest = _TEXT.sub(lambda text: " " * len(text[0]), line)
    found = _OTHER_QUOTES.search(rest)
    if found is None:
        return line, None
    told = ("texts stand in double quotes", "PLC0107", line[found.start() : found.end()])
    for each in reversed(list(_OTHER_QUOTES.finditer(rest))):
        inner = line[each.start() + 1 : each.end() - 1]
        if '"' in inner:  # JSON, most likely: its quotes and braces belong to the text.
            inner = inner.replace('"', '\\"').replace("{", "{{").replace("}", "}}")
        line = f'{line[: each.start()]}"{inner}"{line[each.end() :]}'
    return line, told


def _in_small_letters(line: str, inside: str) -> tuple[str, _Told | None]:
    """Write the word that begins a line as the language does."""
    found = _FIRST.match(line)
    word = found[0].lower() if found else ""
    if found is None or word == found[0] or word not in words_of(inside):
        return line, None
    if stands(line.lower(), inside):
        return line.lower(), (
            "the words of the language are written in small letters",
            "PLC0146",
            line,
        )
    why = f"the words of the language are written in small letters: `{word}`"
    return word + line[len(word) :], (why, "PLC0146", found[0])


def _applied(habit: Habit, now: str) -> tuple[str, _Told | None]:
    """Apply a habit; tell its reason, code and place if it changes anything."""
    told = None
    for pattern, written in habit.pairs:
        found = pattern.search(now)
        changed = pattern.sub(written, now)
        if found is None or changed.split() == now.split():
            continue
        if told is None:
            said = found[0].strip()
            why = habit.why.replace("{said}", said)
            why = why.replace("{meant}", found.expand(written).strip())
            told = (why, habit.code, said)
        now = changed
    return now, told


def _hidden(line: str) -> str:
    """Put one character that nobody types for each of a text, so that places stay the same."""
    count = iter(range(len(line)))

    def kept(text: re.Match[str]) -> str:
        sign = chr(_KEPT + next(count))
        return text[0] if _OPEN.fullmatch(text[1]) else f'"{sign * len(text[1])}"'

    return _TEXT.sub(kept, line)


def _shown(line: str, texts: list[str]) -> str:
    for number, text in enumerate(texts):
        if text:
            line = line.replace(chr(_KEPT + number) * len(text), text)
    return line


def _named(line: str, file: str) -> str:
    for word, pattern in _NAMES.items():
        if word in line and (found := pattern.search(file)):
            line = re.sub(rf"\b{word}\b", found[1], line)
    return line
