"""Hypothesis strategies for values that a JSON schema accepts or rejects.

A strategy is only an approximation, so every value is validated against the schema before it is
used.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from functools import partial
from itertools import islice
from typing import Any

from hypothesis import strategies as st

from planc_runtime.engine.inputs.scalar_strategies import (
    Shapes,
    Values,
    keyword_values,
    near_misses,
    numbers,
    sizes,
    strings,
)
from planc_runtime.plan.schema import Schema, identity, of_item, of_property
from planc_vocabulary.schemas import NOTHING, ONLY_IN, TYPES, Shape, as_type_list

_MANY = 5
"""The maximum length of a list whose schema sets no limit."""
_LONG = 50
"""Longer lists repeat their items, because Hypothesis does not generate large values."""
_DEEP = 5
"""From this depth on, values have only their required parts, so that recursion ends."""
_DEEPEST = 20
_MAX_VARIANTS = 200
"""The maximum number of combinations of a schema's alternatives that are used."""
_PLAIN: Mapping[str, Values] = {
    "null": st.none(),
    "boolean": st.booleans(),
    "integer": st.integers(),
    "number": st.floats(allow_nan=False, allow_infinity=False),
    "string": st.text(),
}
_ANYTHING: Values = st.recursive(
    st.one_of(*_PLAIN.values()),
    lambda inner: st.lists(inner, max_size=_MANY) | st.dictionaries(st.text(), inner, max_size=3),
    max_leaves=_MANY,
)
_KEYWORDS = {
    "object": "properties required additionalProperties patternProperties propertyNames"
    " minProperties maxProperties dependentRequired dependentSchemas unevaluatedProperties",
    "array": "items prefixItems contains minItems maxItems uniqueItems unevaluatedItems",
    "string": "pattern format minLength maxLength",
    "number": "minimum maximum exclusiveMinimum exclusiveMaximum multipleOf",
}


def like(schema: Any) -> Values:
    """Return valid values. An object whose schema lists properties gets no other properties."""
    whole = Schema(schema, "request")
    return _StrategyBuilder(whole).like([whole.top], 0)


def unlike(schema: Any) -> Values:
    """Return invalid values, most of which violate a single constraint.

    An almost valid value reaches deeper into a service than an obviously invalid one.
    """
    whole = Schema(schema, "request", lenient=True)
    return _StrategyBuilder(whole).unlike([whole.top], 0)


