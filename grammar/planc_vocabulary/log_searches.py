"""The searches of `no log line`, as the regular expressions that runs apply and `diff` compares."""

import re

_PLAIN_SEARCHES = {"contains": "{}", "starts with": "^{}", "ends with": r"{}\Z"}


def log_pattern(search: str, text: str) -> str:
    """Return the pattern of a search. Only after `matches` is the text itself a pattern."""
    return text if search == "matches" else _PLAIN_SEARCHES[search].format(re.escape(text))
