"""Negative controls (`planc mutate --controls`), which inject known defects to verify that each
expectation of a plan can fail.

`campaign` schedules the runs, `batch_runner` executes them, `evaluation` turns their records into
`results`, and `report` writes those. The defects themselves are in `planc_runtime.controls`.
"""
