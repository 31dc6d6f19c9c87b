"""Hypothesis strategies for numbers and strings that must satisfy several schemas at once."""

import base64
import math
import re
import string
from collections.abc import Iterator, Mapping, Sequence
from datetime import UTC, timedelta, timezone
from fractions import Fraction
from typing import Any

from hypothesis import strategies as st

from planc_formats.json_schema import Shape
from planc_formats.json_schema.normal_form import FLOAT32
from planc_runtime.plan.schemas.schema_validator import LARGEST_FLOAT32
from planc_runtime.plan.values.json_values import divides

Values = st.SearchStrategy[Any]
Shapes = Sequence[Shape]
"""Schemas that all have to accept a value."""
_LONG = 1000
"""Longer strings are padded by repetition, because Hypothesis does not generate large values."""
_CATEGORY = re.compile(r"\\p\{(\w+)\}")
_CATEGORIES = {"Lu": "A-ZÄΩ", "Ll": "a-zéя", "L": "A-Za-zÄéя", "N": "0-9", "Z": " ", "P": "!,.;"}
"""Some characters of common Unicode categories."""


def keyword_values(shapes: Shapes, *words: str) -> list[Any]:
    return [shape[word] for shape in shapes for word in words if word in shape]


def sizes(shapes: Shapes, of: str) -> tuple[int, float]:
    """Return the minimum and maximum of `Length`, `Items` or `Properties`."""
    return max(keyword_values(shapes, f"min{of}"), default=0), min(
        keyword_values(shapes, f"max{of}"), default=math.inf
    )


def numbers(shapes: Shapes, *, whole: bool) -> Values:
    low = max(keyword_values(shapes, "minimum", "exclusiveMinimum"), default=None)
    high = min(keyword_values(shapes, "maximum", "exclusiveMaximum"), default=None)
    if keyword_values(shapes, FLOAT32):
        low = -LARGEST_FLOAT32 if low is None else max(low, -LARGEST_FLOAT32)
        high = LARGEST_FLOAT32 if high is None else min(high, LARGEST_FLOAT32)
    if steps := keyword_values(shapes, "multipleOf"):
        found = _multiples([*steps, 1] if whole else steps, low, high)
        return found.filter(lambda value: all(all(divides(step, value)) for step in steps))
    if whole or (low is not None and high is not None and low > high):
        return _multiples([1], low, high)
    ends = (None if end is None else float(end) for end in (low, high))
    return _multiples([1], low, high) | st.floats(*ends, allow_nan=False, allow_infinity=False)


def _multiples(steps: Sequence[float], low: float | None, high: float | None) -> Values:
    exact = [Fraction(str(step)) for step in steps]
    step = Fraction(
        math.lcm(*(each.numerator for each in exact)),
        math.gcd(*(each.denominator for each in exact)),
    )
    minimum = None if low is None else math.ceil(Fraction(str(low)) / step)
    maximum = None if high is None else math.floor(Fraction(str(high)) / step)
    if minimum is not None and maximum is not None and minimum > maximum:
        return st.nothing()
    kind = int if step.denominator == 1 else float
    return st.integers(minimum, maximum).map(lambda times: kind(times * step))


def strings(shapes: Shapes) -> Values:
    minimum, maximum = sizes(shapes, "Length")
    if minimum > maximum:
        return st.nothing()
    strategies = [_FORMATS[name] for name in keyword_values(shapes, "format")]
    if strategies:
        return st.one_of(*strategies, *map(_matching, keyword_values(shapes, "pattern")))
    if patterns := keyword_values(shapes, "pattern"):
        return st.one_of([_fitted(_matching(each), minimum, maximum) for each in patterns])
    if minimum > _LONG:
        return _fitted(st.text(min_size=1), minimum, maximum)
    usual = st.text(min_size=minimum, max_size=None if maximum == math.inf else int(maximum))
    if maximum > _LONG * 100:
        return usual
    # Random strings rarely have the maximum length, which exposes short columns and buffers.
    longest = _fitted(st.text(min_size=1), int(maximum), maximum)
    return st.tuples(st.integers(0, 9), usual).flatmap(
        lambda drawn: longest if drawn[0] == 9 else st.just(drawn[1])
    )


def _matching(pattern: str) -> Values:
    """Return strings that match the pattern both in Python and in JSON Schema.

    In Python, `$` also matches before a final newline, and `\\d` matches a digit of any script.
    """
    flags = 0 if "(?u" in pattern else re.ASCII
    try:
        found: Values = st.from_regex(re.compile(_in_python(pattern), flags))
    except re.error:
        return st.text()
    return found.map(lambda text: text.removesuffix("\n") if "$" in pattern else text)


def _in_python(pattern: str) -> str:
    """Rewrite common syntax that only ECMA-262 has, so that it matches some of the same strings."""

    def category(found: re.Match[str]) -> str:
        name = found[1]
        return _CATEGORIES.get(name) or _CATEGORIES.get(name[0], found[0])

    def rewritten(found: re.Match[str]) -> str:
        text = found[0]
        if text[0] == "[":
            return _CATEGORY.sub(category, re.sub(r"(\\[wds])-(?!\])", r"\1\\-", text))
        if text.startswith("\\p"):
            return f"[{_CATEGORY.sub(category, text)}]"
        return "(?P<" if text == "(?<" else text

    return re.sub(r"\\p\{\w+\}|\\.|\[(?:\\.|[^]\\])*\]|\(\?<(?![=!])", rewritten, pattern)


