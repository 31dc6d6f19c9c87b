"""Semantic analysis of the HTTP status codes that a client declares as success or as "not
found".
"""

from __future__ import annotations

import re

from planc.analysis.settings_reader import SettingsBlock
from planc.syntax import nodes as n

_FINAL_STATUS = re.compile(r"[2-5]\d\d")
_OTHER_PROTOCOLS = {
    "ok on": "use the response in the operation's `returns`",
    "absent on": "write a condition instead: `absent when ...`",
}


def declared_statuses(body: SettingsBlock, client: n.Client) -> dict[str, tuple[int, ...]]:
    """Return the statuses of `ok on` and `absent on`, by their fields in the model."""
    report = body.resolver.problems.report
    taken = {name.id: word for word in ("fail on", "unknown on") for name in body.ids_of(word)}
    found: dict[str, tuple[int, ...]] = {}
    for word, instead in _OTHER_PROTOCOLS.items():
        statuses = []
        for name in body.ids(word):
            if client.protocol != "http":
                message = (
                    f"`{word}` applies only to clients over http, but this client is over "
                    f"{client.protocol}"
                )
                report("foreign-setting", name.span, message, help=instead)
                break
            if not _FINAL_STATUS.fullmatch(name.id):
                message = f"`{word}` takes single HTTP statuses, and `{name.id}` is not one"
                example = 202 if word == "ok on" else 404
                report("unknown-outcome", name.span, message, help=f"write `{word} {example}`")
            elif taken.setdefault(name.id, word) != word:
                message = f"`{name.id}` cannot be in both `{taken[name.id]}` and `{word}`"
                report("outcome-twice", name.span, message, help="remove it from one of them")
            else:
                statuses.append(int(name.id))
        found[word.replace(" ", "_")] = tuple(statuses)
    return found
