"""The manual lists exactly the exemptions that the runtime and `planc diff` know."""

from pathlib import Path

from planc_vocabulary.recovery_exemptions import EXEMPTIONS, Checked

PAGE = Path(__file__).parents[3] / "docs/reference/recovery.md"
NAMES = {
    Checked.LOAD: "loads",
    Checked.TAGGED_LOAD: "tagged loads",
    Checked.FLOW: "stopped flows",
    Checked.COMMAND: "test commands",
}


def rows():
    for each in EXEMPTIONS:
        covers = ", ".join(name for checked, name in NAMES.items() if checked in each.covers)
        yield f"| {each.condition} | {each.scope} | {covers} |"


def test_the_table_of_exemptions_is_current():
    section = PAGE.read_text("utf-8").partition("## Lasting errors")[2].partition("\n## ")[0]
    assert [line for line in section.splitlines() if line.startswith("|")][2:] == list(rows())
