"""Conversion of a recording into a script.

Whatever appears in a response and again in a later request becomes a variable, and typed text
becomes a unique value. Both are proposals: a slot keeps its other options, and replays decide.
"""

from __future__ import annotations

import re
from base64 import b64decode, b64encode
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Any
from urllib.parse import unquote, unquote_plus

from planc.commands.init.binding.accounts import AccountFinder, give_own_accounts
from planc.commands.init.binding.bodies import CONTENT_TYPES, decoded
from planc.commands.init.binding.credentials import LONG, Credentials
from planc.commands.init.binding.embedded_values import Embedded, split_document
from planc.commands.init.binding.nouns import (
    CHOICE,
    ID,
    USER,
    VERBS,
    field_noun,
    path_noun,
    path_words,
    short_name,
)
from planc.commands.init.binding.offers import Page
from planc.commands.init.binding.origins import EarlierSteps, Use
from planc.commands.init.binding.query_routes import routing_fields
from planc.commands.init.binding.repetitions import fold_repetitions
from planc.commands.init.binding.shapes import is_plain, shape_of
from planc.commands.init.binding.steps import (
    Base64,
    Credential,
    Document,
    Encoding,
    Fixed,
    FormField,
    Given,
    HeaderPart,
    InPath,
    JarCookie,
    JsonField,
    Origin,
    Pieces,
    Repeat,
    Script,
    Slot,
    Step,
    Unique,
    slots_of,
)
from planc.commands.init.learning.lessons import Lesson
from planc.commands.init.recording.exchanges import GRPC, Exchange, SentRequest, header
from planc.commands.init.recording.survey.request_templates import EFFORT, INTEGER, LOGIN, leaves
from planc.commands.init.recording.traffic_filter import is_write
from planc_host.secret_variables import PASSWORD_FIELD, SECRET_FIELD
from planc_runtime.clients.http_encoder import request_target
from planc_runtime.interfaces.percent_encoding import ANYWHERE, percent_encode

_OWN_HEADERS = re.compile(
    r"accept-.*|sec-.*|content-(length|encoding|type)|host|cookie|user-agent|origin|referer|dnt|te"
    r"|connection|keep-alive|pragma|cache-control|priority|upgrade.*|if-(none-match|modified-since)"
    r"|transfer-encoding|expect|trace(parent|state)|baggage|sentry-trace|x-forwarded-.*|proxy-.*"
    r"|postman-token|purpose"
)
"""Headers that a browser or the plan's client adds by itself."""
_WITH_ID = re.compile(
    r'(|\S*/|(?:\{"\w+": ?)*\{"\w*[iI]d": ?"?)(\d+|[\w-]{16,})'
    r'(/?|[.:][a-zA-Z]+|"?(?:, ?"\w+": ?(?:\d{1,3}|null|true|false))*\}+)'
)
"""An id in a link, before an extension, or in the JSON of a query."""
_REPEATED = (307, 308)
_MAX_STEPS = 2000


def script_of(
    exchanges: Sequence[Exchange],
    notes: list[str],
    credentials: Credentials,
    shared: Lesson | None = None,
    carriers: Collection[str] = (),
) -> Script:
    """With the lesson of the `shared` session, each flow gets users of its own.

    `carriers` are the paths at which a user and a password only authorize a request.
    """
    return _bind(exchanges, notes, credentials, carriers).finish(shared)


def unfolded_script(
    exchanges: Sequence[Exchange], notes: list[str], credentials: Credentials
) -> Script:
    """Return a step for each request that has succeeded, also if it repeats another one."""
    return _bind(exchanges, notes, credentials, ()).unfolded()


def _bind(
    exchanges: Sequence[Exchange],
    notes: list[str],
    credentials: Credentials,
    carriers: Collection[str],
) -> _Binder:
    usable = [
        e for e in exchanges if 200 <= e.answer.status < 400 and e.answer.status not in _REPEATED
    ]
    notes += _refused_writes(exchanges, usable)
    if usable[_MAX_STEPS:]:
        notes.append(f"only the first {_MAX_STEPS} of {len(usable)} recorded requests are used")
    binder = _Binder(usable := usable[:_MAX_STEPS], credentials, carriers)
    for each in usable:
        if not binder.add(each):
            notes.append(f"{_label(each)} is left out, because its body is too large")
    return binder


