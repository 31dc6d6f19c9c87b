"""Complete plans around the examples of the grammar and of the lint rules."""

from planc_grammar.reference import ReferenceEntry
from support.lint_preamble import HEAD, LIBRARY

CONTEXTS = {
    "file": "{}\n",
    "declaration": 'plan "example"\n{}\n',
    "service": 'plan "example"\nservice example {{\n{}\n}}\n',
    "scenario": 'plan "example"\nscenario "example" {{\n{}\n}}\n',
    "statement": 'plan "example"\nscenario "example" {{\n{}\n}}\n',
    "expression": 'plan "example"\nscenario "example" {{\n{}\n}}\n',
}
"""The file template that surrounds an example, by PLACE."""
CATALOGUE = ("con-linear", "con-failover", "con-partition")
"""The catalogue rows that the examples can cover."""
FILES = {"kv.plan": LIBRARY}


def plan_of_entry(entry: ReferenceEntry) -> str:
    """Return the example of an entry as a complete file."""
    lines = entry.example
    if entry.place == "expression":
        joined = "\n".join(lines)
        starts = [line for line in lines if not line.startswith((" ", 'lines"'))]
        for number, start in enumerate(starts):
            joined = joined.replace(start, f"let example{number} = {start}", 1)
        lines = joined.split("\n")
    return CONTEXTS[entry.place].format("\n".join(lines))


def plan_of(example: str) -> str:
    """Return the complete plan for an example."""
    if example.startswith(("plan ", "library ")):
        return example + "\n"
    return f"{HEAD}\n{example}\n"
