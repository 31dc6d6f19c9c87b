"""The possible origins of each value of a request, with the likeliest first.

They are guesses from names and from equal values. Only a replay can tell the id 1 from the amount
1, so a slot keeps all of its options.
"""

import re
from base64 import b64encode
from collections.abc import Iterator, Sequence
from enum import IntEnum, auto
from typing import Any
from urllib.parse import unquote, unquote_plus

from planc.init.binding.credentials import Credentials
from planc.init.binding.embedded_values import Embedded, split_document
from planc.init.binding.nouns import (
    CHOICE,
    ID,
    VERBS,
    field_noun,
    path_noun,
    path_words,
    short_name,
)
from planc.init.binding.origins import EarlierSteps, Use
from planc.init.binding.shapes import is_plain, shape_of
from planc.init.binding.steps import (
    BoundRequests,
    Credential,
    Document,
    Fixed,
    FormField,
    Given,
    HeaderPart,
    InPath,
    JsonField,
    Origin,
    Repeat,
    Slot,
    Step,
    Unique,
    slots_of,
)
from planc.init.recording.exchanges import GRPC
from planc.init.recording.survey.request_templates import EFFORT, INTEGER
from planc_host.secret_variables import PASSWORD_FIELD

_WITH_ID = re.compile(
    r'(|\S*/|(?:\{"\w+": ?)*\{"\w*[iI]d": ?"?)(\d+|[\w-]{16,})'
    r'(/?|[.:][a-zA-Z]+|"?(?:, ?"\w+": ?(?:\d{1,3}|null|true|false))*\}+)'
)
"""An id in a link, before an extension, or in the JSON of a query."""


class _Rank(IntEnum):
    """The order in which the origins of a field are tried."""

    NEW_VALUE = auto()
    """A person has made it up, like the title of a note."""
    REFERENCE = auto()
    """It names a record by a text from an earlier request, as in `?tag=garden`."""
    RESPONSE = auto()
    """The server has made it, like an id or a token."""
    COINCIDENCE = auto()
    """An earlier request had it for another kind of record, as when all titles are `test`."""
    SPARE_TEXT = auto()
    """It seems to name a record, but a person may have typed it again."""
    RECORDED = auto()
    SPARE_NUMBER = auto()
    """An amount varies only if the recorded one is refused, or the write has no text."""


