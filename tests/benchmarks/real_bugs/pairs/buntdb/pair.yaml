report: https://github.com/tidwall/buntdb/issues/72
bug: A short write stays in the middle of the file, which then does not open.
kind: storage
registry: go
buggy: ["github.com/tidwall/buntdb@v1.1.2"]
fixed: ["github.com/tidwall/buntdb@v1.2.9"]
shown_by: script
group: set-aside
first_attempt: Shown. The fix is in v1.2.3, but v1.2.2 could not be installed, so the versions are further apart.
