"""Made-up values with the shape of recorded ones, so that they pass the usual validation.

A replacement depends on the length and the kind of a word, and on how many such words came before.
It is no hash, from which a short secret could be recovered.
"""

import itertools
import random
import re
import string
from collections.abc import Iterator
from datetime import date
from typing import Any

from planc.init.recording.survey.request_templates import DIGITS

MADE_UP_HOST = "example.com"
_ESCAPE = re.compile(r"\\u[0-9a-fA-F]{4}|\\.?|&#?\w+;|%[0-9A-F]{2}|[\udc80-\udcff]")
_PART = re.compile(
    r"(?P<syntax>https?://|</?\w+|(?<=\s)[\w-]+=(?=[\"'])|\.[a-z]{2,4}$)"
    r"|(?P<host>(?:(?<=\S@)|(?<=://))[\w-]+(?:\.[\w-]+)+)|[^\W_]+"
)
_UUID = re.compile(rf"(?i)([0-9a-f]{{8}})(?:-[0-9a-f]{{4}}){{3}}-([0-9a-f]{{12}}|{DIGITS})")
_YEAR = r"(?P<year>(?:19|20)\d\d)"
_DATES = {
    rf"{_YEAR}(?P<sign>[-/.]?)[01]\d(?P=sign)[0-3]\d(?=$|[T ])": "{year}{sign}01{sign}01",
    rf"\d\d?(?P<sign>[-/.])\d\d?(?P=sign){_YEAR}(?=$| )": "01{sign}01{sign}{year}",
    rf"[01]\d(?P<sign>/){_YEAR}$": "01/{year}",
    rf"{_YEAR}(?P<sign>)$": "{year}",
}
_CARD = re.compile(r"\d(?:[ -]?\d){12,18}")
_IBAN = re.compile(r"[A-Z]{2}\d\d(?: ?[A-Z\d]){11,30}")
_EXAMPLE_IBAN = "DE89370400440532013000"


class MadeUpValues:
    """Gives equal words one replacement, so that `Ada Byron` still has the slug of `ada-byron`."""

    def __init__(self) -> None:
        self._words: dict[str, str] = {}

    def like(self, value: Any) -> Any:
        """Return a text or a number of the same shape. The marks of a template stay."""
        if isinstance(value, str):
            return self._text(value)
        # Another exponent could turn 1e300 into infinity.
        digits, e, exponent = str(value).partition("e")
        return type(value)(re.sub(r"\d+", lambda each: self._text(each[0]), digits) + e + exponent)

    def _text(self, text: str) -> str:
        if uuid := _UUID.fullmatch(text):
            end = DIGITS if uuid[2] == DIGITS else self._word(uuid[2])
            return f"{self._word(uuid[1])}-0000-4000-8000-{end}"
        if _IBAN.fullmatch(text):
            return _EXAMPLE_IBAN
        if other_date := _other_date(text):
            return other_date
        result = _PART.sub(self._part, _ESCAPE.sub("x", text))
        # The first two digits of a card say which brand it is, and thus how long it must be.
        return _with_check_digit(text[:2] + result[2:-1]) if _CARD.fullmatch(text) else result

    def _part(self, found: re.Match[str]) -> str:
        return found["syntax"] or (MADE_UP_HOST if found["host"] else self._word(found[0]))

    def _word(self, word: str) -> str:
        key = word.lower()
        if key not in self._words:
            taken = {key, *self._words.values()}
            candidates = list(_words_like(key))
            self._words[key] = next((e for e in candidates if e not in taken), candidates[0])
        pairs = zip(word, self._words[key], strict=False)
        return "".join(new.upper() if old.isupper() else new for old, new in pairs)


def _words_like(word: str) -> Iterator[str]:
    """Yield words that can be pronounced. A number keeps its first digit, and so its magnitude."""
    choices = random.Random(len(word))
    is_hexadecimal = len(word) >= 6 and set(word) <= set(string.hexdigits)
    letters = ("bcdf", "ae") if is_hexadecimal else ("bdfgklmnprstv", "aeiou")
    pairs = zip(word, itertools.cycle(letters))
    alphabets = [string.digits if old.isdigit() else some for old, some in pairs]
    if word.isdigit():
        alphabets[0] = word[0]
    for _ in range(50):
        yield "".join(map(choices.choice, alphabets))


def _other_date(text: str) -> str | None:
    """Move a date away from today, so that an adult stays one, and a card does not expire."""
    today = date.today()
    if re.fullmatch(r"(0\d|1[0-2])/\d\d", text):
        return f"11/{(today.year + 5) % 100}"
    for pattern, template in _DATES.items():
        if found := re.match(pattern, text):
            year = int(found["year"])
            is_future = year > today.year or (found.start("year") == 0 and text > str(today))
            year = year // 5 * 5 + 5 if is_future else (year - 1) // 5 * 5
            return template.format(year=year, sign=found["sign"]) + text[found.end() :]
    return None


def _with_check_digit(start: str) -> str:
    """Complete a card number by Luhn's algorithm."""
    digits = [int(each) for each in reversed(start) if each.isdigit()]
    total = sum(sum(divmod(2 * each, 10)) for each in digits[::2]) + sum(digits[1::2])
    return f"{start}{-total % 10}"