class Proposals:
    """Makes the slots of the step that is bound next, beginning with its path."""

    def __init__(self, bound: BoundRequests, credentials: Credentials) -> None:
        self._bound, self._credentials = bound, credentials
        self._earlier = EarlierSteps()
        self._literal_paths: set[tuple[str, ...]] = set()
        self._named: dict[tuple[str, ...], Slot] = {}
        """The ids in earlier paths. A path goes on naming the same record until that is deleted."""
        self._index = 0
        self._names_record = False
        self.noun = ""
        """What the request is about, and so what its field `id` would name."""

    def remember(self, step: Step) -> None:
        """Offer the texts and the response of a finished step to the later ones."""
        if step.method == "DELETE" or "delete" in map(VERBS.get, path_words(step.path)):
            self._named.clear()
        self._earlier.add(step, is_account=step.index in self._bound.account)
        self._index = step.index + 1

    def given(self, use: Use) -> list[Given]:
        return self._earlier.given(use, self._bound.sign_ups)

    def path(self, method: str, path: str) -> list[str | Slot]:
        segments: list[str | Slot] = []
        if method == GRPC:
            segments.append(path)
        else:
            parts = path.split("/")[1:]
            for end in range(1, len(parts) + 1):
                # `PUT /prices/tea` may choose the key of a new record.
                is_key = method == "PUT" and end > 1 and not any(parts[end:])
                segments.append(self._segment(tuple(parts[:end]), segments, is_key=is_key))
        self.noun, self._names_record = path_noun(segments), any(slots_of(segments))
        return segments

    def _segment(
        self, prefix: tuple[str, ...], before: Sequence[str | Slot], *, is_key: bool
    ) -> str | Slot:
        """Bind the last part of `prefix`. `before` is the result for its other parts."""
        part, noun = prefix[-1], path_noun(before)
        value = unquote(part, errors="surrogateescape")
        options: list[Origin | Repeat] = []
        if known := self._named.get(prefix):
            options += (option for option in known.options if isinstance(option, Given))
        # A part that was there before any response had it belongs to the route.
        elif value and value not in VERBS and prefix not in self._literal_paths:
            lead = f"/{prefix[-2]}/" if before else "/"
            use = Use(value, "id", noun, is_id=any(map(str.isdigit, value)), lead=lead)
            if typed := self._earlier.typed(use):
                _, source = typed
                options.append(Repeat(source))
            options += self.given(use) or self._in_path(use)
        if is_key and not options and isinstance(before[-1], str):
            options.append(Unique(self._index, shape_of(value) or INTEGER))
        if not options and not self._credentials.is_secret("", value):
            self._literal_paths.add(prefix)
            return part
        options.append(self._as_recorded("", value))
        slot = Slot(noun or self._giver_noun(options), value, options, spelling=part)
        if isinstance(options[0], Given):
            self._named[prefix] = slot
        return slot

    def field(self, name: str, value: str | int, *, is_typed: bool, outer: str = "") -> Slot:
        """`is_typed` says that a person may have entered the value, as in the body of a write.

        `outer` is the field whose record has this one.
        """
        if value == "":
            return Slot(name, value, [Fixed(value)])
        use = self._use_of(name, value, outer)
        ranked = dict(self._earlier_origins(use, is_typed=is_typed))
        is_choice = bool(CHOICE.fullmatch(name)) and " " not in use.value
        may_vary = is_typed and not use.is_secret
        if may_vary and isinstance(value, str) and (shape := shape_of(value)):
            best = min(ranked, default=None)
            is_repeated = best in (_Rank.REFERENCE, _Rank.COINCIDENCE)
            is_offered = not is_repeated and self._earlier.was_shown(use)
            is_choice = is_choice or is_offered or self._names_route(use)
            if not is_choice:
                is_bound = best in (_Rank.REFERENCE, _Rank.RESPONSE)
                rank = _Rank.SPARE_TEXT if is_bound else _Rank.NEW_VALUE
                ranked[rank] = [Unique(self._index, shape)]
        elif may_vary and use.value.isdigit() and not EFFORT.fullmatch(name):
            # Replays with one id could overwrite each other. A small one may be a seeded record's.
            is_new_id = name == "id" and len(use.value) > 2 and not (ranked or use.names_record)
            rank = _Rank.NEW_VALUE if is_new_id else _Rank.SPARE_NUMBER
            ranked[rank] = [Unique(self._index, INTEGER)]
        ranked[_Rank.RECORDED] = [self._as_recorded(name, value)]
        options = [*ranked[rank] for rank in sorted(ranked)]
        return Slot(name, value, options, is_choice and is_plain(use.value))

    def _use_of(self, name: str, value: str | int, outer: str) -> Use:
        noun, is_id = field_noun(short_name(name)) or self.noun, bool(ID.fullmatch(name))
        if noun == "parent":
            noun, is_id = self.noun, True
        # In `{"carrier": {"optionId": 1}}`, only the outer field says which record is meant.
        is_named = bool(field_noun(short_name(name))) and self._earlier.has_written(noun)
        if is_id and outer and not is_named and self._earlier.has_written(field_noun(outer)):
            noun = field_noun(outer)
        is_secret = self._credentials.is_secret(name, value)
        return Use(str(value), name, noun, is_id, self._names_record, is_secret)

    def _earlier_origins(
        self, use: Use, *, is_typed: bool
    ) -> Iterator[tuple[_Rank, Sequence[Origin | Repeat]]]:
        is_password = use.is_secret and PASSWORD_FIELD.search(use.name)
        if not is_password and (responses := self.given(use) or self._in_path(use)):
            yield _Rank.RESPONSE, responses
        if not use.is_secret and (typed := self._earlier.typed(use)):
            writer, source = typed
            is_reference = use.is_id or not is_typed or use.noun == writer.noun
            yield _Rank.REFERENCE if is_reference else _Rank.COINCIDENCE, [Repeat(source)]

    def _names_route(self, use: Use) -> bool:
        """Return whether a field such as `className` has a word of the application's paths."""
        is_in_route = any(path[-1] == use.value for path in self._literal_paths)
        return is_in_route and "name" in use.name.lower()[1:]

    def parameter(self, text: str, step: Step) -> tuple[str, Slot]:
        name, equals, spelling = text.partition("=")
        value = unquote_plus(spelling, errors="surrogateescape")
        if name in step.routing:
            slot = Slot(name, value, [Fixed(value)], is_choice=True)
        else:
            slot = self.field(unquote_plus(name), value, is_typed=not step.is_read)
        slot.spelling = spelling
        return name + equals, slot

    def values(self, value: Any, name: str, *, is_body: bool = False, outer: str = "") -> Any:
        match value:
            case dict():
                # A slot's name is for people, and a terminal cannot print a surrogate escape.
                names = {key: key.encode(errors="replace").decode() for key in value}
                outer = "" if is_body else name
                return {
                    self._key(k): self.values(e, names[k], outer=outer) for k, e in value.items()
                }
            case bytes():
                text = b64encode(value).decode()
                return Slot(name, text, [Fixed(text)], is_binary=True)
            case list():
                return [self.values(each, name, outer=outer) for each in value]
            case float():
                return Slot(name, value, [Fixed(value)])
            case str() if pieces := split_document(value, name, is_body=is_body):
                return self._document(name, value, pieces)
        is_field = type(value) in (str, int)
        return self.field(name, value, is_typed=True, outer=outer) if is_field else value

    def _document(self, name: str, text: str, pieces: Sequence[str | Embedded]) -> Slot | Document:
        whole = self.field(name, text, is_typed=True) if name != "query" else None
        if whole and isinstance(whole.options[0], Given | Credential):
            return whole
        return Document([e if isinstance(e, str) else self._embedded(e) for e in pieces])

    def _embedded(self, piece: Embedded) -> Slot:
        if isinstance(piece.value, float) or piece.is_heading:
            name = "column" if piece.is_heading else piece.name
            return Slot(name, piece.value, [Fixed(piece.value)], is_choice=piece.is_heading)
        return self.field(piece.name, piece.value, is_typed=True)

    def _key(self, name: str) -> str | Slot:
        """An id or an address may be the name of a field, as in a list of permissions."""
        if is_plain(name) and not any(map(str.isdigit, name)):
            return name
        use = Use(name, "id")
        given = self.given(use) if use.is_distinctive else []
        is_value = given or ("@" in name and not is_plain(name) and "@odata." not in name)
        return Slot("id", name, [*given, Fixed(name)]) if is_value else name

    def _in_path(self, whole: Use) -> list[Given]:
        """Return the origins of an id inside a value such as `/users/7/`."""
        if not (match := _WITH_ID.fullmatch(whole.value)):
            return []
        before, key, after = match.groups()
        if key == whole.value:
            return []
        field = re.search(r'(\w+)": ?"?$', before)
        noun = field_noun(field[1]) if field else path_noun(before.split("/"))
        return [
            Given(given.step, InPath(before, given.source, after))
            for given in self.given(Use(key, "id", noun or whole.noun, is_id=True))
            if isinstance(given.source, JsonField | FormField | HeaderPart)
        ]

    def _as_recorded(self, name: str, value: Any) -> Fixed | Credential:
        is_secret = self._credentials.is_secret(name, value)
        return self._credentials.credential(name, value) if is_secret else Fixed(value)

    def _giver_noun(self, options: Sequence[Origin | Repeat]) -> str:
        givers = (self._bound.steps[each.step] for each in options if isinstance(each, Given))
        return next((each.noun for each in givers), "")
