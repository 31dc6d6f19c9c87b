"""Printer that converts syntax tree nodes back to plan text, reusing the original source where
possible.

A parsed node prints as its source text, so a finding keeps the comments and line breaks of the plan
that it was derived from. An edited copy of a parsed node prints as that text with the changed
children spliced in. A generated expression, fault or operation prints from its fields, as do the
few other statements that commands generate.
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from decimal import Decimal
from functools import lru_cache
from typing import Any

from planc.source.load import HIDDEN, from_text
from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax import parse
from planc.syntax.printer.generated_nodes import GENERATED, PLAIN_KEY
from planc.syntax.request_path_fixes import fix_path
from planc.syntax.string_scanner import DATA
from planc.syntax.traversal import fields, walk
from planc.vocabulary.faults import FAULTS

Sources = Mapping[str, str]
"""Source texts by the paths that spans refer to."""
_Edit = tuple[int, int, str]
"""The start and end offsets of a range of source text, and its replacement."""
_ITEM_LISTS = ("body", "loops")
"""Fields from which an edit may remove items. An edit may also append items to a body."""
_ESCAPES = {"\\": "\\\\", '"': '\\"', "{": "{{", "}": "}}", "\n": "\\n", "\t": "\\t"}
_FOREIGN_IN_PATH = re.compile(r"[$#<]|\{\{|(?<=[/=]):|%(?=[sd]|$)|(?<=^/)/")
"""The parser takes `$top` or `/:id` for another tool's parameter, and `//a` for a host."""
(
    _IF, _OR, _AND, _NOT, _COMPARISON, _RANGE, _UNION, _EXCLUSION, _INTERSECTION, _SUM, _PRODUCT,
    _SIGN, _POWER, _TARGET, _ATOM,
) = range(15)  # fmt: skip
"""The precedences of the grammar's expressions, from the loosest."""
_BINARY = {"or": _OR, "and": _AND, "+": _SUM, "-": _SUM, "**": _POWER}
_BINARY |= {"|": _UNION, "^": _EXCLUSION, "&": _INTERSECTION}
_BINARY |= dict.fromkeys(("*", "/", "//", "%"), _PRODUCT)


