"""Explanations of the terms in a run's output that the tutorial does not teach."""

import re
from collections.abc import Iterable

_MEANINGS = {
    "inconclusive": "nothing failed, but the run showed too little to pass",
    "xfailed": "only a known bug showed, which the plan marks with `xfail`",
    "stress run": "a run of the scenario that sends its load in bursts, to provoke races",
    "declared run": "a run of the scenario that sends its load as the plan declares it",
    "comparison run": "a run of the scenario without its faults or its planted bug",
    "clump": "a burst of requests that are sent at the same moment",
    "flow": "a client operation that consists of several requests",
    "probe": "a request that planc adds to see whether a node works",
    "final read": "a read that planc adds after the load, to see what was kept",
    "trial": "one attempt of a search, such as one way to overlap two requests",
    "advisory": "a possible weakness, which does not fail the run",
    "incident": "faults that are usual in production, such as a restart under load",
    "schedule": "one run of a hunt, with the faults that it chose",
    "failure point": "a write or message of a node, at which a hunt injects a fault",
    "neighbouring step": "a write or message of a node next to the one that the fault names",
}
_TERM = re.compile(rf"`[^`]*`|(?<![\w./-])({'|'.join(_MEANINGS)})s?\b(?![./-]\w)")
"""Quoted code and file names are skipped, because they are the user's own words."""


def explain_terms(texts: Iterable[str]) -> list[str]:
    """Return one line for each term that occurs in the texts."""
    used = {*_TERM.findall(text) for text in texts}
    return [f'"{term}": {meaning}' for term, meaning in _MEANINGS.items() if term in used]
