"""What the successful responses to a request look like.

Many APIs report a failure with status 200. A healthy system shows no failure to learn from, so a
response counts as a success only if it resembles the known ones.
"""

import itertools
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

from planc.init.binding.nouns import ID
from planc.init.binding.offers import Page
from planc.init.binding.shapes import is_plain
from planc.init.binding.steps import BoundRequests, Step, Unique
from planc.init.recording.exchanges import GRPC
from planc.init.recording.survey.request_templates import LOGIN, Place

_MAX_DEPTH, _MAX_CONSTANTS = 3, 2
_PHRASE = re.compile(r"\D{1,60}")
"""A text with a digit may count something, or tell the time."""
_XML_START = re.compile(r"<\?xml[^>]*>\s*(?:<[^>]*>\s*){1,2}(<[\w:]+)")


@dataclass(frozen=True)
class State:
    """The value of a field of a record."""

    place: Place
    value: object
    """None stands for any value."""


@dataclass(frozen=True)
class Acknowledgement:
    """What tells a success from a failure that has a successful status."""

    redirect: int = 0
    location: str = ""
    """The start that all redirects have in common."""
    is_whole_location: bool = False
    status: int = 0
    signs: tuple[State, ...] = ()
    """The fields of the JSON."""
    phrase: str = ""
    """A part of the text."""
    has_digit: bool = False
    """Whether the rest of each redirect's path has a digit, which `/users/sign_in` lacks."""


def is_accepted(step: Step, page: Page) -> bool:
    """Return whether a response says what the recorded one said."""
    recorded = Page(step.answer)
    if recorded.is_ok or recorded.status == 304:
        # A read shows other records than in the recording, and gRPC omits each empty field.
        has_status = step.method in ("GET", "HEAD", GRPC) and not step.is_writing_link
        return page.is_ok and (has_status or not _has_failed(step, recorded.json, page.json, 0))
    places = [step.route_of(each.location) for each in (recorded, page)]
    # A form that is refused leads to the login, or back to itself.
    is_back = [bool(LOGIN.search(each)) or each == step.route for each in places]
    return page.status // 100 == 3 and (is_back[0] or not is_back[1])


def _has_failed(step: Step, recorded: Any, found: Any, depth: int) -> bool:
    """Return whether JSON lacks the recorded result, or has a complaint in its place."""
    old, new = _fields(recorded), _fields(found)
    if not (old or recorded == {}) or depth == _MAX_DEPTH:
        return False
    if not isinstance(found, type(recorded)):
        return True
    if isinstance(found, list) and not new:
        return False  # It is no batch, but a list that had one row in the recording.
    lost = [key for key in old if old[key] is not None and new.get(key) is None]
    has_more = any(new[key] and not old.get(key) for key in new)
    typed = [
        slot.recorded
        for slot in step.slots
        if any(isinstance(option, Unique) for option in (slot.origin, *slot.options))
    ]
    if own := [key for key in old if isinstance(old[key], str) and old[key] in typed]:
        # The other fields of a record may depend on the records before it.
        return set(own) <= set(lost)
    changed = [key for key in old if key in new and old[key] != new[key]]
    has_other_text = any(_is_phrase(old[each]) and _is_phrase(new[each]) for each in changed)
    if has_more and (lost or has_other_text):
        return True
    has_other_flag = any(old[each] is True and new[each] is False for each in changed)
    if depth == 0 and (has_other_flag or (has_more and not old)):
        return True
    results = (key for key in old if _is_result(old[key]) and key not in typed)
    return any(_has_failed(step, old[key], new.get(key), depth + 1) for key in results)


def acknowledgement_of(bound: BoundRequests, step: Step, pages: Sequence[Page]) -> Acknowledgement:
    """Return what the responses to some successful replays have in common."""
    if not pages[0].is_ok:
        return _redirect(step, pages)
    if step.method == GRPC:
        return Acknowledgement()
    status = pages[0].status
    recorded = Page(step.answer)
    if recorded.text and is_accepted(step, pages[0]):
        pages = [*pages, recorded]
    bodies = [each.json for each in pages]
    signs = list(_signs(step, bodies, ()))
    if any(each.status != 200 for each in pages):
        # Such a status is a promise by itself, unless the JSON has a verdict of its own.
        flags = tuple(e for e in signs if isinstance(e.value, int) and not e.place[1:])
        is_same = all(each.status == status for each in pages)
        return Acknowledgement(status=status if is_same else 0, signs=flags)
    if signs:
        return Acknowledgement(signs=tuple(signs))
    return Acknowledgement(status=status, phrase=_phrase(bound, pages))


