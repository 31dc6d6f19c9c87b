"""Scenarios of the `recovering` service, whose traits say whether it works again after a fault."""

from dataclasses import dataclass, replace
from pathlib import Path
from random import Random

from planc_runtime.results.summary import ScenarioSummary

from .families import FAMILIES
from .families.plans import REGISTER
from .protocols import through
from .runner import Run, run_plan

WORKS_AGAIN = "every request works again"
OPEN_LOOP, CLOSED_LOOP = "clients 8\n rate 20/s", "clients 4\n think 190ms"
CRASH = "at 2s crash store.n1 for 500ms"
CRASH_OF_DB = "at 2s crash db.n1 for 500ms"
ROLES = """status GET "/role" on http returns json
  role leader when status.value == "leader\""""


def cluster(name: str, traits: str, nodes: int = 1, service: str = "", settings: str = "") -> str:
    return f"""
service {name}_node {{
  python "recovering:main"
  param backend = ""
  env BEHAVIOUR = "{traits}"
  env BACKEND = "{{param.backend}}"
  ports http 8000, gossip 8001
  {service}
}}
cluster {name} {{
  nodes {nodes} of {name}_node
  {settings}
}}
"""


@dataclass(frozen=True)
class Case:
    """A load on the cluster `store`, with a fault. The defaults are a healthy system."""

    traits: str = ""
    nodes: int = 1
    timeline: str = CRASH
    db: str | None = None
    """The traits of the cluster `db`, if the store uses one."""
    declares_db: bool = True
    service: str = ""
    client: str = ""
    protocol: str = "http"
    load: str = OPEN_LOOP
    mix: str = "read 50%, write 50%"
    targets: str = ""
    length: str = "6s"
    before: str = ""
    after: str = ""
    is_hunted: bool = False
    """True for a round of a hunt."""
    stress: str = "off"
    others: str = ""
    """The declarations of other clusters, with their clients and workloads."""
    others_first: bool = False
    workloads: str = "traffic"
    seed: int = 0

    def plus(self, **additions: str) -> Case:
        """Return the case with further traits or lines."""
        joined = {
            name: f"{getattr(self, name)}{' ' if name == 'traits' else chr(10)}{text}".strip()
            for name, text in additions.items()
        }
        return replace(self, **joined)

    @property
    def plan(self) -> str:
        parts = [self._store(), self.others]
        return f"""plan "Recovery"
{"".join(reversed(parts) if self.others_first else parts)}
scenario "cell" {{
  stress {self.stress}
  {"tags hunted, in-rounds" * self.is_hunted}
  {self.before}
  run {self.workloads} for {self.length} {{
    {self.timeline}
  }}
  {self.after}
}}
"""

    def _store(self) -> str:
        settings = db = ""
        if self.db is not None:
            settings = "set backend = url(db, http)" + "\n depends on db" * self.declares_db
            db = cluster("db", self.db)
        text = f"""{cluster("store", self.traits, self.nodes, self.service, settings)}
client api over http on port http {{
  timeout 500ms{REGISTER}  {self.client}
}}
workload traffic on store {{
  client api
  keys 4 uniform
  mix {self.mix}
  {self.load}
  {self.targets and f"nodes {self.targets}"}
}}
"""
        if self.protocol != "http":
            text = through(replace(FAMILIES["register"], plan=text), self.protocol).plan
        return db + text

    def run(self, project: Path) -> Run:
        return run_plan(project, self.plan, self.seed)

    def line_of(self, words: str) -> str:
        """Return the location of the first line of the plan that contains some words."""
        lines = enumerate(self.plan.splitlines(), 1)
        return f"cell.plan:{next(number for number, line in lines if words in line)}"


def report(case: Case, summary: ScenarioSummary) -> str:
    """Return what is needed to repeat a run and to understand its verdict."""
    plan = "\n".join(line for line in case.plan.splitlines() if line.strip())
    said = [f"{each.text}: {each.result}, {each.measured}" for each in summary.expectations]
    verdict = f"{summary.verdict.value}: {summary.because}"
    return "\n".join(
        [verdict, *said, *summary.caveats, *summary.remarks, f"seed {case.seed} of", plan]
    )


def has_not_recovered(summary: ScenarioSummary) -> bool:
    """Return whether a scenario has failed, and by the check of recovery."""
    failures = {each.text for each in summary.expectations if each.result == "failed"}
    return summary.verdict == "failed" and WORKS_AGAIN in failures


_APP = Case(timeline=CRASH_OF_DB, db="")
BROKEN = {
    "ruined": Case("breaks=all"),
    "only writes": Case("breaks=write"),
    "only reads": Case("breaks=read"),
    "only one node": Case("breaks=all", nodes=2),
    "the workload's only node": Case("breaks=all", nodes=2, targets="store.n1"),
    "only one key": Case("breaks=key"),
    "ruined after occasional errors": Case("breaks=all noise=random:$percent"),
    "hangs": Case("breaks=all error=hang"),
    "never reconnects": _APP.plus(traits="backend=gives_up"),
    "never reconnects, undeclared": replace(_APP, traits="backend=gives_up", declares_db=False),
}
HEALTHY = {
    "prompt": Case(),
    "prompt on two nodes": Case(nodes=2),
    "slow": Case("breaks=all until=$seconds"),
    "slow writes": Case("breaks=write until=$seconds"),
    "random errors": Case("noise=random:$percent"),
    "periodic errors": Case("noise=every:$period"),
    "rate limiter": Case("limit=$limit"),
    "reconnects": _APP.plus(traits="backend=reconnects"),
    "damaged dependency": replace(
        _APP.plus(traits="backend=reconnects", timeline='at 2200ms truncate "journal" of db.n1'),
        db="breaks=all",
        before='allow idle-faults "the dependency has an empty journal"',
    ),
    "dependency left down": Case(
        "backend=reconnects", timeline="at 2s crash db.n1 for good", db=""
    ),
}
"""The systems that must pass. The last two cannot serve, but the plan has asked for that."""
SYSTEMS = BROKEN | HEALTHY


def drawn(system: str, rng: Random) -> Case:
    """Return a system with those settings drawn on which its truth does not depend."""
    case = SYSTEMS[system]
    amounts = {
        "$seconds": rng.randint(1, 45),
        "$percent": rng.randint(2, 30),
        "$period": rng.randint(4, 30),
        "$limit": rng.randint(5, 18),
    }
    traits = case.traits
    for name, amount in amounts.items():
        traits = traits.replace(name, str(amount))
    return replace(
        case,
        traits=traits,
        protocol=rng.choice(["http", "http", "http", "flow"]),
        load=rng.choice([OPEN_LOOP, CLOSED_LOOP]),
        targets=case.targets or rng.choice(["", "", "all of store"]),
        stress="on" if rng.random() < 0.15 else "off",
        seed=rng.randrange(1000),
    )