class _StrategyBuilder:
    def __init__(self, schema: Schema) -> None:
        self._schema = schema
        self._made: dict[tuple[bool, int, str], Values] = {}
        """Cache of strategies, because schemas refer to the same subschemas many times."""

    def like(self, shapes: Shapes, depth: int) -> Values:
        shapes = [shape for shape in shapes if shape]
        if not shapes:
            return _ANYTHING
        if depth > _DEEPEST or NOTHING in shapes:
            return st.nothing()
        key = (True, depth, repr(shapes))
        if key not in self._made:
            made = [self._right(way, depth) for way in islice(self._ways(shapes), _MAX_VARIANTS)]
            self._made[key] = st.one_of(made).filter(partial(self._fits, shapes))
        return self._made[key]

    def unlike(self, shapes: Shapes, depth: int) -> Values:
        if not any(shapes):
            return st.nothing()
        key = (False, depth, repr(shapes))
        if key not in self._made:
            ways = islice(self._ways(shapes), _MAX_VARIANTS)
            near = st.one_of([each for way in ways for each in self._wrong(way, depth)])
            # `one_of` cannot weight its alternatives, even if one is repeated.
            made = st.integers(0, 4).flatmap(lambda at: near if at else _ANYTHING)
            made = _ANYTHING if near.is_empty else made
            self._made[key] = made.filter(lambda value: not self._fits(shapes, value))
        return self._made[key]

    def _fits(self, shapes: Shapes, value: Any) -> bool:
        return all(self._schema.accepts(value, shape) for shape in shapes)

    def _ways(self, shapes: Shapes) -> Iterator[Shapes]:
        """Yield the schemas that apply together, for each combination of alternatives."""
        if not shapes:
            yield []
            return
        first, rest = dict(shapes[0]), list(shapes[1:])
        if "$ref" in first:
            rest.append(self._schema.referred(first))
        rest += first.get("allOf", ())
        if "discriminator" in first:
            rest.append({"required": [first["discriminator"]["propertyName"]]})
        if "if" in first:
            met = {"allOf": [first["if"], first.get("then", {})]}
            rest.append({"anyOf": [met, first.get("else", {})]})
        if "oneOf" in first:
            rest.append({"anyOf": first["oneOf"]})
        for chosen in first.get("anyOf", [None]):
            for way in self._ways(rest if chosen is None else [chosen, *rest]):
                yield [first, *way]

    # --- valid values

    def _right(self, way: Shapes, depth: int) -> Values:
        if choices := [
            *([each] for each in keyword_values(way, "const")),
            *keyword_values(way, "enum"),
        ]:
            return st.one_of([st.just(each) for each in choices[0] if self._fits(way, each)])
        return st.one_of([self._of_type(kind, way, depth) for kind in _types(way)])

    def _of_type(self, kind: str, way: Shapes, depth: int) -> Values:
        match kind:
            case "integer" | "number":
                return numbers(way, whole=kind == "integer")
            case "string":
                return strings(way)
            case "array":
                return self._array(way, depth)
            case "object":
                return self._object(way, depth)
        return _PLAIN[kind]

    def _array(self, way: Shapes, depth: int) -> Values:
        least, most = sizes(way, "Items")
        fixed = max(map(len, keyword_values(way, "prefixItems")), default=0)
        if depth >= _DEEP:
            most = min(most, max(least, len(keyword_values(way, "contains"))))
        if least > most:
            return st.nothing()
        if most == 0:
            return st.builds(list)
        first = [self.like(_items(way, at), depth + 1) for at in range(int(min(fixed, most)))]
        wanted = [self.like([*_items(way, fixed), shape["contains"]], depth + 1)
                  for shape in way if "contains" in shape
                  for _ in range(shape.get("minContains", 1))]  # fmt: skip
        given = len(first) + len(wanted)
        fewest = max(0, least - given)
        room = max(0, int(most) - given) if most <= _LONG else fewest + _MANY
        item = self.like(_items(way, fixed), depth + 1)
        if item.is_empty:
            others: Values = st.nothing() if fewest else st.builds(list)
        elif any(keyword_values(way, "uniqueItems")):
            others = st.lists(item, min_size=fewest, max_size=room, unique_by=identity)
        elif fewest > _LONG:
            others = st.lists(item, min_size=1).map(lambda some: (some * fewest)[:fewest])
        else:
            others = st.lists(item, min_size=fewest, max_size=room)
        return st.builds(lambda some, more: [*some, *more], st.tuples(*first, *wanted), others)

    def _object(self, way: Shapes, depth: int) -> Values:
        least, most = sizes(way, "Properties")
        needed = [name for names in keyword_values(way, "required") for name in names]
        names = needed if depth >= _DEEP and not least else _names(way)
        known = {name: self.like(_properties(way, name), depth + 1) for name in names}
        required = {name: known.pop(name) for name in dict.fromkeys(needed)}
        optional = {name: made for name, made in known.items() if not made.is_empty}
        named: Values = st.fixed_dictionaries(required, optional=optional)
        is_map = not _names(way) and not any(keyword_values(way, "properties"))
        lacking = max(0, least - len(required) - len(optional))
        if not lacking and not (is_map and depth < _DEEP):
            return named
        room = int(max(lacking, min(most - len(required), lacking + 3)))
        pairs = self._further(way, depth)
        if pairs.is_empty:
            return st.nothing() if lacking else named
        further = st.lists(pairs, min_size=lacking, max_size=room, unique_by=lambda pair: pair[0])
        return st.builds(lambda some, more: {**dict(more), **some}, named, further)

    def _further(self, way: Shapes, depth: int) -> Values:
        """Return (name, value) pairs for properties that no schema lists."""
        rules = [{"type": "string"}, *keyword_values(way, "propertyNames")]
        patterns = [each for table in keyword_values(way, "patternProperties") for each in table]
        names = [self.like([*rules, {"pattern": each}], depth + 1) for each in patterns]
        if NOTHING not in keyword_values(way, "additionalProperties"):
            names.append(self.like(rules, depth + 1))
        return st.one_of(names).flatmap(
            lambda name: st.tuples(st.just(name), self.like(_properties(way, name), depth + 1))
        )

    # --- almost valid values

    def _wrong(self, way: Shapes, depth: int) -> Iterator[Values]:
        right, kinds = self._right(way, depth), _types(way)
        yield from near_misses(way, right)
        if keyword_values(way, "not", "oneOf", "if", "dependentSchemas"):
            yield right
        for ruled_out in keyword_values(way, "not"):
            yield self.like([ruled_out], depth)
        if "object" in kinds and keyword_values(way, *_KEYWORDS["object"].split()):
            yield self._object(way, depth).flatmap(partial(self._broken_object, way, depth))
        if "array" in kinds and keyword_values(way, *_KEYWORDS["array"].split()):
            yield self._array(way, depth).flatmap(partial(self._broken_array, way, depth))

    def _broken_object(self, way: Shapes, depth: int, right: dict[str, Any]) -> Values:
        def having(name: str, values: Values) -> Values:
            return values.map(lambda value: {**right, name: value})

        def wrong(name: str) -> Values:
            return having(name, self.unlike(_properties(way, name), depth + 1))

        def without(name: str) -> dict[str, Any]:
            return {other: value for other, value in right.items() if other != name}

        made = [st.just(without(name)) for name in right if not self._fits(way, without(name))]
        if depth < _DEEPEST:
            made += map(wrong, dict.fromkeys([*_names(way), *right]))
        if any(
            keyword_values(way, "additionalProperties", "unevaluatedProperties", "propertyNames")
        ):
            made.append(st.text().flatmap(lambda name: having(name, _ANYTHING)))
        if (most := sizes(way, "Properties")[1]) < _LONG:
            some = next(iter(right.values()), None)
            made.append(st.just({**{f"p{at}": some for at in range(int(most) + 1)}, **right}))
        return st.one_of(made)

    def _broken_array(self, way: Shapes, depth: int, right: list[Any]) -> Values:
        def wrong(at: int) -> Values:
            values = self.unlike(_items(way, at), depth + 1)
            return values.map(lambda value: [*right[:at], value, *right[at + 1 :]])

        least, most = sizes(way, "Items")
        made = [wrong(at) for at in range(min(len(right), _MANY) + 1) if depth < _DEEPEST]
        if least or keyword_values(way, "contains"):
            made.append(st.just(right[: max(0, least - 1)]))
        if right and any(keyword_values(way, "uniqueItems", "maxContains")):
            made.append(st.just([*right[: max(1, int(min(most - 1, len(right))))], right[0]]))
        if most < _LONG**3:
            item = self.like(_items(way, len(right)), depth + 1)
            more = int(most) + 1 - len(right)
            made.append((_ANYTHING if item.is_empty else item).map(lambda it: right + [it] * more))
        return st.one_of(made)


