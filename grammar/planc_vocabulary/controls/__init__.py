"""Definitions of negative controls: defects that planc injects on purpose to verify that a test can
fail.

`catalog` lists the controls, `controls_by_property` says which of them must break each property
and measure, `conditions` lists what they can be restricted to, and `argument_parser` parses the
argument of `--control`.
"""
