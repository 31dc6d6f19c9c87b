"""Test of the law that `planc diff --fail-on unproven` stops each edit that lets a defect pass.

`originals` draws plans for broken systems, and `edits` changes them without knowing any rule of the
gate. `aimed` draws a plan together with an edit that hides its defect. `trial` asks the gate, and
runs both versions of what it lets through.
"""
