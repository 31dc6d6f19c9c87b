"""Bound requests: recorded requests whose values say where a replay gets them from."""

import re
from collections.abc import Collection, Iterable, Iterator
from contextlib import ExitStack
from dataclasses import dataclass, field, replace
from enum import Enum, auto
from typing import Any
from urllib.parse import parse_qsl, quote, urlsplit

from planc.init.binding.nouns import MadeUpPart, path_noun, snake_case
from planc.init.recording.exchanges import GRPC, Answer, EntryPoint
from planc.init.recording.survey.request_templates import GRPC_READ, Place, leaves

_GRAPHQL_READ = re.compile(r"(?s)\s*(query\b|fragment\b|\{)(?!.*\}\s*mutation\b)")
_GRAPHQL_FIELD = re.compile(
    r"(?:\b(?:query|mutation)\b[^{(]*(?:\([^)]*\))?|^)\s*\{\s*(?:\w+\s*:\s*)?(\w+)"
)
_XML_METHOD = re.compile(r"<methodName>\s*([\w.]+)|:Body\b[^>]*>\s*<(?:\w+:)?(\w+)(?![\w:]|></)")
_RESERVED_ESCAPE = re.compile("(?i)%(2[14-9abcf]|3[abdf]|40)")


@dataclass(frozen=True)
class JsonField:
    place: Place


@dataclass(frozen=True)
class FormField:
    name: str
    form: str = ""
    """A regular expression for its form, if an earlier form has a field of that name too."""


@dataclass(frozen=True)
class HeaderPart:
    name: str
    pattern: str = ""
    """A regular expression whose group is the value. Without one, it is the whole header."""


@dataclass(frozen=True)
class TextPart:
    """The group of a regular expression, in which `NUMBER` is the number of the step `anchor`."""

    pattern: str
    anchor: int | None = None
    is_last: bool = False
    is_escaped: bool = False
    """Whether the page is decoded first."""
    label: str = field(default="", compare=False)
    """The recorded text that `NUMBER` stands for."""


@dataclass(frozen=True)
class PageValue:
    """The first or the last value at a selector, or the group of a pattern in those values."""

    selector: str
    pattern: str = ""
    is_last: bool = False


@dataclass(frozen=True)
class JsonValue:
    """A field, or the group of a pattern in it. With a `label`, it is in a row with that text."""

    place: Place
    pattern: str = ""
    rows: Place = ()
    """The list of rows, in one of which `place` begins."""
    label: str = ""
    is_last: bool = False


@dataclass(frozen=True)
class HiddenFields:
    """A record with the hidden fields of the first form at a selector."""

    selector: str


@dataclass(frozen=True)
class JarCookie:
    name: str


@dataclass(frozen=True)
class InPath:
    """An id that a request sends within a longer value, such as `/users/7/` or `7.json`."""

    before: str
    source: JsonField | FormField | HeaderPart
    after: str


_Selected = PageValue | JsonValue | HiddenFields
Source = JsonField | FormField | HeaderPart | TextPart | JarCookie | InPath | _Selected


@dataclass(frozen=True)
class Fixed:
    value: Any


@dataclass(frozen=True)
class MadeUp(Fixed):
    """A constant that takes the place of the recorded one."""


@dataclass(frozen=True)
class Unique:
    """A typed text or an integer, of which each replay of `step` sends a new variant."""

    step: int
    shape: str
    """A template with one of the marks of `request_templates`."""


@dataclass(frozen=True)
class Given:
    """A value from the response to an earlier step."""

    step: int
    source: Source
    is_text: bool = True
    """Whether the source has it as a string."""
    is_guess: bool = field(default=False, compare=False)
    """Whether nothing but an equal number suggests it, as for the ids of two first records."""


@dataclass(eq=False)
class Credential:
    recorded: str
    variable: str
    """The variable of the environment from which a plan takes it."""


@dataclass(frozen=True)
class Repeat:
    """Whatever an earlier slot sends."""

    slot: Slot


@dataclass(frozen=True)
class RelativeDate:
    """The arguments of the function `today`."""

    days: float
    format: str
    weekday: str | None = None


Origin = Fixed | Unique | Given | Credential | RelativeDate


