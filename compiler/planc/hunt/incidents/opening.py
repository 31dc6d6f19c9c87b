"""The trials with which every hunt begins: each incident at each cluster that it can happen to.

They draw nothing at random, so no seed can miss them.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from planc.hunt.incidents.changes_of_leader import changes_of_leader
from planc.hunt.incidents.open_ended_steps import can_await
from planc.hunt.incidents.recreated_keys import can_recreate_keys
from planc.hunt.plans.syntax_node_helpers import (
    GENERATED,
    OTHERS,
    any_one_of,
    call,
    duration,
    group,
    name,
    number,
    quantity,
)
from planc.hunt.scenarios.base_scenario import BaseScenario, Load
from planc.hunt.scenarios.fault_model import FaultModel
from planc.hunt.scenarios.parameter_variation import scale_workloads
from planc.hunt.schedules.fault_schedule import Schedule, ScheduledFault, expected_end
from planc.hunt.schedules.shared_clusters import is_repeatable
from planc.hunt.trials.trial import Episode, Trial
from planc.syntax import nodes as n
from planc.syntax.printer import SyntaxPrinter
from planc.vocabulary import incidents
from planc.vocabulary.functions import ERRORS_IN_STOP
from planc.vocabulary.incident_definition import Incident, IncidentFault, Peer, Victim
from planc_vocabulary.faults import BETWEEN_SIDES, DAMAGING, DOWN_KINDS
from planc_vocabulary.hunt_faults import INCIDENT_KINDS

_LEAD, _TAIL = 1000, 1000
"""Milliseconds of load before the first fault of an episode, and after its last."""
_SHORT_LEAD = 200
"""The same in a loop, or after another episode."""
_IDLE_TAIL = 3500
"""The time in which a service reconnects by itself, before a request could make it do so."""
_REPLICA_TAIL = 3000
"""A replicated cluster must have recovered before its next node goes down."""
_USUAL_FAILOVER = 8000
"""The length of a fault that would end at a failover, in a load that needs a fixed duration."""
_MAX_PEERS = 5
"""The number of nodes that are cut off in turn."""
_WITH_DESCRIPTORS = ("local", "docker")
"""The backends on which planc can count the open files of any node."""
_FOR_GOOD = name("good")
_MAX_CLIENTS = 64
_LONGEST_STALL = 31_000
_MAX_NODES, _MAX_CHILDREN = 3, 8
"""The number of nodes of one cluster, and of children of one node, that go down in turn."""


def episodes(base: BaseScenario, unsupported: Collection[str], backend: str) -> Iterator[Trial]:
    """Yield a trial without a seed for each episode, in the order in which they should run."""
    # The restart of a dependency finds more bugs than that of its callers.
    models = sorted((e for e in base.fault_models if e.nodes), key=lambda each: each.is_called)
    order = [*incidents.OPENING, *incidents.LONG_INCIDENTS]
    if base.suites and not base.operations:
        # Only the clients of planc can hang up.
        order = [each for each in order if each.victim is not Victim.CALLED]
    for incident in order:
        has_more_loads = incident.is_idle or incident.repeats > 1
        if has_more_loads and not is_repeatable(base):
            continue
        if incident.watches_leaks and backend not in _WITH_DESCRIPTORS:
            continue
        for model in models:
            yield from EpisodeBuilder(base, incident, model, unsupported).trials()


def hurried(trial: Trial) -> Trial:
    """Return an episode for a cluster whose connections are open, and that has data to lose."""
    if trial.episode is not None and trial.episode.incident.faults[0].peer is not None:
        return trial  # The nodes may still be finding each other.
    spare = min(each.at for each in trial.schedule) - _SHORT_LEAD
    if spare < _LEAD - _SHORT_LEAD or trial.load_duration is None:
        return trial
    schedule = tuple(replace(each, at=each.at - spare) for each in trial.schedule)
    end = max(expected_end(schedule) + _TAIL // 2, _SHORT_LEAD + _TAIL)
    return replace(trial, schedule=schedule, load_duration=min(trial.load_duration - spare, end))


def episode_statements(episode: Episode, load: Iterable[str]) -> tuple[str, ...]:
    """Return the load with the faults and the statements after it, inside the episode's loops."""
    statements = (*load, *episode.after)
    if episode.parent:
        children = f"children({episode.parent})"
        count = f"let child_processes = min({children}, {_MAX_CHILDREN})"
        loop = _block("repeat child_processes times", *statements)
        statements = (_block(f"when {children} > 0", count, loop),)
    if episode.repeats > 1:
        statements = (_block(f"repeat {episode.repeats} times", *statements),)
    return (*statements, *episode.closing)


