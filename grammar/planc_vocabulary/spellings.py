"""The words that mean exactly the same as a preferred word.

planc accepts both, and writes and suggests only the preferred one. The lint rule `other-spelling`
rewrites plans by this table, and docs/reference/README.md#other-spellings shows it.
"""

from collections.abc import Mapping
from enum import Enum

from planc_vocabulary.hunt_faults import DISK_ERRORS, GENERATED_KINDS, INCIDENT_KINDS


class Place(Enum):
    """Where a word has another spelling. The same word may mean something else elsewhere."""

    FAULT_NAME = "the name of a fault"
    RESPONSE_FIELD = "the HTTP status of a response"
    MOCK_OPTION = "the body that a mock sends"


PREFERRED: Mapping[Place, Mapping[str, str]] = {
    Place.FAULT_NAME: {"hang up": "cut mid request", "move name": "move alias"},
    Place.RESPONSE_FIELD: {"status": "code"},
    Place.MOCK_OPTION: {"text": "body"},
}
"""The preferred word for each accepted one."""


def preferred(place: Place, word: str) -> str:
    """Return the preferred spelling of a word, which for most words is the word itself."""
    return PREFERRED[place].get(word, word)


def name_of(kind: str) -> str:
    """Return the name of a kind of fault in `tolerates`, in planc.yaml and in messages."""
    return preferred(Place.FAULT_NAME, kind.replace("_", " "))


KINDS_BY_NAME = {
    name_of(kind): kind for kind in sorted(GENERATED_KINDS | DISK_ERRORS | INCIDENT_KINDS)
}
"""The kinds by their preferred names."""


def kind_named(name: str) -> str | None:
    """Return the kind that a plan or planc.yaml names in any spelling, or None if there is none."""
    return KINDS_BY_NAME.get(preferred(Place.FAULT_NAME, name))
