"""Static checks that evaluate a scenario's known values to predict run-time failures at compile
time.

Name resolution sees one expression at a time. These checks follow constants, table cells, loop
variables and fault parameters to their uses, as a run would. They execute nothing, and they never
report what only a run can know.
"""

from planc.analysis.preflight.scenario_checks import check_declarations, check_plan

__all__ = ["check_declarations", "check_plan"]
