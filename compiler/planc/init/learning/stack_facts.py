"""What `planc init` knows about a stack, from running it or else from its files."""

from dataclasses import dataclass, field

from planc.init.learning.learned_load import LearnedLoad, Write
from planc.init.recording.exchanges import EntryPoint
from planc.init.recording.survey.entries import SurveyedPort
from planc.init.recording.survey.request_templates import ExampleRequest


@dataclass
class AssumedApi:
    """The requests that the files suggest for a stack that was not started."""

    entry_point: EntryPoint
    source: str
    """Where they come from, as a phrase."""
    requests: list[tuple[ExampleRequest, int]]
    """Each with the status below which it must respond."""
    omitted: list[str] = field(default_factory=list)


@dataclass
class StackFacts:
    """Services have their names in the Compose file, or those of their clusters."""

    is_observed: bool = False
    learned_load: LearnedLoad = field(default_factory=LearnedLoad)
    entries: list[SurveyedPort] = field(default_factory=list)
    """The ports at which requests were guessed, for lack of a recording."""
    assumed: list[AssumedApi] = field(default_factory=list)
    links: list[tuple[str, str]] = field(default_factory=list)
    """Pairs of a service and one that it connects to."""
    lasting: set[str] = field(default_factory=set)
    """The services to which another one keeps a connection open."""
    published: set[str] = field(default_factory=set)
    """The services that have a published port, even if the plan sends nothing to it."""
    jobs: list[str] = field(default_factory=list)
    """The services that exit by themselves, although no other service waits for that."""
    unsteady: list[str] = field(default_factory=list)
    """The services that exited with an error during the start, and were restarted."""
    start_seconds: dict[str, float] = field(default_factory=dict)
    """The time from the start of each service until the whole stack responded."""
    start_work: dict[str, float] = field(default_factory=dict)
    """The CPU time that each service had used by then, which a busy host does not stretch."""
    missing: dict[str, str] = field(default_factory=dict)
    """The capabilities for faults that the engine lacks, each with the reason."""
    doubts: list[str] = field(default_factory=list)
    """What a healthy stack would probably have shown, and this one did not."""
    notes: list[str] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)

    @property
    def writes(self) -> list[Write]:
        return self.learned_load.writes

    @property
    def reached(self) -> set[str]:
        """The services that receive packets when the plan's requests are sent."""
        reads = self.learned_load.reads.values()
        found = {*each for each in (*reads, *(e.reaches for e in self.writes))}
        return found | {each.entry_point.service for each in self.assumed}

    @property
    def workers(self) -> list[str]:
        """The services that connect to others, but that nothing connects to."""
        served = {server for _, server in self.links} | self.published
        return list(dict.fromkeys(client for client, _ in self.links if client not in served))
