"""A recording: the requests that an application got, each with its response."""

from dataclasses import dataclass, field
from datetime import UTC, datetime

Headers = tuple[tuple[str, str], ...]
"""Names in lower case, with their values. A name can occur several times."""
GRPC = "GRPC"
"""The method of a gRPC call. Its target is `SERVICE.METHOD`, and its messages are JSON."""
REDIRECTS = frozenset({301, 302, 303, 307, 308})


@dataclass(frozen=True)
class EntryPoint:
    """A port through which requests enter the system."""

    service: str
    port: int
    host: str = "localhost"
    """The Host header. Many servers accept only the name under which their port is published."""


@dataclass(frozen=True)
class SentRequest:
    method: str
    target: str
    """The path and the query, percent-encoded."""
    headers: Headers = ()
    body: bytes = b""
    """The body without its content encoding."""


class _CompactText:
    """A field that is stored as UTF-8. With one emoji, a string takes four bytes per character."""

    def __get__(self, owner: object, _: object = None) -> str | None:
        data: bytes | None = b"" if owner is None else vars(owner)["_text"]
        return None if data is None else data.decode(errors="surrogatepass")

    def __set__(self, owner: object, text: str | None) -> None:
        vars(owner)["_text"] = None if text is None else text.encode(errors="surrogatepass")


@dataclass(frozen=True)
class Answer:
    status: int
    """0 if there was no complete response."""
    headers: Headers = ()
    text: _CompactText = _CompactText()
    """The decoded body, or None if the recording lacks it."""


@dataclass(frozen=True)
class Exchange:
    """One request. A redirect that was followed is an exchange of its own."""

    entry_point: EntryPoint
    request: SentRequest
    answer: Answer
    name: str = ""
    """The application's own name for the operation, such as an `operationId` in snake case."""


@dataclass
class Recording:
    exchanges: list[Exchange] = field(default_factory=list)
    """In the order in which they began, without assets, streams and other hosts."""
    notes: list[str] = field(default_factory=list)
    """One sentence for each thing that the source lacks, or that was left out."""
    made_at: datetime = field(default_factory=lambda: datetime.now(UTC))
    is_guessed: bool = False
    """Whether planc has made up the requests, because the user has recorded none."""
    failure: str = ""
    """How the recorded command has failed, as in "`sh` exited with status 1"."""


def header(headers: Headers, name: str) -> str:
    """Return the first value of a header, or an empty string."""
    return next((value for key, value in headers if key == name), "")
