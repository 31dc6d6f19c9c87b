"""Injection of clock, disk, CPU, memory and file descriptor faults into real Linux processes.

They apply to unmodified processes and need only the permissions that a parent has over its
children. The node supervisor applies them (`injector`), and the test process tracks the active
rules (`fault_rule_merging`). The supervisor probes the kernel at its start (`feature_probe`), so
missing capabilities are known before any node starts.

Code that runs in a node supervisor imports only a few fast standard library modules.
"""
