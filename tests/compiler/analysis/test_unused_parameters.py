"""A parameter that has no effect is reported wherever it gets a value."""

from collections.abc import Callable
from pathlib import Path

import pytest

from planc.diagnostics import Diagnostic
from planc.pipeline import check

Found = Callable[[str], list[Diagnostic]]


def plan(service: str, cluster: str = "", step: str = "wait 1s", rest: str = "") -> str:
    return (
        f'plan "x"\nservice app {{; ports http 80; {service}; }}\n'
        f"cluster web {{; nodes 1 of app; {cluster}; }}\n{rest}\n"
        f'scenario "a" {{; {step}; expect ready(web); }}\n'
    ).replace("; ", "\n  ")


def unused(found: list[Diagnostic], text: str) -> list[str]:
    assert {each.code for each in found} <= {"PLC0489"}, found
    return [text.splitlines()[each.span.line - 1].strip() for each in found]


def test_each_value_of_an_unused_parameter_is_reported(found: Found) -> None:
    text = plan(
        'command "app {param.size}"; param size = 1; param idle = 2; '
        'plant slow "is slow" {; param idle = 3; param size = 0; }',
        "set idle = 4; set size = 2",
        "upgrade web with param idle = 5",
    )

    assert unused(found(text), text) == [
        "param idle = 2", "param idle = 3", "set idle = 4", "upgrade web with param idle = 5",
    ]  # fmt: skip


def test_an_extension_of_a_library_gets_the_nearest_name(found: Found) -> None:
    [warning] = found(
        'plan "x"\nuse "planc/redis"\nextend redis_nodes {\n  param apendonly = "no"\n}\n'
        'scenario "a" { expect ready(redis_nodes) }\n'
    )

    assert (warning.span.line, warning.help) == (4, "did you mean `appendonly`?")


@pytest.mark.parametrize(
    ("service", "rest"),
    [
        ('command "app"; env SIZE = "{param.size}"', ""),
        ('command "app"; file "all.json" = "{param}"', ""),
        ('command "app"; ready GET "/{param.size}" within 1s', ""),
        ('command "app"', 'extend web {; command "app {param.size}"; }'),
    ],
)
def test_any_setting_may_use_it(found: Found, service: str, rest: str) -> None:
    assert found(plan(f"{service}; param size = 1", "set size = 2", rest=rest)) == []


@pytest.mark.parametrize(
    ("code", "is_used"),
    [
        ("node.params['size']", True),
        ("params = node.params; params.get('size', 1)", True),
        ("print(**node.params)", True),
        ("node.params[name]", True),
        ("from helpers import settings", True),
        ("node.params['other']", False),
        ("print('size')", False),
    ],
)
def test_python_may_read_it(found: Found, tmp_path: Path, code: str, is_used: bool) -> None:
    (tmp_path / "server.py").write_text(f"def main(node):\n    {code}\n")
    (tmp_path / "helpers.py").write_text("def settings(node):\n    return node.params['size']\n")
    text = plan('python "server:main"; param size = 1')

    assert unused(found(text), text) == ([] if is_used else ["param size = 1"])


def test_a_change_of_the_python_code_is_noticed(tmp_path: Path) -> None:
    (path := tmp_path / "a.plan").write_text(plan('python "server:main"; param size = 1'))
    counts = []
    for code in ("node.params['size']", "pass"):
        (tmp_path / "server.py").write_text(f"def main(node):\n    {code}\n")
        counts.append(len(list(check([path], root=tmp_path).diagnostics)))

    assert counts == [0, 1]
