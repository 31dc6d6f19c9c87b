"""Builders of the runner's image from this Python installation.

`builder` packs this host's Linux into an archive for Kubernetes, without an engine or a network.
`on_engine` lets a container engine add the same packages to a Python base image.
"""