@dataclass(eq=False)
class Slot:
    """A value of a request."""

    name: str
    """The field or header, or for a part of the path the noun before it."""
    recorded: Any
    options: list[Origin | Repeat]
    """Where the value may come from. The first is in use."""
    is_choice: bool = False
    """Whether the recorded value is one of the application's own words, which may remain."""
    spelling: str = ""
    """For a part of a URL, the recorded value as it was percent-encoded."""
    is_binary: bool = False
    """Whether each of its values is the Base64 of the bytes that are sent."""
    proposed: Origin | Repeat | None = None
    """The likeliest option before any replay."""

    def spelled(self, value: object) -> str:
        """Percent-encode a value as the recorded one was: after `a%2fb+c`, `x/y z` is `x%2fy+z`."""
        if value == self.recorded:
            return self.spelling
        recorded = str(self.recorded).encode(errors="surrogateescape")
        pairs = zip(recorded, re.findall("%[0-9A-Fa-f]{2}|.", self.spelling), strict=False)
        # A lone `%` could begin an escape, and the plan sends the digits of a number as they are.
        known = {byte: text for byte, text in pairs if text != "%" and not 48 <= byte <= 57}
        data = str(value).encode(errors="surrogateescape")
        return "".join(known.get(byte) or quote(bytes([byte]), safe="") for byte in data)

    @property
    def needs_encoding(self) -> bool:
        """Whether the recorded URL has escaped a character that a plan's string would keep."""
        return bool(_RESERVED_ESCAPE.search(self.spelling))

    @property
    def origin(self) -> Origin:
        first = self.options[0]
        return first.slot.origin if isinstance(first, Repeat) else first

    @property
    def is_typed(self) -> bool:
        """Whether each replay sends a new value here, which it does not take from another slot."""
        return isinstance(self.options[0], Unique)

    def choose(self, option: Origin | Repeat) -> None:
        self.options = [option, *(each for each in self.options if each != option)]

    def try_out(self, option: Origin | Repeat, undo: ExitStack) -> None:
        undo.callback(setattr, self, "options", self.options)
        self.choose(option)


@dataclass(frozen=True)
class Document:
    """A text of a body with values inside, such as a GraphQL query."""

    pieces: list[str | Slot]

    @property
    def syntax(self) -> str:
        return "".join(each for each in self.pieces if isinstance(each, str))


@dataclass(frozen=True)
class Base64:
    pieces: list[str | Slot]


Pieces = list[str | Slot | Base64]
"""The parts of a text."""


class Encoding(Enum):
    NONE = auto()
    JSON = auto()
    FORM = auto()
    MULTIPART = auto()
    TEXT = auto()


