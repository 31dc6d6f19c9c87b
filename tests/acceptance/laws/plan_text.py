"""The files of a case: its plan, and the client that the protocol `python` needs."""

from collections.abc import Iterable, Iterator

from tests.acceptance.ground_truth.model import Family
from tests.acceptance.ground_truth.protocols import through

from .case import Case, Sharding
from .systems import STREAMS

_FEED = 'client live over sse on port gossip { feed(k) GET "/{k}" returns text }'


def files_of(case: Case, name: str) -> dict[str, str]:
    """Return the text of `NAME.plan`, and of the other files that only this case needs."""
    family = Family(name, _plan(case), expectations={}, behaviours={}, shapes={})
    if case.protocol != "http":
        family = through(family, case.protocol)
    return {f"{name}.plan": family.plan, **family.files}


def _plan(case: Case) -> str:
    client = (*case.system.client, "timeout 1s", *case.client_lines)
    if case.sharding is Sharding.NAMES_OWNERS:
        client = (*client, 'owners(k) GET "/owners/{k}" returns json.value')
    parts = [
        'plan "A law"',
        *_clusters(case),
        _block("client api over http on port http", client),
        *([_FEED] if case.system is STREAMS else []),
        _block("workload traffic on store", _workload(case)),
        *case.declarations,
        _block('scenario "case"', _scenario(case)),
    ]
    return "\n\n".join(parts) + "\n"


def _block(head: str, lines: Iterable[str]) -> str:
    body = "".join(f"  {line}\n" for text in lines for line in text.splitlines())
    return f"{head} {{\n{body}}}"


def _service(name: str, system: str, behaviour: str, *lines: str) -> str:
    variables = f'env SYSTEM = "{system}"', f'env BEHAVIOUR = "{behaviour}"'
    return _block(f"service {name}", ('python "defective:main"', *variables, *lines))


def _clusters(case: Case) -> Iterator[str]:
    system = case.system.service
    lines = *_defect(case), *case.service_lines, "ports http 8000, gossip 8001"
    if case.sharding:
        lines = *lines, f'env SHARDING = "{case.sharding}"'
    if not case.gateways:
        yield _service("server", system, case.behaviour, *lines)
        yield f"cluster store {{ nodes {len(case.nodes)} of server }}"
        return
    yield _service("backend", system, case.behaviour, "ports http 8000, gossip 8003")
    yield "cluster db { nodes 1 of backend as db1 }"
    yield _service("gateway", "defective:Gateway", "healthy", "env BACKEND = db.host", *lines)
    yield _block("cluster store", (f"nodes {case.gateways} of gateway", "depends on db"))


def _defect(case: Case) -> list[str]:
    if (defect := case.defect) is None:
        return []
    variables = {
        "EFFECT": defect.effect,
        "OPERATION": defect.operation and case.system.path_of(defect.operation),
        "KEY": None if defect.key is None else f"traffic-{defect.key}",
        "NODES": " ".join(defect.nodes),
        "SINCE": defect.since,
        "UNTIL": defect.until,
    }
    return [f'env {name} = "{value}"' for name, value in variables.items() if value]


def _workload(case: Case) -> Iterator[str]:
    system = case.system
    yield "client api"
    if case.clients:
        yield f"clients {case.clients}"
    think = 1000 * (case.clients or 1) // system.rate
    yield f"rate {system.rate}/s" if case.paced else f"think {think}ms"
    operations = case.mix or system.mix
    share, rest = divmod(100, len(operations))
    shares = (f"{name} {share + (place < rest)}%" for place, name in enumerate(operations))
    yield f"mix {', '.join(shares)}"
    yield f"keys {case.keys or system.keys} uniform"
    if system is STREAMS:
        yield "subscribers 2 of live.feed"


def _scenario(case: Case) -> Iterator[str]:
    yield f"seed {case.seed}"
    yield from case.before
    run, lines = case.run.format(seconds=case.seconds), (*case.watches, *case.faults)
    yield _block(run, lines) if lines else run
    yield from case.after
