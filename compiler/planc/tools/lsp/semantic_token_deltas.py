"""Cache of the LSP semantic tokens last sent for each file, used to send only the changes.

Each token is encoded relative to the previous one, so a keystroke changes only a few of thousands
of numbers. The delta is one edit that spans the first to the last difference.
"""

from itertools import count

from lsprotocol import types as lsp

from planc_vocabulary.common_prefix import common_prefix_length


class TokenCache:
    """The tokens last sent for each file, with their result ID."""

    def __init__(self) -> None:
        self._numbers = count(1)
        self._sent: dict[str, tuple[str, list[int]]] = {}

    def all(self, uri: str, data: list[int]) -> lsp.SemanticTokens:
        """Return all tokens of a file, and remember them for later deltas."""
        name = str(next(self._numbers))
        self._sent[uri] = (name, data)
        return lsp.SemanticTokens(data, result_id=name)

    def since(
        self, uri: str, former: str, data: list[int]
    ) -> lsp.SemanticTokens | lsp.SemanticTokensDelta:
        """Return the delta from the result `former`, or all tokens if that is not the last
        result.
        """
        name, previous = self._sent.get(uri, ("", []))
        full = self.all(uri, data)
        if name != former or full.result_id is None:
            return full
        edits = [] if previous == data else [_edit(previous, data)]
        return lsp.SemanticTokensDelta(edits, result_id=full.result_id)

    def forget(self, uri: str) -> None:
        self._sent.pop(uri, None)


def _edit(old: list[int], new: list[int]) -> lsp.SemanticTokensEdit:
    head = common_prefix_length(old, new)
    tail = common_prefix_length(old[head:][::-1], new[head:][::-1])
    return lsp.SemanticTokensEdit(head, len(old) - head - tail, new[head : len(new) - tail])
