"""Definitions that the compiler and the runtime share, each declared once.

Users name their operations freely. The compiler maps each operation to a verb defined here and
records the result in the generated module, where workloads and checkers read it. This package
imports no other planc package, so both sides can import it.
"""

from planc_vocabulary.meanings import VALUES, Meaning, by_names, read_meaning
from planc_vocabulary.operations import STEPS, VERBS, Verb, verb_called
from planc_vocabulary.parameters import CERTAIN_KEYS, ROLES, Role, role_called
from planc_vocabulary.protocols import PROTOCOLS, Protocol, protocol_called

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
    "by_names",
    "protocol_called",
    "read_meaning",
    "role_called",
    "verb_called",
]
