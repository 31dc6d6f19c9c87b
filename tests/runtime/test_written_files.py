"""In a report directory, planc loses no file of a user, and leaves none of its own."""

import random
from pathlib import Path

import pytest

from planc_host.atomic_files import write_atomically
from planc_host.written_files.changes import move_listed, remove_listed
from planc_host.written_files.claims import ForeignFileError, claim, record
from planc_host.written_files.signatures import Output

OUTPUT = Output(("out",), {"out/**/*": (b"planc",)})


def files_in(reports: Path) -> dict[Path, str]:
    return {each: each.read_text() for each in reports.glob("out/**/*") if each.is_file()}


@pytest.mark.parametrize("seed", range(40))
def test_only_listed_files_are_moved_and_removed(tmp_path, seed):
    draw, mine = random.Random(seed), {}

    def folder() -> Path:
        return tmp_path.joinpath(
            "out", *draw.choices(["a", "logs", "coverage"], k=draw.randrange(3))
        )

    claim(tmp_path, [OUTPUT])
    for step in range(draw.randrange(1, 30)):
        path = folder() / f"{draw.choice(['', '.'])}{step}"
        match draw.choice(["write", "write", "add", "move", "remove"]):
            case "write":
                write_atomically(path, f"planc {step}")
            case "add":
                path.parent.mkdir(parents=True, exist_ok=True)
                mine[path] = f"my notes on planc, number {step}"
                path.write_text(mine[path])
            case "move":
                before = sorted(files_in(tmp_path).values())
                move_listed(folder() / "a", tmp_path / "out" / f"moved-{step}")
                assert sorted(files_in(tmp_path).values()) == before
            case "remove":
                remove_listed(folder())
    if draw.random() < 0.5:  # Otherwise the command was killed.
        record(tmp_path, [OUTPUT])

    if mine:
        with pytest.raises(ForeignFileError) as refusal:
            claim(tmp_path, [OUTPUT])
        assert refusal.value.path in mine
    else:
        claim(tmp_path, [OUTPUT])
    remove_listed(tmp_path / "out")
    assert files_in(tmp_path) == mine
