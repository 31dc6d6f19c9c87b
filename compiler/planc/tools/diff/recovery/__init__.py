"""Detection of the edits that exempt a scenario from the check that its service recovers.

`scenario_trace` lists what happens when, `exemption_rules` derives the exemptions that this can
trigger, and `comparison` attributes the new ones to the changes of a diff.
"""
