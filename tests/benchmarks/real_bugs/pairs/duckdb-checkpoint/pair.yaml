report: https://github.com/spiceai/spiceai/issues/13985
bug: A checkpoint that meets a full disk discards committed rows.
kind: storage
registry: pypi
buggy: ["duckdb==1.4.4"]
fixed: ["duckdb==1.5.3"]
shown_by: plan
group: set-aside
first_attempt: Not shown. The fault hit the first write, and the application did not restart after a fatal error.
