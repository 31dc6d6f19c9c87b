"""The nouns in paths and field names, which tell the id of a board from the id of a card."""

import re
from collections.abc import Sequence

from planc.init.binding.shapes import is_plain

ID = re.compile(
    r"((?i:_?(ids?|pks?|uuids?|key|slug|code|number))|.+(_(?i:id|pk|uuid|key|slug)|Id|ID)s?"
    r"|(?!([a-z]*(pa|val)|gr|vo|hybr|andro|sol|liqu|b|k)id)[a-z]+ids?)(\[\])?"
)
"""The names of ids, such as `pageid`, but not words such as `paid`."""
USER = re.compile("(?i)user|login|name|mail|ident|^id$")
CHOICE = re.compile(
    r"(?i)([\w-]*(status|state|type|kind|role|mode|action|method|op|operation_?name|phase|stage|format"
    r"|priority|visibility|currency|lang(uage)?|locale|zone|submit|commit|next))\]?"
)
"""Fields in which a server may store any word, but acts only on those that it knows."""
VERBS = {
    **dict.fromkeys(("new", "add", "create", "publish", "submit"), "create"),
    **dict.fromkeys(("edit", "update", "save", "change"), "update"),
    **dict.fromkeys(("delete", "remove", "destroy"), "delete"),
    **dict.fromkeys(("view", "show", "get", "list", "all"), "get"),
}
_ID_SUFFIX = re.compile(r"_?(id|pk|uuid|key|slug)s?$")


class MadeUpPart(str):
    """A part of a path that replaces a user's value, and so is no word of the application."""


def snake_case(text: str) -> str:
    words = re.sub(r"([a-z0-9])([A-Z])", r"\1_\2", text).lower()
    return "_".join(re.findall("[a-z][a-z0-9]*", words))


def singular(word: str) -> str:
    if word.endswith(("sses", "shes", "xes", "tches", "statuses")):
        return word[:-2]
    if word.endswith("ies"):
        return word[:-3] + "y"
    return word if word.endswith(("ss", "us")) else word.removesuffix("s") or word


def short_name(name: str) -> str:
    """Return `list_id` for `task[list_id]`."""
    return re.sub(r".*\[(\w+)\]", r"\1", name)


def field_noun(name: str) -> str:
    """Return `board` for `boardId` and for `boards`, and nothing for `id`."""
    words = snake_case(name)
    return singular(_ID_SUFFIX.sub("", words) if ID.fullmatch(name) else words)


def path_words(segments: Sequence[object]) -> list[str]:
    """Return the words of a path, without values, versions and file extensions."""
    names = (each.partition(".")[0] for each in segments if type(each) is str)
    words = (snake_case(each) for each in names if is_plain(each.partition("?")[0]))
    return [each for each in words if each and not re.fullmatch(r"api|id|v\d+", each)]


def path_noun(segments: Sequence[object]) -> str:
    """Return `card` for `/boards/1/cards/new`."""
    return singular(next((e for e in reversed(path_words(segments)) if e not in VERBS), ""))