class SyntaxPrinter:
    """Prints nodes as valid, unformatted plan text."""

    def __init__(self, sources: Sources) -> None:
        self._sources = sources

    def text(self, node: n.Node) -> str:
        if node.span == GENERATED:
            return self._generated(node)
        source = self._sources[node.span.path]
        original = _parsed_nodes(node.span.path, source)[type(node), node.span]
        if node == original:
            return source[node.span.start : node.span.end]
        return self._edited(original, node, source)

    def one_line(self, node: n.Node) -> str:
        return " ".join(self.text(node).split())

    def file_with(self, node: n.Node) -> str:
        """Return the whole source file of an edited node, with the edits applied."""
        source = self._sources[node.span.path]
        return source[: node.span.start] + self.text(node) + source[node.span.end :]

    def _edited(self, original: n.Node, edited: n.Node, source: str) -> str:
        edits: list[_Edit] = []
        appended: list[n.Node] = []
        for field, old in fields(original).items():
            new = getattr(edited, field)
            if field in _ITEM_LISTS and isinstance(old, tuple):
                remaining = {item.span: item for item in new}
                for item in old:
                    if item.span in remaining:
                        edits += self._replacements(item, remaining.pop(item.span))
                    else:
                        edits.append((item.span.start, _end_with_comment(item, source), ""))
                appended += (item for item in new if item.span in remaining)
            else:
                edits += self._replacements(old, new, _needed_precedence(edited, field))
        parts, position = [], original.span.start
        for start, end, replacement in sorted(edits):
            parts += [source[position:start], replacement]
            position = end
        text = "".join([*parts, source[position : original.span.end]])
        if not appended:
            return text
        return "\n".join([text.removesuffix("}").rstrip(), *map(self.text, appended), "}"])

    def _replacements(self, old: Any, new: Any, needed: int = _IF) -> Iterator[_Edit]:
        if old == new:
            return
        if isinstance(old, n.Node):
            # If the old operand needed parentheses, they are still around its place.
            needed = _IF if _precedence(old) < needed else needed
            yield old.span.start, old.span.end, self._operand(new, needed)
        else:
            for old_item, new_item in zip(old, new, strict=True):
                yield from self._replacements(old_item, new_item, needed)

    def _operand(self, node: n.Node, needed: int) -> str:
        return f"({self.text(node)})" if _precedence(node) < needed else self.text(node)

    def _generated(self, node: n.Node) -> str:
        text = self.text

        def operand(field: str) -> str:
            child = getattr(node, field)
            # Saved findings have these parentheses, and are recognized by their text.
            if isinstance(node, n.Index | n.Unary) and child.span != GENERATED:
                return f"({text(child)})"
            return self._operand(child, _needed_precedence(node, field))

        match node:
            case n.Name(id=identifier):
                return identifier
            case n.NoneLiteral():
                return "none"
            case n.Bool(value=is_true):
                return "true" if is_true else "false"
            case n.Number(value=value):
                return _number(value)
            case n.Quantity(value=value, unit=unit):
                return _number(value) + unit
            case n.Text(parts=parts):
                return f'"{"".join(map(self._text_part, parts))}"'
            case n.ListLiteral(items=items, bare=is_bare):
                return self._list(items) if is_bare else f"[{self._list(items)}]"
            case n.SplicedList(items=spliced):
                return f"[{', '.join(map(text, spliced))}]"
            case n.Starred():
                return f"*{self._operand(node.value, _RANGE)}"
            case n.Record(fields=pairs):
                inside = ", ".join(f"{self._key(key)}: {text(each)}" for key, each in pairs)
                return f"{{ {inside} }}" if pairs else "{}"
            case n.Formatted(value=inserted, specification=specification):
                pieces = (
                    e if isinstance(e, str) else f"{{{text(e)}}}" for e in specification.parts
                )
                return f"{text(inserted)}:{''.join(pieces)}"
            case n.Attribute(name=member):
                return f"{operand('value')}.{member}"
            case n.Index(index=index):
                return f"{operand('value')}[{text(index)}]"
            case n.Slice(start=start, stop=stop, step=step):
                bounds = (start, stop, step) if step else (start, stop)
                return f"{operand('value')}[{':'.join(text(e) if e else '' for e in bounds)}]"
            case n.NamedArgument(name=parameter, value=argument):
                return f"{parameter} = {text(argument)}"
            case n.PythonCall(reference=reference, arguments=None):
                return f"python {text(reference)}"
            case n.PythonCall(reference=reference, arguments=passed):
                return f"python {text(reference)}({self._list(passed or ())})"
            case n.Comprehension(item=item, loops=loops, key=None):
                return f"[{text(item)} {' '.join(map(text, loops))}]"
            case n.Comprehension(item=item, loops=loops, key=key) if key is not None:
                return f"{{ ({text(key)}): {text(item)} {' '.join(map(text, loops))} }}"
            case n.Loop(name=pattern, conditions=conditions):
                filters = "".join(f" if {self._operand(each, _OR)}" for each in conditions)
                return f"for {text(pattern)} in {operand('values')}{filters}"
            case n.Chain(operands=operands, ops=ops):
                first, *rest = (self._operand(each, _RANGE) for each in operands)
                return first + "".join(f" {op} {e}" for op, e in zip(ops, rest, strict=True))
            case n.Call(function=function, arguments=arguments, by=by):
                return f"{text(function)}({self._list(arguments)}{f' by {by}' if by else ''})"
            case n.Unary(op=op):
                return f"not {operand('operand')}" if op == "not" else f"-{operand('operand')}"
            case n.Binary(op=op):
                return f"{operand('left')} {op} {operand('right')}"
            case n.Range():
                return f"{operand('low')}..{operand('high')}"
            case n.Spread():
                return f"{operand('center')} +/- {operand('spread')}"
            case n.Conditional(condition=condition, then=then, otherwise=otherwise):
                return f"if {text(condition)} then {text(then)} else {text(otherwise)}"
            case n.AnyOf(count=None):
                return f"any of {operand('of')}"
            case n.AnyOf():
                return f"any {operand('count')} of {operand('of')}"
            case n.AllOf():
                return f"all of {operand('of')}"
            case n.EachOf():
                return f"each of {operand('of')}"
            case n.ZoneOf(zone=zone):
                return f"zone {zone} of {operand('of')}"
            case n.Others():
                return "others"
            case n.Links(form="of", a=nodes):
                return f"links of {text(nodes)}"
            case n.Links(form="to", a=source, b=target) if target is not None:
                return f"links {text(source)} -> {text(target)}"
            case n.Links(form="between", a=one, b=other) if other is not None:
                return f"links between {text(one)} and {text(other)}"
            case n.Fault():
                return self._fault(node)
            case n.Operation(action=n.HttpCall() | n.GrpcCall() as request):
                return self._operation(node, request)
            case n.CallStatement(call=call, poll=poll):
                return text(call) + self._clauses({"until": poll})
            case n.Poll(until=condition, every=every, within=within):
                return text(condition) + self._clauses({"every": every, "within": within})
            case n.Together(body=body):
                return "\n".join(("together {", *map(text, body), "}"))
            case n.AfterScenario(body=body):
                return "\n".join(("after scenario {", *map(text, body), "}"))
            case n.ExploreTogether(duration=limit, body=entries):
                head = f"explore together{self._clauses({'for': limit})} {{"
                return "\n".join((head, *map(text, entries), "}"))
            case n.Wait(duration=duration):
                return f"wait {text(duration)}"
            case n.Let(name=variable, value=assigned, poll=poll):
                return f"let {text(variable)} = {text(assigned)}{self._clauses({'until': poll})}"
            case n.WaitUntil(condition=condition, within=within):
                return f"wait until {text(condition)} within {text(within)}"
            case n.Eventually(within=within, condition=condition):
                return f"eventually within {text(within)} {text(condition)}"
            case n.Cluster(name=cluster, body=lines):
                return "\n".join((f"cluster {text(cluster)} {{", *map(text, lines), "}"))
            case n.Nodes(count=count, service=service, label=None, zone=None, spare=False):
                return f"nodes {text(count)} of {text(service)}"
            case n.Workload(name=workload, cluster=loaded, body=settings):
                head = f"workload {text(workload)}{self._clauses({'on': loaded})} {{"
                return "\n".join((head, *map(text, settings), "}"))
            case n.Setting(word="client", arguments=(client,)):
                # Without indentation, it would be parsed as the plan's next declaration.
                return f"  client {text(client)}"
            case n.Setting(word="set", arguments=(parameter, value)):
                return f"set {text(parameter)} = {text(value)}"
        raise TypeError(f"cannot print the generated node {node!r}")

    def _text_part(self, part: str | n.Expr) -> str:
        if isinstance(part, str):
            return "".join(map(_escaped, part))
        inside = self.text(part)
        # The scanner would take `{{ a: 1 }}` for literal braces, and `{"a':"}` for unescaped JSON.
        is_ambiguous = inside.startswith("{") or DATA.match(inside)
        return f"{{({inside})}}" if is_ambiguous else f"{{{inside}}}"

    def _key(self, key: str | n.Text) -> str:
        if isinstance(key, n.Text):
            return self.text(key)
        return key if PLAIN_KEY.fullmatch(key) else f'"{self._text_part(key)}"'

    def _list(self, nodes: Iterable[n.Node]) -> str:
        return ", ".join(map(self.text, nodes))

    def _clauses(self, clauses: Mapping[str, n.Node | None]) -> str:
        """Print each part that is present after its keyword, as in ` for 5s every 1s`."""
        return "".join(f" {word} {self.text(each)}" for word, each in clauses.items() if each)

    def _operation(self, node: n.Operation, request: n.HttpCall | n.GrpcCall) -> str:
        """Print an operation with the clauses that `planc init` generates."""
        names = [each.id for each in node.parameters]
        pairs = zip(node.roles, names, strict=True)
        declared = [f"{role.id} {each}" if role else each for role, each in pairs]
        for position, default in enumerate(node.defaults, -len(node.defaults)):
            declared[position] += f" = {self.text(default)}"
        parameters = ", ".join(declared)
        if isinstance(request, n.GrpcCall):
            text = self._clauses({f"grpc {request.method.parts[0]}": request.message})
        else:
            text = f" {request.method} {self._path(request.url, names)}"
            text += "".join(f" header {self.text(k)} {self.text(v)}" for k, v in request.headers)
            text += self._clauses({"json": request.json, "body": request.body})
            text += self._clauses({"form": request.form_fields, "multipart": request.multipart})
        text += self._clauses({"returns": node.returns, "unknown when": node.unknown_when})
        return f"{node.name.id}({parameters}){text}"

    def _path(self, url: n.Expr, parameters: Sequence[str]) -> str:
        """Print a path, with escapes where the parser would report a mistake, as for `?$top=5`."""
        if not isinstance(url, n.Text):
            return self.text(url)
        parts = [self._text_part(each) for each in url.parts]
        if fix_path("".join(parts), parameters):
            for at, each in enumerate(url.parts):
                if isinstance(each, str):
                    parts[at] = _FOREIGN_IN_PATH.sub(lambda e: f"\\x{ord(e[0][0]):x}", parts[at])
        return f'"{"".join(parts)}"'

    def _fault(self, fault: n.Fault) -> str:
        """Print a fault with the template from which its grammar rule is also derived."""
        targets = iter(fault.targets)
        slots = {"links": fault.links, "pattern": fault.pattern, "status": fault.pattern}

        def fill(slot: str) -> str:
            value = next(targets, None) if slot == "nodes" else slots.get(slot, fault.amount)
            return "" if value is None else self.text(value)

        if fault.kind == "partition":  # The template has two sides, but any number is valid.
            text = "partition " + " | ".join(map(self.text, fault.targets))
        else:
            text = FAULTS[fault.kind].render(fill)
        text += f" on port {fault.port.id}" if fault.port is not None else ""
        if (step := fault.trigger) is not None:
            subject = "it" if step.subject is None else self.text(step.subject)
            text += f" {step.moment} {subject} {step.verb} {self.text(step.label)}"
            text += self._clauses({"to": step.peer, "occurrence": step.occurrence})
        return text + self._clauses({"for": fault.duration, "every": fault.every})


