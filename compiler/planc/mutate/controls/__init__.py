"""Negative controls (`planc mutate --controls`), which inject known defects to verify that each
expectation of a plan can fail.

`campaign` schedules the runs, `batch_runner` executes them, `evaluation` turns their records into
`results`, and `report` writes those. The defects themselves are in
`planc_runtime.mutate`.

`planc mutate --controls` first runs a session with the control `survey`, which applies no built-in
defect. Each scenario writes `controls.json`, which lists the relevant defects of each expectation.
One session per defect follows, in which that file records the expectations that the defect reached.
"""
