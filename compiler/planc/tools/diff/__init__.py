"""Semantic diff (`planc diff`), which reports whether edits make a project's test plans weaker or
stronger.

    two snapshots -> matching entities (entity_matching) -> differences (statement_comparison, ...)
                  -> changes, each weaker, stronger, different or neutral

The diff compares models, not text, so renaming, moving, reordering or reformatting is not a change.
`git_repository` extracts the previous plans from git, and `check_code` follows the checks into
the code and the data that they use. `acceptances` names each change, so that a line can accept it.

A change to a new field of the model is reported as different without extra code, but classifying it
as weaker or stronger needs code. So does each new exemption from the recovery check, in
`diff/recovery`. `tests/tools/diff/revisions.py` describes the format of the test cases.
"""

from planc.tools.diff.change import Change, Verdict
from planc.tools.diff.compare import Comparison, compare
from planc.tools.diff.revisions.revision_snapshot import Snapshot

__all__ = ["Change", "Comparison", "Snapshot", "Verdict", "compare"]
