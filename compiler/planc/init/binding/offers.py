"""The places in a response that have a value, and the reading of such a place in a replay.

A recording shows which values later requests need, and `offers` finds their places. Without one,
`ids` and `tokens` propose places by their names.
"""

import json
import re
import time
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any
from urllib.parse import unquote

from planc.init.binding.nouns import ID, field_noun, path_noun
from planc.init.binding.shapes import is_opaque
from planc.init.binding.steps import (
    FormField,
    HeaderPart,
    HiddenFields,
    InPath,
    JarCookie,
    JsonField,
    JsonValue,
    PageValue,
    Source,
    TextPart,
)
from planc.init.recording.exchanges import Answer, header
from planc.init.recording.survey.request_templates import NUMBER, Place, leaves, part_at
from planc_runtime.clients.http.cookies import CookieJar
from planc_runtime.plan.functions.builtin_functions import items_with_text
from planc_runtime.plan.html.elements import Document
from planc_runtime.plan.html.escapes import unescaped
from planc_runtime.plan.html.forms import field_value
from planc_runtime.plan.html.selectors import hidden_fields_at, values_at

SCHEMES = ("Bearer ", "Token ", "")
"""What may precede a token in the header `Authorization`."""
_TOKEN_NAME = re.compile(r"(?i)(access|auth|id|jwt|session)?_?(token|jwt)|access|(api_?)?key")
_ANY_RECORD = {"", "object", "number"}
"""The nouns of `id`, `objectId` and `number`, which are the ids of whatever has them."""
_MAX_IDS, _ENVELOPE_FIELDS = 3, 3
_MAX_DISTANCE, _LABEL_DISTANCE = 3000, 60
"""The most characters between a typed text and the id of its record: in a row, and in an option."""
_MAX_OCCURRENCES = 20
_TOKEN = 10
"""The least length of a value that needs no other evidence than its presence in a page."""
_CONTEXT = re.compile(r"""(/[\w-]+/|"\w+":\s*"?|[\w-]+["']?\s*[=:(]\s*["']?|["']/)$""")
_NAMED_VALUE = re.compile(r"""name=["']?([\w\[\]-]+)["']? value=["']?$""")
_ASSIGNMENT = re.compile(r"""([=:(]\s*|[=:(,\[]\s*["'`])$""")
_TOKEN_GROUP = r"([\w.~+/=:|$!*@-]+)"
_IN_VALUE = """[^"'<>&]*"""
_ACTION = re.compile(r"""(?i)<form\b[^>]*?\s(action=["']?[^\s"'>?]*.)""")
_FORM_NAME = re.compile(r"""(?i)\s((?:id|name|class)=["'][^"'>]+.)""")
_SUFFIX = re.compile(r"/[a-z_]+(?![\w-])")
"""An action after an id, such as `/edit`. A slug differs between records."""


@dataclass(frozen=True)
class Offer:
    source: Source
    name: str
    """The field or the header."""
    nouns: frozenset[str] = frozenset()
    """What the value may be the id of."""
    is_text: bool = True
    depth: int = 0
    """How far it lies from what the response is about."""
    is_certain: bool = False
    """Whether it is a link to the same route, or the option whose label is a typed text."""


@dataclass(frozen=True)
class Anchor:
    """A text that was typed in an earlier write."""

    step: int
    text: str
    noun: str
    is_update: bool = False


