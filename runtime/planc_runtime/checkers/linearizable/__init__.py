"""Linearizability checker (Herlihy and Wing, 1990) for registers, collections and locks."""

from planc_runtime.checkers.linearizable.check import check_object, linearizable
from planc_runtime.checkers.linearizable.model_registry import MODELS
from planc_runtime.checkers.linearizable.models import ILLEGAL, Model

__all__ = ["ILLEGAL", "MODELS", "Model", "check_object", "linearizable"]
