"""Clusters that stay up, for `planc up`, `planc run --hold` and the pytest fixture.

All three hold the cluster of a scenario that has ended. `planc up` and the fixture generate a
scenario that only starts the clusters.
"""