@dataclass(eq=False)
class Step:
    index: int
    entry_point: EntryPoint
    method: str
    path: list[str | Slot]
    """The segments after the first slash. A string is percent-encoded."""
    query: list[tuple[str, Slot]]
    """Each value after its name and `=` as they were recorded, such as `tag%5B%5D=`."""
    headers: dict[str, Pieces]
    encoding: Encoding
    body: Any
    """JSON, the fields of a form or a text, with a slot for each value that may vary."""
    answer: Answer
    """The recorded response."""
    name: str = ""
    cookies: list[tuple[str, str]] = field(default_factory=list)
    """The recorded cookies, each with its name."""
    spare_cookies: Pieces = field(default_factory=list)
    """The cookies that no response has set. They are sent only if the step fails without them."""
    differences: list[str] = field(default_factory=list)
    """Clauses that say how the request of a plan differs from the recorded one."""
    session: int | None = None
    """The sign-up or the login whose cookies it had."""
    routing: frozenset[str] = frozenset()
    """The fields of a query that belong to the route."""
    is_writing_link: bool = False
    """Whether it is a `GET` that was seen to change data."""
    job_delay: float = 0.0
    """The seconds after which its job was seen to come, rounded up, if that job is slow."""
    table: str = ""
    """Where its record was found."""
    recorded_path: str = field(default="", repr=False)
    hidden: Slot | None = None
    """The hidden fields of its form, if it sends them as a whole in place of `hidden_slots`."""
    hidden_slots: tuple[Slot, ...] = ()

    @property
    def sent_body(self) -> Any:
        if self.hidden is None:
            return self.body
        typed = {}
        for name, value in self.body.items():
            if isinstance(value, list):
                others = [each for each in value if each not in self.hidden_slots]
                typed[name] = others if others[1:] else others[0]
            elif value not in self.hidden_slots:
                typed[name] = value
        return [self.hidden, typed] if typed else self.hidden

    @property
    def form(self) -> object:
        """What it has in common with the same request of another user."""
        return self.entry_point, self.label, tuple(each.name for each in self.body_slots)

    def url_before(self, query: str) -> list[str | Slot]:
        """Return the URL up to a further query, which replaces the fields that it has.

        Constants are percent-encoded, as in `["/notes/", slot, "?", "limit=", "20"]`.
        """
        replaced = {each.partition("=")[0] for each in query.split("&") if each}
        fields = [[lead, slot] for lead, slot in self.query if slot.name not in replaced]
        if query:
            fields.append([])
        pieces: list[Any] = [each for part in self.path for each in ("/", part)]
        for at, pair in enumerate(fields):
            pieces += ["&" if at else "?", *pair]
        return [as_constant(each) for each in pieces]

    @property
    def is_read(self) -> bool:
        if self.is_writing_link:
            return False
        if self.method == GRPC:
            return bool(GRPC_READ.search(str(self.path[0])))
        return self.method in ("GET", "HEAD") or bool(_GRAPHQL_READ.match(self.graphql))

    @property
    def graphql(self) -> str:
        """The syntax of its document, or of all those in a batch."""
        batch = self.body if isinstance(self.body, list) else [self.body]
        queries = (each.get("query") for each in batch if isinstance(each, dict))
        return "\n".join(each.syntax for each in queries if isinstance(each, Document))

    @property
    def body_slots(self) -> list[Slot]:
        return _slots_in(self.body)

    @property
    def slots(self) -> list[Slot]:
        headers = [*slots_of(pieces) for pieces in self.headers.values()]
        query = (each for _, each in self.query)
        return [*slots_of(self.path), *query, *headers, *_slots_in(self.sent_body)]

    @property
    def givens(self) -> list[Given]:
        """The values that it takes from earlier responses, except those in its cookie jar."""
        origins = dict.fromkeys(slot.origin for slot in self.slots)
        givens = (origin for origin in origins if isinstance(origin, Given))
        return [given for given in givens if not isinstance(given.source, JarCookie)]

    @property
    def has_number(self) -> bool:
        """Whether it sends a unique value that the application may store."""
        stored = [*slots_of(self.path), *(e for _, e in self.query), *self.body_slots]
        return any(isinstance(e.origin, Unique) and e.origin.step == self.index for e in stored)

    @property
    def needs(self) -> set[int]:
        """The steps whose responses or numbers it uses."""
        found = set()
        for origin in (each.origin for each in self.slots):
            if isinstance(origin, Unique | Given):
                found.add(origin.step)
            if (anchor := anchor_of(origin)) is not None:
                found.add(anchor)
        return found - {self.index}

    @property
    def route(self) -> str:
        parts = (e if isinstance(e, str) else "{id}" for e in map(as_constant, self.path))
        return self.routed("/" * (self.method != GRPC) + "/".join(parts))

    def routed(self, path: str) -> str:
        """Add the fields of the query that select the route, such as `?action=save`."""
        return self._routed(path, ((each.name, each.recorded) for _, each in self.query))

    def route_of(self, location: str) -> str:
        """Return the route to which a response redirects."""
        parts = urlsplit(location)
        return self._routed(parts.path, parse_qsl(parts.query))

    def _routed(self, path: str, fields: Iterable[tuple[str, str]]) -> str:
        query = "&".join(f"{name}={value}" for name, value in fields if name in self.routing)
        return f"{path}?{query}" if query else path

    @property
    def selectors(self) -> list[str]:
        """The parts of the route in its query, such as `Task` for `controller=TaskController`."""
        slots = (each for _, each in self.query if each.name in self.routing)
        return [*slot.recorded.removesuffix(slot.name.title()).split("/") for slot in slots]

    @property
    def label(self) -> str:
        operation = "" if "trpc" in self.path else self.operation or self.action
        return f"{self.method} {self.route} {operation}".rstrip()

    @property
    def action(self) -> str:
        """What a field outside the route selects, as in a form with `action=expand`."""
        fields = self.body if self.encoding is Encoding.FORM and isinstance(self.body, dict) else {}
        query = {each.name: each for _, each in self.query if each.name not in self.routing}
        return _word_of((query | fields).get("action"))

    @property
    def noun(self) -> str:
        """What it is about, such as `card` for `POST /cards`, `moveCard` and `card.move`."""
        return path_noun(snake_case(self.operation.rsplit(".", 1)[0]).split("_")) or path_noun(
            self.path
        )

    @property
    def operation(self) -> str:
        """The name of what a GraphQL or RPC request selects at its path, such as `addBird`."""
        if isinstance(last := self.path[-1], str) and "trpc" in self.path:
            return last.partition(",")[0]
        if isinstance(self.body, Document):
            pieces = (e if isinstance(e, str) else _word_of(e) for e in self.body.pieces)
            found = _XML_METHOD.search("".join(pieces))
            return found[found.lastindex or 0] if found else ""
        if found := _GRAPHQL_FIELD.search(self.graphql):
            return found[1]
        fields = self.body if isinstance(self.body, dict) and self.encoding is Encoding.JSON else {}
        is_rpc = "jsonrpc" in fields or "params" in fields
        return _word_of(fields.get("method" if is_rpc else "operationName"))


