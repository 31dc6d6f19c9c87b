"""Negative controls: deliberate defects that verify that a plan's expectations are able to fail.

A healthy run records which controls each expectation must detect (`controls_for_properties`,
`controls_for_conditions`). A control run applies one defect (`defects`) to the nodes, the links or
the client requests (`interception`), and records for each expectation whether the defect reached
what it checks. `controller` implements the engine's hooks.
"""
