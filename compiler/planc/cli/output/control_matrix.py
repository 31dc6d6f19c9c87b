"""Terminal output of `planc mutate --controls`, which shows whether each expectation failed under a
deliberately injected defect.
"""

lazy from rich.console import Console
lazy from rich.text import Text

from planc.mutate.controls.results import Pair, Result, Results, ScenarioControls

_STYLES = {
    Result.DETECTED: "green",
    Result.COVERED: "green",
    Result.SURVIVED: "bold red",
    Result.INCONCLUSIVE: "yellow",
    Result.NOT_PROVOKED: "bold red",
    Result.NOT_APPLIED: "bright_black",
    Result.NO_CONTROL: "bright_black",
}
_EXPLAINED = (Result.COVERED, Result.NOT_APPLIED, Result.NO_CONTROL)


def show(console: Console, results: Results) -> None:
    width = max((len(p.control) for each in results.scenarios for p in each.pairs), default=0)
    for scenario in results.scenarios:
        _show_scenario(console, scenario, width)
    console.print()
    for note in results.notes:
        _print(console, f"note: {note}", "bright_black")
    for scenario in results.scenarios:
        if scenario.finding:
            _print(console, f"problem: {scenario.finding}", "bold red")
            _print(console, f"  replay: {scenario.replay}")
        for pair in scenario.pairs:
            if pair.is_finding:
                _show_finding(console, pair)
    if results.missed_gate:
        _print(console, f"problem: {results.missed_gate}", "bold red")
    success_style = "yellow" if results.nothing_applied else "green"
    _print(console, results.totals, "bold red" if results.findings else success_style)


def _show_scenario(console: Console, scenario: ScenarioControls, width: int) -> None:
    console.print()
    health = "" if scenario.healthy == "passed" else f"  ({scenario.healthy})"
    _print(console, f"{scenario.line}  {scenario.title}{health}", "bold")
    line = ""
    for pair in scenario.pairs:
        if pair.line != line:
            line = pair.line
            _print(console, f"  :{line.rpartition(':')[2]} {pair.expectation}")
        label = pair.result.upper() if pair.result is Result.SURVIVED else pair.result.value
        control = f"{pair.control:<{width}}  " if pair.control else ""
        reason = f": {pair.detail}" if pair.result in _EXPLAINED and pair.detail else ""
        row = Text.assemble(f"      {control}", (label, _STYLES[pair.result]), reason)
        console.print(row, soft_wrap=True)


def _show_finding(console: Console, pair: Pair) -> None:
    _print(console, f"problem: {pair.finding}", "bold red")
    _print(console, f"  measured: {pair.detail}")
    _print(console, f"  to strengthen it: {pair.advice}")
    if pair.replay:
        _print(console, f"  replay: {pair.replay}")


def _print(console: Console, text: str, style: str = "") -> None:
    console.print(Text(text, style), soft_wrap=True)
