"""The load generator, which chooses operations, schedules them on clients and times them.

With `processes N`, each of N forked processes drives a share of the clients. They draw values
and process numbers from different residue classes, so they never collide. Their histories are
merged by the monotonic clock when the block ends. Python and SQL clients use N Python
processes instead.
"""

from planc_runtime.workloads.drive import drive
from planc_runtime.workloads.load_client import LoadStats
from planc_runtime.workloads.spec import KeySpace, LoadSpec, OperationShape, Ramp, ValueShape

__all__ = ["KeySpace", "LoadSpec", "LoadStats", "OperationShape", "Ramp", "ValueShape", "drive"]
