"""Detection of how this host can build a test network (root, user namespaces or a proxy), with
remedies.
"""
