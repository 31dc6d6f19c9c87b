"""Registry of the linearizability checker's data type models, which infers the model from operation
names.
"""

from collections.abc import Iterable
from operator import attrgetter

from planc_runtime.checkers.linearizable.container_models import (
    Counter,
    List,
    Lock,
    Queue,
    Set,
    Stack,
    Text,
)
from planc_runtime.checkers.linearizable.lease_model import Lease, is_lease
from planc_runtime.checkers.linearizable.models import Model, NamedModel, Register
from planc_runtime.history.operation import Operation

MODELS: dict[str, Model] = {
    model.name: model
    for model in (Register(), Set(), List(), Text(), Counter(), Queue(), Stack(), Lock(), Lease())
}
MODELS["key-value"] = MODELS["register"]


def choose_model(operations: Iterable[Operation]) -> Model | None:
    """Return the first model that defines all of the operations, or None.

    Failed operations count too, because they show equally well what kind of object is under test.
    """
    all_operations = list(operations)
    names = frozenset(map(attrgetter("f"), all_operations))
    for model in MODELS.values():
        if isinstance(model, NamedModel) and names <= model.verbs.keys():
            if model.name == "lock" and any(map(is_lease, all_operations)):
                return MODELS["lease"]
            if model.name == "list" and any(map(_reads_text, all_operations)):
                return MODELS["text"]
            return model
    return None


def _reads_text(operation: Operation) -> bool:
    return operation.f != "append" and isinstance(operation.value, str)
