"""Quality gates: thresholds that a whole run must meet.

`inputs` collects what the gates need. The other modules are pure functions of those inputs, and
`evaluation` is their entry point.
"""
