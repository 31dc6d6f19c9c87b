"""Advice for guessed lines: it compiles, keeps what the line said, and is applied only if certain.

guesses.txt is model-labelled.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from planc.cli.main import main
from planc.diagnostics import Diagnostic
from planc.lint.fixes import apply
from planc.pipeline import check
from planc.pipeline.certain_fixes import fixed_texts

GUESSES = [
    line.split(" => ") for line in Path(__file__).with_name("guesses.txt").read_text().splitlines()
]
HEAD = """plan "x"
service register {
  command "serve"
  ports   http 8000
}
client kv over http on port http {
  read(k)     GET "/{k}" returns json
  write(k, v) PUT "/{k}" json v
}
cluster registers {
  nodes 3 of register
}
workload traffic on registers {
  client kv
}
"""


def scenario(*lines: str) -> str:
    body = "".join(f"  {line}\n" for line in ("run traffic for 2s { crash n3 for 1s }", *lines))
    return f'{HEAD}scenario "s" {{\n{body}}}\n'


def diagnose(text: str, folder: Path) -> list[Diagnostic]:
    (folder / "x.plan").write_text(text)
    return list(check([folder / "x.plan"], root=folder, cache=False).diagnostics)


@pytest.mark.parametrize(("guess", "right"), GUESSES)
def test_a_guess_gets_the_right_form(guess: str, right: str, tmp_path: Path) -> None:
    [found] = diagnose(scenario(guess), tmp_path)

    assert apply(scenario(guess), found.fix) == scenario(right)
    assert diagnose(scenario(right), tmp_path) == []


@pytest.mark.parametrize(
    "guess",
    [
        "kill n1, databse",
        "kill databse",
        "crash a third of registers",
        "do not crash n1",
        "scale registers to 5",
        "set clock of n1 back by 5s",
        "run traffic for 10s with 5 clients",
        "expect writes are not durable",
        "expect not linearizable",
        "expect errors < 5",
        "expect no 5xx errors",
        "expect no server errors",
        "expect no timeouts",
        "expect latency of n1 < 5ms",
        "expect p99 latency of wirte is below 5ms",
        "expect history on orders1 is linearizable",
    ],
)
def test_no_fix_drops_or_reverses_a_part_of_the_line(guess: str, tmp_path: Path) -> None:
    assert [each.fix for each in diagnose(scenario(guess), tmp_path)] == [()]


def test_an_unknown_outcome_is_not_taken_for_a_file_pattern(tmp_path: Path) -> None:
    [found] = diagnose(scenario('lose unsynced writes of n1 with "short write"'), tmp_path)

    assert (found.code, found.fix) == ("PLC0130", ())
    assert found.help.startswith('write "torn write" or ')


def test_a_form_that_cannot_compile_here_comes_with_the_reason(tmp_path: Path) -> None:
    [found] = diagnose(scenario("kill the leader"), tmp_path)

    assert found.fix == ()
    assert found.help.startswith("the form is `crash leader(registers)`, but `register` does not")


@pytest.mark.parametrize(
    "text",
    [
        "Scenario: title\n  crash n1\n  wait 1s\n  heal\n",
        "Scenario: title\n  crash n1\n}\n",
        "Scenario: title\ncrash n1\nwait 1s\n",
        'scenario "title":\n  crash n1\n\nscenario "next" {\n  crash n2\n}\n',
        "test title\n  crash n1\n  wait 1s\n",
    ],
)
def test_a_block_without_braces_is_one_error(text: str, tmp_path: Path) -> None:
    [found] = diagnose(HEAD + text, tmp_path)

    assert diagnose(apply(HEAD + text, found.fix), tmp_path) == []


def test_only_certain_fixes_are_applied(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    certain = {
        "partiton n1 | n2": "partition n1 | n2",
        "delay n1 by 200ms for 5s  # why": "slow links of n1 by 200ms for 5s  # why",
        "expect availability is at least 99%": "expect availability >= 99%",
    }
    guessed = ["terminate n1", "stress cpu on n1", "expect latency < 1s", "expect downtime < 3"]
    plan = tmp_path / "x.plan"
    plan.write_text(scenario(*certain, *guessed))
    monkeypatch.chdir(tmp_path)

    assert main(["check", "--fix", "x.plan"]) == 1
    assert plan.read_text() == scenario(*certain.values(), *guessed)

    plan.write_text(scenario(*certain))
    assert main(["check", "--fix", "x.plan"]) == 0


@pytest.mark.parametrize(
    "guess",
    [
        "expect no errors in logs",
        "expect no stale reads",
        "expect all requests succeed",
        "expect uptime > 99%",
        "expect history is eventually consistent",
        "crash most of registers",
        "slow n1 5s",
        "run trafic for 1s",
        "mark '{{a}}'",
        "let x = 7 // 2",
    ],
)
def test_a_fix_that_interprets_a_word_is_only_suggested(guess: str, tmp_path: Path) -> None:
    assert diagnose(scenario(guess), tmp_path)
    assert fixed_texts(str(tmp_path), ["x.plan"]) == {}


@pytest.mark.parametrize(
    "guess",
    [
        "retry 3 times",
        "change the password",
        "relocate the leader to n3",
        "increase replicas to 5",
        "expect at most 3 retries",
        "expect disk usage of n1 < 80%",
    ],
)
def test_an_unknown_idea_gets_no_unrelated_form(guess: str, tmp_path: Path) -> None:
    [found] = diagnose(scenario(guess), tmp_path)

    assert not found.fix
    assert not [each for each in ("closest form", "for example", "ramp") if each in found.help]


def test_the_formatter_prints_no_untried_suggestion(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "x.plan").write_text(scenario("freeze n1", "expect history on x1 is linearizable"))
    monkeypatch.chdir(tmp_path)

    assert main(["fmt", "x.plan"]) == 1
    out = capsys.readouterr().out
    assert ("write `pause n1`" in out, "history is on" in out) == (True, False)


def test_suggestions_past_the_budget_are_withdrawn(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("planc.advice.trial._MAX_CHARACTERS", 10_000)

    found = diagnose(scenario(*["partiton n1 | n2"] * 4), tmp_path)

    assert [bool(each.fix) for each in found] == [True, True, False, False]


def test_the_deadline_ends_the_advice_but_not_the_fixes(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("planc.advice.adviser._MAX_SECONDS", -1)
    text = scenario(*["partiton n1 | n2"] * 2)
    (tmp_path / "late.plan").write_text(text)

    assert [bool(each.fix) for each in diagnose(text, tmp_path)] == [False, False]
    assert "partiton" not in fixed_texts(str(tmp_path), ["late.plan"])["late.plan"]


@pytest.mark.parametrize(
    ("guess", "right"),
    [
        ("x = x + 1", "set x = x + 1"),
        ("x *= 2 + 3", "set x = x * (2 + 3)"),
        ("x++", "set x = x + 1"),
        ("while x < 3 { set x = 3 }", "repeat until not (x < 3) within 10s { set x = 3 }"),
        ("while x != 3 { set x = 3 }", "repeat until x == 3 within 10s { set x = 3 }"),
        ("repeat until x > 2 { set x = 3 }", "repeat until x > 2 within 10s { set x = 3 }"),
        ("for i from 1 to 3 { set x = i }", "for i in 1..3 { set x = i }"),
        ("for i in range(3) { set x = i }", "for i in 0..3 - 1 { set x = i }"),
    ],
)
def test_a_guessed_update_or_loop(guess: str, right: str, tmp_path: Path) -> None:
    [found] = diagnose(scenario("let x = 0", guess), tmp_path)

    assert apply(scenario("let x = 0", guess), found.fix) == scenario("let x = 0", right)
    assert not found.is_certain
