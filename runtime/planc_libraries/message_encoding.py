"""The bodies of the messages that the clients of brokers send, which are JSON."""

from typing import Any

from planc_runtime.interfaces.exact_json import json_text, parse_json


def encode(value: Any) -> bytes:
    return json_text(value).encode()


def decode(body: bytes | None) -> Any:
    """Return the value of a message. One that another producer wrote may not be JSON."""
    text = (body or b"").decode("utf-8", "replace")
    try:
        return parse_json(text)
    except ValueError:
        return text
