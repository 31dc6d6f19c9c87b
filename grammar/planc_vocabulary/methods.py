"""Table of the methods of strings, lists, sets and records. Each means what it means in Python.

No method changes its value. The runtime calls only these, so a plan cannot reach any other
attribute of a Python object.
"""

from typing import NamedTuple

from planc_vocabulary.type_names import TypeName


class Method(NamedTuple):
    owners: tuple[TypeName, ...]
    returns: TypeName
    required: tuple[str, ...] = ()
    optional: tuple[str, ...] = ()


def _of_text(returns: TypeName, required: str = "", optional: str = "") -> Method:
    return Method(("text",), returns, tuple(required.split()), tuple(optional.split()))


SET_OPERATIONS = ("union", "intersection", "difference", "symmetric_difference")
SET_TESTS = ("issubset", "issuperset", "isdisjoint")
METHODS = {
    **dict.fromkeys(("lower", "upper", "title", "capitalize"), _of_text("text")),
    **dict.fromkeys(("strip", "lstrip", "rstrip"), _of_text("text", optional="chars")),
    **dict.fromkeys(("split", "rsplit"), _of_text("list", optional="sep maxsplit")),
    **dict.fromkeys(("partition", "rpartition"), _of_text("list", "sep")),
    **dict.fromkeys(("startswith", "endswith"), _of_text("bool", "text")),
    **dict.fromkeys(("removeprefix", "removesuffix"), _of_text("text", "text")),
    **dict.fromkeys(("find", "rfind"), _of_text("number", "sub", "start end")),
    **dict.fromkeys(("isdigit", "isalpha", "isalnum", "islower", "isupper"), _of_text("bool")),
    "splitlines": _of_text("list"),
    "join": _of_text("text", "items"),
    "replace": _of_text("text", "old new", "count"),
    "zfill": _of_text("text", "width"),
    **dict.fromkeys(("count", "index"), Method(("text", "list"), "number", ("value",))),
    **dict.fromkeys(("keys", "values", "items"), Method(("record",), "list")),
    **dict.fromkeys(SET_OPERATIONS, Method(("list",), "any", ("other",))),
    **dict.fromkeys(SET_TESTS, Method(("list",), "bool", ("other",))),
    "get": Method(("record",), "any", ("key",), ("default",)),
}
