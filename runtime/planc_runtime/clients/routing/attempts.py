"""Record of the attempts that an operation has made before its last one."""

from planc_runtime.history.operation_kinds import ATTEMPTS, FAILED_EARLIER, REFERRED, REFUSED_BY_ALL
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.reply_class import ReplyClass


class Attempts:
    """The refusals after which the router has tried again. None of them had an effect."""

    def __init__(self) -> None:
        self._times: dict[tuple[str | None, ReplyClass, bool], list[float]] = {}
        self.is_refused_by_all = False
        """True if the router has begun a second round of the nodes."""

    def add(self, refusal: Reply, sent: float, *, is_referral: bool = False) -> None:
        self._times.setdefault((refusal.node, refusal.reply_class, is_referral), []).append(sent)

    def note_in(self, reply: Reply, *, is_blameless: bool = False) -> None:
        """Add them to the last reply. Equal ones share an entry, since there may be hundreds.

        `is_blameless` says that its node has only named another one, or was given too little time.
        """
        if is_blameless and not all(is_referral for _, _, is_referral in self._times):
            reply.extra = {**(reply.extra or {}), FAILED_EARLIER: True}
        entries = [
            {"node": node, "reply_class": found.value, "count": len(times), "invoked": times[0]}
            | ({REFERRED: True} if is_referral else {})
            for (node, found, is_referral), times in self._times.items()
        ]
        if entries:
            reply.extra = {**(reply.extra or {}), ATTEMPTS: entries}
        if self.is_refused_by_all:
            reply.extra = {**(reply.extra or {}), REFUSED_BY_ALL: True}