def _types(way: Shapes) -> list[str]:
    """Return the types that the schemas accept, inferred from their keywords if they name none."""
    named = [as_type_list(each) for each in keyword_values(way, "type")]
    if not named:
        spoken = [kind for kind, words in _KEYWORDS.items() if keyword_values(way, *words.split())]
        return spoken or list(reversed(TYPES))
    return [
        kind
        for kind in dict.fromkeys(kind for kinds in named for kind in kinds)
        if all(kind in kinds or (kind == "integer" and "number" in kinds) for kinds in named)
    ]


def _names(way: Shapes) -> list[str]:
    """Return the properties that schemas name."""
    needs = [[name, *others] for table in keyword_values(way, "dependentRequired")
             for name, others in table.items()]  # fmt: skip
    listing = [*keyword_values(way, "properties", "required", "dependentSchemas"), *needs]
    read_only = {name for table in keyword_values(way, "properties") for name, inner in table.items()
                 if inner.get(ONLY_IN) == "response"}  # fmt: skip
    return list(dict.fromkeys(name for each in listing for name in each if name not in read_only))


def _properties(way: Shapes, name: str) -> list[Shape]:
    return [inner for shape in way for inner in of_property(shape, name)]


def _items(way: Shapes, position: int) -> list[Shape]:
    return [of_item(shape, position) for shape in way]
