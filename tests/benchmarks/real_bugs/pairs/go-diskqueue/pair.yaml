report: https://github.com/nsqio/go-diskqueue/issues/28
bug: After a crash, new messages overwrite those that the metadata does not cover.
kind: storage
registry: go
buggy: ["github.com/nsqio/go-diskqueue@v1.0.0"]
fixed: ["github.com/nsqio/go-diskqueue@v1.1.0"]
shown_by: plan
group: added
first_attempt: Shown.
