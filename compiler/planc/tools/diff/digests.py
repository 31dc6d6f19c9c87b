"""Digests that are equal on every machine, so that a plan can name one."""

from hashlib import sha256


def digest(*parts: object) -> str:
    """Return the digest of strings, numbers, and lists and tuples of them."""
    return sha256(ascii(parts).encode()).hexdigest()
