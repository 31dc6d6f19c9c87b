"""The command line: argument parsing and terminal output.

Each command is a module in `verbs`, which is imported only when that command runs.
"""

from planc.exit_status import CANNOT_RUN, CLEAN, FINDINGS, INCONCLUSIVE, SKIPPED

__all__ = ["CANNOT_RUN", "CLEAN", "FINDINGS", "INCONCLUSIVE", "SKIPPED"]
