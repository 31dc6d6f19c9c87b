"""The description of one call of a node, as the backend that intercepts it knows it."""

from typing import NamedTuple

from planc_vocabulary.io_steps import Verb

MAX_NAME = 120
MAX_CONTENT = 1 << 16
"""The bytes of one call that are searched for a request or a marker."""


class Attempt(NamedTuple):
    verb: Verb
    texts: tuple[str, ...]
    """The exact names of the step. The first is the one from which its label is derived."""
    content: bytes = b""
    """The data of the call, and of the earlier calls from which it inherits a marker."""
    address: str = ""
    """The address of the peer of a message."""
