"""Execution of sessions elsewhere: in a pod, on a container engine, or on the workers of Dask.

The first two have a runner, whose side is `planc_runtime.remote`. The modules of this folder are
the command's side of both, and `runner_image` builds their image.
"""
