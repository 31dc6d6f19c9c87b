"""The `external` backend, which runs scenarios against servers that are already running.

`Topology.key_suffix` and `engine/clients/earlier_data.py` keep the data of earlier runs from the
workloads.
"""
