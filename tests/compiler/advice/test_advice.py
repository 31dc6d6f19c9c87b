"""Advice for guessed lines: it compiles, keeps what the line said, and is applied only if certain.

guesses.txt is model-labelled.
"""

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
def test_a_guess_gets_a_form_and_no_line(guess: str, right: str, tmp_path: Path) -> None:
    [found] = diagnose(scenario(guess), tmp_path)

    assert found.fix == ()
    assert f"`{right}`" in " ".join((found.help, *found.notes))


@pytest.mark.parametrize(
    "guess",
    [
        "kill n1, databse",
        "crash n1 - n2 - ",
        'expect n1.running == "abc" "b"',
        'expect availability after "detected" > 9%',
        "unless n1.running { heal }",
        "expect n1.restarts not at most 3",
        "expect n1.restarts stays below 3",
        "expect(n1.restarts).toBeLessThanOrEqual(3)",
        "Thread.sleep(500)",
        "wait 500",
        "wait 1s–2s",
        "skew n1 5s",
        "mark '{n1}'",
        'skip "later"',
        "run traffic for 20s or until n1.running",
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


@pytest.mark.parametrize("line", ["after 2s crash n1", "wait 2s then crash n1"])
def test_no_help_splits_a_line_of_a_together_block(line: str, tmp_path: Path) -> None:
    [found] = diagnose(scenario("together {", line, "heal", "}"), tmp_path)

    assert found.fix == ()


def test_a_rewrite_leaves_the_names_of_fields_alone(tmp_path: Path) -> None:
    request = 'let r = http GET "{url(n1)}/"'
    text = scenario(request, "expect r.json.body.null == None")

    [found] = diagnose(text, tmp_path)

    assert apply(text, found.fix) == scenario(request, "expect r.json.body.null == none")


@pytest.mark.parametrize(
    ("line", "error"),
    [
        ('expect "a" == "b" + sign("key")', "there is no function `sign`"),
        ("expect sign(None) == 1", "there is no function `sign`"),
        ("expect absent is below 3", "`is` is not expected here"),
    ],
)
def test_a_withdrawn_rewrite_leaves_the_real_error(line: str, error: str, tmp_path: Path) -> None:
    assert diagnose(scenario(line), tmp_path)[0].message == error


def test_a_list_of_names_is_whole_or_says_that_it_is_cut(tmp_path: Path) -> None:
    [field] = diagnose(scenario("expect n1.exit_status_code == 0"), tmp_path)
    many = [f"let value{number} = {number}" for number in range(40)]
    [name] = diagnose(scenario(*many, "expect quantity == 0"), tmp_path)

    assert "`exit`" in field.help
    assert name.help.endswith(" more")


WHOLE = f"""{HEAD}fault outage(who) {{
  crash who for 1s
}}
scenario "s" {{
  run traffic for 5s {{
    at 1s outage(n1)
    at 3s mark "healed"
    at 4s mark "ended"
  }}
  expect availability during faults >= 50%
  expect error rate between "healed" and "ended" == 0%
  expect history is linearizable
  let first = call kv.read("a")
  when n1.running {{
    expect first == 1
  }}
}}
"""


@pytest.mark.parametrize("mistake", ["{} ?", "? {}", "{} absent", "{}x"])
@pytest.mark.parametrize("number", range(WHOLE.count("\n")))
def test_one_mistake_gives_one_error(number: int, mistake: str, tmp_path: Path) -> None:
    lines = WHOLE.split("\n")
    assert diagnose(WHOLE, tmp_path) == []
    lines[number] = mistake.format(lines[number])

    found = diagnose("\n".join(lines), tmp_path)

    assert [each.span.line for each in found] in ([], [number + 1]), found


def test_a_broken_line_hides_no_error_of_another_scenario(tmp_path: Path) -> None:
    text = scenario("crash ?") + 'scenario "t" {\n  crash absent\n}\n'

    assert [each.code for each in diagnose(text, tmp_path)] == ["PLC0111", "PLC0201"]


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
        "wait 5 seconds  # why": "wait 5s  # why",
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
def test_an_unknown_idea_gets_no_line(guess: str, tmp_path: Path) -> None:
    [found] = diagnose(scenario(guess), tmp_path)

    assert not found.fix
    assert "write" not in found.help


def test_the_formatter_prints_no_untried_suggestion(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "x.plan").write_text(scenario("wait 5 seconds", "expect absent is below 3"))
    monkeypatch.chdir(tmp_path)

    assert main(["fmt", "x.plan"]) == 1
    out = capsys.readouterr().out
    assert ("write `wait 5s`" in out, "absent < 3" in out) == (True, False)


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
        ("for i from 1 to 3 { set x = i }", "for i in 1..3 { set x = i }"),
    ],
)
def test_a_guessed_update_or_loop(guess: str, right: str, tmp_path: Path) -> None:
    [found] = diagnose(scenario("let x = 0", guess), tmp_path)

    assert apply(scenario("let x = 0", guess), found.fix) == scenario("let x = 0", right)
    assert not found.is_certain
