"""The settings of coverage.py that a measurement applies, and that `planc diff` compares."""

CONFIG_FILES = (".coveragerc", ".coveragerc.toml", "setup.cfg", "tox.ini", "pyproject.toml")
"""In the order in which coverage.py tries them."""
APPLIED_OPTIONS = {
    "run": ("source", "source_dirs", "source_pkgs", "include", "omit", "concurrency"),
    "report": (
        *("include", "omit", "exclude_lines", "exclude_also"),
        *("partial_branches", "partial_branches_always", "partial_also"),
    ),
}
"""The options of each section that can change a figure."""
