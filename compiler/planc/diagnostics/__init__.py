"""Compiler diagnostics: data types, codes and output formats."""

from planc.diagnostics.diagnostic import Diagnostic, Diagnostics, Edit, Related, Severity
lazy from planc.diagnostics.codes import Code, all_codes, find_code
lazy from planc.diagnostics.spelling import did_you_mean, nearest

__all__ = [
    "Code",
    "Diagnostic",
    "Diagnostics",
    "Edit",
    "Related",
    "Severity",
    "all_codes",
    "did_you_mean",
    "find_code",
    "nearest",
]
