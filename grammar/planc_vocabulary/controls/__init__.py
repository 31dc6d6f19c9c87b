"""Definitions of negative controls: defects that planc injects on purpose to verify that a test can
fail.

`catalog` lists the controls, `declarations` says which of them must break each property and
measure, and `settings` parses the argument of `--control`.
"""
