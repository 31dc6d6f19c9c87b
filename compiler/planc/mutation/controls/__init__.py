"""`planc mutate --controls`: shows whether each expectation can fail.

`campaign` schedules the runs, `evaluation` turns their records into the `results`, and `files`
writes those as JSON, Markdown and JUnit. The defects themselves are in `planc_runtime.controls`.
"""
