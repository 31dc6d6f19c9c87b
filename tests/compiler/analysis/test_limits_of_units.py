"""No value and no scenario is too large for the check of units: a mistake is always refused."""

from pathlib import Path

import pytest

from planc import pipeline
from planc.diagnostics import Severity


def lines(template: str, numbers: range) -> str:
    return "".join(template.format(n=n, next=n + 1) + "\n" for n in numbers)


WIDE = "let wide = { " + ", ".join(f"f{n}: VALUE" for n in range(2100)) + " }\n"
DOUBLED = "let v0 = VALUE\nset v0 = v0\n" + lines(
    "let v{next} = {{ a: v{n}, b: v{n} }}\nset v{next} = v{next}", range(12)
)
CHAIN = lines("let v{n} = 0", range(25)) + "let v25 = VALUE\n"
BODIES = {
    "a wide record": WIDE + "let limit = 0\nset limit = wide.f7\nexpect 1s < limit",
    "a merged wide record": WIDE + "expect 1s < { **wide, other: 0 }.f7",
    "a deep record": DOUBLED + "expect 1s < v12" + ".a" * 12,
    "a long list": "let xs = [VALUE" + ", 1s" * 2100 + "]\nexpect xs == [" + "1s, " * 2100 + "1s]",
    "a chain of variables": CHAIN
    + "repeat 30 times {\nexpect 1s < v0\n"
    + lines("set v{n} = v{next}", range(25))
    + "}",
    "a value that grows in each round": "let v = { it: VALUE }\nlet n = 0\n"
    "repeat 30 times { set v = { inner: v } }\nexpect 1s < v" + ".inner" * 30 + ".it",
}
STEPS = "steps s16(x) { expect 1s < x }\n" + lines(
    "steps s{n}(x) {{\ns{next}(1s)\ns{next}(x)\n}}", range(16)
)


def errors(folder: Path, body: str, declarations: str = "") -> list[str]:
    (folder / "planc.yaml").touch()
    plan = folder / "units.plan"
    plan.write_text(f'plan "Units"\n{declarations}scenario "case" {{\n{body}\n}}\n')
    found = pipeline.compile([plan], root=folder, cache=False).diagnostics
    return [each.message for each in found if each.severity is Severity.ERROR]


@pytest.mark.parametrize("name", BODIES)
def test_a_large_value_keeps_its_units(tmp_path: Path, name: str) -> None:
    (message,) = errors(tmp_path, BODIES[name].replace("VALUE", "5"))

    assert "unit" in message
    assert errors(tmp_path, BODIES[name].replace("VALUE", "5s")) == []


def test_the_last_of_many_uses_of_steps_is_checked(tmp_path: Path) -> None:
    assert errors(tmp_path, "s0(5s)", STEPS) == []
    assert "has no unit" in errors(tmp_path, "s0(5s)\ns0(5)", STEPS)[0]


def test_too_many_combinations_are_refused(tmp_path: Path) -> None:
    loops = lines("for x{n} in [1s, 1KiB, 1/s, 5] {{", range(9))

    (message,) = errors(tmp_path, loops + "expect x0 != none\n" + "}\n" * 9)

    assert "combine in too many ways" in message
