"""Terminal table that shows which quality gates a run passed or failed."""

lazy from rich.console import Console
lazy from rich.text import Text

from planc_runtime.results.quality_gate_results import GateResults, GateVerdict

_STYLES = {
    GateVerdict.PASSED: "green",
    GateVerdict.FAILED: "bold red",
    GateVerdict.INCONCLUSIVE: "yellow",
}
_MAX_DETAILS = 8


def show_gates(console: Console, results: GateResults, *, verbose: bool = False) -> None:
    if not results.gates:
        return
    console.print()
    console.print(
        f"gates of profile {results.profile}" if results.profile else "gates", style="bold"
    )
    width = max(len(gate.name) for gate in results.gates)
    for gate in results.gates:
        line = Text(f"  {gate.verdict.label:<13}", _STYLES[gate.verdict])
        line.append(f"{gate.name:<{width}}  {gate.measured}; wanted {gate.wanted}", "default")
        console.print(line, soft_wrap=True)
        is_whole = verbose or len(gate.details) <= _MAX_DETAILS + 1
        for each in gate.details if is_whole else gate.details[:_MAX_DETAILS]:
            console.print(Text(f"    {each}"), soft_wrap=True)
        if not is_whole:
            console.print(f"    and {len(gate.details) - _MAX_DETAILS} more, which `-v` lists")
