"""Hypothesis strategies for values that a JSON schema accepts or rejects.

A strategy is only an approximation, so every value is validated against the schema before it is
used.
"""

from collections.abc import Iterator, Mapping
from functools import partial
from itertools import islice
from typing import Any

from hypothesis import strategies as st

from planc_formats.json_schema import Shape
from planc_formats.json_schema.normal_form import NOTHING, ONLY_IN, TYPES, as_type_list
from planc_runtime.engine.inputs.scalar_strategies import (
    Shapes,
    Values,
    keyword_values,
    near_misses,
    numbers,
    sizes,
    strings,
)
from planc_runtime.plan.schemas.schema import Schema, identity, of_item, of_property

_DEFAULT_MAX_ITEMS = 5
"""The maximum length of a list whose schema sets no limit."""
_LONG = 50
"""Longer lists repeat their items, because Hypothesis does not generate large values."""
_REQUIRED_ONLY_DEPTH = 5
"""From this depth on, values have only their required parts, so that recursion ends."""
_MAX_DEPTH = 20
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
    lambda inner: (
        st.lists(inner, max_size=_DEFAULT_MAX_ITEMS) | st.dictionaries(st.text(), inner, max_size=3)
    ),
    max_leaves=_DEFAULT_MAX_ITEMS,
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
        self._cache: dict[tuple[bool, int, str], Values] = {}
        """Cache of strategies, because schemas refer to the same subschemas many times."""

    def like(self, shapes: Shapes, depth: int) -> Values:
        shapes = [shape for shape in shapes if shape]
        if not shapes:
            return _ANYTHING
        if depth > _MAX_DEPTH or NOTHING in shapes:
            return st.nothing()
        key = (True, depth, repr(shapes))
        if key not in self._cache:
            strategies = [
                self._valid(variant, depth)
                for variant in islice(self._variants(shapes), _MAX_VARIANTS)
            ]
            self._cache[key] = st.one_of(strategies).filter(partial(self._fits, shapes))
        return self._cache[key]

    def unlike(self, shapes: Shapes, depth: int) -> Values:
        if not any(shapes):
            return st.nothing()
        key = (False, depth, repr(shapes))
        if key not in self._cache:
            variants = islice(self._variants(shapes), _MAX_VARIANTS)
            near = st.one_of([*self._almost_valid(variant, depth) for variant in variants])
            # `one_of` cannot weight its alternatives, even if one is repeated.
            strategies = st.integers(0, 4).flatmap(lambda at: near if at else _ANYTHING)
            strategies = _ANYTHING if near.is_empty else strategies
            self._cache[key] = strategies.filter(lambda value: not self._fits(shapes, value))
        return self._cache[key]

    def _fits(self, shapes: Shapes, value: Any) -> bool:
        return all(self._schema.accepts(value, shape) for shape in shapes)

    def _variants(self, shapes: Shapes) -> Iterator[Shapes]:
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
            then_branch = {"allOf": [first["if"], first.get("then", {})]}
            rest.append({"anyOf": [then_branch, first.get("else", {})]})
        if "oneOf" in first:
            rest.append({"anyOf": first["oneOf"]})
        for chosen in first.get("anyOf", [None]):
            for variant in self._variants(rest if chosen is None else [chosen, *rest]):
                yield [first, *variant]

    # --- valid values

    def _valid(self, variant: Shapes, depth: int) -> Values:
        if choices := [
            *([each] for each in keyword_values(variant, "const")),
            *keyword_values(variant, "enum"),
        ]:
            return st.one_of([st.just(each) for each in choices[0] if self._fits(variant, each)])
        return st.one_of([self._of_type(kind, variant, depth) for kind in _types(variant)])

    def _of_type(self, kind: str, variant: Shapes, depth: int) -> Values:
        match kind:
            case "integer" | "number":
                return numbers(variant, whole=kind == "integer")
            case "string":
                return strings(variant)
            case "array":
                return self._array(variant, depth)
            case "object":
                return self._object(variant, depth)
        return _PLAIN[kind]

    def _array(self, variant: Shapes, depth: int) -> Values:
        minimum, maximum = sizes(variant, "Items")
        fixed = max(map(len, keyword_values(variant, "prefixItems")), default=0)
        if depth >= _REQUIRED_ONLY_DEPTH:
            maximum = min(maximum, max(minimum, len(keyword_values(variant, "contains"))))
        if minimum > maximum:
            return st.nothing()
        if maximum == 0:
            return st.builds(list)
        first = [
            self.like(_items(variant, at), depth + 1) for at in range(int(min(fixed, maximum)))
        ]
        wanted = [self.like([*_items(variant, fixed), shape["contains"]], depth + 1)
                  for shape in variant if "contains" in shape
                  for _ in range(shape.get("minContains", 1))]  # fmt: skip
        given = len(first) + len(wanted)
        fewest = max(0, minimum - given)
        max_extra = (
            max(0, int(maximum) - given) if maximum <= _LONG else fewest + _DEFAULT_MAX_ITEMS
        )
        item = self.like(_items(variant, fixed), depth + 1)
        if item.is_empty:
            others: Values = st.nothing() if fewest else st.builds(list)
        elif any(keyword_values(variant, "uniqueItems")):
            others = st.lists(item, min_size=fewest, max_size=max_extra, unique_by=identity)
        elif fewest > _LONG:
            others = st.lists(item, min_size=1).map(lambda some: (some * fewest)[:fewest])
        else:
            others = st.lists(item, min_size=fewest, max_size=max_extra)
        return st.builds(lambda some, more: [*some, *more], st.tuples(*first, *wanted), others)

    def _object(self, variant: Shapes, depth: int) -> Values:
        minimum, maximum = sizes(variant, "Properties")
        needed = [*names for names in keyword_values(variant, "required")]
        names = needed if depth >= _REQUIRED_ONLY_DEPTH and not minimum else _names(variant)
        known = {name: self.like(_properties(variant, name), depth + 1) for name in names}
        required = {name: known.pop(name) for name in dict.fromkeys(needed)}
        optional = {
            name: strategies for name, strategies in known.items() if not strategies.is_empty
        }
        named: Values = st.fixed_dictionaries(required, optional=optional)
        is_map = not _names(variant) and not any(keyword_values(variant, "properties"))
        lacking = max(0, minimum - len(required) - len(optional))
        if not lacking and not (is_map and depth < _REQUIRED_ONLY_DEPTH):
            return named
        max_extra = int(max(lacking, min(maximum - len(required), lacking + 3)))
        pairs = self._additional_properties(variant, depth)
        if pairs.is_empty:
            return st.nothing() if lacking else named
        further = st.lists(
            pairs, min_size=lacking, max_size=max_extra, unique_by=lambda pair: pair[0]
        )
        return st.builds(lambda some, more: {**dict(more), **some}, named, further)

    def _additional_properties(self, variant: Shapes, depth: int) -> Values:
        """Return (name, value) pairs for properties that no schema lists."""
        rules = [{"type": "string"}, *keyword_values(variant, "propertyNames")]
        patterns = [*table for table in keyword_values(variant, "patternProperties")]
        names = [self.like([*rules, {"pattern": each}], depth + 1) for each in patterns]
        if NOTHING not in keyword_values(variant, "additionalProperties"):
            names.append(self.like(rules, depth + 1))
        return st.one_of(names).flatmap(
            lambda name: st.tuples(st.just(name), self.like(_properties(variant, name), depth + 1))
        )

    # --- almost valid values

    def _almost_valid(self, variant: Shapes, depth: int) -> Iterator[Values]:
        valid, kinds = self._valid(variant, depth), _types(variant)
        yield from near_misses(variant, valid)
        if keyword_values(variant, "not", "oneOf", "if", "dependentSchemas"):
            yield valid
        for ruled_out in keyword_values(variant, "not"):
            yield self.like([ruled_out], depth)
        if "object" in kinds and keyword_values(variant, *_KEYWORDS["object"].split()):
            yield self._object(variant, depth).flatmap(partial(self._broken_object, variant, depth))
        if "array" in kinds and keyword_values(variant, *_KEYWORDS["array"].split()):
            yield self._array(variant, depth).flatmap(partial(self._broken_array, variant, depth))

    def _broken_object(self, variant: Shapes, depth: int, valid: dict[str, Any]) -> Values:
        def having(name: str, values: Values) -> Values:
            return values.map(lambda value: {**valid, name: value})

        def wrong(name: str) -> Values:
            return having(name, self.unlike(_properties(variant, name), depth + 1))

        def without(name: str) -> dict[str, Any]:
            return {other: value for other, value in valid.items() if other != name}

        strategies = [
            st.just(without(name)) for name in valid if not self._fits(variant, without(name))
        ]
        if depth < _MAX_DEPTH:
            strategies += map(wrong, dict.fromkeys([*_names(variant), *valid]))
        if any(
            keyword_values(
                variant, "additionalProperties", "unevaluatedProperties", "propertyNames"
            )
        ):
            strategies.append(st.text().flatmap(lambda name: having(name, _ANYTHING)))
        if (maximum := sizes(variant, "Properties")[1]) < _LONG:
            some = next(iter(valid.values()), None)
            strategies.append(
                st.just({**{f"p{at}": some for at in range(int(maximum) + 1)}, **valid})
            )
        return st.one_of(strategies)

    def _broken_array(self, variant: Shapes, depth: int, valid: list[Any]) -> Values:
        def wrong(at: int) -> Values:
            values = self.unlike(_items(variant, at), depth + 1)
            return values.map(lambda value: [*valid[:at], value, *valid[at + 1 :]])

        minimum, maximum = sizes(variant, "Items")
        strategies = [
            wrong(at) for at in range(min(len(valid), _DEFAULT_MAX_ITEMS) + 1) if depth < _MAX_DEPTH
        ]
        if minimum or keyword_values(variant, "contains"):
            strategies.append(st.just(valid[: max(0, minimum - 1)]))
        if valid and any(keyword_values(variant, "uniqueItems", "maxContains")):
            strategies.append(
                st.just([*valid[: max(1, int(min(maximum - 1, len(valid))))], valid[0]])
            )
        if maximum < _LONG**3:
            item = self.like(_items(variant, len(valid)), depth + 1)
            more = int(maximum) + 1 - len(valid)
            strategies.append(
                (_ANYTHING if item.is_empty else item).map(lambda it: valid + [it] * more)
            )
        return st.one_of(strategies)


