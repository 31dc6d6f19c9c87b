"""`no acknowledged write is lost` and `linearizable`, by passes.md.

The load writes each key once and reads nothing, so the final reads decide both checks.
"""

from .ideal_system import TICK, Unspecified

CATCH_UP = 2000


class History:
    def __init__(self, loads):
        self.loads, self.clock = loads, loads.clock
        self.read_at = None
        self.has_stale_read = False

    def no_write_is_lost(self, node):
        """Take the final reads, and return the result."""
        writes = [e for e in self.loads.requests if e.operation == "write" and e.code == 200]
        runs = [run for run in self.loads.runs if any(each in writes for each in run.requests)]
        if not writes or node.process.is_locked or (len(runs) > 1 and node.process.defects):
            raise Unspecified  # A later run may write the same keys again.
        if any(each.operation not in ("write", "browse", "item") for each in self.loads.requests):
            raise Unspecified  # The client of the flows has no `read`.
        self._require_known_time(node)
        deadline = self.clock() + CATCH_UP
        while missing := [e for e in writes if node.request("read", e.arguments[0])[1] is None]:
            self.has_stale_read = True
            if self.clock() == deadline:
                break
            yield
        self.read_at = self.clock()
        return "failed" if missing else self._unless_a_fault_had_nothing_to_lose(writes)

    def is_linearizable(self):
        if self.read_at != self.clock():
            raise Unspecified  # Only the requests that planc may add could decide it.
        if self.has_stale_read:
            return "failed"
        writes = [e for e in self.loads.requests if e.operation == "write" and e.code == 200]
        if self._unless_a_fault_had_nothing_to_lose(writes) != "passed":
            raise Unspecified
        return "passed"

    def _unless_a_fault_had_nothing_to_lose(self, writes):
        had_data = {writes[0].ended < fault.start for fault in self.loads.faults}
        if len(had_data) > 1:
            raise Unspecified  # The early fault may only set the scenario up.
        return "inconclusive" if False in had_data else "passed"

    def _require_known_time(self, node):
        """The final reads may come a little later than the end of the load."""
        left = node.process.stale_until - self.clock()
        may_be_stale = node.process.stale_until and left > -TICK
        if may_be_stale and (left <= TICK or not self.loads.runs[-1].faults):
            raise Unspecified
