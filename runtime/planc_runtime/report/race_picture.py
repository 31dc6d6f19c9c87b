"""The picture of a race: a lane of statements for each call, and the rows that they damaged."""

from collections.abc import Mapping, Sequence
from itertools import groupby
from typing import Any, NamedTuple

from planc_runtime.interfaces.sql_statements import COLUMN_LIST


class Step(NamedTuple):
    lane: int
    letter: str
    """The name of its call, for a reader who does not see the lanes. A lone call has none."""
    text: str
    role: str | None
    """None if it has no part in the damage."""

    @property
    def parts(self) -> tuple[str, str, str]:
        """Its text before a long list of columns, that list, and the rest."""
        columns = COLUMN_LIST.search(self.text)
        return self.text.partition(columns[0]) if columns else (self.text, "", "")


class End(NamedTuple):
    """The request or the response of a lane."""

    title: str
    text: str


class RacePicture(NamedTuple):
    requests: Sequence[End]
    sections: Sequence[tuple[bool, Sequence[Step]]]
    """The steps in order, each group with whether it is folded."""
    responses: Sequence[End]
    damaged_rows: Sequence[tuple[str, Sequence[tuple[str, str]]]]
    other_evidence: Sequence[str]


def race_picture(data: Mapping[str, Any]) -> RacePicture:
    requests, *lines, responses = data["side_by_side"]
    letters = ("A: ", "B: ") if requests[1:] else ("",)
    steps = (
        Step(lane, letters[lane].strip(), text, role)
        for line, role in zip(lines, data["roles"], strict=True)
        for lane, text in enumerate(line)
        if text
    )
    groups = groupby(steps, key=lambda each: each.role is None)
    return RacePicture(
        [
            End(letter + call, request.removeprefix(letter))
            for letter, call, request in zip(letters, data["calls"], requests, strict=True)
        ],
        [(is_folded, list(group)) for is_folded, group in groups],
        [
            End(f"{letter}response", response.removeprefix("-> "))
            for letter, response in zip(letters, responses, strict=True)
        ],
        data["damaged_rows"],
        data["other_evidence"],
    )
