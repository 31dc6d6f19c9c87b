"""The file `trials.jsonl`, which has the records of a scenario's blocks.

Its parts come in pairs: a heading, and the entries below it. The heading of a block is its
`BlockFacts`, and has no entries. Then come its stacks. A line refers only to those of its own part.
"""

import json
from collections.abc import Iterable, Sequence
from itertools import batched
from pathlib import Path
from typing import NamedTuple

from planc_runtime.history.jsonl import SURROGATE_ERRORS
from planc_runtime.races.record.encoding import Decoder, Encoder
from planc_runtime.races.record.entries import BlockFacts, StackHeading
from planc_runtime.results.redaction import TRIALS
from planc_vocabulary.format_versions import TRIAL_RECORD, require_known

_NEW_PART = '{"part":null}'


class StackRecord(NamedTuple):
    heading: StackHeading
    lines: Sequence[str]


class BlockRecord(NamedTuple):
    block: BlockFacts
    stacks: Sequence[StackRecord]


def append_block(folder: Path, record: BlockRecord) -> None:
    """Raises OSError."""
    with (folder / TRIALS).open("a", encoding="utf-8", errors=SURROGATE_ERRORS) as file:
        if not file.tell():
            print(json.dumps({"version": TRIAL_RECORD}), file=file)
        for heading, lines in ((record.block, ()), *record.stacks):
            (encoder := Encoder()).add(heading)
            for part in (encoder.lines, lines):
                file.writelines(f"{line}\n" for line in (_NEW_PART, *part))


def read_blocks(file: Iterable[str]) -> list[BlockRecord]:
    """Raises UnsupportedVersion. A malformed line raises any error."""
    lines = (line.removesuffix("\n") for line in file)
    require_known(TRIALS, json.loads(next(lines)), TRIAL_RECORD)
    parts: list[list[str]] = []
    for line in lines:
        if line == _NEW_PART:
            parts.append([])
        else:
            parts[-1].append(line)
    blocks: list[tuple[BlockFacts, list[StackRecord]]] = []
    for first, rest in batched(parts, 2, strict=True):
        [heading] = Decoder().entries(first)
        if isinstance(heading, BlockFacts):
            blocks.append((heading, []))
        else:
            blocks[-1][1].append(StackRecord(heading, rest))
    return [BlockRecord(*each) for each in blocks]
