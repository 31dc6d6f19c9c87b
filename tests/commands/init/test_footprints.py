"""Footprints in real databases: what is found, and what its queries return in another run."""

import pickle
import re
from pathlib import Path

import pytest

from commands.init.printed_marks import label, printed, run
from commands.init.store_cases import APPLICATION, cases_of, numbers_of

pytestmark = [pytest.mark.system, pytest.mark.deterministic]

SERVICES = {
    "sqlite": 'service folder { command "sleep 999" }\ncluster db { nodes 1 of folder }',
    **{
        each: f'use "planc/{each}"\ncluster db {{ nodes 1 of {each} }}'
        for each in ("postgres", "mariadb", "mysql", "mongodb", "redis", "valkey")
    },
}
_SAME_AS = {"mysql": "mariadb", "valkey": "redis"}
_NIGHTLY = ("mariadb", "mysql", "mongodb", "valkey")


@pytest.mark.parametrize(
    "product",
    [pytest.param(each, marks=[pytest.mark.nightly] * (each in _NIGHTLY)) for each in SERVICES],
)
def test_the_marks_of_each_write_select_its_rows_in_a_fresh_system(
    product: str, tmp_path: Path
) -> None:
    kind, file = _SAME_AS.get(product, product), tmp_path / "footprints.pickle"
    learn = f'python "store_cases:learn"("{kind}", "{file}", nodes(db), nodes(apps))'
    system = f"{SERVICES[product]}\n{APPLICATION}"
    run(tmp_path, system, [learn], "local")
    footprints, cases = pickle.loads(file.read_bytes()), cases_of(kind)
    truth = "true" if kind == "postgres" else "1"
    assert {name: list(map(label, each.marks)) for name, each in footprints.items()} == {
        name: [each.replace("TRUE", truth) for each in case.marks] for name, case in cases.items()
    }
    assert {
        name: {each.partition(" in db ")[0] for each in footprint.left_out}
        for name, footprint in footprints.items()
    } == {name: set(case.left_out) for name, case in cases.items()}, "\n".join(
        phrase for footprint in footprints.values() for phrase in footprint.left_out
    )

    declarations, steps = [], ["expect ready(apps)"]
    steps.append(f'python "store_cases:repeat"("{kind}", nodes(db))')
    for name, footprint in footprints.items():
        replays = numbers_of(kind, name, 1_000_001)
        for mark in footprint.marks:
            sent, unsent, _ = replays.subject if mark.is_of_subject else replays.own
            expected = {sent: not mark.is_removed, unsent: mark.is_removed}
            declaration, checks = printed(mark, f"reader_{len(declarations)}", expected)
            declarations.append(declaration)
            steps += checks
    run(tmp_path, "\n".join((*dict.fromkeys(declarations), system)), steps, "local")
    assert not re.search("2031-|hunter", "".join(declarations + steps))
