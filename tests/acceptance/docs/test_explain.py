"""`planc explain` prints the manual's definition of a word, and searches for any other text."""

import re

import pytest

from planc.cli.main import main
from planc.cli.output import word_help
from planc.diagnostics import all_codes
from planc.lint import all_rules
from planc.manual.pages import all_pages, all_sections, page_name, section_at
from planc.vocabulary import FUNCTIONS, HISTORY_PROPERTIES
from planc_grammar.keywords import load_keywords
from planc_grammar.reference import read_pages


@pytest.fixture
def explain(capsys, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def printed(query, status=0):
        assert main(["explain", *query.split()]) == status
        return "".join(capsys.readouterr())

    return printed


@pytest.mark.parametrize(
    ("query", "wanted"),
    [
        ("coverage", ["# Code coverage", "-cover"]),
        ("planc.yaml", ["`backend`", "## Gates"]),
        ("planc/postgres", ["## PostgreSQL", "postgres_nodes"]),
        ("http#cookies", ["## Cookies"]),
        ("docs/reference/faults.md", ["# Faults\n"]),
        ("restart", ["## job, restart", "Stops the node and starts it again"]),
        ("build", ["## build command", "## image, build, entrypoint"]),
        ("captures", ["regular expression", 'captures("a=1 b=2"']),
        ("p99.9", ["latency"]),
        ("reach", ["reached:"]),
        ("advisory", ["## Glossary"]),
        ("--lf", ["`--lf`"]),
        ("after scenario", ["In detail: `after scenario`"]),
        ("lint", ["## planc lint", "allow fixed-seed"]),
        ("codes", ["PLC0101"]),
    ],
)
def test_a_word_gets_the_section_that_defines_it(explain, query, wanted):
    text = explain(query)

    assert [each for each in wanted if each not in text] == []
    assert "Best match" not in text
    assert "<!--" not in text


def test_every_keyword_is_shown_in_an_example(monkeypatch):
    pages = read_pages()
    monkeypatch.setattr(word_help, "read_pages", lambda: pages)
    words = [*(word for role in load_keywords().values() for word in role), *FUNCTIONS]

    def is_shown(word):
        examples = "".join(word_help.explain_word(word).split("```")[1::2])
        return re.search(rf"\b{word}\b", examples)

    assert [word for word in words if not is_shown(word)] == []


def test_every_property_is_defined():
    assert [name for name in HISTORY_PROPERTIES if name not in word_help.explain_word(name)] == []


def test_every_code_and_lint_rule_is_listed_and_explained(explain):
    codes = [*all_codes().values(), *(rule.code() for rule in all_rules().values())]
    listed = [line.split()[1] for line in explain("codes").splitlines()]

    assert listed == [code.name for code in codes]
    assert [code.name for code in codes if code.explain not in explain(code.name)] == []


def test_any_other_text_is_searched_for(explain):
    text = explain("how do I send a login token?")

    assert text.startswith("Best match: `planc explain clients#tokens-of-a-client`")
    assert "`planc explain http#one-login-for-all`" in text


@pytest.mark.parametrize(
    ("question", "address"),
    [
        ("cut the network between two nodes and heal", "faults#faults-of-links"),
        ("add latency between two nodes", "faults#faults-of-links"),
        ("docker-compose file", "compose"),
        ("operating systems supported", "platforms"),
        ("where are node logs saved", "run-files#one-scenario"),
    ],
)
def test_a_section_with_many_words_of_a_question_comes_first(explain, question, address):
    assert explain(question).startswith(f"Best match: `planc explain {address}")


@pytest.mark.parametrize(
    ("word", "address"), [("Windows", "platforms#macos-and-windows"), ("WebSocket", "streams")]
)
def test_a_word_points_to_the_other_headings_that_have_it(explain, word, address):
    assert f"`{address}`" in explain(word).splitlines()[-1]


@pytest.mark.parametrize("query", ['"cookie', "cookie*) NEAR(", "body: cookie OR", "cookie " * 999])
def test_a_query_is_only_text(explain, query):
    assert "cookie" in explain(f"{query} jar").lower()


@pytest.mark.parametrize(
    ("query", "advice"), [("partiton", "did you mean `partition`?"), ("()", "lists the topics")]
)
def test_text_without_a_match_gets_advice(explain, query, advice):
    assert advice in explain(query, status=2)


def test_a_word_of_another_tool_leads_to_the_keyword(explain):
    assert explain("freeze").startswith("In a plan, that is `pause`.")


def test_a_folder_without_plans_does_not_hide_a_keyword(explain, tmp_path):
    (tmp_path / "client").mkdir()

    assert "A client defines a protocol" in explain("client")


def test_the_topics_fit_on_a_screen_and_exist(explain):
    topics = explain("")

    assert len(topics.splitlines()) <= 24
    for topic in re.findall(r"(?m)^  (\S+)", topics):
        assert "Best match" not in explain(topic), topic


def test_each_page_has_a_name_of_its_own():
    assert len(set(map(page_name, all_pages()))) == len(all_pages())
    assert [each.address for each in all_sections() if section_at(each.address) is None] == []


def test_the_pages_leave_the_details_to_explain():
    assert [each.address for each in all_sections() if "In detail:" in each.body] == []
