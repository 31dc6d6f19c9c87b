"""An agreement checker that compares replicas' decisions, which client histories cannot show."""

from __future__ import annotations


def contradictions(names: list[str], lists: list[str]) -> list[str]:
    """Compare decision logs, with one "number digest" per line, and return their differences."""
    decided: dict[str, dict[str, list[str]]] = {}
    for name, text in zip(names, lists, strict=True):
        for line in text.splitlines():
            number, digest = line.split()
            decided.setdefault(number, {}).setdefault(digest, []).append(name)
    return [
        f"decision {number} is " + ", ".join(f"{d} on {' '.join(who)}" for d, who in found.items())
        for number, found in decided.items()
        if len(found) > 1
    ]
