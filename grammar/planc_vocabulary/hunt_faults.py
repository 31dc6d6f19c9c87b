"""The kinds of faults that `planc hunt` can generate, which a service may list in `tolerates`."""

from planc_vocabulary.fault_definition import Hunted
from planc_vocabulary.faults import kinds_hunted

DELAY_KINDS = kinds_hunted(Hunted.BY_DEFAULT)
"""Faults that any network, disk or scheduler causes. They destroy no state, so by default every
service must tolerate them."""
GENERATED_KINDS = kinds_hunted(Hunted.IN_SCHEDULES)
POINT_KINDS = kinds_hunted(Hunted.AT_POINTS)
DISK_ERRORS = POINT_KINDS - GENERATED_KINDS
"""Faults that a hunt injects only into single calls, at failure points."""
INCIDENT_KINDS = kinds_hunted(Hunted.IN_INCIDENTS)
"""Faults that a hunt injects only in the incidents with which it opens."""
FINDING_TITLE_PREFIX = "Found by a hunt: "
"""The beginning of the title of each plan that a hunt writes, in any version."""
HUNTED = "hunted"
"""The tag of a scenario that a hunt has written, as a trial or as a finding."""
IN_ROUNDS = "in-rounds"
"""The tag of a scenario in which each `heal` ends a round of faults and checks."""
INTERRUPTED_ACTIONS = "interrupted-actions"
"""The tag of a scenario in which a failed step of a `run` ends only its own line or `at` block."""
RESTORED_FILES = "restored-files"
"""The tag of a scenario that writes the service's `file` lines again at each start of a node."""
HUNT_ADVISORY = "hunt-advisory"
"""The tag of a saved advisory. Such a scenario is skipped unless the run has `--runxfail`."""
DELAYS = "delays"
"""The name for all of `DELAY_KINDS` in `tolerates`."""