@dataclass
class BoundRequests:
    steps: list[Step] = field(default_factory=list)
    credentials: list[Credential] = field(default_factory=list)
    account: list[int] = field(default_factory=list)
    """The steps that sign up and log in."""
    sign_ups: set[int] = field(default_factory=set)
    """Those whose password a later step sends again."""
    logins: set[int] = field(default_factory=set)
    """Those that certainly create no account."""
    visits: set[int] = field(default_factory=set)
    """Those that a browser sent outside any session."""
    omitted: set[int] = field(default_factory=set)
    """The steps that a load does not send: repetitions, and those that the recorded plan lacks."""
    with_twins: set[int] = field(default_factory=set)
    """The steps that need two records of one kind, as a transfer needs two accounts."""
    is_recorded: bool = False
    """Whether its requests are a user's, and not guessed."""

    @property
    def slots(self) -> list[Slot]:
        return [*step.slots for step in self.steps]

    def loosen_patterns(self, parts: Collection[str]) -> None:
        """Let the patterns that find an id in a link accept anything for some parts of its path."""
        for slot in self.slots:
            for at, option in enumerate(slot.options):
                if isinstance(option, Given) and isinstance(option.source, HeaderPart | TextPart):
                    words = option.source.pattern.split("/")
                    pattern = "/".join(r"[\w-]+" if each in parts else each for each in words)
                    source = replace(option.source, pattern=pattern)
                    slot.options[at] = replace(option, source=source)

    def closure(self, indexes: Iterable[int], *, without: Iterable[int] = ()) -> list[int]:
        """Return some steps and all that they need, in order."""
        found, pending, known = set(), list(indexes), set(without)
        while pending:
            if (index := pending.pop()) not in found and index not in known:
                found.add(index)
                pending += self.steps[index].needs
        return sorted(found)

    def prerequisites(self, step: Step) -> list[int]:
        """Return the steps that each replay of a step sends before it."""
        return self.closure(step.needs, without=self.account)

    def begin_visit(self, step: Step) -> None:
        """Let a sign-up or a login begin without cookies, at the first page that it needs."""
        pages = [self.steps[e] for e in self.prerequisites(step) if self.steps[e].is_read]
        givers = (self.steps[each] for each in step.needs if not self.steps[each].is_read)
        earlier = self.closure(each.index for each in givers)
        first = next((each for each in pages if each.index not in earlier), step)
        members = (each for each in self.steps if each.index not in self.account)
        is_shared = first is not step and any(first.index in each.needs for each in members)
        if first.session is None and not is_shared:
            first.headers.setdefault("cookie", [])

    def subject(self, step: Step) -> int | None:
        """Return the write that creates the record which a step names."""
        return max(self.records(step), default=None)

    def records(self, step: Step) -> list[int]:
        """Return the writes with a text of their own that each replay of a step sends before it."""
        earlier = (self.steps[each] for each in self.prerequisites(step))
        return [each.index for each in earlier if each.has_number and not each.is_read]


def slots_of(pieces: Iterable[object]) -> Iterator[Slot]:
    for each in pieces:
        if isinstance(each, Base64 | Document):
            yield from slots_of(each.pieces)
        elif isinstance(each, Slot):
            yield each


def _slots_in(body: Any) -> list[Slot]:
    parts = (each for place, value in leaves(body) for each in (*place, value))
    return list(dict.fromkeys(slots_of(parts)))


def _word_of(value: object) -> str:
    """Return a value that is one of the application's own words, and so no secret."""
    return str(value.recorded) if isinstance(value, Slot) and value.is_choice else ""


def anchor_of(origin: Origin | Repeat) -> int | None:
    source = origin.source if isinstance(origin, Given) else None
    return source.anchor if isinstance(source, TextPart) else None


def as_constant(part: str | Slot) -> str | Slot:
    """Return a part of a URL as a percent-encoded string, unless it varies."""
    if isinstance(part, Slot) and isinstance(part.origin, Fixed):
        text = part.spelled(part.origin.value)
        return MadeUpPart(text) if isinstance(part.origin, MadeUp) else text
    return part