@st.composite
def _fitted(draw: st.DrawFn, strategies: Values, minimum: int, maximum: float) -> Any:
    """Draw a string, then truncate it or repeat one of its characters to reach a valid length."""
    text = draw(strategies)
    if not text or len(text) >= minimum:
        return text[: int(min(maximum, len(text)))]
    at = draw(st.integers(0, len(text) - 1))
    return text[:at] + text[at] * (minimum - len(text)) + text[at:]


def near_misses(shapes: Shapes, valid: Values) -> Iterator[Values]:
    """Yield numbers and strings just outside the schemas' limits, derived from valid ones."""
    for bound in keyword_values(shapes, "minimum", "exclusiveMinimum"):
        yield st.just(bound) | st.integers(max_value=math.ceil(bound) - 1)
        yield st.sampled_from([math.ceil(bound) - 1, bound - 0.5])
    for bound in keyword_values(shapes, "maximum", "exclusiveMaximum"):
        yield st.just(bound) | st.integers(min_value=math.floor(bound) + 1)
        yield st.sampled_from([math.floor(bound) + 1, bound + 0.5])
    within = valid.filter(lambda value: type(value) in (int, float) and abs(value) < 2**53)
    for step in keyword_values(shapes, "multipleOf"):
        yield st.builds(lambda value, more: value + more, within, st.sampled_from([1, step / 2]))
    text = valid.map(lambda value: value if isinstance(value, str) and value else "a")
    minimum, maximum = sizes(shapes, "Length")
    if minimum:
        yield text.map(lambda value: value[: minimum - 1]) | st.just("")
    if maximum < _LONG * _LONG * 10:
        longer = st.integers(int(maximum) + 1, int(maximum) + 9)
        yield st.builds(lambda value, size: value.ljust(size, value[-1]), text, longer)
    if keyword_values(shapes, "pattern", "format", "enum", "const"):
        yield st.text() | text.map(str.swapcase) | _misspelt(text)


@st.composite
def _misspelt(draw: st.DrawFn, valid: Values) -> Any:
    text = draw(valid)
    at = draw(st.integers(0, len(text) - 1))
    return text[:at] + draw(st.text(max_size=1)) + text[at + 1 :]


def _joined(*parts: Values | str) -> Values:
    strategies = (st.just(part) if isinstance(part, str) else part for part in parts)
    return st.tuples(*strategies).map(lambda drawn: "".join(map(str, drawn)))


def _versioned(version: int) -> Values:
    return st.uuids(version=4).map(
        lambda strategies: f"{str(strategies)[:14]}{version}{str(strategies)[15:]}"
    )


_WORD = st.text(string.ascii_lowercase + string.digits, min_size=1, max_size=12)
# These domains are reserved for examples, so a service that contacts one reaches no real host.
_HOST = _joined(_WORD, ".example.", st.sampled_from(["com", "org", "net"]))
_PATH = st.lists(_WORD, max_size=3).map(lambda words: "/" + "/".join(words))
_URI = _joined(st.sampled_from(["https", "http"]), "://", _HOST, _PATH)
_ZONES = st.just(UTC) | st.integers(-48, 56).map(lambda at: timezone(timedelta(minutes=15 * at)))
_MOMENT = st.datetimes(timezones=_ZONES).map(lambda at: at.isoformat().replace("+00:00", "Z"))
_V4 = _joined(st.sampled_from(["192.0.2.", "198.51.100.", "203.0.113."]), st.integers(0, 255))
_V6 = _joined("2001:db8::", st.integers(1, 0xFFFF).map("{:x}".format))
_NETS = _joined(_V4, "/32"), _joined(_V6, "/128")
_FORMATS: Mapping[str, Values] = {
    "date": st.dates().map(str),
    "time": _MOMENT.map(lambda moment: moment.partition("T")[2]),
    "date-time": _MOMENT,
    "duration": _joined(
        "P", st.integers(0, 999), "DT", st.integers(0, 999), st.sampled_from("HMS")
    ),
    **dict.fromkeys(("email", "idn-email"), _joined(_WORD, "@", _HOST)),
    **dict.fromkeys(("hostname", "idn-hostname"), _HOST),
    "ipv4": _V4,
    "ipv6": _V6,
    "ipvanyaddress": _V4 | _V6,
    "ipv4network": _NETS[0],
    "ipv6network": _NETS[1],
    "ipvanynetwork": st.one_of(_NETS),
    **dict.fromkeys(("uri", "iri", "url"), _URI),
    **dict.fromkeys(("uri-reference", "iri-reference"), _PATH | _URI),
    "uuid": _versioned(4),
    **{f"uuid{version}": _versioned(version) for version in (1, 3, 4, 5, 6, 7, 8)},
    **dict.fromkeys(("byte", "base64"), st.binary().map(lambda it: base64.b64encode(it).decode())),
    "regex": _joined(_WORD, st.sampled_from(["", "*", "+", "?", "$"])),
    "json-pointer": st.just("") | _PATH,
    "relative-json-pointer": _joined(st.integers(0, 9), _PATH),
    "uri-template": _joined(_URI, st.sampled_from(["", "/{id}", "{?page}"])),
}
"""Strings that every common validator accepts for each format."""
