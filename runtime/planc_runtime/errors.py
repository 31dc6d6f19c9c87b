"""User-facing exceptions that end a scenario early: it cannot start, is unsupported, is
inconclusive or has a failed step.
"""


class PlancError(Exception):
    """An error for the user, with a message and a fix. It is never shown as a traceback.

    `location` identifies the statement that raised it inside a block, because the
    traceback leads only to the block.
    """

    is_timeout = False
    """True if a wait for the nodes, or for a condition, has ended without success."""

    def __init__(self, message: str, *, help: str = "") -> None:
        super().__init__(message)
        self.message = message
        self.help = help
        self.location: object = None
        self.follows_a_round = False
        """True if a loop raised it after it had run its body."""


class CannotRun(PlancError):
    """The scenario could not start, for example because a port is in use or a node crashed."""

    has_known_cause = False
    """True if the message or the help names what is wrong, so that a guess would only distract."""


class StartTimedOut(CannotRun):
    """A cluster did not get ready in the time that it had."""

    is_timeout = True


class BuildFailed(CannotRun):
    """The build command of a service failed, which says nothing about the service's behaviour."""


class BackendMissing(CannotRun):
    """This host lacks a whole backend, for example because it has no container engine."""


class NotSupported(PlancError):
    """The backend lacks a capability, so the scenario cannot run there."""

    fault = ""
    """The kind of fault that needs the capability, if one does."""

    def __init__(self, backend: str, capability: str, *, help: str = "") -> None:
        super().__init__(f"backend {backend!r} cannot {capability}", help=help)
        self.backend = backend
        self.capability = capability


class NotInstalled(NotSupported):
    """A program under test is not installed, so the scenario cannot run here."""

    def __init__(self, message: str, *, help: str) -> None:
        super().__init__("", "", help=help)
        self.message = message


class Inconclusive(PlancError):
    """The run lacks evidence, for example because a fault had no effect or a check timed out."""


class Aborted(Inconclusive):
    """An `abort when` condition held."""


class FaultsWithheld(Inconclusive):
    """A check failed on a system that planc did not start, which therefore gets no more faults."""


class KnownSymptom(Inconclusive):
    """A check that has already failed the scenario is still false, and is not awaited again."""


class UnusableSuite(Inconclusive):
    """The test command of a workload cannot pass twice without a fault."""


class Overloaded(Inconclusive):
    """A deadline was missed, but a busy host may explain it."""


class StepFailed(PlancError):
    """A step failed, so the rest of the scenario cannot run."""

    is_check = False
    """True for a failed `assert` in an expectation or in an ejected test."""


class OutOfTime(StepFailed):
    """The scenario's timeout has expired."""

    def __init__(self, seconds: float, cause: str = "") -> None:
        super().__init__(
            f"the scenario did not end within {seconds:g} s" + (cause and f": {cause}"),
            help=cause and "make that code return, or raise the scenario's `timeout`",
        )
        self.is_in_python = bool(cause)


class UserCodeFailed(StepFailed):
    """A function of the plan's Python raised the exception whose type is named.

    A failed `assert` has no such name.
    """

    def __init__(self, message: str, reference: str, exception: str = "") -> None:
        super().__init__(message)
        self.reference = reference
        self.exception = exception


class RunawayInterrupt(KeyboardInterrupt):
    """An interrupt that arrived while the nodes seemed to be in a livelock or a message storm."""


class OverBudget(PlancError):
    """The nodes exceeded the run's budget in a livelock or a message storm. This is a failure."""

    def __init__(
        self, message: str, evidence: list[str], data: dict[str, object], *, help: str
    ) -> None:
        super().__init__(message, help=help)
        self.evidence = evidence
        self.data = data


class OldOutputUsed(BuildFailed):
    """A process has opened the old version of a file that a sandboxed build has withheld."""
