"""Parser callbacks that build the syntax tree nodes of expressions, strings and node selectors."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from planc.diagnostics.diagnostic import Related
from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.string_scanner import scan_string, unescape
from planc.syntax.tree_builder.base import BuilderBase, Children, plain_text
from planc.syntax.tree_builder.plain_rules import node, node_with_items, sequence
from planc_vocabulary.units import UNIT_MISSPELLINGS, UNITS


class Expressions(BuilderBase):
    def parse_interpolation(self, start: int, end: int) -> n.Expr | None:
        """Parse the expression of an interpolation. Return None if it has a syntax error."""
        raise NotImplementedError

    # --- names and numbers ---

    name = node(n.Name)
    soft_name = node(n.Name)
    operation_word = node(n.Name)
    variable_word = node(n.Name)
    status_word = node(n.Name)
    id = node(n.Name)
    true = node(n.Bool, True)
    false = node(n.Bool, False)
    none = node(n.NoneLiteral)

    def plain(self, span: Span, children: Children) -> n.Name:
        return n.Name(span, ".".join(children))

    def dotted(self, span: Span, children: Children) -> n.Name | n.Attribute:
        value: n.Name | n.Attribute = n.Name(self._prefix_span(span, len(children[0])), children[0])
        if len(children) == 1:
            return value
        for word in children[1:]:
            end = self.source.text.index(word, value.span.end) + len(word)
            value = n.Attribute(self.span(span.start, end), value, word)
        return value

    def _prefix_span(self, span: Span, length: int) -> Span:
        return self.span(span.start, span.start + length)

    def number(self, span: Span, children: Children) -> n.Number:
        written = children[0].replace("_", "")
        if len(written) > 40:
            self.report(
                "PLC0132", span, "the number has too many digits", label="more than 40 digits"
            )
            written = "0"
        return n.Number(span, float(written) if "." in written else int(written))

    def quantity(self, span: Span, children: Children) -> n.Quantity:
        written: str = children[0]
        digits = len(written) - len(written.lstrip("0123456789_."))
        number, unit = written[:digits], written[digits:]
        if unit not in UNITS:
            unit = self._unknown_unit(span, number, unit)
        number = number.replace("_", "")[:40]
        return n.Quantity(span, float(number) if "." in number else int(number), unit)

    def _unknown_unit(self, span: Span, number: str, unit: str) -> str:
        suggestion = UNIT_MISSPELLINGS.get(unit) or UNIT_MISSPELLINGS.get(unit.lower())
        if suggestion is None and unit.lower() in UNITS:
            suggestion = unit.lower()
        help = (
            f"did you mean `{number}{suggestion}`?"
            if suggestion
            else "units: us ms s min h d, B KB MB GB KiB MiB GiB, /s /min /h, Kbit/s Mbit/s MB/s, %"
        )
        self.report(
            "PLC0131",
            self.span(span.start + len(number), span.end),
            f"`{unit}` is not a unit",
            label="unknown unit",
            help=help,
            replace=suggestion,
        )
        return suggestion or "s"

    # --- strings ---

    def text(self, span: Span, children: Children) -> n.Text:
        text = self.source.text
        if not text.startswith('"', span.start):
            return n.Text(span, ())
        shape = scan_string(text, span.start, span.end)
        start, end = shape.inner
        if shape.data is not None:
            self._data(shape.data)
            return n.Text(span, (text[start:end],), shape.triple)
        if not shape.interpolations and not shape.stray and shape.unclosed_interpolation is None:
            plain = self._unescaped(start, end)
            return n.Text(span, (plain,) if plain else (), shape.triple)
        if shape.unclosed_interpolation is not None:
            self._report_unclosed_interpolation(shape.unclosed_interpolation)
            return n.Text(span, (text[start:end],), shape.triple)
        for position in shape.stray:
            self.report(
                "PLC0122",
                self.span(position, position + 1),
                "unmatched `}` in a string",
                label="no matching `{`",
                help="write `}}` for a literal brace",
                replace="}}",
            )
        return n.Text(span, tuple(self._parts(start, end, shape.interpolations)), shape.triple)

    def _parts(
        self, start: int, end: int, interpolations: list[tuple[int, int]]
    ) -> list[str | n.Expr]:
        parts: list[str | n.Expr] = []
        position = start
        for interpolation_start, interpolation_end in interpolations:
            if plain := self._unescaped(position, interpolation_start - 1):
                parts.append(plain)
            if (
                value := self._interpolation_part(interpolation_start, interpolation_end)
            ) is not None:
                parts.append(value)
            position = interpolation_end + 1
        if plain := self._unescaped(position, end):
            parts.append(plain)
        return parts

    def _interpolation_part(self, start: int, end: int) -> n.Expr | None:
        if self.source.text[start:end].strip():
            return self.parse_interpolation(start, end)
        self.report(
            "PLC0121",
            self.span(start - 1, end + 1),
            "empty interpolation",
            label="no expression between the braces",
            help="write `{{}}` for literal braces",
            replace="{{}}",
        )
        return None

    def _data(self, position: int) -> None:
        """Report an unescaped JSON brace. All occurrences in a file share one diagnostic."""
        for place, known in enumerate(self.found):
            if known.code == "PLC0155":
                occurrence = Related(self.span(position, position + 1), "another one is here")
                self.found[place] = replace(known, related=(*known.related, occurrence))
                return
        self.report(
            "PLC0155",
            self.span(position, position + 1),
            "this brace starts an interpolation, but no expression follows",
            label="unescaped brace",
            help="write `{{` and `}}` for the braces of JSON or of a configuration; a "
            "triple-quoted string can also contain quotes",
        )

    def _report_unclosed_interpolation(self, position: int) -> None:
        self.report(
            "PLC0120",
            self.span(position, position + 1),
            "this interpolation is not closed",
            label="no `}` follows in this string",
            help="write `{{` for a literal brace",
        )

    def _unescaped(self, start: int, end: int) -> str:
        bad: list[int] = []
        value = unescape(self.source.text[start:end], bad)
        for offset in bad:
            place = self.span(start + offset, min(start + offset + 2, end))
            self.report(
                "PLC0123",
                place,
                f"`{self.source.text[place.start : place.end]}` is not an escape sequence",
                label="unknown escape",
                help='write `\\\\` for a backslash; escapes are \\n \\t \\r \\" \\\\ \\xNN \\uNNNN',
            )
        return value

    def peers(self, span: Span, children: Children) -> n.PeersText:
        if children[1] is None:
            return n.PeersText(span, children[0], None, children[2])
        separator = plain_text(children[1])
        if separator is None:
            self.report(
                "PLC0124",
                children[1].span,
                "the separator after `join` must be a literal string",
                label="contains an interpolation",
                help='write a literal: join ","',
            )
        return n.PeersText(span, children[0], separator or "", children[2])

    # --- operators and collections ---

    attribute = node(n.Attribute)
    index = node(n.Index)
    arguments = sequence
    parameters = sequence
    list = node_with_items(n.ListLiteral)
    range_of = node(n.Range)
    spread = node(n.Spread)
    unary = node(n.Unary)
    conditional = node(n.Conditional)

    def function_call(self, span: Span, children: Children) -> n.Call:
        return n.Call(span, self._callable(children[0]), children[1] or ())

    def function_call_by(self, span: Span, children: Children) -> n.Call:
        return n.Call(span, self._callable(children[0]), (children[1],), children[2])

    def _callable(self, value: n.Expr) -> n.Name | n.Attribute:
        if isinstance(value, n.Name | n.Attribute):
            return value
        self.report(
            "PLC0133",
            value.span,
            "only a name can be called",
            label="not a function name",
            help="functions: count, sum, leader, followers, ...",
        )
        return n.Name(value.span, "")

    def any_call(self, span: Span, children: Children) -> n.Call:
        return n.Call(span, n.Name(self._prefix_span(span, 3), "any"), children[0] or ())

    def all_call(self, span: Span, children: Children) -> n.Call:
        return n.Call(span, n.Name(self._prefix_span(span, 3), "all"), children[0] or ())

    def record(self, span: Span, children: Children) -> n.Record:
        seen: set[tuple[type, str]] = set()
        for name, value in children:
            key = (
                name if isinstance(name, str) else self.source.text[name.span.start : name.span.end]
            )
            if (type(name), key) in seen:
                self.report(
                    "PLC0134",
                    value.span,
                    f"the field `{key}` appears twice in one record",
                    label="the second value",
                    help="remove one of them",
                )
            seen.add((type(name), key))
        return n.Record(span, tuple(children))

    def field(self, span: Span, children: Children) -> tuple[str | n.Text, n.Expr]:
        key, value = children
        if isinstance(key, n.Name):
            return key.id, value
        plain = plain_text(key)
        return key if plain is None else plain, value

    def binary(self, span: Span, children: Children) -> n.Binary:
        return n.Binary(span, children[1], children[0], children[2])

    def negated_search(self, span: Span, children: Children) -> n.Unary:
        """`x not in y` is short for `not (x in y)`."""
        left, negation, *rest = children
        return n.Unary(span, negation, self.binary(span, [left, *rest]))

    # --- targets ---

    any_of = node(n.AnyOf)
    each_of = node(n.EachOf)
    all_of = node(n.AllOf)
    others = node(n.Others)

    def targets(self, span: Span, children: Children) -> Any:
        return children[0] if len(children) == 1 else n.ListLiteral(span, tuple(children))

    def zone_of(self, span: Span, children: Children) -> n.ZoneOf:
        return n.ZoneOf(span, children[0].id, children[1])
