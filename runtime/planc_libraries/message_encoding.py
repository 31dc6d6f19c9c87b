"""The bodies of the messages that the clients of brokers send, which are JSON."""

from __future__ import annotations

import json
from typing import Any


def encode(value: Any) -> bytes:
    return json.dumps(value).encode()


def decode(body: bytes | None) -> Any:
    """Return the value of a message. One that another producer wrote may not be JSON."""
    text = (body or b"").decode("utf-8", "replace")
    try:
        return json.loads(text)
    except ValueError:
        return text
