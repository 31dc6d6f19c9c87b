"""Tests of user-defined models, and of final reads from each node."""

from typing import Any

MODEL = """
def register(state, operation):
    values = dict(state or ())
    if operation.f == "write":
        values[operation.args[0]] = str(operation.args[1])
        return tuple(sorted(values.items()))
    return state if values.get(operation.args[0]) == operation.value else NotImplemented

def nothing_is_ever_read(state, operation):
    return NotImplemented if operation.value is not None and operation.f == "read" else state

def broken(state, operation):
    return {}["missing"]
"""
RUN = "async with s.run(load, seconds=1.0) as run:\n    pass\n"


def verdict(project: Any, name: str) -> Any:
    (project.plans / "systems" / "models.py").write_text(MODEL)
    body = f'{RUN}await s.expect(planc.history().is_("linearizable", model="models:{name}"))'
    return project.run(project.scenario(body)).expectations[0]


def test_a_history_is_checked_with_a_user_defined_model(project: Any) -> None:
    assert verdict(project, "register").result == "passed"
    found = verdict(project, "nothing_is_ever_read")
    assert found.result == "failed"
    assert found.evidence


def test_custom_operations_are_checked_key_by_key(project: Any) -> None:
    """The model holds one value, so no valid order would exist if all keys were one object."""
    (project.plans / "systems" / "models.py").write_text(
        "def one(state, operation):\n"
        "    if operation.f == 'book':\n"
        "        return str(operation.args[1])\n"
        "    return state if operation.value == state else NotImplemented\n"
    )
    body = f'{RUN}await s.expect(planc.history().is_("linearizable", model="models:one"))'
    module = project.scenario(body)
    text = module.read_text().replace('"read"', '"look"').replace('"write"', '"book"')
    module.write_text(text)
    found = project.run(module).expectations[0]
    assert found.result == "passed", found.measured


def test_a_model_that_raises_is_inconclusive_with_the_reason(project: Any) -> None:
    found = verdict(project, "broken")
    assert found.result == "inconclusive"
    assert "KeyError: 'missing'" in found.measured


def test_replicas_are_read_one_by_one(project: Any) -> None:
    """Only n1 serves reads itself, so reading only the other nodes shows nothing."""
    body = f'{RUN}await s.expect(planc.history().is_("replicas-equal"))'
    found = project.run(project.scenario(body)).expectations[0]
    assert found.result == "inconclusive"
    assert found.measured == "no key was read on two nodes"
    project.plans.joinpath("systems", "tiny.py").write_text(
        project.plans.joinpath("systems", "tiny.py")
        .read_text()
        .replace(
            'case [_, "kv", key] if not self.leads', 'case ["PUT", "kv", key] if not self.leads'
        )
    )
    found = project.run(project.scenario(body)).expectations[0]
    assert found.result == "failed"
    assert " on n1, but " in found.measured