def _precedence(node: n.Node) -> int:
    match node:
        case n.Conditional():
            return _IF
        case n.Binary(op=op):
            return _BINARY.get(op, _COMPARISON)
        case n.Unary(op=op):
            return _NOT if op == "not" else _SIGN
        case n.Chain():
            return _COMPARISON
        case n.Range() | n.Spread():
            return _RANGE
        case n.AnyOf() | n.AllOf() | n.EachOf() | n.ZoneOf():
            return _TARGET
    return _ATOM


def _needed_precedence(parent: n.Node, field: str) -> int:
    """Return the loosest expression that a field holds without parentheses: a sum in `a + b..c`."""
    own = _precedence(parent)
    match parent, field:
        case (n.Attribute() | n.Index() | n.Slice(), "value") | (n.Binary(op="**"), "left"):
            return _ATOM
        case n.Loop(), _:
            return _OR
        case n.Binary(), "left" if own != _COMPARISON:
            return own
        case n.Unary(op="not"), _:
            return own
        case n.Range() | n.Spread(), _:
            return _SUM
        case n.Binary() | n.Chain() | n.Unary(), _:
            return own + 1
    return _TARGET if own == _TARGET else _IF


def _escaped(character: str) -> str:
    if character.isprintable() and not HIDDEN.match(character):
        return _ESCAPES.get(character, character)
    code = ord(character)
    return _ESCAPES.get(character, f"\\u{code:04x}" if code <= 0xFFFF else f"\\U{code:08x}")


def _number(value: float) -> str:
    """Format a number exactly, and without an exponent, which the plan language does not have."""
    digits = f"{Decimal(repr(value)):f}"
    return digits if isinstance(value, int) or "." in digits else f"{digits}.0"


def _end_with_comment(item: n.Node, source: str) -> int:
    """Return the offset at which an item ends, including a comment on the same line."""
    rest = source[item.span.end :].partition("\n")[0]
    return item.span.end + (len(rest) if rest.lstrip().startswith("#") else 0)


@lru_cache(maxsize=256)
def _parsed_nodes(path: str, source: str) -> dict[tuple[type[n.Node], Span], n.Node]:
    tree, _ = parse(from_text(source, path))
    return {(type(node), node.span): node for node in walk(tree)}
