"""Negative controls: built-in defects that planc applies to a system from outside.

`catalog` lists the controls, `declarations` says which of them must break each property and
measure, and `settings` parses the argument of `--control`.
"""
