"""Conversion of a recording into bound requests.

Whatever appears in a response and again in a later request becomes a variable, and typed text
becomes a unique value. Both are proposals: a slot keeps its other options, and replays decide.
"""

import re
from base64 import b64decode
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import suppress
from urllib.parse import unquote, urlsplit

from planc.init.binding.accounts import AccountFinder
from planc.init.binding.bodies import CONTENT_TYPES, decoded
from planc.init.binding.credentials import LONG, Credentials
from planc.init.binding.embedded_values import Embedded, split_document
from planc.init.binding.nouns import (
    CHOICE,
    ID,
    USER,
    short_name,
)
from planc.init.binding.offers import Page
from planc.init.binding.origins import Use
from planc.init.binding.proposals import Proposals
from planc.init.binding.query_routes import routing_fields
from planc.init.binding.shapes import is_plain
from planc.init.binding.steps import (
    Base64,
    BoundRequests,
    Encoding,
    Fixed,
    Given,
    Pieces,
    Repeat,
    Slot,
    Step,
    Unique,
)
from planc.init.recording.exchanges import GRPC, Exchange, SentRequest, header
from planc.init.recording.survey.request_templates import leaves
from planc.init.recording.traffic_filter import is_write
from planc_host.secret_variables import PASSWORD_FIELD
from planc_runtime.clients.http.encoder import request_target
from planc_runtime.clients.outcome import REPEATS
from planc_runtime.interfaces.percent_encoding import ANYWHERE, percent_encode

_OWN_HEADERS = re.compile(
    r"accept-.*|sec-.*|content-(length|encoding|type)|host|cookie|user-agent|origin|referer|dnt|te"
    r"|connection|keep-alive|pragma|cache-control|priority|upgrade.*|if-(none-match|modified-since)"
    r"|transfer-encoding|expect|trace(parent|state)|baggage|sentry-trace|x-forwarded-.*|proxy-.*"
    r"|postman-token|purpose"
)
"""Headers that a browser or the plan's client adds by itself."""
_SWITCHES = ("0", "1")
_MAX_STEPS = 2000


def unfolded_requests(
    exchanges: Sequence[Exchange], notes: list[str], credentials: Credentials
) -> BoundRequests:
    """Return a step for each request that has succeeded, also if it repeats another one."""
    usable = [exchange for exchange in exchanges if _has_succeeded(exchange)]
    notes += _refused_writes(exchanges, usable)
    if len(usable) > _MAX_STEPS:
        notes.append(f"only the first {_MAX_STEPS} of {len(usable)} recorded requests are used")
        del usable[_MAX_STEPS:]
    binder = _Binder(usable, credentials)
    for exchange in usable:
        binder.add(exchange)
    return binder.finish()


def _has_succeeded(exchange: Exchange) -> bool:
    return 200 <= exchange.answer.status < 400 and not _only_corrects_url(exchange)


def _only_corrects_url(exchange: Exchange) -> bool:
    """Return whether a router asks for the same request again, as with a final slash or TLS.

    Any other 307 may come from a handler that has written, which only a replay can show.
    """
    if exchange.answer.status not in REPEATS:
        return False
    try:
        target = urlsplit(header(exchange.answer.headers, "location"))
    except ValueError:
        return False
    path, _, query = exchange.request.target.partition("?")
    return (target.path.rstrip("/"), target.query) == (path.rstrip("/"), query)


def label_of(request: SentRequest) -> str:
    """Return the method and the path, without the parts that may be private."""
    parts = request.target.partition("?")[0].split("/")
    words = (each if is_plain(each) and not each.isdigit() else "{id}" for each in parts)
    return f"{request.method} {'/'.join(words)}"


def _refused_writes(exchanges: Sequence[Exchange], usable: Sequence[Exchange]) -> Iterator[str]:
    writes = (each for each in exchanges if is_write(each.request.method))
    refused = {
        label_of(each.request): each.answer.status for each in writes if each.answer.status >= 400
    }
    for label in sorted(refused.keys() - {label_of(exchange.request) for exchange in usable}):
        yield f"{label} is left out, because it got {refused[label]} in the recording"


