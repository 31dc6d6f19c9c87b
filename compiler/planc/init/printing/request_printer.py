"""Syntax nodes for one step's request, and for the values that a plan takes from its response."""

import re
from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import dataclass
from functools import reduce
from typing import Any

from planc.init.binding.acknowledgements import Acknowledgement
from planc.init.binding.steps import (
    Base64,
    Credential,
    Document,
    Encoding,
    Fixed,
    FormField,
    Given,
    HeaderPart,
    HiddenFields,
    InPath,
    JarCookie,
    JsonField,
    JsonValue,
    PageValue,
    RelativeDate,
    Slot,
    Source,
    Step,
    TextPart,
    Unique,
)
from planc.init.binding.template_nodes import numbered_text
from planc.init.recording.exchanges import GRPC
from planc.syntax import nodes as n
from planc.syntax.printer.generated_nodes import (
    GENERATED,
    binary,
    call,
    member,
    name,
    text,
    value_node,
)

_BODY_FIELDS = {
    Encoding.JSON: "json",
    Encoding.FORM: "form_fields",
    Encoding.MULTIPART: "multipart",
}
N, CODE = name("n"), name("code")


@dataclass(frozen=True)
class RequestPrinter:
    """Builds what `Replayer` sends, such as `PUT "/notes/{note_id}" json { title: "tea{n}" }`."""

    number: Callable[[int], str | None]
    """Returns the name of a step's number, or None if the step sends its texts as recorded."""
    parameter: Callable[[Given], n.Expr]
    variables: dict[str, str]
    """Collects the secrets that the plan reads, each with its recorded value."""

    def action(
        self, step: Step, shared: Collection[str] = (), query: str = "", *end: n.Expr
    ) -> n.Action:
        """`shared` are the client's own headers. `query` replaces the fields that it has.

        `end` completes its last field, as `name("at")` does for `page=`.
        """
        if step.method == GRPC:
            message = value_node(self._body(step.body or {}, is_typed=True))
            return n.GrpcCall(GENERATED, text(step.route), message)
        url = (part for each in step.url_before(query) for part in self._in_url(each))
        own = (each for each in step.headers if each not in shared)
        headers = tuple((text(each.title()), self.text(step.headers[each])) for each in own)
        body = value_node(self._body(step.sent_body, is_typed=step.encoding is Encoding.JSON))
        fields: dict[str, Any] = {}
        if step.encoding is Encoding.TEXT:
            fields["body"] = body if isinstance(body, n.Text) else text(body)
        elif step.encoding is not Encoding.NONE:
            fields[_BODY_FIELDS[step.encoding]] = body
        return n.HttpCall(GENERATED, step.method, text(*url, query, *end), headers, **fields)

    def text(self, pieces: Iterable[str | Slot | Base64]) -> n.Text:
        return text(*(part for each in pieces for part in self._parts(each)))

    def _in_url(self, piece: str | Slot) -> Sequence[str | n.Expr]:
        if isinstance(piece, str):
            return [piece]
        parts = self._parts(piece, piece.spelled)
        if isinstance(piece.origin, Unique) or not piece.needs_encoding:
            return parts
        return [each if isinstance(each, str) else call("url_encode", each) for each in parts]

    def _parts(
        self, piece: str | Slot | Base64, encode: Callable[[str], str] = str
    ) -> Sequence[str | n.Expr]:
        if isinstance(piece, Base64):
            return [call("base64", self.text(piece.pieces))]
        if isinstance(piece, str):
            return [piece]
        match origin := piece.origin:
            case Unique(step, shape) if number := self.number(step):
                return numbered_text(shape, number, encode).parts
            case Given():
                return [self._given(origin)]
            case RelativeDate():
                return [_today(origin)]
            case Credential():
                return [self._secret(origin)]
        return [encode(str(origin.value if isinstance(origin, Fixed) else piece.recorded))]

    def _given(self, given: Given) -> n.Expr:
        if isinstance(given.source, JarCookie):
            return call("cookie", given.source.name)
        return self.parameter(given)

    def _secret(self, credential: Credential) -> n.Expr:
        self.variables[credential.variable] = credential.recorded
        return member(name("env"), [credential.variable])

    def _body(self, value: object, *, is_typed: bool) -> object:
        """Return a body with nodes for its slots. `is_typed` says that 7 differs from "7"."""
        match value:
            case dict():
                return {self.text([k]): self._body(v, is_typed=is_typed) for k, v in value.items()}
            case list():
                return [self._body(each, is_typed=is_typed) for each in value]
            case Document():
                return self.text(value.pieces)
            case Slot(is_binary=True):
                return call("unbase64", self._slot(value, is_typed=False))
            case Slot():
                return self._slot(value, is_typed=is_typed)
        return value

    def _slot(self, slot: Slot, *, is_typed: bool) -> object:
        is_integer = type(slot.recorded) is int
        match origin := slot.origin:
            case Unique(step, _) if is_integer and (number := self.number(step)):
                return call("int", name(number))
            case Given() if not is_typed or is_integer != origin.is_text:
                return self._given(origin)
            case Given() if is_integer:
                return call("int", self._given(origin))
            case Credential():
                kind, secret = type(slot.recorded), self._secret(origin)
                return secret if kind is str else call(kind.__name__, secret)
            case RelativeDate():
                date = _today(origin)
                return call("int", date) if is_integer else date
            case Fixed(int() | float() as constant):
                return constant
        return slot.recorded if is_integer else self.text([slot])

    def extraction(self, step: Step, source: Source) -> n.Expr:
        """Return the expression for a value of a step's response, such as `json.id`."""
        match source:
            case InPath(before, inner, after):
                return text(before, self.extraction(step, inner), after)
            case JsonField(place):
                return _json_field(step, place)
            case FormField(field, form):
                page = call("first", call("captures", name("text"), form)) if form else name("text")
                return call("form_field", page, field)
            case HeaderPart(field, pattern):
                header = member(name("headers"), [field])
                return call("first", call("captures", header, pattern)) if pattern else header
            case HiddenFields(selector):
                return call("hidden_fields", name("text"), selector)
            case PageValue(selector, pattern):
                values = call("page_values", name("text"), selector)
                matches = call("captures", values, pattern) if pattern else values
                return chosen_match(source, matches)
            case JsonValue(place, pattern, rows, label):
                whole = _json_field(step, rows)
                record = chosen_match(source, call("items_with", whole, label)) if label else whole
                found = member(record, place)
                return call("first", call("captures", found, pattern)) if pattern else found
            case TextPart():
                return chosen_match(source, self.matches(step, source))
        raise AssertionError(source)

    def matches(self, step: Step, source: TextPart) -> n.Expr:
        number = (source.anchor is not None and self.number(source.anchor)) or "n"
        whole = call("unescape", text_of(step)) if source.is_escaped else text_of(step)
        return call("captures", whole, numbered_text(source.pattern, number))


