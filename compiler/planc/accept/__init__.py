"""The edits with which `planc accept` turns the findings of a run into known bugs."""
