"""Nodes that planc starts itself: a service with an `image`, or one that runs in the runner image.

A holder pod keeps a node's address and files. Each incarnation is an ephemeral container in it,
because kubelet never restarts those, and they can have another image or command each time.
"""