class Page:
    """A response, with the parts that are parsed from it."""

    def __init__(self, answer: Answer, noun: str = "") -> None:
        self.status, self.headers, self._answer = answer.status, answer.headers, answer
        self.location = header(answer.headers, "location")
        self._noun = noun
        self._fields: dict[FormField, str | None] = {}

    @property
    def text(self) -> str:
        return self._answer.text or ""

    @cached_property
    def _unescaped(self) -> bytes:
        return unescaped(self.text).encode(errors="replace")

    @cached_property
    def document(self) -> Document:
        return Document(self.text)

    def __deepcopy__(self, _: object) -> Page:
        """A page never changes, and the parser's elements cannot be copied."""
        return self

    def values_at(self, place: PageValue) -> list[str]:
        values = values_at(self.document, place.selector)
        if not place.pattern:
            return values
        return [*re.findall(place.pattern, each) for each in values]

    def _may_have(self, value: str) -> bool:
        """Most pages lack most values, which this shows without parsing them."""
        word = max(re.findall("[A-Za-z0-9 _-]*", unescaped(value)), key=len)
        return word.encode() in self._unescaped

    def _field(self, field: FormField) -> str | None:
        if field not in self._fields:
            form = next(iter(re.findall(field.form, self.text)), "") if field.form else self.text
            try:
                self._fields[field] = field_value(form, field.name)
            except ValueError:
                self._fields[field] = None
        return self._fields[field]

    @property
    def is_ok(self) -> bool:
        return 200 <= self.status < 300

    @cached_property
    def json(self) -> Any:
        try:
            return json.loads(self.text)
        except ValueError, RecursionError:
            return None

    @cached_property
    def cookies(self) -> dict[str, str]:
        lines = (value for name, value in self.headers if name == "set-cookie")
        # A login may also delete the cookie of the same name for another domain or path.
        deletions_first = sorted(lines, key=self._sets_cookie)
        pairs = (each.partition(";")[0].partition("=") for each in deletions_first)
        return {name.strip(): value.strip() for name, _, value in pairs}

    def _sets_cookie(self, line: str) -> bool:
        jar = CookieJar(time.monotonic)
        jar.store({**dict(self.headers), "set-cookie": line}, "/")
        return bool(jar)

    @cached_property
    def _places(self) -> dict[str, list[tuple[Place, Any]]]:
        found: dict[str, list[tuple[Place, Any]]] = {}
        for place, value in leaves(self.json):
            if type(value) in (str, int):
                found.setdefault(str(value), []).append((place, value))
        return found

    def read(self, source: Source, numbers: Mapping[int, int]) -> Any:
        """Return the value at a place, or None."""
        match source:
            case InPath(before, inner, after):
                return (
                    None
                    if (found := self.read(inner, numbers)) is None
                    else f"{before}{found}{after}"
                )
            case JsonField(place):
                return part_at(self.json, place)
            case FormField():
                return self._field(source)
            case PageValue(is_last=is_last):
                return values[-is_last] if (values := self.values_at(source)) else None
            case JsonValue():
                return self._json_value(source)
            case HiddenFields(selector):
                return hidden_fields_at(self.document, selector)
            case HeaderPart(name, ""):
                return header(self.headers, name) or None
            case HeaderPart(name, pattern):
                return next(iter(re.findall(pattern, header(self.headers, name))), None)
            case TextPart(pattern, anchor, is_last, is_escaped):
                number = "" if anchor is None else str(numbers.get(anchor))
                text = self._unescaped.decode() if is_escaped else self.text
                matches = re.findall(pattern.replace(NUMBER, number), text)
                return matches[-is_last] if matches else None
        return None

    def _json_value(self, source: JsonValue) -> Any:
        record = self.json
        if source.label:
            rows = part_at(record, source.rows)
            rows = items_with_text(rows, source.label) if isinstance(rows, list) else []
            record = rows[-source.is_last] if rows else None
        value = part_at(record, source.place)
        if value is None or not source.pattern:
            return value
        return next(iter(re.findall(source.pattern, str(value))), None)

    def ids(self, names: Collection[str] = ()) -> dict[Source, Any]:
        """Return what may identify the record that a write has created, with the likeliest first.

        `names` are those of the id in the API's paths. Otherwise `id` comes before `owner_id`.
        """
        ranks = {}
        for place, value in leaves(self.json):
            name = str(place[-1]) if place else "id"
            is_usual = name.lower().endswith("id") or name.lower() in ("key", "slug", "code")
            is_id = is_usual or name in names or ID.fullmatch(name)
            if is_id and type(value) in (int, str) and len(place) < 3:
                ranks[JsonField(place)] = name not in names, not is_usual, len(name), len(place)
        sources: list[Source] = [*sorted(ranks, key=ranks.__getitem__)[:_MAX_IDS]]
        if self.location.strip("/"):
            sources.append(HeaderPart("location", "([^/]+)/*$"))
        return {each: self.read(each, {}) for each in sources}

    def tokens(self) -> dict[Source, str]:
        """Return what may open a session after a login, as in `{"access_token": "..."}`."""
        found: dict[Source, str] = {}
        for place, value in leaves(self.json):
            is_text = isinstance(value, str) and value.isascii() and value.isprintable()
            if is_text and place and _TOKEN_NAME.fullmatch(str(place[-1])):
                found[JsonField(place)] = value
        return found

    def offers(
        self, value: str, name: str, lead: str, anchors: Sequence[Anchor]
    ) -> Iterator[Offer]:
        """Yield the places with a value that a later request sends as `name`, or after `lead`."""
        for cookie, text in self.cookies.items():
            if unquote(text) == unquote(value):
                yield Offer(JarCookie(cookie), cookie, depth=1)
        for key, text in self.headers:
            if text == value and key not in ("set-cookie", "content-length"):
                yield Offer(HeaderPart(key), key, depth=1)
        for at in _occurrences(value, self.location):
            if found := _context(self.location, at, value):
                noun = _id_noun(found[0]) or path_noun(self.location[:at].split("/")[-3:])
                nouns = frozenset({noun or self._noun})
                yield Offer(HeaderPart("location", found[1]), "id", nouns, depth=3)
        if not self._may_have(value):
            return
        if self.json is not None:
            found_in = list(self._json_offers(value, anchors)) or list(self._own_link(value, lead))
            yield from found_in or self._token_offers(value, anchors)
        elif self.text:
            yield from self._field_offers(value, name)
            yield from self._token_offers(value, anchors)
            links = list(self._text_offers(value, anchors, lead)) if lead else []
            yield from (replace(each, is_certain=True) for each in links)
            others = () if links else self._text_offers(value, anchors, field=name)
            yield from (replace(each, is_certain=each.is_certain and not lead) for each in others)

    def _own_link(self, value: str, lead: str) -> Iterator[Offer]:
        """Yield the end of a record's link, as in `{"url": ".../notes/7/"}` or `"notes/7"`."""
        source = TextPart(_escaped(lead[1:]) + r"([\w-]+)", is_escaped=True)
        places = (at for text, e in self._places.items() if lead[1:] in text for at, _ in e)
        is_single = lead.strip("/").isidentifier() and all(int not in map(type, e) for e in places)
        # A recorded plan may put a wildcard in place of the word, which must then not match the
        # host.
        at_end = replace(source, pattern=source.pattern + '/?"')
        source = at_end if self.read(at_end, {}) == value else source
        if is_single and self.read(source, {}) == value:
            yield Offer(source, "id", frozenset({path_noun(lead.split("/"))}), depth=4)

    def _field_offers(self, value: str, name: str) -> Iterator[Offer]:
        text = self.text
        # Each form may have a token of its own. A form with an id is that of a record.
        actions = dict.fromkeys(_ACTION.findall(text)) if len(value) >= _TOKEN else ()
        forms = ["", *(f"(?si){loose_pattern(each)}.*?</form" for each in actions)]
        # The forms that edit and delete a record may have one action.
        tags = re.findall(r"(?i)<form\b[^>]*", text) if len(value) >= _TOKEN else ()
        marks = dict.fromkeys(
            loose_pattern(each) for tag in tags for each in _FORM_NAME.findall(tag)
        )
        forms += (f"(?si)<form[^>]* {each}.*?</form" for each in marks)
        for each in dict.fromkeys([name, *_names_near(text, value)]):
            if each not in text or (value.isdigit() and _is_selection(text, each)):
                continue
            fields = (FormField(each, form) for form in forms)
            if field := next((e for e in fields if self._field(e) == value), None):
                yield Offer(
                    field, each, frozenset({field_noun(each)} if ID.fullmatch(each) else ())
                )

    def _token_offers(self, value: str, anchors: Sequence[Anchor]) -> Iterator[Offer]:
        """Yield the shortest pattern that finds a long value in a script or an attribute.

        The page is always decoded, because the next token may need escapes that this one does not.
        """
        if len(value) < _TOKEN or (self.json is not None and not is_opaque(value)):
            return
        text = self._unescaped.decode()
        for at in _occurrences(value, text)[:_MAX_IDS]:
            window = text[max(0, at - _LABEL_DISTANCE) : at]
            starts = [each.start() for each in re.finditer(r"(?<![\w-])[A-Za-z_]", window)]
            if not window.endswith("/"):
                for start in reversed(starts):
                    source = TextPart(loose_pattern(window[start:]) + _TOKEN_GROUP, is_escaped=True)
                    if _ASSIGNMENT.search(window) and self.read(source, {}) == value:
                        own = _after_text(source, anchors)
                        yield Offer(own or source, "", depth=8 if own else 11)
                        return

    @cached_property
    def _is_envelope(self) -> bool:
        names = [str(place[-1]) for place, _ in leaves(self.json) if place]
        has_id = "jsonrpc" not in names and any(map(ID.fullmatch, set(names) - {"code"}))
        return len(names) <= _ENVELOPE_FIELDS and not has_id

    def _is_nested(self, place: Place) -> bool:
        """Return whether a field is of a record within another, such as the id of its author."""
        outer = part_at(self.json, place[:-2]) if place[1:] else None
        return isinstance(outer, dict) and "id" in outer and "jsonrpc" not in outer

    def _json_offers(self, value: str, anchors: Sequence[Anchor]) -> Iterator[Offer]:
        for place, found in self._places.get(value, ())[:_MAX_OCCURRENCES]:
            keys = [each for each in place if isinstance(each, str)] or ["id"]
            owners = {field_noun(keys[-1])} - _ANY_RECORD or {
                self._noun,
                *map(field_noun, keys[-2:-1]),
            }
            if self._is_nested(place):
                owners = owners - {self._noun} or owners
            nouns = frozenset(owners if ID.fullmatch(keys[-1]) else ())
            if place == ("id",) and "jsonrpc" in self.json:
                continue  # It is the id of the request.
            # An envelope may have nothing but the id in it, as in `{"result": 7}`.
            if not nouns and type(found) is int and self._is_envelope:
                nouns = frozenset({self._noun})
            rows = [at for at, key in enumerate(place) if isinstance(key, int)]
            if place[:3] == (0, "result", "data"):
                del rows[0]  # A batch of tRPC is no list of records.
            row = json.dumps(part_at(self.json, place[: rows[0] + 1])) if rows else ""
            # Under load, the position of a new record in a list is not that of the recording.
            if in_row := [each for each in anchors if each.text in row and not each.is_update]:
                near = self._text_offers(value, in_row, f'"{keys[-1]}"')
                yield from (Offer(each.source, keys[-1], nouns, depth=each.depth) for each in near)
            if not in_row or len(part_at(self.json, place[: rows[0]])) == 1:
                depth = len(place) + 8 * len(rows) + (keys[-1].lower() != "id")
                yield Offer(JsonField(place), keys[-1], nouns, isinstance(found, str), depth)

    def _text_offers(
        self, value: str, anchors: Sequence[Anchor], key: str = "", field: str = ""
    ) -> Iterator[Offer]:
        """Yield the patterns that find a value in a link or an attribute, nearest first."""
        found: list[tuple[int, Anchor, Offer]] = []
        for at in _occurrences(value, self.text):
            if not (context := _context(self.text, at, value)) or key not in context[0]:
                continue
            before, pattern = context
            name, noun = "id" if before.endswith("/") else "", path_noun(before.split("/"))
            noun = _id_noun(before) or noun
            box = _NAMED_VALUE.fullmatch(before)
            # A link is known from before an update, but a box may be in this list alone.
            for anchor in (each for each in anchors if box or not each.is_update):
                for distance, source in self._anchored(at, before, pattern, anchor):
                    # Each link of a row may have a token of its own.
                    if len(value) >= _TOKEN and not self._finds(source, anchor, value):
                        continue
                    is_label = "value" in before and distance < _LABEL_DISTANCE
                    is_label |= box is not None and box[1] == field
                    offer = Offer(source, name, frozenset({noun, anchor.noun}), True, 9, is_label)
                    found.append((distance, anchor, offer))
        # A row also shows the older records that its own record refers to.
        latest = max((anchor for _, anchor, _ in found), key=lambda e: e.step, default=None)
        found.sort(key=lambda e: (not e[2].is_certain, e[1].noun != (latest and latest.noun), e[0]))
        yield from (replace(e[2], depth=9 + at) for at, e in enumerate(found[:2]))

    def _finds(self, source: TextPart, anchor: Anchor, value: str) -> bool:
        pattern = source.pattern.replace(NUMBER, re.escape(anchor.text))
        return self.read(replace(source, pattern=pattern), {}) in (value, None)

    def _anchored(
        self, at: int, before: str, pattern: str, anchor: Anchor
    ) -> Iterator[tuple[int, TextPart]]:
        starts = [each.start() for each in re.finditer(re.escape(anchor.text), self.text)]
        start = min(starts, key=lambda each: abs(each - at), default=None)
        if start is None or (distance := abs(start - at)) > _MAX_DISTANCE:
            return
        if before in self.text[min(start, at) : max(start, at - len(before))]:
            return  # The link of another record lies between them.
        is_nearer = before in self.text[max(0, start - distance) : start]
        if start < at and is_nearer and _NAMED_VALUE.fullmatch(before):
            return  # The text follows its own box, and this is that of the next row.
        limit = 100 * (distance // 70 + 2)
        # A message above the list may repeat the text, and is followed by another record's link.
        is_last = start != starts[0]
        if start < at:
            whole = f"(?s){NUMBER}.{{0,{limit}}}?{pattern}"
        else:
            whole = f"(?s){pattern}(?:(?!{_escaped(before)}).){{0,{limit}}}?{NUMBER}"
        yield distance, TextPart(whole, anchor.step, is_last, label=anchor.text)


def _after_text(source: TextPart, anchors: Sequence[Anchor]) -> TextPart | None:
    """If a pattern has a typed text as a whole value, return the one for the text of a replay."""
    for anchor in reversed(anchors):
        whole = rf"""(?<![^="'>]){re.escape(loose_pattern(anchor.text))}(?=["'<&])"""
        if found := re.search(whole, source.pattern):
            before, after = source.pattern[: found.start()], source.pattern[found.end() :]
            pattern = f"{before and before + _IN_VALUE}{NUMBER}{_IN_VALUE}{after}"
            return replace(source, pattern=pattern, anchor=anchor.step, label=anchor.text)
    return None


def _occurrences(value: str, text: str) -> list[int]:
    if value not in text:
        return []
    # A pattern that begins with the value is many times faster.
    literal = re.escape(value)
    found = re.finditer(rf"{literal}(?<![\w.-]{literal})(?![\w-])", text)
    return [each.start() for each in found][: 10 * _MAX_OCCURRENCES]


def _context(text: str, at: int, value: str) -> tuple[str, str] | None:
    """Return what precedes a value, and the pattern that finds its like."""
    window = text[max(0, at - 40) : at]
    if before := _NAMED_VALUE.search(window) or _CONTEXT.search(window):
        lead = before[0]
    elif window.endswith("/"):
        lead = "^/" if at == 1 else ""
    else:
        return None
    group = r"(\d+)" if value.isdigit() and len(value) < _TOKEN else r"""([^\s/?#&"'<>]+)"""
    after = _SUFFIX.match(text, at + len(value))
    if lead in ("", "^/"):
        return "/", (lead or "^(?:.*//)?[^/]*/") + group
    return lead, _escaped(lead) + group + (after[0] if after else "")


def _id_noun(before: str) -> str:
    """Return `task` for `task_id=`."""
    name = before.removesuffix("=")
    return field_noun(name) if ID.fullmatch(name) else ""


def _escaped(text: str) -> str:
    """Return the pattern for what precedes a value, which may be the id of its record."""
    return re.sub(r"/\d+/", r"/\\d+/", re.sub(r"([][()])", r"\\\1", text))


def loose_pattern(text: str) -> str:
    """Return the pattern for a part of a page, in which ids and other tokens may differ."""
    parts = re.split(r"[\w-]*\d[\w-]*", text)
    return r"[\w-]+".join(re.sub(r"[][.+*?(){}^$|\\]", r"\\\g<0>", each) for each in parts)


def _is_selection(text: str, name: str) -> bool:
    """Return whether a page has a field for each of its records, so that the first is any."""
    tags = re.findall(rf"""<input[^>]*\sname=["']?{re.escape(name)}["'\s][^>]*""", text)
    return len({each for each in tags if "radio" not in each}) > 1 or "checkbox" in "".join(tags)


def _names_near(text: str, value: str) -> list[str]:
    """Return the name of a tag with a long value, such as a `meta`, or of a hidden id field."""
    found = []
    for at in _occurrences(value, text):
        tag = text[text.rfind("<", 0, at) : text.find(">", at)]
        for name in re.findall(r"""\bname=["']?([^\s"'>]+)""", tag)[:1]:
            found += (
                [name] if len(value) >= _TOKEN or ("hidden" in tag and ID.fullmatch(name)) else []
            )
    return list(dict.fromkeys(found))[:2]
