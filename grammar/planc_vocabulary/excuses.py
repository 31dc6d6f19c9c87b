"""Table of the excuses: the rules by which planc passes a line that an observation contradicts.

A healthy system needs each of them, but each can also hide a bug. A result that passes only because
of one therefore stores an `Excused`, which every report prints. `planc explain` describes the
rows. The check of the recovery has its own rows in `recovery_exemptions`. `definitions` names the
rows of both tables that only apply the definition of a word.
"""

from dataclasses import dataclass

from planc_vocabulary.phrases import plural
from planc_vocabulary.result_kinds import Excused


@dataclass(frozen=True, slots=True, eq=False)
class ExcuseRule:
    name: str
    """Its name in `summary.json` and in `planc explain`."""
    rule: str
    """What it lets pass, and why a healthy system needs that."""
    stricter: str
    """What a plan can write to do without it."""
    noun: str
    """What it counts, in the singular."""
    line: str
    """The printed line. `{count}` stands for a number of that noun, such as "212 answers"."""

    def used(self, count: int, **details: object) -> Excused:
        """Return the record of a use. `details` fill the other fields of its line."""
        text = self.line.format(count=plural(count, self.noun), **details)
        return Excused(self.name, count, text)


# --- measures ---

ABSENT_KEY = ExcuseRule(
    "absent key",
    "A 404 or 410 counts as served if the request names a key, and its operation has also "
    "succeeded. A load asks for keys that nobody has written yet. A key with an acknowledged write "
    "is absent only if it may have been deleted, or a replica may still be catching up.",
    "`fail on 404` in the client",
    "answer",
    "{count} with {statuses} counted as absent keys",
)
DECLINED_REQUEST = ExcuseRule(
    "declined request",
    "A conflict, a `fails when` or a redirect counts as served. The application has worked, and "
    "has said no.",
    "a limit on the rate of successes",
    "request",
    "{count} that the application declined or redirected counted as served",
)
UNTIMED_REQUEST = ExcuseRule(
    "untimed request",
    "Latency leaves out aborted transactions, and connections that were refused during a fault "
    "from which the service recovered. They have no response to time.",
    "`expect availability`",
    "request",
    "the latency leaves out {count} with a refused connection or an aborted transaction",
)

# --- flows ---

FLOW_UNDER_FAULT = ExcuseRule(
    "flow under a fault",
    "A flow may miss a `within`, or stop before an `expect`, from the start of a fault until a "
    "later flow gets through. planc runs its remaining reads and checks at the end.",
    "`expect availability of FLOW during faults`",
    "flow",
    "{count} stopped during a fault or the recovery from it",
)
DECLINED_FLOW = ExcuseRule(
    "declined flow",
    "A flow may stop before an `expect` because the application declined a request, as with a "
    "conflict or an absent key.",
    "a limit on the rate of successes",
    "flow",
    "{count} stopped early at a request that the application declined",
)
ALLOWED_STOPS = ExcuseRule(
    "allowed stops",
    "With `allow stopped-flows`, a flow may miss a `within` or stop at an error. Most flows must "
    "still get through.",
    "`expect error rate == 0%`",
    "flow",
    "{count} stopped without a fault, which `allow stopped-flows` accepts",
)
RIVAL_FLOW = ExcuseRule(
    "rival flow",
    "A flow that waits to read its own value back may miss its `within` if it reads that of an "
    "overlapping write instead. The stress run shares keys on purpose, so it leaves every flow "
    "with such an overlap to the declared run.",
    "`expect history is linearizable`",
    "flow",
    "{count} failed while another operation changed the same key",
)
NOTHING_TO_TAKE = ExcuseRule(
    "nothing to take",
    "A flow may miss a `within` while it polls for a message or a lock, for which clients "
    "compete. So may a flow that is a `read` of a key which does not exist. Some flow of "
    "the run must get through.",
    "`expect error rate == 0%`",
    "flow",
    "{count} polled in vain for a message, a lock or a key",
)

# --- checks of the data ---