def _redirect(step: Step, pages: Sequence[Page]) -> Acknowledgement:
    route = step.route_of(pages[0].location)
    if re.match(r"\D*\?", route) and all(route in each.location for each in pages):
        return Acknowledgement(pages[0].status, route)
    paths = [urlsplit(each.location).path.split("/") for each in pages]
    # An id may be the same in all replays, and another one in a fresh system.
    is_same = (len(set(e)) == 1 and not re.search(r"\d", e[0]) for e in zip(*paths, strict=False))
    count = len(list(itertools.takewhile(bool, is_same)))
    is_whole = all(len(each) == count for each in paths)
    start = "/".join(paths[0][:count]) + "/" * (not is_whole and count > 0)
    has_digit = all(any(re.search(r"^\d+$|\d{7}", e) for e in each[count:]) for each in paths)
    return Acknowledgement(pages[0].status, start, is_whole, has_digit=has_digit)


def _signs(step: Step, bodies: Sequence[Any], place: Place) -> Iterator[State]:
    """Yield the constants of the envelope, and then one field of the result inside it."""
    records = [_fields(each) for each in bodies]
    columns = {key: [each.get(key) for each in records] for key in records[0]}
    columns = {key: values for key, values in columns.items() if None not in values}
    # An envelope may quote the record inside it, as in a message.
    is_envelope = not (place or any(ID.fullmatch(str(e)) for e in columns if e != "code"))
    is_envelope &= any(map(_has_own_text, records[0].values()))
    is_record = _has_own_text(bodies[0]) and not is_envelope
    if not (place or is_record):
        # A failure repeats a field of the request too, such as the `id` of JSON-RPC.
        columns = {key: values for key, values in columns.items() if key not in _fields(step.body)}
    same = {k: v[0] for k, v in columns.items() if v[1:] and v.count(v[0]) == len(v)}
    verdicts = [key for key in same if not (is_record or str(key).lower().endswith("id"))]
    # Beside a new id, a word is the state of the record, which may differ under load.
    if "id" in columns.keys() - same.keys():
        verdicts = [each for each in verdicts if isinstance(same[each], bool)]
    words = [e for e in verdicts if isinstance(same[e], bool) or _is_phrase(same[e])]
    # The first replay on a fresh system gets the recorded id or count again.
    codes = [e for e in verdicts if type(same[e]) is int and len(bodies) > 2 and not place]
    words.sort(key=lambda each: isinstance(same[each], str))
    yield from (State((*place, e), same[e]) for e in words[:_MAX_CONSTANTS] or codes[:1])
    results = [key for key, values in columns.items() if _fields(values[0]) and not is_record]
    results.sort(key=lambda each: (each in same, -len(str(columns[each][0]))))
    varying = [key for key in columns if key not in same]
    varying.sort(key=lambda each: not ID.fullmatch(str(each)))
    if results and len(place) < _MAX_DEPTH:
        inner = (*place, results[0])
        yield from list(_signs(step, columns[results[0]], inner)) or [State(inner, None)]
    elif not words:
        # An empty message beside a code adds nothing to it.
        others = [e for e in columns if e not in codes and not (codes and same.get(e) == "")]
        yield from (State((*place, each), None) for each in (varying or others)[:1])


def _has_own_text(body: Any) -> bool:
    texts = (each for each in _fields(body).values() if isinstance(each, str))
    return any(re.search(r"\D\d{7}(?![\w.+-])", each) for each in texts)


def _phrase(bound: BoundRequests, pages: Sequence[Page]) -> str:
    """Return a part of all responses that no recorded read has, such as `Saved`."""
    first = pages[0]
    if first.json is not None:
        found = [first.text.strip(), *re.findall(r'"\w+":\s*null', first.text)]
    else:
        found = _XML_START.findall(first.text) or sorted(new_texts(bound, first), key=len)[::-1]
    return next((e for e in found if _is_phrase(e) and all(e in p.text for p in pages)), "")


def new_texts(bound: BoundRequests, page: Page) -> list[str]:
    """Return the texts of a page that no recorded read has, and so are not its layout."""
    parts = re.split(r"(?si)<script.*?</script>|<style.*?</style>|<[^>]*>", page.text)
    found = [each for each in dict.fromkeys(map(str.strip, parts)) if each]
    reads = {each.label: each for each in bound.steps if each.is_read}
    for known in (each.answer.text or "" for each in reads.values()):
        found = [each for each in found if each not in known or each == page.text.strip()]
    return found


def _fields(value: Any) -> dict[str | int, Any]:
    """Return the named fields of JSON, or the only item of a batch. Other keys are ids."""
    if isinstance(value, list):
        return {0: value[0]} if len(value) == 1 else {}
    pairs = value.items() if isinstance(value, dict) else ()
    return {k: v for k, v in pairs if isinstance(k, str) and is_plain(k) and not k.isdigit()}


def _is_result(value: Any) -> bool:
    return isinstance(value, dict) and bool(value)


def _is_phrase(value: Any) -> bool:
    return isinstance(value, str) and bool(_PHRASE.fullmatch(value))
