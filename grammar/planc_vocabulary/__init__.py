"""Definitions that the compiler and the runtime share, each declared once.

Users name their operations freely. The compiler maps each operation to a verb defined here and
records the result in the generated module, where workloads and checkers read it. This package
imports no other planc package, so both sides can import it.
"""

from planc_vocabulary import aliases
from planc_vocabulary.operation_semantics import VALUES, Meaning, infer_from_names, parse_meaning
from planc_vocabulary.operation_verbs import STEPS, VERBS, Verb, canonical_verb
from planc_vocabulary.parameter_roles import CERTAIN_KEYS, ROLES, Role, implied_role
from planc_vocabulary.protocols import PROTOCOLS, Protocol, get_protocol

__all__ = [
    "CERTAIN_KEYS",
    "PROTOCOLS",
    "ROLES",
    "STEPS",
    "VALUES",
    "VERBS",
    "Meaning",
    "Protocol",
    "Role",
    "Verb",
    "canonical_verb",
    "get_protocol",
    "implied_role",
    "infer_from_names",
    "parse_meaning",
]

aliases.install()
