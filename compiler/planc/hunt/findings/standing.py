"""What a saved failure means for a hunt: a finding, an advisory, a known bug or accepted."""

from enum import Enum

from planc.hunt.findings.finding_store import Finding


class Standing(Enum):
    """The most serious first."""

    FINDING = "finding"
    ADVISORY = "advisory"
    KNOWN_BUG = "known bug"
    ACCEPTED = "accepted"

    @classmethod
    def of(cls, entry: Finding) -> Standing:
        if entry.known_bug:
            return cls.KNOWN_BUG
        if entry.advisory is None:
            return cls.FINDING
        return cls.ACCEPTED if entry.advisory.accepted else cls.ADVISORY
