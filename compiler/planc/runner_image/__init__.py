"""Builder of the image of the runner pod and the fault agents, from this Python installation.

It needs no container engine, no base image and no network: it packs local files into an archive.
"""
