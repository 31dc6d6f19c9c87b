"""The implementation of `planc mutate --controls`, which shows whether each expectation can fail.

`campaign` schedules the runs, `batch_runner` executes them, `evaluation` turns their records into
`results`, and `report` writes those. The defects themselves are in `planc_runtime.controls`.
"""
