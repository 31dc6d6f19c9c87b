"""The test network, which gives every node its own network namespace and injects link faults.

If a rule acts on single packets, segmentation offload is disabled on the sender.
"""
