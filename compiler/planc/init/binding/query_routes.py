"""The fields of a query that belong to the route, as in `/?controller=Task&action=save`."""

import re
from collections import defaultdict
from collections.abc import Sequence
from urllib.parse import unquote_plus

from planc.init.binding.bodies import decoded
from planc.init.binding.nouns import CHOICE, ID
from planc.init.binding.shapes import is_plain
from planc.init.recording.exchanges import Exchange, header
from planc.init.recording.survey.request_templates import leaves
from planc.init.recording.traffic_filter import is_write
from planc_host.secret_variables import SECRET_FIELD

_NAME = re.compile(r"/?[A-Za-z][\w./:-]+")


def routing_fields(exchanges: Sequence[Exchange]) -> dict[str, frozenset[str]]:
    """Return the fields of each path that all its writes have, and that select among names.

    The names must be the application's own: its links had them before any request did.
    """
    firsts: dict[tuple[str, str], dict[str, int]] = defaultdict(dict)
    shared: dict[str, set[str]] = {}
    for at, exchange in enumerate(exchanges):
        path, _, query = exchange.request.target.partition("?")
        fields = dict(each.partition("=")[::2] for each in query.split("&"))
        for name, value in fields.items():
            firsts[path, name].setdefault(value, at)
        if query and is_write(exchange.request.method):
            shared[path] = shared.get(path, {*fields}) & {*fields}
    return {
        path: frozenset(each for each in names if _selects(each, firsts[path, each], exchanges))
        for path, names in shared.items()
    }


def _selects(name: str, firsts: dict[str, int], exchanges: Sequence[Exchange]) -> bool:
    words = {unquote_plus(each) for each in firsts}
    if len(words) < 2 or SECRET_FIELD.search(name) or ID.fullmatch(name) or name == "next":
        return False
    if not all(_NAME.fullmatch(each) and is_plain(each) for each in words):
        return False
    if CHOICE.fullmatch(name):
        return True
    own = [value for value, at in firsts.items() if _is_offered(name, value, exchanges[:at])]
    return len(own) > len(firsts) / 2


def _is_offered(name: str, value: str, earlier: Sequence[Exchange]) -> bool:
    """Return whether a link had a value before anybody typed it, or the title whose slug it is."""
    for each in earlier:
        typed = (_letters(str(text)) for _, text in leaves(decoded(each.request).values))
        if _letters(unquote_plus(value)) in typed:
            return False
        if f"{name}={value}" in header(each.answer.headers, "location") + (each.answer.text or ""):
            return True
    return False


def _letters(text: str) -> str:
    return re.sub("[^a-z]", "", text.lower())
