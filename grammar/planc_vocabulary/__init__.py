"""Definitions that the compiler and the runtime share, each declared once.

Users name their operations freely. The compiler maps each operation to a verb defined here and
records the result in the generated module, where workloads and checkers read it. This package
imports no other planc package, so both sides can import it.

Every command imports this module, so it must not import its submodules.
"""
