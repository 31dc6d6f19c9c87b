"""Execution of compiled plans: an executor turns a `RunRequest` into a `RunResult`.

Scenarios always run in another process. The runner sends it a `planc_runtime.request`, and reads
its progress lines and files through `planc_runtime.results`. Nothing here prints.
"""
