"""Benchmark of planc on public bugs, with the package versions before and after each fix."""
