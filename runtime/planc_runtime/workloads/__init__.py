"""Load generation: it chooses operations, schedules them on clients and records their timing."""

from planc_runtime.workloads.client import Load
from planc_runtime.workloads.drive import drive
from planc_runtime.workloads.spec import KeySpace, LoadSpec, OperationShape, Ramp, ValueShape

__all__ = ["KeySpace", "Load", "LoadSpec", "OperationShape", "Ramp", "ValueShape", "drive"]
