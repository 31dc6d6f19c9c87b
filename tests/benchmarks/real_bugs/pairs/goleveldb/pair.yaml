report: https://github.com/syndtr/goleveldb/issues/335
bug: The new manifest is not synced.
kind: storage
registry: go
buggy: ["github.com/syndtr/goleveldb@v1.0.0"]
fixed: ["github.com/syndtr/goleveldb@v1.0.1-0.20210819022825-2ae1ddf74ef7"]
shown_by: plan
group: original
