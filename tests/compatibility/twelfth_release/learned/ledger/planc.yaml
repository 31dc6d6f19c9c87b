# Folders, relative to this file, and the default backend of `planc run`.
plans: plans
generated: generated
reports: reports
backend: local

# Runs ignore the conftest.py files and the pytest settings of the project's other tests.
pytest: isolated

# A run fails when a scenario is skipped because a program or a capability is missing.
gates:
  unavailable-rate: 0%
