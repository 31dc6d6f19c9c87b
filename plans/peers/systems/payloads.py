"""A generator of message payloads."""

from __future__ import annotations

import base64
import random


def letters(size: int) -> str:
    """Return a deterministic pseudo-random string of the given length."""
    return base64.b64encode(random.Random(size).randbytes(size)).decode()[:size]
