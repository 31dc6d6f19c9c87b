"""The meaning of an operation to the checkers, as the plan declares it or its names imply it."""

from planc import model as m
from planc_vocabulary.operation_semantics import Meaning, infer_from_names, parse_meaning


def meaning_of(operation: m.Operation) -> Meaning:
    if operation.means:
        return parse_meaning(operation.means)
    return infer_from_names(operation.name, operation.parameters)
