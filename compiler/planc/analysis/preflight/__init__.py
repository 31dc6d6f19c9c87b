"""Checks that need the values of a scenario: limits, ports, nodes, roles and marks.

Name resolution sees one expression at a time. These checks follow constants, table cells, loop
variables and fault parameters to the place where they are used, as a run would. Nothing of the plan
is executed, and what only a run can know is never reported.
"""

from planc.analysis.preflight.scenarios import check_declarations, check_plan

__all__ = ["check_declarations", "check_plan"]
