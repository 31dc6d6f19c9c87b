"""Test runner that executes compiled plans in pytest processes, locally or on a Dask cluster, and
collects the results.

Scenarios always run in another process. The runner sends it a `planc_runtime.session_request`, and
reads its progress lines and files through `planc_runtime.results`. Nothing here prints.
"""