class _Binder:
    def __init__(self, exchanges: Sequence[Exchange], credentials: Credentials) -> None:
        self._bound = BoundRequests()
        self._proposals = Proposals(self._bound, credentials)
        self._set_cookies = {k: v for e in exchanges for k, v in Page(e.answer).cookies.items()}
        cookies = [value for each in exchanges for _, value in _cookies(each.request)]
        self._credentials = credentials
        credentials.cookies.update(cookies, self._set_cookies.values())
        self._passwords = [(_passwords(exchange.request), exchange) for exchange in exchanges]
        """Those of the requests that are still to come."""
        self._headers = Counter(pair for each in exchanges for pair in each.request.headers)
        logins = (_basic_login(value) for name, value in self._headers if name == "authorization")
        self._basic_passwords = {password for _, password in logins}
        self._routing = routing_fields(exchanges)
        self._accounts = AccountFinder(self._bound, has_cookies=bool(cookies))

    def add(self, exchange: Exchange) -> None:
        request, bound = exchange.request, self._bound
        passwords, _ = self._passwords.pop(0)
        body = decoded(request)
        index = len(bound.steps)
        target = request.target if request.method == GRPC else request_target(request.target)
        path, has_query, query = target.partition("?")
        segments = self._proposals.path(request.method, path)
        entry_point, answer, name = exchange.entry_point, exchange.answer, exchange.name
        step = Step(
            index, entry_point, request.method, segments, [], {}, body.encoding, None, answer, name
        )
        step.recorded_path = path
        step.body = self._proposals.values(body.values, "body", is_body=True)
        if step.operation:
            # Only the body has shown what its ids are about.
            self._proposals.noun = step.noun
            step.body = self._proposals.values(body.values, "body", is_body=True)
        if isinstance(step.body, dict) and {"jsonrpc", "id"} <= step.body.keys():
            step.body["id"] = 1  # It names the request, and no record.
        if has_query:
            step.routing = self._routing.get(path, frozenset())
            step.query = [self._proposals.parameter(each, step) for each in query.split("&")]
        step.headers = dict(self._header_slots(request, step))
        step.differences = [*filter(None, [body.difference]), *_differences(request)]
        step.cookies = _cookies(request)
        bound.steps.append(step)
        needed = (bound.steps[earlier] for earlier in bound.closure(step.needs))
        same_record = [earlier for earlier in needed if earlier.noun == step.noun]
        self._keep_unchanged_texts(step, same_record)
        self._vary_a_number(step, same_record)
        is_reused = bool(passwords) and self._is_reused(exchange, passwords)
        self._accounts.add(step, _cookies(request), passwords, is_reused=is_reused)
        self._proposals.remember(step)

    def _is_reused(self, exchange: Exchange, passwords: set[str]) -> bool:
        """A change of the password has a further one, and a second user may choose the same."""
        later = (each for some, each in self._passwords if some and some <= passwords)
        own = _operation(exchange)
        return bool(passwords & self._basic_passwords) or any(_operation(e) != own for e in later)

    def finish(self) -> BoundRequests:
        """Treat a secret as one wherever it is, as in a field that confirms a password."""
        for step in self._bound.steps:
            origins = {slot.origin for slot in step.slots}
            for slot in step.slots:
                secret = self._credentials.found.get(slot.recorded)
                if secret is None or secret in slot.options:
                    continue
                is_copy = secret in origins and not USER.search(slot.name)
                if is_copy or len(secret.recorded) >= LONG:
                    responses = [option for option in slot.options if isinstance(option, Given)]
                    slot.options = [*responses, secret]
        for slot in self._bound.slots:
            slot.proposed = slot.options[0]
        return self._bound

    def _keep_unchanged_texts(self, step: Step, same_record: Sequence[Step]) -> None:
        """An edit that sends the title of its record again must not rename the record."""
        known = {*earlier.slots for earlier in same_record}
        if step.action and sum(slot.is_typed for slot in step.body_slots) == 1:
            # The only text of an action may be the key that another action has chosen.
            for other in self._bound.steps:
                if other.action not in ("", step.action):
                    known.update(other.body_slots)
        for slot in step.body_slots:
            for option in slot.options:
                if isinstance(option, Repeat) and option.slot in known:
                    slot.choose(option)

    def _vary_a_number(self, step: Step, same_record: Sequence[Step]) -> None:
        """Let a number identify a write that has no text, such as `{"cents": 250}`."""
        fields = [*step.body_slots, *(slot for _, slot in step.query)]
        if step.is_read or any(slot.is_typed for slot in fields):
            return
        numbers = [slot for slot in step.body_slots if isinstance(slot.options[0], Fixed)]
        if self._bound.records(step):
            # A made-up id would name nothing, and the record's own text identifies the write.
            numbers = [slot for slot in numbers if not ID.fullmatch(short_name(slot.name))]
        if any(not earlier.is_read for earlier in same_record):
            numbers = [slot for slot in numbers if str(slot.recorded) not in _SWITCHES]
        numbers.sort(key=lambda slot: (slot.name != "id", bool(ID.fullmatch(slot.name))))
        for slot in numbers:
            for option in slot.options:
                if isinstance(option, Unique):
                    slot.choose(option)
                    return

    def _header_slots(self, request: SentRequest, step: Step) -> Iterator[tuple[str, Pieces]]:
        kind = header(request.headers, "content-type")
        # The plan's client chooses the boundary of a multipart body.
        is_own = step.encoding is Encoding.MULTIPART or kind == CONTENT_TYPES.get(step.encoding)
        if kind and not is_own and (request.body or step.method not in ("GET", "HEAD")):
            yield "content-type", [kind]
        for name, value in request.headers:
            if name == "accept":
                if (first := value.partition(",")[0].strip()) not in ("*/*", "text/html"):
                    yield name, [first]
            elif name == "host" and value.endswith(site := f".{step.entry_point.host}"):
                tenant = self._proposals.field(
                    "subdomain", value.removesuffix(site), is_typed=False
                )
                yield name, [tenant, site]
            elif name == "x-requested-with":
                yield name, [value]
            elif name == "authorization":
                yield name, self._authorization(value)
            elif not _OWN_HEADERS.fullmatch(name) and value:
                is_single = self._headers[name, value] == 1 and not step.is_read
                yield (
                    name,
                    [self._proposals.field(name, value, is_typed=is_single and "key" in name)],
                )
        # JavaScript may have set a cookie from a token in a response.
        pieces: Pieces = []
        for name, value in (e for e in _cookies(request) if e[0] not in self._set_cookies):
            use = Use(unquote(value), name)
            if use.is_distinctive and (given := self._proposals.given(use)):
                pieces += [f"; {name}=" if pieces else f"{name}=", Slot(name, value, [*given])]
            elif value:
                lead = f"; {name}=" if step.spare_cookies else f"{name}="
                step.spare_cookies += [lead, Slot(name, value, [Fixed(value)])]
        if pieces:
            yield "cookie", pieces

    def _was_given(self, token: str) -> bool:
        return bool(self._proposals.given(Use(token, "token", is_secret=True)))

    def _authorization(self, value: str) -> Pieces:
        scheme, space, token = value.partition(" ") if " " in value else ("", "", value)
        user, password = _basic_login(value)
        if password:
            self._credentials.credential("password", password)
            secret = self._proposals.field("token", password, is_typed=False)
            return ["Basic ", Base64([Slot("user", user, [Fixed(user)]), ":", secret])]
        if user:
            return ["Basic ", Base64([self._proposals.field("token", user, is_typed=False), ":"])]
        # A login may answer with the whole header, as in `{"token": "Bearer ..."}`.
        if scheme and not self._was_given(token) and self._was_given(value):
            return [self._proposals.field("token", value, is_typed=False)]
        return [scheme + space, self._proposals.field("token", token, is_typed=False)]


