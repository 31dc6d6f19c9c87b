"""The level of a line in a log, by the level that it states or else by its words.

Logs have no common format, so this is a heuristic. It chooses what to quote, and never a verdict.
"""

import re
from enum import IntEnum

_FATAL = re.compile(
    r"""
      \b(FATAL|PANIC|CRITICAL|EMERG)\b | ^F\d{4}\  | (?i:\[(fatal|ftl|crit|emerg)\])
    | (?i:\blevel"?[=:]\ ?"?(fatal|panic)\b) | \b[Aa]ssertion\b.*\bfail
    """,
    re.VERBOSE,
)
_ERROR = re.compile(r'\bERROR\b|^E\d{4} |(?i:\[(error|err)\]|\blevel"?[=:] ?"?error\b)')
_SEVERE = re.compile(
    r"(?i:error\b|exception\b|\b(?:err|fatal|ftl|panic|crit(?:ical)?|severe|emerg|fail(?:ed|ure|s)?"
    r"|refused|denied|corrupt\w*|cannot|can't|could(?: not|n't)|unable|unavailable|deadlock"
    r"|(?:is|disk) (?:full|locked)|malformed|no such"
    r"|exhausted|exceeded|read-?only|timed out|broken pipe|reset by|no space|out of memory|oom)\b)"
    r"|\bE(?:OF|CONN\w+|PIPE|TIMEDOUT|NO[A-Z]{3,})\b|^[EF]\d{4} |\"level\": ?[56]0"
)
_MILD = re.compile(
    r"(?i:\b(?:lost|unexpected|invalid|bad|too many|retry(?:ing)?|reconnect\w*"
    r"|died|killed|stuck|giving up|rejected|not connected)\b|timeout\b(?![=\"]))"
)
_WARNING = re.compile(r"(?i:\bwarn(?:ing)?\b)|^W\d{4} ")
_ROUTINE = re.compile(r"(?i:\b(?:info|debug|notice)\b)|\bLOG:|^I\d{4} |^\* | HTTP/\d")
_NO_ERROR = re.compile(r"""(?i)\b(err|error|failed)"? ?[:=] ?(<nil>|nil|null|none|false|0\b|"")""")
_CONTINUATION = re.compile(r"\s\s|\t|Traceback \(|During handling of|The above exception")


class Level(IntEnum):
    ERROR = 0
    WARNING = 1
    UNMARKED = 2


def level_of(text: str) -> Level | None:
    """Return None for a routine line, and for one that continues another."""
    if not text or _CONTINUATION.match(text):
        return None
    text = _NO_ERROR.sub("", text)
    severe, routine = _SEVERE.search(text), _ROUTINE.search(text)
    stated = _WARNING.search(text) or routine
    if severe:
        return Level.WARNING if stated and stated.start() < severe.start() else Level.ERROR
    if routine and stated is routine:
        return None
    return Level.WARNING if stated or _MILD.search(text) else Level.UNMARKED


def states_fatal_error(text: str) -> bool:
    return bool(_FATAL.search(text)) and level_of(text) is Level.ERROR


def states_error(text: str) -> bool:
    """Return whether a line has the level ERROR by its own mark, and not only by its words."""
    return bool(_ERROR.search(text)) and level_of(text) is Level.ERROR


def states_warning(text: str) -> bool:
    return bool(_WARNING.search(text)) and level_of(text) is Level.WARNING
