"""The present state that the facts of one stack amount to."""

from collections import Counter, defaultdict
from collections.abc import Collection
from dataclasses import dataclass, field

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.races.judge.oracle import RunOutcome
from planc_runtime.races.judge.relevance import Relevance
from planc_runtime.races.record.calls import Start, StudiedCall
from planc_runtime.races.record.facts import (
    Arguments,
    CallsInOrder,
    Credentials,
    EqualRuns,
    Fact,
    FailingInSeries,
    IntendedWrites,
    References,
    Revealed,
    SentTwice,
    SerialChanges,
    SessionState,
    Timed,
    UnusableCalls,
    ViewInSeries,
)
from planc_runtime.races.record.jobs import Kind
from planc_runtime.races.record.runs import Order, Run, View


@dataclass(slots=True)
class SerialEvidence:
    """What the runs without a disturbance have shown about one subject."""

    references: list[References] = field(default_factory=list)
    """They repeat the same calls. The trials are compared with the last."""
    twice: list[Run] = field(default_factory=list)
    views: dict[tuple[Start, Order], list[View]] = field(default_factory=lambda: defaultdict(list))
    failing: dict[Order, Collection[StudiedCall]] = field(default_factory=dict)


class Knowledge:
    def __init__(self) -> None:
        self.relevance = Relevance()
        self.session = SessionState()
        self.unusable = UnusableCalls()
        self.subjects = defaultdict[int, SerialEvidence](SerialEvidence)
        self.now = 0.0
        """The time of the latest evidence."""

    def add(self, fact: Fact) -> None:
        relevance, bookkeeping = self.relevance, self.relevance.bookkeeping
        match fact:
            case CallsInOrder(reads, writes):
                bookkeeping.learn_calls(reads, writes)
            case IntendedWrites(changes):
                bookkeeping.learn_purposes(changes)
            case Arguments(change, values):
                bookkeeping.learn_input(change, values)
            case Revealed(change, values):
                bookkeeping.learn_shown(change, values)
            case Credentials():
                bookkeeping.learn_credentials(fact)
            case EqualRuns(first, second):
                relevance.learn_repetition(first, second)
            case SerialChanges(changes):
                relevance.learn_counters(changes)
            case Timed():
                relevance.learn_timed(fact)
            case UnusableCalls():
                self.unusable = fact
            case SessionState():
                self.session = fact
            case References():
                evidence = self.subjects[fact.subject]
                evidence.references = [*evidence.references, fact] if fact.is_repetition else [fact]
                evidence.twice = []
            case SentTwice(subject, run):
                self.subjects[subject].twice.append(run)
            case ViewInSeries(subject, start, order, view):
                self.subjects[subject].views[start, order].append(view)
            case FailingInSeries(subject, order, reads):
                self.subjects[subject].failing[order] = reads

    def outcome(self, run: Run) -> RunOutcome:
        pairs = zip(run.writes, run.replies, strict=True)
        acknowledged = tuple(write.entry.acknowledgement.matches(reply) for write, reply in pairs)
        relevance = self.relevance
        facts, all_facts = relevance.of(run.change), relevance.with_bookkeeping(run.change)
        periodic = relevance.periodic_routes
        sent = Counter({place: count for place, count in run.sent.items() if place not in periodic})
        return RunOutcome(facts, acknowledged, run.change, all_facts, sent)

    def has_worked(self, run: Run) -> bool:
        outcome = self.outcome(run)
        has_effect = outcome.facts or run.sent or any(e.entry.saves_again for e in run.writes)
        return all(outcome.acknowledged) and bool(has_effect)

    def needs_no_call(self, statement: SqlStatement) -> bool:
        """Return whether the idle system sends the same. On SQLite, all statements look alike."""
        session = self.session
        return Kind.of(statement, session.clusters[statement.sender]) in session.idle