def login_carriers(exchanges: Sequence[Exchange]) -> set[str]:
    """Return the paths of the requests that share a user and a password, and get no session."""
    found: dict[object, list[str]] = {}
    for each in exchanges:
        page, login = Page(each.answer), _login(each.request)
        if login and page.is_ok and not (page.cookies or page.tokens()):
            found.setdefault(login, []).append(_label(each))
    return {e for labels in found.values() if labels[1:] for e in labels if not LOGIN.search(e)}


def _label(exchange: Exchange) -> str:
    parts = exchange.request.target.partition("?")[0].split("/")
    words = (each if is_plain(each) and not each.isdigit() else "{id}" for each in parts)
    return f"{exchange.request.method} {'/'.join(words)}"


def _refused_writes(exchanges: Sequence[Exchange], usable: Sequence[Exchange]) -> Iterator[str]:
    writes = (each for each in exchanges if is_write(each.request.method))
    refused = {_label(each): each.answer.status for each in writes if each.answer.status >= 400}
    for label in sorted(refused.keys() - set(map(_label, usable))):
        yield f"{label} is left out, because it got {refused[label]} in the recording"


class _Binder:
    def __init__(
        self, exchanges: Sequence[Exchange], credentials: Credentials, carriers: Collection[str]
    ) -> None:
        self._script, self._earlier = Script(), EarlierSteps()
        self._set_cookies = {k: v for e in exchanges for k, v in Page(e.answer).cookies.items()}
        cookies = [value for each in exchanges for _, value in _cookies(each.request)]
        self._credentials = credentials
        credentials.cookies.update(cookies, self._set_cookies.values())
        self._carriers = carriers
        self._passwords = [
            (set() if _label(each) in carriers else _passwords(each.request), each)
            for each in exchanges
        ]
        self._headers = Counter(pair for each in exchanges for pair in each.request.headers)
        logins = (_basic_login(value) for name, value in self._headers if name == "authorization")
        self._basic_passwords = {password for _, password in logins}
        self._routing = routing_fields(exchanges)
        self._literal_paths: set[tuple[str, ...]] = set()
        self._named: dict[tuple[str, ...], Slot] = {}
        """The ids in earlier paths. A path goes on naming the same record until that is deleted."""
        self._accounts = AccountFinder(self._script, has_cookies=bool(cookies))
        self._index = 0
        self._use = Use("", "")

    def add(self, exchange: Exchange) -> bool:
        request, script = exchange.request, self._script
        passwords, _ = self._passwords.pop(0)
        if (body := decoded(request)) is None:
            return False
        self._index = index = len(script.steps)
        target = request.target if request.method == GRPC else request_target(request.target)
        path, has_query, query = target.partition("?")
        segments = self._path(request.method, path)
        self._use = Use("", "", path_noun(segments), names_record=any(slots_of(segments)))
        door, answer, name = exchange.door, exchange.answer, exchange.name
        step = Step(
            index, door, request.method, segments, [], {}, body.encoding, None, answer, name
        )
        step.body = self._values(body.values, "body", is_body=True)
        if step.operation:
            # Only the body has shown what its ids are about.
            self._use = replace(self._use, noun=step.noun)
            step.body = self._values(body.values, "body", is_body=True)
        if isinstance(step.body, dict) and {"jsonrpc", "id"} <= step.body.keys():
            step.body["id"] = 1  # It names the request, and no record.
        if has_query:
            step.routing = self._routing.get(path, frozenset())
            step.query = [self._parameter(each, step) for each in query.split("&")]
        step.headers = dict(self._header_slots(request, step))
        step.differences = [*filter(None, [body.difference]), *_differences(request)]
        step.cookies = _cookies(request)
        script.steps.append(step)
        if _label(exchange) in self._carriers:
            step.carries_login = True
            for slot in (e for e in step.body_slots if (e.name, e.recorded) in _login(request)):
                slot.options = [self._as_recorded(slot.name, slot.recorded)]
        self._settle_texts(step)
        is_reused = bool(passwords) and self._is_reused(exchange, passwords)
        self._accounts.add(step, _cookies(request), passwords, is_reused=is_reused)
        if request.method == "DELETE" or "delete" in map(VERBS.get, path_words(segments)):
            self._named.clear()
        self._earlier.add(step, is_account=index in script.account)
        return True

    def _is_reused(self, exchange: Exchange, passwords: set[str]) -> bool:
        """A change of the password has a further one, and a second user may choose the same."""
        later = (each for some, each in self._passwords if some and some <= passwords)
        own = _operation(exchange)
        return bool(passwords & self._basic_passwords) or any(_operation(e) != own for e in later)

    def unfolded(self) -> Script:
        self._hide_copies()
        return self._script

    def finish(self, shared: Lesson | None) -> Script:
        script = self._script
        self._hide_copies()
        if shared:
            script.account += shared.script.account
            give_own_accounts(script, shared.script.created, has_cookies=shared.has_cookies)
        fold_repetitions(script)
        if shared:
            for step, known in zip(script.steps, shared.script.steps, strict=True):
                step.is_writing_link = known.is_writing_link
        else:
            self._settle_account()
        script.credentials = list(self._credentials.found.values())
        return script

    def _settle_account(self) -> None:
        script = self._script
        for step in script.steps:
            for name in ("authorization", "cookie", *filter(_is_key, step.headers)):
                givers = (each.origin for each in slots_of(step.headers.get(name, ())))
                script.account += (
                    e.step for e in givers if isinstance(e, Given) and _opens(e, script)
                )
        self._find_sign_ups()
        script.account = [e for e in sorted(set(script.account)) if e not in script.repeats]
        for slot in (each for index in script.account for each in script.steps[index].slots):
            if isinstance(slot.options[0], Unique):
                slot.options = [Fixed(slot.recorded)]
            # A page may have filled in the user, and a route may be called like one.
            if USER.search(slot.name) and not CHOICE.fullmatch(slot.name):
                slot.is_choice = False

    def _find_sign_ups(self) -> None:
        """Whatever its fields are called, a write whose texts the login repeats is a sign-up."""
        script = self._script
        for login in [script.steps[each] for each in script.account]:
            repeated = {e.slot for s in login.slots for e in s.options if isinstance(e, Repeat)}
            for step in script.steps[: login.index]:
                if step.index not in script.account and len(repeated & {*step.slots}) > 1:
                    script.account.append(step.index)
                    script.sign_ups.add(step.index)

    def _hide_copies(self) -> None:
        """Treat a secret as one wherever it is, as in a field that confirms a password."""
        for step in self._script.steps:
            own = {each.origin for each in step.slots}
            for slot in step.slots:
                secret = self._credentials.found.get(slot.recorded)
                is_copy = secret in own and not USER.search(slot.name)
                if (
                    secret
                    and (is_copy or len(secret.recorded) >= LONG)
                    and secret not in slot.options
                ):
                    slot.options = [*(e for e in slot.options if isinstance(e, Given)), secret]

    def _path(self, method: str, path: str) -> list[str | Slot]:
        if method == GRPC:
            return [path]
        found: list[str | Slot] = []
        parts = path.split("/")[1:]
        for at, part in enumerate(parts):
            value = unquote(part, errors="surrogateescape")
            noun, prefix = path_noun(found), tuple(parts[: at + 1])
            is_key = method == "PUT" and at > 0 and not any(parts[at + 1 :])
            lead = f"/{parts[at - 1]}/" if at else "/"
            use = Use(value, "id", noun, is_id=any(map(str.isdigit, value)), lead=lead)
            options: list[Origin | Repeat] = []
            # A part that was there before any response had it belongs to the route.
            if known := self._named.get(prefix):
                options += known.options[:-1]
            elif value and value not in VERBS and prefix not in self._literal_paths:
                typed = self._earlier.typed(use)
                options += [Repeat(typed[1])] if typed else []
                options += self._earlier.given(use, self._script.sign_ups) or self._in_path(use)
            if is_key and not options and isinstance(found[-1], str):
                options += [Unique(self._index, shape_of(value) or INTEGER)]
            if options or self._credentials.is_secret("", value):
                found.append(
                    Slot(
                        noun or self._giver_noun(options),
                        value,
                        [*options, self._as_recorded("", value)],
                        spelling=part,
                    )
                )
                if isinstance(slot := found[-1], Slot) and isinstance(slot.options[0], Given):
                    self._named[prefix] = slot
            else:
                found.append(part)
                self._literal_paths.add(prefix)
        return found

    def _parameter(self, text: str, step: Step) -> tuple[str, Slot]:
        name, equals, spelling = text.partition("=")
        value = unquote_plus(spelling, errors="surrogateescape")
        if name in step.routing:
            slot = Slot(name, value, [Fixed(value)], is_choice=True)
        else:
            slot = self._field(unquote_plus(name), value, is_typed=not step.is_read)
        slot.spelling = spelling
        return name + equals, slot

    def _giver_noun(self, options: Sequence[Origin | Repeat]) -> str:
        givers = (self._script.steps[each.step] for each in options if isinstance(each, Given))
        return next((each.noun for each in givers), "")

    def _values(self, value: Any, name: str, *, is_body: bool = False) -> Any:
        match value:
            case dict():
                # A slot's name is for people, and a terminal cannot print a surrogate escape.
                names = {key: key.encode(errors="replace").decode() for key in value}
                return {self._key(k): self._values(each, names[k]) for k, each in value.items()}
            case bytes():
                text = b64encode(value).decode()
                return Slot(name, text, [Fixed(text)], is_binary=True)
            case list():
                return [self._values(each, name) for each in value]
            case float():
                return Slot(name, value, [Fixed(value)])
            case str() if pieces := split_document(value, name, is_body=is_body):
                return self._document(name, value, pieces)
        return self._field(name, value, is_typed=True) if type(value) in (str, int) else value

    def _document(self, name: str, text: str, pieces: Sequence[str | Embedded]) -> Slot | Document:
        whole = self._field(name, text, is_typed=True) if name != "query" else None
        if whole and isinstance(whole.options[0], Given | Credential):
            return whole
        return Document([e if isinstance(e, str) else self._embedded(e) for e in pieces])

    def _embedded(self, piece: Embedded) -> Slot:
        if isinstance(piece.value, float) or piece.is_heading:
            name = "column" if piece.is_heading else piece.name
            return Slot(name, piece.value, [Fixed(piece.value)], is_choice=piece.is_heading)
        return self._field(piece.name, piece.value, is_typed=True)

    def _key(self, name: str) -> str | Slot:
        """An id or an address may be the name of a field, as in a list of permissions."""
        if is_plain(name) and not any(map(str.isdigit, name)):
            return name
        use = Use(name, "id")
        given = self._earlier.given(use, self._script.sign_ups) if use.is_distinctive else []
        is_value = given or ("@" in name and not is_plain(name) and "@odata." not in name)
        return Slot("id", name, [*given, Fixed(name)]) if is_value else name

    def _field(self, name: str, value: str | int, *, is_typed: bool) -> Slot:
        short, is_id = short_name(name), bool(ID.fullmatch(name))
        noun = field_noun(short) or self._use.noun
        if noun == "parent":
            noun, is_id = self._use.noun, True
        use = replace(self._use, value=str(value), name=name, noun=noun, is_id=is_id)
        use = replace(use, is_secret=self._credentials.is_secret(name, value))
        if value == "":
            return Slot(name, value, [Fixed(value)])
        is_password = use.is_secret and bool(PASSWORD_FIELD.search(name))
        options: list[Origin | Repeat] = []
        options += [] if is_password else self._earlier.given(use, self._script.sign_ups)
        options += [] if options else self._in_path(use)
        if not use.is_secret and (typed := self._earlier.typed(use)):
            is_reference = is_id or not is_typed or noun == typed[0].noun
            options.insert(0 if is_reference else len(options), Repeat(typed[1]))
        shape = shape_of(value) if isinstance(value, str) else None
        options.append(self._as_recorded(name, value))
        is_choice = bool(CHOICE.fullmatch(name)) and " " not in use.value
        if is_typed and not use.is_secret and shape:
            is_route = (
                any(each[-1] == value for each in self._literal_paths)
                and "name" in name.lower()[1:]
            )
            is_choice = (
                is_route
                or is_choice
                or (not isinstance(options[0], Repeat) and self._earlier.was_shown(use))
            )
            is_bound = isinstance(options[0], Given) or (
                isinstance(options[0], Repeat) and is_reference
            )
            if not is_choice:
                options.insert(len(options) - 1 if is_bound else 0, Unique(self._index, shape))
        elif is_typed and not use.is_secret and use.value.isdigit() and not EFFORT.fullmatch(name):
            # Replays with one id could overwrite each other. A small one may be a seeded record's.
            is_chosen = name == "id" and len(options) == 1 and len(use.value) > 2
            is_chosen &= not self._use.names_record
            options.insert(0 if is_chosen else len(options), Unique(self._index, INTEGER))
        return Slot(name, value, options, is_choice and is_plain(use.value))

    def _in_path(self, whole: Use) -> list[Given]:
        if not (parts := _WITH_ID.fullmatch(whole.value)) or parts[2] == whole.value:
            return []
        field = re.search(r'(\w+)": ?"?$', parts[1])
        noun = field_noun(field[1]) if field else path_noun(parts[1].split("/"))
        use = Use(parts[2], "id", noun or whole.noun, is_id=True)
        return [
            Given(each.step, InPath(parts[1], each.source, parts[3]))
            for each in self._earlier.given(use, self._script.sign_ups)
            if isinstance(each.source, JsonField | FormField | HeaderPart)
        ]

    def _as_recorded(self, name: str, value: Any) -> Fixed | Credential:
        is_secret = self._credentials.is_secret(name, value)
        return self._credentials.credential(name, value) if is_secret else Fixed(value)

    def _settle_texts(self, step: Step) -> None:
        """Keep the texts that a change leaves as they were. Without a text, vary a number."""
        needed = (self._script.steps[each] for each in self._script.closure(step.needs))
        same = [each for each in needed if each.noun == step.noun]
        typed = [each for each in step.body_slots if isinstance(each.options[0], Unique)]
        earlier = {slot for each in same for slot in each.slots}
        if step.action and len(typed) == 1:
            # The only text of an action may be the key that another action has chosen.
            others = (e for e in self._script.steps if e.action not in ("", step.action))
            earlier |= {slot for each in others for slot in each.body_slots}
        for slot in step.body_slots:
            for each in slot.options:
                if isinstance(each, Repeat) and each.slot in earlier:
                    slot.choose(each)
        fields = [*step.body_slots, *(each for _, each in step.query)]
        if not any(isinstance(each.options[0], Unique) for each in fields) and not step.is_read:
            numbers = [e for e in step.body_slots if isinstance(e.options[0], Fixed)]
            if self._script.records(step):
                # A made-up id would name nothing, and the record's own text identifies the write.
                numbers = [e for e in numbers if not ID.fullmatch(short_name(e.name))]
            if any(not each.is_read for each in same):
                numbers = [e for e in numbers if str(e.recorded) not in ("0", "1")]  # Switches.
            numbers.sort(key=lambda each: (each.name != "id", bool(ID.fullmatch(each.name))))
            varied = ((e, o) for e in numbers for o in e.options if isinstance(o, Unique))
            if first := next(varied, None):
                first[0].choose(first[1])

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
            elif name == "host" and value.endswith(site := f".{step.door.host}"):
                tenant = self._field("subdomain", value.removesuffix(site), is_typed=False)
                yield name, [tenant, site]
            elif name == "x-requested-with":
                yield name, [value]
            elif name == "authorization":
                yield name, self._authorization(value)
            elif not _OWN_HEADERS.fullmatch(name) and value:
                is_single = self._headers[name, value] == 1 and not step.is_read
                yield name, [self._field(name, value, is_typed=is_single and "key" in name)]
        # A script may have set a cookie from a token in a response.
        pieces: Pieces = []
        for name, value in (e for e in _cookies(request) if e[0] not in self._set_cookies):
            use = Use(unquote(value), name)
            if use.is_distinctive and (given := self._earlier.given(use, self._script.sign_ups)):
                pieces += ["; " * bool(pieces) + f"{name}=", Slot(name, value, [*given])]
            elif value:
                lead = f"; {name}=" if step.spare_cookies else f"{name}="
                step.spare_cookies += [lead, Slot(name, value, [Fixed(value)])]
        yield from [("cookie", pieces)] if pieces else ()

    def _was_given(self, token: str) -> bool:
        return bool(self._earlier.given(Use(token, "token", is_secret=True), self._script.sign_ups))

    def _authorization(self, value: str) -> Pieces:
        scheme, space, token = value.partition(" ") if " " in value else ("", "", value)
        user, password = _basic_login(value)
        if password:
            self._credentials.credential("password", password)
            secret = self._field("token", password, is_typed=False)
            return ["Basic ", Base64([Slot("user", user, [Fixed(user)]), ":", secret])]
        if user:
            return ["Basic ", Base64([self._field("token", user, is_typed=False), ":"])]
        # A login may answer with the whole header, as in `{"token": "Bearer ..."}`.
        if scheme and not self._was_given(token) and self._was_given(value):
            return [self._field("token", value, is_typed=False)]
        return [scheme + space, self._field("token", token, is_typed=False)]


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


