"""`planc diff --accept` accepts the changes that the gate has shown, and no other."""

from pathlib import Path

import pytest
from tests.tools.diff import revisions
from tests.tools.diff.shop import FILES, append, delete, edit, in_plan, written

from planc.cli.main import main

LEVEL = in_plan('"info"', '"debug"')
LOST = "  expect call api.stats() has value.lost == 0\n"
KEYWORD = edit("pyproject.toml", "-q", "-k sums")
LONG = "x" * 100
REASON = 'for "{now}" \\ # é: yes'


class Review:
    def __init__(self, folder, capsys):
        self.old, self.new, self._capsys = folder / "old", folder / "new", capsys
        written(self.old)
        written(self.new)

    def edit(self, *edits):
        files = {path: (self.new / path).read_text("utf-8") for path in FILES}
        for path in FILES:
            (self.new / path).unlink()
        written(self.new, *edits, files=files)

    def gate(self, *options):
        status = main(["diff", str(self.old), str(self.new), "--fail-on", "unproven", *options])
        self.output = "".join(self._capsys.readouterr())
        assert "not compared" not in self.output, self.output
        return status

    def accept(self, *edits):
        self.edit(*edits)
        assert self.gate("--accept", REASON) == 0, self.output
        assert f'allowed: "{REASON}"' in self.output


@pytest.fixture
def review(tmp_path, capsys):
    return Review(tmp_path, capsys)


LATER_EDITS = {
    "another line": ([LEVEL], in_plan(LOST, "")),
    "the same line": ([LEVEL], in_plan("debug", "off")),
    "the end of a long line": ([in_plan('"info"', f'"{LONG}a"')], in_plan('xa"', 'xb"')),
    "the same file": ([edit("plans/rules.py", "3", "2")], edit("plans/rules.py", "n 2", "n 0")),
    "the same data": ([append("golden/page", "a")], append("golden/page", "b")),
    "the same setting": ([KEYWORD], edit("pyproject.toml", "sums", "nothing")),
    "the code of the new check": (
        [in_plan("checks:is_right", "checks:unused")],
        edit("plans/checks.py", "return 1", "return 2"),
    ),
    "the place of the new step": (
        [in_plan(LOST, f"{LOST}  call api.stats()\n")],
        in_plan(f"{LOST}  call api.stats()\n", f"  call api.stats()\n{LOST}"),
    ),
    "the lines of the new steps": (
        [
            in_plan(LOST, f"  rest()\n{LOST}"),
            append("plans/shop.plan", "steps rest() { wait 1s }\n"),
        ],
        in_plan("wait 1s", "wait 9s"),
    ),
    "the value of the new name": (
        [in_plan(LOST, "  let most = 1\n" + LOST.replace("== 0", "<= most"))],
        in_plan("most = 1", "most = 9"),
    ),
}


@pytest.mark.parametrize(("first", "later"), LATER_EDITS.values(), ids=LATER_EDITS)
def test_a_later_edit_is_stopped_again(review, first, later):
    review.accept(*first)
    review.edit(later)

    assert review.gate() == 1


def test_harmless_edits_keep_an_acceptance(review):
    review.accept(LEVEL, in_plan(LOST, ""), edit("plans/rules.py", "3", "2"))
    review.edit(
        in_plan("service", "# A comment.\nlet spare = 1\nservice"),
        in_plan(
            "  call api.visit()\n", '  call api.visit()\n  expect no log line matches "panic"\n'
        ),
        append("plans/rules.py", "def other(): ...\n"),
    )

    assert review.gate() == 0, review.output


def test_one_reason_is_one_line_for_all_its_changes(review):
    review.accept(LEVEL, in_plan(LOST, ""))
    review.accept(edit("plans/rules.py", "3", "2"))

    added = (review.new / "plans/shop.plan").read_text().partition("\nallow ")[2]
    assert (added.count("\n"), review.output.count("allowed: ")) == (1, 3)


def test_an_undone_change_leaves_the_others_of_its_line_accepted(review):
    review.accept(LEVEL, in_plan(LOST, ""))
    review.edit(in_plan('"debug"', '"info"'))

    assert review.gate() == 0
    assert review.output.count("accepts nothing") == 1


def test_the_markdown_shows_the_statement_of_a_changed_value(review):
    review.edit(in_plan("value.lost == 0", "value.lost <= 5"))

    review.gate("--format", "markdown")

    assert "`expect call api.stats() has value.lost <= 5`" in review.output


def test_a_merged_acceptance_does_not_accept_the_same_edit_again(review):
    review.accept(LEVEL)
    merged = (review.new / "plans/shop.plan").read_text()
    (review.old / "plans/shop.plan").write_text(merged.replace('= "debug"', '= "info"'))

    assert review.gate() == 1
    review.accept()


def test_the_other_commands_leave_the_line_alone(review, monkeypatch, capsys):
    monkeypatch.chdir(review.new)
    review.edit(LEVEL, in_plan(LOST, ""))
    assert (main(["fmt"]), main(["compile"])) == (0, 0)
    review.accept()

    assert Path("plans/shop.plan").read_text().splitlines()[-1].startswith("allow change-")
    assert (main(["fmt", "--check"]), main(["compile", "--check"])) == (0, 0)
    main(["lint"])
    assert "change-" not in capsys.readouterr().out


@pytest.mark.parametrize(
    "section", ["", "weaker: {}", "weaker: {a: b}\n", "weaker:  # why\n    a: b\nreports: out\n"]
)
def test_a_change_without_a_plan_is_accepted_in_the_settings(review, section):
    review.accept(append("planc.yaml", section), KEYWORD, delete("plans/shop.plan"))

    text = (review.new / "planc.yaml").read_text()
    assert text.startswith(FILES["planc.yaml"])
    assert '# weaker in plans/shop.plan: scenario: removed "the tests pass"' in text


@pytest.mark.parametrize(
    ("reason", "other"),
    [
        (" ", KEYWORD),
        ("REASON", KEYWORD),
        ("why", append("plans/broken.plan", "plan")),
        ("why", edit("planc.yaml", FILES["planc.yaml"], "{backend: local}")),
    ],
)
def test_nothing_is_written_after_an_error(review, reason, other):
    review.edit(LEVEL, other)

    assert review.gate("--accept", reason) == 2
    assert "allow" not in (review.new / "plans/shop.plan").read_text()


@pytest.mark.sampled(10)
@pytest.mark.parametrize("name", revisions.NAMES)
def test_one_command_accepts_any_change(name, tmp_path, capsys):
    for side in revisions.SIDES:
        revisions.write(revisions.revision(name, side), tmp_path / side)
    folders = [str(tmp_path / side) for side in revisions.SIDES]

    status = main(["diff", *folders, "--fail-on", "unproven", "--accept", "agreed"])

    assert status == 0 or "has errors, so nothing is accepted" in capsys.readouterr().err
