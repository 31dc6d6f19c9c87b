"""Signed messages, which provide non-repudiation."""

from __future__ import annotations

import hashlib
import json
from functools import cache, lru_cache
from typing import Any

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

Wire = list[str]
"""The wire form of a message, alone or nested in another: its text and its signature."""


class Forged(ValueError):
    """The signature is missing or belongs to another sender."""


class Message:
    """A message signed by `by`. Its other fields are available as attributes."""

    def __init__(self, text: str, signature: str) -> None:
        self.wire: Wire = [text, signature]
        self.said: dict[str, Any] = json.loads(text)

    def __getattr__(self, name: str) -> Any:
        try:
            return self.said[name]
        except KeyError:
            raise AttributeError(name) from None


@cache
def key_of(name: str) -> Ed25519PrivateKey:
    """Keys derive from names here. In production, each party would have its own key file."""
    return Ed25519PrivateKey.from_private_bytes(hashlib.sha256(name.encode()).digest())


def sign(by: str, kind: str, **said: Any) -> Message:
    text = json.dumps({"by": by, "kind": kind, **said})
    return Message(text, key_of(by).sign(text.encode()).hex())


@lru_cache(maxsize=10_000)
def _opened(text: str, signature: str, trusting: bool) -> Message:
    message = Message(text, signature)
    if not trusting:
        try:
            key_of(message.by).public_key().verify(bytes.fromhex(signature), text.encode())
        except InvalidSignature:
            raise Forged(f"{message.by} has not said this") from None
    return message


def opened(wire: Wire, trusting: bool = False) -> Message:
    """Verify and return a received message. Raise ValueError if it is not authentic."""
    text, signature = wire
    return _opened(text, signature, trusting)


def digest_of(requests: list[Wire]) -> str:
    return hashlib.sha256(json.dumps(requests).encode()).hexdigest()[:16]
