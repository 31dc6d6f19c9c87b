"""The optional capability of a node to show what its threads are doing."""

from typing import NamedTuple, Protocol, runtime_checkable

from planc_vocabulary.source_languages import Language


class StackDump(NamedTuple):
    """What one process has printed on request, which may be nothing."""

    language: Language
    text: str


@runtime_checkable
class DumpsStacks(Protocol):
    """Only a node that planc has started, and is about to discard, may have this capability."""

    async def kill_with_stack_traces(self) -> list[StackDump]:
        """Save the coverage, take the stack traces and kill the node. Its log stays as it was."""
