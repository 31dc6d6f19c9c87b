"""Parser callbacks that build the syntax tree nodes of expressions, strings and node selectors."""

import re
from dataclasses import replace
from itertools import groupby
from typing import Any

from planc.diagnostics.diagnostic import Related
from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.string_scanner import FORMAT, scan_string, unescape
from planc.syntax.traversal import with_fields
from planc.syntax.tree_builder.base import BuilderBase, Children, plain_text
from planc.syntax.tree_builder.plain_rules import node, node_with_items, sequence
from planc_vocabulary.decimals import parse_decimal
from planc_vocabulary.units import UNIT_MISSPELLINGS, UNITS

_FORMAT_PIECE = re.compile(r"\{(.+?)\}|[^{]+")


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
        return n.Number(span, parse_decimal(written) if "." in written else int(written))

    def quantity(self, span: Span, children: Children) -> n.Quantity:
        written: str = children[0]
        digits = len(written) - len(written.lstrip("0123456789_."))
        number, unit = written[:digits], written[digits:]
        if unit not in UNITS:
            unit = self._unknown_unit(span, number, unit)
        number = number.replace("_", "")[:40]
        return n.Quantity(span, parse_decimal(number) if "." in number else int(number), unit)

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
        found = FORMAT.search(self.source.text, start, end)
        if found and self.source.text[start : found.start()].strip():
            value = self.parse_interpolation(start, found.start())
            return value and n.Formatted(self.span(start, end), value, self._format(*found.span(1)))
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

    def _format(self, start: int, end: int) -> n.Text:
        parts: list[str | n.Expr | None] = []
        for piece in _FORMAT_PIECE.finditer(self.source.text, start, end):
            parts.append(self.parse_interpolation(*piece.span(1)) if piece[1] else piece[0])
        return n.Text(self.span(start, end), tuple(filter(None, parts)))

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
    range_of = node(n.Range)
    spread = node(n.Spread)
    unary = node(n.Unary)
    conditional = node(n.Conditional)
    slice = node(n.Slice)
    loop = node_with_items(n.Loop, after=2)
    comprehension = node_with_items(n.Comprehension, after=1)

    def starred(self, span: Span, children: Children) -> n.Starred:
        return n.Starred(span, children[-1])

    def tuple_of(self, span: Span, children: Children) -> n.ListLiteral | n.SplicedList:
        if any(isinstance(each, n.Starred) for each in children):
            return n.SplicedList(span, tuple(children))
        return n.ListLiteral(span, tuple(children))

    list = tuple_of

    def trailing_conditional(self, span: Span, children: Children) -> n.Conditional:
        then, condition, otherwise = children
        return n.Conditional(span, condition, then, otherwise)

    def bare_tuple(self, span: Span, children: Children) -> n.ListLiteral:
        return n.ListLiteral(span, tuple(children), bare=True)

    def list_comprehension(self, span: Span, children: Children) -> n.Comprehension:
        return n.Comprehension(span, children[0].item, children[0].loops)

    def unpacking(self, span: Span, children: Children) -> n.Unpacking:
        names = (f"({e.id})" if isinstance(e, n.Unpacking) else e.id for e in children)
        return n.Unpacking(span, ", ".join(names), tuple(children))

    def named_argument(self, span: Span, children: Children) -> n.NamedArgument:
        return n.NamedArgument(span, children[0].id, children[1])

    def function_call(self, span: Span, children: Children) -> n.Call:
        function, arguments, *by = children
        return n.Call(span, self._callable(function), arguments or (), *by)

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

    def quantifier_call(self, span: Span, children: Children) -> n.Call:
        word = self._prefix_span(span, len("all"))
        function = n.Name(word, self.source.text[word.start : word.end])
        return n.Call(span, function, children[0] or ())

    def set_literal(self, span: Span, children: Children) -> n.SetLiteral:
        return n.SetLiteral(span, self.tuple_of(span, children))

    set_comprehension = node(n.SetLiteral)

    def record(self, span: Span, children: Children) -> n.Expr:
        if children and isinstance(children[-1], n.Loop):
            (key, item), *loops = children
            return n.Comprehension(span, item, tuple(loops), key)
        if all(type(each) is tuple for each in children):
            return self._written_fields(span, children)
        parts: list[n.Expr] = []
        for is_written, run in groupby(children, lambda each: type(each) is tuple):
            entries = [*run]
            if is_written:
                parts.append(
                    self._written_fields(entries[0][0].span.to(entries[-1][1].span), entries)
                )
            else:
                parts += entries
        return n.MergedRecord(span, tuple(parts))

    def merged_record(self, span: Span, children: Children) -> Any:
        return children[-1]

    def _written_fields(self, span: Span, children: Children) -> n.Record:
        children = [(self._field_name(key), value) for key, value in children]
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

    field = sequence

    def _field_name(self, key: n.Expr) -> str | n.Text:
        if isinstance(key, n.Name):
            return key.id
        if isinstance(key, n.Text):
            plain = plain_text(key)
            return key if plain is None else plain
        written = f'"{{{self.source.text[key.span.start : key.span.end]}}}"'
        message = "the name of a field is a word or a string"
        self.report("PLC0156", key.span, message, help=f"write `{written}`", replace=written)
        return written

    def binary(self, span: Span, children: Children) -> n.Expr:
        left, op, right = children
        if op == "*" and (scaled := self._with_factor_in_window(left, right, span)):
            return scaled
        is_percent = isinstance(left, n.Quantity) and left.unit == "%"
        is_attached = isinstance(right, n.Number) and right.span.start == left.span.end + 1
        if op == "-" and is_percent and is_attached:
            message = "`%` could be a percent sign here, or the remainder of a division"
            help = "put spaces around the operator, as in `7 % -3` or `7% - 3`"
            self.report("PLC0333", span, message, help=help)
        # A choice from which nodes were then taken away would have fewer than it says.
        is_choice = op == "-" and isinstance(left, n.AnyOf)
        is_rolling = op in ("+", "-") and isinstance(left, n.EachOf)
        if (is_choice or is_rolling) and left.span.start == span.start:
            among = self.binary(left.of.span.to(span), [left.of, op, right])
            return n.AnyOf(span, left.count, among) if is_choice else n.EachOf(span, among)
        return n.Binary(span, op, left, right)

    def _with_factor_in_window(self, left: n.Expr, factor: n.Expr, span: Span) -> n.Expr | None:
        """A bare number is no moment, so the window of `throughput after 2 * lease` goes on."""
        if self.source.text[left.span.end :].lstrip().startswith(")"):
            return None
        longer = self.span(left.span.start, span.end)
        match left:
            case n.Binary() if right := self._with_factor_in_window(left.right, factor, span):
                return with_fields(left, span=longer, right=right)
            case n.Measure(window=n.Window() as window):
                side = "start" if window.end is None else "end"
                if isinstance(number := getattr(window, side), n.Number):
                    moment = n.Binary(self.span(number.span.start, span.end), "*", number, factor)
                    own = self.span(window.span.start, span.end)
                    window = with_fields(window, span=own, **{side: moment})
                    return with_fields(left, span=longer, window=window)
        return None

    def comparisons(self, span: Span, children: Children) -> n.Expr:
        """Build one comparison or a chain. `x not in y` is short for `not (x in y)`."""
        operands = tuple(each for each in children if not isinstance(each, str))
        runs = groupby(children, lambda each: isinstance(each, str))
        ops = tuple(" ".join(" ".join(words).split()) for is_op, words in runs if is_op)
        if len(ops) > 1:
            return n.Chain(span, operands, ops)
        compared = n.Binary(span, ops[0].removeprefix("not "), *operands)
        return compared if compared.op == ops[0] else n.Unary(span, "not", compared)

    # --- targets ---

    each_of = node(n.EachOf)
    all_of = node(n.AllOf)
    others = node(n.Others)

    any_of = node(n.AnyOf)

    def count_group(self, span: Span, children: Children) -> Any:
        """The parentheses are parsed like those of `any(...)`. The types refuse several counts."""
        (counts,) = children
        return counts[0] if len(counts) == 1 else n.ListLiteral(span, counts)

    def targets(self, span: Span, children: Children) -> Any:
        for at, target in enumerate(children):
            written = self.source.text[target.span.start : target.span.end]
            if isinstance(target, n.Binary) and (name := written.replace("-", "_")).isidentifier():
                self.report(
                    "PLC0128",
                    target.span,
                    "a name cannot contain a hyphen",
                    label="not one name",
                    help=f"the Compose service `{written}` is `{name}` in a plan; to subtract "
                    "nodes, put spaces around `-`",
                )
                children[at] = n.Name(target.span, name)
        return children[0] if len(children) == 1 else n.ListLiteral(span, tuple(children))

    def zone_of(self, span: Span, children: Children) -> n.ZoneOf:
        return n.ZoneOf(span, children[0].id, children[1])
