"""Execution of scenarios on the workers of a Dask cluster."""