def _today(date: RelativeDate) -> n.Expr:
    return call("today", date.days, date.format, *filter(None, [date.weekday]))


def chosen_match(source: TextPart | PageValue | JsonValue, matches: n.Expr) -> n.Expr:
    return call("last" if source.is_last else "first", matches)


def _json_field(step: Step, place: Iterable[str | int]) -> n.Expr:
    return member(name("message" if step.method == GRPC else "json"), place)


def optional_field(step: Step, place: Iterable[str | int]) -> n.Expr:
    """Return a field that a step's response may lack, as in `json.state or none`."""
    return binary(_json_field(step, place), "or", None)


def text_of(step: Step) -> n.Expr:
    return call("text", name("message")) if step.method == GRPC else name("text")


def doubt(step: Step, acknowledgement: Acknowledgement) -> n.Expr | None:
    """Return when a response with a successful status reports no success, as in `code != 303`."""
    if acknowledgement.redirect:
        end = r"(\?|#|$)" if acknowledgement.is_whole_location else ""
        end += "(?!/)[^?#]*[0-9]" * acknowledgement.has_digit
        pattern = re.sub(r"[][.+*?()^$|\\]", r"\\\g<0>", acknowledgement.location) + end
        # Otherwise `/` would also be found in `/login/`, and `/notes` in `/login?next=/notes`.
        pattern = f"^(?:[^/]*//[^/]*)?{pattern}"
        # A form that is refused is shown again, or leads elsewhere.
        if acknowledgement.location.strip("/") or end:
            location = binary(member(name("headers"), ["location"]), "or", "")
            return binary(call("count", call("captures", location, pattern)), "==", 0)
        return binary(CODE, "!=", acknowledgement.redirect)
    doubts = [binary(CODE, "!=", acknowledgement.status)] if acknowledgement.status else []
    for sign in acknowledgement.signs:
        op = "==" if sign.value is None else "!="
        field = optional_field(step, sign.place)
        # `(json.code or none) != 0` would read as always true. A missing field is unknown too.
        if sign.value == 0:
            field, doubts = _json_field(step, sign.place), doubts or [binary(CODE, ">=", 300)]
        doubts.append(binary(field, op, sign.value))
    if acknowledgement.phrase:
        doubts.append(binary(binary(acknowledgement.phrase, "in", name("text")), "==", False))
    return reduce(lambda left, right: binary(left, "or", right), doubts) if doubts else None
