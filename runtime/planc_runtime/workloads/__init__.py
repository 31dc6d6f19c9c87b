"""The load generator, which chooses operations, schedules them on clients and times them."""

from planc_runtime.workloads.drive import drive
from planc_runtime.workloads.load_client import LoadStats
from planc_runtime.workloads.spec import KeySpace, LoadSpec, OperationShape, Ramp, ValueShape

__all__ = ["KeySpace", "LoadSpec", "LoadStats", "OperationShape", "Ramp", "ValueShape", "drive"]
