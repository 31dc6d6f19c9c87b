"""Reader for `rows.txt`, which turns rows into plans and lists the clauses of the grammar."""

import re
from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path

from planc.syntax.parser_cache import load_parser

FOLDER = Path(__file__).parent
_CHOICE = re.compile(r"<<(.*?)~(.*?)>>")
_SLOT = re.compile(r"([a-z]+): (.*)")
_OPTIONAL_PARTS = ("window", "period", "block", "count")

_DEFAULTS = {
    "runs": 'python "witness:main"',
    "ports": "ports http 8000, line 8001",
    "status": 'status GET "/status" on http returns json.value',
    "operations": 'read(k) GET "/kv/{k}" returns json.value; '
    'write(k, v) PUT "/kv/{k}" json { value: v }',
    "cluster": "nodes 1 of app",
    "workload": "rate 20/s",
    "uses": "client kv",
}
_PLAN = """plan "Clauses" {{ {plan} }}
{top}
service app {{
  {runs}; {ports}; {status}
  role leader when status.role == "leader"
  {service}
}}
client kv over http on port http {{ {operations}; {client} }}
client probe over http on port http {{
  get(path) GET "/{{path}}" returns json.value; post(path) POST "/{{path}}"; timeout 3s
}}
cluster store {{ {cluster} }}
workload load on store {{ {uses}; {workload} }}
scenario "row" {each} {{
  {body}
}}
"""


@dataclass(frozen=True)
class Row:
    group: str
    clauses: tuple[str, ...]
    slots: dict[str, str]

    @property
    def name(self) -> str:
        return " ".join(self.clauses)

    def plan(self, side: int) -> str:
        """Return the plan with the first (1) or the second (2) text of each choice."""
        slots = defaultdict(str, _DEFAULTS | self.slots)
        slots["body"] += "\n  expect n1.index == 1"  # The cluster starts only if it is named.
        text = _CHOICE.sub(lambda choice: choice[side], _PLAN.format_map(slots))
        return text.replace("; ", "\n  ").replace(";;", ";")


def rows() -> list[Row]:
    found: list[Row] = []
    group = ""
    for line in (FOLDER / "rows.txt").read_text().splitlines():
        if line.startswith("["):
            group = line.strip("[]")
        elif line.startswith("= "):
            found.append(Row(group, tuple(line[2:].split()), {}))
        elif line and not line.startswith("#"):
            slot = _SLOT.fullmatch(line)
            name, text = slot.groups() if slot else ("body", line)
            slots = found[-1].slots
            slots[name] = f"{slots[name]}\n{text}" if name in slots else text
    return found


def clauses_of_grammar() -> set[str]:
    """Return each alternative of the grammar, and each of its optional parts as `rule.word`."""
    lark = load_parser()
    words = {each.name for each in lark.terminals if each.pattern.value.isalpha()}
    forms = defaultdict(list)
    for rule in lark.rules:
        inlined = rule.alias is None and rule.options.expand1 and len(rule.expansion) == 1
        if not inlined and not rule.origin.name.startswith("_"):
            forms[str(rule.alias or rule.origin.name)].append([s.name for s in rule.expansion])
    clauses = set(forms)
    for name, expansions in forms.items():
        parts: dict[tuple[bool, ...], str] = {}
        for symbol in max(expansions, key=len) + [s for each in expansions for s in each]:
            presence = tuple(symbol in each for each in expansions)
            if not all(presence) and (symbol in words or symbol in _OPTIONAL_PARTS):
                # Words that always appear together are one part, named after the first.
                parts.setdefault(presence, f"{name}.{symbol.lower()}")
        clauses.update(parts.values())
    return clauses
