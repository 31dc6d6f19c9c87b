"""The images of the `docker` backend: building, pulling and inspecting them.

The scenarios of a session share each build and pull through a lock file in `.planc/images`.
"""