def _differences(request: SentRequest) -> Iterator[str]:
    """Yield what a plan may not send as it was recorded, apart from the content of the body."""
    if percent_encode(request.target, ANYWHERE) != request.target:
        yield "its URL may have more escapes"
    if header(request.headers, "content-encoding"):
        yield "its body is not compressed"
    names = [name for name, _ in request.headers if not _OWN_HEADERS.fullmatch(name)]
    for name in dict.fromkeys(each for each in names if names.count(each) > 1):
        yield f"it has only one header {name.title()}"


def _basic_login(authorization: str) -> tuple[str, str]:
    """Return the user and the password, or two empty strings for another scheme."""
    scheme, _, token = authorization.partition(" ")
    with suppress(ValueError):
        user, _, password = b64decode(token).decode().partition(":")
        return (user, password) if scheme.lower() == "basic" else ("", "")
    return "", ""


def _cookies(request: SentRequest) -> list[tuple[str, str]]:
    lines = (value for name, value in request.headers if name == "cookie")
    pairs = (each.strip().partition("=") for line in lines for each in line.split(";"))
    return [(name, value) for name, _, value in pairs]


def _operation(exchange: Exchange) -> object:
    """Return the route and the words of a request, by which GraphQL and RPC calls differ."""
    fields = list(leaves(decoded(exchange.request).values))
    names = (str(place[-1]) if place else "query" for place, _ in fields)
    return label_of(exchange.request), [
        (name, value if name == "query" or (CHOICE.fullmatch(name) and name != "next") else None)
        for name, (_, value) in zip(names, fields, strict=True)
    ]


def _passwords(request: SentRequest) -> set[str]:
    fields: list[Embedded] = []
    for place, value in leaves(decoded(request).values):
        if isinstance(value, str) and value:
            name = str(place[-1]) if place else ""
            pieces = split_document(value, name, is_body=not place)
            fields += [Embedded(name, value), *(e for e in pieces if isinstance(e, Embedded))]
    return {
        text for name, text, _ in fields if isinstance(text, str) and PASSWORD_FIELD.search(name)
    }