def _types(variant: Shapes) -> list[str]:
    """Return the types that the schemas accept, inferred from their keywords if they name none."""
    named = [as_type_list(each) for each in keyword_values(variant, "type")]
    if not named:
        inferred = [
            kind for kind, words in _KEYWORDS.items() if keyword_values(variant, *words.split())
        ]
        return inferred or list(reversed(TYPES))
    return [
        kind
        for kind in dict.fromkeys(kind for kinds in named for kind in kinds)
        if all(kind in kinds or (kind == "integer" and "number" in kinds) for kinds in named)
    ]


def _names(variant: Shapes) -> list[str]:
    """Return the properties that schemas name."""
    needs = [[name, *others] for table in keyword_values(variant, "dependentRequired")
             for name, others in table.items()]  # fmt: skip
    listing = [*keyword_values(variant, "properties", "required", "dependentSchemas"), *needs]
    read_only = {
        name
        for table in keyword_values(variant, "properties")
        for name, inner in table.items()
        if inner.get(ONLY_IN) == "response"
    }
    return list(dict.fromkeys(name for each in listing for name in each if name not in read_only))


def _properties(variant: Shapes, name: str) -> list[Shape]:
    return [*of_property(shape, name) for shape in variant]


def _items(variant: Shapes, position: int) -> list[Shape]:
    return [of_item(shape, position) for shape in variant]
