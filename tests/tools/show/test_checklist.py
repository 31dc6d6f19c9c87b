"""`planc show` lists what planc checks, adds and exempts, and `planc explain` knows each line."""

import re
from pathlib import Path

import pytest
from tests.tools.test_nested_statements import HEAD, LOAD

from planc.cli.main import main
from planc.cli.output.word_help import explain_word
from planc.tools.show.checklist_terms import Role, all_terms
from planc_vocabulary.implied_checks import IMPLIED_CHECKS
from planc_vocabulary.result_kinds import ResultKind

REFERENCE = Path(__file__).parents[3] / "docs/reference"
CALM = "run traffic for 5s"
DOWN = "run traffic for 5s { at 1s crash n1 }"
PER = f"""{LOAD}
expect every acknowledged kv.write per k appears exactly once in call kv.read(1) within 1s"""
WRITTEN = {
    *("CHECK", "MISSED_DEADLINE", "STREAM_INTERRUPTED", "UNSTABLE", "FIELDS_NOT_COMPARED"),
    *("NOT_REJECTED", "RACE", "STEP", "USER_CODE", "ABORTED", "KNOWN_SYMPTOM", "UNEXPECTED_PASS"),
    *("CLEAN_UP_FAILED", "UNCONFIRMED_FINDING"),
}
"""The kinds of results that a line of the plan causes."""
OF_SETUP = {
    *("OLD_OUTPUT", "FAULT_UNSUPPORTED", "NOT_REPRODUCED", "HINDERED"),
    *("BUILD_FAILED", "PYTEST_ERROR", "UNKNOWN"),
}
"""The kinds that say that a scenario could not be run."""


@pytest.fixture
def show(tmp_path, capsys):
    def run(body, *options, head=HEAD):
        (tmp_path / "app.py").write_text("async def main(node): ...")
        (tmp_path / "a.plan").write_text(f'{head}scenario "it" {{\n{body}\n}}\n')
        assert main(["show", str(tmp_path / "a.plan"), *options]) == 0
        return re.sub(" +", " ", capsys.readouterr().out)

    return run


@pytest.mark.parametrize(
    ("line", "body", "counterpart"),
    [
        ("checks every request works again", LOAD, CALM),
        ("checks every request works again", "loaded(5s)", "crash n1 for 1s"),
        ("checks the other nodes serve", DOWN, LOAD),
        (r"checks nested check: `invariant expect found == wanted` \(a", "keeps(1, 2)", CALM),
        ("requires restarted nodes answer", LOAD, LOAD.replace("crash", "pause")),
        ("runs stress run", LOAD, f"stress off\n{LOAD}"),
        ("adds final reads", f"{LOAD}\nexpect no acknowledged write is lost", LOAD),
        ("adds duplicates", PER, PER.replace(" per ", " by ")),
        ("adds duplicates", PER, PER.replace("exactly", "at least")),
        ("tag ", f"tags in-rounds\n{LOAD}", f"tags quick\n{LOAD}"),
        ("exempts never healed: .*`crash n1 for good`", DOWN.replace("n1", "n1 for good"), DOWN),
        ("exempts allowed exit: the scenario says `mortal`", f"mortal\n{CALM}", CALM),
        ("exempts allowed exit: `fill disk", "fill disk of n1 for 1s", "pause n1 for 1s"),
        ("exempts known bug: .*#7", 'expect n1.running xfail "#7"', "expect n1.running"),
        ("exempts idle faults", f'allow idle-faults "rare"\n{LOAD}', LOAD),
        ("exempts skipped backend", f"only on local\n{CALM}", CALM),
    ],
)
def test_a_line_appears_only_with_its_cause(show, line, body, counterpart):
    text = show(body)

    assert re.search(line, text), text
    assert not re.search(line, show(counterpart))
    for each in re.findall(rf"^ (?:{'|'.join(Role)}) .*", text, re.MULTILINE):
        assert main(["explain", each]) == 0, each


@pytest.mark.parametrize("form", ["mermaid", "svg"])
def test_each_format_has_the_list(show, form):
    assert "every request works again" in show(LOAD, "--format", form)


def test_a_policy_of_a_compose_file_is_listed(show, tmp_path):
    (tmp_path / "compose.yaml").write_text("services:\n  db:\n    image: db\n    restart: always\n")

    text = show("crash db for 1s", head='plan "Stack"\nuse "compose.yaml"\n')

    assert "checks no node is in a crash loop" in text
    assert "compose.yaml:4 restarts db" in text


def test_each_kind_of_result_is_written_or_has_a_row():
    implied = {kind.name for each in IMPLIED_CHECKS for kind in each.kinds}

    assert implied ^ WRITTEN ^ OF_SETUP == {each.name for each in ResultKind}


def test_each_name_is_explained_with_a_page_that_exists():
    for term in all_terms():
        page, _, anchor = term.page.partition("#")
        headings = re.findall(r"^#+ (.*)", (REFERENCE / page).read_text(), re.MULTILINE)
        assert anchor in ["", *(re.sub(r"\W+", "-", each.lower()) for each in headings)]
        assert term.text in explain_word(term.name)
