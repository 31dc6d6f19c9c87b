"""Findings of `explore together`, as its results store them."""

from itertools import cycle

from planc_runtime.results.summary import ExpectationSummary
from planc_vocabulary.overlaps import Harm


def race(table: str, result: str = "failed", harm: str = "", line: int = 34) -> ExpectationSummary:
    requests, responses = [f"A: POST /{table}", f"B: PUT /{table}"], ["-> 201", "-> 200"]
    write, rows = ["", f"INSERT INTO {table}"], [f"now: 2 new rows in {table}"]
    return ExpectationSummary(
        line=f"first.plan:{line}",
        text=f"call shop.add_{table}()",
        result=result,
        kind="race",
        symptom=harm,
        measured=f"both are stored in {table}",
        evidence=rows,
        at=30.0,
        data={
            "calls": ["shop.add", "shop.put"],
            "tables": [table],
            "telling": [requests, write, responses],
            "side_by_side": [requests, [f"SELECT 1 FROM {table}", ""], write, responses],
            "roles": [None, "write"],
            "rows": rows,
            "damaged_rows": [],
            "other_evidence": rows,
            "xfails": [f'xfail {harm} by shop.add_{table} in "{table}" "REASON"'] if harm else [],
            "replay": f"planc run --calls shop.add_{table}",
        },
    )


def races(count: int) -> list[ExpectationSummary]:
    """Return races with all harms in turn, beginning with a harmless one."""
    harms = zip(range(count), cycle(reversed(Harm)))
    return [race(f"t{number}", harm=harm, line=34 + number) for number, harm in harms]