def distinct_loads(bases: Sequence[BaseScenario]) -> list[BaseScenario]:
    """Of the scenarios with the same services and workloads, keep the one with the most checks."""
    groups: dict[object, list[BaseScenario]] = {}
    for base in bases:
        groups.setdefault((base.services, base.target_load.workloads), []).append(base)
    return [
        max(group, key=lambda base: sum(note.is_checked for note in base.notes))
        for group in groups.values()
    ]


@dataclass(frozen=True)
class EpisodeBuilder:
    """Turns an incident into the faults and statements that a cluster's fault model allows."""

    base: BaseScenario
    incident: Incident
    victim: FaultModel
    unsupported: Collection[str]

    def trials(self) -> Iterator[Trial]:
        if not self._applies():
            return
        nodes = self.victim.nodes[: _MAX_NODES if self.incident.hits_each_node else 1]
        for schedule in filter(None, dict.fromkeys(map(self._schedule, nodes))):
            yield self._trial(schedule)

    def faults_from(self, start: int) -> Schedule:
        """Return the faults with their times counted from `start`, if the model allows them all."""
        entries = [
            self._scheduled(replace(fault, at=fault.at + start - _LEAD), self.victim, node)
            for node in self.victim.nodes[:1]
            for fault in self.incident.faults
        ]
        return tuple(filter(None, entries)) if all(entries) else ()

    @property
    def _callers(self) -> list[FaultModel]:
        return self._callers_of(self.victim)

    def _callers_of(self, callee: FaultModel) -> list[FaultModel]:
        """Without `depends on`, a cluster that no workload calls serves those that one does."""
        models = self.base.fault_models
        if self.base.is_stack:
            return [each for each in models if callee.cluster in each.dependencies]
        return [each for each in models if each.is_called and not callee.is_called]

    @property
    def _has_dependency(self) -> bool:
        return any(self.victim in self._callers_of(each) for each in self.base.fault_models)

    def _applies(self) -> bool:
        victim, has_dependency = self.victim, self._has_dependency
        if self.incident.faults[0].peer is Peer.SUCCESSOR:
            return self._has_succession()
        if self.incident.recreates_keys:
            return can_await(self.base) and can_recreate_keys(self.base, victim)
        if self.incident.faults[0].status and not victim.may_serve_http:
            return False
        is_own = not victim.is_stock and is_repeatable(self.base)
        has_equals = len(victim.nodes) > 1 and not victim.has_leader
        return {
            Victim.ANY: True,
            Victim.DEPENDENCY: bool(self._callers) and victim.may_listen,
            Victim.OWN: is_own,
            Victim.REPLICA: is_own and (has_dependency or has_equals),
            Victim.CALLED: victim.is_called,
            Victim.SERVER: is_own and victim.is_called and bool(self.base.operations),
            Victim.PEERS: len(victim.nodes) > 1
            and (victim.may_listen or bool(victim.dependencies)),
            Victim.REPLICATED: victim.has_leader and len(victim.nodes) > 1,
        }[self.incident.victim]

    def _has_succession(self) -> bool:
        """Return whether the faults by which a certain node comes to lead are possible."""
        victim, kinds = self.victim, self.victim.usable_kinds.difference(self.unsupported)
        if self.incident.damages_files and not (victim.max_down and kinds & DOWN_KINDS):
            return False
        has_data = victim.has_leader or not self._has_dependency
        return len(victim.nodes) > 2 and has_data and "partition" in kinds and can_await(self.base)

    # --- the faults -------------------------------------------------------------------------------

    def _schedule(self, node: str) -> Schedule:
        """Return nothing unless the model allows every fault that the incident depends on."""
        if self.incident.faults[0].peer is not None:
            return self._schedule_among_peers()
        schedule: Schedule = ()
        for fault in self.incident.faults:
            if "move_name" in fault.kinds:
                entries = self._move_name(fault, node)
            else:
                models = self._callers if fault.hits_callers else [self.victim]
                entries = tuple(filter(None, (self._scheduled(fault, e, node) for e in models)))
            if not (entries or fault.is_optional):
                return ()
            schedule += entries
        return schedule

    def _schedule_among_peers(self) -> Schedule:
        """Each fault begins when the one before it is expected to end."""
        schedule, at = [], 0
        for fault in self.incident.faults:
            length = min(fault.length, _USUAL_FAILOVER) if fault.ends_at_failover else fault.length
            for node in self.victim.nodes[: _MAX_PEERS if fault.peer is Peer.EACH else 1]:
                entry = self._scheduled(replace(fault, at=at, length=length), self.victim, node)
                if entry is None:
                    return ()
                schedule.append(entry)
                if not fault.is_with_next:
                    at += length + (_TAIL if fault.peer is Peer.EACH else 0)
        return tuple(schedule)

    def _peer(self, fault: IncidentFault, node: str) -> n.Expr | None:
        model, cluster = self.victim, name(self.victim.cluster)
        match fault.peer:
            case Peer.ALL:
                # It is an unclaimed fault, which only an inferred model admits.
                may_try = model.configured_max_down is None and bool(model.unclaimed)
                is_allowed = may_try or model.max_down >= len(model.nodes)
                return n.AllOf(GENERATED, cluster) if is_allowed else None
            case Peer.SUCCESSOR:
                return name(node)  # The printed steps choose the node by its role.
            case Peer.LEADER if model.has_leader:
                return call("leader", cluster)
            case Peer.FOLLOWERS if model.has_leader:
                return call("followers", cluster)
            case Peer.FOLLOWER | Peer.ANY if model.has_leader:
                return any_one_of(call("followers", cluster))
            case Peer.EACH | Peer.ANY if not model.has_leader:
                return name(node)
        return None

    def _move_name(self, fault: IncidentFault, node: str) -> Schedule:
        """Only equal nodes can replace each other. A name that follows a role moves by itself."""
        model = self.victim
        can_stop = "restart" in model.usable_kinds and model.max_down and model.nodes[1:]
        is_allowed = self._scheduled(fault, model, node) and can_stop
        if model.roles or not (is_allowed and model.movable_names):
            return ()
        alias, index = model.movable_names[0]
        old, new = name(model.nodes[index]), name(model.nodes[index - 1])
        text = n.Text(GENERATED, (alias,))
        faults = (
            n.Fault(GENERATED, "stop", (old,), duration=_FOR_GOOD),
            n.Fault(GENERATED, "move_name", (new,), pattern=text, duration=_FOR_GOOD),
        )
        return tuple(ScheduledFault(_LEAD, 0, (each,)) for each in faults)

    def _scheduled(
        self, fault: IncidentFault, model: FaultModel, node: str
    ) -> ScheduledFault | None:
        # A service that is slow to stop would not be away before the load ends.
        for kind in sorted(fault.kinds, key=lambda each: model.is_stock or each != "crash"):
            # An unclaimed fault is tried for its own sake, and never replaces another.
            widened = model.with_kind(kind) if len(fault.kinds) == 1 else model
            extras = (model.tolerated.kinds & INCIDENT_KINDS) | model.unclaimed_in_incidents
            if kind in self.unsupported or kind not in widened.usable_kinds | extras:
                continue
            if (target := self._target(kind, fault, widened, node)) is not None:
                size = len(model.nodes) if isinstance(target, n.AllOf) else 1
                return ScheduledFault(
                    (0 if self.incident.is_idle or fault.is_background else _LEAD) + fault.at,
                    self._length(fault),
                    (self._statement(kind, fault, target),),
                    nodes_down=size * (kind in DOWN_KINDS),
                    chained=fault.is_chained,
                )
        return None

    def _target(
        self, kind: str, fault: IncidentFault, model: FaultModel, node: str
    ) -> n.Expr | None:
        size, cluster = len(model.nodes), name(model.cluster)
        everything = n.AllOf(GENERATED, cluster) if size > 1 else name(model.nodes[0])
        if kind in DOWN_KINDS and not model.max_down:
            return None
        if fault.hits_callers:
            # A replica that stays up would hide the bug, unless the plan promises only so much.
            is_limited = model.roles or model.configured_max_down is not None
            return name(model.nodes[0]) if is_limited and model.max_down < size else everything
        if fault.peer is not None:
            return self._peer(fault, node)
        if fault.member is not None:
            node = model.nodes[fault.member % size]
        if fault.hits_rivals:
            rivals = [name(each) for each in model.nodes if each != node]
            return group(*rivals) if rivals else None
        match self.incident.victim:
            case Victim.REPLICA:
                return name(node)
            case Victim.DEPENDENCY | Victim.CALLED:
                return None if kind in DOWN_KINDS and model.max_down < size else everything
        is_wide = kind in model.tolerated.cluster_wide and model.max_down >= size
        return everything if is_wide and self.incident.hits_each_node else name(node)

    def _length(self, fault: IncidentFault) -> int:
        if not fault.outlasts_timeout:
            return fault.length
        timeout = max(each.call_timeout for each in self.base.fault_models)
        return min(max(fault.length, round(timeout + 1) * 1000), _LONGEST_STALL)

    def _statement(self, kind: str, fault: IncidentFault, target: n.Expr) -> n.Fault:
        cluster = name(self.victim.cluster)
        if kind in BETWEEN_SIDES:
            if self.incident.victim in (Victim.PEERS, Victim.REPLICA) or fault.peer is not None:
                sides = (OTHERS, target) if fault.is_inbound else (target, OTHERS)
                return n.Fault(GENERATED, kind, sides)
            callers = group(*(name(each.cluster) for each in self._callers))
            return n.Fault(GENERATED, kind, (cluster, callers))
        if kind in DAMAGING:
            return n.Fault(GENERATED, kind, (target,), pattern=n.Text(GENERATED, ("*",)))
        if fault.shift:
            return n.Fault(GENERATED, kind, (target,), amount=duration(fault.shift))
        if fault.status:
            share, status = quantity(fault.percent, "%"), number(fault.status)
            return n.Fault(GENERATED, kind, (target,), amount=share, pattern=status)
        if fault.delay:
            slowed = target if self.incident.victim is Victim.REPLICA else cluster
            links = n.Links(GENERATED, "of", slowed)
            return n.Fault(GENERATED, kind, (), links, duration(fault.delay))
        return n.Fault(
            GENERATED, kind, (target,), duration=_FOR_GOOD if fault.outlasts_load else None
        )

    # --- the statements around them ---------------------------------------------------------------

    def _trial(self, schedule: Schedule) -> Trial:
        incident, victim = self.incident, self.victim
        is_down = any(each.nodes_down for each in schedule)
        # A node takes an unknown time to start, so the load after it is a `run` of its own.
        tail = _IDLE_TAIL if incident.is_idle else _TAIL // 2 if is_down else _TAIL
        if (incident.victim is Victim.PEERS and not is_down) or incident.recreates_keys:
            tail = 2 * _TAIL
        if incident.faults[0].peer is Peer.SUCCESSOR:
            tail += _USUAL_FAILOVER
        needs_warm_up = incident.is_idle or incident.repeats_for_children
        episode = Episode(
            incident,
            victim.cluster,
            tuple(self._after(is_down=is_down)),
            incident.repeats,
            self._is_late(),
            (self._load(_LEAD),) if needs_warm_up else (),
            victim.nodes[0] if incident.repeats_for_children else "",
        )
        if is_down and episode.is_late and incident.faults[0].peer is not Peer.SUCCESSOR:
            closing = changes_of_leader(self.base, victim, self.unsupported)
            episode = replace(episode, closing=() if victim.is_stock else closing)
        kinds = incident.faults[0 if incident.faults[0].is_with_next else -1].kinds
        is_extra = len(kinds) == 1 and kinds[0] in victim.unclaimed | victim.unclaimed_in_incidents
        most_down = max(each.nodes_down for each in schedule)
        is_extra |= incident.victim is Victim.PEERS and most_down > victim.max_down
        base = _without_checks_of_nodes(self.base) if incident.damages_files else self.base
        if incident.client_factor > 1:
            base = scale_workloads(base, "clients", self._more_clients)
        trial = Trial(base, schedule, expected_end(schedule) + tail, 0, episode=episode)
        trial = replace(trial, extra_kind=kinds[0] if is_extra else "")
        is_loop = incident.repeats > 1 or incident.repeats_for_children
        return hurried(trial) if is_loop else trial

    def _more_clients(self, planned: int) -> int:
        """A plan with a single client may rely on the order of its operations."""
        more = min(planned * self.incident.client_factor, _MAX_CLIENTS)
        return max(planned, more) if planned > 1 else 1

    def _is_late(self) -> bool:
        incident, victim = self.incident, self.victim
        is_declared = victim.tolerated.kinds.issuperset(incident.faults[0].kinds)
        if incident.damages_files and is_declared and not incident.is_variation:
            return False
        is_lone_server = len(victim.nodes) == 1 and victim.is_called
        # Replicas on a database seldom talk to each other, but each can lose a lease in it.
        may_be_strangers = self._has_dependency and not victim.has_leader
        may_be_strangers &= not (incident is incidents.NODE_ALONE and victim.dependencies)
        return (
            (incident.victim is Victim.PEERS and may_be_strangers)
            or incident in incidents.LONG_INCIDENTS
            or (incident.tests_internals and victim.is_stock)
            or (incident.tests_takeover and is_lone_server)
        )

    def _after(self, *, is_down: bool) -> Iterator[str]:
        incident, victim, node = self.incident, self.victim, self.victim.nodes[0]
        if incident.repeats_for_children:
            # A server may exit with its child, and leave the restart to its supervisor.
            yield _block(f"when not {node}.running", f"start {node}", _ready(victim))
        if incident.expects_graceful_stop and not victim.is_stock:
            yield f"expect not {node}.killed"
        if incident.expects_no_errors:
            yield f"expect {ERRORS_IN_STOP}({node}) == 0"
        if is_down:
            yield _ready(victim)
        if incident.starts_callers_alone:
            # A supervisor would start them again, and the checks of their data need them.
            callers = (each for model in self._callers for each in model.nodes)
            yield from (_block(f"when not {each}.running", f"start {each}") for each in callers)
        if any(each.hits_callers for each in incident.faults):
            yield from map(_ready, self._callers)
        if (is_down or incident.is_idle) and is_repeatable(self.base):
            yield self._load(_REPLICA_TAIL if victim.roles and len(victim.nodes) > 1 else _TAIL)
        if incident.watches_leaks:
            watched = self._callers if incident.victim is Victim.DEPENDENCY else [victim]
            yield from (f"expect open_files({each.nodes[0]}) levels off" for each in watched)

    def _load(self, milliseconds: int) -> str:
        load, text = self.base.target_load, SyntaxPrinter(self.base.sources).text
        time, rate = text(duration(milliseconds)), load.clauses(text)
        if not load.workloads:
            return f"wait {time}"
        return f"run {', '.join(map(text, load.workloads))} for {time}{rate}"


def _without_checks_of_nodes(base: BaseScenario) -> BaseScenario:
    """A node may refuse damaged files, so the guess that all nodes recover does not hold."""
    steps = (e for e in base.steps if isinstance(e, Load) or e not in base.inferred_checks)
    return replace(base, steps=tuple(steps))


def _block(header: str, *body: str) -> str:
    return "\n".join((f"{header} {{", *body, "}"))


def _ready(model: FaultModel) -> str:
    return f"eventually within {model.recovery_seconds:g}s ready({model.cluster})"
