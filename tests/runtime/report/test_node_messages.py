"""The selection of messages between nodes for a page."""

import json
from pathlib import Path

from planc_runtime.report.node_messages import MIN_MESSAGES, read_messages
from planc_runtime.report.timeline_data import MESSAGES


def write(folder: Path, count: int) -> None:
    rows = [
        {"t": second, "arrived": None if second % 2 else second + 0.5, "from": "n1", "to": "n2",
         "size": 3, "text": "" if second else "\x1b[31mhello"}
        for second in range(count)
    ]  # fmt: skip
    lines = [json.dumps(row) for row in rows] + ['{"t": 1', '{"t": 2, "arrived": "x"}']
    (folder / MESSAGES).write_text("\n".join(lines))


def test_a_lost_message_has_no_duration_and_one_without_text_its_size(tmp_path: Path) -> None:
    write(tmp_path, 2)
    found = read_messages(tmp_path / MESSAGES, [])
    assert found is not None
    assert found["took"] == [500_000, -1]
    assert [found["words"][n] for n in found["text"]] == ["hello", "3 bytes"]


def test_messages_near_times_of_interest_are_kept(tmp_path: Path) -> None:
    write(tmp_path, 3 * MIN_MESSAGES)
    found = read_messages(tmp_path / MESSAGES, [[float(MIN_MESSAGES)]], share=0.0)
    assert found is not None
    assert found["total"] == 3 * MIN_MESSAGES
    assert len(found["sent"]) == MIN_MESSAGES
    assert found["sent"][0] / 1e6 == MIN_MESSAGES / 2
    assert found["sent"] == sorted(found["sent"])
    assert (found["since"], found["omitted"][:2]) == (0, [MIN_MESSAGES // 2, 0])
    assert found["omitted"][-1] == 3 * MIN_MESSAGES // 2


def test_many_faults_do_not_crowd_out_the_failure(tmp_path: Path) -> None:
    write(tmp_path, 5000)
    found = read_messages(tmp_path / MESSAGES, [[100.0], range(1000, 5000, 10)], share=0.0)
    assert found is not None
    assert {second * 10**6 for second in range(50, 150)} <= set(found["sent"])


def test_a_gap_in_the_file_is_counted_with_the_gaps_of_the_page(tmp_path: Path) -> None:
    row = {"arrived": None, "from": "n1", "to": "n2"}
    rows = [row | {"t": 1}, row | {"t": 9, "omitted": 500}]
    (tmp_path / MESSAGES).write_text("\n".join(map(json.dumps, rows)))
    found = read_messages(tmp_path / MESSAGES, [])
    assert found is not None
    assert (found["omitted"], found["stored"], found["total"]) == ([0, 500, 0], 2, 502)


def test_runs_without_messages_have_no_picture_of_them(tmp_path: Path) -> None:
    assert read_messages(tmp_path / MESSAGES, []) is None
