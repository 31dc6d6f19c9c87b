"""Hints for an unknown name that exists in another place: in a record, a block or a library."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import islice
from pathlib import Path

from planc.analysis.loading.project_loader import Project
from planc.analysis.names.hidden_field_checks import FieldScope
from planc.analysis.names.scope import Scope
from planc.analysis.names.symbol_tables import FileSymbols
from planc.diagnostics import Edit, nearest
from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.traversal import walk
from planc_host import bundled_libraries
from planc_vocabulary.scenario_facts import VALUE_FIELD

_WORDS_FOR_BODY = ("body", "data", "response", "result", "reply", "payload")
_WORDS_FOR_NONE = ("null", "nil", "None", "undefined")
OTHER_FORMS = {
    "map": "write a comprehension, as in `[int(x) for x in rows]`",
    "filter": "write a comprehension, as in `[x for x in rows if x > 0]`",
    "pow": "write `x ** y`",
    "divmod": "write `[x // y, x % y]`",
    "isinstance": 'check a type with `expect x matches schema { type: "string" }`',
    "now": "a result has its `latency`, and `within 30s { ... }` gives some lines a deadline",
    "random": "`unique_number()` gives a new number, and `wait 1s..3s` waits for a random time",
    "requests": "they are a field of a mock or a workload, as in `count(billing.requests)`",
    "startswith": 'write `name starts with "abc"`',
    "endswith": 'write `name ends with "abc"`',
}
"""The functions of other languages that are none here, each with what to write."""
_DECLARING_WORDS = "let|service|cluster|client|workload|fault|steps|mock|machine|schedule"
_MAX_SEARCHED_FILES = 200
_MAX_SEARCHED_CHARACTERS = 200_000


@dataclass(frozen=True, slots=True)
class Hint:
    help: str
    fix: tuple[Edit, ...] = ()


def write_instead(span: Span, text: str) -> Hint:
    return Hint(f"write `{text}`", (Edit(span, text),))


def hint_for_value(name: n.Name, scope: Scope) -> Hint | None:
    """Return the hint for a name that is a field, or the variable of a block that has ended."""
    if name.id in _WORDS_FOR_NONE:
        return write_instead(name.span, "none")
    found = _of_ended_block(name, scope) or _of_record(name, scope) or _of_response(name, scope)
    if found is None and name.id in OTHER_FORMS and not nearest(name.id, scope.known()):
        return Hint(OTHER_FORMS[name.id])
    return found


def _of_record(name: n.Name, scope: Scope) -> Hint | None:
    """Find the `param.lifetime` that `lifetime` means."""
    visible = ((word, local) for each in scope.chain() for word, local in each.names.items())
    owners = [word for word, e in visible if e.means == "word" and name.id in (e.fields or ())]
    # The plan's own parameters and ports come before the fields that every node has.
    owners.sort(key=lambda word: (word != "param", word != "port", word == "first"))
    if not owners:
        return None
    field = f"{owners[0]}.{name.id}"
    return Hint(f"write `{field}`, which is `{{{field}}}` in a string", (Edit(name.span, field),))


def _of_response(name: n.Name, scope: Scope) -> Hint | None:
    response = next((each for each in scope.chain() if isinstance(each, FieldScope)), None)
    if response is None or "json" not in response.names:
        return None
    if name.id == VALUE_FIELD:
        return Hint("only an operation with `returns` has a `value`; the body itself is `json`")
    if name.id in _WORDS_FOR_BODY:
        return Hint("the body of the response is `json`, or `text` as a string")
    if nearest(name.id, scope.known()):
        return None
    owner = VALUE_FIELD if VALUE_FIELD in response.names else "json"
    return Hint(f"if it is a field of the {response.subject}, write `{owner}.{name.id}`")


def _of_ended_block(name: n.Name, scope: Scope) -> Hint | None:
    for block in (line for each in scope.chain() for line in reversed(each.statements)):
        if block.span.end > name.span.start:
            continue
        lets = [each for each in walk(block) if isinstance(each, n.Let) and each.name == name]
        if len(lets) == 1:
            return _move_outside(name.id, lets[0], block)
    return None


def _move_outside(name: str, let: n.Let, block: n.Node) -> Hint:
    kind = "part" if isinstance(block, n.TitledPart) else "block"
    declaration = f"let {name} = none"
    indent = " " * (block.span.column - 1)
    return Hint(
        f"the `{name}` of line {let.span.line} ends with its {kind}; write `{declaration}` before "
        f"that {kind}, and `set {name} = ...` in it",
        (
            Edit(_start_of(block.span, 0), f"{declaration}\n{indent}"),
            Edit(_start_of(let.span, len("let")), "set"),
        ),
    )


def _start_of(span: Span, width: int) -> Span:
    return span._replace(end=span.start + width, end_line=span.line, end_column=span.column + width)


def hint_for_declaration(name: n.Name, file: FileSymbols, project: Project | None) -> Hint | None:
    """Return the hint for a name that a library declares, whose names this file does not see."""
    for alias in file.aliases:
        if file.find(qualified := f"{alias}.{name.id}"):
            return write_instead(name.span, qualified)
    if project is None or (own := project.files.get(file.path)) is None or not own.tree.header:
        return None
    declaration = re.compile(rf"^(?:{_DECLARING_WORDS}) +{re.escape(name.id)}\b", re.MULTILINE)
    for path, text in _libraries(project, file.path):
        if path != file.path and declaration.search(text):
            line = f'use "{bundled_libraries.written(path)}"'
            header = own.tree.header.span
            end = header._replace(start=header.end, line=header.end_line, column=header.end_column)
            help = f"a library declares it; add `{line}` to this file"
            return Hint(help, (Edit(end, f"\n\n{line}"),))
    return None


def _libraries(project: Project, path: str) -> Iterator[tuple[str, str]]:
    """Yield the path and text of the libraries that a file reaches, is near to, or can use."""
    reached = [each.path for each in project.files[path].reach()]
    folder = (project.root / path).parent
    near = sorted(islice((*folder.glob("*.plan"), *folder.glob("*/*.plan")), _MAX_SEARCHED_FILES))
    written = (bundled_libraries.PREFIX + each for each in bundled_libraries.names())
    bundled = filter(None, map(bundled_libraries.path_of, written))
    own = (each.relative_to(project.root).as_posix() for each in near if each.is_file())
    for each in dict.fromkeys((*reached, *own, *bundled)):
        try:
            with Path(bundled_libraries.locate(project.root, each)).open(encoding="utf-8") as file:
                text = file.read(_MAX_SEARCHED_CHARACTERS)
        except OSError, UnicodeError:
            continue
        if re.search(r"^library\b", text, re.MULTILINE):
            yield each, text
