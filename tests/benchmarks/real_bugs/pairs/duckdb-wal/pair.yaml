report: https://github.com/duckdb/duckdb/issues/8592
bug: A torn entry at the end of the log discards all commits before it.
kind: storage
registry: pypi
buggy: ["duckdb==0.8.1"]
fixed: ["duckdb==0.10.3"]
shown_by: script
group: set-aside
first_attempt: Shown.
