"""Deterministic conversion of Unicode text to fragments of Python identifiers."""

import unicodedata
from hashlib import sha256

_HASH_LENGTH = 6


def words_of(text: str) -> list[str]:
    """Return the lower-case words of a string, using only characters valid in an identifier."""
    lower = unicodedata.normalize("NFKC", unicodedata.normalize("NFKC", text).lower())
    return "".join(
        each if each != "_" and is_identifier_character(each) else " " for each in lower
    ).split()


def is_identifier_character(character: str) -> bool:
    """Return whether a character is valid in an identifier."""
    return ("a" + character).isidentifier()


def short_hash(text: str) -> str:
    """Return a short hash of a string, for names that cannot be derived from its words."""
    plain = unicodedata.normalize("NFC", text).encode("utf-8", "surrogatepass")
    return sha256(plain).hexdigest()[:_HASH_LENGTH]
