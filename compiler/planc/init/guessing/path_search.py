"""Search for the paths that a server answers, among those of its pages and its source code."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Any
from urllib.parse import urljoin, urlsplit

from planc.init.guessing.body_guesses import (
    example_for,
    form_request,
    guessed_writes,
)
from planc.init.guessing.html_pages import HtmlPage
from planc.init.guessing.source_hints import SourceHints
from planc.init.guessing.visitor import Response, Visitor
from planc.init.recording.exchanges import header
from planc.init.recording.survey.openapi_requests import with_varied_bodies
from planc.init.recording.survey.request_templates import (
    DISRUPTIVE,
    KEY,
    NUMBERS,
    ExampleRequest,
    numbered,
)

NO_ROUTE = (404, 405, 410, 501)
LOG_IN = re.compile(r"(?i)(log_?in|sign[_-]?in|token|/sessions?|/auth(enticate)?|jwt/create)/?$")
SIGN_UP = re.compile(r"(?i)(regist(er|ration)|sign[_-]?up|/users?|/accounts?)/?$")
_USUAL = ("/", "/health", "/healthz", "/api", "/api/health", "/actuator/health", "/status")
_MAX_PATHS, _MAX_PAGES, _MAX_SCRIPTS, _MAX_WRITES = 400, 12, 4, 40
_SCRIPT_PATH = re.compile(r"""["'`](/(?:api|v\d)/[\w/-]{1,80})["'`]""")
_UNSAFE_READ = re.compile(r"(?i)delete|remove|destroy")
_UNKNOWN = "planc-no-such-path"


@dataclass
class Candidate:
    """An operation that may work."""

    forms: list[ExampleRequest]
    """The ways to send it, of which the survey keeps one."""
    is_documented: bool = True
    """False if a 404 means only that the guess was wrong."""
    is_guessed: bool = False
    """Whether the bodies are guesses, although the operation is documented."""

    @property
    def request(self) -> ExampleRequest:
        """The likeliest form, which stands for the operation."""
        return self.forms[0]


class PathProbe:
    """Tells real paths from those that a server answers like any other, as single-page apps do."""

    def __init__(self, sender: Visitor) -> None:
        self.sender = sender
        self.has_written = False
        self._responses: dict[str, Response] = {}

    def get(self, path: str) -> Response:
        if path not in self._responses:
            self._responses[path] = self.sender.get(path)
        return self._responses[path]

    def exists(self, path: str) -> bool:
        response = self.get(path)
        if response.status in (0, 404, 410):
            return False
        unknown = f"{path.partition('?')[0].rstrip('/').rpartition('/')[0]}/{_UNKNOWN}"
        both = (unknown, path)
        return path == "/" or _shape(response, both) != _shape(self.get(unknown), both)

    def accepts(self, write: ExampleRequest) -> bool:
        """Send a write, and return whether the server has a route for it."""
        self.has_written = True
        # The example's own values would create the record that the example of a read names.
        write = numbered(with_varied_bodies(write)[0], next(NUMBERS))
        status = self.sender.send(write).status
        unknown = replace(write, path=f"/{_UNKNOWN}")
        return status not in (0, *NO_ROUTE) and status != self.sender.send(unknown).status


def _shape(response: Response, paths: Sequence[str]) -> tuple[int, str]:
    """Return a response without what varies: an echo of the path, counters, times and ids.

    Both compared paths are removed, because a catch-all page may have a word such as "status".
    """
    text = response.text
    for path in paths:
        text = text.replace(path, "").replace(path.rstrip("/").rpartition("/")[2], "")
    return response.status, re.sub(r"[\w-]*\d[\w-]*", "", text[:4000])


def search_paths(probe: PathProbe, hints: SourceHints, known: Sequence[str]) -> list[Candidate]:
    """Return the operations that a server seems to have. `known` are paths that files name."""
    linked, forms = _crawl(probe, known)
    methods: dict[str, set[str]] = {each: set() for each in (*known, *_USUAL, *linked)}
    for path, hinted in _combined(hints):
        if path in methods or len(methods) < _MAX_PATHS:
            methods.setdefault(path, set()).update(hinted)
    paths = [e for e in methods if not DISRUPTIVE.search(e) and not _UNSAFE_READ.search(e)]
    live = [each for each in paths if KEY not in each and probe.exists(each)]
    live = [e for e in live if not (e.endswith("/") and e[:-1] in live)]
    found = [Candidate([_request("GET", e)]) for e in live if probe.get(e).status != 405]
    found = [*found, *forms] or [Candidate([_request("GET", known[0])])]
    writes = [e for e in live if probe.get(e).status == 405 or _has_list(probe.get(e).json)]
    writes += [e for e in paths if "POST" in methods[e] and (e in live or e[:-1] not in live)]
    targets = [("POST", each) for each in dict.fromkeys(writes)]
    targets += [("PUT", each) for each in paths if "PUT" in methods[each]]
    targets = [each for each in targets if each[1].count(KEY) < 3]
    logins = [e for e in targets[_MAX_WRITES:] if LOG_IN.search(e[1]) or SIGN_UP.search(e[1])]
    for method, path in (*targets[:_MAX_WRITES], *logins[:_MAX_WRITES]):
        if not any(form.request.label == f"{method} {path}" for form in forms):
            listing = probe.get(path).json if path in live else None
            guesses = guessed_writes(_request(method, path), listing, hints)
            found.append(Candidate(list(guesses), is_documented=False))
    keyed = [each for each in paths if 0 < each.count(KEY) < 3]
    return found + [Candidate([_request("GET", each)], is_documented=False) for each in keyed]


def described(request: ExampleRequest, hints: SourceHints) -> Candidate:
    """Return the candidate for an operation of a description, which may omit the body's fields."""
    forms = with_varied_bodies(request)
    if request.json == [{}]:
        forms = [*guessed_writes(replace(request, json=[]), None, hints)]
        forms = [*(each for each in forms if each.json), request]
    return Candidate(forms, is_guessed=request.json == [{}])


def usual_steps(create: ExampleRequest) -> Iterator[Candidate]:
    """Yield the requests that REST conventions suggest for what a POST has created."""
    above = create.route or create.path
    path = f"{above.rstrip('/')}/{KEY}{'/' * above[1:].endswith('/')}"
    yield Candidate([_request("GET", path)], is_documented=False)
    body = replace(create, path=path, route=path, page="")
    for method in ("PUT", "PATCH"):
        yield Candidate([replace(body, method=method)], is_documented=False)
    yield Candidate([_request("DELETE", path)], is_documented=False)


def _request(method: str, path: str) -> ExampleRequest:
    return ExampleRequest("", method, path, route=path if KEY in path else "")


def _combined(hints: SourceHints) -> Iterator[tuple[str, set[str]]]:
    """Yield the paths of the source code, first as they are and then below each prefix."""
    yield from hints.paths.items()
    for prefix in dict.fromkeys([*sorted(hints.prefixes, key=len), "/api"]):
        for path, methods in hints.paths.items():
            if not path.startswith(prefix):
                yield (prefix if path == "/" else prefix + path), methods


def _has_list(value: Any) -> bool:
    parts = value.values() if isinstance(value, dict) else [value]
    return any(isinstance(each, list) for each in parts)


def _crawl(probe: PathProbe, known: Sequence[str]) -> tuple[list[str], list[Candidate]]:
    """Return the paths that the first pages and their scripts name, and the pages' forms."""
    pages = list(dict.fromkeys(["/", *known]))
    scripts: list[str] = []
    named: list[str] = []
    forms: dict[str, Candidate] = {}
    for index, path in enumerate(pages):
        if index == _MAX_PAGES:
            break
        response = probe.get(path)
        is_html = "html" in header(response.headers, "content-type")
        text = response.text if response.is_ok and is_html else ""
        page = HtmlPage(text)
        named += _SCRIPT_PATH.findall(text)
        base = response.path or path
        # A link with a number leads to a row that the next start of the stack may not have.
        links = [e for e in _own(base, [base, *page.links]) if not re.search(r"\d\d|/\d|\.\w+$", e)]
        pages += [each for each in dict.fromkeys(links) if each not in pages]
        scripts += _own(base, page.scripts)
        for form in page.forms:
            fields = form.fields.items()
            values = {name: preset or example_for(name, kind) for name, (kind, preset) in fields}
            fixed = [name for name, (_, preset) in fields if preset]
            if values:
                for target in _own(base, [form.action]):
                    request = replace(_request("POST", target), page=base if form.hidden else "")
                    forms[target] = Candidate([form_request(request, values, fixed)])
    for script in list(dict.fromkeys(scripts))[:_MAX_SCRIPTS]:
        named += _SCRIPT_PATH.findall(probe.get(script).text)
    return [*pages[:_MAX_PAGES], *named], list(forms.values())


def _own(base: str, urls: Sequence[str]) -> Iterator[str]:
    """Yield the paths of the URLs that stay on the server, unless they look destructive."""
    for url in urls:
        try:
            parts = urlsplit(urljoin(base, url))
        except ValueError:
            continue
        is_safe = not DISRUPTIVE.search(parts.path) and not _UNSAFE_READ.search(parts.path)
        if is_safe and not parts.scheme and not parts.netloc and parts.path.startswith("/"):
            yield parts.path
