"""Proposals for what a recording lacks: browsers drop bodies, cookies and tokens from HAR files.

The live responses have what the recorded ones lack, so a value is sought there by its name.
"""

import re
from collections.abc import Iterator

from planc.init.binding.offers import SCHEMES
from planc.init.binding.replay import Replayer
from planc.init.binding.steps import (
    Credential,
    Encoding,
    FormField,
    Given,
    JarCookie,
    Pieces,
    Slot,
    Step,
    slots_of,
)

_FORGERY = re.compile("(?i)[cx]srf")


def propose_missing_origins(replayer: Replayer, step: Step) -> None:
    """Add options to the values of a step that no recorded response had."""
    bound = replayer.bound
    earlier = [
        each for each in reversed(bound.steps[: step.index]) if each.entry_point == step.entry_point
    ]
    page = next((e for e in earlier if e.is_read and e.answer.status == 200), None)
    for slot in step.slots:
        if not isinstance(slot.options[0], Credential):
            continue
        if page and page.answer.text is None and step.encoding is not Encoding.JSON:
            slot.options.append(Given(page.index, FormField(slot.name)))
        if _FORGERY.search(slot.name):
            slot.options += _forgery_cookies(replayer, page)
        if slot in slots_of(step.headers.get("authorization", ())):
            slot.options += _tokens(replayer)


def spare_headers(replayer: Replayer, step: Step) -> Iterator[dict[str, Pieces]]:
    """Yield the headers that a browser sends by itself, or that an export may have removed."""
    origin = f"http://{step.entry_point.host}"
    if "origin" not in step.headers:
        yield {"origin": [origin], "referer": [f"{origin}/"]}
    if "authorization" not in step.headers:
        for token in _tokens(replayer):
            for scheme in SCHEMES:
                yield {"authorization": [scheme, Slot("token", "", [token])]}


def _tokens(replayer: Replayer) -> list[Given]:
    found: list[Given] = []
    for index in reversed(replayer.bound.account):
        if page := replayer.session.pages.get(index):
            found += (Given(index, source) for source in page.tokens())
    return found[:2]


def _forgery_cookies(replayer: Replayer, page: Step | None) -> list[Given]:
    """Return the cookies that a page's script would copy into a header."""
    visit = replayer.session.copy()
    if page is None:
        return []
    cookies = dict.fromkeys([*visit.cookies.names(), *replayer.read(visit, page).cookies])
    return [Given(page.index, JarCookie(name)) for name in cookies if _FORGERY.search(name)]
