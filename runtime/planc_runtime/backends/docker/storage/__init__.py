"""The storage of containers: volumes, private copies of bind mounts, secrets and configs.

A volume is a directory in the world's private scratch directory, where the netns server can reach
its files.
"""
