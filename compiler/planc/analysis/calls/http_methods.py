"""The words that a plan can use as the method of an HTTP request."""

import re
from difflib import get_close_matches

from planc.vocabulary.keywords import HTTP_METHODS

_WEBSOCKET_METHODS = ("SEND", "LISTEN")


def is_http_method(word: str) -> bool:
    """Accept any word in capitals, such as `PROPFIND`, unless it is a slip such as `GTE`.

    A server would reject the slip, and `expect call ... fails` would pass for the wrong reason.
    """
    if word in HTTP_METHODS:
        return True
    is_shuffled = any(sorted(word) == sorted(each) for each in HTTP_METHODS)
    is_slip = is_shuffled or get_close_matches(word, HTTP_METHODS, cutoff=0.8)
    return bool(re.fullmatch("[A-Z][A-Z_]*", word)) and not (is_slip or word in _WEBSOCKET_METHODS)