CATCH_UP = ExcuseRule(
    "catch-up",
    "Final reads that lack acknowledged data are repeated for 10 s, or 2 s on a single node. They "
    "also wait for a probe to read back its own write. A replica may lag, and a restarted node may "
    "still be loading its data.",
    "`expect history is linearizable`",
    "round",
    "acknowledged data was missing from {reads} for {seconds:.1f} s ({count})",
)
INTERRUPTED_TAKE = ExcuseRule(
    "interrupted take",
    "One message may be missing for each `dequeue` that a fault at a step has interrupted. That "
    "request may have removed it.",
    "a queue with acknowledgements",
    "missing message",
    "{count} counted as taken by a dequeue that a fault interrupted",
)
SKIPPED_MESSAGE = ExcuseRule(
    "skipped message",
    "A subscriber that has no position yet may miss messages while a fault makes it reconnect.",
    "a message before the first fault",
    "message",
    "subscribers that had no position yet skipped {count} while they reconnected",
)
SESSION_EXPIRY = ExcuseRule(
    "session expiry",
    "If the lease of a lock belongs to a session, that session may expire after a fault, or after "
    "its client has ended. Once half of the lease has passed since then, the lock may pass to "
    "another owner without a release.",
    "a lease that belongs to the lock",
    "lock",
    "{count} passed to another owner without a release, when the holder's session may have expired",
)

# --- faults and loads ---

SECOND_LOGIN = ExcuseRule(
    "second login",
    "A step or a property judges the answer that a client with `auth call` gets after it has "
    "logged in again, because sessions expire. Measures count the 401 or 403.",
    "a client without `auth call`",
    "session",
    "the client {client} logged in again after {count} got {answer}; {advice}",
)
STRESS_ERRORS = ExcuseRule(
    "stress errors",
    "A measure judges the load that the plan declares, because a service may turn the bursts of "
    "the stress run away. Errors that two overlapping requests cause outside faults count.",
    "a higher `rate`",
    "error",
    "the stress run got {count} without a fault, which no measure judges; mostly {error}",
)
OVERRULED_STRESS = ExcuseRule(
    "overruled stress",
    "A condition may be false in the stress run if the service turned the bursts away, because the "
    "plan was written for its own load. The declared run then decides. It also decides a line for "
    "which only the stress run lacked evidence.",
    "a higher `rate`",
    "run",
    "the declared run decided what the stress run could not{busy}: {because}",
)
SUITE_AS_LOAD = ExcuseRule(
    "suite as load",
    "A test command that runs as a load may fail during faults and the recovery from them.",
    "`run` without a duration",
    "execution",
    "{suite} failed in {count} of {total:,} during or after faults; as load, only its recovery is "
    "judged: {failure}",
)
FATAL_FAULT = ExcuseRule(
    "fatal fault",
    "A node may exit under a fault that can kill it, such as a full disk or damaged files.",
    "`always all(nodes(CLUSTER).running)`",
    "exit",
    "{node} has exited, which a fault allows: {cause}",
)
LATE_WAIT = ExcuseRule(
    "late wait",
    "On a busy host, `wait until` and `ready` get back the time that the nodes lost. They prepare "
    "a test, and promise nothing.",
    "`eventually`",
    "wait",
    "{subject} took {seconds:.1f} s instead of at most {bound:g} s, but {cause}",
)

# --- explore together ---

BOOKKEEPING = ExcuseRule(
    "bookkeeping",
    "A write that meets a fault, or fails in an overlap, may leave other logs, sessions or view "
    "counters if no read shows that. A service often writes them outside its transaction.",
    "a read of that table in the block",
    "trial",
    "{count} ended with a difference only in logs or sessions: {tables}",
)
PENDING_JOB = ExcuseRule(
    "pending job",
    "A call and its copy may start only one job, if the service also ignores the copy in series "
    "while that job is pending. Many queues merge equal jobs.",
    "an invariant on the number of jobs",
    "call",
    "a repetition is acknowledged but ignored while the same job is pending, for {count}: {calls}",
)
OTHER_REQUESTS = ExcuseRule(
    "other requests",
    "A flow takes values from a page, so it may send other requests in series than in an overlap. "
    "The overlap is then compared with its own requests, sent in series.",
    "`expect no advisory by CALL`",
    "trial",
    "a flow posted values of a page that the other call had outdated, and the outcome was that of "
    "the same requests in series, in {count} of {calls}",
)
BROKEN_IN_SERIES = ExcuseRule(
    "broken in series",
    "A read may fail after a trial if it also fails after the same writes in series. Some services "
    "answer 500 for a record that has been deleted.",
    "that read after the write in the block",
    "read",
    "{count} failed even without an overlap or a fault: {reads}",
)

EXCUSES = tuple(each for each in list(globals().values()) if isinstance(each, ExcuseRule))
"""All rows, in the order of this file."""
