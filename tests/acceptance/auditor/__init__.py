"""An auditor that compares each pass with the record of its run.

It is a second opinion, so it uses only the standard library, a run's copy of its plan and the files
in docs/internals/stored-files.md. Each rule tests a condition that every right pass must meet. The
rules are simpler than planc's checkers and find less, but what they find is certain.

    python -m tests.acceptance.auditor reports
"""

from .audit import Audit, audit, require_no_contradiction

__all__ = ["Audit", "audit", "require_no_contradiction"]