def _is_key(name: str) -> bool:
    return bool(SECRET_FIELD.search(name)) and not re.search("[cx]srf|nonce", name)


def _opens(given: Given, script: Script) -> bool:
    """Return whether a token is that of a session, and not that of one record."""
    giver = script.steps[given.step]
    return not isinstance(given.source, JarCookie) and script.subject(giver) is None


def _cookies(request: SentRequest) -> list[tuple[str, str]]:
    lines = (value for name, value in request.headers if name == "cookie")
    pairs = (each.strip().partition("=") for line in lines for each in line.split(";"))
    return [(name, value) for name, _, value in pairs]


def _operation(exchange: Exchange) -> object:
    """Return the route and the words of a request, by which GraphQL and RPC calls differ."""
    fields = list(leaves((decoded(exchange.request) or (None, None))[1]))
    names = (str(place[-1]) if place else "query" for place, _ in fields)
    return _label(exchange), [
        (name, value if name == "query" or (CHOICE.fullmatch(name) and name != "next") else None)
        for name, (_, value) in zip(names, fields, strict=True)
    ]


def _login(request: SentRequest) -> tuple[tuple[str, str], ...]:
    """Return the fields with the first user and the first password of a body, if it has both."""
    fields = _texts(request)
    passwords = [each for each in fields if PASSWORD_FIELD.search(each[0])]
    users = [each for each in fields if USER.search(each[0]) and each not in passwords]
    users.sort(key=lambda each: "user" not in each[0].lower())
    return (users[0], passwords[0]) if users and passwords else ()


def _passwords(request: SentRequest) -> set[str]:
    return {value for name, value in _texts(request) if PASSWORD_FIELD.search(name)}


def _texts(request: SentRequest) -> list[tuple[str, str]]:
    fields: list[Embedded] = []
    for place, value in leaves((decoded(request) or (None, None))[1]):
        if isinstance(value, str) and value:
            name = str(place[-1]) if place else ""
            pieces = split_document(value, name, is_body=not place)
            fields += [Embedded(name, value), *(e for e in pieces if isinstance(e, Embedded))]
    return [(name, value) for name, value, _ in fields if isinstance(value, str)]
