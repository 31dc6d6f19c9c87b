"""Table that maps the tokens before the cursor to the kind of name to complete.

The first row that matches the block and the statement applies. If no row matches, completion offers
the keywords that the parser accepts, and value names inside an expression.
"""

import re
from collections.abc import Callable

from planc_vocabulary.measures import GENERATED_RULES, PERCENTILE, MeasureDefinition
from planc_vocabulary.spellings import PREFERRED, Place


def _measures(predicate: Callable[[MeasureDefinition], bool]) -> str:
    """Return a pattern for the token kinds of the forms of some measures."""
    forms = (" ".join(words) for row, words in GENERATED_RULES.values() if predicate(row))
    return f"(?:{'|'.join(forms)})".replace(PERCENTILE, "percentile").upper()


_OPERATION_MEASURES = _measures(lambda row: row.per_operation)
_RATES = _measures(lambda row: row.type == "rate")
BEFORE_NAMED_CALL = r"^(?:XFAIL \S+|ALLOW \S+|EXPECT (?:NAME|NO ADVISORY)) BY$"
"""The start of a line that names one of the calls of an `explore together`."""

_TABLE: tuple[tuple[str, str, str], ...] = (
    ("", r"^CLIENT NAME OVER$", "protocol"),
    ("", r"^CLIENT NAME .* PORT$", "any port"),
    ("", r"^WORKLOAD NAME ON$", "cluster"),
    ("", r"^EXTEND$", "cluster"),
    ("", r"^EXTEND .* LIKE$", "service"),
    ("", r"^MACHINE NAME OF$", "service"),
    ("", r"^MACHINE NAME ON$", "cluster"),
    ("WORKLOAD MACHINE", r"^CLIENT$", "client"),
    ("WORKLOAD", r"^MIX(?: .* COMMA)?$", "operation of client"),
    ("WORKLOAD", r"^KEYS \S+$", "distribution"),
    ("CLUSTER", r"^(?:NODES|SPARE) .*OF$", "service"),
    ("CLUSTER", r"^SET$", "parameter of services"),
    ("CLIENT", r"^ROUTE$", "route"),
    ("CLIENT", r"^(?:UNKNOWN|FAIL) ON(?: .*COMMA)?$", "outcome"),
    ("CLIENT", r"^NAME LPAR .*RPAR$|^NAME LPAR RPAR$", "method"),
    ("SERVICE EXTEND", r"^(?:READY|STATUS|HOOK NAME)$", "method"),
    ("SERVICE EXTEND", r"TEXT ON$|^READY TCP ON$", "own port"),
    ("SERVICE EXTEND", r"^STOP$|THEN$", "signal"),
    ("MOCK", r"^$", "method"),
    ("MOCK", r"(?:ELSE|THEN|ARROW) TO$", "cluster"),
    ("MOCK", r"ON PORT$", "any port"),
    ("MACHINE", r"BY$", "operation of client"),
    ("MACHINE", r"^INITIAL$|ARROW$|^(?:NAME COMMA )*$", "state"),
    ("", r"^SEVERITY$", "severity"),
    ("", r"^STRESS$", "stress"),
    ("", r"^COVERS(?: .*COMMA)?$", "cover"),
    ("", r"^CATCHES(?: .*COMMA)?$", "plant"),
    ("", r"^TAGS(?: .*COMMA)?$", "tag"),
    ("", r"^(?:ONLY|SKIP) ON(?: .*COMMA)?$", "backend"),
    ("", r"^ALLOW$", "rule"),
    ("", r"HTTP$", "method"),
    ("", r"(?:^|\s)RUN(?: NAME COMMA| NAME DOT NAME COMMA)*$", "workload"),
    ("", r"EXPLORE$", "machine"),
    ("EXPLORE", r"^XFAIL$", "harm"),
    ("EXPLORE", BEFORE_NAMED_CALL, "client"),
    ("", r"PLAY$", "schedule"),
    ("", r"PLAY \S+ OVER$", "client"),
    ("", r"CALL$", "client"),
    ("", r"^EXPECT HISTORY OF$", "workload"),
    ("", r"^EXPECT HISTORY .*IS(?: NOT)?$", "property"),
    ("", r"^EXPECT HISTORY .*AS$", "model"),
    ("", rf"^EXPECT {_OPERATION_MEASURES} OF$", "operation"),
    ("", rf"^EXPECT {_OPERATION_MEASURES}(?: OF \w+)? ON$", "workload"),
    ("", r"ZONE$", "zone"),
    ("", r"CUT CONNECTIONS OF$|REFUSE CONNECTIONS (?:TO|FROM)$", "value"),
)  # fmt: skip

_COMPILED = [
    (blocks.split(), re.compile(pattern), category) for blocks, pattern, category in _TABLE
]

PREFERRED_UNITS: tuple[tuple[str, str], ...] = (
    (r"(?:DROP|DUPLICATE|REORDER|CORRUPT|LOSS|AVAILABILITY.*|ERROR RATE.*|CPU.*TO)$", "percent"),
    (r"DRIFT .*BY$", "percent"),
    (rf"(?:RATE|{_RATES}.*)$", "rate"),
    (r"LIMIT LINKS .*TO$", "bandwidth"),
    (r"(?:SIZE|MEMORY .*)$", "size"),
    (r"(?:AT|FOR|WITHIN|BY|EVERY|WAIT|OVER|TIMEOUT|THINK|AFTER|RETRANSMIT)$", "duration"),
)


def candidate_kind(block: str, statement: str) -> str:
    """Return the kind of name to complete, or "" if only the grammar applies."""
    for blocks, pattern, category in _COMPILED:
        if (not blocks or block in blocks) and pattern.search(statement):
            return category
    return ""


def is_other_spelling(block: str, statement: str, word: str) -> bool:
    """Return whether a word would lead to a form that is accepted, but not the preferred one."""
    if statement.endswith("EVENTUALLY"):
        return word != "within"
    if statement.endswith("WAIT UNTIL"):
        return word == "within"
    is_mock_option = block == "MOCK" and not statement.endswith(("DOT", "COLON", "LPAR"))
    return is_mock_option and word in PREFERRED[Place.MOCK_OPTION]


def likely_unit(statement: str) -> str:
    """Return the most likely type of a quantity here, or "" if it is unknown."""
    found = (kind for pattern, kind in PREFERRED_UNITS if re.search(pattern, statement))
    return next(found, "")
