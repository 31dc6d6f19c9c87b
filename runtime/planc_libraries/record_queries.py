"""Evaluation of the queries of the library `stores` on records that consist of JSON values."""

from abc import ABC, abstractmethod
from collections import Counter, defaultdict
from collections.abc import Collection, Iterator, Mapping
from typing import Any

from planc_runtime.clients.credentials import logins_to, of_product
from planc_runtime.interfaces.exact_json import json_text, parse_json
from planc_runtime.plan.values.patterns import python_pattern
from planc_vocabulary.products import Product

Query = Mapping[str, Any]


class RecordReader(ABC):
    def values(self, query: Query) -> list[str]:
        found = [(text, each) for each in self._records(query) for text in _texts(each, query)]
        for join in query.get("join", ()):
            keys = [field_of(each, join["from"]) for _, each in found]
            partners = defaultdict(list)
            for each in self._partners(query, join, {e for e in keys if isinstance(e, str | int)}):
                partners[str(field_of(each, join["to"]))].append(each)
            pairs = zip(found, keys, strict=True)
            found = [(t, e) for (t, _), key in pairs if key is not None for e in partners[str(key)]]
        texts = [text for text, each in found if _is_selected(each, query)]
        if "times" not in query:
            return texts
        return [text for text, count in Counter(texts).items() if count == query["times"]]

    def has(self, query: Query, text: object) -> bool:
        return str(text) in self.values({**query, "containing": str(text)})

    @abstractmethod
    def _records(self, query: Query) -> list[Any]: ...

    @abstractmethod
    def _partners(self, query: Query, join: Query, keys: Collection[str | int]) -> list[Any]:
        """Return at least the records of a join that have one of the keys."""


def logins_for(product: Product, endpoint: Any) -> list[tuple[str, str]]:
    """Return the users and passwords to try: the server's own, and then those of its clients."""
    own = of_product(product, endpoint.env, endpoint.command)
    others = ((e.user or own.user, e.password) for e in logins_to(product, endpoint.logins))
    return list(dict.fromkeys([(own.user, own.password), *others]))


def field_of(value: Any, path: str) -> Any:
    for step in path.split("."):
        if isinstance(value, list) and step.isdecimal() and int(step) < len(value):
            value = value[int(step)]
        else:
            value = value.get(step) if isinstance(value, Mapping) else None
    return value


def text_of(value: Any) -> str:
    return value if isinstance(value, str) else json_text(value, ensure_ascii=False)


def decoded(text: str) -> Any:
    """Return the object or array in a text, or else the text."""
    try:
        return parse_json(text) if text.startswith(("{", "[")) else text
    except ValueError, RecursionError:
        return text


def _texts(record: Any, query: Query) -> Iterator[str]:
    if (value := field_of(record, query["field"])) is None:
        return
    if "pattern" in query:
        yield from python_pattern(query["pattern"]).captures(text_of(value))
    else:
        yield text_of(value)


def _is_selected(record: Any, query: Query) -> bool:
    return all(
        (field_of(record, path) == value) == is_wanted
        for name, is_wanted in (("where", True), ("where_not", False))
        for path, value in query.get(name, {}).items()
    )
