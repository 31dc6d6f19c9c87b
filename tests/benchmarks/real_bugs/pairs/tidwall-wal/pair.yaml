report: https://github.com/polarsignals/frostdb/pull/313
bug: A torn append prevents the next start.
kind: storage
registry: go
buggy: ["github.com/tidwall/wal@v1.2.1"]
fixed: []
shown_by: plan
group: original
